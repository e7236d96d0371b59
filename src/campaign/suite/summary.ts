/** The summary of a suite by cell and by finding. */

import { z } from "zod";
import { groupBy } from "../../../core/history/group.ts";
import { ScopeSchema } from "../../../core/result/schemas.ts";
import { ineffectiveFaults } from "../../../core/result.ts";
import { mergeScopes } from "../../../core/scope.ts";
import { whyScriptIsVacuous } from "../../../core/script/step-scope.ts";
import { mergeBackends, shownAs } from "../../findings/backends/merge.ts";
import {
  NightFinding,
  NO_CONDITIONS,
  type TrackedFinding,
  TrackedFindingFields,
} from "../../findings/finding.ts";
import { areAccepted } from "../../findings/review.ts";
import { isNamed, signatureOf } from "../../findings/violation.ts";
import { Methods } from "../../metrics/methods.ts";
import { variationIn } from "../../scenarios/words.ts";
import { Commit } from "../../store/commit.ts";
import { Accounts, withFindings } from "../hunt/accounts.ts";
import { isMostlyUnknown } from "../hunt/evidence.ts";
import { whyIncomplete } from "../scope.ts";
import { accountsOf } from "./accounts.ts";
import { declarationOf, passesOf, ScriptPasses, shortfallsIn } from "./bugs/results.ts";
import { Declaration } from "./declarations.ts";
import { CellFigures } from "./figures.ts";
import { IsolationRow, isolationTable } from "./isolation-table.ts";
import { Trend } from "./limits/trend.ts";
import { isTooShort, scopeOfSuite } from "./scope.ts";
import { type Cell, isSimulated, type Suite } from "./suite.ts";
import { Tested } from "./tested.ts";
import { failuresIn, keyOf, kindsOf, latest, Retry, type Trial, TrialFields } from "./trial.ts";
import { declarationOfTest, declarationsOfNight, withDeclarations } from "./verdict.ts";

/** broken: an internal error. vacuous: a requested fault never took effect. The worst of a cell's trials counts. */
export const CellState = z.enum([
  "broken",
  "invalid",
  "known",
  "unknown",
  "vacuous",
  "valid",
  "not run",
  "impossible",
]);
export type CellState = z.infer<typeof CellState>;

/** A cell in one of these states makes its suite unknown. One that is impossible was declared optional, and does not. */
const INCONCLUSIVE: readonly CellState[] = ["unknown", "vacuous", "not run"];

const CellSummaryFields = z.object({
  id: z.string(),
  matrix: z.string(),
  state: CellState,
  planned: z.number(),
  valid: z.number(),
  invalid: z.number(),
  unknown: z.number(),
  broken: z.number(),
  operations: z.number(),
  seconds: z.number(),
  /** The real time that its trials took together, in milliseconds. Missing if it was not recorded. */
  elapsed: z.number().exactOptional(),
  /** The requested faults that never took effect. */
  ineffectiveFaults: z.array(z.string()).readonly(),
  /** Set if a trial has left out something that a pass requires, such as a scheduled fault. This says what, and why. */
  incomplete: z.string().exactOptional(),
  /** Set for a hunt that has checked too little to call a system valid. That alone changes no state. */
  isTooShort: z.boolean().exactOptional(),
  /** Why the first trial without a verdict has none. */
  undecided: z.string().exactOptional(),
  /** The real trials that were inconclusive, and so ran once more. */
  retried: z
    .array(Retry.extend({ seed: z.number() }).readonly())
    .readonly()
    .exactOptional(),
  /** For a scenario: how its first failing run differs from its file. */
  variation: z.string().exactOptional(),
  /** Why this machine cannot run it. */
  impossible: z.string().exactOptional(),
  /** What it has tested and measured. Missing if it cannot run, or if that was not recorded. */
  tested: Tested.exactOptional(),
  figures: CellFigures.exactOptional(),
  /** For a hunt: what each strategy has cost and found, and what was used how often. */
  accounts: Accounts.exactOptional(),
  /** The path of the report of one of its runs: a failing run if one is stored, and otherwise its first. */
  report: z.string().exactOptional(),
});
export interface CellSummary extends Readonly<z.infer<typeof CellSummaryFields>> {}
export const CellSummary: z.ZodType<CellSummary> = CellSummaryFields;

const SuiteFindingFields = z.object({
  signature: z.string(),
  summary: z.string(),
  /** The suite lists it as known, or all of `tracked` are accepted. */
  known: z.boolean(),
  /** The bugs behind it. */
  tracked: z
    .array(
      TrackedFindingFields.pick({
        id: true,
        state: true,
        headline: true,
        seen: true,
        accepted: true,
        accept: true,
      }).readonly(),
    )
    .readonly(),
  trials: z.number(),
  cells: z.array(z.string()).readonly(),
  /** The first one that was kept, or else the first. */
  example: TrialFields.pick({ cell: true, seed: true, run: true, repeat: true }).readonly(),
  /** Attempts at kept plans: how many failed, of how many. */
  failed: z.object({ times: z.number(), of: z.number() }).readonly(),
  /** When the oldest of `tracked` was first seen, and by how many campaigns. */
  since: z.string(),
  suites: z.number(),
});
/** A view of the findings for programs: all trials that showed one kind of anomaly. */
export interface SuiteFinding extends Readonly<z.infer<typeof SuiteFindingFields>> {}
export const SuiteFinding: z.ZodType<SuiteFinding> = SuiteFindingFields;

const Unreadable = z
  .object({
    kind: z.enum(["night", "finding"]),
    /** The directory of the night, or the file of the finding. */
    path: z.string(),
    /** Which file cannot be read, and why. */
    problem: z.string(),
    /** What the user can do about it. */
    remedy: z.string(),
  })
  .readonly();
export type Unreadable = z.infer<typeof Unreadable>;

export const SuiteSummary = z
  .object({
    name: z.string(),
    /** When the suite started, in ISO 8601. */
    started: z.string(),
    /** The Git commit that it tested: its `hash`, and `isDirty` if the tree had changes. Missing outside a repository. */
    commit: Commit.exactOptional(),
    /**
     * Set if Faultline's own build was out of date with its source code, and says why. The suite's result then has no
     * `commit`, and is never valid.
     */
    stale: z.string().exactOptional(),
    /** The stored findings and unfinished nights that could not be read. If there are any, the result is never valid. */
    unreadable: z.array(Unreadable).readonly().exactOptional(),
    /**
     * Compares the measurements of this run of the suite with those of its reference. The field is missing if this run was
     * interrupted, is only one shard, or has `stale` set.
     */
    trend: Trend.exactOptional(),
    /** The version of the method by which each figure was measured. It is set when the night is concluded. */
    methods: Methods.exactOptional(),
    /** The flags that changed the suite's plans, such as `--set nodes=5`, if they were recorded. */
    overrides: z.array(z.string()).readonly().exactOptional(),
    /** The time spent in milliseconds, without interruptions. */
    elapsed: z.number(),
    /** Each test, each limit on each test and each known bug, with its result. Missing if they were not recorded. */
    declarations: z.array(Declaration).readonly().exactOptional(),
    /** The passes of the scripts of known bugs that have not failed. Missing if they were not recorded. */
    scripts: z.array(ScriptPasses).readonly().exactOptional(),
    /** The bugs that a lost store would lose, and the command that saves them into the repository. */
    unsaved: z
      .object({
        ids: z.array(z.string()).readonly(),
        command: z.string(),
        /** What the command achieves, if all these bugs were saved before. */
        purpose: z.string().exactOptional(),
      })
      .readonly()
      .exactOptional(),
    /** It is valid only if all `declarations` have held. */
    state: z.enum(["broken", "invalid", "unknown", "valid"]),
    scope: ScopeSchema,
    /** True if a signal ended it. */
    isInterrupted: z.boolean().exactOptional(),
    planned: z.number(),
    done: z.number(),
    cells: z.array(CellSummary).readonly(),
    /** The bugs, each with its history. */
    tracked: z.array(NightFinding).readonly(),
    /** The failing trials by anomaly. */
    findings: z.array(SuiteFinding).readonly(),
    /** The signatures of the findings that are gone. */
    gone: z.array(z.string()).readonly(),
    broken: z
      .array(TrialFields.pick({ cell: true, seed: true, summary: true, refused: true }).readonly())
      .readonly(),
    /** The results of the cells with the workload `isolation`; missing if there are none. */
    isolation: z.array(IsolationRow).readonly().exactOptional(),
  })
  .readonly();
export type SuiteSummary = z.infer<typeof SuiteSummary>;

export interface Reviewed {
  readonly tracked: readonly TrackedFinding[];
  /** The bugs whose scripts have passed once more, and which are therefore only counted. */
  readonly quiet?: readonly TrackedFinding[];
  /** By the key of a trial, the findings that it showed. */
  readonly shown: ReadonlyMap<string, readonly TrackedFinding[]>;
}

/** `recorded`: trials in the order in which they ended. */
export function summarize(
  suite: Suite,
  cells: readonly Cell[],
  recorded: readonly Trial[],
  started: string,
  { tracked, quiet = [], shown }: Reviewed = { tracked: [], shown: new Map() },
  isInterrupted = false,
  obstacles: Pick<SuiteSummary, "stale" | "unreadable"> = {},
): SuiteSummary {
  const trials = canonical(cells, recorded);
  const byCell = groupBy(trials, ({ cell }) => cell);
  const ofRuns = cells.map((cell) => {
    const own = byCell.get(cell.id) ?? [];
    const summary = summaryOf(cell, own, { tracked, shown });
    // A test that is to run until the budget ends has done so, however many of its seeds that has taken.
    const isComplete = cell.untilBudget && !isInterrupted && !INCONCLUSIVE.includes(summary.state);
    return isComplete && own.length > 0 ? { ...summary, planned: own.length } : summary;
  });
  const summaries = ofRuns.map((cell) => withScripts(cell, tracked));
  const bugs = [...tracked, ...quiet];
  const merged = mergeBackends(tracked, [...shown.values()]);
  const isolation = isolationTable(cells, trials);
  const night: SuiteSummary = {
    name: suite.name,
    started,
    elapsed: trials.reduce((most, { elapsed }) => Math.max(most, elapsed), 0),
    state: "unknown",
    ...(isInterrupted && { isInterrupted }),
    ...obstacles,
    scope: mergeScopes([
      { notTried: shortfallsIn(bugs) },
      scopeOfSuite(
        summaries,
        byCell,
        isInterrupted,
        cells.filter(({ hunt }) => hunt),
      ),
    ]),
    planned: summaries.reduce(
      (sum, { planned, impossible }) => sum + (impossible === undefined ? planned : 0),
      0,
    ),
    done: trials.length,
    cells: summaries,
    tracked: merged,
    findings: byAnomaly(cells, trials, started, { tracked, shown }),
    gone: merged.flatMap(({ state, signature }) => (state === "gone" ? signature : [])),
    broken: trials
      .filter(({ status }) => status === "broken")
      .map(({ cell, seed, summary, refused }) => ({ cell, seed, summary, ...(refused && { refused }) })),
    ...(isolation.length > 0 && { isolation }),
    scripts: passesOf(bugs),
  };
  const tests = ofRuns.flatMap((cell) => declarationOfTest(cell, night));
  return withDeclarations(night, [...tests, ...bugs.map(declarationOf), ...declarationsOfNight(night)]);
}

/** The script of a bug also shows in the state of the test whose settings it has got. */
function withScripts(cell: CellSummary, tracked: readonly TrackedFinding[]): CellSummary {
  const own = tracked.filter(({ cells, trials }) => !trials && cells?.includes(cell.id));
  if (cell.state === "broken" || cell.state === "impossible") return cell;
  if (own.some(({ fails }) => fails)) return { ...cell, state: "invalid" };
  const hasPassed = cell.state === "valid" || cell.state === "known";
  return hasPassed && own.some(({ isUndecided }) => isUndecided) ? { ...cell, state: "unknown" } : cell;
}

/**
 * The trials as one job would have recorded them, however many jobs, workers or shards there were: seed by seed over
 * all cells, and with a kept run only for the first simulated failure of each kind.
 */
export function canonical(cells: readonly Cell[], recorded: readonly Trial[]): readonly Trial[] {
  const places = new Map(cells.map((cell, position) => [cell.id, { first: cell.seeds.first, position }]));
  const simulated = new Set(cells.filter(isSimulated).map(({ id }) => id));
  const round = ({ cell, seed }: Trial): number => seed - (places.get(cell)?.first ?? 0);
  const position = ({ cell }: Trial): number => places.get(cell)?.position ?? 0;
  const kept = new Set<string>();
  return latest(recorded)
    .toSorted((a, b) => round(a) - round(b) || position(a) - position(b))
    .map((trial) => {
      if (trial.run === undefined || !simulated.has(trial.cell)) return trial;
      const before = kept.size;
      for (const kind of kindsOf(trial.cell, failuresIn(trial), trial.status)) kept.add(kind);
      const { run: _run, repeat: _repeat, failed: _failed, ...bare } = trial;
      return kept.size > before ? trial : bare;
    });
}

/** The findings of a night. An anomaly that no review has seen is one without an id. */
export function findingsIn({ tracked, findings, started }: SuiteSummary): readonly TrackedFinding[] {
  const all = [...tracked];
  for (const { example, summary, since, suites, tracked: behind, ...rest } of findings) {
    const { run, repeat = "" } = example;
    const seen = { first: since, last: started, campaigns: suites, trials: rest.trials };
    const bare = { id: "", state: suites === 1 ? "new" : "ongoing", headline: summary, seen } as const;
    const stored = run && { stored: { directory: run, report: `${run}/report.html`, repeat } };
    const common = {
      needs: "",
      conditions: NO_CONDITIONS,
      isProven: false,
      patterns: [],
      fails: !rest.known,
      ...rest,
      ...stored,
    };
    for (const each of behind.length > 0 ? behind : [bare])
      if (all.every(({ id }) => id === "" || id !== each.id)) all.push({ ...common, ...each });
  }
  return all;
}

/** Whether each failure of the trial is listed as known, or accepted. With `id`, only those of that finding count. */
export function isTolerated(
  { known }: Cell,
  trial: Trial,
  shown?: readonly TrackedFinding[],
  id?: string,
): boolean {
  const names = failuresIn(trial)
    .map(signatureOf)
    .filter((name) => id === undefined || causesOf(name, shown).some((each) => each.id === id));
  return (
    names.length > 0 && names.every((name) => known.includes(name) || areAccepted(causesOf(name, shown)))
  );
}

export function failedIn(trials: readonly Trial[]): SuiteFinding["failed"] {
  return {
    times: trials.reduce((sum, { failed }) => sum + (failed?.times ?? 0), 0),
    of: trials.reduce((sum, { failed }) => sum + (failed?.of ?? 0), 0),
  };
}

function summaryOf(cell: Cell, trials: readonly Trial[], { tracked, shown }: Reviewed): CellSummary {
  const count = (status: Trial["status"]) => trials.filter((trial) => trial.status === status).length;
  // Of what a hunt draws, some faults find nothing to hit, and some runs are too short to decide.
  const accounts = accountsOf(trials);
  const isUsed = (fault: string): boolean =>
    accounts?.uses.some(({ kind, name, count }) => kind !== "operation" && name === fault && count > 0) ===
    true;
  const isAsked = (fault: string): boolean =>
    !cell.explore && (!cell.hunt || (cell.plan.faults?.includes(fault) === true && !isUsed(fault)));
  const ineffective = ineffectiveFaults(trials, cell.plan).filter(isAsked);
  const undecided = trials.find(({ status }) => status === "unknown")?.summary?.split("\n", 1)[0];
  const isVacuous = ineffective.length > 0 && count("valid") === trials.length;
  const incomplete = whyIncomplete(trials) ?? (isVacuous ? whyScriptIsVacuous(trials, cell.plan) : undefined);
  const numbers = {
    valid: count("valid"),
    invalid: count("invalid"),
    unknown: count("unknown"),
    broken: count("broken"),
  };
  const isKnown = (trial: Trial): boolean => isTolerated(cell, trial, shown.get(keyOf(trial)));
  const state = (): CellState => {
    if (cell.impossible !== undefined) return "impossible";
    if (numbers.broken > 0) return "broken";
    if (trials.length === 0) return "not run";
    if (trials.some((trial) => trial.status === "invalid" && !isKnown(trial))) return "invalid";
    if (cell.hunt ? isMostlyUnknown(numbers.unknown, trials.length) : numbers.unknown > 0) return "unknown";
    if (ineffective.length > 0 || incomplete !== undefined) return "vacuous";
    return numbers.invalid > 0 ? "known" : "valid";
  };
  const retried = trials.flatMap(({ seed, retried: retry }) => (retry ? { seed, ...retry } : []));
  const variation =
    cell.scenario && variationIn(trials.find(({ status }) => status === "invalid")?.summary ?? "");
  return {
    id: cell.id,
    matrix: cell.matrix,
    state: state(),
    planned: Math.max(cell.seeds.length, trials.length),
    ...numbers,
    operations: trials.reduce((sum, { operations }) => sum + operations, 0),
    seconds: trials.reduce((sum, { seconds }) => sum + seconds, 0),
    ...((trials.length === 0 || trials.some(({ began }) => began !== undefined)) && {
      elapsed: trials.reduce((sum, { elapsed, began = elapsed }) => sum + elapsed - began, 0),
    }),
    ...(accounts && { accounts: withFindings(accounts, findersIn(trials, { tracked, shown })) }),
    ineffectiveFaults: ineffective,
    ...(incomplete !== undefined && { incomplete }),
    ...(cell.hunt && isTooShort(cell, trials) && { isTooShort: true }),
    ...(undecided && { undecided }),
    ...(retried.length > 0 && { retried }),
    ...(variation && { variation }),
    ...(cell.impossible !== undefined && { impossible: cell.impossible }),
  };
}

function byAnomaly(
  cells: readonly Cell[],
  trials: readonly Trial[],
  started: string,
  { tracked: reviewed, shown }: Reviewed,
): readonly SuiteFinding[] {
  // A trial counts once for each kind of anomaly, with its explanation of that kind.
  const failing = trials
    .filter(({ status }) => status === "invalid")
    .flatMap((trial) => failuresIn(trial).map((found) => ({ ...trial, ...found })));
  const bySignature = groupBy<(typeof failing)[number], string>(failing, signatureOf);
  return [...bySignature]
    .map(([signature, all]): SuiteFinding => {
      const { cell, seed, run, repeat, summary } = (all.find(({ run }) => run !== undefined) ??
        all[0]) as Trial;
      const where = new Set(all.map(({ cell }) => cell));
      const listing = new Set(cells.filter(({ known }) => known.includes(signature)).map(({ id }) => id));
      const behind = (trial: Trial): readonly TrackedFinding[] =>
        causesOf(signature, shown.get(keyOf(trial)));
      const tracked = new Map(
        all
          .flatMap(behind)
          .map((each) => shownAs(reviewed.find(({ id }) => each.sameAs && id === each.id) ?? each, reviewed))
          .map((each) => [each.id, each]),
      );
      const [oldest] = [...tracked.values()]
        .map(({ seen }) => seen)
        .sort((a, b) => (a.first < b.first ? -1 : 1));
      return {
        signature,
        summary,
        known: all.every((trial) => listing.has(trial.cell) || areAccepted(behind(trial))),
        tracked: [...tracked.values()].map(({ id, state, headline, seen, accepted, accept }) => ({
          ...{ id, state, headline, seen },
          ...(accepted !== undefined && { accepted }),
          ...(accept !== undefined && { accept }),
        })),
        trials: all.length,
        cells: [...where],
        example: { cell, seed, ...(run !== undefined && { run }), ...(repeat !== undefined && { repeat }) },
        failed: failedIn(all),
        since: oldest?.first ?? started,
        suites: oldest?.campaigns ?? 1,
      };
    })
    .sort((a, b) => Number(a.known) - Number(b.known) || b.trials - a.trials);
}

/** The strategy and the findings of each failing run of a hunt. */
function findersIn(
  trials: readonly Trial[],
  { tracked, shown }: Reviewed,
): Parameters<typeof withFindings>[1] {
  return trials.flatMap((trial) =>
    (trial.seen ?? []).map(({ strategy = trial.strategy, violations }) => {
      const all = shown.get(keyOf(trial)) ?? [];
      const own =
        trial.search === undefined ? all : violations.flatMap(({ signature }) => causesOf(signature, all));
      return [strategy, own.map((finding) => shownAs(finding, tracked))] as const;
    }),
  );
}

/** The trial's findings that have this signature. If none has it, the anomaly is a symptom of all of them. */
function causesOf(signature: string, findings: readonly TrackedFinding[] = []): readonly TrackedFinding[] {
  const own = findings.filter(({ patterns }) => patterns.some((each) => isNamed(each, signature)));
  return own.length > 0 ? own : findings;
}
