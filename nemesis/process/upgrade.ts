/**
 * A rolling upgrade, and perhaps its rollback. Each span replaces one node, and ends when that node serves again. The
 * spans are spread over the load, so that other faults meet a cluster of mixed versions.
 */
import { abilityOf } from "../../core/cluster/abilities.ts";
import type { Cluster, Upgrades } from "../../core/cluster.ts";
import type { Calls, Fault, FaultOptions, Injector, Moment, Unfinished } from "../../core/fault.ts";
import type { Context, OpGenerator, Step } from "../../core/generator/generator.ts";
import { empty } from "../../core/generator/source.ts";
import { type Fields, fields } from "../../core/history/fault-spans.ts";
import { type Call, type Json, type Nanos, NEMESIS, type NodeId, type Op } from "../../core/history/op.ts";
import { MILLISECOND, type Runtime, SECOND } from "../../core/runtime/runtime.ts";
import { wait } from "../../core/runtime/wait.ts";
import { awaitMoment } from "../spans.ts";

const START = "start-upgrade";
const HEAL = "heal-upgrade";
/** How long a heal waits for its node. Another fault may keep it from serving, and needs the nemesis to be healed. */
const HEAL_PATIENCE: Nanos = 2 * SECOND;
/** How long a start of a script waits for the node before it. */
const START_PATIENCE: Nanos = 60 * SECOND;
const PROBE_PAUSE: Nanos = 100 * MILLISECOND;
const RETRY: Nanos = 500 * MILLISECOND;

export const upgrade: Fault = {
  name: "upgrade",
  summary: "replaces nodes by another version, each when the last one serves again, and rolls back if asked",
  needs: ["upgrades", "processes"],
  colour: "#1a8f7a",
  leastNodes: 1,
  isGraceful: true,
  schedule: (options) => UpgradeSchedule.start(options, 0, options.load?.from ?? 0, options.nodes.length),
  open: (cluster, runtime, calls) => new UpgradeInjector(cluster, runtime, calls),
};

class UpgradeInjector implements Injector {
  readonly #cluster: Cluster<unknown>;
  readonly #runtime: Runtime;
  readonly #calls: Calls | undefined;
  readonly #upgrades: Upgrades;
  /** The version that each step gives a node. */
  readonly #steps: readonly ("new" | "old")[];
  readonly #upgraded = new Set<NodeId>();
  #done = 0;
  /** It was replaced, and has not been seen to serve since. */
  #pending: NodeId | undefined;

  constructor(cluster: Cluster<unknown>, runtime: Runtime, calls: Calls | undefined) {
    const upgrades = abilityOf(cluster, "upgrades");
    this.#cluster = cluster;
    this.#runtime = runtime;
    this.#calls = calls;
    this.#upgrades = upgrades;
    const { nodes, rollback, isFinal } = upgrades;
    // The last old node is what keeps the way back open.
    const moved = rollback && isFinal ? nodes.slice(1) : nodes;
    this.#steps = [...moved.map(() => "new" as const), ...(rollback ? moved.map(() => "old" as const) : [])];
  }

  async invoke(f: string, value: Json): Promise<Json> {
    if (f === HEAL) return this.#awaitHealth(HEAL_PATIENCE);
    await this.#awaitHealth(START_PATIENCE);
    const { after } = fields(value);
    if (after !== undefined)
      await awaitMoment(after as unknown as Moment, this.#cluster, this.#runtime, this.#calls);
    const version = this.#steps[this.#done];
    if (version === undefined) throw new Error("every node has been replaced");
    const node = this.#next(version);
    const { from, to } = await this.#upgrades.replace(node, version);
    if (version === "new") this.#upgraded.add(node);
    else this.#upgraded.delete(node);
    this.#pending = node;
    this.#done++;
    const evidence = { node, nodes: [node], from, to, rollback: version === "old", left: this.#left };
    this.#runtime.trace("fault-start", { fault: upgrade.name, ...evidence });
    return evidence;
  }

  /** Nothing stays broken, and the recovery waits for every node. */
  async heal(): Promise<Json> {
    return null;
  }

  hits(): number {
    return this.#done;
  }

  unfinished(): Unfinished | undefined {
    if (this.#done === 0 || this.#left === 0) return undefined;
    return { hits: this.#done, progress: `${this.#done} of ${this.#steps.length} steps done` };
  }

  idle(): number {
    return 0;
  }

  get #left(): number {
    return this.#steps.length - this.#done;
  }

  /** A node that another fault has taken down is left for later. */
  #next(version: "new" | "old"): NodeId {
    const due = this.#upgrades.nodes.filter((node) => this.#upgraded.has(node) === (version === "old"));
    const running = due.filter((node) => this.#cluster.can.processes?.state(node) === "running");
    if (running.length === 0) throw new Error(`not running: ${due.join(", ")}`);
    return this.#runtime.random.fork(upgrade.name).fork(this.#done).pick(running);
  }

  async #awaitHealth(patience: Nanos): Promise<Fields | null> {
    const node = this.#pending;
    if (node === undefined) return null;
    const deadline = this.#runtime.clock.monotonic() + patience;
    for (;;) {
      try {
        const version = await this.#upgrades.probe(node);
        this.#pending = undefined;
        this.#runtime.trace("fault-heal", { fault: upgrade.name });
        return { node, ...(version !== undefined && { version }), left: this.#left, hits: 1 };
      } catch (error) {
        if (this.#runtime.clock.monotonic() >= deadline)
          throw new Error(`${node} does not serve yet: ${(error as Error).message}`);
        await wait(this.#runtime, PROBE_PAUSE);
      }
    }
  }
}

/** Start, heal, gap, start, … until the evidence says that no step is left. A call that fails is made again. */
class UpgradeSchedule implements OpGenerator {
  readonly #options: FaultOptions;
  readonly #round: number;
  readonly #call: Call;
  /** Undefined while the call is in progress. */
  readonly due: Nanos | undefined;

  /** The gap leaves time for the `left` steps, and for some load after the last. */
  static start(options: FaultOptions, round: number, now: Nanos, left: number): UpgradeSchedule {
    const { interval, load, random } = options;
    const longest = Math.min(
      interval,
      Math.max(0, (load?.until ?? Number.POSITIVE_INFINITY) - now) / (left + 2),
    );
    const due = now + MILLISECOND + Math.round((longest * (1 + random.fork(round).next())) / 2);
    return new UpgradeSchedule(options, round, { f: START, value: { round } }, due);
  }

  constructor(options: FaultOptions, round: number, call: Call, due: Nanos | undefined) {
    this.#options = options;
    this.#round = round;
    this.#call = call;
    this.due = due;
  }

  next({ time, free }: Context): Step {
    if (this.due !== undefined && time < this.due) return { kind: "wait", until: this.due, rest: this };
    // The nemesis has the lowest thread number, hence comes first when it is free.
    if (this.due === undefined || free[0] !== NEMESIS) return { kind: "wait", rest: this };
    return {
      kind: "op",
      at: time,
      thread: NEMESIS,
      call: this.#call,
      rest: this.#then(this.#call, undefined),
    };
  }

  update({ time }: Context, { process, type, f, value }: Op): OpGenerator {
    if (process !== NEMESIS || type === "invoke" || f !== this.#call.f) return this;
    if (type !== "ok") return this.#then(this.#call, time + RETRY);
    if (f === START) return this.#then({ f: HEAL, value: null }, time);
    const left = Number(fields(value).left ?? 0);
    return left === 0 ? empty : UpgradeSchedule.start(this.#options, this.#round + 1, time, left);
  }

  #then(call: Call, due: Nanos | undefined): UpgradeSchedule {
    return new UpgradeSchedule(this.#options, this.#round, call, due);
  }
}
