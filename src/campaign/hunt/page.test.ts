import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { textOf } from "../../../reports/html/html.ts";
import { renderPage } from "../output/page.ts";
import { MORE_TIME } from "../scope.ts";
import { HuntOutcome } from "./outcome.ts";
import { pageOfHunt } from "./page.ts";

const FILE = "tests/stored/testdata/0.8.0/projects/dense/store/hunts/diary/2027-01-03-094244/summary.json";
const stored = HuntOutcome.parse(JSON.parse(readFileSync(FILE, "utf8")));
const [finding] = stored.findings;
const earlier = { ...finding, id: "F-000000", headline: "Old bug: it is gone", state: "gone", fails: false };
const effort = (strategy, valid, cpuSeconds) => ({
  ...{ strategy, runs: { valid, invalid: 0, unknown: 0, broken: 0 }, cpuSeconds },
  ...{ operations: 10, seconds: 1, findings: [], foundFirst: [] },
});
const passed = {
  validity: "valid",
  findings: [],
  earlier: [earlier],
  accounts: {
    strategies: [effort("listed-scripts", 20, 10), effort("random", 4, 25)],
    otherCpuSeconds: 15,
    uses: [
      { kind: "fault", name: "partition", count: 31 },
      { kind: "fault", name: "<own>", count: 0 },
    ],
  },
  coverage: {
    ...stored.coverage,
    faults: { covered: ["partition"], missed: ["<own>"] },
    points: { covered: ["compacted"], missed: [] },
    pointRuns: { compacted: 7 },
  },
  scope: {
    checked: [],
    notCompared: [{ what: "the stored values", why: "nothing reads them" }],
    notTried: [
      { kind: "fault", what: "<own>", why: "never took effect" },
      { what: "a snapshot", why: "none seen in 270 writes" },
      { what: "47 small test cases", why: "the hunt ended", remedy: MORE_TIME },
      { what: "one-way", why: "it is not declared", isRoutine: true },
    ],
  },
};

async function pageOf(changes) {
  const page = renderPage(await pageOfHunt({ ...stored, ...changes }, "no-store"), () => undefined);
  const part = (pattern) =>
    textOf((pattern.exec(page)?.[0] ?? "").replaceAll("><", "> <")).replace(/\s+/g, " ");
  return {
    page,
    part,
    open: part(/<header.*?<section class="folded">/s),
    caveats: part(/<div class="notice".*?<\/div>/s),
  };
}

it("opens with the bugs of this hunt, and folds the findings of other commands", async () => {
  const { page, part, open, caveats } = await pageOf({ earlier: [earlier], scope: passed.scope });
  expect(part(/<h1>.*?<\/h1>/)).toContain(`found: ${finding.headline.split(": ")[0]}`);
  expect(open).not.toMatch(/Old bug|passing/);
  expect(page).toContain("Old bug");
  expect(caveats).toBe("");
});

it("shows an earlier finding whose script has made the hunt fail", async () => {
  const failing = { ...earlier, state: "ongoing", fails: true };
  const { open } = await pageOf({ ...passed, validity: "invalid", earlier: [failing] });
  expect(open).toMatch(/1 bug found: Old bug.*it is gone/);
});

it("shows the shares of all CPU time, and what was reached how often", async () => {
  const { page, open } = await pageOf(passed);
  expect(open).toMatch(/25 s 50% 4 .*10 s 20% 20 .*15 s 30%/);
  expect(open).toMatch(/partition cuts network links.* 31 .*1 never reached <own> /);
  expect(open).toMatch(/compacted 7 .*1 never reached A snapshot none seen in 270 writes/);
  expect(page).not.toContain("<own>");
});

it("puts only the caveats on the first screen that could change the decision", async () => {
  const valid = await pageOf(passed);
  expect(valid.caveats).toMatch(/the stored values.*47 small test cases/);
  expect(valid.caveats).not.toMatch(/one-way|snapshot|own/);
  const unknown = await pageOf({ ...passed, validity: "unknown", reason: "the time ran out" });
  expect(unknown.open).toContain("No verdict: the time ran out");
  expect(unknown.page).toContain('<header class="unknown">');
  expect(unknown.caveats).toContain("the stored values");
  expect(unknown.caveats).not.toContain("small test cases");
});
