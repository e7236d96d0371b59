/** `faultline maelstrom test` with Node programs, in virtual time. */
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { failuresOf } from "../../../../core/result/failure.ts";
import { exitCode } from "../../../../core/result.ts";
import { extracted } from "../../../../reports/html/html.ts";
import { faultline } from "../../../../tests/testing/command-line.ts";
import { challenges, example, runLine } from "../../testing/maelstrom.ts";

const home = mkdtempSync(join(tmpdir(), "faultline-maelstrom-"));
afterAll(() => rmSync(home, { recursive: true, force: true }));

const test = (bin: string, line: string) =>
  faultline(["maelstrom", "test", "--bin", bin, ...line.split(" ")], home);

it.each(challenges)("challenge %s passes", async (_, node, line) => {
  const shortened = line.includes("--rate 1000") ? `${line} --time-limit 2` : line;
  const { result } = await runLine(example(node), `${shortened} --seed 1`);
  expect(exitCode(result), result.summary).toBe(0);
});

describe.each([
  ["echo.mjs", "-w echo", "wrong echo"],
  ["unique-ids.mjs", "-w unique-ids --nemesis kill,pause --availability total", "duplicated id"],
  ["broadcast.mjs", "-w broadcast --nemesis partition,one-way,loss,duplicate,delay", "lost element"],
  ["counter.mjs", "-w g-counter --node-count 9", "value below the bounds"],
  ["counter.mjs", "-w pn-counter --node-count 9 --latency 5", "the bounds"],
  ["lin-kv.mjs", "-w lin-kv --latency 10 --latency-dist exponential --nemesis restart", "stale read"],
  ["kafka.mjs", "-w kafka --latency 10 --latency-dist uniform", "inconsistent offsets"],
  ["txn-list-append.mjs", "-w txn-list-append --latency 10", "lost-update"],
  [
    "txn-rw-register.mjs",
    "-w txn-rw-register --consistency-models read-committed --converge",
    "no replication",
  ],
])("%s %s", (node, flags, anomaly) => {
  const line = `${flags} --time-limit 8 --rate 50 --nemesis-interval 0.25`;

  it("passes", async () => {
    const { result } = await runLine(example(node), `${line} --seed 1`);
    expect(exitCode(result), result.summary).toBe(0);
  });

  it(`with its mistake shows ${anomaly}`, async () => {
    const found: string[] = [];
    for (let seed = 1; seed <= 20 && found.length === 0; seed++) {
      const { result } = await runLine(example(node), `${line} --seed ${seed} -- --bug`);
      found.push(...failuresOf(result).map((failure) => failure.anomaly));
    }
    expect(found).toContainEqual(expect.stringContaining(anomaly));
  });
});

it("a figure over its limit is invalid", async () => {
  const limits = "--max-msgs-per-op 0.5 --max-median-latency 50";
  const { result } = await runLine(
    example("broadcast.mjs"),
    `-w broadcast --time-limit 5 --rate 50 --latency 100 ${limits}`,
  );
  expect(failuresOf(result).map(({ anomaly }) => anomaly)).toEqual(["high latency", "too many messages"]);
});

it("a failure is shrunk to a script that the correct node passes, and is checked, reported and replayed", async () => {
  const bin = example("broadcast.mjs");
  const found = await test(
    bin,
    "-w broadcast --node-count 3 --time-limit 10 --rate 10 --nemesis partition --nemesis-interval 1 --seed 1 --shrink-budget 4 -- --bug",
  );
  expect(found.status).toBe(1);
  expect(found.stderr).not.toContain("warning");
  expect(found.stdout).toMatch(
    /^Shrunk to[\s\S]*msgs-per-op +[\d.]+ between servers.*\n {2}stable-latencies +0: \d+ ms, 0.5: \d+ ms, 0.95: /m,
  );
  const report = readFileSync(join(home, "store/latest/report.html"), "utf8");
  const { rows } = extracted(report, "viewer-data", 1e8);
  expect(rows.map(({ kind }) => kind)).toEqual(expect.arrayContaining(["message", "log"]));
  expect(report + JSON.stringify(rows)).toContain("did not acknowledge");
  const checked = await faultline(["check", "store/latest"], home);
  expect([checked.status, checked.stdout.includes("lost element")]).toEqual([1, true]);

  // A stored plan does not start the program that it names.
  const refused = await faultline(["replay"], home);
  expect(refused.status).toBe(254);
  expect(refused.stderr).toContain(`--system 'maelstrom:${bin} --bug'`);
  expect((await faultline(["replay", "--system", `maelstrom:${bin} --bug`], home)).stdout).toMatch(
    /^IDENTICAL/,
  );
  const correct = await faultline(
    ["run", "-c", "store/latest/plan.json", "--system", `maelstrom:${bin}`],
    home,
  );
  expect(correct.stdout).toMatch(/^(VALID|UNKNOWN)/m);
});

it("a node that throws is quoted, with its input and its stderr", async () => {
  const source = `require("readline").createInterface({ input: process.stdin }).on("line", () => {
    console.error("about to \\x1b[31mfail");
    null.field;
  });`;
  writeFileSync(join(home, "throws.js"), source);
  const { status, stdout } = await test("throws.js", "-w echo --node-count 1 --shrink-budget 0");
  expect(status).toBe(1);
  expect(stdout).toMatch(
    /n0 threw an exception. It logged: TypeError: .* The last message to it was .*"type":"init"[\s\S]*^INVALID {2}Node exit: /m,
  );
  expect(stdout).toContain("  about to \\u001b[31mfail\n");
});

it.each([
  ["--availability most", "--availability: most is neither total nor a number from 0 to 1"],
  ["-w brodcast", "did you mean broadcast?"],
  ["--nodes 3", "write --node-count 3"],
  ["--nodes a,lin-kv", "that name is taken"],
  ["--nemesis reset", "have no connections"],
  ["--nemesis clock --place processes", "--place simulated"],
  ["-w echo --max-latency 5", "only broadcast and g-set measure"],
  ["--time-limit 0", "must be more than 0"],
])("%s is refused", async (line, message) => {
  await expect(runLine(example("echo.mjs"), line)).rejects.toThrow(message);
});

it("an en dash is refused with a hint, before anything runs", async () => {
  const { status, stderr } = await test(example("echo.mjs"), "--store unused \u2013-nemesis partition");
  expect([status, existsSync(join(home, "unused"))]).toEqual([254, false]);
  expect(stderr).toBe("faultline: \u2013-nemesis has an en dash in it, and is not a flag; type --nemesis\n");
});
