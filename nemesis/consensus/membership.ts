/** Changes of membership. */

import { abilityOf, linksOf } from "../../core/cluster/abilities.ts";
import { originOf } from "../../core/cluster/views.ts";
import type { Cluster, LinkHandle, MemberChanges } from "../../core/cluster.ts";
import type { Fault } from "../../core/fault.ts";
import { type Fields, fields } from "../../core/history/fault-spans.ts";
import type { Json, Nanos, NodeId } from "../../core/history/op.ts";
import { noteNarrowing } from "../../core/runner/faults/unused.ts";
import { MEMBER_STANDING, rosterOf, type Standing } from "../../core/runner/members.ts";
import type { Random } from "../../core/runtime/random.ts";
import { type Runtime, SECOND } from "../../core/runtime/runtime.ts";
import { wait } from "../../core/runtime/wait.ts";
import { cutBetween } from "../network/partition.ts";
import { type Damage, spanFault } from "../spans.ts";
import { oneOfTarget, restriction } from "../targets.ts";
import { withAbsence } from "./absence.ts";
import { askedNode, attempt, briefly, candidatesOf } from "./requests.ts";

/** With so many voters, two can be removed and a third lost. */
const ROOM_FOR_A_PAIR = 5;
/** After the last heal, the requests that faults have held arrive within this time. */
const LATE_REQUESTS: Nanos = 2 * SECOND;
/** How often the addition is tried that follows those requests. The store may have to elect a leader first. */
const MOST_REPETITIONS = 15;

/**
 * The start removes a member, which is wiped if it can return under a new identity. The heal adds it again, as a
 * learner first every other time, which restores the cluster's size. With `estranged`, the new member joins and is
 * promoted while it cannot reach a probable follower, which costs no quorum. With `paired`, two removals are requested
 * at once: of two members if the cluster is large enough, else of the same member.
 */
export const membership: Fault = spanFault({
  name: "membership",
  summary: "removes members and adds new ones, as voters or as learners that are promoted",
  needs: ["memberChanges"],
  leastNodes: 3,
  colour: "#16a085",
  draw: (random, options) => ({
    ...restriction(options),
    learner: random.chance(0.5),
    estranged: random.fork("estranged").chance(0.3),
    ...(random.fork("paired").chance(0.3) && { paired: true }),
  }),
  begin(cluster, value, random, runtime) {
    const change = new Change(cluster, value, random, runtime);
    if (change.isAddition) return change.beginAddition();
    // A script may ask one node for a second change, which the store has to refuse or to order.
    return askedNode(value) ? change.beginRemoval() : withAbsence(cluster, () => change.beginRemoval());
  },
  async settle(cluster, runtime) {
    const { mayLeave } = rosterOf(cluster);
    for (let i = 0; i < MOST_REPETITIONS && mayLeave.size > 0; i++) {
      await wait(runtime, LATE_REQUESTS);
      const change = new Change(cluster, {}, runtime.random, runtime);
      for (const node of [...mayLeave]) await attempt(change.add(node));
    }
  },
});

/** For each cluster, the last request that a script has not waited for. */
const pending = new WeakMap<object, Promise<unknown>>();

/** One span of the fault. */
class Change {
  readonly #cluster: Cluster<unknown>;
  readonly #members: MemberChanges;
  readonly #value: Fields;
  readonly #random: Random;
  readonly #runtime: Runtime;
  readonly #hasAskedLeader: boolean;
  /** Whether a member is known to have left or joined. A store also acknowledges a request that changes nothing. */
  #hasChanged = false;

  constructor(cluster: Cluster<unknown>, value: Fields, random: Random, runtime: Runtime) {
    this.#cluster = cluster;
    this.#members = cluster.can.members ?? abilityOf(cluster, "memberChanges");
    this.#value = value;
    this.#random = random;
    this.#runtime = runtime;
    this.#hasAskedLeader = rosterOf(cluster).castAsLeaders.has(askedNode(value) ?? "");
  }

  get isAddition(): boolean {
    return (this.#value.change ?? (this.#members.remove ? "remove" : "add")) === "add";
  }

  async beginRemoval(): Promise<Damage> {
    const [cluster, value, random] = [this.#cluster, this.#value, this.#random];
    if (this.#members.remove === undefined) throw new Error("the system has no admin.remove");
    const on = askedNode(value);
    const listed = on === undefined ? await this.#members.list?.() : undefined;
    const { members, mayLeave } = rosterOf(cluster);
    const voters =
      listed?.voters ?? cluster.nodes.filter((node) => members.includes(node) || mayLeave.has(node));
    if (voters.length < 3 && on === undefined)
      throw new Error(`only ${voters.length} voters are left, so none can be removed`);
    const victim = oneOfTarget(value, (await candidatesOf(value, cluster, random)) ?? voters, random);
    const others = voters.length < ROOM_FOR_A_PAIR ? [victim] : voters.filter((node) => node !== victim);
    // Two members that return empty under their old names could outvote the others.
    const second = value.paired === true && listed && !value.target ? random.pick(others) : undefined;
    const [removed] = await Promise.all([
      this.#outcomeOf(this.#remove(victim, on)),
      second === undefined ? null : attempt(this.#remove(second)),
    ]);
    return this.#damage({ victim, removed, ...(second && { second }) }, victim, second);
  }

  /** Adds a node that is out. If there is none, a member leaves first. */
  async beginAddition(): Promise<Damage> {
    const [cluster, random] = [this.#cluster, this.#random];
    if (this.#members.add === undefined) throw new Error("the system has no admin.add");
    await pending.get(originOf(cluster));
    const { members } = rosterOf(cluster);
    const leaders = await cluster.leaders();
    const named = await candidatesOf(this.#value, cluster, random);
    const out = (named ?? cluster.nodes).find((node) => !members.includes(node));
    const victim = out ?? random.pick(named ?? members.filter((node) => node !== leaders[0]));
    noteNarrowing(this.#value, [victim], named ?? []);
    if (out === undefined && this.#members.remove) await attempt(this.#remove(victim));
    const added = await this.#outcomeOf(this.add(victim, askedNode(this.#value)));
    return this.#damage({ victim, added }, victim);
  }

  #damage(evidence: Fields, victim: NodeId, second = victim): Damage {
    const [cluster, on] = [this.#cluster, askedNode(this.#value)];
    const isOut = (node: NodeId): boolean => rosterOf(cluster).standing(node) !== "member";
    const heal: Damage["heal"] = async () => {
      await pending.get(originOf(cluster));
      if (this.#members.add === undefined && !this.#hasChanged) await attempt(this.#remove(victim));
      if (this.#members.add === undefined)
        return { evidence: { absent: victim }, hits: Number(this.#hasChanged) };
      const cut = this.#value.estranged === true ? await estrange(cluster, victim) : undefined;
      try {
        const added = isOut(victim) ? await this.add(victim) : null;
        if (second !== victim && isOut(second)) await this.add(second);
        const vain = !this.#hasChanged && { obstacle: "no member is known to have left or joined" };
        return { evidence: { added, ...vain }, hits: Number(this.#hasChanged) };
      } finally {
        await cut?.heal();
      }
    };
    return { evidence: { ...evidence, ...(on && { on }) }, heal };
  }

  #outcomeOf(request: Promise<Json>): Promise<Json> {
    const outcome = attempt(request);
    if (askedNode(this.#value) === undefined) return outcome;
    pending.set(originOf(this.#cluster), Promise.all([pending.get(originOf(this.#cluster)), outcome]));
    return briefly(outcome, this.#runtime);
  }

  async #remove(node: NodeId, on?: NodeId): Promise<Json> {
    const roster = rosterOf(this.#cluster);
    const wasOut = roster.standing(node) === "removed";
    this.#note(node, "leaving");
    roster.mayLeave.delete(node);
    const effect = await this.#members.remove?.(node, on);
    this.#hasChanged ||= !wasOut;
    this.#note(node, "removed");
    return effect ?? null;
  }

  async add(node: NodeId, on?: NodeId): Promise<Json> {
    const roster = rosterOf(this.#cluster);
    const standing = roster.standing(node);
    if (standing !== "member") this.#note(node, "joining");
    const effect = (await this.#members.add?.(node, this.#value.learner === true, on)) ?? null;
    const { hasJoined, ...evidence } = fields(effect);
    const mayLeave = evidence.mayLeave === true;
    if (mayLeave) roster.mayLeave.add(node);
    else roster.mayLeave.delete(node);
    this.#hasChanged ||= standing === "removed" || hasJoined === true;
    // A leader puts a removal into its log instead of passing it on, so a script can go on counting on the node.
    if (!mayLeave || this.#hasAskedLeader) this.#note(node, "member");
    return hasJoined === undefined ? effect : evidence;
  }

  #note(member: NodeId, standing: Standing): void {
    rosterOf(this.#cluster).set(member, standing);
    this.#runtime.trace(MEMBER_STANDING, { member, standing });
  }
}

/** Partitions a node from one that is not the leader, if the backend can cut links. */
async function estrange(cluster: Cluster<unknown>, node: NodeId): Promise<LinkHandle | undefined> {
  // If a late removal has taken effect, a majority may need the link.
  if (rosterOf(cluster).mayLeave.size > 0) return undefined;
  const leaders = await cluster.leaders();
  const other = cluster.nodes.find((name) => name !== node && !leaders.includes(name));
  return other === undefined
    ? undefined
    : cluster.can.links && linksOf(cluster).inject(cutBetween([node], [other]), { cut: true });
}
