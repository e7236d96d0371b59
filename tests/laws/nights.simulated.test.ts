/** The law: a known bug keeps the night red until it is fixed or accepted. So does a slowdown beyond the suite's limit. */
import { existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import fc from "fast-check";
import { expect, it } from "vitest";
import type { SuiteOutcome } from "../../src/campaign/suite/conclusion.ts";
import { accept } from "../../src/findings/accept.ts";
import { ACCEPTED } from "../../src/findings/accepted.ts";
import { cases } from "./testing/cases.ts";
import { type Expected, KnownBug } from "./testing/known-bug.ts";
import { type Course, expectVerdict, NightlyProject } from "./testing/nightly-project.ts";
import type { ToyBehaviour } from "./testing/toy-store.ts";

const weighted = <T extends string>(weights: Partial<Record<T, number>>): fc.Arbitrary<T> =>
  fc.constantFrom(...Object.entries<number>(weights).flatMap(([value, weight]) => Array(weight).fill(value)));
const oneIn = (count: number): fc.Arbitrary<boolean> => fc.nat(count - 1).map((n) => n === count - 1);
const exactly = <T>(length: number, each: fc.Arbitrary<T>) =>
  fc.array(each, { minLength: length, maxLength: length });
/** Shrinking would replay hundreds of nights, so a failure names its day instead. */
const DRAWING = { unbiased: true, endOnFailure: true };

const COURSE = weighted<Course>({
  whole: 8,
  sharded: 1,
  starved: 1,
  interrupted: 2,
  resumed: 1,
  killed: 2,
  "resumed and killed": 1,
});
const SIGNATURES = { counter: "counter: value above the bounds", set: "set: unexpected element" };
const TRAITS = fc.record({
  isRare: oneIn(3).map((isCommon) => !isCommon),
  isReal: oneIn(4),
  hasOptions: oneIn(2),
});
const CHANGE = weighted({
  none: 4,
  "fix or break": 6,
  accept: 4,
  rename: 1,
  "remove or restore": 2,
  "list or unlist": 1,
});
const DAY = fc.record({
  changes: fc.tuple(CHANGE, CHANGE),
  incident: weighted({
    none: 8,
    loss: 3,
    withdrawal: 1,
    experiment: 1,
    "damaged night": 1,
    "damaged record": 1,
  }),
  course: COURSE,
  isUnlucky: oneIn(4).map((isLucky) => !isLucky),
});
/** The option with which an experiment hides every bug. */
const HIDING = { "disk.syncMs": 7 };

function matrixOf({ name, workload, traits, isListedAsKnown }: KnownBug) {
  const base = {
    workload,
    place: traits.isReal ? "processes" : "simulated",
    ...(traits.hasOptions && { "network.latencyMs": 2 }),
  };
  // The anomaly of the other test excuses nothing here.
  const known = Object.entries(SIGNATURES).flatMap(([its, signature]) =>
    its !== workload || isListedAsKnown ? signature : [],
  );
  return { name, base, known, seeds: 2, reruns: 0 };
}

function expectFinding({ tracked }: SuiteOutcome, bug: KnownBug, expected: Expected | undefined): void {
  const own = tracked.filter(
    ({ signature, state }) => signature === SIGNATURES[bug.workload] && (expected || state !== "gone"),
  );
  bug.id ??= own[0]?.id;
  expect(
    own.map(({ id, state, fails, isUndecided, appeared }) => ({
      id,
      presence: state === "new" || state === "ongoing" ? "there" : state,
      effect: fails ? "invalid" : isUndecided ? "unknown" : "valid",
      commits: appeared && [appeared.after?.hash, appeared.at.hash],
    })),
    bug.workload,
  ).toEqual(expected ? [{ id: bug.id, ...expected }] : []);
}

async function eachDay<Day>(
  days: readonly Day[],
  live: (day: Day, number: number) => Promise<void>,
): Promise<void> {
  for (const [i, day] of days.entries())
    await live(day, i + 1).catch((cause: unknown) => {
      throw new Error(`on day ${i + 1}: ${JSON.stringify(day)}`, { cause });
    });
}

it("a known bug keeps the night red until it is fixed or accepted", async () => {
  const lost = fc.constantFrom("nights", "records");
  const law = fc.asyncProperty(TRAITS, TRAITS, lost, exactly(10, DAY), (ofCounter, ofSet, loses, days) => {
    const bugs = [new KnownBug("counter", ofCounter), new KnownBug("set", ofSet)];
    // A night that is red for one bug could not show that the other is overlooked.
    bugs[1].isInCode = false;
    const behaviourIn = ({ workload, seed, disk }) => {
      const { isInCode, traits } = bugs.find((bug) => bug.workload === workload);
      const isUnlucky = seed < 100_000 && seed % 1_000 < 2;
      return {
        isWrong: isInCode && (isUnlucky || !traits.isRare) && disk.syncMs !== HIDING["disk.syncMs"],
      };
    };
    return NightlyProject.open(behaviourIn, async (project) => {
      /** Undefined after a kill, when the user has not seen the findings, and only the night's trials have them. */
      let last: SuiteOutcome | undefined;
      await eachDay(days, async ({ changes, incident, course: drawn, isUnlucky: mayFind }, number) => {
        for (const [i, bug] of bugs.entries()) {
          const change = changes[i];
          if (
            change === "fix or break" ||
            (change === "none" && bug.acceptance === "lapsed" && !bug.isInCode)
          )
            bug.isInCode = !bug.isInCode;
          if (change === "list or unlist") bug.isListedAsKnown = !bug.isListedAsKnown;
          if (change === "rename")
            Object.assign(bug, { name: `${bug.workload}-${number}`, lastTested: undefined });
          if (change === "remove or restore")
            bug.isInSuite = !(bug.isOpen && bugs.every((each) => each.isInSuite));
          if (change === "accept" && bug.isOpen && last && existsSync(`store/findings/${bug.id}.json`)) {
            accept([bug.id], "to be fixed later", "store");
            bug.acceptance = "in force";
          }
        }
        const tests = bugs.filter(({ isInSuite }) => isInSuite);
        project.write({ matrices: tests.map(matrixOf) });
        // New seeds mostly miss a rare bug that is known, so that only the memory can keep the night red.
        const isUnlucky = mayFind && tests.some(({ isInCode, isOpen }) => isInCode && !isOpen);
        const [commit, first] = [project.commit(), 1_000 * number + (isUnlucky ? 0 : 500)];

        if (last && incident === "withdrawal") {
          rmSync(ACCEPTED, { force: true });
          for (const bug of bugs) bug.acceptance = "none";
        } else if (last && incident === "loss" && loses === "nights") {
          project.prune();
          for (const bug of bugs) bug.lastTested = undefined;
        } else if (last && incident === "loss") rmSync("store/findings", { recursive: true, force: true });
        else if (last && incident === "experiment") await project.night("whole", { first, settings: HIDING });
        else if (last && incident.startsWith("damaged")) {
          const ofNight = join(last.directory, last.isInterrupted ? "interrupted.json" : "summary.json");
          const ofRecord = bugs.map(({ id }) => `store/findings/${id}.json`).find(existsSync);
          await project.expectDamageToBlock((incident === "damaged record" && ofRecord) || ofNight, {
            first,
          });
        }

        // A merge starts no real cluster, so it would need many nights to decide about such a finding.
        const course =
          drawn === "sharded" && bugs.some(({ isOpen, traits }) => isOpen && traits.isReal) ? "whole" : drawn;
        const night = {
          ...{ commit, isUnlucky, hasSimulatedTest: tests.some(({ traits }) => !traits.isReal) },
          hasTrials: course !== "starved",
          isFinished: course !== "interrupted" && !course.endsWith("killed"),
        };
        if (course === "resumed and killed")
          for (const bug of bugs) bug.after({ ...night, hasTrials: false, isFinished: true });
        const expected = bugs.map((bug) => bug.after(night));
        last = await project.night(course, { first });
        if (last === undefined) return;
        for (const [i, bug] of bugs.entries()) expectFinding(last, bug, expected[i]);
        const effects = expected.map((each) => each?.effect);
        const isUnknown = effects.includes("unknown") || !night.hasTrials || !night.isFinished;
        expectVerdict(last, effects.includes("invalid") ? "invalid" : isUnknown ? "unknown" : "valid");
        expect([last.commit?.hash, last.unreadable ?? []]).toEqual([commit, []]);
      });
    });
  });
  await fc.assert(law, { ...DRAWING, numRuns: cases({ quick: 6, long: 24 }) });
});

it.each<Course>(["whole", "sharded", "interrupted", "resumed", "killed", "resumed and killed"])(
  "a rare bug of a night that was %s also fails the next night",
  (course) =>
    NightlyProject.open(
      ({ seed }) => ({ isWrong: seed === 1_000 }),
      async (project) => {
        project.write({ matrices: [{ name: "m", seeds: 2, reruns: 0 }] });
        await project.night(course, { first: 1_000 });
        expectVerdict(await project.night("whole", { first: 2_000 }), "invalid");
      },
    ),
);

it.each<[past: string[], verdict: "valid" | "unknown"]>([
  [[], "unknown"],
  [["found"], "unknown"],
  [["found", "fixed"], "unknown"],
  [["found", "accepted", "fixed"], "unknown"],
  [["found", "accepted", "left in"], "valid"],
])("a fix that swaps a bug for one with the past %j leaves the night %s", async (past, verdict) => {
  let behaviourAt: (seed: number) => ToyBehaviour;
  await NightlyProject.open(
    ({ seed }) => behaviourAt(seed),
    async (project) => {
      project.write({ matrices: [{ name: "m", base: { workload: "set" }, seeds: 1, reruns: 0 }] });
      const night = (first: number, code: typeof behaviourAt): Promise<SuiteOutcome> => {
        behaviourAt = code;
        return project.night("whole", { first });
      };
      if (past.includes("found")) {
        const { tracked } = await night(1_000, () => ({ isForgetful: true }));
        if (past.includes("accepted")) accept([tracked[0].id], "to be fixed later", "store");
      }
      if (past.includes("fixed")) expectVerdict(await night(2_000, () => ({})), "valid");
      const isOpen = !past.includes("fixed");
      const before = await night(3_000, (seed) => ({
        isWrong: seed !== 1_000,
        isForgetful: isOpen && seed === 1_000,
      }));
      expectVerdict(before, "invalid");
      // The trials miss the other bug. It shows in one of the runs that test the fix.
      const seeds = past.includes("left in") ? [1_000, 3_000] : [3_000];
      expectVerdict(await night(4_000, (seed) => ({ isForgetful: seeds.includes(seed) })), verdict);
    },
  );
});

/** One step of this factor stays within the limit, and two steps exceed it. */
const [STEP, LIMIT] = [1.16, 25];
const TIMED_DAY = fc.record({
  steps: fc.constantFrom(0, 1, 1, 1, 2, -1, -2),
  hasCommit: fc.boolean(),
  incident: weighted({ none: 6, rename: 1, accept: 2, damage: 1 }),
  course: weighted<Course>({ whole: 8, sharded: 1, starved: 1, interrupted: 1, killed: 1 }),
});

it.each(["all nights", "the last night"])(
  "a slowdown keeps the night red until it is fixed or accepted, in a store with %s",
  async (kept) => {
    const law = fc.asyncProperty(exactly(12, TIMED_DAY), (days) => {
      let slowness = 0;
      return NightlyProject.open(
        () => ({ ms: 150 * STEP ** slowness }),
        async (project) => {
          let [name, baseline, commit] = ["load", Infinity, project.commit()];
          let compareSince: string | undefined;
          let last:
            | { readonly directory: string; readonly advice?: string; readonly slowness: number }
            | undefined;
          const comparable: string[] = [];
          const measured = new Map<string, { readonly commit: string; readonly slowness: number }>();
          await eachDay(days, async ({ steps, hasCommit, incident, course }, number) => {
            slowness = Math.max(-4, Math.min(6, slowness + steps));
            if (hasCommit) commit = project.commit();
            if (incident === "rename") name = `load-${number}`;
            if (kept === "the last night" && last) project.prune(last.directory);
            if (incident === "accept" && last?.advice)
              [compareSince, baseline] = [last.advice, last.slowness];
            const matrices = [{ name, seeds: 9, base: { duration: 3, rate: 6 } }];
            project.write({ maxSlowdown: { latency: LIMIT }, compareSince, matrices });
            const first = 1_000 * number;
            if (incident === "damage" && last)
              await project.expectDamageToBlock(
                join(last.directory, hasCommit ? "baselines.json" : "readings.json"),
                { first },
              );

            const outcome = await project.night(course, { first });
            if (outcome === undefined) return;
            const isMeasured = course === "whole" || course === "sharded";
            if (isMeasured) baseline = Math.min(baseline, slowness);
            const printed = expectVerdict(
              outcome,
              !isMeasured ? "unknown" : slowness - baseline > 1 ? "invalid" : "valid",
            );
            if (isMeasured && kept === "all nights") {
              expect(outcome.trend.nights).toBe(
                comparable.filter((each) => each >= (compareSince ?? "")).length,
              );
              comparable.push(outcome.started);
            }
            if (course !== "interrupted")
              last = {
                directory: outcome.directory,
                advice: /compareSince:\s(\S+)/.exec(printed)?.[1],
                slowness,
              };
            measured.set(outcome.started, { commit, slowness });
            if (outcome.state === "invalid") expect(last.advice).toBe(outcome.started);
            for (const { between } of outcome.trend?.slowdowns ?? []) {
              const [fast, slow] = between.map(({ started }) => measured.get(started));
              expect(between.map((night) => night.commit.hash)).toEqual([fast.commit, slow.commit]);
              expect(slow.slowness).toBeGreaterThan(fast.slowness);
            }
          });
        },
      );
    });
    await fc.assert(law, { ...DRAWING, numRuns: cases({ quick: 1, long: 4 }) });
  },
);
