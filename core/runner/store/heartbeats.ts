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
/** How many messages of each link are kept, to tell since when their sender has led. */
const KEPT = 256;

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
  #leader: NodeId | undefined;
  #predecessor: NodeId | undefined;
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

  /** Drops the heartbeats of a node that is known to lead no more. */
  forget(node: NodeId): void {
    this.#beats = this.#beats.filter(({ from }) => from !== node);
  }

  #count(beat: Beat): Nanos | undefined {
    const window = DOMINANCE.rounds * (this.#nodes.length - 1);
    const beats = [...this.#beats.slice(1 - window), beat];
    this.#beats = beats;
    const own = beats.filter(({ from }) => from === beat.from);
    if (own.length < DOMINANCE.share * window) return undefined;
    // A node that talks to one peer may be a replica that polls, unless the store is known to have heartbeats.
    if (this.#leader === undefined && own.every(({ to }) => to === beat.to)) return undefined;
    if (this.#leader !== beat.from) [this.#predecessor, this.#leader] = [this.#leader, beat.from];
    const toPeer = own.flatMap(({ to, time }) => (to === beat.to ? time : []));
    // Followers have little to say to each other, so their link also shows the heartbeats that clients have hidden.
    const wasSilent = this.#predecessor !== undefined && this.#predecessor !== beat.to;
    return startOfRhythm(wasSilent ? this.#link(beat.from, beat.to).sendings : toPeer, periodOf(toPeer));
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
function startOfRhythm(times: readonly Nanos[], period: Nanos): Nanos | undefined {
  return times.findLast((time, i) => time - (times[i - 1] ?? -Infinity) > SILENCE * period);
}

/** The median gap. */
function periodOf(times: readonly Nanos[]): Nanos {
  const gaps = times.slice(1).map((time, i) => time - (times[i] as Nanos));
  return gaps.sort((a, b) => a - b)[(gaps.length - 1) >> 1] ?? 0;
}

function sizeOf(message: unknown): number {
  return Object(message).data?.length ?? 0;
}
