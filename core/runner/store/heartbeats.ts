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

interface Beat {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly time: Nanos;
}

class Link {
  /** When the last messages arrived. */
  arrivals: Nanos[] = [];
  lastSent: Nanos = -Infinity;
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

  constructor(nodes: readonly NodeId[]) {
    this.#nodes = nodes;
    this.#clients = new Map(nodes.map((node) => [node, new ClientTraffic()]));
  }

  /** If the message is a heartbeat of a leader, returns since when its sender has led. */
  hear(delivery: Delivery): Nanos | undefined {
    const { from, to, sentAt, deliveredAt } = delivery;
    if (deliveredAt === undefined || from === to) return undefined;
    const [sender, receiver] = [this.#clients.get(from), this.#clients.get(to)];
    if (sender === undefined || receiver === undefined) return void this.#hearClient(delivery, deliveredAt);
    const link = this.#link(from, to);
    const isConsequence =
      sentAt - link.lastSent < PROMPT ||
      this.#link(to, from).arrivals.some((time) => time <= sentAt && sentAt - time < PROMPT);
    link.lastSent = sentAt;
    link.arrivals = [...link.arrivals.slice(-7), deliveredAt];
    if (isConsequence || deliveredAt - sentAt > OLD || sender.isBusyAt(sentAt) || receiver.isBusyAt(sentAt))
      return undefined;
    return this.#count({ from, to, time: sentAt });
  }

  #count(beat: Beat): Nanos | undefined {
    const window = DOMINANCE.rounds * (this.#nodes.length - 1);
    const beats = [...this.#beats.slice(1 - window), beat];
    this.#beats = beats;
    const own = beats.filter(({ from }) => from === beat.from);
    if (own.length < DOMINANCE.share * window) return undefined;
    // A node that talks to one peer may be a replica that polls, unless the store is known to have heartbeats.
    if (this.#leader === undefined && own.every(({ to }) => to === beat.to)) return undefined;
    const predecessor = beats.findLastIndex(({ from }) => from === this.#leader && from !== beat.from);
    this.#leader = beat.from;
    return beats.slice(predecessor + 1).find(({ from }) => from === beat.from)?.time;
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

function sizeOf(message: unknown): number {
  return Object(message).data?.length ?? 0;
}
