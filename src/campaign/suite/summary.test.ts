import { describe, expect, it } from "vitest";
import { summaryOfSuite } from "./output.ts";
import type { Cell } from "./suite.ts";
import { parseSuite } from "./suite.ts";
import { type SuiteSummary, summarize } from "./summary.ts";
import type { Trial } from "./trial.ts";

const suiteExitCode = (summary: SuiteSummary) => summaryOfSuite(summary, "").exitCode;
const suite = parseSuite({ name: "s", matrices: [{ name: "m" }] }, "test");
const cell = (id: string, more: Partial<Cell> = {}): Cell => ({
  id,
  matrix: "m",
  plan: {},
  seeds: { first: 0, length: 2 },
  reruns: 0,
  known: [],
  ...more,
});
const trial = (where: string, seed: number, more: Partial<Trial> = {}): Trial => ({
  cell: where,
  seed,
  status: "valid",
  summary: "fine",
  operations: 100,
  seconds: 10,
  faults: [{ fault: "kill", starts: 1, hits: 1 }],
  elapsed: 5,
  ...more,
});
const counted = (fault: string, hits: number) => ({ fault, starts: 1, hits });
const staleRead = { checker: "linearizable", anomaly: "stale read", summary: "old value" };
const stale = { status: "invalid", failures: [staleRead] } as const;
const STALE = "linearizable: stale read";

const sum = (cells: readonly Cell[], trials: readonly Trial[]) =>
  summarize(suite, cells, trials, "2030-01-01T00:00:00.000Z");
const states = (summary: SuiteSummary) => summary.cells.map(({ state }) => state);

describe("the state of a cell", () => {
  it("is that of its worst trial, and the suite's that of its worst cell", () => {
    const trials = [
      trial("valid", 0),
      trial("invalid", 0, stale),
      trial("invalid", 1, { status: "unknown" }),
      trial("broken", 0, { status: "broken" }),
      trial("broken", 1, stale),
      trial("unknown", 0, { status: "unknown" }),
      trial("vacuous", 0, { faults: [counted("kill", 1), counted("pause", 0)] }),
      trial("vacuous", 1, { faults: [counted("kill", 0), counted("pause", 0)] }),
    ];
    const cells = ["valid", "invalid", "broken", "unknown", "vacuous", "not run"].map((id) => cell(id));
    const found = sum([...cells, cell("impossible", { impossible: "no" })], trials);
    expect(states(found)).toEqual(found.cells.map(({ id }) => id));
    expect(found.cells.find(({ id }) => id === "vacuous")?.ineffectiveFaults).toEqual(["pause"]);
    expect([found.state, suiteExitCode(found)]).toEqual(["broken", 255]);
    expect([found.planned, found.done]).toEqual([12, 8]);
    const without = (...ids: readonly string[]) =>
      sum(
        cells.filter(({ id }) => !ids.includes(id)),
        trials.filter((each) => !ids.includes(each.cell)),
      );
    expect(suiteExitCode(without("broken"))).toBe(1);
    expect(suiteExitCode(without("broken", "invalid"))).toBe(2);
    expect(suiteExitCode(without("broken", "invalid", "unknown"))).toBe(2);
    expect(suiteExitCode(without("broken", "invalid", "unknown", "vacuous"))).toBe(2);
    expect(suiteExitCode(without("broken", "invalid", "unknown", "vacuous", "not run"))).toBe(0);
  });

  it("is unknown if nothing was run", () => {
    expect(suiteExitCode(sum([cell("a"), cell("b", { impossible: "no" })], []))).toBe(2);
  });

  it("of a hunt is unknown if few trials were decided", () => {
    const hunted = (unknown: number) =>
      sum(
        [cell("a", { hunt: true })],
        Array.from({ length: 8 }, (_, seed) =>
          trial("a", seed, { status: seed < unknown ? "unknown" : "valid" }),
        ),
      ).state;
    expect([6, 7].map(hunted)).toEqual(["valid", "unknown"]);
  });

  it("is not made worse by what is known, and by nothing else", () => {
    const known = cell("a", { known: [STALE] });
    const other = { ...stale, failures: [{ ...staleRead, anomaly: "lost update" }] };
    const good = sum([known], [trial("a", 0, stale)]);
    expect([states(good), suiteExitCode(good), good.findings[0]?.known]).toEqual([["known"], 0, true]);
    expect(suiteExitCode(sum([known], [trial("a", 0, stale), trial("a", 1, other)]))).toBe(1);
    const elsewhere = sum([known, cell("b")], [trial("a", 0, stale), trial("b", 0, stale)]);
    expect([states(elsewhere), elsewhere.findings[0]?.known]).toEqual([["known", "invalid"], false]);
  });
});

describe("a finding", () => {
  it("is made of every anomaly of a trial, so that a known one hides no other", () => {
    const failures = [staleRead, { checker: "set", anomaly: "lost element", summary: "7 is gone" }];
    const trials = [trial("a", 0, { ...stale, failures })];
    const found = sum([cell("a", { known: [STALE] })], trials);
    expect(suiteExitCode(found)).toBe(1);
    expect(found.findings).toMatchObject([
      { signature: "set: lost element", summary: "7 is gone", known: false },
      { signature: STALE, summary: "old value", known: true },
    ]);
    expect(suiteExitCode(sum([cell("a", { known: [STALE, "set: lost element"] })], trials))).toBe(0);
  });

  it("that is known hides no fault without effect", () => {
    const trials = [trial("a", 0, { ...stale, faults: [counted("kill", 0)] })];
    expect(states(sum([cell("a", { known: [STALE] })], trials))).toEqual(["vacuous"]);
  });

  it("is all trials of one signature, told by one that was kept", () => {
    const kept = { run: "store/b", repeat: "again", failed: { times: 2, of: 2 } };
    const found = sum([cell("a"), cell("b")], [trial("a", 0, stale), trial("b", 1, { ...stale, ...kept })]);
    expect(found.findings).toMatchObject([
      {
        signature: STALE,
        trials: 2,
        cells: ["a", "b"],
        example: { cell: "b", seed: 1, run: "store/b", repeat: "again" },
        failed: { times: 2, of: 2 },
        suites: 1,
      },
    ]);
  });
});

it("counts only the last outcome of a trial that was run again", () => {
  const trials = [trial("a", 0, { status: "broken" }), trial("a", 1), trial("a", 0)];
  expect(sum([cell("a")], trials)).toMatchObject({ state: "valid", done: 2, broken: [] });
});

it("counts as unfinished only the seeds that a test has not left to the budget", () => {
  const missing = (untilBudget: boolean, trials: Trial[]) => {
    const summary = sum([cell("a", untilBudget ? { untilBudget } : {})], trials);
    const hasResume = JSON.stringify(summaryOfSuite(summary, "--resume").facts).includes("--resume");
    return [hasResume, summary.scope?.notTried.map(({ what }) => what)];
  };
  expect(missing(true, [trial("a", 0)])).toEqual([false, []]);
  expect(missing(false, [trial("a", 0)])).toEqual([true, ["1 further run"]]);
  expect(missing(true, [])).toEqual([true, ["a"]]);
});
