/**
 * Infers who leads a store: the node that serves while the others refuse, or the one that sends the
 * heartbeats. A store has no leader if its nodes each own some keys, or each accept writes alone. The result aims faults and explains findings, and no
 * checker convicts by it.
 */
import type { Cluster, ClusterEvent, Delivery } from "../../cluster.ts";
import { faultCall } from "../../history/fault-call.ts";
import { fields } from "../../history/fault-spans.ts";
import { type Nanos, NEMESIS, type NodeId, type Op, type Process } from "../../history/op.ts";
import type { Plan } from "../../plan.ts";
import { isResponse } from "../../result/error-kinds.ts";
import type { StoreTraits } from "../interfaces.ts";
import { Heartbeats } from "./heartbeats.ts";
import { Masters } from "./masters.ts";
import { Owners } from "./owners.ts";

interface Leadership {
  readonly node: NodeId;
  /** Later evidence may date it back, as far as `earliest`. */
  from: Nanos;
  readonly earliest: Nanos;
  /** The time of its first evidence. A write that was invoked earlier may be the work of a predecessor. */
  readonly knownAt: Nanos;
  /** The last time at which it sent a heartbeat or served as the leader, even after its successor's election. */
  seenAt: Nanos;
  /** Set once the others have served a write without it. */
  isCutOff?: boolean;
  diedAt?: Nanos;
  /** Whether it has a successor, and is known to have stepped down. */
  isOver?: boolean;
  /** Whether the node has served a read or a write. False if it has only refused them. */
  readonly serves: { reads?: boolean; writes?: boolean };
  /** Whether another node has acknowledged a write under it, as a follower does that forwards requests. */
  hasFollowerServed?: boolean;
  /** Whether a fault or a script has been told that the node leads. */
  wasNamed?: boolean;
  /** The faults that were aimed at it. */
  readonly faults: Set<string>;
}

/** A follower that polls its leader seems to send heartbeats, but turns its clients away. */
function onlyRefuses({ serves }: Leadership): boolean {
  return (serves.writes ?? serves.reads) === false;
}

/** Matches the targets and the shapes of partitions that name the leader. */
const AT_LEADER = /(^|:)(leaders|isolate-leader)$/;

type Sources = Pick<StoreTraits, "boot"> & {
  isDead(node: NodeId): boolean;
  /** Whether the workload allows the replicas to differ for a while. */
  readonly converges?: boolean;
};

export class InferredLeaders {
  /** Whether a majority has turned clients away, or was gone, between two writes that one node acknowledged. */
  followersRefuse = false;
  readonly #nodes: readonly NodeId[];
  readonly #sources: Sources;
  readonly #heartbeats: Heartbeats;
  #hasHeartbeats = false;
  readonly #owners = new Owners();
  readonly #masters: Masters;
  readonly #leaderships: Leadership[] = [];
  /** For each process, its pending operation. */
  readonly #invoked = new Map<Process, Op>();
  /** The node of the last acknowledged write, and those that have refused or redirected a client since. */
  #writer: NodeId | undefined;
  readonly #refusing = new Set<NodeId>();
  #hasRefused = false;
  /** When a fault last started or ended. */
  #disturbedAt: Nanos = -Infinity;
  /** When each node first acknowledged a write without the last leader. If it turns out to lead, it did by then. */
  readonly #firstWrites = new Map<NodeId, Nanos>();

  constructor(nodes: readonly NodeId[], sources: Sources) {
    this.#nodes = nodes;
    this.#sources = sources;
    this.#heartbeats = new Heartbeats(nodes);
    this.#masters = new Masters(sources.converges === true);
  }

  /** Listens to the messages of a cluster. Unless the system `hasLeads`, it also answers when a fault asks who leads. */
  static of(cluster: Cluster<unknown>, { hasLeads, boot }: StoreTraits, converges = false): InferredLeaders {
    const isDead = (node: NodeId): boolean => cluster.can.processes?.state(node) === "dead";
    const leaders = new InferredLeaders(cluster.nodes, { boot, isDead, converges });
    cluster.onMessage?.((delivery) => leaders.hear(delivery));
    if (cluster.search !== undefined && !hasLeads) cluster.search.inferred = () => leaders.named();
    return leaders;
  }

  /** The last node that was seen to lead. */
  get leader(): NodeId | undefined {
    if (this.#isLeaderless) return undefined;
    return this.#leaderships.findLast((each) => !onlyRefuses(each))?.node ?? this.#sources.boot.server;
  }

  /** That node, unless it has died since, has a successor, or the others have served a write without it. */
  current(): NodeId[] {
    const [{ leader }, last] = [this, this.#leaderships.at(-1)];
    if (leader === undefined || (last !== undefined && onlyRefuses(last))) return [];
    return this.#lost !== undefined || this.#sources.isDead(leader) ? [] : [leader];
  }

  /** The same, for a fault or a script that may go on to hit the node. */
  named(): NodeId[] {
    const [nodes, last] = [this.current(), this.#leaderships.at(-1)];
    if (last !== undefined && nodes.length > 0) last.wasNamed = true;
    return nodes;
  }

  /** The faults that were aimed at the leader, and hit a node that turned out to serve nothing. */
  get misaimedFaults(): string[] {
    return [...new Set(this.#leaderships.filter(onlyRefuses).flatMap(({ faults }) => [...faults]))];
  }

  hear(delivery: Delivery): void {
    const since = this.#heartbeats.hear(delivery);
    if (since === undefined) return;
    this.#hasHeartbeats = true;
    if (this.#isKnownToFollow(delivery.from)) return;
    this.#elect(delivery.from, since, delivery.sentAt);
    this.#stepDown(delivery.to);
  }

  record(event: Op, isWrite: boolean): void {
    const { process, type, node, time } = event;
    this.#update(time);
    if (process === NEMESIS) this.#recordFault(event);
    if (node === undefined) return;
    if (type === "invoke") return void this.#invoked.set(process, event);
    const { node: asked = node, time: invoked } = this.#invoked.get(process) ?? event;
    this.#invoked.delete(process);
    if (asked !== node) this.#refuses(asked);
    if (type !== "ok" && isResponse(event)) this.#refuses(node, invoked);
    const last = this.#leaderships.at(-1);
    if (last?.node === node && type === "ok") last.serves[isWrite ? "writes" : "reads"] = true;
    const isRefused = asked !== node || (type !== "ok" && isResponse(event));
    if (last?.node === asked && isRefused && this.#shouldServe(last, invoked))
      last.serves[isWrite ? "writes" : "reads"] ??= false;
    if (type !== "ok") return void this.#owners.recordFailure();
    this.#serves(node, invoked, time);
    if (!isWrite) return;
    this.#owners.recordWrite(asked, node, this.#hasHeartbeats);
    this.#masters.recordWrite(asked, node, !this.#hasTakenPart(node, invoked), this.#owners.isCalm);
    this.#acknowledges(node, invoked, time, asked !== node);
    const under = this.#leaderships.at(-1);
    if (under?.node === node) under.serves.writes = true;
    else if (under && invoked >= under.knownAt && this.#lost === undefined) under.hasFollowerServed = true;
  }

  /** The trace with the leaderships as changes of role, unless the logs or the nodes have told who leads. */
  addedTo(trace: readonly ClusterEvent[]): readonly ClusterEvent[] {
    const isTold = trace.some(
      ({ kind, detail }) => kind === "role" || kind === "seen-leading" || detail.event === "become-leader",
    );
    if (isTold || this.#isLeaderless || this.#leaderships.length === 0) return trace;
    const roles = this.#leaderships.flatMap((leadership, i) => {
      if (onlyRefuses(leadership)) return [];
      const { node, from, seenAt } = leadership;
      const next = this.#leaderships[i + 1];
      return [roleAt(from, node, true), ...(next ? [roleAt(Math.max(seenAt, next.from), node, false)] : [])];
    });
    return [...trace, ...roles].sort((a, b) => a.time - b.time);
  }

  #recordFault(event: Op): void {
    // Nodes that fail because of a fault are no followers.
    this.#writer = undefined;
    this.#disturbedAt = event.time;
    this.#owners.recordFault(event);
    const [last, { verb, fault }] = [this.#leaderships.at(-1), faultCall(event.f)];
    if (last === undefined || verb !== "start" || event.type !== "invoke" || this.current().length === 0)
      return;
    const { target, shape } = fields(event.value ?? null);
    const aim = String(target ?? shape ?? event.value);
    // A script has replaced the role with the node.
    if (AT_LEADER.test(aim) || (last.wasNamed && aim.split("|")[0] === last.node)) last.faults.add(fault);
  }

  /** Whether only the leader is known to serve requests. */
  get #servesAlone(): boolean {
    return this.followersRefuse || this.#sources.boot.server !== undefined;
  }

  /** Followers that refuse requests show a leader, whoever else has accepted a write. */
  get #isLeaderless(): boolean {
    return this.#owners.areSeveral || (this.#masters.areSeveral && !this.#servesAlone);
  }

  /** Whether its refusal of a request counts against it. A leader that has served through followers may lose them later. */
  #shouldServe({ knownAt, hasFollowerServed }: Leadership, invoked: Nanos): boolean {
    return (
      invoked >= knownAt && !(hasFollowerServed && (this.#writer === undefined || this.#lost !== undefined))
    );
  }

  /**
   * Whether the node's steady messages are no heartbeats. If followers refuse, a node whose messages have misled once has
   * to serve a write in order to lead. So has a node that would replace a leader which nothing has disturbed.
   */
  #isKnownToFollow(node: NodeId): boolean {
    const [own, last] = [this.#replaced(node), this.#leaderships.at(-1)];
    if (!this.#servesAlone || node === this.#lastNode) return false;
    if (own !== undefined && onlyRefuses(own)) return true;
    const hasServedSince = this.#writer === this.#lastNode || this.#disturbedAt === -Infinity;
    const isUndisturbed = hasServedSince && this.#owners.isCalm && this.current().length > 0;
    return (
      isUndisturbed && (last === undefined || (last.serves.writes === true && !this.#refusing.has(last.node)))
    );
  }

  /** The last node that was taken for the leader, even if it has only refused requests. */
  get #lastNode(): NodeId | undefined {
    return this.#leaderships.at(-1)?.node ?? this.#sources.boot.server;
  }

  /** The last leader, if it is known to lead no more. */
  get #lost(): NodeId | undefined {
    const last = this.#leaderships.at(-1);
    return last?.isCutOff || last?.diedAt !== undefined ? last.node : undefined;
  }

  /** Takes in what the boot has shown, and the death of the leader. */
  #update(time: Nanos): void {
    const { boot, isDead } = this.#sources;
    if (this.#leaderships.length === 0 && boot.server !== undefined) this.#elect(boot.server, time, time);
    const last = this.#leaderships.at(-1);
    if (last && last.diedAt === undefined && isDead(last.node))
      this.#lose(last, { diedAt: time, isOver: true });
  }

  /** Its heartbeats count no more, nor do the refusals during the election. */
  #lose(leadership: Leadership, how: Partial<Leadership>): void {
    Object.assign(leadership, how);
    this.#heartbeats.forget(leadership.node);
    this.#writer = undefined;
  }

  #refuses(node: NodeId, invoked = Infinity): void {
    this.#hasRefused = true;
    // A request that has waited since the election fails on any follower.
    if (this.#lost === undefined || invoked >= Math.min(...this.#firstWrites.values()))
      this.#refusing.add(node);
    this.#stepDown(node);
  }

  /** A leader that was replaced, and serves without a word from its successor, does not know of it. */
  #serves(node: NodeId, invoked: Nanos, time: Nanos): void {
    const own = this.#replaced(node);
    if (own === undefined || own.isOver) return;
    if (this.#heartbeats.hasArrived(this.#lastNode as NodeId, node, invoked)) own.isOver = true;
    else if (this.#hasRefused || this.#sources.boot.server !== undefined) own.seenAt = time;
  }

  #acknowledges(node: NodeId, invoked: Nanos, time: Nanos, wasRedirected: boolean): void {
    const last = this.#leaderships.at(-1);
    const isNews = last === undefined || invoked >= (last.diedAt ?? last.knownAt);
    if (isNews && last && !last.isCutOff && last.node !== node && !this.#hasTakenPart(last.node, invoked))
      this.#lose(last, { isCutOff: true });
    const lost = this.#lost;
    if (lost !== undefined && isNews) this.#heartbeats.expectSuccessor();
    if (lost !== undefined && isNews && !this.#firstWrites.has(node)) this.#firstWrites.set(node, time);
    this.#refusing.delete(node);
    const away = new Set([...this.#refusing, lost].filter((other) => other !== undefined && other !== node));
    this.followersRefuse ||=
      this.#writer === node && this.#refusing.size > 0 && 2 * away.size >= this.#nodes.length;
    if (this.#writer !== node) this.#refusing.clear();
    this.#writer = node;
    // A follower would have refused the write when it arrived.
    if (isNews && (this.#servesAlone || (wasRedirected && this.current().length === 0))) {
      // Another node serves, although no fault has given this one a reason to step down.
      const isUndisturbed = last !== undefined && this.#owners.isCalm && this.#disturbedAt < last.knownAt;
      if (isUndisturbed && last.node !== node && !last.serves.reads) last.serves.writes ??= false;
      const began =
        last && last.node !== node ? this.#heartbeats.beganToLead(node, last.node, invoked) : Infinity;
      this.#elect(node, Math.min(began, wasRedirected ? time : invoked), time);
    }
  }

  /** Whether the node has both sent to and heard from its peers since then, as far as messages can be seen. */
  #hasTakenPart(node: NodeId, since: Nanos): boolean {
    return (
      this.#nodes.some((peer) => this.#heartbeats.hasArrived(node, peer, since)) &&
      this.#nodes.some((peer) => this.#heartbeats.hasArrived(peer, node, since))
    );
  }

  /** Evidence at `time` shows that the node has led `since`. */
  #elect(node: NodeId, since: Nanos, time: Nanos): void {
    const last = this.#leaderships.at(-1);
    const start = Math.min(since, this.#firstWrites.get(node) ?? since);
    this.#firstWrites.clear();
    if (last?.node === node && last.diedAt === undefined) {
      last.from = Math.min(last.from, Math.max(start, last.earliest));
      last.seenAt = Math.max(last.seenAt, time);
      last.isCutOff = false;
      return;
    }
    const own = this.#leaderships.findLast((each) => each.node === node);
    const earliest = Math.max(last?.seenAt ?? 0, own?.diedAt ?? own?.seenAt ?? 0);
    if (last !== undefined && last.node !== node) this.#heartbeats.forget(last.node);
    const from = Math.max(start, earliest);
    const isOfBoot = last === undefined && node === this.#sources.boot.server;
    const [seenAt, serves] = [Math.max(from, time), isOfBoot ? { writes: true } : {}];
    this.#leaderships.push({ node, from, earliest, knownAt: time, seenAt, serves, faults: new Set() });
  }

  #stepDown(node: NodeId): void {
    const own = this.#replaced(node);
    if (own !== undefined) own.isOver = true;
  }

  /** The node's last leadership, if that has a successor. */
  #replaced(node: NodeId): Leadership | undefined {
    return node === this.#lastNode ? undefined : this.#leaderships.findLast((each) => each.node === node);
  }
}

function roleAt(time: Nanos, node: NodeId, leads: boolean): ClusterEvent {
  return { time, node, kind: "role", detail: { leads, term: 0, isInferred: true } };
}

/** Whether an event of a trace is an inferred change of role. */
export function isInferred({ kind, detail }: ClusterEvent): boolean {
  return kind === "role" && detail.isInferred === true;
}

/** Whether the plan's targets depend on who leads. */
export function aimsAtLeaders({ target, faultSchedule = [] }: Plan): boolean {
  return [target, ...faultSchedule.map((each) => each.target)].some((each) =>
    /(^|:)(leaders|followers|isolate-leader)$/.test(each ?? ""),
  );
}
