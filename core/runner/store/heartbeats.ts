/**
 * Finds a leader in the messages between nodes, whatever their protocol. A leader sends heartbeats: messages that neither
 * answer a peer nor serve a client. Followers send few such messages, and the nodes of a leaderless store equally many.
 */
import type { Delivery } from "../../cluster.ts";
import type { Nanos, NodeId } from "../../history/op.ts";
import { MILLISECOND, SECOND } from "../../runtime/runtime.ts";

/** A message that is sent this soon after another is taken for its consequence. */
const PROMPT: Nanos = 10 * MILLISECOND;
/** An older message was held up by a fault, and an older request is not what a node works on. */
const OLD: Nanos = SECOND;
/** On a connection that has had a response, fewer bytes are no request, but a frame of flow control or a ping. */
const LEAST_REQUEST = 32;
/** A leader has sent this share of the heartbeats of the last so many rounds. */
const DOMINANCE = { share: 3 / 4, rounds: 4 };
/** A link that was silent for so many periods of the heartbeat had no leader at its end. */
const SILENCE = 2;
/** After such a pause, a node's earlier heartbeats belong to a past term, and its message may be a request for votes. */
const LAPSE = { least: 5 * SECOND, silences: 10 };
/** How many messages of each link are kept, to tell since when their sender has led. */
const KEPT = 256;
/** How many gaps between heartbeats tell their period. */
const GAPS = 64;

interface Beat {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly time: Nanos;
}

class Link {
  /** When the last messages arrived. */
  arrivals: Nanos[] = [];
  /** When the last ones were sent. */
  readonly sendings: Nanos[] = [];
}

class ClientTraffic {
  /** By connection, when the request arrived that has had no response. */
  readonly open = new Map<object | undefined, Nanos>();
  last: Nanos = -Infinity;

  isBusyAt(time: Nanos): boolean {
    for (const [connection, since] of this.open) if (time - since > OLD) this.open.delete(connection);
    return this.open.size > 0 || time - this.last < PROMPT;
  }
}

export class Heartbeats {
  readonly #nodes: readonly NodeId[];
  readonly #links = new Map<string, Link>();
  readonly #clients: ReadonlyMap<string, ClientTraffic>;
  readonly #answered = new WeakSet<object>();
  #beats: Beat[] = [];
  /** The last gaps between two heartbeats of a leader to one peer. */
  #gaps: Nanos[] = [];
  #leader: NodeId | undefined;
  #predecessor: NodeId | undefined;
  /** Whether the leader is known to lead no more, although its messages may still arrive. */
  #isVacant = false;
  #hasSuccessor = false;
  /** Whether a heartbeat has used a connection. Datagrams are then taken for gossip, which goes on without a leader. */
  #usesConnections = false;

  constructor(nodes: readonly NodeId[]) {
    this.#nodes = nodes;
    this.#clients = new Map(nodes.map((node) => [node, new ClientTraffic()]));
  }

  /** If the message is a heartbeat of a leader, returns since when its sender has led. */
  hear(delivery: Delivery): Nanos | undefined {
    const { from, to, connection, sentAt, deliveredAt } = delivery;
    if (deliveredAt === undefined || from === to) return undefined;
    const [sender, receiver] = [this.#clients.get(from), this.#clients.get(to)];
    if (sender === undefined || receiver === undefined) return void this.#hearClient(delivery, deliveredAt);
    if (this.#usesConnections && connection === undefined) return undefined;
    const link = this.#link(from, to);
    const isConsequence =
      sentAt - (link.sendings.at(-1) ?? -Infinity) < PROMPT ||
      this.#link(to, from).arrivals.some((time) => time <= sentAt && sentAt - time < PROMPT);
    if (link.sendings.push(sentAt) > 2 * KEPT) link.sendings.splice(0, KEPT);
    link.arrivals = [...link.arrivals.slice(-7), deliveredAt];
    if (isConsequence || deliveredAt - sentAt > OLD || sender.isBusyAt(sentAt) || receiver.isBusyAt(sentAt))
      return undefined;
    this.#usesConnections ||= connection !== undefined;
    return this.#count({ from, to, time: sentAt });
  }

  /** Whether a message of any kind has arrived since then. */
  hasArrived(from: NodeId, to: NodeId, since: Nanos): boolean {
    return (this.#link(from, to).arrivals.at(-1) ?? -Infinity) >= since;
  }

  /**
   * Since when a node that leads at `time` has done so, before its heartbeats are enough to tell. Its steady messages to a
   * former follower begin with a request for a vote, and the reply elects it. Infinite if no link shows that.
   */
  beganToLead(node: NodeId, predecessor: NodeId, time: Nanos): Nanos {
    const starts = this.#nodes.flatMap((peer) => {
      const { sendings } = this.#link(node, peer);
      const start = startOfRhythm(sendings, this.#silence);
      if (peer === predecessor || start === undefined || Number(sendings.at(-1)) < time) return [];
      const { sendings: replies } = this.#link(peer, node);
      // Nodes that gossip have always talked.
      if (start < (this.#link(predecessor, node).sendings.at(-1) ?? 0)) return [];
      return replies.find((sent) => sent >= start) ?? [];
    });
    return Math.min(...starts);
  }

  /** Drops the heartbeats of a node that is known to lead no more. */
  forget(node: NodeId): void {
    this.#beats = this.#beats.filter(({ from }) => from !== node);
    this.#isVacant ||= node === this.#leader;
  }

  /** The others serve without the leader. So one of them has been elected, and two heartbeats in a row tell which. */
  expectSuccessor(): void {
    this.#hasSuccessor = this.#isVacant;
  }

  #count(beat: Beat): Nanos | undefined {
    if (this.#isOutvoted(beat)) return undefined;
    const last = this.#beats.findLast(({ from }) => from === beat.from)?.time ?? beat.time;
    const lapse = Math.max(LAPSE.least, LAPSE.silences * this.#silence);
    if (this.#gaps.length > 0 && beat.from !== this.#leader && beat.time - last > lapse)
      this.forget(beat.from);
    const window = DOMINANCE.rounds * (this.#nodes.length - 1);
    const beats = [...this.#beats.slice(1 - window), beat];
    this.#beats = beats;
    const own = beats.filter(({ from }) => from === beat.from);
    const succeeds = this.#hasSuccessor && beat.from !== this.#leader && beats.at(-2)?.from === beat.from;
    if (own.length < DOMINANCE.share * window && !succeeds) return undefined;
    this.#hasSuccessor = false;
    // A node that talks to one peer may be a replica that polls, unless the store is known to have heartbeats.
    if (this.#leader === undefined && own.every(({ to }) => to === beat.to)) return undefined;
    if (this.#leader !== beat.from) [this.#predecessor, this.#leader] = [this.#leader, beat.from];
    this.#isVacant = false;
    const toPeer = own.flatMap(({ to, time }) => (to === beat.to ? time : []));
    const previous = toPeer.at(-2);
    if (previous !== undefined) this.#gaps = [...this.#gaps.slice(1 - GAPS), beat.time - previous];
    // Followers have little to say to each other, so their link also shows the heartbeats that clients have hidden.
    const wasSilent = this.#predecessor !== undefined && this.#predecessor !== beat.to;
    return startOfRhythm(wasSilent ? this.#link(beat.from, beat.to).sendings : toPeer, this.#silence);
  }

  /** The period is the lower quartile of the gaps, since clients hide some heartbeats. */
  get #silence(): Nanos {
    return SILENCE * (this.#gaps.toSorted((a, b) => a - b)[this.#gaps.length >> 2] ?? 0);
  }

  /** Whether the leader still reaches a majority without the sender, which may be working off the requests of an outage. */
  #isOutvoted({ from, time }: Beat): boolean {
    const leader = this.#leader;
    if (leader === undefined || leader === from || this.#isVacant) return false;
    const since = time - this.#silence;
    const reached = this.#nodes.filter((node) => node !== from && this.hasArrived(leader, node, since));
    return 2 * (reached.length + 1) > this.#nodes.length;
  }

  #hearClient({ from, to, connection, message }: Delivery, time: Nanos): void {
    const [sender, receiver] = [this.#clients.get(from), this.#clients.get(to)];
    if (sender !== undefined) {
      sender.open.delete(connection);
      sender.last = time;
      if (connection !== undefined) this.#answered.add(connection);
    } else if (!(connection && this.#answered.has(connection) && sizeOf(message) < LEAST_REQUEST))
      receiver?.open.set(connection, time);
  }

  #link(from: NodeId, to: NodeId): Link {
    const link = this.#links.get(`${from} ${to}`) ?? new Link();
    this.#links.set(`${from} ${to}`, link);
    return link;
  }
}

/** The first of the last times that follow each other steadily. Before it, the node was a follower or a candidate. */
function startOfRhythm(times: readonly Nanos[], silence: Nanos): Nanos | undefined {
  return times.findLast((time, i) => time - (times[i - 1] ?? -Infinity) > silence);
}

function sizeOf(message: unknown): number {
  return Object(message).data?.length ?? 0;
}
