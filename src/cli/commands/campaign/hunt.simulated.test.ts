/** `faultline hunt` and `zoo --blind`, through the built command line. */
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { split } from "shlex";
import { afterAll, expect, it } from "vitest";
import { faultline, started } from "../../../../tests/testing/command-line.ts";
import { init } from "../../../project/testing/folder.ts";

const home = mkdtempSync(join(tmpdir(), "faultline-hunt-"));
afterAll(() => rmSync(home, { recursive: true, force: true }));
const call = (line: string, env = {}) => faultline(split(line), home, undefined, env);
const COUNTER = fileURLToPath(new URL("../../../../tests/docs/testing/counter.cjs", import.meta.url));

it("finds a bug of a user's system, with a line that repeats it, and shrinks it", async () => {
  await init(home, "simulated");
  const hunted = await call(
    "hunt --set bug=true --seed 1 --trials 99 --jobs 1 --shrink-budget 1 --verbose --json hunt.json",
    { NODE_OPTIONS: `--require "${COUNTER}"`, COUNTS_FILE: join(home, "counts") },
  );
  expect(hunted).toMatchObject({
    status: 1,
    stdout: expect.stringMatching(/F-\w+ {2}new .*linearizable.*INVALID {2}1 new finding/s),
  });
  const [{ stored, shrunk }] = JSON.parse(readFileSync(join(home, "hunt.json"), "utf8")).findings;
  // Each of the two reports is whole, and was rendered once.
  for (const { report } of [stored, shrunk])
    expect(readFileSync(join(home, report), "utf8")).not.toContain("The whole report replaces this page");
  expect(readFileSync(join(home, "counts"), "utf8").match(/"kind":"report"/g)).toHaveLength(2);
  expect(await call(`${stored.repeat.replace("npx faultline ", "")} --shrink-budget 0`)).toMatchObject({
    status: 1,
  });

  const [, more] =
    /Not tested +.*\bone-way\b.*does not declare.*(--faults [\w,-]+)/.exec(hunted.stdout) ?? [];
  const wider = await call(`hunt ${more} --trials 1 --seed 1 --jobs 1 --no-corpus --verbose`);
  expect(wider.stdout).toMatch(/random run \d of 1$/m);
  expect(wider.stdout).not.toContain("does not declare");

  mkdirSync(join(home, "store/corpus/quorum/simulated"), { recursive: true });
  writeFileSync(join(home, "store/corpus/quorum/simulated/0000000000000000.json"), "{");
  expect(await call("hunt --trials 4 --seed 2 --jobs 1")).toMatchObject({
    status: 0,
    stdout: expect.stringMatching(/VALID {2}No violation in \d+ runs.*, with \d+ of \d+ kinds of fault/),
    stderr: expect.stringMatching(/skipped 1 damaged file/),
  });
});

it("gives its summary when it is interrupted", async () => {
  // With a single client there are no scripts, so a random run finds the bug and enters the corpus.
  const words =
    "hunt --system raftkv --bug txn-sees-own-puts -w bank --concurrency 1 -s 1 --keep-going --budget 1h --trials 99 --jobs 1 --store cut";
  const child = started(words.split(" "), home);
  let out = "";
  child.stdout?.on("data", (piece) => {
    const isFirst = !out.includes("found after");
    out += piece;
    if (isFirst && out.includes("found after")) child.kill("SIGINT");
  });
  expect(await once(child, "close")).toEqual([130, null]);
  expect(out).toMatch(/with the planted bug.*F-\w+ {2}new .*Repeat +npx faultline repro.*INVALID.*Runs /s);
  expect(readdirSync(join(home, "cut/corpus/raftkv/simulated"))).not.toEqual([]);
});

it("repeats a trial with many settings by a command that fits a line", async () => {
  const flags = "--system raftkv --store drawn --shrink-budget 0 --json";
  const hunted = await call(
    `hunt --bug lock-skips-queue --blind --seed 1 --trials 200 --jobs 1 --verbose ${flags}`,
  );
  // Its worker thread reports the violation before it repeats the run.
  expect(hunted.stderr).toMatch(/^suspected after \d+ s: a violation.*^INVALID/ms);
  const [, line = ""] = /^ +repeat: npx faultline (.*)/m.exec(hunted.stderr) ?? [];
  expect(line).toMatch(/^run --plan .{1,80}$/);
  const [{ stored }] = JSON.parse(hunted.stdout).findings;
  const { traceHash } = JSON.parse(readFileSync(join(home, stored.directory, "result.json"), "utf8"));
  const again = await call(`${line} --shrink-budget 0 --json`);
  expect(JSON.parse(again.stdout)).toMatchObject({ validity: "invalid", traceHash });
  // Whoever gets the report has no store.
  expect(readFileSync(join(home, stored.report), "utf8")).not.toContain("plan.json");
});

it("scores a planted bug blind", async () => {
  expect(
    await call("zoo --blind follower-reads-locally --control 0 --jobs 1 --budget 600 --require 100"),
  ).toMatchObject({
    status: 0,
    stdout: expect.stringMatching(/1 of 1 bugs found blind.*hunt follower-reads-locally .*--blind --seed/s),
  });
});

it.each([
  ["--all --blind", /use faultline zoo --blind/],
  ["--budget soon", /--budget: soon/],
])("refuses %s", async (words, message) => {
  expect(await call(`hunt ${words}`)).toMatchObject({
    status: 254,
    stdout: "",
    stderr: expect.stringMatching(message),
  });
});
