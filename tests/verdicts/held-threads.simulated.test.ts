/** A stall finds a race between two goroutines of a stripped Go program. Each command is a process of its own. */
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, expect, it } from "vitest";
import { type Folder, folder } from "../../src/project/testing/folder.ts";
import { plant } from "./testing/styled.ts";

const [racy, fixed] = [1, 2].map(() => folder("tests/verdicts/testdata/held-threads")) as [Folder, Folder];

beforeAll(() => {
  plant(racy.home, [["main.go", "if version == before {", "if version >= before {"]]);
  for (const { home, link } of [racy, fixed]) {
    link();
    execFileSync("go", ["build", "-ldflags=-s -w", "-o", "server"], { cwd: home });
  }
});

const READ = { f: "read", on: "n1" };
/** The file has been read by then, and the cache has not been filled. */
const STALL = { fault: "stall", target: "n1", value: { call: "close", in: "main.read" } };
const HEAL = { heal: "stall" };
const SCRIPT = [
  { f: "write", on: "n1" },
  STALL,
  READ,
  { f: "write", on: "n1" },
  { wait: 2 },
  HEAL,
  { wait: 1 },
  READ,
];

async function run({ home, cli, latest }: Folder, script: readonly object[], flags = "--shrink-budget 0") {
  writeFileSync(join(home, "plan.json"), JSON.stringify({ system: "cached", script }));
  const { status, stdout, stderr } = await cli(`run --plan plan.json --seed 1 ${flags}`);
  return { status, out: stdout + stderr, result: () => JSON.parse(latest("result.json")) };
}

it("finds a read that fills the cache with an overwritten value, and repeats its trace", async () => {
  const first = await run(racy, SCRIPT);
  const { traceHash } = first.result();
  // The cache keeps the old value to the end, so clients never see the second write.
  expect([first.status, first.out]).toEqual([1, expect.stringMatching(/Lost write: .* of 2 /)]);
  const sentence = /thread stood still for 2\.\d s before close in main\.read, main\.go:27/;
  expect(first.out).toMatch(sentence);
  expect(racy.latest("report.html")).toMatch(sentence);
  expect((await run(racy, SCRIPT)).result().traceHash).toBe(traceHash);
});

it("misses that race without the stall, and passes the fix with it", async () => {
  const without = SCRIPT.filter((step) => step !== STALL && step !== HEAL);
  expect(await run(racy, without)).toMatchObject({ status: 0 });
  expect(await run(fixed, SCRIPT, "--system wrapped")).toMatchObject({ status: 0 });
});

it("shrinks to the stall, at the first arrival", async () => {
  const late = { ...STALL, value: { ...STALL.value, nth: 2 } };
  const noise = [{ fault: "pause", target: "n2", duration: 1 }, READ, { f: "write", on: "n1" }];
  const script = SCRIPT.flatMap((step) => (step === STALL ? [late, ...noise] : step));
  expect(await run(racy, script)).toMatchObject({ status: 1 });
  await racy.cli("shrink store/latest");
  const { scriptSteps: shrunk } = JSON.parse(racy.latest("plan.json"));
  expect(shrunk.filter((step: { fault?: string }) => step.fault)).toEqual([STALL]);
  expect(shrunk.length).toBeLessThan(SCRIPT.length);
});

it("lists the points, and does not pass, if no thread comes to the one that is named", async () => {
  const missing = { ...STALL, value: { call: "fsync", in: "main.read" } };
  const { status } = await run(fixed, SCRIPT.with(1, missing));
  expect([status, fixed.latest("history.jsonl")]).toEqual([
    2,
    expect.stringContaining('"source":"main.go:27"'),
  ]);
});

it("ends a stall when its node is killed", async () => {
  const restart = { fault: "kill", target: "n1", duration: 0 };
  const script = [{ f: "write", on: "n1" }, STALL, READ, { wait: 1 }, restart, { wait: 3 }, READ, HEAL];
  expect(await run(fixed, script)).toMatchObject({ status: 0 });
  expect(fixed.latest("history.jsonl")).toMatch(/"heldMs":1\d{3}\b/);
});

it("passes the fix under random stalls", async () => {
  const { status } = await fixed.cli(
    "run --system cached --faults stall --duration 4s --fault-interval 1s --rate 10 --seed 1",
  );
  expect(status).toBe(0);
});

it("refuses a program that is not written in Go", async () => {
  const { status, out } = await run(fixed, SCRIPT, "--system other");
  expect([status, out]).toEqual([254, expect.stringContaining("only a Go program or a Node guest")]);
});

it("finds the race by exploring, where the fault pause is allowed", async () => {
  const { status, stdout } = await racy.cli(
    "explore --system cached --faults pause --seed 1 --jobs 1 --shrink-budget 0 --budget 10m",
  );
  expect([status, stdout]).toEqual([1, expect.stringMatching(/stood still .* in main\.read/)]);
});
