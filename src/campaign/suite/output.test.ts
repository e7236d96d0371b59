import { describe, expect, it } from "vitest";
import { textOf } from "../../../reports/html/html.ts";
import { CampaignFiles } from "../../store/campaign-files.ts";
import { renderJUnit } from "../output/junit.ts";
import { renderMarkdown } from "../output/markdown.ts";
import { renderPage } from "../output/page.ts";
import { withTrend } from "./measured-night.ts";
import { summaryOfSuite } from "./output.ts";
import type { CellSummary, SuiteFinding, SuiteSummary } from "./summary.ts";

const cell = (id: string, state: CellSummary["state"], more: Partial<CellSummary> = {}): CellSummary => ({
  id,
  matrix: "m",
  state,
  planned: 2,
  valid: 1,
  invalid: 0,
  unknown: 0,
  broken: 0,
  operations: 100,
  seconds: 10,
  toothless: [],
  ...more,
});
const finding: SuiteFinding = {
  signature: "linearizable: stale <read>",
  summary: "process 1 read | 2\nafter 3",
  known: false,
  trials: 4,
  cells: ["broke"],
  example: { cell: "broke", seed: 7, run: "store/register/x", repeat: "npx faultline run --seed 7" },
  failed: { times: 2, of: 3 },
  since: "2030-01-02T03:04:05.000Z",
  suites: 3,
};
const summary: SuiteSummary = {
  name: "s",
  started: "2030-01-04T03:04:05.000Z",
  elapsed: 90_000,
  state: "invalid",
  planned: 12,
  done: 9,
  cells: [
    cell("fine", "valid"),
    cell("broke", "invalid"),
    cell("empty", "vacuous", { toothless: ["pause"] }),
    cell("docker", "impossible", { impossible: "there is no Docker" }),
    cell("harness", "broken"),
    cell("later", "not run"),
  ],
  findings: [finding],
  gone: ["watch: lost event"],
  broken: [{ cell: "harness", seed: 3, summary: "out of files" }],
};
const lastNight = { ...summary, started: "2030-01-03T03:04:05.000Z", state: "valid", findings: [] } as const;
const whole = summaryOfSuite(summary, "npx faultline suite --resume here", [
  { directory: new CampaignFiles("last"), outcome: lastNight },
]);
const page = renderPage(whole, (path) => `../../../${path}`);

describe("the page of a suite", () => {
  it("says in a sentence what broke, and what of it is new", () => {
    expect(page).toContain(
      "<h1>1 ongoing finding; 1 internal error, 1 inconclusive test and 1 test never run</h1>",
    );
    expect(page).toContain("9 trials in 6 tests, 3 not run");
    for (const { id, state } of summary.cells)
      expect(textOf(page)).toContain(`${state === "impossible" ? "skipped" : state}${id}`);
  });

  it("says of a finding since when it is there, how sure it is, and how to repeat it, and escapes it", () => {
    expect(page).toContain("linearizable: stale &lt;read&gt;");
    expect(page).toContain("Since 2030-01-02; seen by 3 campaigns");
    expect(page).toContain("flaky: failed 2 of 3 times");
    expect(page).toContain('<a href="../../../store/register/x/report.html">');
    expect(page).toContain("npx faultline run --seed 7");
  });

  it("keeps apart what was not run, could not be run, or says nothing", () => {
    for (const words of [
      "there is no Docker",
      "pause never took effect",
      "out of files",
      "2030-01-03 03:04",
      "npx faultline suite --resume here",
    ])
      expect(page).toContain(words);
    expect(page).not.toMatch(/<script|src=/);
  });
});

describe("a night that has become slower", () => {
  const night = (day: number, failover: number): SuiteSummary => ({
    ...{ ...summary, state: "valid", findings: [], broken: [], planned: 3, done: 3 },
    started: `2030-01-0${day}T03:04:05.000Z`,
    commit: { hash: `${day}`.repeat(40), isDirty: false },
    scope: { checked: [{ kind: "operation", what: "read", count: 525 }], notCompared: [], notTried: [] },
    cells: [
      cell("leaders <3>", "valid", {
        report: "store/register/x/report.html",
        tested: {
          ...{ kind: "plan", system: "raftkv", place: "simulated", workload: "register", nodes: 3 },
          ...{ settings: [], digest: "", faults: ["partition"], checkers: ["linearizable"] },
        },
        figures: { runs: 3, operations: 2114, faults: 19, longestOutage: 2.1, medians: { failover } },
      }),
    ],
  });
  const [first, second, third] = [night(1, 1), night(2, 1.3), night(3, 1.3)];
  const earlier = [second, first].map((outcome) => ({ directory: new CampaignFiles("last"), outcome }));
  const shown = (exceeds?: number) => {
    const between = [first, second].map(({ started, commit }) => ({ started, commit }));
    const slowdowns = [{ cell: "leaders <3>", figure: "failover", before: 1, after: 1.3, between, exceeds }];
    const trend = { nights: 2, compared: [], uncompared: [], unchecked: [], slowdowns };
    return summaryOfSuite(withTrend(third, trend), "", earlier);
  };

  it("says without a click what each cell tested, on which commit, and what became worse", () => {
    const html = renderPage(shown(), (path) => path);
    for (const text of [html, renderMarkdown(shown())].map((each) =>
      textOf(each.split(/<details[^>]*scope|<details>/)[0]),
    ))
      for (const words of [
        "o anomaly, but failover time became worse",
        "commit 3333333",
        "between commit 1111111 and commit 2222222: failover time +30%",
        "Workload register on raftkv (3 nodes, simulated), under partition.",
        "3 runs, 2,114 operations, 19 faults, longest outage 2.1 s",
      ])
        expect(text).toContain(words);
    expect(html).toContain('href="store/register/x/report.html"><b>leaders &lt;3&gt;</b>');
    expect(html).toContain("<title>2030-01-01 03:04, 1111111, valid, failover time 1.0 s</title>");
    expect(html).toContain('<details class="section" id="scope">');
  });

  it("fails only beyond its limit", () => {
    expect([shown(), shown(20)].map(({ exitCode }) => exitCode)).toEqual([0, 1]);
    expect(renderJUnit(shown(20))).toMatch(/<failure type="slowdown" message="failover time \+30% .* 20%"/);
  });
});

it("is told to build servers: failures, errors and what was skipped", () => {
  const xml = renderJUnit(whole);
  expect(xml).toContain('tests="6" failures="1" errors="3" skipped="1"');
  expect(xml).toContain('<error type="vacuous" message="vacuous: pause never took effect; raise the');
  expect(xml).toContain('<error type="not run"');
  expect(renderJUnit(summaryOfSuite({ ...summary, cells: [cell("thin", "unknown")] }, ""))).toMatch(
    /errors="1".*<error type="unknown"/s,
  );
  expect(xml).toContain('<failure type="linearizable: stale &lt;read&gt;"');
  expect(xml).toContain('<error message="seed 3: out of files"/>');
  expect(xml).toContain('<skipped message="there is no Docker"/>');
  expect(xml.match(/<testcase /g)).toHaveLength(6);
});

it("is told in Markdown in which a value ends no cell and is no markup", () => {
  const row = renderMarkdown(whole)
    .split("\n")
    .find((line) => line.includes("stale"));
  expect(row).toContain("stale \\<read\\>");
  expect(row).toContain("read \\| 2 after 3");
  expect(row?.match(/(?<!\\)\|/g)).toHaveLength(5);
});

it("says what was timed, and explains the charts only where they are shown", () => {
  expect(page).toMatch(/the trials took.*each square is one run/s);
  expect(renderMarkdown(whole)).not.toContain("each square");
});
