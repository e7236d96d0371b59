import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { extracted } from "../../../reports/html/html.ts";
import { background } from "../../cli/testing/background-command.ts";
import { RunDirectory } from "../../store/run-directory.ts";

const PATIENT = { timeout: 100_000, interval: 250 };
const RUN = ["run", "--duration", "1h", "--rate", "10", "--shrink-budget", "0"];
let folder: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "faultline-monitor-"));
  cpSync(new URL("testdata", import.meta.url), folder, { recursive: true });
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

const page = (): string =>
  readFileSync(join(folder, "store/latest/report.html"), "utf8").split("<body>")[1] ?? "";
const gauges = (): string[] => extracted(page(), "viewer-data", 1e8).gauges.map(({ title }) => title);

it("shows a running test, prints its first violation, and keeps the plots in the final report", async () => {
  const command = background(RUN, folder);
  await expect.poll(page, PATIENT).toMatch(/unfinished.*checked \d+ operations/s);
  expect(gauges()).toEqual(["Memory", "CPU"]);
  expect(page().split("</header>")[0]).not.toMatch(/valid/i);
  expect(command.output()).not.toContain("violation");
  const directory = RunDirectory.open(join(folder, "store/latest"));
  expect(directory.hasReport()).toBe(false);
  expect(directory.usage()[0]?.memoryBytes).toBeGreaterThan(10e6);
  writeFileSync(join(folder, "lose"), "");
  await expect.poll(command.output, PATIENT).toMatch(/^violation: /m);
  await expect.poll(page, PATIENT).toMatch(/unfinished.*<h1>Violation/s);
  command.kill("SIGTERM");
  expect((await command.ended).output.match(/^violation: /gm)).toHaveLength(1);
  expect(directory.result()?.validity).toBe("invalid");
  expect(directory.hasReport()).toBe(true);
  expect(gauges()).toEqual(["Memory", "CPU"]);
}, 240_000);

it("ends at a violation that the other thread has found, if it fails fast", async () => {
  const command = background([...RUN, "--fail-fast"], folder);
  await expect.poll(page, PATIENT).toContain("unfinished");
  writeFileSync(join(folder, "lose"), "");
  expect((await command.ended).status).toBe(1);
}, 240_000);

it("prints what a user's checker finds in a suite's trial, unless that is due to the end of the prefix", async () => {
  const suite = {
    name: "s",
    base: { duration: "1h", rate: 10 },
    matrices: [{ name: "m", seeds: 1, reruns: 0 }],
  };
  writeFileSync(join(folder, "suite.yaml"), JSON.stringify(suite));
  const command = background(["suite", "suite.yaml", "--shrink-budget", "0"], folder, { OWN_CHECKERS: "1" });
  await expect.poll(command.output, PATIENT).toMatch(/^violation: own-rule/m);
  command.kill("SIGTERM");
  await command.ended;
}, 240_000);
