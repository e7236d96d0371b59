import { expect, it } from "vitest";
import { type Random, seededRandom } from "../../core/runtime/random.ts";
import { parseSuite } from "../campaign/suite/suite.ts";
import { comparison } from "../compare/comparison.ts";
import { summaryOfComparison } from "../compare/output.ts";
import { compareDrawn, type DrawnTrial } from "./testing/drawn.ts";

/** What a store does in one trial of a test. */
type Store = (random: Random, test: string) => Partial<DrawnTrial>;

const ONE_FURTHER_ROUND = 30;
const matrices = [{ name: "one" }, { name: "two" }];
const slower =
  (factor: number): Store =>
  (random) => ({
    figures: { latency: 5, ...(random.chance(0.7) && { failover: factor * (1 + random.below(80) / 100) }) },
  });
const usual = slower(1);
const LOST = { status: "invalid", failures: [{ checker: "set", anomaly: "lost", summary: "" }] } as const;
const losing =
  (one: number, two = one): Store =>
  (random, test) =>
    random.chance(test === "one" ? one : two) ? LOST : usual(random, test);
const inOne =
  (store: Store): Store =>
  (random, test) =>
    (test === "one" ? store : usual)(random, test);

async function answersOf(count: number, a: Store, b: Store, fields = {}, budget?: number) {
  const [suite, random] = [parseSuite({ name: "s", matrices, ...fields }, "test"), seededRandom(0)];
  const answers = [];
  for (let i = 0; i < count; i++) {
    const { compared, cpuSeconds } = await compareDrawn(
      suite,
      (side, test) => ({ ...{ a, b }[side](random, test), cpuSeconds: 0.2 }),
      budget,
    );
    const { label, headline } = summaryOfComparison(compared);
    answers.push({ text: `${label}: ${headline}`, cpuSeconds });
  }
  return answers;
}

it.each<[string, Store, Store, RegExp, object?]>([
  ["a harmless commit", usual, usual, /^not worse/],
  ["a slower failover", usual, slower(1.2), /^worse: .*failover time in "\w+" rises/],
  ["a slower failover in one test", usual, inOne(slower(1.3)), /^worse: .*failover time/],
  [
    "a slowdown within its limit",
    usual,
    slower(1.3),
    /^not worse: B is slower/,
    { maxSlowdown: { failover: 60 } },
  ],
  ["a failover that never ends", usual, () => ({ figures: { latency: 5 } }), /^cannot tell: No run of B has/],
  ["a new bug", usual, losing(0.1), /^worse: .*"set: lost" is new/],
  ["a rare bug that both have", losing(0.02), losing(0.02), /^not worse/],
  ["a new bug with the name of an old one", losing(0.5, 0), losing(0.5, 0.3), /^worse: .*set: lost/],
  ["a fixed bug", losing(0.5), usual, /^not worse/],
  [
    "a test that A cannot run",
    inOne(() => ({ status: "broken" })),
    usual,
    /^cannot tell: .*"one" could not be run in A/,
  ],
  ["a test that B never decides", usual, inOne(() => ({ status: "unknown" })), /^worse: .*one/],
])("gives the right answer for %s in nine of ten comparisons", async (_, a, b, right, fields) => {
  const wrong = (await answersOf(20, a, b, fields)).filter(({ text }) => !right.test(text));
  expect(wrong.slice(2)).toEqual([]);
});

it("cannot tell if the budget ends early, and spends a budget only on tests with untilBudget", async () => {
  expect(await answersOf(1, usual, usual, {}, 2)).toMatchObject([
    { text: expect.stringMatching(/^cannot tell/) },
  ]);
  const spent = async (untilBudget: boolean) =>
    (
      await answersOf(
        1,
        () => ({}),
        () => ({}),
        { matrices: [{ name: "one", untilBudget }] },
        400,
      )
    )[0]?.cpuSeconds;
  expect(await spent(false)).toBeLessThan(ONE_FURTHER_ROUND);
  expect(await spent(true)).toBeCloseTo(400, -2);
});

it("decides a small suite within a budget that allows only one round", async () => {
  const [[slow], [buggy]] = [
    await answersOf(1, usual, slower(3), {}, 25),
    await answersOf(1, usual, losing(0.3), {}, 25),
  ];
  expect([slow?.text, buggy?.text]).toEqual([
    expect.stringMatching(/^worse/),
    expect.stringMatching(/^worse/),
  ]);
});

it("measures a real cluster only with its own seeds, unless those leave a doubt", async () => {
  const real = { name: "real", base: { place: "processes" }, seeds: 2 };
  const suite = parseSuite({ name: "s", matrices: [{ name: "one" }, real] }, "test");
  const measuringRuns = async (latency: number) => {
    const { course } = await compareDrawn(suite, (side, test) => ({
      figures: { latency: side === "b" && test === "real" ? latency : 5 },
      cpuSeconds: 0.2,
    }));
    return course.done.b.flatMap(({ trials }) =>
      trials.filter((each) => each.cell === "real" && each.isMeasuring),
    ).length;
  };
  expect([await measuringRuns(5), await measuringRuns(15)]).toEqual([2, 10]);
});

async function headlineAfter(
  before: object[],
  after: object[],
  draw: (side: string, test: string) => object,
) {
  const [earlier, suite] = [before, after].map((matrices) => parseSuite({ name: "s", matrices }, "test"));
  const { course } = await compareDrawn(
    suite,
    (...at) => ({ ...draw(at[0], at[1]), cpuSeconds: 0.2 }),
    undefined,
    earlier,
  );
  const { sections, scope } = course.compare([]);
  const compared = comparison("suites", "a", "b", sections, scope);
  return summaryOfComparison({ ...compared, newFailingTests: course.newFailingTests([]) }).headline;
}

it.each([
  ["new", /failover time in "new" rises from 1(\.0+)? s to 3(\.0+)? s/],
  ["old", /failover time in "old" rises from 1(\.0+)? s to 3(\.0+)? s/],
])("tells a replaced test from the test that replaces it, if the %s test is slower", async (slow, words) => {
  const draw = (side, test) => ({ figures: { failover: side === "b" && test === slow ? 3 : 1 } });
  expect(await headlineAfter([{ name: "old" }], [{ name: "new", base: { rate: 6 } }], draw)).toMatch(words);
});

it("says in the headline that a new test fails on both sides", async () => {
  const draw = (_, test) => (test === "one" ? { figures: { latency: 5 } } : LOST);
  const [one, old, added] = [
    { name: "one" },
    { name: "old", base: { nodes: 7 } },
    { name: "added", base: { nodes: 1 } },
  ];
  expect(await headlineAfter([one, old], [one, old, added], draw)).toMatch(
    /not worse.* test "added" fails on both sides/,
  );
});

it("does not call a test unchecked that has only not been compared", async () => {
  const [before, after] = [10, 20].map((electionTicks) => {
    const renamed = { name: `ticks-${electionTicks}`, base: { raftkv: { electionTicks } } };
    return parseSuite({ name: "s", matrices: [renamed] }, "test");
  });
  const { compared } = await compareDrawn(after, () => ({ cpuSeconds: 0.2 }), 1, before);
  expect(compared.scope.notCompared.map(({ what }) => what)).toContain('a change in the test "ticks-20"');
});

it("names a test that never measures a metric which has a limit", async () => {
  const matrices = [{ name: "elects" }, { name: "never", base: { nodes: 1 } }];
  const suite = parseSuite({ name: "s", maxSlowdown: { failover: 20 }, matrices }, "test");
  const { compared } = await compareDrawn(suite, (_, test) => ({
    figures: { latency: 5, ...(test === "elects" && { failover: 1 }) },
    cpuSeconds: 0.2,
  }));
  expect(compared.scope.notCompared).toEqual([
    {
      what: 'the limit on the failover time in the test "never"',
      why: expect.stringMatching(/^none of \d+ runs has measured that metric$/),
      isRoutine: true,
    },
  ]);
});
