import { readFileSync } from "node:fs";
import { parse } from "csv-parse/sync";
import type { Page } from "playwright-core";
import { afterAll, expect, it } from "vitest";
import { flawsOf } from "../../../../reports/pages/testing/accessibility.ts";
import { labelsOn, launchBrowser, overlapsAmong } from "../../../../reports/pages/testing/browser.ts";
import { plotFigure } from "../../../../reports/study/plots.ts";
import { comparison } from "../../../compare/comparison.ts";
import { pageOfComparison } from "../../../compare/output.ts";
import { compareTunings, scopeOfTunings } from "../../../compare/tunings.ts";
import { builtins } from "../../../registry.ts";
import { renderPage } from "../../output/page.ts";
import type { Summary } from "../../output/summary.ts";
import { type Conclusion, conclude } from "../conclusion.ts";
import { parseStudy, type StudyInput } from "../study.ts";
import { pageOfTuning } from "./page.ts";

const browser = await launchBrowser();
afterAll(() => browser.close());

/** The outage grows from each configuration to the next, and the first one has too many elections. */
function concluded(fields: Partial<StudyInput>, factor = 1): Conclusion {
  const asked = { metrics: ["outage"], goal: "outage", limits: { "leader-changes": 2 } };
  const study = parseStudy({ name: "s", question: "Which timeout?", ...asked, ...fields }, "s");
  const measured = Object.keys(study.settings).map((setting, i) => ({
    ...{ network: "lan", setting, plan: {} },
    readings: Array.from({ length: 12 }, (_, seed) => ({
      ...{ seed, validity: "valid" as const, summary: "" },
      scope: { checked: [], notCompared: [], notTried: [] },
      figures: { outage: { value: factor * (1 + i + seed / 11) }, "leader-changes": { value: i ? 1 : 4 } },
    })),
  }));
  return conclude(study, measured);
}

async function opened(summary: Promise<Summary>): Promise<Page> {
  const page = await browser.newPage({ viewport: { width: 1280, height: 800 }, offline: true });
  await page.setContent(renderPage(await summary, String));
  return page;
}

async function onFirstScreen(page: Page, selector: string): Promise<number> {
  const boxes = await Promise.all(
    (await page.locator(`${selector}:visible`).all()).map((each) => each.boundingBox()),
  );
  return boxes.filter((box) => box && box.y + box.height <= 800).length;
}

it.each([
  [{ "kv.ticks": [3, 10, 20, 30, 40, 50] }, "Use ticks=10: the mean outage is 2.5 s, against 3.5 s with 20"],
  [
    { "kv.beat": [1, 2], "kv.ticks": [3, 10, 20] },
    "Use beat=1 ticks=10: the mean outage is 2.5 s, against 3.5 s with ticks=20",
  ],
])("has the answer, six configurations and two plots on the first screen, for %j", async (vary, answer) => {
  const page = await opened(pageOfTuning(concluded({ vary }), builtins));
  expect(await page.locator("h1").textContent()).toBe(answer);
  expect((await page.locator("h1").boundingBox())?.height).toBeLessThan(45);
  expect(await page.locator("header code").textContent()).toContain("--set kv.ticks=10");
  expect([await onFirstScreen(page, "tbody tr"), await onFirstScreen(page, "figure")]).toEqual([6, 2]);
  expect(await flawsOf(page)).toEqual([]);
  await page.setViewportSize({ width: 400, height: 800 });
  const labels = await labelsOn(page);
  expect(overlapsAmong(labels)).toEqual([]);
  expect(labels.filter(({ top, bottom }) => bottom - top < 10)).toEqual([]);
});

it("keeps the labels of two close groups apart", async () => {
  const groups = [1, 1.1].map((at) => ({ at, label: "12 runs" }));
  const row = { name: "a", colour: "red", value: 1, low: 1, high: 2, runs: [{ at: 9, label: "" }], groups };
  const plot = await plotFigure(
    { kind: "estimates", title: "", caption: "", x: { title: "s" }, rows: [row] },
    560,
  );
  const page = await browser.newPage();
  await page.setContent(plot.text);
  expect(overlapsAmong(await labelsOn(page))).toEqual([]);
});

it("sorts by keyboard, and saves a CSV file in which a name is no formula", async () => {
  const page = await opened(
    pageOfTuning(concluded({ settings: { '=A1,"x"': {}, constructor: {} } }), builtins),
  );
  const table = page.getByRole("table", { name: "configurations" });
  const firsts = new Set<string | null>();
  for (const key of ["Enter", "Space"]) {
    await table.getByRole("button", { name: "Outage" }).press(key);
    firsts.add(await table.locator("tbody b").first().textContent());
  }
  expect(firsts.size).toBe(2);
  const [download] = await Promise.all([
    page.waitForEvent("download"),
    page.getByText("Save as CSV").press("Enter"),
  ]);
  const [first] = parse(readFileSync(await download.path()), { bom: true, columns: true, cast: true });
  expect(first).toMatchObject({
    configuration: `'=A1,"x"`,
    rating: "bad",
    "outage (s)": expect.closeTo(1.5),
  });
});

it("gives a comparison the same form", async () => {
  const [a, b] = [1, 2].map((factor) => concluded({ vary: { "kv.ticks": [3, 10] } }, factor));
  const page = await opened(
    pageOfComparison(comparison("tunings", "a", "b", compareTunings(a, b), scopeOfTunings(a, b))),
  );
  expect(await page.locator("h1").textContent()).toBe(
    "B is worse: the mean outage rises from 1.50 s to 3.00 s (ticks=3)",
  );
  expect([await onFirstScreen(page, "tbody tr"), await onFirstScreen(page, "figure")]).toEqual([4, 2]);
  expect(await flawsOf(page)).toEqual([]);
});
