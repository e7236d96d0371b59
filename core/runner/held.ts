/**
 * A real cluster that stays up for a person, whose faults are played as steps of a script. It has a recording of its own,
 * which nothing stores or checks, so what happens here cannot reach the history of a run.
 */
import { withImplied } from "../cluster/abilities.ts";
import type { Ability } from "../cluster.ts";
import type { Fault } from "../fault.ts";
import { type FaultSpan, faultSpans, injectedIn } from "../history/fault-spans.ts";
import { type Nanos, NEMESIS, type NodeId } from "../history/op.ts";
import type { Exposed } from "../place.ts";
import type { Plan } from "../plan.ts";
import { SECOND } from "../runtime/runtime.ts";
import { wait } from "../runtime/wait.ts";
import { NeverHeld } from "../script/cast.ts";
import { errorOf } from "../script/damage.ts";
import { PLAYED } from "../script/play.ts";
import type { Player } from "../script/player.ts";
import type { Step } from "../script/steps.ts";
import { UsageError } from "../usage-error.ts";
import { Load } from "./load.ts";
import { rosterOf } from "./members.ts";
import { OngoingRun } from "./ongoing-run.ts";
import { asTask, RunTasks } from "./tasks.ts";

/** A failed cluster may never recover, and a person does not wait as long as a run. */
export const SERVICE_WAIT: Nanos = 10 * SECOND;

type NodeState = "leader" | "follower" | "running" | "paused" | "down" | "removed";

export interface Roles {
  /** The nodes that say that they lead, the newest term first. */
  readonly leaders: readonly NodeId[];
  /** While no node leads, none is a follower. */
  readonly states: ReadonlyMap<NodeId, NodeState>;
}

/** The plan without its script, its schedule and its target. */
export function withoutPlay({ target: _, ...plan }: Plan): Plan {
  for (const field of PLAYED) delete plan[field];
  return plan;
}

export class HeldCluster {
  readonly plan: Plan;
  readonly nodes: readonly NodeId[];
  readonly abilities: ReadonlySet<Ability>;
  readonly exposed: Exposed;
  /** The run that has booted the cluster. Only its injectors can heal the faults that it has left. */
  readonly #ended: OngoingRun;
  #left: readonly FaultSpan[];
  readonly #run: OngoingRun;
  readonly #faults: Fault[] = [];
  readonly #player: Player;
  #round = 0;

  /** Takes over the cluster of a run that is closed. Rejects with UsageError if its backend cannot expose it. */
  static async after(ended: OngoingRun): Promise<HeldCluster> {
    const exposed = await ended.booted.expose?.();
    if (exposed === undefined)
      throw new UsageError(
        `system ${ended.test.plan.system} starts its nodes itself, so they cannot stay up`,
      );
    return new HeldCluster(ended, exposed);
  }

  private constructor(ended: OngoingRun, exposed: Exposed) {
    const { booted, cluster, test } = ended;
    const plan = withoutPlay(test.plan);
    this.plan = plan;
    this.nodes = cluster.nodes;
    this.abilities = withImplied((Object.keys(cluster.can) as Ability[]).filter((each) => cluster.can[each]));
    this.exposed = exposed;
    this.#ended = ended;
    this.#left = inForce(ended);
    const [own, sink] = [
      { ...test, plan, faults: this.#faults },
      { record() {}, messages: false },
    ];
    const tasks = new RunTasks(plan, test.place.name);
    const run = new OngoingRun({ ...own, prober: undefined }, booted, sink, sink.record, tasks);
    run.isHeld = true;
    this.#run = run;
    const playerOf = run.playerFactory({
      bound: cluster.can.recovery?.patience ?? run.healer.bound,
      // Probes write to the user's data, which only the inference of a leader justifies.
      ...(!this.#infersLeader && { probes: [] }),
    });
    const load = new Load(plan, test.workload.generator, this.#faults, booted, playerOf);
    this.#player = load.player(run.recording.now());
    void run.recording.driver.phase(this.#player.feed);
  }

  get #infersLeader(): boolean {
    return this.#run.test.store?.hasLeads === false;
  }

  get faultsInForce(): FaultSpan[] {
    return [...this.#left, ...inForce(this.#run)];
  }

  /** Resolves to the injection with its evidence. The step must be valid. Rejects with UsageError if the fault fails to start. */
  async inject(fault: Fault, step: Step): Promise<FaultSpan> {
    const { recording } = this.#run;
    if (this.#faults.every(({ name }) => name !== fault.name)) {
      recording.injectors.add(fault);
      this.#faults.push(fault);
    }
    const name = `round-${this.#round}`;
    await this.#player.playStep({ ...step, as: name }, this.#round++).catch((error: unknown) => {
      throw error instanceof NeverHeld ? new UsageError(`${error.message}; name a node`) : error;
    });
    const span = faultSpans(recording.history()).at(-1) as FaultSpan;
    if (span.refused === undefined) return span;
    await this.#player.playStep({ heal: name }, 0);
    throw new UsageError(`${fault.name} could not be started: ${span.refused.replace(/^Error: /, "")}`);
  }

  /** Heals a kind of fault, or "all". Resolves to those injections, with the evidence of their heals. */
  async heal(name: string): Promise<FaultSpan[]> {
    const { recording } = this.#run;
    const isNamed = ({ fault }: FaultSpan): boolean => name === "all" || fault === name;
    const [own, from] = [inForce(this.#run).filter(isNamed), recording.events.length];
    const healed: FaultSpan[] = [];
    for (const span of this.#left.filter(isNamed)) {
      const evidence = await this.#ended.recording.injectors.invoke({ f: `heal-${span.fault}`, value: null });
      this.#left = this.#left.filter((each) => each !== span);
      healed.push({ ...span, healed: evidence });
    }
    await this.#player.playStep({ heal: name }, 0);
    // The player forgets a fault whose heal has failed.
    for (const { fault } of inForce(this.#run).filter(isNamed))
      await this.#player.feed.perform([NEMESIS], { f: `heal-${fault}`, value: null });
    const isOwn = (span: FaultSpan): boolean => own.some(({ index }) => index === span.index);
    if (inForce(this.#run).some(isOwn)) {
      const error = recording.events.slice(from).map(errorOf).findLast(Boolean);
      throw new UsageError(`the heal has failed (${error}); heal the other faults, and try again`);
    }
    return [...healed, ...faultSpans(recording.history()).filter(isOwn)];
  }

  /** How long the members take to serve. Null if they do not within `SERVICE_WAIT`, and undefined if they need not. */
  async timeToServe(): Promise<Nanos | null | undefined> {
    const { cluster, healer, runtime } = this.#run;
    const { members } = rosterOf(cluster);
    const allRun = members.every((node) => cluster.can.processes?.state(node) === "running");
    if (!allRun || this.faultsInForce.length > 0) return undefined;
    return Promise.race([healer.timeToServe(members), wait(runtime, SERVICE_WAIT).then(() => null)]);
  }

  /** Waits a few election timeouts for a leader among the nodes that the faults leave, if the system has leaders. */
  async awaitLeader(): Promise<void> {
    if (this.#run.cluster.search?.isInVain) return;
    await this.#player.playStep({ until: "leader" }, 0).catch((error: unknown) => {
      if (!(error instanceof NeverHeld)) throw error;
    });
  }

  async roles(): Promise<Roles> {
    const { cluster } = this.#run;
    if (this.#infersLeader && this.#round === 0) await this.awaitLeader();
    const leaders = await cluster.leaders();
    const stateOf = (node: NodeId): NodeState => {
      const state = cluster.can.processes?.state(node) ?? "running";
      if (rosterOf(cluster).standing(node) === "removed") return "removed";
      if (state !== "running") return state === "dead" ? "down" : state;
      if (leaders.includes(node)) return "leader";
      const peers = cluster.services?.find(({ nodes }) => nodes.includes(node))?.nodes ?? cluster.nodes;
      return peers.some((peer) => leaders.includes(peer)) ? "follower" : "running";
    };
    const states = new Map(cluster.nodes.map((node) => [node, stateOf(node)]));
    return { leaders: leaders.filter((node) => states.get(node) === "leader"), states };
  }

  async close(): Promise<void> {
    this.#run.close();
    await asTask("stopping the cluster", () => this.#run.booted.close(false));
  }
}

function inForce({ recording }: OngoingRun): FaultSpan[] {
  return injectedIn(recording.history()).filter(({ isOpen }) => isOpen);
}
