/** The answers of the ordinary week, as a log gets them. */
import { copyFileSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { CommandLine } from "../testing/command-line.ts";

const cwd = mkdtempSync(join(tmpdir(), "faultline-layout-"));
const commandLine = new CommandLine();
const SERIALIZABLE = {
  workload: "register",
  workloadOptions: { consistency: "serializable" },
  faults: ["partition"],
};

afterAll(async () => {
  await commandLine.close();
  rmSync(cwd, { recursive: true });
});

/** Checks that the output is short, and that only labelled lines follow its verdict. Resolves to its lines. */
async function answer(line: string, code: number, most: number, verdict: RegExp): Promise<string[]> {
  const ended = await commandLine.run(line.split(" "), { cwd, env: { COLUMNS: undefined } });
  const text = ended.err + ended.out;
  const lines = text.trimEnd().split("\n");
  expect(ended.code, text).toBe(code);
  expect(lines.length, text).toBeLessThanOrEqual(most);
  expect(lines.filter(({ length }) => length > 100)).toEqual([]);
  expect(
    lines.filter((each) => verdict.test(each)),
    text,
  ).toHaveLength(1);
  const after = lines.slice(lines.findIndex((each) => verdict.test(each)) + 1);
  expect(after.filter((each) => !/^ {2}(?:[A-Z][a-z ]+? {2}| {4})/.test(each))).toEqual([]);
  return lines;
}

it("a run that passes takes six lines", async () => {
  const run = "run --nodes 3 --faults partition,kill,clock --duration 20s --fault-interval 3s --seed 1";
  await answer(run, 0, 6, /^VALID {2}No violation found/);
});

it("a bug has one headline in a suite, in repro and in a run, which describes its steps", async () => {
  const base = { nodes: 3, duration: 10, rate: 10, faultInterval: 2 };
  const matrices = [
    { name: "reads", base: SERIALIZABLE, seeds: 2 },
    { name: "crashes", base: { faults: ["kill"] }, vary: { workload: ["set", "watch"] } },
  ];
  writeFileSync(join(cwd, "nightly.yaml"), JSON.stringify({ name: "nightly", base, matrices }));
  const night = await answer(
    "suite nightly.yaml --jobs 1",
    1,
    16,
    /^INVALID {2}1 of 3 tests of nightly failed/,
  );
  const [, id, headline] = /^(F-\w+) {2}new in reads {2}(.*)/m.exec(night.join("\n"));
  expect(headline).toMatch(/^Stale read: a read of r\d returned null/);
  expect(night).toContainEqual(expect.stringMatching(/- \{ f: read.*# returned null/));
  expect((await answer(`repro ${id}`, 1, 14, /^THERE/)).join("\n")).toContain(headline);
  writeFileSync(join(cwd, "plan.json"), JSON.stringify({ ...base, ...SERIALIZABLE, seed: 0 }));
  await answer("run --plan plan.json", 1, 14, /^INVALID {2}Stale read: .*a read of r\d returned/);
});

it("a scenario takes twelve lines", async () => {
  const lines = await answer("repro split-brain", 0, 12, /^The bug is reproduced, and the fix passes/);
  expect(lines).toContainEqual(expect.stringMatching(/^ {2}Lost +\d+ writes that/));
});

it("a study takes twelve lines, and has its limit beside the measured value", async () => {
  copyFileSync("examples/cluster/timeouts.yaml", join(cwd, "tuning.yaml"));
  const lines = await answer("tune tuning.yaml --jobs 1", 0, 12, /^Use electionTicks=15/);
  expect(lines).toContainEqual(expect.stringMatching(/^ {2}5 .*[\d.]+\/run \(limit 1\.3\/run\)/));
});

it("a hunt that passes says in its verdict how much it has tried", async () => {
  const hunt =
    "hunt --workload set --faults kill,pause --duration 3s --trials 12 --seed 1 --jobs 1 --store hunts";
  await answer(hunt, 0, 14, /^VALID {2}No violation in \d+ runs.*, with 2 of 2 kinds of fault/);
});
