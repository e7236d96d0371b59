import { beforeAll, describe, expect, it } from "vitest";
import type { PlanInput } from "../../core/plan.ts";
import type { FinishedRun } from "../../core/result/finished-run.ts";
import { run } from "../../core/runner/run.ts";
import { median } from "../../core/statistics.ts";
import { systemTest } from "../../core/testing/thorough.ts";
import { parsePlan } from "../../systems/plan.ts";
import { renderPage } from "../campaign/output/page.ts";
import type { CellSummary, SuiteFinding, SuiteSummary } from "../campaign/suite/summary.ts";
import type { Trial } from "../campaign/suite/trial.ts";
import { COMPARED } from "../metrics/table.ts";
import { assemble } from "../run/assemble.ts";
import { type Comparison, comparison, type Difference, scopeOfBoth } from "./comparison.ts";
import { withFindings } from "./findings.ts";
import { headlineOf } from "./headline.ts";
import { compareObserved } from "./load.ts";
import { pageOfComparison, summaryOfComparison } from "./output.ts";
import { compareRuns } from "./runs.ts";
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
  const compare = (a: FinishedRun, b: FinishedRun) => comparison("runs", "a", "b", compareRuns(a, b));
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

  it("show the outage", () => {
    expect(named(compare(plain, plain), "mean outage during faults, s")).toBeDefined();
  });

  it.each([
    [[1.3], [4.1], /^cannot tell: The failover time rises from 1.30 s to 4.10 s, but/],
    [[1.3], [1.5], /^not worse/],
    [[4.1], [1.3], /^not worse: B is not worse/],
    [[1, 1, 2, 5, 9], [1, 2, 5, 9, 9], /^cannot tell/],
    [[1, 1, 1, 2, 2], [4, 4, 4, 5, 5], /^worse: B is worse: the failover time rises from 1.00 s to 4.00 s.$/],
  ])("with the failovers %j and %j", (a, b, answer) => {
    const observed = (blocks: number[]) => ({ blocks, figureOf: median });
    const differences = [compareObserved(COMPARED[0] as Figure, observed(a), observed(b))];
    const { label, headline } = summaryOfComparison(
      comparison("runs", "a", "b", [{ title: "Clients", differences }], scopeOfBoth("run", ["x"], ["x"])),
    );
    expect(`${label}: ${headline}`).toMatch(answer);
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
  const compare = (
    a: SuiteSummary,
    b: SuiteSummary,
    before: readonly Trial[] = [],
    after: readonly Trial[] = [],
  ) =>
    comparison(
      "suites",
      "a",
      "b",
      compareSuites({ summary: a, trials: before }, { summary: b, trials: after }, { looksOnce: true })
        .sections,
    );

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
    const { headline, sections } = summaryOfComparison(
      withFindings(compared, () => [{ id: "F-1", headline: "Lost write: 7 is gone" }]),
    );
    expect(headline).toBe("B is worse: the finding F-1 (Lost write) is new.");
    expect(sections?.find(({ title }) => title.startsWith("Findings"))?.rows).toHaveLength(1);
    expect(JSON.stringify(sections)).toContain("npx faultline report b");
  });

  it.each([
    [2, /not measurable.*over the timeout.*over the timeout/],
    [3, /2000.0 ms.*2000.0 ms.*"0%"/],
  ])("show a p99 of 2 s under a timeout of %s s", (timeout, shown) => {
    const side = (latency: number) => ({
      summary: {
        ...suite(0),
        cells: [
          { ...cell("one", "valid", 12, 0), tested: { kind: "plan" as const, place: "simulated", timeout } },
        ],
      },
      trials: Array.from({ length: 12 }, (_, seed) => ({
        cell: "one",
        seed,
        status: "valid" as const,
        figures: { latency, "latency-p99": 2_000 },
      })),
    });
    const { sections, scope } = compareSuites(side(10), side(10.1), { looksOnce: true });
    expect(JSON.stringify(summaryOfComparison(comparison("suites", "a", "b", sections, scope)))).toMatch(
      shown,
    );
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
      return { summary: { ...suite(0), cells: [{ ...cell("one", "valid", 12, 0), tested }] }, trials: [] };
    };
    expect(compareSuites(side("clock", "partition"), side("clock"), { looksOnce: true }).remarks).toEqual([
      'In the test "one", only the runs of A have had the fault partition.',
    ]);
  });

  it("ask for the rate where it can happen", () => {
    expect(headlineOf(compare(suite(0), suite(9)))).toBe('B is worse: the anomaly "set: lost" is new.');
    expect(named(compare(suite(0), suite(1)), "set: lost")?.doubt).toContain("too rare");
    expect(named(compare(suite(0), suite(30)), "set: lost")?.b).toMatchObject({ value: 30 });
  });

  describe("by the trials that both ran", () => {
    /** Latencies of two cells, each trial with network conditions of its own that both suites had. */
    const trials = (slower: { readonly [cell: string]: number }, seeds = 12): readonly Trial[] =>
      ["one", "two"].flatMap((where) =>
        Array.from({ length: seeds }, (_, seed): Trial => {
          const latency = (1 + ((seed * 7) % 5)) * (slower[where] ?? 1) * (1 + (seed % 3) / 100);
          const figures = { latency, unserved: 3 };
          return { ...empty, cell: where, seed, figures };
        }),
      );
    const empty = {
      status: "valid",
      summary: "",
      operations: 1,
      seconds: 1,
      faults: [],
      elapsed: 1,
    } as const;
    const of = (before: readonly Trial[], after: readonly Trial[]) =>
      compare(suite(0), suite(0), before, after).sections.flatMap(({ differences }) =>
        differences.map(({ name, standing }) => `${standing}: ${name}`),
      );

    it("tell what is slower, although trials differ by more than that, and where", () => {
      const [before, after] = [trials({}), trials({ one: 1.3 })];
      const [fine, slow] = ["same: operations without success, %", "median latency, ms"];
      expect(of(before, after)).toEqual([fine, `worse: ${slow}`, `worse: ${slow}: one`]);
      expect(of(after, before)).toEqual([fine, `better: ${slow}`, `better: ${slow}: one`]);
      expect(of(before, trials({ one: 1.3, two: 1.2 }))).toContain(`worse: ${slow}`);
      expect(of(before, before)).toEqual([fine, `same: ${slow}`]);
    });

    it("cannot tell from a few trials, even if those are the same on both sides", () => {
      const doubtOf = (after: readonly Trial[]) =>
        named(compare(suite(0), suite(0), trials({}, 2), after), "median latency, ms")?.doubt;
      expect(doubtOf(trials({ one: 1.01 }, 2))).toContain("2 seeds cannot show");
      expect(doubtOf(trials({}, 2))).toContain("2 seeds cannot show");
    });

    it.each([{}, { latency: 20 }])(
      "need many identical trials or the same code, with the limits %j",
      (maxSlowdown) => {
        const hasDoubt = (seeds: number, isSameCode = false): boolean => {
          const side = { summary: suite(0), trials: trials({}, seeds) };
          const { assessments } = compareSuites(side, side, { looksOnce: true, maxSlowdown, isSameCode });
          return assessments.some(({ row, subject }) => subject?.name === "latency" && row?.doubt);
        };
        expect([hasDoubt(1), hasDoubt(5), hasDoubt(10), hasDoubt(1, true)]).toEqual([
          true,
          true,
          false,
          false,
        ]);
      },
    );

    it("say why identical trials are enough", () => {
      const compared = compare(suite(0), suite(0), trials({}, 10), trials({}, 10));
      const shown = JSON.stringify(
        summaryOfComparison({ ...compared, scope: scopeOfBoth("cell", ["one"], ["one"]) }),
      );
      expect(shown).toContain("exactly equal with every seed");
      expect(shown).not.toContain("too few seeds");
    });

    it("cannot tell if one test is far slower with a few seeds", () => {
      const compared = compare(suite(0), suite(0), trials({}, 3), trials({ one: 3 }, 3));
      expect(named(compared, "median latency, ms: one")?.doubt).toContain("+200%");
    });

    it("decide by the mean outage that they show, however few runs are slow", () => {
      const side = (stalls: number[]) => ({
        summary: suite(0),
        trials: Array.from({ length: 50 }, (_, seed) => ({
          ...{ ...empty, cell: "one", seed },
          figures: { outage: stalls.includes(seed) ? 13 : 0.7 },
        })),
      });
      const rules = { looksOnce: true, maxSlowdown: { outage: 50 } };
      const compared = compareSuites(side([]), side([6, 11, 48, 49]), rules);
      const { a, b, change, doubt } = named(compared, "mean outage during faults, s");
      expect(change.ratio.value).toBeCloseTo(b.value / a.value);
      expect(doubt).toContain("+141%");
    });

    it("are not unsettled by the median latency of one run that faults have covered", () => {
      const after = trials({}, 200).map((trial, i) =>
        i === 7 ? { ...trial, figures: { latency: 3_000 } } : trial,
      );
      expect(
        named(compare(suite(0), suite(0), trials({}, 200), after), "median latency, ms").doubt,
      ).toBeUndefined();
    });

    it("compare nights that had different seeds", () => {
      const later = trials({ one: 2, two: 2 }).map((trial) => ({ ...trial, seed: 1_000 + trial.seed }));
      expect(of(trials({}), later)).toContain("worse: median latency, ms");
    });

    it("show no figure that is impossible", () => {
      const cellsOf = (...unserved: number[]) => {
        const all = unserved.map((value, seed) => ({
          ...empty,
          cell: "one",
          seed,
          figures: { unserved: value, latency: 2 },
        }));
        return named(compare(suite(0), suite(0), all, all), "operations without success, %")?.b;
      };
      expect(cellsOf(1)).toEqual({ value: 1, low: 0, high: 100 });
      expect(cellsOf(5, 60, 100)).toEqual({ value: 55, low: 0, high: 100 });
    });

    it("call nothing slower by a little, or by a few trials, or that only one of them ran", () => {
      const calm = ["same: operations without success, %", "same: median latency, ms"];
      expect(of(trials({}), trials({ one: 1.05, two: 1.05 }))).toEqual(calm);
      expect(of(trials({}, 2), trials({ one: 2, two: 2 }, 2))).toEqual(calm);
      expect(of(trials({}), [])).toEqual([]);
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
