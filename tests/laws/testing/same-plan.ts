/** Gives the same plans to `run`, `suite`, `sweep` and `tune`, and checks that each campaign says what its runs say. */
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "vitest";
import type { PlanInput } from "../../../core/plan.ts";
import { exitCode } from "../../../core/result.ts";
import type { Run } from "../../../core/runner/run.ts";
import type { Omission, Scope } from "../../../core/scope.ts";
import { exitCodeOf, type Summary, spansOf } from "../../../src/campaign/output/summary.ts";
import { terminalLines } from "../../../src/campaign/output/terminal.ts";
import { withStudyLoad } from "../../../src/campaign/study-load.ts";
import { figuresOfRun } from "../../../src/campaign/suite/figures.ts";
import { summaryOfSuite } from "../../../src/campaign/suite/output.ts";
import { summaryOfSweep } from "../../../src/campaign/sweep/output.ts";
import { summaryOfTuning } from "../../../src/campaign/tune/output.ts";
import type { Study } from "../../../src/campaign/tune/study.ts";
import { type CampaignOptions, suite, sweep, tune } from "../../../src/campaigns.ts";
import { estimate } from "../../../src/decide/estimate.ts";
import { measure } from "../../../src/decide/measurement.ts";
import { MeasuredRun } from "../../../src/metrics/measured-run.ts";
import { WATCHED } from "../../../src/metrics/table.ts";
import { projectOf } from "../../../src/project/config.ts";
import { runInMemory } from "../../../src/run/stored-run.ts";
import type { SystemDefinition } from "../../../systems/define.ts";

const SEEDS = [0, 1];
/** A study would set these itself, and so make other runs. */
const AS_IN_A_STUDY: PlanInput = {
  clientFailover: false,
  concurrency: 6,
  network: { latencyMs: 0.25, steady: true },
  disk: { steady: true },
};

/** A test of the suite, or a configuration of the study, with its single runs. */
export interface Part {
  readonly name: string;
  readonly plan: PlanInput;
  readonly runs: readonly Run[];
  /** Whether its runs show that no campaign may pass it. */
  readonly isDisqualified: boolean;
}

/** Each of the `variants` inherits from `shared`. Resolves to the single runs, whose verdicts the caller checks. */
export async function expectAgreement(
  system: SystemDefinition,
  shared: PlanInput,
  variants: readonly PlanInput[],
): Promise<Part[]> {
  const config = { systems: [system] };
  const project = projectOf(config, "law");
  const base = { system: system.name, ...AS_IN_A_STUDY, ...shared };
  const parts: Part[] = [];
  for (const [i, variant] of variants.entries()) {
    const plan = { ...base, ...variant };
    const runs: Run[] = [];
    for (const seed of SEEDS) runs.push(await runInMemory({ ...plan, seed, measuredLoad: true }, project));
    parts.push({ name: `part${i}`, plan, runs, isDisqualified: isDisqualified(plan, runs) });
  }
  const settings = Object.fromEntries(parts.map(({ name }, i) => [name, variants[i]]));
  const written: Written = JSON.parse(JSON.stringify({ base, settings }));
  const store = mkdtempSync(join(tmpdir(), "faultline-law-"));
  const options = { config, store, shrinkBudget: 0, onEvent() {} };
  try {
    await expectOfSuite(parts, written, options);
    await expectOfStudy(parts, written, options);
    await expectOfSweep(parts[0] as Part, options);
  } finally {
    rmSync(store, { recursive: true, force: true });
  }
  return parts;
}

type Settings = Study["base"];

/** The plans as a file has them. */
interface Written {
  readonly base: Settings;
  readonly settings: Record<string, Settings>;
}

/** Whether the history lacks the start of an entry of the schedule that is not optional. */
export function lacksScheduledFault({ faultSchedule = [], script }: PlanInput, { history }: Run): boolean {
  const wanted = faultSchedule.filter(({ optional }) => !optional);
  const starts = (fault: string): number =>
    history.nemesis.filter(({ f, type }) => type === "ok" && f === `start-${fault}`).length;
  return wanted.some(
    ({ fault }) =>
      script !== undefined || starts(fault) < wanted.filter((each) => each.fault === fault).length,
  );
}

/** Other seeds make up for a random fault that had no effect, but not for a scheduled fault or for unequal replicas. */
function isDisqualified(plan: PlanInput, runs: readonly Run[]): boolean {
  const isMissed = ({ step }: { step: number }): boolean =>
    plan.script === undefined && !plan.faultSchedule?.[step]?.optional;
  const isLacking = (run: Run): boolean =>
    lacksScheduledFault(plan, run) ||
    run.result.missedSteps?.some(isMissed) === true ||
    run.result.verdicts.some(({ checker, validity }) => checker === "final-state" && validity === "unknown");
  const summaries = new Set(runs.map(({ result }) => result.summary));
  return runs.some(isLacking) || (summaries.size === 1 && !runs.some(passes));
}

const codeOf = (summary: Summary): number => summary.exitCode ?? exitCodeOf(summary.verdict);
const passes = ({ result }: Run): boolean => exitCode(result) === 0;
const count = (runs: readonly Run[], validity: string): number =>
  runs.filter(({ result }) => result.validity === validity).length;

async function expectOfSuite(
  parts: readonly Part[],
  { base, settings }: Written,
  options: CampaignOptions,
): Promise<void> {
  const matrices = Object.entries(settings).map(([name, own]) => ({ name, base: own, seeds: SEEDS.length }));
  const night = await suite({ name: "law", base, matrices }, options);
  const summary = summaryOfSuite(night, "");
  for (const { name, plan, runs, isDisqualified } of parts) {
    const cell = night.cells.find(({ id }) => id === name);
    const [valid, invalid, unknown] = ["valid", "invalid", "unknown"].map((each) => count(runs, each));
    expect(cell).toMatchObject({ valid, invalid, unknown, broken: 0 });
    if (invalid) expect(cell?.state).toBe("invalid");
    else if (unknown) expect(cell?.state).toBe("unknown");
    else if (isDisqualified) expect(cell?.state).toBe("vacuous");
    else if (runs.every(passes)) expect(cell?.state).toBe("valid");
    if (!runs.every(passes)) continue;
    const project = projectOf(options.config ?? {}, "law");
    const measuring = withStudyLoad({ ...plan, seed: 0, measuredLoad: true }, WATCHED, project);
    const run = await runInMemory(measuring, project);
    const measured = run.result.validity === "valid" ? [measure(new MeasuredRun(run), WATCHED)] : [];
    for (const figure of WATCHED)
      expect(cell?.figures?.medians[figure]).toBe(estimate(figure, measured)?.value);
  }
  const states = night.cells.map(({ state }) => state);
  expect(codeOf(summary)).toBe(
    states.includes("invalid") ? 1 : states.every((each) => each === "valid") ? 0 : 2,
  );
  expectOmissions(parts, summary, night.page);
}

async function expectOfStudy(
  parts: readonly Part[],
  written: Written,
  options: CampaignOptions,
): Promise<void> {
  const study = await tune(
    { name: "law", question: "?", ...written, metrics: ["latency"], seeds: SEEDS.length },
    options,
  );
  const summary = summaryOfTuning(study);
  for (const { name, runs, isDisqualified } of parts) {
    const { readings = [], standing } = study.rated.find(({ setting }) => setting === name) ?? {};
    expect(readings).toMatchObject(runs.map(({ result: { validity, summary } }) => ({ validity, summary })));
    if (count(runs, "invalid") > 0) expect([standing, summary.verdict]).toEqual(["bad", "invalid"]);
    else if (isDisqualified) expect([standing, codeOf(summary)]).toEqual(["doubtful", 2]);
    else if (runs.every(passes)) expect(standing).toBe("measured");
    for (const [i, { latency, unserved }] of runs.map((run) => figuresOfRun(run).figures).entries()) {
      expect(readings[i]?.figures.unserved?.value).toBe(unserved);
      // A study charges a failed request with its timeout, and a night with the time that the request took.
      if (unserved === 0) expect(readings[i]?.figures.latency?.value).toBe(latency);
    }
  }
  if (!study.vacuous && parts.every(({ runs }) => runs.every(passes))) expect(codeOf(summary)).toBe(0);
  expectOmissions(parts, summary, study.page);
}

async function expectOfSweep(part: Part, options: CampaignOptions): Promise<void> {
  const { plan, runs, isDisqualified } = part;
  const choices = { first: 0, seeds: SEEDS.length, keepGoing: true };
  const summary = summaryOfSweep(
    await sweep(
      { ...plan, system: String(plan.system), swarm: false, measuredLoad: true },
      { ...options, ...choices },
    ),
  );
  if (count(runs, "invalid") > 0) expect(codeOf(summary)).toBe(1);
  else if (isDisqualified) expect(codeOf(summary)).toBe(2);
  else if (runs.every(passes)) expect(codeOf(summary)).toBe(0);
  expectOmissions([part], summary);
}

/** Each omission of a run is in the campaign's data, terminal and page, unless another run of that plan has covered it. */
function expectOmissions(parts: readonly Part[], summary: Summary, page?: string): void {
  const letters = (text: string): string => text.toLowerCase().replace(/&#?\w+;|[^a-z\d]/g, "");
  const lines = terminalLines(summary, { isVerbose: true, isRemote: false });
  const terminal = lines.flatMap((line) => spansOf(line).map(({ text }) => text)).join("");
  const outputs = [terminal, ...(page === undefined ? [] : [readFileSync(page, "utf8")])].map(letters);
  for (const { runs } of parts) {
    const checked = runs.flatMap(({ result }) => result.scope?.checked ?? []);
    for (const { kind, what, why } of runs.flatMap(({ result }) => omissionsIn(result.scope))) {
      if (checked.some((each) => each.kind === kind && each.what === what)) continue;
      // Of the reasons for which several runs have not checked one thing, a campaign gives one.
      const same = omissionsIn(summary.scope).find(
        (each) => each.what.includes(what) && (kind ? each.kind === kind : each.why === why),
      );
      expect(same, `${summary.title} lacks ${what} (${why})`).toBeDefined();
      for (const output of outputs)
        expect(output.includes(letters(same?.why ?? why)), `${summary.title} hides ${what}`).toBe(true);
    }
    // These systems give no cause for a remark that only informs.
    for (const { result } of runs)
      expect(new Set(result.remarks)).toEqual(
        new Set(omissionsIn(result.scope).flatMap(({ remark }) => remark ?? [])),
      );
  }
}

function omissionsIn({ notCompared = [], notTried = [] }: Partial<Scope> = {}): Omission[] {
  return [...notCompared, ...notTried];
}
