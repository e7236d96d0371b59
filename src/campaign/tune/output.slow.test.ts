import { expect, it } from "vitest";
import { builtins } from "../../registry.ts";
import { renderJUnit } from "../output/junit.ts";
import { renderMarkdown } from "../output/markdown.ts";
import { renderPage } from "../output/page.ts";
import { plain } from "../output/table.ts";
import { terminalLines } from "../output/terminal.ts";
import { conclude } from "./conclusion.ts";
import { openingOf, summaryOfTuning } from "./output.ts";
import { pageOfTuning } from "./page/page.ts";
import type { Reading } from "./reading.ts";
import { parseStudy } from "./study.ts";

const readings = (outage: number): Reading[] =>
  Array.from({ length: 8 }, (_, seed) => ({
    seed,
    validity: "valid",
    summary: "",
    figures: { outage: { value: outage + seed / 10 } },
  }));

it("answers first, names what is worse, and takes no setting for markup", async () => {
  const hostile = "</script><script>alert(1)</script>";
  const settings = { quick: { "raftkv.electionTicks": 5, client: "n1 n2" }, [hostile]: {} };
  const study = parseStudy(
    { name: "s", question: "Which one?", settings, metrics: ["outage"], goal: "outage" },
    "s",
  );
  const tried = (setting: string, outage: number) => ({
    network: "lan",
    setting,
    plan: {},
    networkFaults: [],
    readings: readings(outage),
  });
  const conclusion = conclude(study, [tried("quick", 1), tried(hostile, 5)]);
  const page = renderPage(await pageOfTuning(conclusion, builtins), String);
  const [header = "", rest = ""] = page.split("</header>");
  expect(header).toMatch(/Which one\?.*<h1>Use quick: the mean outage is <span>1.35 s<\/span>, against/s);
  expect(header).toMatch(/--set raftkv.electionTicks=5 --set \S+client=\S+n1 n2/s);
  expect(rest).toMatch(/worse: 3.96× the best.*confidence interval.*>mean outage \(s\)<\/text>/s);
  expect(page).not.toContain("<script>alert");
});

it("fails a test case for each configuration that broke a guarantee, and exits with 0 if all were checked", () => {
  const settings = { valid: {}, invalid: {}, unknown: {} };
  const study = parseStudy({ name: "s", question: "How long?", settings, metrics: ["outage"] }, "s");
  const measured = (["valid", "invalid", "unknown"] as const).map((validity) => ({
    ...{ network: "lan", setting: validity, plan: {}, networkFaults: [] },
    readings: readings(1).map((each) => ({ ...each, validity, headline: "Lost write" })),
  }));
  const summary = summaryOfTuning(conclude(study, measured));
  const checked = measured.filter(({ setting }) => setting !== "unknown");
  expect(summaryOfTuning(conclude(study, checked)).exitCode).toBe(0);
  expect(summary).toMatchObject({ exitCode: 2, headline: expect.stringMatching(/^1 of 3 .* broke/) });
  expect(renderJUnit(summary)).toMatch(
    /tests="3" failures="1" errors="1".*"invalid \(lan\)"><failure message="invalid with seed 0: Lost write"/s,
  );
});

it("names the report of a violation, and the command that repeats it, in every output", async () => {
  const study = parseStudy({ name: "s", question: "?", settings: { a: {} }, metrics: ["outage"] }, "s");
  const stored = {
    directory: "store/run",
    report: "store/run/report.html",
    repeat: "faultline run --seed 3",
  };
  const all = readings(1).map(
    (each): Reading => (each.seed < 3 ? each : { ...each, validity: "invalid", stored }),
  );
  const conclusion = conclude(study, [
    { network: "lan", setting: "a", plan: {}, networkFaults: [], readings: all },
  ]);
  const summary = await pageOfTuning(conclusion, builtins);
  const page = renderPage(summary, (path) => `../${path}`);
  const terminal = plain(terminalLines(summary, { isVerbose: false, isRemote: false }));
  for (const output of [
    page,
    terminal,
    renderMarkdown(summary),
    renderJUnit(summary),
    JSON.stringify(conclusion),
  ])
    expect(output).toMatch(/store\/run\/report.html.*faultline run --seed 3/s);
  expect(page).toContain('href="../store/run/report.html"');
});

it("names the overrides in every output, and in the flags that apply the choice", async () => {
  const given = { name: "s", question: "?", settings: { a: {} }, metrics: ["outage"], goal: "outage" };
  const measured = [{ network: "lan", setting: "a", plan: {}, readings: readings(1) }];
  const conclusion = conclude(parseStudy(given, "s"), measured, false, { "raftkv.electionTicks": 50 });
  const summary = await pageOfTuning(conclusion, builtins);
  const terminal = plain(terminalLines(summary, { isVerbose: false, isRemote: false }));
  const others = [renderPage(summary, String), renderMarkdown(summary), renderJUnit(summary)];
  for (const output of [terminal, ...others, JSON.stringify(conclusion)])
    expect(output.replaceAll("\\", "")).toContain("Every run had --set raftkv.electionTicks=50.");
  expect(terminal).toMatch(/Use +--set raftkv.electionTicks=50/);
});

it("says what it will do, and explains the figures of an interrupted study", async () => {
  const metrics = ["outage", "latency-p99", "unserved"];
  const study = parseStudy(
    { name: "s", question: "?", settings: { a: {}, b: {} }, metrics, goal: "outage", seeds: 8 },
    "s",
  );
  expect(openingOf(study, 600)).toMatch(
    /^Comparing 2 configurations, with 8 runs each \(16 in all\).* 10 minutes/,
  );
  const shares = { lost: 0.3, rejected: 0.1, waited: 0, heldBack: 0 };
  const load = { rate: 10, clients: 5, timeout: 5, requests: 100, isOpenLoop: true, ...shares };
  const figures = { unserved: { value: 40 }, "latency-p99": { value: 5_000, isUnfinished: true } };
  const measured = ["a", "b"].map((setting, i) => ({
    ...{ network: "lan", setting, plan: {} },
    readings: readings(1 + 4 * i)
      .slice(0, 2)
      .map((each) => ({ ...each, load, figures: { ...each.figures, ...figures } })),
  }));
  const summary = await pageOfTuning(conclude(study, measured, true, { place: "docker" }), builtins);
  const [header, rest] = renderPage(summary, String).split("The answer in full");
  for (const text of [
    "Undecided: the mean outage",
    "interrupted after 2 of 8 runs each",
    "Every run had --place docker.",
    "More runs may decide: add --trials 40",
  ])
    expect(header).toContain(text);
  expect(rest).toContain(
    "40% of the requests were unserved: 30% that failed or timed out, plus 10% that were refused",
  );
  expect(rest).toContain("the true value is unknown");
});

it.each([
  ["only zeros", [0, 0]],
  ["a leader with zeros", [0, 3]],
  ["an outlier", [0.001, 5_000]],
])("has a plot for %s only if it shows something", async (_, factors) => {
  const settings = { 0: {}, 1: {} };
  const study = parseStudy({ name: "s", question: "?", settings, metrics: ["outage"], goal: "outage" }, "s");
  const measured = factors.map((factor, i) => ({
    ...{ network: "lan", setting: `${i}`, plan: {}, networkFaults: [] },
    readings: readings(1).map((each) => ({
      ...each,
      figures: { outage: { value: factor * (1 + each.seed) } },
    })),
  }));
  const page = renderPage(await pageOfTuning(conclude(study, measured), builtins), String);
  const text = page.slice(page.indexOf("<main"));
  expect(/<text[^>]*>10<\/text>/.test(text)).toBe(factors.some(Boolean));
  expect(text.includes("<figure")).toBe(factors.some(Boolean));
  expect(text).not.toMatch(/NaN|Infinity/);
});

it("plots the single runs first if they fall into two groups, and gives the size of each group", async () => {
  const vary = { "kv.ticks": [5, 10] };
  const study = parseStudy({ name: "s", question: "Which?", vary, metrics: ["outage"], goal: "outage" }, "s");
  const measured = Object.keys(study.settings).map((setting, i) => ({
    ...{ network: "lan", setting, plan: {} },
    readings: readings(1).map((each) => ({
      ...each,
      figures: { outage: { value: each.seed / 100 + (i === 1 && each.seed < 3 ? 9 : 1) } },
    })),
  }));
  const page = renderPage(await pageOfTuning(conclude(study, measured), builtins), String);
  const [, first] = page.split("<figure");
  expect(first).toMatch(/>5 runs<\/text>.*>3 runs<\/text>/s);
});
