/**
 * Regions: where nodes and clients are, and the round trips between those places. The delay is part of the network, not
 * a fault: it is there from before the first node starts, and no heal removes it.
 */
import { z } from "zod";
import type { Ability } from "../cluster.ts";
import { isObject } from "../history/json.ts";
import { CLIENTS, type Nanos, type NodeId } from "../history/op.ts";
import { MILLISECOND } from "../runtime/runtime.ts";
import { spelled } from "./facts.ts";

export { CLIENTS };

/** The longest round trip. With a longer one, connections time out before they open. */
const LONGEST_MS = 2_000;
/** No dots: a region's name is part of a setting's path. */
const NAME = /^[A-Za-z][\w-]*$/;

const names = z
  .array(
    z.string().regex(NAME, {
      error: ({ input }) =>
        `${JSON.stringify(input)} is not a region name; use letters, digits and dashes, as in us-east`,
    }),
    { error: "expected a list of regions, one for each node, such as [us, us, eu]" },
  )
  .min(1, "the list is empty; name a region for each node, such as [us, us, eu]")
  .max(500, "lists more than 500 regions; it repeats if there are more nodes");

const roundTrips = z.union([z.number(), z.record(z.string(), z.record(z.string(), z.number()))], {
  error: ({ input }) =>
    `${firstWrongCell(input) ?? "expected milliseconds"}; write a number for all pairs, or a matrix such as { us: { eu: 80 } }`,
});

const Fields = z.strictObject({
  nodes: spelled("list", names).describe("the region of each node; the list repeats if there are more nodes"),
  clients: spelled("list", names)
    .optional()
    .describe("the region of each node's clients; by default, clients are in the same region as their node"),
  roundTripMs: spelled("milliseconds", roundTrips).describe(
    "the round-trip time between regions: one number for all pairs, or a time for each pair, as in `{ us: { eu: 80 } }`",
  ),
});
export type RegionOptions = z.infer<typeof Fields>;

export const RegionOptions = Fields.superRefine((options, context) => {
  if (context.issues.length > 0) return;
  const problem = problemOf(options);
  if (problem !== undefined) context.addIssue({ code: "custom", ...problem });
});

function firstWrongCell(matrix: unknown): string | undefined {
  if (!isObject(matrix)) return undefined;
  for (const [from, row] of Object.entries(matrix)) {
    if (!isObject(row)) return `row ${from} is not a map of regions`;
    const [to, cell] = Object.entries(row).find(([, value]) => !Number.isFinite(value)) ?? [];
    if (to !== undefined) return `${from}.${to} is ${JSON.stringify(cell)}, not a number`;
  }
  return undefined;
}

function problemOf(options: RegionOptions): { path: string[]; message: string } | undefined {
  const { roundTripMs: matrix } = options;
  const used = regionNames(options);
  const at = (path: string[], message: string) => ({ path: ["roundTripMs", ...path], message });
  const isInRange = (ms: number): boolean => ms >= 0 && ms <= LONGEST_MS;
  const outOfRange = (ms: number): string => `${ms} is out of range; a round trip is 0 to ${LONGEST_MS} ms`;
  if (used.length < 2)
    return { path: ["nodes"], message: `everything is in ${used[0]}; use at least two regions` };
  if (typeof matrix === "number") return isInRange(matrix) ? undefined : at([], outOfRange(matrix));
  for (const [from, row] of Object.entries(matrix))
    for (const [to, ms] of Object.entries(row)) {
      if (!isInRange(ms)) return at([from, to], outOfRange(ms));
      const back = cell(matrix, to, from) ?? ms;
      if (back !== ms)
        return at(
          [from, to],
          `is ${ms}, but ${to}.${from} is ${back}; a round trip is symmetric, so give one`,
        );
    }
  for (const [i, a] of used.entries())
    for (const b of used.slice(i + 1)) {
      if ((cell(matrix, a, b) ?? cell(matrix, b, a)) !== undefined) continue;
      const named = Object.entries(matrix).flatMap(([from, row]) => [from, ...Object.keys(row)]);
      const unused = [...new Set(named)].filter((name) => !used.includes(name));
      const hint = unused.length > 0 ? `, or check the spelling: nothing is in ${unused.join(", ")}` : "";
      return at([], `no round trip between ${a} and ${b}; add regions.roundTripMs.${a}.${b}${hint}`);
    }
  return undefined;
}

type Matrix = Exclude<RegionOptions["roundTripMs"], number>;

function cell(matrix: Matrix, from: string, to: string): number | undefined {
  const row = Object.hasOwn(matrix, from) ? matrix[from] : undefined;
  return row !== undefined && Object.hasOwn(row, to) ? row[to] : undefined;
}

function roundTripMs({ roundTripMs: matrix }: RegionOptions, a: string, b: string): number {
  if (typeof matrix === "number") return a === b ? 0 : matrix;
  return cell(matrix, a, b) ?? cell(matrix, b, a) ?? 0;
}

/** Every region that has a node or a client. */
export function regionNames({ nodes, clients = [] }: RegionOptions): readonly string[] {
  return [...new Set([...nodes, ...clients])];
}

type MaybeRegional = { readonly regions?: RegionOptions | undefined };

/** The longest round trip between any two of the plan's regions; 0 without regions. */
export function longestRoundTripMs({ regions }: MaybeRegional): number {
  if (regions === undefined) return 0;
  const used = regionNames(regions);
  return Math.max(...used.map((a) => Math.max(...used.map((b) => roundTripMs(regions, a, b)))));
}

/** Faultline's fixed timeouts and bounds already allow for a network with this round trip. */
const ORDINARY_ROUND_TRIP_MS = 100;

/** The round trip by which fixed timeouts and bounds have to grow: that between regions, and that of a slow network. */
export function extraRoundTrip(
  plan: MaybeRegional & { readonly network: { readonly latencyMs: number } },
): Nanos {
  const slowness = Math.max(0, 2 * plan.network.latencyMs - ORDINARY_ROUND_TRIP_MS);
  return Math.round((longestRoundTripMs(plan) + slowness) * MILLISECOND);
}

/** The smallest cluster in which every listed region gets its node, or its clients. */
export function leastNodes({ regions }: MaybeRegional): number {
  const covering = (list: readonly string[] = []): number =>
    1 + list.findLastIndex((name, i) => list.indexOf(name) === i);
  return Math.max(1, covering(regions?.nodes), covering(regions?.clients));
}

/** The cluster `sizes` that are large enough for the plan's regions; if none is, the smallest size that is. */
export function sizesFor(plan: MaybeRegional, sizes: readonly number[]): readonly number[] {
  const least = leastNodes(plan);
  const fitting = sizes.filter((size) => size >= least);
  return fitting.length > 0 ? fitting : [least];
}

/** The plan with at most `count` nodes, or as few as it takes to keep all its regions. Services keep their replicas. */
export function withFewerNodes<
  Plan extends MaybeRegional & { readonly nodes: number; readonly services?: unknown },
>(plan: Plan, count: number): Plan {
  const { regions } = plan;
  if (plan.nodes <= count || plan.services !== undefined) return plan;
  if (regions === undefined || leastNodes(plan) <= count) return { ...plan, nodes: count };
  const once = {
    ...regions,
    nodes: [...new Set(regions.nodes)],
    ...(regions.clients && { clients: [...new Set(regions.clients)] }),
  };
  const nodes = Math.max(count, leastNodes({ regions: once }));
  return nodes < plan.nodes ? { ...plan, nodes, regions: once } : plan;
}

/** Adds the ability `regions`, for a backend that supports regions whenever it can delay packets. */
export function withRegions({ regions }: MaybeRegional, abilities: readonly Ability[]): ReadonlySet<Ability> {
  return new Set(
    regions !== undefined && abilities.includes("packets") ? [...abilities, "regions"] : abilities,
  );
}

/** The regions of one cluster. */
export interface Regions {
  /** The regions that have nodes. */
  readonly names: readonly string[];
  readonly longestRoundTrip: Nanos;
  of(node: NodeId): string;
  /** The region of the clients that connect to `node`. */
  ofClients(node: NodeId): string;
  nodesIn(region: string): readonly NodeId[];
  /** Returns the round-trip time between two nodes, or a node and {@link CLIENTS}; 0 for any other host. */
  roundTrip(a: string, b: string): Nanos;
}

/** Returns undefined if the plan has no regions. */
export function regionsOf(plan: MaybeRegional, nodes: readonly NodeId[]): Regions | undefined {
  const { regions } = plan;
  if (regions === undefined) return undefined;
  const indexes = new Map(nodes.map((node, i) => [node, i]));
  const from = (list: readonly string[]) => (node: NodeId) =>
    list[(indexes.get(node) ?? 0) % list.length] as string;
  const [of, ofClients] = [from(regions.nodes), from(regions.clients ?? regions.nodes)];
  const end = (host: string, other: string): string | undefined => {
    if (indexes.has(host)) return of(host);
    return host === CLIENTS && indexes.has(other) ? ofClients(other) : undefined;
  };
  return {
    names: [...new Set(nodes.map(of))],
    longestRoundTrip: Math.round(longestRoundTripMs(plan) * MILLISECOND),
    of,
    ofClients,
    nodesIn: (region) => nodes.filter((node) => of(node) === region),
    roundTrip(a, b) {
      const [here, there] = [end(a, b), end(b, a)];
      if (a === b || here === undefined || there === undefined) return 0;
      return Math.round(roundTripMs(regions, here, there) * MILLISECOND);
    },
  };
}
