/**
 * Follows a Raft cluster by its messages alone. A message counts from the moment at which a live process has written its
 * last byte, whether or not it arrives: the sender cannot know that, and the receiver can have it no earlier.
 */
import type { Verdict } from "../checker.ts";
import type { ClusterEvent } from "../cluster.ts";
import type { Nanos, NodeId } from "../history/op.ts";
import type { Content, Side } from "../wire/parser.ts";
import type { ProtoFiles } from "../wire/proto-files.ts";
import { Breaches, type Sent } from "./breaches.ts";
import { Connection, type Listener } from "./connection.ts";
import type { RaftProtocol } from "./declaration.ts";
import { Elections, type Floor } from "./elections.ts";
import { Followers, type Held } from "./followers.ts";
import { Logs } from "./logs.ts";
import {
  type Append,
  endOf,
  Messages,
  type Position,
  type Reply,
  type Request,
  type Vote,
} from "./messages.ts";
import { Roles } from "./roles.ts";
import { Sightings, verdictOf } from "./verdict.ts";

interface Setting {
  readonly nodes: readonly NodeId[];
  readonly protocol: RaftProtocol;
  readonly schema: ProtoFiles;
  now(): Nanos;
  emit(event: ClusterEvent): void;
}

/** A request, with what bound its receiver when it was sent. */
interface Call {
  readonly request: Request;
  readonly time: Nanos;
  readonly floor: Floor | undefined;
  readonly held: Held | undefined;
}

export class RaftObserver implements Listener<Call> {
  readonly messages: Messages;
  readonly schema: ProtoFiles;
  readonly roles: Roles;
  readonly #setting: Setting;
  readonly #breaches = new Breaches();
  readonly #elections = new Elections(this.#breaches);
  readonly #logs = new Logs(this.#breaches, this.#elections);
  readonly #followers = new Followers(this.#breaches, this.#logs);
  readonly #sightings = new Sightings();
  /** For each node that has sent a message, how many of its processes have ended since. */
  readonly #processes = new Map<NodeId, number>();
  /** By kind, sender and receiver, the last request of the highest term that the sender's last process has used. */
  readonly #latest = new Map<string, { readonly request: Vote | Append; readonly process: number }>();
  /** The last request of the highest term in which the process of each node has stood. */
  readonly #campaigns = new Map<NodeId, Vote>();

  constructor(setting: Setting) {
    this.#setting = setting;
    this.messages = new Messages(setting.protocol);
    this.schema = setting.schema;
    this.roles = new Roles(setting.emit);
  }

  /** Returns the function that takes what each side of a new connection writes. */
  connection(client: NodeId, server: NodeId): (side: Side, bytes: Buffer) => void {
    const connection = new Connection(client, server, this);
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

  hasHeard(node: NodeId): boolean {
    return this.#processes.has(node);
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

  verdict(): Verdict {
    const { protocol, nodes } = this.#setting;
    const { beganAlone, voters } = this.#elections;
    const { hasShownLeader } = this.roles;
    const cluster = { beganAlone, hasShownLeader, voters: voters.size, nodes: nodes.length };
    return verdictOf(this.#breaches, this.messages, this.#sightings, protocol, cluster);
  }

  request(from: NodeId, to: NodeId, request: Request, content: Content): Call {
    const sent = this.#sent(from);
    this.#sightings.matched(request.kind, content, this.#breaches.isOver);
    if (request.kind === "snapshot") {
      this.#followers.release(to);
      this.roles.report(sent, "snapshot-sent", { to });
    } else if (request.kind !== "ignored") {
      const key = `${request.kind} ${from} ${to}`;
      const latest = this.#latest.get(key);
      if (latest?.process !== sent.process || request.term >= latest.request.term)
        this.#latest.set(key, { request, process: sent.process });
      this.#elections.shows(sent, request.term);
      this.roles.shows(sent, request.term);
      if (request.kind === "vote") this.#stands(sent, to, request);
      else this.#leads(sent, to, request);
    }
    return { request, time: sent.time, floor: this.#elections.floorOf(to), held: this.#followers.heldBy(to) };
  }

  /** Without its `call`, a reply counts towards a majority for all that it could mean, and binds only if its term fits. */
  reply(from: NodeId, to: NodeId, reply: Reply, call: Call | undefined): void {
    const sent = this.#sent(from);
    const request =
      (call?.request as Vote | Append | undefined) ?? this.#latest.get(`${reply.to} ${to} ${from}`)?.request;
    if (request === undefined) return;
    const { term } = request;
    this.#sightings.replied(call !== undefined, this.#breaches.isOver);
    const isSure = call
      ? reply.term <= term
      : reply.term === term && !(reply.to === "vote" && this.messages.hasIgnored);
    const isBinding = reply.isOk && isSure;
    const shown = isBinding ? term : reply.term;
    // A refusal may repeat the term of its request.
    if (isBinding || (call && shown > 0 && shown !== term)) this.#elections.shows(sent, shown, call?.floor);
    if (isBinding || call) this.roles.shows(sent, shown);
    if (isBinding) this.#elections.binds(sent, term);
    if (request.kind === "append")
      this.#answers(sent, request, reply, isSure ? call : undefined, call === undefined);
    else if (reply.isOk) this.#grants(sent, to, request, isBinding);
  }

  restored(node: NodeId): void {
    this.roles.report(this.#sent(node), "snapshot-restored");
  }

  other(content: Content, body?: object): void {
    this.#sightings.unmatched(content, body);
  }

  #stands(sent: Sent, to: NodeId, request: Vote): void {
    const { term, last } = request;
    if (term >= (this.#campaigns.get(sent.node)?.term ?? 0)) this.#campaigns.set(sent.node, request);
    this.#elections.asks(sent.node, to, term);
    this.#followers.stands(sent, term, last);
    this.roles.once(sent, "become-candidate", term);
  }

  #grants(sent: Sent, candidate: NodeId, { term, last }: Vote, isBinding: boolean): void {
    this.#elections.counts(sent.node, candidate, term);
    if (!isBinding) return;
    this.#elections.votes(sent, candidate, term);
    this.#followers.votes(sent, candidate, term, last);
    this.roles.once(sent, "vote-granted", term, { candidate });
  }

  #leads(sent: Sent, to: NodeId, request: Append): void {
    const { node } = sent;
    const { term, entries, commit } = request;
    this.#elections.leads(sent, term);
    this.#elections.binds(sent, term);
    const isNew = this.roles.leads(sent, term, () => this.#elections.votesFor(node, term));
    const last = isNew ? this.#logAtElection(node, term) : undefined;
    if (last !== undefined) this.#logs.elected(sent, term, last);
    this.#logs.append(sent, to, request);
    this.#followers.offered(to, request);
    this.roles.stores(sent, entries);
    if (this.#logs.hasCommitted(term)) this.roles.once(sent, "first-commit-of-term", term, { index: commit });
  }

  #logAtElection(node: NodeId, term: number): Position | undefined {
    const campaign = this.#campaigns.get(node);
    return campaign?.term === term ? campaign.last : undefined;
  }

  /** `call` is given if the reply is known to be meant for this request, in its term. */
  #answers(sent: Sent, request: Append, reply: Reply, call: Call | undefined, isUnpaired: boolean): void {
    if (!reply.isOk) return void (call && this.#followers.refuses(sent, request, call.held));
    const end = endOf(request);
    this.#logs.acknowledged(sent.node, request.term, isUnpaired ? Infinity : Math.max(end, reply.hint));
    this.roles.stores(sent, request.entries);
    if (call !== undefined) this.#followers.accepts(sent, request, reply.matchIndex || end, call.time);
  }

  #sent(node: NodeId): Sent {
    const process = this.#processes.get(node) ?? 0;
    this.#processes.set(node, process);
    return { node, process, time: this.#setting.now() };
  }
}
