/**
 * What large pages cost to write, and to open in headless Chromium:
 *
 *   npm run bench -- pages [night] [run] [--against CHECKOUT] [--tests 200] [--operations 1000000]
 *
 * `night` has thirty nights of invented figures, and `run` has a stale read near its end. A page counts as open when its
 * script has run and a frame is drawn. The built CHECKOUT renders the same data, and the two pages are opened in turn.
 */

import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { cpuUsage } from "node:process";
import { pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import { asCalled, linearizable } from "../checkers/linearizable/checker.ts";
import { register } from "../checkers/models/register.ts";
import { Budget } from "../core/checker.ts";
import { median } from "../core/statistics.ts";
import { launchBrowser, settled } from "../reports/pages/testing/browser.ts";
import { greenNights } from "../src/campaign/suite/testing/nights.ts";
import { parsePlan } from "../systems/plan.ts";
import { closedLoop } from "./closed-loop.ts";

const OPENINGS = 5;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    against: { type: "string" },
    tests: { type: "string", default: "200" },
    operations: { type: "string", default: "1000000" },
  },
});
const builds = new Map([["this build", new URL("../", import.meta.url)]]);
if (values.against) builds.set(values.against, pathToFileURL(`${resolve(values.against, "dist")}/`));

interface Case {
  /** A selector that matches once the page is ready. */
  readonly ready: string;
  /** Loads the modules of a build, and returns what renders the page. */
  load(dist: URL): Promise<() => Promise<string>>;
}

function night(): Case {
  const [tonight, ...earlier] = greenNights(30, Number(values.tests));
  return {
    ready: "#tests td",
    async load(dist) {
      const { renderPage } = await import(`${dist}src/campaign/output/page.js`);
      // Release 0.7 made the page from the summary for the terminal.
      const file = existsSync(new URL("src/campaign/suite/page.js", dist)) ? "page" : "output";
      const { summaryOfSuite, pageOfNight = summaryOfSuite } = await import(
        `${dist}src/campaign/suite/${file}.js`
      );
      return async () => renderPage(await pageOfNight(tonight?.outcome, "", earlier), String);
    },
  };
}

function run(): Case {
  const operations = Number(values.operations);
  const history = closedLoop({
    kind: "reg",
    operations,
    clients: 100,
    keys: 100,
    unknown: 0.01,
    stale: 0.9,
    seed: 1,
  });
  const verdict = linearizable(register(), asCalled).check(history, new Budget(20_000_000));
  const result = {
    validity: verdict.validity,
    vacuous: false,
    summary: verdict.reason,
    verdicts: [verdict],
    faults: [],
    nodeEnds: [],
    reached: {},
    counts: { operations, events: 0, virtualSeconds: history.end / 1e9 },
    traceHash: "",
    phases: { load: 0, end: history.end },
    notes: [],
  };
  const whole = {
    plan: parsePlan({ concurrency: 100 }),
    history,
    torn: false,
    trace: [],
    messages: [],
    result,
  };
  return {
    ready: "#matches:not(:empty)",
    async load(dist) {
      const { renderReport } = await import(`${dist}reports/pages/run.js`);
      const { explainer } = await import(`${dist}systems/raftkv/explain/explainer.js`);
      return () => renderReport(whole, { explainer, repeat: "npx faultline run" });
    },
  };
}

async function measure(name: string, { ready, load }: Case): Promise<void> {
  const pages = [];
  for (const [build, dist] of builds) {
    const render = await load(dist);
    const before = cpuUsage();
    const html = await render();
    const { user, system } = cpuUsage(before);
    const file: string = join(folder, `${name}-${pages.length}.html`);
    writeFileSync(file, html);
    const written = `written in ${((user + system) / 1e6).toFixed(1)} CPU-s, ${(html.length / 1e6).toFixed(2)} MB`;
    pages.push({ build, file, written, times: [] as number[], costs: [] as number[] });
  }
  for (let i = 0; i < OPENINGS; i++)
    for (const { file, times, costs } of pages) {
      const page = await browser.newPage({ viewport: { width: 1280, height: 800 } });
      page.setDefaultTimeout(300_000);
      const session = await page.context().newCDPSession(page);
      await session.send("Performance.enable");
      const began = performance.now();
      await page.goto(pathToFileURL(file).href);
      await page.waitForSelector(ready, { state: "attached" });
      await settled(page);
      times.push((performance.now() - began) / 1e3);
      const { metrics } = await session.send("Performance.getMetrics");
      costs.push(metrics.find((metric) => metric.name === "ProcessTime")?.value ?? Number.NaN);
      await page.close();
    }
  for (const { build, written, times, costs } of pages)
    console.log(
      `${name}, ${build}: ${written}, opened in ${median(times).toFixed(2)} s and ${median(costs).toFixed(2)} CPU-s (medians of ${OPENINGS})`,
    );
}

const folder = mkdtempSync(join(tmpdir(), "faultline-bench-pages-"));
const browser = await launchBrowser();
try {
  for (const [name, prepare] of Object.entries({ night, run }))
    if (positionals.length === 0 || positionals.includes(name)) await measure(name, prepare());
} finally {
  await browser.close();
  rmSync(folder, { recursive: true, force: true });
}
