/** Gives the failing trials of a suite to the review of findings, which also tests those of its earlier nights again. */

import { join } from "node:path";
import { split } from "shlex";
import { groupBy } from "../../../core/history/group.ts";
import { type PlanInput, parse } from "../../../core/plan.ts";
import { ineffectiveFaults } from "../../../core/result.ts";
import type { Html } from "../../../reports/html/html.ts";
import type { TrackedFinding } from "../../findings/finding.ts";
import { isSubset } from "../../findings/pattern.ts";
import type { FindingRecord } from "../../findings/records.ts";
import { hasSettingsOf, reviewFindings, type Scope } from "../../findings/review.ts";
import { settingsOf } from "../../findings/settings.ts";
import { Sightings } from "../../findings/sightings.ts";
import { isNamed, signatureOf } from "../../findings/violation.ts";
import { systemOf } from "../../registry.ts";
import { bestEffort } from "../../run/best-effort.ts";
import type { Session } from "../../run/session.ts";
import { hasOwnTimings } from "../../scenarios/scenario.ts";
import type { Commit } from "../../store/commit.ts";
import type { SuiteDirectory } from "./directory.ts";
import { type Cell, cellsOf, isSimulated } from "./suite.ts";
import { failedIn, findingsIn, isTolerated, type Reviewed, type SuiteSummary } from "./summary.ts";
import { failuresIn, keyOf, type Trial } from "./trial.ts";

/** A cell with its plan as the user wrote it. */
type Written = Cell & { readonly given: PlanInput };

/** The earlier runs of a suite, newest first. */
export interface Past {
  /** Those with tonight's overrides. */
  readonly nights: readonly SuiteSummary[];
  /** Those of the suite's main series, if tonight is an experiment beside it. */
  readonly mainNights: readonly SuiteSummary[];
}

export async function reviewSuite(
  { suite, started, path, commit, stale, origin, overrides = [] }: SuiteDirectory,
  cells: readonly Cell[],
  trials: readonly Trial[],
  { nights, mainNights, ...scope }: Pick<Scope, "accepted" | "isWhole"> & Past,
  session: Session,
): Promise<Reviewed & { readonly pictures: ReadonlyMap<string, Html> }> {
  const written = new Map(cellsOf(suite, () => {}).map(({ id, plan }) => [id, plan]));
  const possible = cells.flatMap((cell) =>
    cell.impossible ? [] : { ...cell, given: written.get(cell.id) ?? {} },
  );
  const testedBy = ({ plan }: Cell) => ({
    system: systemOf(plan, session.project).name,
    place: plan.place ?? "simulated",
  });
  const [lastSeen, lastInMain] = [lastIn(nights), lastIn(mainNights)];
  const open: Lookup = (finding) => unlessGone(lastSeen(finding));
  const isBorrowed = (record: FindingRecord): boolean => lastInMain(record) !== undefined;
  const decided = new Set(
    trials.flatMap(({ cell, status }) => (status === "valid" || status === "invalid" ? cell : [])),
  );
  const tracked: TrackedFinding[] = [];
  const shown = new Map<string, readonly TrackedFinding[]>();
  const pictures = new Map<string, Html>();
  for (const part of groupBy(possible, (cell) => JSON.stringify(testedBy(cell))).values())
    await bestEffort("the findings", async () => {
      const byId = new Map(part.map((cell) => [cell.id, cell]));
      const cellOf = (trial: Trial): Written => byId.get(trial.cell) as Written;
      const failing = trials.filter(({ cell, status }) => status === "invalid" && byId.has(cell));
      const homes = new Map<string, Cell>();
      const retest: Scope["retest"] = (record) => {
        const isAccepted = scope.isWhole && scope.accepted.some(({ id }) => id === record.id);
        const last = open(record);
        const home =
          last || (isAccepted && !isBorrowed(record)) ? homeOf(record, last?.cells, part) : undefined;
        const isLeftOut = cells.some(({ id, impossible }) => impossible && last?.cells?.includes(id));
        const homeless = isLeftOut
          ? "the test that found it cannot run here"
          : "no test of the suite has its settings any more";
        if (home === undefined) return last && homeless;
        homes.set(record.id, home);
        const isOwn = last?.cells?.includes(home.id) || hasSettingsOf(record, home.given);
        const doubt = !isOwn
          ? homeless
          : !decided.has(home.id)
            ? "the test that found it has no verdict"
            : unlessGone(lastInMain(record)) && !hasSettingsOf(record, home.given)
              ? "flags have changed the settings with which it was found"
              : undefined;
        const passes = passesIn(home, trials).length;
        const unsure = stale === undefined ? last && doubt : "the build was stale";
        return { given: home.given, counts: true, doubt: unsure, passes };
      };
      const covers: Scope["covers"] = ({ id, plans: [plan] }) => {
        const home = homes.get(id);
        const isWhole = home?.explore === true && home.plan.faults === undefined;
        return isWhole && plan?.exploredCase !== undefined && passesIn(home, trials).length > 0;
      };
      const rateOf: Scope["rateOf"] = (numbers) => {
        const own = numbers.flatMap((i) => failing[i] ?? []);
        const { times, of } = failedIn(own);
        const home = own[0] && cellOf(own[0]);
        const passes = home === undefined ? 0 : passesIn(home, trials).length;
        const isReal = home !== undefined && !isSimulated(home) && of > 0;
        return { failed: isReal ? times : own.length, runs: (isReal ? of : own.length) + passes };
      };
      const lengthOf: Scope["lengthOf"] = (i) => {
        // A trial that explores is a round of many cases.
        const own = trials.filter(({ cell }) => cell === failing[i]?.cell);
        return {
          cases: own.reduce((sum, { runs = 0 }) => sum + runs, 0),
          trials: own.filter(({ runs }) => runs === undefined).length,
        };
      };
      const set = overrides
        .map((flag) => split(flag))
        .flatMap(([flag, value = ""]) => (flag === "--set" ? value : []));
      const suiteOf: Scope["suiteOf"] = (i) =>
        origin === undefined ? undefined : { file: origin, cell: failing[i]?.cell ?? "", set };
      const keepsTimings: Scope["keepsTimings"] = (i) => {
        const { scenario, plan } = cellOf(failing[i] as Trial);
        return scenario !== undefined && hasOwnTimings(scenario, plan);
      };
      const tested = { ...scope, ...testedBy(part[0] as Cell), given: {}, started, shrinks: scope.isWhole };
      const review = await reviewFindings(
        sightingsIn(failing, part, path, session).all,
        {
          ...tested,
          retest,
          covers,
          rateOf,
          lengthOf,
          suiteOf,
          keepsTimings,
          isBorrowed,
          seenBefore: (finding) => open(finding)?.seen,
        },
        session,
      );
      for (const [id, picture] of review.pictures) pictures.set(id, picture);
      for (const [i, trial] of failing.entries()) shown.set(keyOf(trial), review.shownBy.get(i) ?? []);
      for (const { plan: _, ...finding } of review.findings) {
        const own = failing.filter((trial) => shown.get(keyOf(trial))?.some(({ id }) => id === finding.id));
        const known = own.every((trial) =>
          isTolerated(cellOf(trial), trial, shown.get(keyOf(trial)), finding.id),
        );
        const failed = !part.every(isSimulated) && { failed: failedIn(own) };
        tracked.push(inCells({ ...finding, ...failed }, own.map(cellOf), known));
      }
      for (const finding of review.earlier) {
        const home = homes.get(finding.id);
        const known = home?.known.some((name) => isNamed(finding, name)) === true;
        // A cell that was only borrowed must not count as its own on the next night.
        const before = finding.state === "unconfirmed" ? open(finding)?.cells : undefined;
        const own = known ? { ...finding, isUndecided: false } : finding;
        tracked.push(before ? { ...own, cells: before } : inCells(own, home ? [home] : [], known));
      }
    });
  const dated = tracked.map((finding) => {
    const isFirst = finding.seen.first === started;
    const appeared = isFirst ? commit && appearance(finding, commit, nights) : open(finding)?.appeared;
    return appeared ? { ...finding, appeared } : finding;
  });
  return { tracked: dated, shown, pictures };
}

/** The valid trials of a cell in which all its faults took effect. */
function passesIn({ id, plan, hunt, explore }: Cell, trials: readonly Trial[]): readonly Trial[] {
  const isWhole = (trial: Trial): boolean => hunt || explore || ineffectiveFaults([trial], plan).length === 0;
  return trials.filter((trial) => trial.cell === id && trial.status === "valid" && isWhole(trial));
}

type Lookup = (finding: Pick<TrackedFinding, "id" | "patterns">) => TrackedFinding | undefined;

/** What these nights last said of a finding. */
function lastIn(nights: readonly SuiteSummary[]): Lookup {
  // The first releases gave findings no ids, and knew them only from one night to the next.
  const past = nights.flatMap((night, i) => findingsIn(night).filter(({ id }) => id !== "" || i === 0));
  return ({ id, patterns }) =>
    past.find((each) => (each.id ? each.id === id : patterns.some((its) => isNamed(its, each.signature))));
}

function unlessGone(finding: TrackedFinding | undefined): TrackedFinding | undefined {
  return finding?.state === "gone" ? undefined : finding;
}

/** Of a finding that begins tonight. A night that ran none of its cells says nothing about it. */
function appearance(
  { cells }: TrackedFinding,
  at: Commit,
  nights: readonly SuiteSummary[],
): TrackedFinding["appeared"] {
  const after = nights.find((night) =>
    night.cells.some(({ id, valid, invalid }) => cells?.includes(id) && valid + invalid > 0),
  )?.commit;
  return { ...(after && { after }), at };
}

function inCells(finding: TrackedFinding, where: readonly Cell[], known: boolean): TrackedFinding {
  const { accept: _, ...tolerated } = finding;
  const cells = [...new Set(where.map(({ id }) => id))];
  return known && finding.fails ? { ...tolerated, cells, known, fails: false } : { ...finding, cells };
}

/**
 * The cell whose settings a stored plan is run with: one that has shown the finding, or has its settings, or has those
 * and more.
 */
export function homeOf(
  record: FindingRecord,
  before: readonly string[] | undefined,
  cells: readonly Written[],
): Written | undefined {
  const {
    plans: [stored],
    patterns,
  } = record;
  const fitting = cells
    .filter(({ plan: { workload } }) => !workload || !stored || workload === stored.workload)
    .sort((a, b) => settingsOf(a.given).length - settingsOf(b.given).length);
  return (
    fitting.find(({ id }) => before?.includes(id)) ??
    fitting.find(({ given }) => hasSettingsOf(record, given)) ??
    fitting.find(({ given }) => patterns.some(({ settings }) => isSubset(settings, settingsOf(given))))
  );
}

function sightingsIn(
  failing: readonly Trial[],
  cells: readonly Written[],
  path: string,
  { gate }: Session,
): Sightings {
  const sightings = new Sightings();
  for (const [id, own] of groupBy([...failing.entries()], ([, { cell }]) => cell)) {
    const { plan: fixed, given } = cells.find((cell) => cell.id === id) as Written;
    const drawn = gate.allowing(Object.entries(fixed)).schema(path);
    for (const [i, trial] of own) {
      // The first releases recorded only failures.
      const violations = failuresIn(trial).map(({ summary, ...failure }) => ({
        signature: signatureOf(failure),
        failure,
        summary,
      }));
      const { seed, run, repeat = "", seen = [{ violations, plan: undefined }] } = trial;
      for (const each of seen) {
        const own = each.plan ?? trial.plan;
        const plan = own ? { ...parse(drawn, own, path), place: fixed.place } : { ...fixed, seed };
        // A rerun on a real cluster is named only by a failure that the trial's own run lacks.
        const later = failuresIn(trial).find(
          (its) => its.run && each.violations.some((one) => isNamed(one, signatureOf(its))),
        );
        const directory = each === seen[0] ? run : later?.run;
        const stored =
          directory === undefined ? undefined : { directory, report: join(directory, "report.html"), repeat };
        sightings.add(i, plan.workload ?? "", plan, { ...each, given, stored });
      }
    }
  }
  return sightings;
}
