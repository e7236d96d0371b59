/** How long a message takes, and what faults do to those between two nodes. */

import type { LinkFault, LinkHandle, Links } from "../../core/cluster.ts";
import type { Nanos, NodeId } from "../../core/history/op.ts";
import { type Regions, regionsOf } from "../../core/plan/regions.ts";
import type { Plan } from "../../core/plan.ts";
import type { Random } from "../../core/runtime/random.ts";
import { MILLISECOND, type Runtime, SECOND } from "../../core/runtime/runtime.ts";
import { type MaelstromOptions, nodeNames } from "./options.ts";

/** Called once for each copy that arrives, or once with false. */
export type Arrival = (arrived: boolean) => void;

/**
 * Clients' messages have no latency but that of regions. Only messages between two nodes meet faults, except that a
 * region can be cut off from its clients. The replies to `init` and `topology` take the route "start", which is never cut.
 */
export type Route = "start" | "client" | "service" | "peer";

interface ActiveFault extends LinkFault {
  readonly effects: { [effect: string]: number };
}

interface Link {
  readonly random: Random;
  faults: readonly ActiveFault[];
  /** Under way with a constant latency. Each timer takes the oldest, so that they keep their order. */
  readonly ordered: (() => void)[];
  held: (() => void)[];
  /** When the next message may leave under a limit of the rate. */
  nextSlot: Nanos;
}

export class Network implements Links {
  readonly regions: Regions | undefined;
  readonly #runtime: Runtime;
  readonly #conditions: Plan["network"];
  readonly #distribution: MaelstromOptions["latencyDist"];
  readonly #transit: Nanos;
  readonly #links = new Map<string, Link>();

  /** `transit` is about the least time that any message takes; in real time it comes by itself. */
  constructor(runtime: Runtime, plan: Plan, { latencyDist }: MaelstromOptions, transit: Nanos) {
    this.regions = regionsOf(plan, nodeNames(plan));
    this.#runtime = runtime;
    this.#conditions = plan.network;
    this.#distribution = latencyDist;
    this.#transit = transit;
  }

  carry(from: string, to: string, route: Route, arrival: Arrival): void {
    const link = this.#link(from, to);
    const copies = route === "peer" ? this.#copies(link) : 1;
    const penalty = copies === 0 ? undefined : this.#penalty(link);
    if (penalty === undefined) {
      arrival(false);
      return;
    }
    const arrive = (): void => {
      if (route === "start") arrival(true);
      else if (hits(link, ({ cut }) => cut, "dropped")) arrival(false);
      else if (hits(link, ({ hold }) => hold, "held")) link.held.push(arrive);
      else arrival(true);
    };
    const isOfClient = route === "start" || route === "client";
    const distance = (this.regions?.roundTrip(from, to) ?? 0) / 2;
    const isOrdered = penalty === 0 && (isOfClient || this.#distribution === "constant");
    for (let copy = 0; copy < copies; copy++) {
      const transit = this.#transit === 0 ? 0 : this.#transit + link.random.exponential(this.#transit);
      const delay = Math.round(transit + distance + penalty + (isOfClient ? 0 : this.#latency(link.random)));
      if (delay === 0) arrive();
      else if (!isOrdered) this.#runtime.timer(delay, arrive);
      else {
        link.ordered.push(arrive);
        this.#runtime.timer(delay, () => link.ordered.shift()?.());
      }
    }
  }

  async inject(pairs: readonly (readonly [NodeId, NodeId])[], fault: LinkFault): Promise<LinkHandle> {
    // A cut counts even if nothing meets it: many correct nodes never use most links, and some use none.
    const active: ActiveFault = { ...fault, effects: fault.cut === true ? { links: pairs.length } : {} };
    const links = pairs.map(([from, to]) => this.#link(from, to));
    for (const link of links) link.faults = [...link.faults, active];
    return {
      heal: async () => {
        for (const link of links) {
          const { held } = link;
          link.faults = link.faults.filter((other) => other !== active);
          link.held = [];
          for (const arrive of held) arrive();
        }
        return { ...active.effects };
      },
    };
  }

  reset(): Promise<never> {
    return Promise.reject(new Error("Maelstrom's nodes have no connections"));
  }

  resetClients(): Promise<never> {
    return this.reset();
  }

  #link(from: string, to: string): Link {
    const name = `${from} ${to}`;
    let link = this.#links.get(name);
    if (link === undefined) {
      link = {
        random: this.#runtime.random.fork("link").fork(name),
        faults: [],
        ordered: [],
        held: [],
        nextSlot: 0,
      };
      this.#links.set(name, link);
    }
    return link;
  }

  #latency(random: Random): Nanos {
    const mean = this.#conditions.latencyMs * MILLISECOND;
    if (this.#distribution === "constant") return mean;
    return this.#distribution === "uniform" ? 2 * mean * random.next() : random.exponential(mean);
  }

  #copies(link: Link): number {
    const happens = (probability = 0): boolean => probability > 0 && link.random.chance(probability);
    if (happens(this.#conditions.loss) || hits(link, ({ loss }) => happens(loss), "dropped")) return 0;
    // A garbled message fails its checksum.
    if (hits(link, ({ corrupt }) => happens(corrupt), "corrupted")) return 0;
    return happens(this.#conditions.duplicate) ||
      hits(link, ({ duplicate }) => happens(duplicate), "duplicated")
      ? 2
      : 1;
  }

  /** The time that faults add; undefined if the message finds a queue of over a second, and is dropped. */
  #penalty(link: Link): Nanos | undefined {
    let penalty = 0;
    for (const fault of link.faults) {
      const { delay = 0, jitter = 0, reorder = 0, rate } = fault;
      if (delay + jitter > 0) {
        penalty += delay + link.random.exponential(jitter);
        count(fault, "delayed");
      }
      if (reorder > 0 && link.random.chance(reorder)) {
        penalty += link.random.exponential((this.#conditions.latencyMs + 50) * MILLISECOND);
        count(fault, "reordered");
      }
      if (rate === undefined) continue;
      const now = this.#runtime.clock.monotonic();
      const wait = Math.max(0, link.nextSlot - now);
      if (wait > 0) count(fault, wait > SECOND ? "dropped" : "limited");
      if (wait > SECOND) return undefined;
      link.nextSlot = now + wait + SECOND / rate;
      penalty += wait;
    }
    return penalty;
  }
}

/** Whether one of the link's faults applies; it is counted there. */
function hits({ faults }: Link, applies: (fault: LinkFault) => boolean | undefined, effect: string): boolean {
  const fault = faults.find(applies);
  if (fault !== undefined) count(fault, effect);
  return fault !== undefined;
}

function count({ effects }: ActiveFault, effect: string): void {
  effects[effect] = (effects[effect] ?? 0) + 1;
}
