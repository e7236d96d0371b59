/** A system that carries its own workload in one file, through the commands and from code. */
import { appendFileSync, cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { runPlan } from "faultline";
import { afterAll, describe, expect, it } from "vitest";
import bank from "../../examples/transfers/system.ts";
import { faultline } from "../../tests/testing/command-line.ts";
import accounts, { deposits } from "./testdata/system.ts";

const home = mkdtempSync(join(tmpdir(), "faultline-defined-"));
cpSync(fileURLToPath(new URL("testdata", import.meta.url)), home, { recursive: true });
afterAll(() => rmSync(home, { recursive: true, force: true }));

const cli = (line: string) => faultline(line.split(" "), home);
const OWN = "--system ./system.ts";

function edited(file: string, from: string, to: string): string {
  const text = readFileSync(join(home, "system.ts"), "utf8");
  expect(text).toContain(from);
  writeFileSync(join(home, file), text.replace(from, to));
  return `./${file}`;
}

describe("a system with a workload of its own", () => {
  it("passes a sweep on worker threads", async () => {
    expect(await cli(`sweep ${OWN} --trials 2 --jobs 2`)).toMatchObject({ status: 0 });
  });

  it("runs in a suite", async () => {
    writeFileSync(
      join(home, "suite.json"),
      JSON.stringify({ name: "own", matrices: [{ name: "all", vary: { workload: ["deposits"] } }] }),
    );
    expect(await cli(`suite suite.json ${OWN} --jobs 1`)).toMatchObject({ status: 0 });
  });

  it("is hunted for a retry that counts twice", async () => {
    expect(
      await cli(`hunt ${OWN} --set bug=no-key --seed 1 --trials 20 --jobs 1 --shrink-budget 0`),
    ).toMatchObject({
      status: 1,
      stdout: expect.stringMatching(/no deposit counts twice|linearizab/),
    });
  });

  it("names the property that failed, and is shrunk, replayed, checked and reported", async () => {
    const found = await cli(`run ${OWN} --set bug=negative -f none -d 2s -s 1`);
    expect(found).toMatchObject({
      status: 1,
      stdout: expect.stringContaining('"no balance is negative" does not hold'),
    });
    const { script } = JSON.parse(readFileSync(join(home, "store/latest/plan.json"), "utf8"));
    expect(script.length).toBeLessThanOrEqual(3);
    expect((await cli(`replay store/latest ${OWN}`)).stdout).toContain("IDENTICAL");
    expect(await cli(`check store/latest ${OWN}`)).toMatchObject({ status: 1 });
    expect(await cli("check store/latest")).toMatchObject({
      status: 254,
      stderr: expect.stringContaining("--system"),
    });
    expect((await cli("report store/latest")).stderr).toBe("");
    expect(readFileSync(join(home, "store/latest/report.html"), "utf8")).toContain("no balance is negative");
  });

  it.each([
    [
      "http.post(",
      "http.pots(",
      "operations.deposit.run threw TypeError: http.pots is not a function (run.ts:",
      "run.ts",
    ],
    ["sum(deposit.acknowledged)", "sum(deposit.ok)", 'final.check["no deposit is lost"]', "check.ts"],
    [
      "  final: {",
      '  setup: ({ http }) => http.post("/rest"),\n  final: {',
      "setup threw HttpError: POST /rest: 404",
      "setup.ts",
    ],
  ])("ends with a usage error if %s has a typo", async (from, to, message, file) => {
    expect(await cli(`run --system ${edited(file, from, to)} -f none -d 1s -s 1`)).toMatchObject({
      status: 254,
      stderr: expect.stringContaining(message),
    });
  });

  it.each([
    ["in setup", "assert.equal(1, 2)"],
    ["that nobody awaits", "void Promise.resolve().then(() => assert.equal(1, 2))"],
  ])("is invalid after an assertion %s", async (_, body) => {
    const file = edited("asserting.ts", "  final: {", `  setup: () => ${body},\n  final: {`);
    appendFileSync(join(home, file), 'import assert from "node:assert";');
    expect(await cli(`run --system ${file} -f none -d 1s -s 1 --shrink-budget 0`)).toMatchObject({
      status: 1,
      stdout: expect.stringContaining("1 == 2"),
    });
  });
});

describe("runPlan", () => {
  const store = join(home, "from-code");
  const plan = { seed: 1, duration: 2, faults: [] };

  it("runs a workload of the config", async () => {
    const system = { ...accounts, workloads: [] };
    const { result } = await runPlan({ ...plan, system }, { store, config: { workloads: [deposits] } });
    expect(result.validity).toBe("valid");
  });

  it.each([
    [false, "valid"],
    [true, "invalid"],
  ])("finds the example on PostgreSQL with bug=%s %s", async (bug, validity) => {
    const { result } = await runPlan({ ...plan, system: bank, rate: 200, options: { bug } }, { store });
    expect(result.verdicts).toContainEqual(
      expect.objectContaining({ checker: "money is conserved", validity }),
    );
  });
});
