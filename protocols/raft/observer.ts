/**
 * Follows a Raft cluster by its messages alone. A message counts from the moment at which a live process has written its
 * last byte, whether or not it arrives: the sender cannot know that, and the receiver can have it no earlier.
 */
import type { Verdict } from "../../core/checker.ts";
import { finished } from "../../core/cluster/traffic/text.ts";
import type { ClusterEvent } from "../../core/cluster.ts";
import type { Nanos, NodeId } from "../../core/history/op.ts";
import type { Omission } from "../../core/scope.ts";
import type { Content, Side } from "../wire/parser.ts";
import type { ProtoFiles } from "../wire/proto-files.ts";
import { Breaches, type Doubt, type Sent } from "./breaches.ts";
import { Connection, type Listener } from "./connection.ts";
import type { RaftProtocol } from "./declaration.ts";
import { Elections } from "./elections.ts";
import { type Message, numberIn } from "./fields.ts";
import { Followers } from "./followers.ts";
import { isPreVote, rpcOf } from "./kinds.ts";
import { type Call, Link } from "./link.ts";
import { Logs } from "./logs.ts";
import { Marks } from "./marks.ts";
import {
  type Append,
  endOf,
  Messages,
  type Reply,
  type Request,
  type Snapshot,
  type Vote,
} from "./messages.ts";
import { isBehind, laterOf, type Position, START } from "./position.ts";
import { Roles } from "./roles.ts";
import { namesIn, Sightings, verdictOf } from "./verdict.ts";
import { Voters } from "./voters.ts";

interface Setting {
  readonly nodes: readonly NodeId[];
  readonly protocol: RaftProtocol;
  readonly schema: ProtoFiles;
  now(): Nanos;
  emit(event: ClusterEvent): void;
}

/** What a node may have promised before its disk was wiped: its saved term, and the last entry of any leader. */
interface Forgotten {
  readonly term: number;
  readonly last: Position;
}

const MIXED_VOTES: Doubt = {
  why: "one-way votes may answer pre-votes",
  remedy: "protocol.ignore, for the replies to pre-votes",
};

export class RaftObserver implements Listener<Call> {
  readonly messages: Messages;
  readonly schema: ProtoFiles;
  readonly roles: Roles;
  readonly #setting: Setting;
  readonly #breaches = new Breaches();
  readonly #voters: Voters;
  readonly #elections: Elections;
  readonly #logs: Logs;
  readonly #followers: Followers;
  readonly #marks = new Marks();
  readonly #sightings = new Sightings();
  /** For each node that has sent a message, how many of its processes have ended since. */
  readonly #processes = new Map<NodeId, number>();
  /** By sender and receiver. */
  readonly #links = new Map<string, Link>();
  /** For each term, the `leaderId` of its leader. */
  readonly #leaderIds = new Map<number, string>();
  readonly #forgotten = new Map<NodeId, Forgotten>();
  /** The RPCs whose replies are requests of their own, and those whose responses without a term were taken for consent. */
  readonly #oneWay = new Set<Reply["to"]>();
  readonly #receipts = new Set<Reply["to"]>();
  /** The last request of the highest term in which the process of each node has stood. */
  readonly #campaigns = new Map<NodeId, Vote>();

  constructor(setting: Setting) {
    this.#setting = setting;
    this.messages = new Messages(setting.protocol);
    this.schema = setting.schema;
    this.roles = new Roles(setting.emit);
    this.#voters = new Voters(setting.nodes.length, setting.protocol.membership === "fixed");
    this.#elections = new Elections(this.#breaches, this.#voters);
    this.#logs = new Logs(this.#breaches, this.#voters);
    this.#followers = new Followers(this.#breaches, this.#logs);
  }

  /** Whether the messages show who leads. Those of several groups do not. */
  get showsLeaders(): boolean {
    return this.roles.hasShownLeader && (this.#breaches.suspicions.size === 0 || !this.#marks.groups);
  }

  /** Returns the function that takes what each side of a new connection writes. */
  connection(client: NodeId, server: NodeId, port = 0): (side: Side, bytes: Buffer) => void {
    const connection = new Connection(client, server, port, this);
    return (side, bytes) => {
      this.#sightings.bytes += bytes.length;
      connection.write(side, bytes);
    };
  }

  /** The node's process has ended. */
  ended(node: NodeId): void {
    const count = this.#processes.get(node);
    if (count !== undefined) this.#processes.set(node, count + 1);
    this.#campaigns.delete(node);
    this.#elections.ended(node);
    this.roles.ended(node);
  }

  /** The test is about to request a change of the node's membership, or knows that it is a member again. */
  membership(node: NodeId, isMember: boolean): void {
    if (isMember) this.#voters.joined(node);
    else this.#voters.leaves(node);
  }

  /** A disk is also wiped before its node first starts, and before it joins again. */
  wiped(node: NodeId): void {
    if (!this.#processes.has(node)) return;
    this.roles.endsAt(this.#sent(node), START);
    if (!this.#voters.isAbsent(node)) return void this.forgets("disk fault (loss)");
    const term = Math.max(this.#elections.floorOf(node)?.term ?? 0, this.#forgotten.get(node)?.term ?? 0);
    const ends = [...this.#links.values()].map(({ last }) => last);
    const last = ends.reduce(laterOf, START);
    this.#forgotten.set(node, { term, last });
    this.#release(node);
  }

  /** A node may lose what it has saved. Raft guarantees nothing then, so the check ends. */
  forgets(cause: string): void {
    this.#breaches.isOver = true;
    this.#sightings.end ??= cause;
  }

  /** The node's disk may fail, so that it cannot take entries. */
  mayRefuse(node: NodeId): void {
    this.#followers.mayRefuse(node);
  }

  verdict(): Verdict | Omission {
    return verdictOf({
      breaches: this.#breaches,
      messages: this.messages,
      sightings: this.#sightings,
      marks: this.#marks,
      voters: this.#voters,
      protocol: this.#setting.protocol,
      nodes: this.#setting.nodes.length,
      beganAlone: this.#elections.beganAlone,
      hasShownLeader: this.roles.hasShownLeader,
    });
  }

  request(from: NodeId, to: NodeId, request: Request, message: Message): Call | undefined {
    const sent = this.#sent(from);
    const { kind } = request;
    if (kind === "append" && !this.#isOfLeader(from, to, request)) {
      if (request.entries.length > 0 && !this.#elections.leaderOf(request.term))
        this.unreadable(message.content);
      return void this.other(from, to, message);
    }
    if ((kind === "append" || kind === "vote") && this.#setting.protocol.ignore === undefined)
      this.#marks.add(kind, from, to, message);
    this.#sightings.matched(kind, message.content, this.#breaches.isOver);
    if (kind === "vote" && !request.isCertain) this.#mayAnswer(from, to, message);
    if (kind === "vote") this.#stands(sent, to, request);
    else if (kind === "append") this.#leads(sent, to, request);
    else if (kind === "snapshot") this.#sendsSnapshot(sent, to, request);
    else if (request.preVote !== undefined) {
      const { term, last, isCertain } = request.preVote;
      if (isCertain) this.roles.endsAt(sent, last, term);
      this.roles.stepsDown(sent, term);
    }
    const call = {
      request,
      time: sent.time,
      floor: this.#elections.floorOf(to),
      held: this.#followers.heldBy(to),
    };
    this.#link(from, to).add(call, sent.process);
    return call;
  }

  /** Without its call, a reply counts towards a majority for all that it could mean, and binds only if its term fits. */
  reply(from: NodeId, to: NodeId, reply: Reply, message: Message, paired: Call | undefined): void {
    if (reply.to === "ignored" || paired?.request.kind === "ignored" || this.#isReceipt(reply, message))
      return;
    const [sent, link] = [this.#sent(from), this.#link(to, from)];
    const restored = link.restoredBy(reply, paired);
    if (restored !== undefined) {
      this.roles.hasSnapshot(sent, restored.index);
      this.roles.report(sent, "snapshot-restored", { index: restored.index });
    }
    if (reply.to === "snapshot") return;
    const call = link.checked(reply, paired, message.content.protocol === "tcp");
    const request = (call?.request as Vote | Append | undefined) ?? link.latest[reply.to];
    if (request === undefined) return;
    const { term } = request;
    this.#sightings.replied(this.#breaches.isOver);
    if (reply.isOk) this.#checkForgotten(from, request);
    const isMixed = !call && reply.to === "vote" && this.messages.mixesVotes;
    if (isMixed)
      for (const name of ["double vote", "vote for a stale log"] as const)
        this.#breaches.doubt(name, MIXED_VOTES);
    const isSure = call ? reply.term <= term : reply.term === term && !isMixed;
    const isBinding = reply.isOk && isSure;
    const shown = isBinding ? term : reply.term;
    // A refusal may repeat the term of its request.
    if (isBinding || (call && shown > 0 && shown !== term))
      this.#elections.shows(sent, shown, this.#forgotten.has(from) ? undefined : call?.floor);
    if (!isMixed) this.roles.shows(sent, shown);
    if (request.kind === "vote") {
      if (reply.isOk) this.#grants(sent, to, request, isBinding);
    } else if (reply.isOk) this.#accepts(sent, request, reply, call ?? link.endingAt(reply), isBinding);
    else if (call && isSure) this.#followers.refuses(sent, request, reply, call.held);
  }

  other(from: NodeId, to: NodeId, message: Message): void {
    if (this.messages.isExcluded(message) || isPreVote(message)) return;
    const { content, body } = message;
    if (content.protocol === "tcp" || content.side === "client") this.#sightings.unmatched(content, body);
    if (message.isBatch) this.unreadable(content);
    this.#mayAnswer(from, to, message);
  }

  unreadable(content: Content): void {
    this.#sightings.unmatched(content, undefined);
  }

  /** A message that is not understood may be a vote, an acknowledgement, or a later leader's entries. */
  #mayAnswer(from: NodeId, to: NodeId, message: Message): void {
    const { body, content, type } = message;
    const term = numberIn(message.get("term"));
    const isRequest = content.protocol === "tcp" || content.side === "client";
    if (term === undefined && !(isRequest && rpcOf(message))) return;
    const { latest } = this.#link(to, from);
    const why = `the message ${finished(type || namesIn(body))} may be a reply`;
    for (const request of [latest.vote, latest.append]) {
      if (request === undefined || request.term !== (term ?? request.term)) continue;
      if ((rpcOf(message) ?? request.kind) !== request.kind) continue;
      const line = this.messages.advise(message, request.kind) ?? "protocol.fields";
      const doubt = { why, remedy: `${line}, or else protocol.ignore` };
      if (request.kind === "vote") this.#elections.counts(from, to, request.term, doubt);
      else this.#logs.mayHaveAcknowledged(from, request.term, doubt);
    }
    if (
      term !== undefined &&
      term > (this.#followers.heldBy(to)?.leader ?? term) &&
      this.#elections.mayLead(from, term)
    )
      this.#followers.release(to);
  }

  /** Where replies are requests of their own, a response says only that a message has arrived. */
  #isReceipt({ to, term, isOk }: Reply, { content: { protocol, side } }: Message): boolean {
    if (protocol === "tcp") return false;
    if (side === "server") {
      const isReceipt = this.#oneWay.has(to) || (term === 0 && this.#oneWay.has("vote"));
      if (!isReceipt && isOk && term === 0) this.#receipts.add(to);
      return isReceipt && (term === 0 || !isOk);
    }
    this.#oneWay.add(to);
    if (this.#receipts.delete(to) && to !== "snapshot") {
      this.#breaches.suspicions.clear();
      for (const node of this.#setting.nodes) this.#release(node);
    }
    return false;
  }

  /** False for what may be a reply or a follower's message, and for a request that a node passes on for its leader. */
  #isOfLeader(node: NodeId, to: NodeId, { term, isCertain, leader: id }: Append): boolean {
    const leader = this.#elections.leaderOf(term);
    const isRelayed = isCertain && leader !== node && id !== "" && id === this.#leaderIds.get(term);
    if (this.#elections.mayLead(node, term) || (isCertain && !isRelayed)) return true;
    this.#sightings.hasRelays ||= isRelayed && to !== leader;
    if (leader !== undefined && !isRelayed)
      this.#breaches.doubt("two leaders of a term", {
        why: "a second node sent what may be a heartbeat, or a reply",
        remedy: "protocol.fields.type",
      });
    return false;
  }

  /** A node that joins again under its old name is safe only while it happens to keep the promises that it has forgotten. */
  #checkForgotten(node: NodeId, request: Vote | Append): void {
    const { term, last } = this.#forgotten.get(node) ?? {};
    if (term === undefined || last === undefined) return;
    if (
      request.kind === "append" ? request.term < term : request.term <= term || isBehind(request.last, last)
    )
      this.forgets("vote or an acknowledgement of a wiped node");
  }

  #release(node: NodeId): void {
    this.#elections.release(node);
    this.#followers.release(node);
  }

  #stands(sent: Sent, to: NodeId, request: Vote): void {
    const { term, last, isCertain } = request;
    this.#elections.asks(sent.node, to, term);
    if (isCertain) this.roles.endsAt(sent, last, term);
    this.roles.shows(sent, term);
    this.roles.once(sent, "become-candidate", term);
    if (term >= (this.#campaigns.get(sent.node)?.term ?? 0) + (isCertain || last.term > 0 ? 0 : 1))
      this.#campaigns.set(sent.node, request);
    if (!isCertain) return;
    this.#elections.stands(sent, term);
    this.#followers.stands(sent, term, last);
  }

  #grants(sent: Sent, candidate: NodeId, { term, last }: Vote, isBinding: boolean): void {
    this.#elections.counts(sent.node, candidate, term);
    if (!isBinding) return;
    this.#elections.binds(sent, term, "votes in");
    this.#elections.votes(sent, candidate, term);
    this.#followers.votes(sent, candidate, term, last);
    this.roles.once(sent, "vote-granted", term, { candidate });
  }

  #leads(sent: Sent, to: NodeId, request: Append): void {
    const { node } = sent;
    const { term, commit } = request;
    const campaign = this.#campaigns.get(node);
    this.#checkForgotten(node, campaign?.term === term ? campaign : request);
    if (!this.#leaderIds.has(term)) this.#leaderIds.set(term, request.leader);
    if (request.hasConfiguration) this.#voters.configured();
    if (request.isCertain) this.#elections.shows(sent, term);
    this.#elections.leads(sent, term);
    this.#elections.binds(sent, term, "leads");
    this.roles.shows(sent, term);
    const isNew = this.roles.leads(sent, term, () => this.#elections.votesFor(node, term));
    if (isNew && campaign?.term === term) this.#logs.elected(sent, term, campaign.last);
    this.#logs.append(sent, to, request);
    this.#followers.offered(to, request);
    this.roles.stores(sent, request);
    if (this.#logs.hasCommitted(term)) this.roles.once(sent, "first-commit-of-term", term, { index: commit });
  }

  #sendsSnapshot(sent: Sent, to: NodeId, { index, isFirst }: Snapshot): void {
    this.#followers.release(to);
    this.roles.hasSnapshot(sent, index);
    if (isFirst) this.roles.report(sent, "snapshot-sent", { to, index });
  }

  /** `latest` stands for the request unless the `call` is known. */
  #accepts(sent: Sent, latest: Append, reply: Reply, call: Call | undefined, isBinding: boolean): void {
    const request = (call?.request as Append | undefined) ?? latest;
    this.#logs.acknowledged(sent.node, request.term, call ? Math.max(endOf(request), reply.hint) : Infinity);
    if (!isBinding) return;
    this.#sightings.hasPairs ||= call !== undefined;
    if (call !== undefined || reply.matchIndex === undefined)
      this.roles.stores(sent, request, reply.matchIndex);
    const isSaved = call !== undefined && this.#followers.accepts(sent, request, reply, call.time);
    this.#elections.binds(sent, request.term, "follows in", isSaved);
  }

  #link(from: NodeId, to: NodeId): Link {
    const link = this.#links.get(`${from} ${to}`) ?? new Link();
    this.#links.set(`${from} ${to}`, link);
    return link;
  }

  #sent(node: NodeId): Sent {
    const process = this.#processes.get(node) ?? 0;
    this.#processes.set(node, process);
    return { node, process, time: this.#setting.now() };
  }
}
