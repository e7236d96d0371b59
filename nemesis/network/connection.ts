/**
 * Faults of connections, whatever their protocol: a request or its reply is lost or late, a server is slow or
 * unavailable, connections are reset. The moment is found by counting requests or replies, since a time would hardly
 * ever fall between the two.
 */

import { linksOf } from "../../core/cluster/abilities.ts";
import type { Cluster, LinkFault, Turn } from "../../core/cluster.ts";
import type { Fault } from "../../core/fault.ts";
import type { Fields } from "../../core/history/fault-spans.ts";
import type { NodeId } from "../../core/history/op.ts";
import { CLIENTS } from "../../core/plan/regions.ts";
import { asGiven } from "../../core/runner/faults/unused.ts";
import type { Random } from "../../core/runtime/random.ts";
import { MILLISECOND, SECOND } from "../../core/runtime/runtime.ts";
import { type Damage, damageLinks, goOn, nthOf, type SpanFault, spanFault } from "../spans.ts";
import { namesNodes } from "../targets.ts";
import { drawEnds, type Ends, resolveEnds } from "./ends.ts";

/** How many requests or replies one span hits. Many are needed to exhaust a pool, or a budget of retries. */
const HITS = [1, 1, 1, 2, 3, 8, 30];
/** The most turns from one hit to the next: within a transaction or a retry, or some operations later. */
const GAPS = [3, 6, 12];
/** A shorter span often meets too few requests. */
const LEAST_LENGTH = 500 * MILLISECOND;
/** The delay for a script that names none. */
const DELAY_MS = 5_000;

export function drawNth(random: Random): number[] {
  const gap = random.pick(GAPS);
  let nth = 0;
  return Array.from({ length: random.pick(HITS) }, () => {
    nth += 1 + random.below(gap);
    return nth;
  });
}

/** A log-uniform draw: each doubling between `least` and `most` is equally likely. */
export function logUniform(random: Random, least: number, most: number): number {
  return Math.round(least * Math.exp(random.next() * Math.log(most / least)));
}

function delayOf({ delayMs = DELAY_MS }: Fields): number {
  return Math.round(Number(delayMs) * MILLISECOND);
}

/** Injects `fault` into the links that carry the requests, or the replies, between `ends`. */
async function inject(
  cluster: Cluster<unknown>,
  value: Fields,
  ends: Ends,
  fault: LinkFault,
): Promise<Damage> {
  const { aim } = fault;
  const pairs = aim?.at === "reply" ? ends.pairs.map(([from, to]) => [to, from] as const) : ends.pairs;
  return damageLinks(cluster, pairs, fault, {
    ...asGiven(value),
    ...(aim?.nth && { nth: aim.nth.join(" ") }),
    nodes: ends.victims,
  });
}

function connectionFault(spec: Omit<SpanFault, "needs">): Fault {
  return spanFault({ ...spec, needs: ["links", "connections"] });
}

function lost(at: Turn, summary: string, colour: string): Fault {
  return connectionFault({
    name: `lost-${at}`,
    effect: "degraded",
    summary,
    colour,
    draw: (random, options) => ({ ...drawEnds(random, options, "either"), nth: drawNth(random) }),
    leastLength: () => LEAST_LENGTH,
    begin: async (cluster, value, random) =>
      inject(cluster, value, await resolveEnds(cluster, value, random, "either"), {
        aim: { at, nth: nthOf(value) },
      }),
  });
}

const lateReply = connectionFault({
  name: "late-reply",
  effect: "degraded",
  summary: "delays single replies, by 20 ms to 40 s: often beyond the caller's timeout",
  colour: "#2e86c1",
  draw: (random, options) => ({
    ...drawEnds(random, options, "either"),
    nth: drawNth(random),
    delayMs: logUniform(random, 20, 40_000),
  }),
  // Healing releases the reply.
  leastLength: (value) => LEAST_LENGTH + delayOf(value),
  begin: async (cluster, value, random) =>
    inject(cluster, value, await resolveEnds(cluster, value, random, "either"), {
      aim: { at: "reply", nth: nthOf(value), delay: delayOf(value) },
    }),
});

const slowdown = connectionFault({
  name: "slowdown",
  effect: "degraded",
  summary: "delays every reply of a node or a service, by 20 ms to 5 s",
  colour: "#85a9c7",
  draw: (random, options) => ({
    ...drawEnds(random, options, "server"),
    delayMs: logUniform(random, 20, 5_000),
  }),
  leastLength: (value) => LEAST_LENGTH + delayOf(value),
  begin: async (cluster, value, random) =>
    inject(cluster, value, await resolveEnds(cluster, value, random, "server"), {
      aim: { at: "reply", delay: delayOf(value) },
    }),
});

/** The servers keep their data, so a correct system survives it whatever they store durably. */
const outage = connectionFault({
  name: "outage",
  summary: "resets the connections to a node or a service, and refuses new ones for 1 to 40 s",
  colour: "#5b2c4f",
  stretch: 0,
  draw: (random, options) => drawEnds(random, options, "server"),
  // Some load has to remain, to show whether the callers recover.
  leastLength: (_, random, { load }) =>
    Math.min(logUniform(random, SECOND, 40 * SECOND), load ? 0.75 * (load.until - load.from) : Infinity),
  begin: refuse,
});

/** Resets the connections that `value` names, and refuses new ones. */
export async function refuse(cluster: Cluster<unknown>, value: Fields, random: Random): Promise<Damage> {
  const ends = await resolveEnds(cluster, value, random, "server");
  const { evidence, heal } = await inject(cluster, value, ends, { refuse: true });
  // A reset that fails must not leave the refusal without its heal.
  const counts = await Promise.all(ends.pairs.map((pair) => resetBetween(cluster, pair).catch(() => 0)));
  const resets = counts.reduce((sum, count) => sum + count, 0);
  return {
    evidence,
    async heal() {
      const healed = await heal();
      return { evidence: { ...healed.evidence, resets }, hits: healed.hits + resets };
    },
  };
}

/** Resolves to the number of connections that it broke. */
async function resetBetween(
  cluster: Cluster<unknown>,
  [from, to]: readonly [NodeId, NodeId],
): Promise<number> {
  const links = linksOf(cluster);
  const done = await (from === CLIENTS ? links.resetClients(to) : links.reset(from, to));
  const count = typeof done === "number" ? done : Object(done).sockets;
  return typeof count === "number" ? count : 0;
}

/** Resets connections, between nodes and to clients, so that streams must be resumed. */
export const reset: Fault = spanFault({
  name: "reset",
  effect: "degraded",
  summary: "resets open connections of nodes and clients",
  needs: ["links"],
  colour: "#d35400",
  stretch: 0.5,
  draw: (random, options) => ({
    everyMs: random.between(20, 2_000),
    clients: random.chance(0.7),
    ...((namesNodes(options) || options.services !== undefined) && drawEnds(random, options, "either")),
  }),
  async begin(cluster, value, random, runtime) {
    const ends = value.target === undefined ? undefined : await resolveEnds(cluster, value, random, "either");
    const { onlyClients } = linksOf(cluster);
    const next = (): readonly [NodeId, NodeId] | undefined => {
      if (ends !== undefined)
        return random.shuffle(ends.pairs).find(([from]) => !onlyClients || from === CLIENTS);
      const [a, b] = random.shuffle(cluster.nodes) as [NodeId, NodeId?];
      if (onlyClients) return [CLIENTS, a];
      return value.clients === true && random.chance(0.5) ? [CLIENTS, a] : b === undefined ? b : [a, b];
    };
    let resets = 0;
    let wake: (() => void) | undefined;
    const end = goOn(async (over) => {
      while (!over()) {
        const pair = next();
        const broken = pair === undefined ? 0 : await resetBetween(cluster, pair);
        // Nodes always have connections to each other, but a client may have none.
        resets += onlyClients ? broken : 1;
        if (over()) break;
        await new Promise<void>((resolve) => {
          wake = resolve;
          runtime.timer(Number(value.everyMs) * MILLISECOND, resolve);
        });
      }
    });
    return {
      evidence: { ...asGiven(value), ...(ends && { nodes: ends.victims }) },
      hits: () => resets,
      async heal() {
        const ended = end();
        // The pause before the next reset is no part of the fault.
        wake?.();
        await ended;
        return { evidence: { resets }, hits: resets };
      },
    };
  },
});

export const connectionFaults: readonly Fault[] = [
  lost("request", "resets a connection before a request arrives, so the request is never applied", "#e59866"),
  lost(
    "reply",
    "resets a connection after a request was applied, so the caller never gets the reply",
    "#ba4a00",
  ),
  lateReply,
  slowdown,
  outage,
];
