/** What a sweep says when its seeds are done. The first failure is kept and shrunk. */
import { stdout } from "node:process";
import pc from "picocolors";
import { describeUnmet, mergeAssertions, unmetAssertions } from "../../core/assertions/summary.ts";
import type { Validity } from "../../core/checker.ts";
import type { Plan } from "../../core/plan.ts";
import { exitCode, toothlessFaults } from "../../core/result.ts";
import { type PairRun, pairCoverage } from "../../core/search/pairs.ts";
import { counted } from "../../reports/html/format.ts";
import { sitesOf } from "../../systems/raftkv/coverage-points.ts";
import { unreachedSites } from "../campaign/sweep/coverage.ts";
import type { SeedResult } from "../campaign/sweep/trial.ts";
import { builtins, isDeterministic, systemOf } from "../registry.ts";
import { resolve } from "../run/resolve.ts";
import type { RunSummary } from "../run/stored-run.ts";
import { execute } from "./execute.ts";
import { type Finding, findingLine, findings } from "./findings.ts";
import { isVerbose } from "./output.ts";
import { printResult, runJson } from "./print.ts";
import { project } from "./project.ts";
import { type ShrinkFlags, shrinkFailure } from "./shrink.ts";
import { tellPairs } from "./sweep-pairs.ts";
import { countedSeeds, type SweepSettings, type Tried } from "./sweep-seeds.ts";
import { printable } from "./terminal.ts";

export interface SweepOutcome {
  readonly settings: SweepSettings;
  readonly pairs: readonly PairRun[] | undefined;
  readonly tried: readonly Tried[];
  readonly cpuSeconds: number;
}

/** What `--json` prints. */
export interface SweepSummary {
  readonly validity: Validity;
  /** A fault never took effect, or an assertion or a required coverage point was never reached. */
  readonly vacuous: boolean;
  readonly seeds: { readonly [validity in Validity]: number };
  readonly findings: readonly Finding[];
  /** Coverage points that no seed reached. */
  readonly unreached: readonly string[];
  /** The first run that was not valid, and what it shrank to. */
  readonly run?: object;
  readonly shrunk?: object | undefined;
}

export const NO_SEEDS: SweepSummary = {
  validity: "unknown",
  vacuous: false,
  seeds: { valid: 0, invalid: 0, unknown: 0 },
  findings: [],
  unreached: [],
};

/** Prints the summary and sets the exit code. */
export async function concludeSweep(outcome: SweepOutcome, flags: ShrinkFlags): Promise<SweepSummary> {
  const { settings, pairs, tried, cpuSeconds } = outcome;
  const results = countedSeeds(tried, settings);
  const count = (validity: Validity): number => results.filter((each) => each.validity === validity).length;
  const seeds = { valid: count("valid"), invalid: count("invalid"), unknown: count("unknown") };
  const virtual = Math.round(results.reduce((sum, result) => sum + result.counts.virtualSeconds, 0));
  const succeeded = results.reduce((sum, result) => sum + (result.counts.succeeded ?? 0), 0);
  const operations = results.reduce((sum, result) => sum + result.counts.operations, 0);
  const plan = resolve({ ...settings.input, swarm: false, faults: [] }, project());
  stdout.write(
    `${counted(results.length, "seed")}: ${seeds.valid} valid, ${seeds.invalid} invalid, ${seeds.unknown} unknown\n` +
      `${counted(operations, "operation")} in ${virtual} ${isDeterministic(plan) ? "virtual " : ""}seconds, ${succeeded} succeeded, ${cpuSeconds.toFixed(1)} CPU-seconds\n`,
  );
  const { shortfall, unreached, excused } = reportCoverage(results, plan, settings, pairs);
  const found = findings(results);
  if (found.length > 0)
    stdout.write(`\n${counted(found.length, "finding")}:\n${found.map(findingLine).join("")}`);
  const summary = { vacuous: shortfall !== undefined, seeds, findings: found, unreached };
  const worst =
    results.find((result) => result.validity === "invalid") ??
    results.find(({ validity, seed }) => validity === "unknown" && excused?.has(seed) !== true);
  if (worst === undefined) {
    process.exitCode = shortfall === undefined ? 0 : 2;
    const valid = `${pc.green(pc.bold("VALID"))}  no violation in any run${seeds.unknown > 0 ? " that could be checked" : ""}`;
    stdout.write(`${shortfall ?? valid}\n`);
    return { validity: "valid", ...summary };
  }
  stdout.write(`\nseed ${worst.seed}, found by ${worst.found.join(", ") || "no checker"}:\n`);
  const elsewhere = isDeterministic(plan) ? undefined : worst.kept;
  const here = elsewhere === undefined ? await execute(worst.input, flags.store) : undefined;
  const kept = (here ?? elsewhere) as RunSummary;
  printResult(kept);
  const shrunk = here && (await shrinkFailure(here, flags));
  process.exitCode = exitCode(worst);
  return { validity: worst.validity, ...summary, run: runJson(kept), shrunk: shrunk && runJson(shrunk) };
}

interface Coverage {
  /** Why the sweep is vacuous, if it is. */
  readonly shortfall: string | undefined;
  readonly unreached: readonly string[];
  /** Unknown seeds whose pair of faults has a valid run. */
  readonly excused: ReadonlySet<number> | undefined;
}

/** Prints which faults, coverage points and assertions the runs exercised. */
function reportCoverage(
  results: readonly SeedResult[],
  plan: Plan,
  { input, requireSites = false }: SweepSettings,
  pairs: readonly PairRun[] | undefined,
): Coverage {
  const vacuous = results.filter((result) => result.validity === "valid" && result.vacuous).length;
  if (vacuous > 0) stdout.write(`${counted(vacuous, "run")} in which a fault never took effect\n`);
  // The faults of a pair are requested, not random.
  const toothless = toothlessFaults(results, pairs === undefined ? input : { faults: input.faults });
  const leftOut = toothlessFaults(results, {}).filter((fault) => !toothless.includes(fault));
  if (leftOut.length > 0) stdout.write(`drawn, but never injected: ${leftOut.join(", ")}\n`);
  const ofPairs = pairs && pairCoverage(pairs, results);
  if (ofPairs !== undefined) stdout.write(tellPairs(ofPairs));
  // Only the built-in store has a table of coverage points, and only the simulator sees them.
  const hasPoints = systemOf(plan, project()) === systemOf({}, builtins) && isDeterministic(plan);
  const unreached = hasPoints ? unreachedSites(plan.workload, results).map(({ name }) => name) : [];
  if (hasPoints) {
    const all = sitesOf(plan.workload).length;
    const never =
      unreached.length > 0 && (requireSites || isVerbose()) ? `; never: ${unreached.join(", ")}` : "";
    stdout.write(`${all - unreached.length} of ${all} coverage points reached${never}\n`);
  }
  const assertions = mergeAssertions(results.map((result) => result.assertions));
  const unmet = unmetAssertions(assertions).map(describeUnmet);
  const sometimes = assertions.filter(({ kind }) => kind === "sometimes");
  const met = sometimes.filter(({ passed }) => passed > 0).length;
  if (sometimes.length > 0) stdout.write(`${met} of ${sometimes.length} sometimes assertions were true\n`);
  const shortfall = [
    toothless.length > 0 &&
      `vacuous: ${toothless.join(", ")} never took effect in any run; raise --seeds or --duration`,
    unmet.length > 0 &&
      `vacuous: ${printable(unmet.join("; "))} in any run; raise --seeds, or add faults that lead there`,
    requireSites &&
      (unreached.length > 0 || !hasPoints) &&
      "vacuous: not every coverage point was reached; raise --seeds",
  ].find((line) => line !== false);
  return { shortfall, unreached, excused: ofPairs?.excused };
}
