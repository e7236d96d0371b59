/** The nodes of one service in lock-step: starts and stops them, and says what their ends mean. */
import { constants } from "node:os";
import { forcedShutdown } from "../../../core/cluster/shutdown.ts";
import type { NodeId } from "../../../core/history/op.ts";
import type { Watching } from "../../../core/place.ts";
import { reasonOfCleanExit } from "../../../core/result/clean-exit.ts";
import type { NodeRuntime } from "../../../core/runtime/runtime.ts";
import { UsageError } from "../../../core/usage-error.ts";
import type { Simulation, SimulationHooks } from "../definition.ts";
import { current } from "../node/current.ts";
import { MARKS } from "../node/node-log.ts";
import { SHUTDOWN } from "../node/nodes.ts";
import { ProgramCrash } from "../program-crash.ts";
import type { LockstepSystem } from "./definition.ts";
import { Machine } from "./machine.ts";
import { ServerNode } from "./node.ts";
import { ServerLog } from "./server-log.ts";
import type { Prepared } from "./system.ts";

/** A shell adds this to the number of the signal that has ended a process. */
const SIGNALLED = 128;

interface Slot {
  readonly log: ServerLog;
  /** Set at the node's first start. */
  machine: Machine | undefined;
  incarnation: ServerNode | undefined;
  hasServed: boolean;
  /** Called when the node has ended, while it is being stopped. */
  readonly stopped: (() => void)[];
}

export class LockstepNodes {
  readonly hooks: SimulationHooks;
  readonly #simulation: Simulation;
  readonly #system: LockstepSystem;
  readonly #prepared: Prepared;
  readonly #slots = new Map<NodeId, Slot>();

  constructor(simulation: Simulation, system: LockstepSystem, prepared: Prepared, { remains }: Watching) {
    this.#simulation = simulation;
    this.#system = system;
    this.#prepared = prepared;
    for (const node of simulation.nodes) {
      const log = new ServerLog(node, system.logs);
      this.#slots.set(node, {
        log,
        machine: undefined,
        incarnation: undefined,
        hasServed: false,
        stopped: [],
      });
    }
    simulation.onEvent(({ time, node, kind }) => {
      const slot = kind in MARKS ? this.#slots.get(node) : undefined;
      slot?.log.keep(time, `-- ${MARKS[kind]}`);
      if (slot === undefined || (kind !== "process-ended" && kind !== "power-lost")) return;
      slot.incarnation?.end();
      for (const stopped of slot.stopped.splice(0)) stopped();
    });
    const logs = [...this.#slots.values()].map(({ log }) => log);
    const writeLogs = (): void => {
      if (remains !== undefined) for (const log of logs) log.write(remains);
    };
    this.hooks = {
      // The event loops of guests exist only while the world runs.
      node: (runtime) => void runtime.timer(0, () => this.#start(runtime)),
      stop: (node) => this.#stop(node),
      bootLog: (node) => this.#slots.get(node)?.log.tail,
      directory: (node) => this.#slot(node).machine?.directory,
      checkedLogs: () => (system.logs?.fatal === undefined ? undefined : logs),
      close: async () => {
        for (const slot of this.#slots.values()) {
          slot.incarnation?.end();
          slot.machine?.release();
          slot.machine = undefined;
        }
        writeLogs();
      },
    };
  }

  /** Whether its server accepts connections. */
  isUp(node: NodeId): boolean {
    return this.#slot(node).incarnation?.isUp === true;
  }

  #start(runtime: NodeRuntime): void {
    const { server, program } = this.#prepared;
    const { plan, runtime: tester } = this.#simulation;
    const slot = this.#slot(runtime.node);
    if (current.loop === undefined) throw new Error("a server in lock-step needs the scheduler of guests");
    slot.log.begin();
    slot.incarnation = new ServerNode(current.loop.surroundings, runtime, {
      server,
      command: [program, ...server.args(plan)],
      port: this.#system.ports?.[0] ?? 0,
      machine: () => (slot.machine ??= Machine.acquire(this.#prepared.archive)),
      log: (text) => slot.log.add(tester.clock.monotonic(), text),
      listening: () => {
        slot.hasServed = true;
      },
      ended: (status) => this.#ended(runtime, slot, status),
    });
  }

  #ended(runtime: NodeRuntime, { log, hasServed, stopped }: Slot, status: number): void {
    const [signal] =
      Object.entries(constants.signals).find(([, number]) => number === status - SIGNALLED) ?? [];
    const how = signal === undefined ? `exit code ${status}` : `signal ${signal}`;
    if (!hasServed)
      throw new UsageError(
        [`the server of ${runtime.node} ended at boot (${how}):`, ...log.tail].join("\n  "),
      );
    const words = log.fatal.at(-1) ?? log.tail.at(-1) ?? "it logged nothing";
    // This runs in its own event, where an exception counts as the node's crash.
    runtime.timer(0, () => {
      if (status !== 0 && !log.expectsExit) throw new ProgramCrash(`ended by itself (${how})`, words, []);
      if (stopped.length > 0) this.#simulation.kill(runtime.node);
      else
        runtime.exit(
          status === 0 ? reasonOfCleanExit(log.expectsExit) : `ended by itself (${how}): ${words}`,
        );
    });
  }

  #stop(node: NodeId): Promise<void> {
    const simulation = this.#simulation;
    const { incarnation, stopped } = this.#slot(node);
    if (incarnation?.alive !== true) simulation.kill(node);
    if (simulation.state(node) === "dead") return Promise.resolve();
    return new Promise((resolve) => {
      const timer = simulation.runtime.timer(SHUTDOWN, () => {
        incarnation?.surroundings.remarks.omit(forcedShutdown(node));
        simulation.kill(node);
      });
      stopped.push(() => {
        timer.cancel();
        simulation.runtime.timer(0, resolve);
      });
      simulation.resume(node);
      incarnation?.stop();
    });
  }

  #slot(node: NodeId): Slot {
    return this.#slots.get(node) as Slot;
  }
}
