/** Plays the stage of a run in which a minority of a dependency or a store stays broken; history/minority.ts describes its record. */

import { abilityOf, linksOf } from "../cluster/abilities.ts";
import type { Cluster, LinkHandle } from "../cluster.ts";
import { fields } from "../history/fault-spans.ts";
import type { History } from "../history/history.ts";
import { AWAIT_MAJORITY, asIfHealed, END_MINORITY, type Minority } from "../history/minority.ts";
import type { Call, Json, Nanos, NodeId, Op } from "../history/op.ts";
import { CLIENTS } from "../plan/regions.ts";
import { faultStarts } from "../result/error-kinds.ts";
import { SECOND } from "../runtime/runtime.ts";
import { wait } from "../runtime/wait.ts";
import type { Probe } from "../workload.ts";
import type { Test } from "./interfaces.ts";
import { membersAmong } from "./members.ts";
import { brokenMinority, drawMinorityFaults, minoritiesOf, tolerantOf } from "./minority.ts";
import { endOfBackoff, LONGEST_BACKOFF } from "./patience.ts";
import type { Healer } from "./recovery.ts";
import { type Caller, Serving } from "./serving.ts";
import type { Store } from "./store/store.ts";

/** Seconds, unless the plan has `availability.minority`. */
const USUAL_BOUND = 60;

interface Setting extends Caller {
  readonly cluster: Cluster<unknown>;
  readonly healer: Healer;
  readonly store: Store | undefined;
  history(): History;
  /** Resolves to the completion. */
  nemesis(call: Call): Promise<Op>;
  /** Makes the final reads, and again until the deadline if the checkers reject the `view` of the events. */
  readUntil(deadline: Nanos, view: (events: readonly Op[]) => History): Promise<void>;
  /** The ending's `lag`, if the run has one. */
  lag(minority: Minority, bound: Nanos): Promise<(() => Promise<boolean>) | undefined>;
}

export class MinorityStage {
  readonly #test: Test<unknown>;
  readonly #setting: Setting;
  /** Refuses the clients that dial a broken member themselves, and counts them. */
  #refusal: { readonly away: readonly NodeId[]; readonly handle: LinkHandle } | undefined;
  #dialled = 0;
  /** Brings the nodes of a store back. */
  #rejoin: (() => Promise<unknown>) | undefined;

  constructor(test: Test<unknown>, setting: Setting) {
    this.#test = test;
    this.#setting = setting;
  }

  get bound(): Nanos {
    const { store, healer } = this.#setting;
    const usual = store === undefined ? USUAL_BOUND : healer.bound / SECOND;
    return Math.round((this.#test.plan.availability.minority || usual) * SECOND);
  }

  get isPossible(): boolean {
    return tolerantOf(this.#test, this.#setting.cluster).length > 0;
  }

  /** The calls that break a minority at the end of a run. */
  drawFaults(): Call[] {
    const { cluster, runtime } = this.#setting;
    const tolerant = tolerantOf(this.#test, cluster);
    return drawMinorityFaults(this.#test, tolerant, cluster.nodes, runtime.random.fork("minority"));
  }

  /**
   * Does nothing unless an active fault has broken a minority. A stage that goes on from an `earlier` one makes a single
   * write, since any other could wait at a broken member and undo it later.
   */
  async play(earlier?: Serving): Promise<void> {
    const { workload, ending } = this.#test;
    const { cluster, healer, nemesis, history, now, readUntil, lag } = this.#setting;
    const tolerant = tolerantOf(this.#test, cluster);
    const broken =
      tolerant.length === 0
        ? undefined
        : brokenMinority(history(), this.#test.faults, tolerant, cluster.services ?? []);
    if (broken === undefined) return;
    const { others, ...minority } = broken;
    const heal = (fault: string): Promise<Op> => nemesis({ f: `heal-${fault}`, value: null });
    for (const fault of others) if ((await heal(fault)).type !== "ok") return;
    const begin = await nemesis({
      f: AWAIT_MAJORITY,
      value: { ...minority, ...(earlier && { isRepeated: true }) },
    });
    const { recovered, bound } = fields(begin.value);
    const deadline = begin.time + Number(bound);
    const start = history().nemesis.findLast(({ f }) => f === `start-${minority.fault}`) as Op;
    const serving =
      earlier ??
      new Serving(this.#setting, workload.probes?.() ?? [], history(), start.index, () => this.#isBypassed());
    const hasMajority = typeof recovered === "number";
    const unserved = hasMajority && !earlier ? await serving.firstUnserved(minority, deadline) : undefined;
    const serves = hasMajority && unserved === undefined;
    if (serves && ending?.lag) await serving.change(deadline);
    if (serves && workload.final && workload.isResumable) await readUntil(deadline, asIfHealed);
    const catchUp = serves ? await lag(minority, Number(bound)) : undefined;
    const end = await nemesis({ f: END_MINORITY, value: null });
    if ((unserved ?? catchUp) === undefined || fields(end.value).dialled !== 0) return;
    await heal(minority.fault);
    if (unserved !== undefined) return serving.control(unserved, now() + LONGEST_BACKOFF);
    await healer.timeToServe(minority.away);
    if (!(await catchUp?.())) return;
    const again = history().nemesis.findLast(({ f, type }) => f === start.f && type === "invoke") as Op;
    await nemesis({ f: again.f, value: again.value });
    await this.play(serving);
  }

  /** Whether the system is a store that has had a fault, and that should serve without a minority. */
  get isDueForStore(): boolean {
    const { store, history } = this.#setting;
    if (store === undefined || !store.shouldServeByMajority || store.exemption !== undefined) return false;
    return store.hasWritten && faultStarts(history()).length > 0;
  }

  /** A node that serves again may still be rejoining, as a learner does. So only a failure after a wait counts. */
  async playStore(store: Store): Promise<void> {
    if (!(await this.#failsWithoutMinority(store, false))) return;
    await wait(this.#setting.runtime, this.bound);
    await this.#failsWithoutMinority(store, true);
  }

  /**
   * Cuts off each minority of a store's nodes in turn, while clients repeat a write and a read on the others. Resolves to
   * whether that has failed in a way that bears on the verdict.
   */
  async #failsWithoutMinority({ traits, probes, anyNode }: Store, isRepeated: boolean): Promise<boolean> {
    const { cluster, nemesis, now } = this.#setting;
    const nodes = membersAmong(this.#setting.nodes, cluster);
    const [write, read] = [probes.write, probes.read] as [Probe, Probe];
    const { links } = cluster.can;
    // To the others, a paused node is as good as cut off.
    const fault = links === undefined || links.onlyClients ? "pause" : "partition";
    let [hasFailed, hasServed] = [false, false];
    for (const away of minoritiesOf(nodes, (await cluster.leaders())[0])) {
      if (away.some((node) => this.#test.plan.essentialNodes?.includes(node))) continue;
      const isLeaderAway = (await cluster.leaders()).some((node) => away.includes(node));
      if (hasFailed && isLeaderAway) return false;
      const minority: Minority = {
        service: this.#test.plan.system,
        away,
        fault,
        isReachable: fault === "partition",
        isOwn: true,
        ...(isRepeated && { isRepeated }),
        ...(traits.quorum === undefined && { undeclared: isLeaderAway ? "leader" : "followers" }),
      };
      const begin = await nemesis({ f: AWAIT_MAJORITY, value: minority });
      const rest = nodes.filter((node) => !away.includes(node));
      let unserved: Probe | undefined;
      for (const probe of begin.type === "ok" ? [write, read] : [])
        if (!unserved && !(await anyNode.serves(probe, rest, now() + this.bound))) unserved = probe;
      await nemesis({ f: END_MINORITY, value: null });
      if (unserved && !(await anyNode.serves(unserved, nodes, now() + this.bound))) return false;
      if (unserved && traits.quorum !== undefined) return true;
      if (unserved && isLeaderAway) return false;
      hasFailed ||= unserved !== undefined;
      hasServed ||= unserved === undefined;
      if (hasFailed && hasServed) return true;
    }
    return false;
  }

  async #cutOff(minority: Minority): Promise<Json> {
    const { cluster, nodes } = this.#setting;
    const { away, fault } = minority;
    const entry = membersAmong(nodes, cluster).filter((node) => !away.includes(node));
    if (fault === "partition") {
      const pairs = away.flatMap((a) => entry.flatMap((b) => [[a, b] as const, [b, a] as const]));
      const handle = await linksOf(cluster).inject(pairs, { cut: true });
      this.#rejoin = () => handle.heal();
      // A client may follow a redirect without reporting it.
      if (cluster.can.connections !== undefined) await this.#keepClientsFrom(away);
    } else {
      const processes = abilityOf(cluster, "processes");
      this.#rejoin = () => Promise.all(away.map((node) => processes.resume(node)));
      for (const node of away) await processes.pause(node);
    }
    return { ...minority, entry, bound: this.bound };
  }

  /** The nemesis's first call. */
  async awaitMajority(minority: Minority): Promise<Json> {
    if (minority.isOwn) return this.#cutOff(minority);
    const { cluster, healer, nodes: entry, history, now } = this.#setting;
    const { service, away, fault } = minority;
    const members = cluster.services?.find(({ name }) => name === service)?.nodes ?? [];
    const recovered = await healer.timeToServe(members.filter((node) => !away.includes(node)));
    await this.#keepClientsFrom(away);
    const backoff = Math.max(0, endOfBackoff(history(), this.#test.faults, fault) - now());
    return { ...minority, entry, recovered, bound: this.bound + backoff };
  }

  /** The nemesis's second call. */
  async end(): Promise<Json> {
    if (this.#rejoin !== undefined) await this.#rejoin();
    this.#rejoin = undefined;
    this.#dialled += (await this.#refusal?.handle.heal())?.refused ?? 0;
    this.#refusal = undefined;
    return { dialled: this.#dialled };
  }

  async #keepClientsFrom(away: readonly NodeId[]): Promise<void> {
    await this.#refuse(away);
    for (const node of away) await linksOf(this.#setting.cluster).resetClients(node);
  }

  async #refuse(away: readonly NodeId[]): Promise<void> {
    const pairs = away.map((node) => [CLIENTS, node] as const);
    this.#refusal = { away, handle: await linksOf(this.#setting.cluster).inject(pairs, { refuse: true }) };
  }

  /** Only a heal gives the count. */
  async #isBypassed(): Promise<boolean> {
    if (this.#refusal === undefined) return false;
    const { away } = this.#refusal;
    await this.end();
    await this.#refuse(away);
    return this.#dialled > 0;
  }
}
