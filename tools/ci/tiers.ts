/** Which checks a run of CI makes, and the budgets that keep it short. */

import { posix } from "node:path";
import { sumOf } from "../../core/statistics.ts";
import type { Change } from "./change.ts";
import { type Check, DOWNLOADS, laneOf } from "./costs.ts";

/** For the gate's own checks, with the installation. It may take 25 minutes in all, and the estimate needs a margin. */
export const MAX_GATE_MINUTES = 22;
/** For the checks of the full tier that the gate adds because they see the change. */
const MAX_ADDED_MINUTES = 2;
export const MAX_FULL_CPU_MINUTES = 288;
/** The number of shards in the nightly workflow. */
export const SHARDS = 10;
export const MAX_SHARD_MINUTES = 25;

const CORES = 2;
export const REAL_FILES_AT_ONCE = 3;

/** On a bare machine with two cores. */
const INSTALL_MINUTES = 4;
/** The seconds for which a core is busy in the gate, for each CPU-second in the table, which omits Vitest's own work. */
const OVERHEAD = 1.17;

export function cpuMinutes(checks: readonly Check[]): number {
  return sumOf(checks.map(({ cpuSeconds }) => cpuSeconds)) / 60;
}

/** How long `.ci/run` takes to install everything and to run the checks. */
export function minutes(checks: readonly Check[]): number {
  return INSTALL_MINUTES + runningMinutes(checks);
}

/** The lanes run one after the other, so that no computation starves a test in real time. */
function runningMinutes(checks: readonly Check[]): number {
  const inLane = (lane: string): Check[] => checks.filter((check) => laneOf(check) === lane);
  const waits = (lane: string): number[] => inLane(lane).map(({ wallSeconds }) => wallSeconds / 60);
  const computing = (lane: string): number => (OVERHEAD * cpuMinutes(inLane(lane))) / CORES;
  const real = Math.max(computing("real"), sumOf(waits("real")) / REAL_FILES_AT_ONCE, ...waits("real"));
  const simulated = Math.max(
    computing("simulated"),
    ...inLane("simulated").map((check) => OVERHEAD * cpuMinutes([check])),
  );
  return computing("step") + sumOf(waits("timed")) + real + simulated;
}

/** A changed test concerns no other test, except that a unit test also runs in a `thorough` file. */
function mayConcern({ name }: Check, path: string): boolean {
  if (/\.(simulated|real)\.test\.ts$/.test(path)) return path === name;
  return !path.endsWith(".test.ts") || name.endsWith("/thorough.simulated.test.ts");
}

/**
 * How far the nearest of the paths lies below a place that the check names: 0 for its own file, 1 for a file directly in
 * a named folder, and so on. Its own folder counts half a level further than a folder in `sees`, since many tests share
 * a folder without testing it. The distance is infinite if the check sees none of the paths.
 */
function distance(check: Check, paths: readonly string[]): number {
  const below = (place: string): number =>
    paths
      .filter((path) => `${path}/`.startsWith(`${place}/`) && mayConcern(check, path))
      .reduce((least, path) => Math.min(least, path.split("/").length - place.split("/").length), Infinity);
  const { name, sees = [] } = check;
  return Math.min(below(name), ...sees.map(below), below(posix.dirname(name)) + 0.5);
}

/** The checks of the full tier that see the change: the nearest first, then those of its latest part, then the cheapest. */
export function affected(checks: readonly Check[], { paths, latest }: Change): Check[] {
  return checks
    .filter(({ tier }) => tier === "full")
    .map((check) => ({ check, toAll: distance(check, paths), toLatest: distance(check, latest) }))
    .filter(({ toAll }) => toAll < Infinity)
    .sort((a, b) => a.toAll - b.toAll || a.toLatest - b.toLatest || a.check.cpuSeconds - b.check.cpuSeconds)
    .map(({ check }) => check);
}

/** The gate's own checks, and then each of the `wanted` ones that needs no download and is known to fit. */
export function gate(checks: readonly Check[], wanted: readonly Check[]): Check[] {
  const chosen = checks.filter(({ tier }) => tier === "gate");
  const limit = minutes(chosen) + MAX_ADDED_MINUTES;
  for (const check of wanted) {
    const canRun = check.wallSeconds > 0 && !check.needs.some((need) => DOWNLOADS.includes(need));
    if (canRun && minutes([...chosen, check]) <= limit) chosen.push(check);
  }
  return chosen;
}

/** All checks except the quick forms of the laws, since the long forms run the same tests with more cases. */
export function full(checks: readonly Check[]): Check[] {
  const hasLongForm = ({ name }: Check): boolean =>
    checks.some((other) => other.name === `${posix.dirname(name)}/long/${posix.basename(name)}`);
  return checks.filter((check) => !hasLongForm(check));
}

export function isInRealTime(check: Check): boolean {
  return ["real", "timed"].includes(laneOf(check));
}

/** Divides the checks into parts of about equal length. The last parts have the tests in real time, and no other checks. */
export function shards(checks: readonly Check[], count: number): Check[][] {
  if (count === 1) return [[...checks]];
  const real = checks.filter(isInRealTime);
  const others = checks.filter((check) => !isInRealTime(check));
  const longest = (parts: readonly Check[][]): number => Math.max(...parts.map(runningMinutes));
  // The tests in real time get the number of shards with which the longest shard is shortest.
  return Array.from({ length: count - 1 }, (_, i) => [
    ...divide(others, count - 1 - i),
    ...divide(real, i + 1),
  ]).reduce((best, parts) => (longest(parts) < longest(best) ? parts : best));
}

function divide(checks: readonly Check[], count: number): Check[][] {
  const parts = Array.from({ length: count }, (): Check[] => []);
  // A check that was never measured counts as a minute, so that those do not all go into one part.
  const load = (part: readonly Check[]): number =>
    runningMinutes(part) +
    cpuMinutes(part) / CORES +
    part.filter(({ wallSeconds }) => wallSeconds === 0).length;
  for (const check of checks.toSorted((one, other) => load([other]) - load([one]))) {
    const loads = parts.map((part) => load([...part, check]));
    parts[loads.indexOf(Math.min(...loads))]?.push(check);
  }
  return parts;
}
