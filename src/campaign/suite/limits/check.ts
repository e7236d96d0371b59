/** Makes the measuring runs of a night, and checks each limit on each test that can measure it. */
import { unlessDiskFull } from "../../../../cluster/full-disk.ts";
import { asTask } from "../../../../core/runner/tasks.ts";
import { SEEDS_FOR_RARE_EVENTS } from "../../../decide/test.ts";
import { isInterrupted } from "../../../findings/session.ts";
import { openReference, type ReferenceCheckout } from "../commits/reference.ts";
import type { SuiteDirectory } from "../directory.ts";
import { isMeasured } from "../readings.ts";
import type { SuiteSession } from "../session.ts";
import { type Cell, isSimulated } from "../suite.ts";
import type { Trial } from "../trial.ts";
import { limitsOn, namedReference } from "./declared.ts";
import { playSeeds, raceTests, Unavailable, USUAL_SECONDS } from "./race.ts";
import { savingStep } from "./renewal.ts";
import { type Check, type CheckedLimits, resultsOf } from "./results.ts";
import { recordedIn, saveFigures } from "./stored-figures.ts";
import { type NightContest, type RunCells, Tonight } from "./tonight.ts";

export interface FurtherRuns {
  readonly runCells: RunCells;
  /** The budget of the night, in seconds. */
  readonly budget?: number | undefined;
}

export interface MeasuredNight extends CheckedLimits {
  /** The measuring runs of tonight's code. */
  readonly measuring: readonly Trial[];
  /** The measuring runs that have shown a new violation. They are recorded, and count as trials of the night. */
  readonly failures: readonly Trial[];
}

/** A budget adds this `share` of its time for measuring runs, and at `least` so many seconds. */
const ON_TOP = { share: 0.25, least: 300 };
/** The first seed of the second half of a file of figures. No first half reaches it. */
const SECOND_HALF = 1_000;
/** The fewest seeds of each half. In the simulator, both halves together need no room for rare events. */
const LEAST_HALF = { simulated: SEEDS_FOR_RARE_EVENTS / 2, real: 5 };

/** `trials` are the night's own. */
export async function checkLimits(
  night: SuiteDirectory,
  cells: readonly Cell[],
  trials: readonly Trial[],
  session: SuiteSession,
  { runCells, budget }: FurtherRuns,
): Promise<MeasuredNight> {
  const seconds = budget === undefined ? USUAL_SECONDS : Math.max(ON_TOP.least, ON_TOP.share * budget);
  const tonight = new Tonight(night, trials, session, runCells);
  const ran = new Set(trials.flatMap(({ cell, status }) => (status === "broken" ? [] : cell)));
  // One side of a comparison is itself a part of the measuring.
  const tests = cells.filter((cell) => isMeasured(cell) && ran.has(cell.id) && !session.storesNoPass);
  const contestOf = (cell: Cell): NightContest => ({
    cell,
    margins: new Map(limitsOn(cell, night.suite).map(({ metric, percent }) => [metric.name, percent])),
    a: { runs: [] },
    b: { runs: [] },
    failure: tonight.conflictOf(cell),
  });
  const contests = tests.map(contestOf);
  if (session.saveReference === undefined) {
    // One more run of each real cluster would double the time of a small suite, so its own runs give its trend.
    // So do those of a test that has only failed, since a further run would only fail too.
    const passing = new Set(trials.filter(({ status }) => status === "valid").map(({ cell }) => cell));
    const batches = contests
      .filter(
        ({ cell, margins, failure }) =>
          margins.size === 0 && !failure && isSimulated(cell) && passing.has(cell.id),
      )
      .map((contest) => ({ contest, first: 0, seeds: 1 }));
    await asTask("measuring the trends", () => tonight.play("b", batches, seconds));
  } else {
    await asTask("measuring the figures of the reference", () => measureForFile(contests, tonight, seconds));
    if (!isInterrupted(session))
      saveFigures(session.saveReference, night, tests, (cell) => tonight.measurementsOf(cell));
  }
  const checkouts = new Map<string, ReferenceCheckout>();
  const checks = contests
    .filter(({ margins }) => margins.size > 0)
    .map((contest): Check => {
      try {
        return contest.failure ? contest : withReference(contest, night, tonight, checkouts, session);
      } catch (failure) {
        if (!(failure instanceof Unavailable)) throw failure;
        return { ...contest, failure };
      }
    });
  const raced = await asTask("checking the limits", () => raceTests(checks, tonight, seconds)).finally(
    async () => {
      for (const checkout of checkouts.values()) await checkout.close();
    },
  );
  const { trials: measuring, failures } = tonight;
  for (const trial of failures) unlessDiskFull(() => night.record(trial));
  const untried = cells.filter(({ id, impossible }) => impossible === undefined && !ran.has(id));
  return { ...resultsOf(checks, raced, untried, night, tonight), measuring, failures };
}

/** A file cannot get further seeds later. So it gets two sets of seeds, which are large enough to keep the limits against each other. */
async function measureForFile(
  contests: readonly NightContest[],
  tonight: Tonight,
  seconds: number,
): Promise<void> {
  const halves = contests.map((each) => ({ ...each, a: { runs: [], first: SECOND_HALF }, b: { runs: [] } }));
  const began = Date.now();
  await playSeeds(
    halves,
    ({ cell }) => (isSimulated(cell) ? LEAST_HALF.simulated : LEAST_HALF.real),
    tonight,
    seconds,
  );
  await raceTests(halves, tonight, seconds - (Date.now() - began) / 1_000);
}

/** `checkouts` are those that are open, by their revisions. Throws Unavailable. */
function withReference(
  contest: NightContest,
  night: SuiteDirectory,
  tonight: Tonight,
  checkouts: Map<string, ReferenceCheckout>,
  session: SuiteSession,
): Check {
  const { cell } = contest;
  const { value, file } = namedReference(cell, night.suite, night.origin) ?? {};
  if (value === undefined || file !== undefined) {
    const path = file ?? session.saveReference;
    if (path === undefined) throw new Unavailable("the suite names no reference");
    const { night: name, runs } = recordedIn(path, contest, night);
    // The runs that tonight has made for a file need not be made again.
    const own = tonight.measurementsOf(cell);
    const reference = { kind: "file", night: name, file: path } as const;
    return { ...contest, a: { runs: [...runs], isRecorded: true }, b: { runs: own }, reference };
  }
  const { code, isBuilt, shared } = tonight.evidenceOf(cell);
  const foreign = code.find((each) => !each.isDependency && !isBuilt(each));
  const unsaid =
    cell.plan.place === "attached"
      ? "what an attached cluster runs"
      : foreign && `which code the ${foreign.kind} ${foreign.name} has`;
  if (unsaid)
    throw new Unavailable(`the reference is a commit, and no commit says ${unsaid}`, savingStep(cell, night));
  const checkout = checkouts.getOrInsertComputed(value, () => openReference(value, night, session));
  const { doubt } = checkout.testOf(cell.id);
  if (doubt !== undefined) throw new Unavailable(doubt);
  const reference = {
    kind: "commit",
    night: checkout.name,
    ...(shared.length > 0 && { outside: shared }),
  } as const;
  return { ...contest, checkout, reference };
}
