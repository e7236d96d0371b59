/** Makes the calls of a run's clients and of its nemesis, and records their events. */

import { viewOf } from "../cluster/views.ts";
import { type Fault, type Injector, isPowerLoss } from "../fault.ts";
import { script } from "../generator/script.ts";
import { fields } from "../history/fault-spans.ts";
import { History } from "../history/history.ts";
import {
  type Call,
  type Json,
  type Nanos,
  NEMESIS,
  type NodeId,
  type Op,
  type Process,
} from "../history/op.ts";
import type { Stage } from "../place.ts";
import { isFaultlessRace } from "../plan/case.ts";
import type { Plan } from "../plan.ts";
import type { FaultSummary } from "../result.ts";
import { SECOND } from "../runtime/runtime.ts";
import { Lookups } from "../script/lookups.ts";
import { playOf } from "../script/play.ts";
import { isOpenLoop } from "./arrivals.ts";
import { markingContention } from "./contention.ts";
import { Driver } from "./driver.ts";
import type { EndingScene } from "./ending.ts";
import { CallEvents } from "./faults/calls.ts";
import { ExitedNodes } from "./faults/exited-nodes.ts";
import { Injectors } from "./faults/injectors.ts";
import { Ownership } from "./faults/ownership.ts";
import type { ProberSetup, Test } from "./interfaces.ts";
import { membersAmong } from "./members.ts";
import type { Mover } from "./mover.ts";
import { Prober } from "./prober.ts";
import { Worker, type WorkerOptions } from "./worker.ts";

interface Hooks {
  /** Gets each event before anything acts on it. */
  record(event: Op): void;
  /** Gets it once it is in the history. */
  react(event: Op): void;
  /** Performs a call of the nemesis, and resolves to its evidence. */
  perform(call: Call): Promise<Json>;
}

type UnrecordedClients = Pick<EndingScene, "nodes" | "invoke" | "bind" | "reconnect">;

export class Recording<Api> {
  readonly driver: Driver;
  readonly injectors: Injectors;
  readonly ownership: Ownership;
  readonly calls: CallEvents;
  readonly lookups: Lookups;
  /** Undefined unless the run measures outages, or confirms faults by probes. */
  readonly prober: Prober | undefined;
  /** The nodes that clients connect to. */
  readonly nodes: readonly NodeId[];
  readonly events: Op[] = [];
  isClosed = false;
  readonly #test: Test<Api>;
  readonly #stage: Stage<Api>;
  readonly #mover: Mover<Api> | undefined;
  readonly #exited: ExitedNodes;
  /** The position of the node that thread 0 talks to. */
  #firstNode = 0;

  constructor(test: Test<Api>, stage: Stage<Api>, { record, react, perform }: Hooks) {
    this.#test = test;
    this.#stage = stage;
    const { plan, workload } = test;
    const observer = stage.cluster.services?.find(({ isObserver }) => isObserver)?.nodes[0];
    const nodes = stage.cluster.entry ?? stage.cluster.nodes;
    this.nodes = nodes;
    const calls = new CallEvents(this.events);
    this.calls = calls;
    const { traffic } = stage.cluster.can;
    const isRace = plan.exploredCase !== undefined && isFaultlessRace(plan.exploredCase);
    const marked = traffic && plan.failOn?.length ? markingContention(traffic, isRace) : (event: Op) => event;
    this.ownership = new Ownership(stage.cluster, stage.runtime);
    this.#exited = new ExitedNodes(
      stage.cluster.can.processes,
      this.ownership,
      (node) => stage.isLost?.(node) ?? false,
    );
    this.lookups = new Lookups(stage.cluster, () => this.now());
    const leaders = (): Promise<readonly NodeId[]> => this.lookups.leadersForFault();
    const open = (fault: Fault): Injector =>
      fault.open(viewOf(this.ownership.view(), { leaders }), stage.runtime, calls);
    this.injectors = new Injectors(test.faults, open, playOf(plan).kind === "calls");
    this.#mover = test.mover?.(nodes, (node) => stage.cluster.api(node), stage.runtime);
    this.driver = new Driver({
      ...this.#clientsOf(
        (process) =>
          observer ?? (nodes[((process % plan.concurrency) + this.#firstNode) % nodes.length] as NodeId),
        this.#mover,
      ),
      concurrency: plan.concurrency,
      // The player paces its own attempts, and a client's pause would make them miss their moments.
      renewsClients:
        workload.hasStatelessClients === true && plan.scriptSteps?.every(({ load }) => !load) === true,
      began: stage.began,
      nemesis: perform,
      record: (happened) => {
        const event = this.injectors.announced(marked(stage.redact?.(happened) ?? happened));
        record(event);
        this.events.push(event);
        calls.record(event);
        this.lookups.record(event);
        stage.noteEvent?.(event);
        this.#replaceDeadClients(event);
        react(event);
      },
    });
    this.prober = test.prober && this.#proberOf(test.prober);
    calls.probes = this.prober?.records;
  }

  #proberOf(setup: ProberSetup): Prober {
    const { driver, events, nodes } = this;
    const { cluster, runtime } = this.#stage;
    return new Prober(setup, {
      runtime,
      driver,
      events,
      nodes,
      isMember: (node) => membersAmong([node], cluster).length > 0,
      newClient: (node) => ({
        worker: new Worker(this.#clientsOf(() => node, undefined, setup.open)),
        process: driver.newProcess(nodes.indexOf(node) % this.#test.plan.concurrency),
      }),
    });
  }

  /**
   * A power loss closes no connection. A steady load has many spare clients, and each would find that out with a request of
   * its own, so hardly any request would reach the node that is back. A client with a session has to find out by itself.
   */
  #replaceDeadClients({ process, type, f, value }: Op): void {
    if (process !== NEMESIS || type !== "ok" || this.#mover) return;
    const { plan, faults, workload } = this.#test;
    if (plan.clientFailover !== true && workload.hasStatelessClients !== true) return;
    if (faults.some((fault) => f === `heal-${fault.name}` && isPowerLoss(fault)))
      this.driver.replaceIdleClients(Object.keys(fields(fields(value).back ?? null)));
  }

  /** The plan with the rate that the probes leave to its load. */
  besideProbes(plan: Plan): Plan {
    const share = this.prober?.shareOfRate ?? 0;
    return plan.rate === 0 || share === 0 ? plan : { ...plan, rate: plan.rate - share };
  }

  /** The current time on the history's clock. */
  now(): Nanos {
    return this.driver.now();
  }

  faults(): FaultSummary[] {
    return this.injectors.summaries(this.events);
  }

  history(): History {
    return new History(this.events.slice());
  }

  /** Resolves to the completion. */
  async nemesisDoes(call: Call): Promise<Op> {
    await this.driver.phase(script([{ at: 0, thread: NEMESIS, call }]));
    return this.events.findLast(({ process }) => process === NEMESIS) as Op;
  }

  /** Whether the clients of the random load connect before it, or move between nodes during it. */
  get preparesClients(): boolean {
    return isOpenLoop(this.#test.plan) || this.#mover !== undefined;
  }

  /** Lets the clients behave like those of an application, until `releaseClients`. It takes at most the plan's timeout. */
  prepareClients(): Promise<void> {
    return new Promise((resolve, reject) => {
      const timer = this.#stage.runtime.timer(Math.round(this.#test.plan.timeout * SECOND), resolve);
      Promise.all([this.driver.keepConnected(), this.#mover?.start()]).then(() => {
        timer.cancel();
        resolve();
      }, reject);
    });
  }

  /** The recovery and the final reads address single nodes, so each client goes back to its own node. */
  releaseClients(): void {
    this.driver.leaveConnections();
    this.#mover?.stop();
  }

  moveClientsTo(firstNode: number): void {
    if (firstNode !== this.#firstNode) this.driver.retireClients();
    this.#firstNode = firstNode;
  }

  /** Resolves to the completion. */
  async clientDoes(node: NodeId, call: Call): Promise<Op> {
    const position = this.nodes.indexOf(node);
    const thread = position % this.#test.plan.concurrency;
    this.moveClientsTo(position - thread);
    await this.driver.phase(script([{ at: 0, thread, call }]));
    return this.events.at(-1) as Op;
  }

  /** Makes the call at once, whatever else is pending. Resolves to the completion. */
  newClientDoes(node: NodeId, call: Call): Promise<Op> {
    const thread = this.nodes.indexOf(node) % this.#test.plan.concurrency;
    return this.driver.aside(thread, new Worker(this.#clientsOf(() => node)), call);
  }

  /** Gives `play` clients of its own, whose calls stay out of the history. */
  async offRecord<T>(play: (clients: UnrecordedClients) => T): Promise<Awaited<T>> {
    const nodes = membersAmong(this.nodes, this.#stage.cluster);
    this.driver.retireClients();
    const unused = this.events.reduce((most, { process }) => Math.max(most, process), 0) + 1;
    const workers = nodes.map((node) => new Worker(this.#clientsOf(() => node)));
    const workerOf = (node: NodeId): Worker => {
      const worker = workers[nodes.indexOf(node)] as Worker;
      worker.prepare(unused + nodes.indexOf(node));
      return worker;
    };
    try {
      return await play({
        nodes,
        invoke: (node, call) =>
          new Promise((resolve, reject) => workerOf(node).invoke(call, resolve, reject)),
        bind: (node, call) => workerOf(node).bind(call),
        reconnect: (node) => workers[nodes.indexOf(node)]?.close(),
      });
    } finally {
      for (const worker of workers) worker.close();
    }
  }

  #clientsOf(
    nodeOf: (process: Process) => NodeId,
    mover?: Mover<Api>,
    own?: ProberSetup["open"],
  ): WorkerOptions {
    const { cluster, runtime } = this.#stage;
    return {
      runtime,
      timeout: (f) => this.timeout(f),
      observe: (node) => this.#exited.observe(node),
      open: (process, servedBy) => {
        const node = nodeOf(process);
        const routed = mover?.open(node, (each) => cluster.api(each, process), servedBy);
        const api = routed ? routed.api : cluster.api(node, process, servedBy);
        const client = own?.(api) ?? this.#test.workload.open(api, process, runtime);
        return { client, node, api, route: routed?.route };
      },
    };
  }

  /** The runner waits a second longer than a client, whose own error says more. */
  timeout(f: string): Nanos {
    const { plan, workload } = this.#test;
    return Math.max(Math.round(plan.timeout * SECOND), Number(workload.timeouts?.[f]) || 0) + SECOND;
  }

  /** Stops recording. Operations that complete after an aborted run are not part of its history. */
  close(): void {
    this.isClosed = true;
    this.driver.close();
    this.#mover?.stop();
    this.prober?.close();
  }
}
