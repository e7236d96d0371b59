/** Which member of the store lives on which simulated machine. */
import type { NodeHandle, Simulation } from "../../../cluster/simulator/definition.ts";
import type { Nanos, NodeId } from "../../../core/history/op.ts";
import { MILLISECOND, type NodeRuntime, SECOND } from "../../../core/runtime/runtime.ts";
import { Node } from "../node/node.ts";
import { limitsOf, type NodeOptions } from "../node/options.ts";
import type { InvariantWatch } from "../observers/invariants.ts";
import type { ProgressWatch } from "../observers/progress/watch.ts";
import type { RaftKvOptions } from "../options.ts";
import type { MemberId } from "../raft/message.ts";

/** A real backend kills a node that has not stopped after this time. */
const GRACE_PERIOD: Nanos = 10 * SECOND;

/** One machine and who lives on it. A node that was removed comes back as a new member. */
export interface Machine {
  readonly name: NodeId;
  member: MemberId;
  /** It starts with no history and learns of the cluster from the others. */
  join: boolean;
  /** Its removal was asked for, and may happen or have happened. */
  leaving: boolean;
  /** A new member was to be added here: it may count as a voter before anybody says so, or after a restart of all. */
  joining: boolean;
  /**
   * Its removal went through and its disk was wiped, so that nobody lives here until a new member is added: started
   * all the same it would vote again, for members who have not heard of the removal, and know nothing of the past.
   */
  vacant: boolean;
  /** The newest incarnation, dead or alive. */
  node: Node | undefined;
}

export class Roster {
  readonly machines: readonly Machine[];
  readonly #simulation: Simulation<RaftKvOptions>;
  readonly #watch: InvariantWatch;
  readonly #progress: ProgressWatch;
  readonly #founders: NodeOptions["members"];
  /** For each node that is stopping, the function that ends the wait for its death. */
  readonly #stopping = new Map<NodeId, () => void>();

  constructor(simulation: Simulation<RaftKvOptions>, watch: InvariantWatch, progress: ProgressWatch) {
    this.#simulation = simulation;
    this.#watch = watch;
    this.#progress = progress;
    this.#founders = simulation.nodes.map((node, i) => ({ id: i + 1, node, learner: false }));
    this.machines = simulation.nodes.map((name, i) => {
      return {
        name,
        member: i + 1,
        join: false,
        leaving: false,
        joining: false,
        vacant: false,
        node: undefined,
      };
    });
    for (const machine of this.machines) watch.watchDisk(simulation.disk(machine.name), () => machine.member);
    simulation.onEvent(({ kind, node }) => {
      if (kind === "process-ended" || kind === "power-lost") this.#stopping.get(node)?.();
    });
  }

  machine(node: NodeId): Machine {
    const machine = this.machines.find(({ name }) => name === node);
    if (machine === undefined) throw new Error(`no node is called ${node}`);
    return machine;
  }

  /** Starts an incarnation of the member that lives on the runtime's machine. */
  start(runtime: NodeRuntime): NodeHandle {
    const machine = this.machine(runtime.node);
    const { member, join } = machine;
    const { options: raftkv, plan } = this.#simulation;
    const observer = this.#watch.observer(member, runtime.node);
    machine.node = new Node(runtime, {
      clusterId: 1,
      member,
      members: join ? [] : this.#founders,
      join: join,
      hasLostData: () => this.#watch.check.hasEnded,
      tick: raftkv.tickMs * MILLISECOND,
      electionTicks: raftkv.electionTicks,
      heartbeatTicks: raftkv.heartbeatTicks,
      preVote: raftkv.preVote,
      checkQuorum: raftkv.checkQuorum,
      readMode: raftkv.readMode,
      snapshotEvery: raftkv.snapshotEvery,
      snapshotChunkBytes: raftkv.snapshotChunkBytes,
      catchUpEntries: raftkv.catchUpEntries,
      maxEntriesPerMessage: raftkv.maxEntriesPerMessage,
      maxInflightMessages: raftkv.maxInflightMessages,
      ...limitsOf(raftkv),
      segmentBytes: raftkv.segmentBytes,
      requestTimeout: raftkv.requestTimeoutMs * MILLISECOND,
      peerTransport: raftkv.peerTransport,
      watchMaxEvents: raftkv.watchMaxEvents,
      watchBuffer: raftkv.watchBuffer,
      leaseCheckpoints: raftkv.leaseCheckpoints,
      leaseCheckpointInterval: raftkv.leaseCheckpointMs * MILLISECOND,
      bug: plan.bug,
      observer,
      progress: this.#progress.observer(runtime, () => machine.node as Node),
    });
    return { leads: () => machine.node?.raft.role === "leader" && machine.node.raft.term };
  }

  /** Stops a node gracefully, and resolves when it is dead. Another fault may kill or pause the node in the meantime. */
  stop(name: NodeId): Promise<void> {
    const simulation = this.#simulation;
    const { runtime } = simulation;
    const { node } = this.machine(name);
    if (node?.started !== true) simulation.kill(name);
    if (node === undefined || simulation.state(name) === "dead") return Promise.resolve();
    return new Promise((resolve) => {
      const kill = (): void => simulation.kill(name);
      const timers = [runtime.timer(GRACE_PERIOD, kill)];
      const earlier = this.#stopping.get(name);
      this.#stopping.set(name, () => {
        earlier?.();
        this.#stopping.delete(name);
        for (const timer of timers) timer.cancel();
        runtime.timer(0, resolve);
      });
      simulation.resume(name);
      if (earlier === undefined) node.depart(() => timers.push(runtime.timer(0, kill)));
    });
  }

  /** Live nodes that believe to lead, newest term first. */
  leaders(): Machine[] {
    const leading = this.machines.filter(
      ({ name, node }) => this.#simulation.state(name) !== "dead" && node?.raft.role === "leader",
    );
    return leading.sort((a, b) => (b.node?.raft.term ?? 0) - (a.node?.raft.term ?? 0));
  }

  wipe(node: NodeId): void {
    const machine = this.machine(node);
    this.#simulation.kill(node);
    this.#simulation.disk(node).wipe();
    machine.node = undefined;
    this.#watch.wiped(machine.member);
  }
}
