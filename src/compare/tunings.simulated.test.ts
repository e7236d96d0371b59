import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join, resolve } from "node:path";
import { expect, it } from "vitest";
import { masker } from "../../core/secrets/declared.ts";
import { textOf } from "../../reports/html/html.ts";
import { tiny } from "../campaign/hunt/testing/tiny.ts";
import { renderPage } from "../campaign/output/page.ts";
import { conclude } from "../campaign/tune/conclusion.ts";
import type { Reading } from "../campaign/tune/reading.ts";
import { parseStudy, type StudyInput } from "../campaign/tune/study.ts";
import { tune } from "../campaigns.ts";
import { fixed, measureOf } from "../metrics/words.ts";
import { serveApp } from "../serve/app.ts";
import { Replays } from "../serve/replays.ts";
import { type Comparison, comparison, rowsIn } from "./comparison.ts";
import { pageOfComparison, summaryOfComparison } from "./output.ts";
import { compare as compareStored } from "./stored.ts";
import { compareTunings, parseTuning, scopeOfTunings, type Tuning } from "./tunings.ts";

/** The factor of each metric that has data. */
type Truth = { readonly [metric: string]: number };
type Choices = Partial<StudyInput> & { readonly validity?: Reading["validity"]; readonly names?: string[] };

/** The seeds differ by more than most tunings do, so the intervals of the means overlap unless a factor is large. */
function tuning(truth: Truth, { validity = "valid", names = ["x"], ...choices }: Choices = {}): Tuning {
  const settings = Object.fromEntries(names.map((name) => [name, {}]));
  const given = { name: "s", question: "?", settings, metrics: Object.keys(truth), goal: "outage", seeds: 8 };
  const study = parseStudy({ ...given, ...choices }, "s");
  const readings = Array.from({ length: study.seeds }, (_, i): Reading => {
    const seed = study.first + i;
    const luck = 1 + ((seed * 3) % 8) / 4;
    const samples = Object.entries(truth).map(([metric, factor]) => [metric, { value: factor * luck }]);
    return { seed, validity, summary: "", figures: Object.fromEntries(samples) };
  });
  const measured = names.map((setting) => ({ network: "lan", setting, plan: {}, readings }));
  return parseTuning(JSON.parse(JSON.stringify(conclude(study, measured))), "tuning");
}

const compare = (a: Tuning, b: Tuning): Comparison =>
  comparison("tunings", "a", "b", compareTunings(a, b), scopeOfTunings(a, b));

const plain = tuning({ outage: 1 });
const invalid = tuning({ outage: 0.2 }, { validity: "invalid" });
const fastest = (throughput: number) => tuning({ throughput }, { goal: "throughput" });
const measuring = (latency: number) => tuning({ latency }, { goal: undefined });
const limited = (truth: Truth, limits: Truth, rest: Choices = {}) =>
  tuning({ outage: 1, ...truth }, { limits, ...rest });
const few = (outage: number) => tuning({ outage }, { seeds: 3 });

it.each<[string, Tuning, Tuning, "worse" | "better" | "not worse" | "unknown"]>([
  ["a slower goal", plain, tuning({ outage: 1.3 }), "worse"],
  ["a faster goal", tuning({ outage: 1.3 }), plain, "better"],
  ["a change within the margin", plain, tuning({ outage: 1.05 }), "not worse"],
  ["less of a goal that should be high", fastest(1.3), fastest(1), "worse"],
  ["more of a goal that should be high", fastest(1), fastest(1.3), "better"],
  ["a goal that was zero", tuning({ outage: 0 }), plain, "worse"],
  ["a goal that stays zero", tuning({ outage: 0 }), tuning({ outage: 0 }), "not worse"],
  ["a slower metric, and no goal", measuring(1), measuring(7), "worse"],
  [
    "a slower metric beside the goal",
    tuning({ outage: 1, latency: 1 }),
    tuning({ outage: 1, latency: 7 }),
    "worse",
  ],
  [
    "a slower goal than in release 0.8, which measured in another way",
    { ...tuning({ latency: 1 }, { goal: "latency" }), methods: undefined },
    tuning({ latency: 1.3 }, { goal: "latency" }),
    "unknown",
  ],
  [
    "a slower goal by another method",
    { ...plain, methods: { outage: 1 } },
    tuning({ outage: 1.3 }),
    "unknown",
  ],
  ["other seeds", plain, tuning({ outage: 1 }, { first: 101 }), "not worse"],
  ["other seeds and a slower goal", plain, tuning({ outage: 1.3 }, { first: 104 }), "worse"],
  ["too few seeds and a slower goal", few(1), few(1.5), "unknown"],
  ["too few seeds and the same goal", few(1), few(1), "not worse"],
  ["a goal that has lost its data", plain, tuning({ latency: 1 }), "unknown"],
  ["another goal", plain, fastest(1), "unknown"],
  ["other configurations", plain, tuning({ outage: 1 }, { names: ["y"] }), "unknown"],
  [
    "one of its configurations, slower",
    tuning({ outage: 1 }, { names: ["w", "x"] }),
    tuning({ outage: 2 }, { names: ["x", "y"] }),
    "worse",
  ],
  [
    "a limit that is broken",
    limited({ latency: 1 }, { latency: 5 }),
    limited({ latency: 9 }, { latency: 5 }),
    "worse",
  ],
  [
    "a minimum that is broken",
    limited({ throughput: 9 }, { throughput: 5 }),
    limited({ throughput: 1 }, { throughput: 5 }),
    "worse",
  ],
  [
    "a limit that only A names",
    limited({ latency: 1 }, { latency: 5 }),
    limited({ latency: 9 }, {}),
    "worse",
  ],
  [
    "a tighter limit, and the same figures",
    limited({ latency: 9 }, {}),
    limited({ latency: 9 }, { latency: 5 }),
    "not worse",
  ],
  [
    "a limit that has lost its data",
    limited({ latency: 1 }, { latency: 5 }),
    limited({}, { latency: 5 }),
    "unknown",
  ],
  ["a broken guarantee", plain, invalid, "worse"],
  ["a broken guarantee, where a limit was broken", limited({}, { outage: 0.1 }), invalid, "worse"],
  ["a restored guarantee, which costs time", invalid, plain, "better"],
  ["a guarantee that stays broken", invalid, invalid, "unknown"],
  ["no run that could be checked", plain, tuning({ outage: 1 }, { validity: "unknown" }), "unknown"],
])("compares a tuning with %s", (_, a, b, wanted) => {
  const { label = "unknown", headline } = summaryOfComparison(compare(a, b));
  expect(headline.startsWith("B is better") ? "better" : label.replace("cannot tell", "unknown")).toBe(
    wanted,
  );
});

it("calls a tuning worse that breaks a limit only during the faults", () => {
  const kept = limited({ latency: 1 }, { latency: 5 });
  const during = { duringFaults: ["latency"], figures: { latency: { value: 9, low: 7, high: 11 } } };
  const broken = { ...kept, rated: kept.rated.map((each) => ({ ...each, ...during })) };
  expect(summaryOfComparison(compare(kept, broken)).headline).toMatch(
    /^B is worse: the latency .* limit of 5/,
  );
});

it("says which configurations were not compared", () => {
  const { scope } = compare(
    tuning({ outage: 1 }, { names: ["w", "x"] }),
    tuning({ outage: 1 }, { names: ["x", "y"] }),
  );
  expect(scope).toMatchObject({
    checked: [{ count: 1 }],
    notCompared: [{ what: "w, lan" }, { what: "y, lan" }],
  });
});

it("says first by how much the goal has changed, and draws it", async () => {
  const compared = compare(plain, tuning({ outage: 3 }));
  const page = renderPage(await pageOfComparison(compared), String);
  expect(page).toMatch(
    /<h1>B is worse: the mean outage rises.*\+199%.*confidence interval.*<svg.*outage \(s\)/s,
  );
});

it("says in which settings the two differ, once if that is so in all configurations", () => {
  const planned = (...plans: Tuning["rated"][number]["plan"][]): Tuning => {
    const { study, rated } = tuning({ outage: 1 }, { names: ["w", "x"] });
    return { study, rated: rated.map((each, i) => ({ ...each, plan: plans[i] })) };
  };
  const changed = { raftkv: { electionTicks: 50 }, own: { password: "correct-horse-battery" } };
  const { sections } = compare(
    planned({ rate: 5 }, { rate: 5 }),
    planned({ rate: 5, ...changed }, { rate: 9, ...changed }),
  );
  expect(masker()?.data(sections.at(-1)?.differences)).toMatchObject([
    { name: "raftkv.electionTicks", a: "", b: "50" },
    { name: "own.password", b: expect.not.stringContaining("horse") },
    { name: "rate (x, lan)", a: "5", b: "9" },
  ]);
});

it("says that a file does not exist", () => {
  const missing = join(import.meta.dirname, "nothere");
  expect(() => compareStored(import.meta.filename, missing)).toThrow(`${missing}: no such file or directory`);
});

it("refuses by name what is no tuning", () => {
  expect(() => parseTuning({ rated: 3 }, "x.json")).toThrow(/^x.json: .*rated: 3 is not a list/);
});

it("finds that a stored tuning is slower than another, but not the other way round", async ({
  onTestFinished,
}) => {
  const store = mkdtempSync(join(tmpdir(), "faultline-compare-"));
  onTestFinished(() => rmSync(store, { recursive: true }));
  const stored = async (network: string, latencyMs: number): Promise<string> => {
    const base = { workload: "counter", faults: [], duration: 3, "network.latencyMs": latencyMs };
    const study = { name: "t", question: "?", networks: [network], base, vary: { rate: [5, 10] } };
    const goal = { metrics: ["latency"], goal: "latency", seeds: 7 };
    return dirname((await tune({ ...study, ...goal }, { store, config: { systems: [tiny] } })).page ?? "");
  };
  const [fast, slow, other] = [await stored("lan", 5), await stored("lan", 15), await stored("10ms", 5)];
  const verdictOf = (a: string, b: string) => summaryOfComparison(compareStored(a, b)).verdict;
  expect([verdictOf(fast, slow), verdictOf(slow, fast), verdictOf(fast, other)]).toEqual([
    "invalid",
    "valid",
    "unknown",
  ]);
});

it("gives a stored run of a study the study's latency in its report, in serve and in compare", async ({
  onTestFinished,
}) => {
  const store = mkdtempSync(join(tmpdir(), "faultline-compare-"));
  onTestFinished(() => rmSync(store, { recursive: true }));
  // Without a leader, requests wait for a client, so their latency is not the time that their operations took.
  const faultSchedule = [{ at: 1, fault: "pause", duration: 2 }];
  const base = {
    workload: "register",
    nodes: 3,
    faults: ["pause"],
    target: "leaders",
    faultSchedule,
    duration: 5,
    concurrency: 3,
    rate: 30,
  };
  const { rated } = await tune(
    {
      name: "t",
      question: "?",
      networks: ["lan"],
      base,
      vary: { "raftkv.electionTicks": [5, 10] },
      metrics: ["latency", "latency-p99"],
      seeds: 2,
    },
    { store },
  );
  const readings = rated.map(({ readings }) => readings.find(({ report }) => report));
  const [a, b] = readings.map(({ report }) => dirname(resolve(report)));
  const app = serveApp({
    store,
    names: [],
    replays: new Replays([]),
    repeat: String,
  });
  const served = async (path: string): Promise<string> =>
    (await app.request(`http://localhost/${path}`, { headers: { host: "localhost" } })).text();
  const [first, second] = [a, b].map((run) => `register/${basename(run)}`);
  const reports = [readFileSync(join(b, "report.html"), "utf8"), await served(`runs/${second}/report.html`)];
  const page = textOf(await served(`compare?a=${first}&b=${second}`));
  const rows = rowsIn(compareStored(a, b));
  for (const [metric, name, column] of [
    ["latency", "median latency, ms", 4],
    ["latency-p99", "latency of 99 in 100, ms", 6],
  ]) {
    const values = readings.map(({ figures }) => figures[metric].value);
    expect(rows.find((row) => row.name === name)).toMatchObject({
      a: { value: values[0] },
      b: { value: values[1] },
    });
    expect(page).toContain(values.map((value) => fixed(value, "ms")).join(""));
    for (const report of reports) {
      const cells = /all together.*?<\/tr>/s.exec(report)[0].split("</td>");
      expect(textOf(cells[column])).toBe(measureOf(metric, values[1]));
    }
  }
});

it("calls a tuning worse that fails more requests, although its goal is another", () => {
  const failing = (unserved: number): Tuning => tuning({ outage: 1, unserved });
  expect(compare(failing(0), failing(20)).worse).toBe(true);
  expect(compare(failing(0), failing(0.2)).worse).toBe(false);
});

/** A study of the recovery, whose runs have also measured these values of another metric. */
function unasked(metric: string, values: readonly number[], clientFailover: boolean): Tuning {
  const { study, rated } = tuning({ recovery: 1 }, { goal: "recovery", seeds: values.length });
  const plan = { clientFailover, faults: ["kill"] };
  const measured = (reading: Reading, i: number): Reading => ({
    ...reading,
    figures: { ...reading.figures, [metric]: { value: values[i] as number } },
  });
  return {
    study,
    rated: rated.map((each) => ({ ...each, plan, load: {}, readings: each.readings.map(measured) })),
  };
}

it.each(["failover", "outage", "unserved", "latency", "latency-p99"])(
  "compares the %s of studies that have not asked for it, and that differ in clientFailover",
  (metric) => {
    const labelOf = (after: readonly number[]) =>
      summaryOfComparison(
        compare(
          unasked(
            metric,
            after.map(() => 2),
            true,
          ),
          unasked(metric, after, false),
        ),
      ).label;
    expect(labelOf(Array(10).fill(40))).toBe("worse");
    expect(labelOf([40, 40])).toBe("cannot tell");
    expect(labelOf([90, 90, 90, 1, 1, 1, 1, 1, 1, 1])).toBe("cannot tell");
    expect(labelOf(Array(10).fill(2.1))).toBe("not worse");
  },
);

it("calls a tie equivalent, as tune does, and keeps the stored words in JSON", () => {
  const { study, rated } = tuning({ outage: 1 }, { names: ["w", "x"] });
  const tie: Tuning = {
    study,
    rated: rated.map(({ comparison: _, ...each }, i) => ({ ...each, standing: i ? "as good" : "best" })),
  };
  const compared = compare(tie, tie);
  expect(
    summaryOfComparison(compared).sections?.flatMap(({ rows = [] }) =>
      rows.filter((row) => row[1] === "standing").map((row) => row[3]),
    ),
  ).toEqual(["equivalent", "equivalent"]);
  expect(compared.sections.map(({ differences }) => differences[0]?.a)).toEqual(["best", "as good"]);
});
