/** `faultline suite` as a person meets it: the built command line, in a directory of its own. */
import { spawn, spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import type { SuiteSummary } from "../../../campaign/suite/summary.ts";
import { MAIN } from "../../testing/main.ts";

let home: string;
beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), "faultline-suite-"));
});
afterEach(() => {
  rmSync(home, { recursive: true });
});

const SUITE = `
name: mine
base: { duration: 6, rate: 15, faultInterval: 1 }
matrices:
  - name: sound
    base: { faults: [kill, partition] }
    vary: { workload: [register, set], nodes: [3, 5] }
    seeds: 3
  - name: planted
    base: { bug: quorum-half, nodes: 4, faults: [partition] }
    seeds: 4
`;

const TINY = "{ nodes: 1, duration: 1, faults: [] }";
const UNSHRUNK = ["--shrink-budget", "0"];

function suite(words: readonly string[], more: NodeJS.ProcessEnv = {}) {
  const env = { ...process.env, ...more, NO_COLOR: "1" };
  const { status, stdout, stderr } = spawnSync(process.execPath, [...MAIN, "suite", ...words, ...UNSHRUNK], {
    cwd: home,
    env,
    encoding: "utf8",
  });
  return { status, stdout, stderr };
}

const directories = (store: string): string[] =>
  readdirSync(join(home, store, "suites/mine"))
    .sort()
    .map((name) => join(store, "suites/mine", name));
const read = (...path: string[]): string => readFileSync(join(home, ...path), "utf8");
const summaryOf = (directory: string) => JSON.parse(read(directory, "summary.json")) as SuiteSummary;

/** Without what two runs of a suite may differ in. */
function essence({ started: _, elapsed: _1, tracked: _3, unsaved, findings, ...rest }: SuiteSummary) {
  return {
    ...rest,
    unsaved: unsaved?.ids,
    cells: rest.cells.map(({ report, elapsed: _4, ...cell }) => ({
      ...cell,
      hasReport: report !== undefined,
    })),
    findings: findings.map(({ since: _2, example, tracked, ...finding }) => ({
      ...finding,
      seed: example.seed,
      tracked: tracked?.map(({ id, state, seen }) => [id, state, seen.trials]),
    })),
  };
}

describe("a suite", () => {
  it("says what broke, keeps it, tells build servers, and knows the next time that it is not new", () => {
    writeFileSync(join(home, "mine.yaml"), SUITE);
    const job = join(home, "job.md");
    const first = suite(["mine.yaml"], { GITHUB_STEP_SUMMARY: job });
    expect(first.status).toBe(1);
    expect(first.stdout).toMatch(/^INVALID {2}1 of 5 tests of mine failed.*, with \d new findings?/m);
    expect(first.stderr.match(/^ {2}ok +sound: .* 3 runs /gm)).toHaveLength(4);
    expect(first.stderr.match(/^ {2}FAIL +planted /gm)).toHaveLength(1);
    const [directory] = directories("store") as [string];
    const summary = summaryOf(directory);
    expect(summary.cells.map(({ state }) => state)).toEqual(["valid", "valid", "valid", "valid", "invalid"]);
    const [finding] = summary.findings;
    expect(finding).toMatchObject({ known: false, cells: ["planted"], suites: 1 });
    expect(existsSync(join(home, finding?.example.run as string, "report.html"))).toBe(true);
    expect(first.stdout).toMatch(/Repeat +npx faultline repro F-/);
    expect(read(directory, "index.html")).toContain('id="findings"');
    expect(read(directory, "junit.xml")).toContain('tests="1" failures="1" errors="0"');
    expect(readFileSync(job, "utf8")).toBe(read(directory, "summary.md"));

    const signatures = summary.findings.map(({ signature }) => signature);
    writeFileSync(join(home, "mine.yaml"), `${SUITE}    known: ${JSON.stringify(signatures)}\n`);
    const second = suite(["mine.yaml", "--jobs", "1"]);
    expect(second.status).toBe(0);
    const [, next] = directories("store") as [string, string];
    expect(summaryOf(next).findings[0]).toMatchObject({ known: true, since: summary.started, suites: 2 });
  });

  it("that was killed goes on to the result that it would have had", async () => {
    writeFileSync(join(home, "mine.yaml"), SUITE);
    suite(["mine.yaml", "--store", "whole", "--jobs", "1"]);
    const child = spawn(
      process.execPath,
      [...MAIN, "suite", "mine.yaml", "--store", "halves", "--jobs", "1"],
      {
        cwd: home,
        stdio: "ignore",
      },
    );
    const over = new Promise((resolve) => {
      child.once("close", resolve);
    });
    const trials = (): number => {
      const [directory] = existsSync(join(home, "halves/suites/mine")) ? directories("halves") : [];
      const file = directory === undefined ? "" : join(home, directory, "trials.jsonl");
      return existsSync(file) ? readFileSync(file, "utf8").split("\n").length - 1 : 0;
    };
    while (trials() < 4) await delay(20);
    child.kill("SIGKILL");
    await over;
    const [directory] = directories("halves") as [string];
    expect(existsSync(join(home, directory, "summary.json"))).toBe(false);
    const done = trials();
    expect(done).toBeLessThan(16);
    const resumed = suite(["--resume", directory, "--jobs", "1"]);
    expect(resumed.status).toBe(1);
    expect(resumed.stdout).toMatch(/Report +halves\//);
    expect(resumed.stdout).not.toMatch(/Report +store\//);
    const [whole] = directories("whole") as [string];
    expect(essence(summaryOf(directory))).toEqual(essence(summaryOf(whole)));
  });

  it("links a cell that passes to a report, and fails for a slowdown beyond its limit", () => {
    const text = `name: mine\nmaxSlowdown: { latency: 50 }\nmatrices: [{ name: m, base: ${TINY}, seeds: 8 }]\n`;
    writeFileSync(join(home, "mine.yaml"), text);
    expect(suite(["mine.yaml"])).toMatchObject({
      status: 254,
      stderr: expect.stringMatching(/--save-reference reference.json.*reference: reference.json/s),
    });
    expect(suite(["mine.yaml", "--jobs", "1", "--save-reference", "reference.json"])).toMatchObject({
      status: 0,
      stdout: expect.stringContaining("only sets the reference"),
    });
    writeFileSync(join(home, "mine.yaml"), `${text}reference: reference.json\n`);
    const [first] = directories("store") as [string];
    const [, link] = /href="(runs[^"]*report\.html)"/.exec(read(first, "index.html"));
    expect(read(first, link)).toContain("<title>valid: ");
    // The reference is made to have been a hundred times as fast.
    const faster = (key, value) => (key === "value" ? value / 100 : value);
    writeFileSync(
      join(home, "reference.json"),
      JSON.stringify(JSON.parse(read(".", "reference.json"), faster)),
    );
    const second = suite(["mine.yaml", "--jobs", "1", "--seed", "100"]);
    expect([second.status, second.stdout]).toEqual([
      1,
      expect.stringContaining("median latency became worse"),
    ]);
    expect(second.stdout).toMatch(/Speed .* from \d+ µs to [\d.]+ ms .*maxSlowdown of \d+ µs \(\+50%\)/);
  });

  it("can have other seeds every night", () => {
    writeFileSync(
      join(home, "mine.yaml"),
      `name: mine\nmatrices: [{ name: m, base: ${TINY}, vary: { workload: [register, set] }, seeds: 3 }]\n`,
    );
    suite(["mine.yaml", "--seed", "700", "--jobs", "1"]);
    const trials = read(directories("store")[0] as string, "trials.jsonl")
      .trim()
      .split("\n");
    const seeds = new Set(trials.map((trial) => (JSON.parse(trial) as { seed: number }).seed));
    expect([...seeds].sort()).toEqual([700, 701, 702]);
  });

  it.each(["", "missing/summary.md"])("keeps its verdict if GITHUB_STEP_SUMMARY is %j", (file) => {
    writeFileSync(
      join(home, "one.yaml"),
      "name: mine\nmatrices: [{ name: m, base: { duration: 2, faults: [] } }]\n",
    );
    const { status, stdout, stderr } = suite(["one.yaml", "--jobs", "1"], { GITHUB_STEP_SUMMARY: file });
    expect([status, stdout]).toEqual([0, expect.stringMatching(/^VALID/)]);
    expect(stderr.includes("cannot be written")).toBe(file !== "");
  });

  it("goes on with further seeds until its budget ends, if a matrix says so", () => {
    const matrix = `{ name: m, untilBudget: true, base: ${TINY} }`;
    writeFileSync(join(home, "one.yaml"), `name: mine\nmatrices: [${matrix}]\n`);
    const outcome = (...words: string[]) =>
      JSON.parse(suite(["one.yaml", "--jobs", "1", "--json", ...words]).stdout);
    expect(outcome()).toMatchObject({ state: "valid", done: 1 });
    const began = Date.now();
    const { done, planned } = outcome("--budget", "3s");
    // On a busy machine the budget ends the first trial.
    expect([Date.now() - began >= 3_000, Math.max(1, done)]).toEqual([true, planned]);
  });

  it("out of budget says what was not run", () => {
    writeFileSync(join(home, "mine.yaml"), SUITE);
    const { status, stdout } = suite(["mine.yaml", "--budget", "1ms", "--jobs", "1"]);
    expect(status).toBe(2);
    expect(stdout).toContain("nothing was run");
    expect(stdout).toMatch(/5 tests\. Raise --budget/);
    expect(stdout).toMatch(/Not tested +sound: .* and .* \(the time ran out\).*--budget/);
    expect(stdout).toMatch(/Resume +npx faultline suite --resume store\/suites\/mine\//);
  });

  it.each<[readonly string[], RegExp]>([
    [[], /suite: this folder has no suite\.yaml; .*smoke, nightly, isolation/],
    [["nigthly"], /nigthly: no such suite; there are smoke, nightly, isolation, or name a file/],
    [["nowhere.yaml"], /nowhere\.yaml: cannot be read: ENOENT/],
    [["--resume", "store"], /store: no suite; expected a directory such as/],
    [["--resume", "store", "--seed", "9"], /--seed: a suite that is resumed keeps its settings/],
    [["smoke", "--budget", "soon"], /--budget: soon is not a time/],
    [["smoke", "--jobs", "0"], /--jobs: 0 is not a whole number of at least 1/],
    [["bad.yaml"], /bad\.yaml: matrices\.0: there is no "workload"; there are name, base, vary/],
    [["typo.yaml"], /mine, m: workload=regster: .*did you mean register/],
  ])("says what is wrong with %j, and leaves nothing", (words, message) => {
    writeFileSync(join(home, "bad.yaml"), "name: mine\nmatrices: [{ name: m, workload: register }]\n");
    writeFileSync(
      join(home, "typo.yaml"),
      "name: mine\nmatrices: [{ name: m, vary: { workload: [regster] } }]\n",
    );
    const { status, stderr } = suite(words);
    expect(stderr).toMatch(message);
    expect(stderr.trim().split("\n")).toHaveLength(1);
    expect(status).toBe(254);
    expect(existsSync(join(home, "store"))).toBe(false);
  });
});
