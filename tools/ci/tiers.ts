/** Which checks a run of CI makes, and the budgets that keep it short. */
import { posix } from "node:path";
import { type Check, DOWNLOADS, laneOf } from "./costs.ts";

/** For the gate's own checks. With those for a change, this leaves 5 of its 25 minutes for installing. */
export const MAX_GATE_MINUTES = 18;
/** For the checks of the full tier that the gate adds because their folders have changed. */
const MAX_ADDED_MINUTES = 2;
export const MAX_FULL_CPU_MINUTES = 200;
export const MAX_SHARD_MINUTES = 25;

const CORES = 2;
export const REAL_FILES_AT_ONCE = 3;

const sum = (numbers: readonly number[]): number => numbers.reduce((total, each) => total + each, 0);

export function cpuMinutes(checks: readonly Check[]): number {
  return sum(checks.map(({ cpuSeconds }) => cpuSeconds)) / 60;
}

/** How long `.ci/run` takes for them: the steps, then the timed files, then the real and simulated ones side by side. */
export function minutes(checks: readonly Check[]): number {
  const inLane = (lane: string): Check[] => checks.filter((check) => laneOf(check) === lane);
  const waits = (lane: string): number[] => inLane(lane).map(({ wallSeconds }) => wallSeconds / 60);
  const sideBySide = Math.max(
    cpuMinutes([...inLane("real"), ...inLane("simulated")]) / CORES,
    sum(waits("real")) / REAL_FILES_AT_ONCE,
    ...waits("real"),
    ...inLane("simulated").map((check) => cpuMinutes([check])),
  );
  return cpuMinutes(inLane("step")) / CORES + sum(waits("timed")) + sideBySide;
}

/** The paths that differ from a commit's; undefined if the clone lacks that commit. */
export type ChangedSince = (commit: string) => readonly string[] | undefined;

/** Whether anything in the check's folders may have changed since it passed. */
export function isAffected({ name, passedAt, sees = [] }: Check, changedSince: ChangedSince): boolean {
  const changed = passedAt === undefined ? undefined : changedSince(passedAt);
  const folders = [posix.dirname(name), ...sees];
  return changed?.some((path) => folders.some((folder) => path.startsWith(`${folder}/`))) ?? true;
}

/** The gate's own checks, and as many of the affected ones as are known to fit, cheapest first. */
export function gate(checks: readonly Check[], changedSince: ChangedSince): Check[] {
  const chosen = checks.filter(({ tier }) => tier === "gate");
  const limit = minutes(chosen) + MAX_ADDED_MINUTES;
  const candidates = checks
    .filter(({ tier, needs }) => tier === "full" && !needs.some((need) => DOWNLOADS.includes(need)))
    .filter((check) => check.wallSeconds > 0 && isAffected(check, changedSince))
    .sort((one, other) => minutes([one]) - minutes([other]));
  for (const check of candidates) if (minutes([...chosen, check]) <= limit) chosen.push(check);
  return chosen;
}

/** Divides the checks into parts of about equal length. Each gets its share of every lane, so that no core is idle. */
export function shards(checks: readonly Check[], count: number): Check[][] {
  const parts = Array.from({ length: count }, (): Check[] => []);
  // A check that was never measured counts as a minute, so that those do not all go into one part.
  const load = (part: readonly Check[]): number =>
    minutes(part) + cpuMinutes(part) / CORES + part.filter(({ wallSeconds }) => wallSeconds === 0).length;
  for (const check of checks.toSorted((one, other) => load([other]) - load([one]))) {
    const loads = parts.map((part) => load([...part, check]));
    parts[loads.indexOf(Math.min(...loads))]?.push(check);
  }
  return parts;
}
