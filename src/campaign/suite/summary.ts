/** The summary of a suite by cell and by finding. */

import { groupBy } from "../../../core/history/group.ts";
import { ineffectiveFaults } from "../../../core/result.ts";
import type { Scope } from "../../../core/scope.ts";
import type { TrackedFinding } from "../../findings/finding.ts";
import { areAccepted } from "../../findings/review.ts";
import { isNamed, signatureOf } from "../../findings/violation.ts";
import { variationIn } from "../../scenarios/words.ts";
import type { Commit } from "../../store/commit.ts";
import { isMostlyUnknown } from "../hunt/summary.ts";
import type { CellFigures } from "./figures.ts";
import { type IsolationRow, isolationTable } from "./isolation-table.ts";
import { scopeOfSuite } from "./scope.ts";
import { type Cell, isSimulated, type Suite } from "./suite.ts";
import type { Tested } from "./tested.ts";
import type { Trend } from "./trend.ts";
import { failuresIn, keyOf, kindsOf, latest, type Trial } from "./trial.ts";

/** broken: an internal error. vacuous: a requested fault never took effect. The worst of a cell's trials counts. */
export type CellState =
  | "broken"
  | "invalid"
  | "known"
  | "unknown"
  | "vacuous"
  | "valid"
  | "not run"
  | "impossible";

/** A cell in one of these states makes its suite unknown. One that is impossible was declared optional, and does not. */
const INCONCLUSIVE: readonly CellState[] = ["unknown", "vacuous", "not run"];

export interface CellSummary {
  readonly id: string;
  readonly matrix: string;
  readonly state: CellState;
  readonly planned: number;
  readonly valid: number;
  readonly invalid: number;
  readonly unknown: number;
  readonly broken: number;
  readonly operations: number;
  readonly seconds: number;
  /** The requested faults that never took effect. */
  readonly toothless: readonly string[];
  /** For a scenario: how its first failing run differs from its file. */
  readonly variation?: string;
  /** Why this machine cannot run it. */
  readonly impossible?: string;
  /** What it has tested and measured. Missing in the summaries of earlier releases, and if it cannot run. */
  readonly tested?: Tested;
  readonly figures?: CellFigures;
  /** The path of the report of one of its runs: a failing run if one is stored, and otherwise its first. */
  readonly report?: string;
}

/** A view of the findings for programs: all trials that showed one kind of anomaly. */
export interface SuiteFinding {
  readonly signature: string;
  readonly summary: string;
  /** The suite lists it as known, or all of `tracked` are accepted. */
  readonly known: boolean;
  /** The bugs behind it. Missing in the summaries of earlier releases. */
  readonly tracked?: readonly Pick<
    TrackedFinding,
    "id" | "state" | "headline" | "seen" | "accepted" | "accept"
  >[];
  readonly trials: number;
  readonly cells: readonly string[];
  /** The first one that was kept, or else the first. */
  readonly example: Pick<Trial, "cell" | "seed" | "run" | "repeat">;
  /** Attempts at kept plans: how many failed, of how many. */
  readonly failed: { readonly times: number; readonly of: number };
  /** When the oldest of `tracked` was first seen, and by how many campaigns. */
  readonly since: string;
  readonly suites: number;
}

export interface SuiteSummary {
  readonly name: string;
  /** When the suite started, in ISO 8601. */
  readonly started: string;
  /** The Git commit that it tested: its `hash`, and `isDirty` if the tree had changes. Missing outside a repository. */
  readonly commit?: Commit;
  /** The project's files that Git ignores and that Faultline has not built. They may be older than the commit. */
  readonly unbuilt?: readonly string[];
  /**
   * Set if Faultline's own build was out of date with its source code, and says why. The suite's result then has no
   * `commit`, and is never valid.
   */
  readonly stale?: string;
  /**
   * Compares the measurements of this run of the suite with those of earlier runs. The field is missing if this run was
   * interrupted, is only one shard, or has `stale` set.
   */
  readonly trend?: Trend;
  /** The flags that changed the suite's plans, such as `--set nodes=5`. Missing in the summaries of earlier releases. */
  readonly overrides?: readonly string[];
  /** The time spent in milliseconds, without interruptions. */
  readonly elapsed: number;
  /** The worst of all cells; known findings do not count. */
  readonly state: "broken" | "invalid" | "unknown" | "valid";
  /** Missing in the summaries of earlier releases. */
  readonly scope?: Scope;
  /** True if a signal ended it. */
  readonly isInterrupted?: boolean;
  readonly planned: number;
  readonly done: number;
  readonly cells: readonly CellSummary[];
  /** The bugs, each with its history. Missing in the summaries of earlier releases. */
  readonly tracked?: readonly TrackedFinding[];
  /** The failing trials by anomaly. */
  readonly findings: readonly SuiteFinding[];
  /** The signatures of the findings that are gone. */
  readonly gone: readonly string[];
  readonly broken: readonly Pick<Trial, "cell" | "seed" | "summary" | "refused">[];
  /** The results of the cells with the workload `isolation`; missing if there are none. */
  readonly isolation?: readonly IsolationRow[];
}

export interface Reviewed {
  readonly tracked: readonly TrackedFinding[];
  /** By the key of a trial, the findings that it showed. */
  readonly shown: ReadonlyMap<string, readonly TrackedFinding[]>;
}

/** `recorded`: trials in the order in which they ended. */
export function summarize(
  suite: Suite,
  cells: readonly Cell[],
  recorded: readonly Trial[],
  started: string,
  { tracked, shown }: Reviewed = { tracked: [], shown: new Map() },
  isInterrupted = false,
): SuiteSummary {
  const trials = canonical(cells, recorded);
  const byCell = groupBy(trials, ({ cell }) => cell);
  const summaries = cells.map((cell) => summaryOf(cell, byCell.get(cell.id) ?? [], { tracked, shown }));
  const isolation = isolationTable(cells, trials);
  return {
    name: suite.name,
    started,
    elapsed: trials.reduce((most, { elapsed }) => Math.max(most, elapsed), 0),
    state: stateOf(summaries, isInterrupted),
    ...(isInterrupted && { isInterrupted }),
    scope: scopeOfSuite(summaries, byCell, isInterrupted),
    planned: summaries.reduce(
      (sum, { planned, impossible }) => sum + (impossible === undefined ? planned : 0),
      0,
    ),
    done: trials.length,
    cells: summaries,
    tracked,
    findings: byAnomaly(cells, trials, started, shown),
    gone: tracked.flatMap(({ state, signature }) => (state === "gone" ? signature : [])),
    broken: trials
      .filter(({ status }) => status === "broken")
      .map(({ cell, seed, summary, refused }) => ({ cell, seed, summary, ...(refused && { refused }) })),
    ...(isolation.length > 0 && { isolation }),
  };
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

/** The findings of a summary of any release. An anomaly that no review has seen is one without an id. */
export function findingsIn({ tracked = [], findings, started }: SuiteSummary): readonly TrackedFinding[] {
  const all = [...tracked];
  for (const { example, summary, since, suites, tracked: behind = [], ...rest } of findings) {
    const { run, repeat = "" } = example;
    const seen = { first: since, last: started, campaigns: suites, trials: rest.trials };
    const bare = { id: "", state: suites === 1 ? "new" : "ongoing", headline: summary, seen } as const;
    const stored = run && { stored: { directory: run, report: `${run}/report.html`, repeat } };
    const common = { needs: "", isProven: false, patterns: [], fails: !rest.known, ...rest, ...stored };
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
  const isAsked = (fault: string): boolean =>
    !cell.explore && (!cell.hunt || cell.plan.faults?.includes(fault) === true);
  const ineffective = ineffectiveFaults(trials, cell.plan).filter(isAsked);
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
    // A stored plan that still fails counts like a trial.
    if (tracked.some((each) => each.fails && !each.trials && each.cells?.includes(cell.id))) return "invalid";
    if (trials.length === 0) return "not run";
    if (trials.some((trial) => trial.status === "invalid" && !isKnown(trial))) return "invalid";
    if (cell.hunt ? isMostlyUnknown(numbers.unknown, trials.length) : numbers.unknown > 0) return "unknown";
    if (ineffective.length > 0) return "vacuous";
    if (tracked.some((each) => each.isUndecided && each.cells?.includes(cell.id))) return "unknown";
    return numbers.invalid > 0 ? "known" : "valid";
  };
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
    toothless: ineffective,
    ...(variation && { variation }),
    ...(cell.impossible !== undefined && { impossible: cell.impossible }),
  };
}

function stateOf(cells: readonly CellSummary[], isInterrupted: boolean): SuiteSummary["state"] {
  const has = (...states: readonly CellState[]) => cells.some(({ state }) => states.includes(state));
  if (has("broken")) return "broken";
  if (has("invalid")) return "invalid";
  return isInterrupted || has(...INCONCLUSIVE) || !has("valid", "known") ? "unknown" : "valid";
}

function byAnomaly(
  cells: readonly Cell[],
  trials: readonly Trial[],
  started: string,
  shown: Reviewed["shown"],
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
      const tracked = new Map(all.flatMap(behind).map((each) => [each.id, each]));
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

/** The trial's findings that have this signature. If none has it, the anomaly is a symptom of all of them. */
function causesOf(signature: string, findings: readonly TrackedFinding[] = []): readonly TrackedFinding[] {
  const own = findings.filter(({ patterns }) => patterns.some((each) => isNamed(each, signature)));
  return own.length > 0 ? own : findings;
}
