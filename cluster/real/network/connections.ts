/**
 * Decides what happens to TCP segments on links that refuse connections, or whose requests and replies a fault is aimed
 * at. It only computes; `relay.ts` acts on the result. One direction of a connection is enough to find its turns: a
 * segment that acknowledges more than the previous one was written after its sender had received something.
 */

import type { LinkFault, Turn } from "../../../core/cluster.ts";
import { MILLISECOND } from "../../../core/runtime/runtime.ts";
import { ActiveFault, aimAt, isDelaying, refuses } from "../../link-faults.ts";
import type { AddressPairs } from "./firewall.ts";
import type { TcpSegment } from "./frame.ts";
import type { Listening } from "./sockets.ts";

/** One direction of a connection. */
interface Flow {
  readonly turn: Turn;
  /** The sequence number after its newest byte, and what the segment with that byte acknowledged. */
  newest: { readonly end: number; readonly ack: number } | undefined;
  /** Its data waits until then. */
  until: number;
  isReset: boolean;
}

export class ConnectionFaults {
  readonly #faults = new Map<number, { readonly links: ReadonlySet<string>; readonly active: ActiveFault }>();
  /** By link, then by ports. */
  readonly #flows = new Map<string, Map<string, Flow>>();
  #listening: Listening = {};

  add(id: number, pairs: AddressPairs, fault: LinkFault, listening: Listening): void {
    if (fault.aim === undefined && fault.refuse !== true) return;
    this.#listening = { ...this.#listening, ...listening };
    const links = new Set(pairs.map((pair) => pair.join(">")));
    this.#faults.set(id, { links, active: new ActiveFault(fault) });
  }

  /** Returns how many connections, requests and replies the fault has hit. */
  remove(id: number): { readonly [effect: string]: number } {
    const { links = [], active } = this.#faults.get(id) ?? {};
    this.#faults.delete(id);
    for (const link of links) {
      const others = this.#on(link);
      if (others.length === 0) this.#flows.delete(link);
      if (!isDelaying(others)) for (const flow of this.#flows.get(link)?.values() ?? []) flow.until = 0;
    }
    return active?.effects ?? {};
  }

  /** Whether an active fault makes requests or replies of this link late. */
  isDelaying(from: string, to: string): boolean {
    return isDelaying(this.#on(`${from}>${to}`));
  }

  /** Until when a segment that is sent now waits, in milliseconds as `now`; or that both ends get a reset instead. */
  fate(from: string, to: string, segment: TcpSegment, now: number): number | "reset" {
    const link = `${from}>${to}`;
    const faults = this.#on(link);
    if (faults.length === 0 || segment.flags.rst) return now;
    const { flags, length, seq, ack } = segment;
    if (flags.syn && !flags.ack && refuses(faults)) return "reset";
    const flow = this.#flow(link, from, segment);
    const end = (seq + length) >>> 0;
    const { newest } = flow;
    // A retransmission is no new write. Sequence numbers wrap around.
    if (!flow.isReset && length > 0 && (newest === undefined || ((end - newest.end) | 0) > 0)) {
      flow.newest = { end, ack };
      const delay = ack === newest?.ack ? 0 : aimAt(faults, flow.turn);
      if (delay === "lost") flow.isReset = true;
      else flow.until = Math.max(flow.until, now + delay / MILLISECOND);
    }
    if (flow.isReset) return "reset";
    return length > 0 || flags.fin ? Math.max(now, flow.until) : now;
  }

  #on(link: string): ActiveFault[] {
    return [...this.#faults.values()].flatMap(({ links, active }) => (links.has(link) ? active : []));
  }

  #flow(link: string, from: string, { ports: [source, destination], flags }: TcpSegment): Flow {
    const flows = this.#flows.get(link) ?? new Map<string, Flow>();
    this.#flows.set(link, flows);
    const name = `${source}>${destination}`;
    let flow = flows.get(name);
    if (flow === undefined || flags.syn) {
      // Of a connection that is older than the fault, the end at a listening port is the server.
      const isCaller = flags.syn ? !flags.ack : !this.#listening[from]?.includes(source);
      flow = { turn: isCaller ? "request" : "reply", newest: undefined, until: 0, isReset: false };
      flows.set(name, flow);
    }
    return flow;
  }
}
