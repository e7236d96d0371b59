/** The networks that a study compares configurations in. */

import { isDeepStrictEqual } from "node:util";
import { USUAL_STALLS } from "../../../cluster/disk/latency.ts";
import { latencyProfile } from "../../../cluster/simulator/network/link.ts";
import { longestRoundTripMs, type RegionOptions, regionNames } from "../../../core/plan/regions.ts";
import { NetworkOptions, type PlanInput } from "../../../core/plan.ts";
import { MILLISECOND } from "../../../core/runtime/runtime.ts";
import { playOf } from "../../../core/script/play.ts";
import { isDeterministic } from "../../registry.ts";

export interface Network {
  readonly name: string;
  readonly summary: string;
  /** What it adds to a plan. */
  readonly settings: Pick<PlanInput, "network" | "regions">;
  /** The round trip with which a real backend can imitate it, by putting each node into a region of its own. */
  readonly realRoundTripMs?: number;
  /** Faults that are network conditions: they excuse no election, and start no outage. */
  readonly networkFaults: readonly string[];
}

function uniform(name: string, summary: string, roundTripMs: number, loss?: number): Network {
  const network = { latencyMs: roundTripMs / 2, ...(loss !== undefined && { loss }) };
  // A real network has the round trip of a LAN by itself.
  const real = loss === undefined && { realRoundTripMs: roundTripMs < 1 ? 0 : roundTripMs };
  return { name, summary, settings: { network }, ...real, networkFaults: [] };
}

function regional(name: string, regions: RegionOptions): Network {
  return { name, summary: regionWords([regions]), settings: { regions }, networkFaults: [] };
}

const LAN_ROUND_TRIP_MS = 0.5;

export const networks: readonly Network[] = [
  uniform("lan", `${LAN_ROUND_TRIP_MS} ms round trip`, LAN_ROUND_TRIP_MS),
  uniform("10ms", "within a region", 10),
  uniform("100ms", "across a continent", 100),
  uniform("300ms", "around the world", 300),
  uniform("lossy", "10 ms round trip, 2% packet loss", 10, 0.02),
  { ...uniform("flapping", "10 ms round trip, flapping links", 10), networkFaults: ["flapping"] },
  regional("continents", {
    nodes: ["us", "eu", "ap"],
    roundTripMs: { us: { eu: 100, ap: 200 }, eu: { ap: 300 } },
  }),
];

/** Regions that put this round trip between any two of so many nodes, and between them and their clients. */
export function uniformRegions(nodes: number, roundTripMs: number): RegionOptions {
  return { nodes: Array.from({ length: nodes }, (_, i) => `site${i + 1}`), clients: ["users"], roundTripMs };
}

/** The built-in networks, a study's regions, and the round trips that it lists, such as `40ms`. */
export function networksOf(study: {
  readonly networks?: readonly string[] | undefined;
  readonly regions?: { readonly [name: string]: RegionOptions } | undefined;
}): readonly Network[] {
  const named = [
    ...networks,
    ...Object.entries(study.regions ?? {}).map(([name, own]) => regional(name, own)),
  ];
  const roundTrips = [...new Set(study.networks)].flatMap((name) => {
    const [, count, unit] = /^(\d+(?:\.\d+)?) ?(ms|s)$/.exec(name) ?? [];
    const ms = Number(count) * (unit === "s" ? 1_000 : 1);
    return ms >= 0 && named.every((each) => each.name !== name)
      ? uniform(name, `${ms} ms round trip`, ms)
      : [];
  });
  return [...named, ...roundTrips];
}

/**
 * Turns off the noise that helps other runs to find bugs, so that the figures follow from the conditions that the study
 * declares. Only the settings that the study has `given` turn it on. Under a disk fault, real nodes have such disks too.
 */
export function steadied(plan: PlanInput, network: string, given: PlanInput): PlanInput {
  // A stored script may depend on the timing with which it was found.
  if (network === "lan" && playOf(plan).kind !== "load") return plan;
  return {
    ...plan,
    ...(isDeterministic(plan) && { network: { ...plan.network, steady: given.network?.steady ?? true } }),
    disk: { ...plan.disk, steady: given.disk?.steady ?? true },
  };
}

/** Describes the network that these plans have, such as "40 ms round trip, 1% jitter". */
export function networkOfPlans(plans: readonly PlanInput[]): string {
  const simulated = plans.filter((plan) => isDeterministic(plan));
  const real = plans.filter((plan) => !isDeterministic(plan));
  const kinds = [
    simulatedWords(simulated.filter(({ network }) => network?.steady)),
    simulatedWords(simulated.filter(({ network }) => !network?.steady)),
    ...real.map(realWords),
  ];
  const hasStalls = simulated.some(({ disk }) => !disk?.steady);
  return [
    [...new Set(kinds.flat())].join("; or "),
    ...delayWords(plans),
    ...(hasStalls ? [`rare disk stalls of about ${USUAL_STALLS.stall / MILLISECOND} ms`] : []),
  ].join(", ");
}

/** What the fault `delay` adds to each message that it hits. */
function delayWords(plans: readonly PlanInput[]): string[] {
  const scheduled = plans
    .map(playOf)
    .flatMap((play) => (play.kind === "load" && play.schedule) || [])
    .filter(({ fault }) => fault === "delay");
  if (scheduled.length === 0 && !plans.some(({ faults }) => faults?.includes("delay"))) return [];
  const [delays, jitters] = ["delayMs", "jitterMs"].map((field) =>
    scheduled.map(({ value }) => Object(value)[field]),
  ) as [number[], number[]];
  return scheduled.length > 0 && [...delays, ...jitters].every(Number.isFinite)
    ? [
        `plus a one-way delay of ${range(delays)} ms and a mean jitter of ${range(jitters)} ms during the fault`,
      ]
    : ["plus the latency and the jitter of the fault delay"];
}

/** The plans are all steady, or none of them is. */
function simulatedWords(plans: readonly PlanInput[]): string[] {
  if (plans.length === 0) return [];
  const defaults = NetworkOptions.parse({});
  const values = (field: "latencyMs" | "loss" | "duplicate"): number[] =>
    plans.map(({ network }) => network?.[field] ?? defaults[field]);
  const share = (field: "loss" | "duplicate", noun: string): string[] =>
    values(field).some((value) => value > 0) ? [`${range(values(field), 100)}% ${noun}`] : [];
  const regions = plans.flatMap((plan) => plan.regions ?? []);
  const tails = values("latencyMs").map((ms) => latencyProfile(ms).tail / MILLISECOND);
  const noise = plans[0]?.network?.steady
    ? "1% jitter"
    : `jitter and rare delays of about ${range(tails)} ms`;
  const parts = [
    `${regions.length > 0 ? `${regionWords(regions)}, plus ` : ""}${range(values("latencyMs"), 2)} ms round trip`,
    ...share("loss", "packet loss"),
    ...share("duplicate", "duplicated packets"),
    ...(tails.some((ms) => ms > 0) ? [noise] : []),
  ];
  return [parts.join(", ")];
}

function realWords({ regions }: PlanInput): string {
  if (regions === undefined) return "the real network, without added latency";
  const roundTripMs = longestRoundTripMs({ regions });
  return isDeepStrictEqual(regions, uniformRegions(regions.nodes.length, roundTripMs))
    ? `${roundTripMs} ms round trip`
    : regionWords([regions]);
}

function regionWords(all: readonly RegionOptions[]): string {
  const longest = Math.max(...all.map((regions) => longestRoundTripMs({ regions })));
  return `regions ${[...new Set(all.flatMap(regionNames))].join(", ")}, up to ${longest} ms apart`;
}

/** Returns "20" or "20 to 80", after multiplying the values by `factor`. */
function range(values: readonly number[], factor = 1): string {
  const ends = [Math.min(...values), Math.max(...values)].map((end) => Number((factor * end).toPrecision(6)));
  return [...new Set(ends)].join(" to ");
}
