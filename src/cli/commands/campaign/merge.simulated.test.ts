/** Shards, each run in a directory of its own, and their stores brought together as a build server would. */
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { faultline } from "../../../../tests/testing/command-line.ts";
import { smallSuite, suiteOutputs } from "../../testing/suite-outputs.ts";

const home = mkdtempSync(join(tmpdir(), "faultline-merge-"));
afterAll(() => rmSync(home, { recursive: true, force: true }));

function machine(): string {
  const path = mkdtempSync(join(home, "machine-"));
  writeFileSync(join(path, "s.yaml"), smallSuite);
  return path;
}

/** A directory with the stores of two shards below downloads/. */
async function shards(words: readonly string[]): Promise<string> {
  const merging = machine();
  for (const index of [1, 2]) {
    const cwd = machine();
    await faultline([...words, "--jobs", "1", "--shard", `${index}/2`], cwd);
    cpSync(join(cwd, "store"), join(merging, "downloads", `shard-${index}`), { recursive: true });
    rmSync(cwd, { recursive: true });
  }
  return merging;
}

const PLANTED = [
  "-n",
  "3",
  "-d",
  "2",
  "-f",
  "none",
  "-w",
  "kv",
  "--bug",
  "txn-sees-own-puts",
  "--shrink-budget",
  "0",
];

it("merges a suite into the pages of one that ran whole, but not if a shard is missing", async () => {
  const [whole, merging] = [machine(), await shards(["suite", "s.yaml"])];
  expect((await faultline(["suite", "s.yaml", "--jobs", "1", "--shrink-budget", "0"], whole)).status).toBe(1);
  expect(await faultline(["merge", "downloads/shard-1"], merging)).toMatchObject({
    status: 254,
    stderr: expect.stringContaining("missing: 2/2"),
  });
  expect((await faultline(["merge", "downloads", "--shrink-budget", "0"], merging)).status).toBe(1);
  expect(suiteOutputs(join(merging, "store"))).toEqual(suiteOutputs(join(whole, "store")));
  expect(existsSync(join(merging, "store/latest/report.html"))).toBe(true);
});

it("merges a sweep into the lines of one that ran whole", async () => {
  const words = ["sweep", ...PLANTED, "--trials", "5", "--keep-going"];
  const whole = await faultline([...words, "--jobs", "1"], machine());
  const merged = await faultline(["merge", "downloads", "--shrink-budget", "0"], await shards(words));
  const timeless = (text: string) => text.replace(/[\d.]+ CPU|\d{4}-[\d-]+seed/g, "");
  expect([merged.status, timeless(merged.stdout)]).toEqual([1, timeless(whole.stdout)]);
});

it("merges the findings of a hunt, with their runs", async () => {
  const merging = await shards(["hunt", ...PLANTED, "--trials", "7", "--keep-going", "--seed", "1"]);
  const { status, stdout } = await faultline(
    ["merge", "downloads", "--shrink-budget", "0", "--json", "all.json"],
    merging,
  );
  expect([status, stdout]).toEqual([1, expect.stringMatching(/^ {2}Runs +7 /m)]);
  const [{ stored }] = JSON.parse(readFileSync(join(merging, "all.json"), "utf8")).findings;
  expect(existsSync(join(merging, stored.report))).toBe(true);
});
