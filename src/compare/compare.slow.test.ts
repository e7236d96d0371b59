import { beforeAll, describe, expect, it } from "vitest";
import type { PlanInput } from "../../core/plan.ts";
import type { FinishedRun } from "../../core/result/finished-run.ts";
import { run } from "../../core/runner/run.ts";
import { systemTest } from "../../core/testing/thorough.ts";
import { parsePlan } from "../../systems/plan.ts";
import { renderPage } from "../campaign/output/page.ts";
import type { CellSummary, SuiteFinding, SuiteSummary } from "../campaign/suite/summary.ts";
import type { Measurement } from "../decide/measurement.ts";
import { race } from "../decide/race.ts";
import { assemble } from "../run/assemble.ts";
import { type Comparison, comparison, type Difference, rowsIn, scopeOfBoth } from "./comparison.ts";
import { withFindings } from "./findings.ts";
import { headlineOf } from "./headline.ts";
import { pageOfComparison, summaryOfComparison } from "./output.ts";
import { compareRuns, scopeOfRuns } from "./runs.ts";
import { questionsOf } from "./suite-figures.ts";
import { compareSuites } from "./suites.ts";

async function finished(input: PlanInput): Promise<FinishedRun> {
  const plan = parsePlan({ duration: 20, faultInterval: 5, nodes: 3, ...input });
  const { history, trace, messages, result } = await run(assemble(plan), {
    record: () => {},
    messages: false,
  });
  return { plan, history, torn: false, trace, messages, result };
}
const named = ({ sections }: Pick<Comparison, "sections">, name: string): Difference | undefined =>
  sections.flatMap(({ differences }) => differences).find((difference) => difference.name === name);

describe("two runs", () => {
  const compare = (a: FinishedRun, b: FinishedRun) =>
    comparison("runs", "a", "b", compareRuns(a, b), scopeOfRuns(a, b));
  let plain: FinishedRun;
  beforeAll(async () => {
    plain = await finished({ faults: ["partition"], seed: 1 });
  });

  it("are the same if they are one", () => {
    const { worse, sections } = compare(plain, plain);
    expect(worse).toBe(false);
    const standings = sections.flatMap(({ differences }) => differences.map(({ standing }) => standing));
    expect(new Set(standings)).toEqual(new Set(["same"]));
  });

  it("show the outage, which one run cannot prove to be worse", async () => {
    const faultSchedule = [{ at: 1, fault: "kill", duration: 6 }];
    const plan = {
      faults: ["kill"],
      target: "leaders",
      faultSchedule,
      duration: 8,
      rate: 5,
      probeInterval: 0.5,
    };
    const [a, b] = await Promise.all(
      [5, 25].map((electionTicks) => finished({ ...plan, raftkv: { electionTicks } })),
    );
    const outage = named(compare(a, b), "mean outage during faults, s");
    expect(outage.b.value).toBeGreaterThan(1.5 * outage.a.value);
    expect([outage.standing, outage.doubt]).toEqual(["same", undefined]);
  });

  systemTest("of one plan do not differ by more than chance", async () => {
    for (const seed of [2, 3, 4])
      expect(compare(plain, await finished({ faults: ["partition"], seed })).worse).toBe(false);
  });

  systemTest("show a slower network, from both sides", async () => {
    const slow = await finished({ faults: ["partition"], seed: 1, network: { latencyMs: 5 } });
    const there = compare(plain, slow);
    expect(named(there, "median latency, ms")?.standing).toBe("worse");
    expect(named(there, "network.latencyMs")).toMatchObject({ a: "1", b: "5", standing: "other" });
    expect(there.worse).toBe(true);
    expect(named(compare(slow, plain), "median latency, ms")?.standing).toBe("better");
  });

  it("show a broken promise, and what only one has exercised", async () => {
    const broken = await finished({ nodes: 4, faults: ["kill"], seed: 5, bug: "quorum-half" });
    const partitioned = await finished({ nodes: 4, faults: ["partition"], seed: 5, bug: "quorum-half" });
    const found = compare(broken, partitioned);
    expect(partitioned.result?.validity).toBe("invalid");
    expect(named(found, "linearizable")).toMatchObject({ a: "valid", b: "invalid", standing: "worse" });
    expect(named(found, "operations, outcomes and faults")?.b).toContain("write ok under partition");
  });

  it("are ordered by a violation, with its true count, however well the broken run has served", async () => {
    // These are the settings of the scenario split-brain.
    const split = {
      ...{ nodes: 4, duration: 5.5, rate: 20, concurrency: 24, timeout: 1, seed: 1, failFast: false },
      ...{
        faults: ["partition"],
        target: "halves",
        faultSchedule: [{ at: 0.3, fault: "partition", duration: 3 }],
      },
      workloadOptions: { keys: 1, opsPerKey: 1, read: 0, staleRead: 0, cas: 0 },
      raftkv: { tickMs: 50, snapshotEvery: 5, catchUpEntries: 0 },
    };
    const [broken, fixed] = [await finished({ ...split, bug: "quorum-half" }), await finished(split)];
    const { anomalies, evidence } = broken.result.verdicts.find(({ checker }) => checker === "durability");
    const lost = evidence.lostWrites.length;
    expect(lost).toBeGreaterThan(anomalies.length);
    const violation = 'the violation "durability: lost write"';
    expect([headlineOf(compare(fixed, broken)), headlineOf(compare(broken, fixed))]).toEqual([
      `B is worse: ${violation} is new (${lost} cases).`,
      `B is better: ${violation} is gone (${lost} cases in A).`,
    ]);
  });
});

describe("two suites", () => {
  const cell = (id: string, state: CellSummary["state"], valid: number, invalid: number): CellSummary => ({
    ...{ id, matrix: id, state, planned: valid + invalid, valid, invalid, unknown: 0, broken: 0 },
    ...{ operations: 1, seconds: 1, ineffectiveFaults: [] },
  });
  const suite = (invalid: number, known = false): SuiteSummary => {
    const finding: SuiteFinding = {
      ...{
        signature: "set: lost",
        summary: "lost",
        known,
        trials: invalid,
        cells: ["one"],
        since: "",
        suites: 1,
      },
      ...{ example: { cell: "one", seed: 1 }, failed: { times: 0, of: 0 } },
    };
    const state = invalid === 0 ? "valid" : known ? "known" : "invalid";
    return {
      ...{
        name: "s",
        started: "",
        elapsed: 1,
        state: "valid",
        planned: 100,
        done: 100,
        gone: [],
        broken: [],
      },
      cells: [cell("one", state, 100 - invalid, invalid), cell("two", "valid", 1_000, 0)],
      findings: invalid === 0 ? [] : [finding],
    };
  };
  type Runs = { readonly [test: string]: readonly Measurement[] };
  const sideOf = (summary: SuiteSummary, runs: Runs = {}) => ({
    summary,
    trials: [],
    measured: new Map(Object.entries(runs).map(([test, own]) => [test, { runs: own }])),
  });
  const compare = (a: SuiteSummary, b: SuiteSummary, before?: Runs, after?: Runs, maxSlowdown = {}) => {
    const { sections, scope } = compareSuites(sideOf(a, before), sideOf(b, after), { maxSlowdown });
    return comparison("suites", "a", "b", sections, scope);
  };

  it.each([
    ["a first finding", suite(0), suite(9), "worse"],
    ["a first finding that is known", suite(0), suite(1, true), "same"],
    ["a few more", suite(10), suite(13), "same"],
    ["many more", suite(10), suite(30), "worse"],
    ["many less", suite(30), suite(10), "better"],
  ])("with %s", (_, a, b, standing) => {
    expect(named(compare(a, b), "set: lost")?.standing).toBe(standing);
  });

  it("notice a renamed test that fails for an open finding", () => {
    const renamed = { ...suite(0), cells: [cell("new", "invalid", 100, 0), cell("two", "valid", 1_000, 0)] };
    expect(compare(suite(0), renamed).worse).toBe(true);
    expect(named(compare(suite(9), renamed), "new")).toMatchObject({
      standing: "other",
      doubt: expect.any(String),
    });
  });

  it("do not show a finding as gone when its test was removed", () => {
    const compared = compare(suite(9), { ...suite(0), cells: suite(0).cells.slice(1) });
    expect(named(compared, "set: lost")).toMatchObject({ a: { value: 9 }, b: "", standing: "same" });
    const shown = summaryOfComparison({ ...compared, scope: scopeOfBoth("cell", ["one", "two"], ["two"]) });
    expect(JSON.stringify(shown)).not.toContain("-100%");
  });

  it("have tests for a person, and cells in JSON", () => {
    const fewer = { ...suite(30), cells: suite(30).cells.slice(0, 1) };
    const compared = { ...compare(suite(0), fewer), scope: scopeOfBoth("cell", ["one"], ["one"]) };
    const { sections, facts } = summaryOfComparison({ ...compared, worse: false });
    expect(JSON.stringify([sections, facts])).toMatch(/Tests whose.*their tests.*"tests".*covers 1 test/);
    expect(JSON.stringify(compared)).toMatch(/Cells whose.*their cells.*"cells".*"cell"/);
  });

  it("name a finding with two signatures once, and offer a next step", () => {
    const findings = suite(9).findings.flatMap((each) => [each, { ...each, signature: "durability: lost" }]);
    const compared = { ...compare(suite(0), { ...suite(9), findings }), scope: scopeOfBoth("cell", [], []) };
    const { headline, sections, brief } = summaryOfComparison(
      withFindings(compared, () => [{ id: "F-1", headline: "Lost write: 7 is gone" }]),
    );
    expect(headline).toBe("B is worse: the finding F-1 (Lost write) is new.");
    expect(sections?.find(({ title }) => title.startsWith("Findings"))?.rows).toHaveLength(1);
    expect(JSON.stringify(brief)).toContain("npx faultline report b");
  });

  it("name a bug that has become rarer beside what is worse, and what was checked", async () => {
    const { sections } = compare(suite(30), suite(0));
    const slower = {
      title: "Clients",
      differences: [{ name: "time", a: 1, b: 2, standing: "worse" as const }],
    };
    const scope = scopeOfBoth("cell", ["one"], ["one"]);
    const page = await pageOfComparison(comparison("suites", "a", "b", [...sections, slower], scope));
    expect(page.headline).toMatch(/^B is worse: time rises.*\. But the anomaly "set: lost" is rarer\.$/);
    expect(renderPage(page, String)).toContain("Checked</h3><dl");
  });

  it("name a fault that only one side has had", () => {
    const side = (...faults: string[]) => {
      const tested = { kind: "plan" as const, place: "simulated", faults };
      return sideOf({ ...suite(0), cells: [{ ...cell("one", "valid", 12, 0), tested }] });
    };
    expect(compareSuites(side("clock", "partition"), side("clock"), {}).remarks).toEqual([
      'In the test "one", only the runs of A have had the fault partition.',
    ]);
  });

  it("ask for the rate where it can happen", () => {
    expect(headlineOf(compare(suite(0), suite(9)))).toBe('B is worse: the anomaly "set: lost" is new.');
    expect(named(compare(suite(0), suite(1)), "set: lost")?.doubt).toContain("too rare");
    expect(named(compare(suite(0), suite(30)), "set: lost")?.b).toMatchObject({ value: 30 });
  });

  describe("by their measuring runs", () => {
    /** Each seed has network conditions of its own, which both suites had. */
    const runs = (factor = 1, seeds = 12, first = 0): Measurement[] =>
      Array.from({ length: seeds }, (_, i) => ({
        seed: first + i,
        figures: { latency: { value: (1 + ((i * 7) % 5)) * factor * (1 + (i % 3) / 100) } },
      }));
    const of = (before: Runs, after: Runs, maxSlowdown?: object) =>
      compare(suite(0), suite(0), before, after, maxSlowdown);
    const answerOf = (before: Measurement[], after: Measurement[], maxSlowdown?: object): string => {
      const { label, headline, facts } = summaryOfComparison(
        of({ one: before }, { one: after }, maxSlowdown),
      );
      return `${label}: ${headline} ${JSON.stringify(facts)}`;
    };

    it("tell what is slower, although seeds differ by more than that, and where", () => {
      const [before, after] = [1, 1.3].map((factor) => ({ one: runs(factor), two: runs() }));
      const standings = (compared: Comparison) => rowsIn(compared).map(({ standing }) => standing);
      expect(standings(of(before, after))).toEqual(["worse", "same"]);
      expect(standings(of(after, before))).toEqual(["better", "same"]);
      expect(headlineOf(of(before, after))).toMatch(/^B is worse: the median latency in "one" rises from/);
    });

    const unfinished = runs().map(({ seed }) => ({
      seed,
      figures: { latency: { value: 3, isUnfinished: true } },
    }));
    const erratic = runs().map((run, i) => (i ? run : { ...run, figures: { latency: { value: 99 } } }));

    it.each([
      ["a small change", runs(), runs(1.05), /^not worse.*not ruled out in 1 of 1 figure.*12 seeds can miss/],
      [
        "a small change and many seeds",
        runs(1, 40),
        runs(1.05, 40),
        /^not worse(?!.*ruled out).*40 seeds can/,
      ],
      ["too few seeds", runs(1, 2), runs(1.05, 2), /^cannot tell: 2 seeds cannot show/],
      ["too few seeds and no change at all", runs(1, 2), runs(1, 2), /^not worse.*not ruled out/],
      ["other seeds", runs(), runs(2, 12, 1_000), /^worse/],
      ["one very slow run", runs(), erratic, /^cannot tell: .*rises from.*12 seeds cannot prove/],
      ["a figure that has vanished", runs(), [{ seed: 0, figures: {} }], /^cannot tell: No run of B has/],
      ["a close limit", runs(), runs(), /^cannot tell: .*over 20% worse/, { latency: 20 }],
      ["a distant limit", runs(), runs(1.3), /^not worse: B is slower, but within/, { latency: 200 }],
      ["a broken limit", runs(), runs(1.5), /^worse/, { latency: 20 }],
      ["a limit on an unfinished figure", runs(), unfinished, /^cannot tell: .*unfinished/, { latency: 200 }],
    ])("with %s", (_, before, after, wanted, maxSlowdown) => {
      expect(answerOf(before, after, maxSlowdown)).toMatch(wanted);
    });

    it("give the answers that a race of their questions has got", async () => {
      const [maxSlowdown, factors] = [{ latency: 20 }, { one: 1, two: 2 }];
      const sides = { a: { one: [], two: [] }, b: { one: [], two: [] } };
      const answers = await race({
        questions: () => questionsOf(sideOf(suite(0), sides.a), sideOf(suite(0), sides.b), { maxSlowdown }),
        async run(seeds) {
          for (const [{ side, test }, count] of seeds)
            sides[side][test] = runs(side === "b" ? factors[test] : 1, count);
          return true;
        },
      });
      expect([...answers.values()]).toEqual([
        { decision: "held", seeds: 40 },
        { decision: "broken", seeds: 10 },
      ]);
      expect(rowsIn(of(sides.a, sides.b, maxSlowdown))).toMatchObject([
        { standing: "same", seeds: 40 },
        { standing: "worse", seeds: 10 },
      ]);
    });
  });
});

it("names a figure once, however many configurations are worse by it", () => {
  const differences: Difference[] = [{ name: "outage", a: 1, b: 3, standing: "worse" }];
  const sections = ["one", "two"].map((title) => ({ title, differences }));
  const compared = comparison("tunings", "a", "b", sections, scopeOfBoth("configuration", [], []));
  expect(summaryOfComparison(compared).headline).toBe(
    "B is worse: the mean outage rises from 1.00 s to 3.00 s (one).",
  );
});

it("is shown without taking names for markup", async () => {
  const attack = "<script>alert(1)</script>";
  const differences: Difference[] = [{ name: attack, a: attack, b: 1, standing: "worse" }];
  const compared = comparison(
    "runs",
    attack,
    attack,
    [{ title: attack, differences }],
    scopeOfBoth("run", [], []),
  );
  const page = renderPage(await pageOfComparison(compared), String);
  expect(page).not.toContain("<script>alert");
});
