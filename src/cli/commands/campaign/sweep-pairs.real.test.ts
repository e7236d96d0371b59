import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { split } from "shlex";
import { afterAll, expect, it } from "vitest";
import { faultline } from "../../../../tests/testing/command-line.ts";

const home = mkdtempSync(join(tmpdir(), "faultline-pairs-"));
afterAll(() => rmSync(home, { recursive: true, force: true }));
const pairs = (...words: string[]) =>
  faultline(["sweep", "--pairs", "--jobs", "1", "--shrink-budget", "0", ...words], home);

it("passes a clean store, and says which pairs it has tested", async () => {
  const { status, stdout } = await pairs("--faults", "sync-error,power,partition", "--trials", "3");
  expect(stdout).toMatch(/^VALID.*\n +Runs +9\b.*\n +Reached .*3 of 3 pairs of faults$/m);
  expect(status).toBe(0);
});

it("finds a planted bug, and prints a line that repeats it", async () => {
  const { status, stdout } = await pairs(
    "--faults",
    "partition,pause",
    "--bug",
    "quorum-half",
    "--trials",
    "40",
    "--verbose",
  );
  expect(status).toBe(1);
  const repeat = /Repeat +npx faultline (.*)/.exec(stdout)?.[1] ?? "";
  expect((await faultline([...split(repeat), "--shrink-budget", "0"], home)).status).toBe(1);
});

it("is vacuous if a fault never took effect", async () => {
  const { status, stdout } = await pairs(
    "--faults",
    "clock,watch-hunt",
    "--workload",
    "register",
    "--trials",
    "1",
  );
  expect(stdout).toContain("vacuous: watch-hunt never took effect in any run");
  expect(status).toBe(2);
});

it("refuses a single fault", async () => {
  expect(await pairs("--faults", "kill")).toMatchObject({
    status: 254,
    stderr: expect.stringContaining("at least two faults"),
  });
});

it("takes the faults of regions, and makes every run although their seeds have gaps", async () => {
  const regions = ["--set", "regions.nodes=us,us,eu,eu,ap", "--set", "regions.roundTripMs=200"];
  const faults = "region-outage,region-partition,membership,delay";
  const { status, stdout } = await pairs(...regions, "--faults", faults, "--trials", "2");
  expect(stdout).toMatch(/^VALID {2}No violation in .*\n +Runs +12\b/);
  expect(status).toBe(0);
});
