import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { CampaignFiles } from "./campaign-files.ts";
import { dropOldReports, keepExamples, keepReports, keptReport } from "./night-reports.ts";

let store: string;
beforeEach(() => {
  store = mkdtempSync(join(tmpdir(), "faultline-reports-"));
});
afterEach(() => rmSync(store, { recursive: true }));

function write(path: string, text: string): string {
  mkdirSync(dirname(join(store, path)), { recursive: true });
  writeFileSync(join(store, path), text);
  return join(store, path);
}

/** A run with a report of ten bytes. */
function run(name: string): string {
  write(`set/${name}/plan.json`, "{}");
  return dirname(write(`set/${name}/report.html`, "0123456789"));
}

const night = (name: number): string => join(store, `suites/s/${name}`);
const has = (name: number, runs: string): boolean[] =>
  [...runs].map((each) => keptReport(night(name), "set", each) !== undefined);

it("keeps a report with the one that it links to, or neither, and follows no link", () => {
  const runs = [..."abcde"].map(run);
  write("set/a/related.json", '{ "original": "set/b" }');
  write("set/c/related.json", '{ "original": "set/d" }');
  rmSync(join(runs[4], "report.html"));
  symlinkSync(join(runs[0], "plan.json"), join(runs[4], "report.html"));
  keepReports(night(1), [runs[0], runs[2], runs[4]], { nights: 1, bytes: 35 });
  expect(has(1, "abcde")).toEqual([true, true, false, false, false]);
});

it.each([
  { nights: 2, bytes: 100 },
  { nights: 100, bytes: 25 },
])("keeps the reports of the newest nights, within %j", (limits) => {
  for (const name of [1, 2, 3]) keepReports(night(name), [run("a")]);
  dropOldReports(CampaignFiles.below(store, "suites", "s"), limits);
  expect([1, 2, 3].flatMap((name) => has(name, "a"))).toEqual([false, true, true]);
});

it("drops the examples of green nights without the reports of an older finding", () => {
  keepReports(night(1), [run("a")]);
  for (const name of [1, 2, 3]) keepExamples(night(name), [run("a"), run("b")]);
  dropOldReports(CampaignFiles.below(store, "suites", "s"), { nights: 30, bytes: 25 });
  expect([1, 2, 3].map((name) => has(name, "ab").join())).toEqual(["true,false", "false,false", "true,true"]);
});
