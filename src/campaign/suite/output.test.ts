import { describe, expect, it } from "vitest";
import { textOf } from "../../../reports/html/html.ts";
import { CampaignFiles } from "../../store/campaign-files.ts";
import { renderJUnit } from "../output/junit.ts";
import { renderMarkdown } from "../output/markdown.ts";
import { renderPage } from "../output/page.ts";
import { plain } from "../output/table.ts";
import { terminalLines } from "../output/terminal.ts";
import { broken, held, notChecked } from "./declarations.ts";
import { withLimits } from "./measured-night.ts";
import { summaryOfSuite } from "./output.ts";
import { pageOfNight } from "./page.ts";
import type { CellSummary, SuiteFinding, SuiteSummary } from "./summary.ts";
import { greenNights } from "./testing/nights.ts";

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
  ineffectiveFaults: [],
  ...more,
});
const finding: SuiteFinding = {
  signature: "linearizable: stale <read>",
  summary: "process 1 read | 2\nafter <3>",
  known: false,
  tracked: [],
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
    cell("empty", "vacuous", { ineffectiveFaults: ["pause"] }),
    cell("docker", "impossible", { impossible: "there is no Docker" }),
    cell("harness", "broken"),
    cell("later", "not run"),
  ],
  scope: { checked: [], notCompared: [], notTried: [] },
  tracked: [],
  findings: [finding],
  gone: ["watch: lost event"],
  broken: [{ cell: "harness", seed: 3, summary: "out of files" }],
};
const lastNight = { ...summary, started: "2030-01-03T03:04:05.000Z", state: "valid", findings: [] } as const;
const whole = await pageOfNight(summary, "npx faultline suite --resume here", [
  { directory: new CampaignFiles("last"), outcome: lastNight },
]);
const page = renderPage(whole, (path) => `../../../${path}`);

describe("the page of a suite", () => {
  it("says in a sentence what broke, and what of it is new", () => {
    expect(page).toContain(
      "<h1>1 ongoing finding; 1 internal error, 1 inconclusive test and 1 test never run</h1>",
    );
    const names = [...page.matchAll(/aria-label="Details of (.*?)"/g)].map(([, name]) => name);
    expect(names).toEqual([
      "broke",
      "harness error",
      "empty inconclusive",
      "later not run",
      "fine",
      "docker skipped",
    ]);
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
    expect(page).not.toMatch(/ src=/);
  });
});

describe("a night that has become slower", () => {
  const night = (day: number, failover: number): SuiteSummary => ({
    ...{ ...summary, state: "valid", findings: [], broken: [], planned: 3, done: 3 },
    started: `2030-01-0${day}T03:04:05.000Z`,
    commit: { hash: `${day}`.repeat(40), isDirty: false, subject: "Wait <longer>" },
    scope: { checked: [{ kind: "operation", what: "read", count: 525 }], notCompared: [], notTried: [] },
    cells: [
      cell("leaders <3>", "valid", {
        report: "store/register/x/report.html",
        tested: {
          ...{ kind: "plan", system: "raftkv", place: "simulated", workload: "register", nodes: 3 },
          ...{ settings: [], digest: "", faults: ["partition"], checkers: ["linearizable"] },
          guarantees: ["linearizability"],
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
    const limit = { kind: "limit", name: "failover", test: "leaders <3>" } as const;
    const declarations = [
      held({ kind: "test", name: "leaders <3>" }),
      exceeds ? broken(limit, "") : held(limit),
    ];
    return pageOfNight(withLimits(third, { trend, declarations }), "", earlier);
  };

  it("says on which commit it ran, what became worse, and what each test covered", async () => {
    const html = renderPage(await shown(), String);
    for (const text of [html, renderMarkdown(await shown())].map(textOf))
      for (const words of [
        "o violation, but failover time became worse",
        'ommit 3333333 "Wait',
        "etween commit 1111111 and commit 2222222",
        "ailover time +30%",
        "2,114",
        "2.1 s",
      ])
        expect(text).toContain(words);
    for (const markup of [
      "Wait &lt;longer&gt;",
      "workload register on raftkv (3 nodes, simulated), under partition",
      'href="store/register/x/report.html">leaders &lt;3&gt;',
      'title="2030-01-01 03:04, 1111111, passed, failover 1.0 s"',
      "<title>2030-01-02 03:04, 2222222, 1.3 s</title>",
      "git log 1111111..2222222",
      ">2222222</text>",
    ])
      expect(html).toContain(markup);
  });

  it("has one card for the slowdowns of all commits, and tabs that add up", async () => {
    const nights = greenNights(3, 3);
    const [c, b, a] = nights.map(({ outcome }) => outcome);
    const slowdowns = [
      { cell: "test 0", figure: "failover", before: 1, after: 1.3, between: [a, b] },
      { cell: "test 1", figure: "failover", before: 1, after: 1.8, between: [b, c] },
    ];
    const trend = { nights: 2, compared: [], uncompared: [], unchecked: [], slowdowns };
    const tonight = { ...withLimits(c, { trend, declarations: [] }), findings: [finding, finding] };
    const html = renderPage(await pageOfNight(tonight, "", nights.slice(1)), String);
    expect(html).toContain("Failover time +30% to +80% in 2 tests");
    expect(html).toContain("commit 1aaaaaa and commit 2aaaaaa: failover time +80% in test 1");
    expect(html).toContain("git log 0aaaaaa..2aaaaaa");
    expect(html).toMatch(/Slower <span>2<.*Passed <span>1</);
    expect(html).not.toContain("more finding");
  });

  it.each([
    [{}, true],
    [{ unchecked: ["failover"] }, false],
    [{ uncompared: [{ cell: "test 1", figure: "latency", why: "too few runs" }] }, false],
  ])("is ruled out only if everything was compared: %j", async (open, isRuledOut) => {
    const compared = [{ cell: "test 0", figure: "latency" }];
    const trend = { nights: 2, compared, uncompared: [], unchecked: [], slowdowns: [], ...open };
    const html = renderPage(await pageOfNight(withLimits(third, { trend, declarations: [] }), ""), String);
    expect(html.includes("No slowdown")).toBe(isRuledOut);
  });

  it("is unknown, and says why, if a limit was not checked", () => {
    const trend = { nights: 2, compared: [], uncompared: [], unchecked: ["failover"], slowdowns: [] };
    const limit = notChecked({ kind: "limit", name: "failover" }, "no run has measured it", "Add a test.");
    const declarations = [held({ kind: "test", name: "leaders <3>" }), limit];
    const { exitCode, headline } = summaryOfSuite(
      withLimits({ ...third, planned: third.done }, { trend, declarations }),
      "",
    );
    expect([exitCode, headline]).toEqual([
      2,
      expect.stringMatching(/^(?!.*interrupted).*limit on failover time/),
    ]);
  });

  it("comes before a passing finding in the headline", () => {
    const trend = { nights: 2, compared: [], uncompared: [], unchecked: ["failover"], slowdowns: [] };
    const declarations = [
      notChecked({ kind: "limit", name: "failover" }, "no run has measured it", "Add a test."),
    ];
    const night = withLimits({ ...third, planned: third.done }, { trend, declarations });
    const seen = { first: third.started, last: third.started, campaigns: 1, trials: 1 };
    const tracked = [
      {
        ...finding,
        id: "F-1",
        headline: "Stale read",
        state: "gone",
        fails: false,
        trials: 0,
        cells: [],
        settings: [],
        seen,
      },
    ];
    expect(summaryOfSuite({ ...night, tracked }, "").headline).toMatch(
      /limit on failover time.*; 1 passing finding/,
    );
  });

  it("fails only beyond its limit", async () => {
    expect([await shown(), await shown(20)].map(({ exitCode }) => exitCode)).toEqual([0, 1]);
    expect(renderJUnit(await shown(20))).toMatch(
      /<failure type="slowdown" message="failover time \+30% .* 20%"/,
    );
  });
});

it("says once why a test has no verdict, and claims nothing for that test", async () => {
  const [{ outcome }] = greenNights(1, 2);
  const [first, second] = outcome.cells;
  const why = "no write was acknowledged";
  const figures = { ...first.figures, longestOutage: 0, unserved: 12.5 };
  const tested = { ...first.tested, faults: [], checkers: [], guarantees: [] };
  const cells = [
    { ...first, state: "unknown", valid: 0, unknown: 1, undecided: `writes: ${why}`, figures, tested },
    second,
  ];
  const notCompared = cells.map(({ id }) => ({ what: `durability in the test "${id}"`, why }));
  const scope = { checked: [], notCompared, notTried: [] };
  const html = renderPage(await pageOfNight({ ...outcome, state: "unknown", cells, scope }, ""), String);
  const [above, row] = html.slice(html.indexOf("<h1>")).split("<tbody").map(textOf);
  expect(above).toContain(`because 1 of 1 run ended without a verdict on "writes": ${why}`);
  expect(above.match(/durability in the test ".*?"/g)).toEqual(['durability in the test "test 1"']);
  expect(row).not.toMatch(/partition|linearizability|none seen/);
  expect(row).toContain("12.5% without success");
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
  expect(xml).toContain('<error message="seed 3: out of files">');
  expect(xml).toContain('<skipped message="there is no Docker">');
  expect(xml.match(/<testcase /g)).toHaveLength(6);
});

it("is told in Markdown in which a value ends no cell and is no markup", () => {
  const row = renderMarkdown(whole)
    .split("\n")
    .find((line) => line.includes("process 1"));
  expect(row).toContain("read \\| 2 after \\<3\\>");
  expect(row?.match(/(?<!\\)\|/g)).toHaveLength(5);
});

it("prints a green night in a few lines, with the sum of its tests' runs", () => {
  const [{ outcome }] = greenNights(1, 2);
  const [first, search] = outcome.cells;
  const cells = [first, { ...search, figures: { ...search.figures, runs: 1_195 } }];
  const uncompared = [{ cell: first.id, figure: "latency", why: "no earlier night" }];
  const trend = { nights: 1, compared: [], uncompared, unchecked: [], slowdowns: [] };
  const printed = (isVerbose: boolean): string[] =>
    terminalLines(summaryOfSuite({ ...outcome, cells, trend }, ""), { isVerbose }).map(plain);
  expect(printed(false)).toEqual([
    expect.stringMatching(/^VALID {2}All 2 tests of \S+ passed at commit 0aaaaaa$/),
  ]);
  expect(printed(true)).toContain("1,196 runs, 3,000 operations and 24 faults");
  expect(printed(true).join()).toContain("Not compared: median latency in 1 test");
});

it("does not say that a hunt has passed if it was too short", async () => {
  const [{ outcome }] = greenNights(1, 2);
  const night = { ...outcome, cells: [outcome.cells[0], { ...outcome.cells[1], isTooShort: true }] };
  expect(summaryOfSuite(night, "").headline).toBe(
    "1 test passed, and 1 hunt found nothing but was too short",
  );
  expect(renderPage(await pageOfNight(night, "", []), String)).toContain("<small>too short</small>");
});

it("draws each test's own trend, from those of the last thirty nights that ran it on its backend", async () => {
  const nights = greenNights(40, 12);
  // Test number i has had its backend for i + 1 nights.
  for (const [age, { outcome }] of nights.entries())
    for (const { tested } of outcome.cells.slice(0, age)) Object.assign(tested, { place: "docker" });
  const html = renderPage(await pageOfNight(nights[0].outcome, "", nights.slice(1)), String);
  const lines = [...html.matchAll(/data-title="Trend".*?<\/td>/g)].map(
    ([each]) => / d="(.*?)"/.exec(each)?.[1],
  );
  expect(lines.map((path) => path?.split("L").length)).toEqual([
    undefined,
    2,
    3,
    4,
    5,
    6,
    7,
    8,
    9,
    10,
    11,
    12,
  ]);
  expect(html.match(/passed in 30 of 30 nights/g)).toHaveLength(12);
});
