/**
 * Swarm testing (Groce et al., ISSTA 2012): each seed draws its own sizes, settings and classes of faults. Leaving most
 * features out of a run reaches states that a run with everything on never sees; small settings (one entry per message,
 * a snapshot every twenty entries) make rare interleavings common.
 */

import type { Fault } from "../core/fault.ts";
import {
  type SearchableSystem,
  type SwarmDraw,
  type SwarmHints,
  settingsOf,
  suits,
} from "../core/plan/hints.ts";
import { longestRoundTripMs, sizesFor } from "../core/plan/regions.ts";
import type { Plan, PlanInput } from "../core/plan.ts";
import { type Random, seededRandom } from "../core/runtime/random.ts";
import { playedFaults } from "../core/script/play.ts";
import { completePlan } from "../core/system.ts";
import { UsageError } from "../core/usage-error.ts";

/** The faults for a system that does not declare what it survives. The simulator can inject these into any system. */
export const USUAL: readonly string[] = [
  "partition",
  "flapping",
  "kill",
  "pause",
  "power",
  "restart",
  "clock",
  "delay",
  "loss",
  "hold",
];
/** The same for a system of services: faults of a deployment, and of the connections to its dependencies. */
export const OF_SERVICES: readonly string[] = [
  "partition",
  "kill",
  "stop",
  "pause",
  "rolling-restart",
  "reset",
  "lost-request",
  "lost-reply",
  "late-reply",
  "slowdown",
  "outage",
  "clock",
  "power",
];
/** The faults that a plan with regions adds. */
export const REGIONAL: readonly string[] = ["region-outage", "region-partition"];
/** The faults for a cluster that is too small for network faults between nodes. */
const LOCAL: readonly string[] = [
  "kill",
  "pause",
  "power",
  "restart",
  "clock",
  "disk-slow",
  "compact",
  "snapshot",
];
/** How many classes of faults one run has, on average. A few at a time reach more states than all at once. */
const CLASSES = 3;
/** From a list of this length one more class is drawn, or each would be drawn too rarely. */
const LONG_LIST = 30;
/** A timeout has room for this many latencies of the network, and for this many syncs of requests that queue. */
const [LATENCIES_OF_TIMEOUT, SYNCS_OF_TIMEOUT] = [60, 30];
/** TCP repeats the first segment of a connection only after this time. */
const SECONDS_OF_LOST_SYN = 1;

export interface SwarmOptions {
  /** Draws the settings only: every fault that may be drawn takes part. */
  readonly allFaults?: boolean;
  /** The faults that can be injected into a cluster of this plan, for a system that survives all but some. */
  injectable?(plan: Plan): readonly Fault[];
}

/** If `swarm` is on, draws from the seed what the validated `input` does not set. Throws UsageError. */
export function drawSwarm(
  input: PlanInput,
  system: SearchableSystem,
  { allFaults, injectable }: SwarmOptions = {},
): PlanInput {
  const { swarm, ...fixed } = input;
  if (swarm !== true) return input;
  const { name, swarm: hints = {} } = system;
  const framed = completePlan({ ...fixed, [name]: undefined }, { name });
  if (framed.place !== "simulated")
    throw new UsageError(
      `swarm: needs the simulated backend; on ${framed.place}, give --no-swarm to a sweep, and leave --swarm out of a run`,
    );
  const random = seededRandom(framed.seed).fork("swarm");
  const pick = <Value>(label: string, values: readonly Value[]): Value => random.fork(label).pick(values);
  const isOpen = fixed.faults === undefined && hints.allFaultsExcept !== undefined;
  const known = (isOpen ? (injectable?.({ ...framed, faults: [] }) ?? []) : []).filter(
    ({ leastNodes }) => leastNodes <= (fixed.nodes ?? 3),
  );
  const usual = [...(framed.services ? OF_SERVICES : USUAL), ...(framed.regions ? REGIONAL : [])];
  const size = framed.services ? undefined : fixed.nodes;
  const allowed = fixed.faults ?? survived(survivedFaults(system, known, usual), size);
  const apt = allowed.filter((fault) => suits(hints, fault, framed.workload));
  // Which of the allowed classes take part is drawn even if the list was given.
  const drawn =
    allFaults === true ? allowed : drawFaults(allowed, apt, random.fork("faults").fork(framed.workload));
  // A fault that waits for an event needs one that causes it.
  const causes = known
    .filter(({ name }) => drawn.includes(name))
    .flatMap(({ provokedBy }) => provokedBy ?? []);
  // A script or a schedule needs all its faults, and the nodes and threads that it was written for.
  const played = playedFaults(framed);
  const faults = played
    ? (fixed.faults ?? played)
    : [...new Set([...drawn, ...causes.filter((cause) => allowed.includes(cause))])];
  const network = { ...drawNetwork(pick, fixed, system), codec: random.fork("codec").chance(0.1) };
  const given = settingsOf(fixed, name);
  const slowest = { ...network, latencyMs: Math.max(network.latencyMs, fixed.network?.latencyMs ?? 0) };
  return {
    nodes: pick("nodes", sizesFor(framed, [3, 3, 3, 5, 5, 4, 7])),
    concurrency: pick("concurrency", [3, 5, 10, 10, 20]),
    rate: pick("rate", framed.services ? [10, 20, 20, 50] : [20, 50, 50, 100]),
    faultInterval: pick("fault-interval", [3, 5, 10]),
    timeout: drawTimeout(pick, network, fixed) + timeoutForRegions(framed),
    ...(played && { nodes: framed.nodes, concurrency: framed.concurrency }),
    ...fixed,
    faults,
    network: { ...network, ...fixed.network },
    disk: { syncMs: fittingSync(pick("sync", [0.2, 1, 1, 10]), fixed, system), ...fixed.disk },
    [name]: { ...drawOptions(hints, { pick, given, faults, network: slowest, input }), ...given },
  };
}

/** Draws a network on which the timeouts of `fixed` suffice, both those of the clients and those of the system. */
export function drawNetwork(
  pick: SwarmDraw["pick"],
  fixed: PlanInput,
  system: SearchableSystem,
): SwarmDraw["network"] {
  const { latencyMs, loss, duplicate } = drawAnyNetwork(pick, fixed);
  const most = bearableBy(fixed, system);
  return { latencyMs: atMost(latencyMs, most.latencyMs), loss: most.loss ? loss : 0, duplicate };
}

/** Shortens a drawn time of a sync, so that the timeouts of `fixed` suffice. */
export function fittingSync(syncMs: number, fixed: PlanInput, system: SearchableSystem): number {
  return atMost(syncMs, bearableBy(fixed, system).syncMs);
}

function bearableBy(
  fixed: PlanInput,
  { name, swarm }: SearchableSystem,
): ReturnType<NonNullable<SwarmHints["bearable"]>> {
  const { timeout = Infinity } = fixed;
  const own = swarm?.bearable?.(settingsOf(fixed, name));
  return {
    latencyMs: Math.min((timeout * 1_000) / LATENCIES_OF_TIMEOUT, own?.latencyMs ?? Infinity),
    syncMs: Math.min((timeout * 1_000) / SYNCS_OF_TIMEOUT, own?.syncMs ?? Infinity),
    loss: timeout >= SECONDS_OF_LOST_SYN && own?.loss !== false,
  };
}

/** A bound that is not positive comes from an invalid option, which gets its own error later. */
function atMost(ms: number, most: number): number {
  return most > 0 && ms > most ? Number(most.toPrecision(2)) : ms;
}

function drawAnyNetwork(pick: SwarmDraw["pick"], { services }: PlanInput): SwarmDraw["network"] {
  // A service is close to its database, and makes several round trips to it for one request.
  if (services !== undefined)
    return {
      latencyMs: pick("latency", [0.2, 1, 1, 3, 10]),
      loss: pick("loss", [0, 0, 0, 0.01]),
      duplicate: 0,
    };
  return {
    latencyMs: pick("latency", [0.5, 1, 1, 5, 20, 50]),
    loss: pick("loss", [0, 0, 0.01, 0.05]),
    duplicate: pick("duplicate", [0, 0, 0.02]),
  };
}

/**
 * With a short timeout, clients are free again while a former leader still responds, and so get stale reads. But one
 * late or lost segment must not make an operation time out, and neither must the network or the disk of `fixed`.
 */
export function drawTimeout(pick: SwarmDraw["pick"], drawn: SwarmDraw["network"], fixed: PlanInput): number {
  const latencyMs = Math.max(drawn.latencyMs, fixed.network?.latencyMs ?? 0);
  return Math.max(
    drawn.loss > 0 || fixed.network?.loss ? 5 : pick("timeout", [5, 2, 1]),
    (LATENCIES_OF_TIMEOUT / 1_000) * latencyMs,
    (SYNCS_OF_TIMEOUT / 1_000) * (fixed.disk?.syncMs ?? 0),
  );
}

/** Seconds on top of a drawn timeout: twice the four round trips that a request through a follower takes. */
export function timeoutForRegions(plan: PlanInput): number {
  return (8 * longestRoundTripMs(plan)) / 1_000;
}

/** The faults that the system declares it survives, among those that are `known`; `usual` if it declares none. */
export function survivedFaults(
  { swarm = {}, defaults }: SearchableSystem,
  known: readonly Pick<Fault, "name" | "destructive" | "isOptIn">[],
  usual: readonly string[] = USUAL,
): readonly string[] {
  const { faults, allFaultsExcept } = swarm;
  if (allFaultsExcept === undefined) return faults ?? defaults?.faults ?? usual;
  return known
    .filter(
      ({ name, destructive, isOptIn }) => destructive !== true && !isOptIn && !allFaultsExcept.includes(name),
    )
    .map(({ name }) => name);
}

function survived(faults: readonly string[], nodes: number | undefined): readonly string[] {
  const local = faults.filter((fault) => LOCAL.includes(fault));
  return nodes !== undefined && nodes < 3 && local.length > 0 ? local : faults;
}

export function drawOptions(hints: SwarmHints, swarm: SwarmDraw): object {
  const choices = Object.entries<readonly unknown[] | undefined>(hints.options ?? {});
  const picked = choices.flatMap(([option, values = []]) =>
    values.length === 0 ? [] : [[option, swarm.pick(`option ${option}`, values)]],
  );
  const latencyMs = swarm.network.latencyMs + longestRoundTripMs(swarm.input) / 2;
  const network = { ...swarm.network, latencyMs };
  return { ...Object.fromEntries(picked), ...hints.draw?.({ ...swarm, network }) };
}

/** Each kind that can take effect is drawn with equal probability, and at least one is. */
function drawFaults(faults: readonly string[], apt: readonly string[], random: Random): string[] {
  if (faults.length === 0) return [];
  const chance = Math.min(0.5, (CLASSES + Math.floor(faults.length / LONG_LIST)) / faults.length);
  const drawn = apt.filter((fault) => random.fork(fault).chance(chance));
  return drawn.length > 0 ? drawn : [random.fork("only").pick(apt.length > 0 ? apt : faults)];
}
