/** A command shows no secret, replaces no file of the user's, and passes no flag of npm on. */
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { CommandLine } from "../testing/command-line.ts";

const cwd = mkdtempSync(join(tmpdir(), "faultline-accidents-"));
const commandLine = new CommandLine();
afterAll(async () => {
  await commandLine.close();
  rmSync(cwd, { recursive: true });
});

const call = (line, env = {}) => commandLine.run(line.split(" "), { cwd, env });
const read = (...names) => readFileSync(join(cwd, ...names), "utf8");
const SECRETS = { variable: "4f9a1c77e2d05b38", file: "c0ffee_99*x" };
const SUITE = JSON.stringify({
  name: "s",
  base: { nodes: 1, duration: 1, rate: 20, faults: [], workload: "set" },
  matrices: [{ name: `tenant ${SECRETS.variable} or ${SECRETS.file}` }],
});
writeFileSync(join(cwd, "suite.json"), SUITE);

it.each([
  "suite suite.json --page",
  "suite suite.json --json",
  "check none.edn --report",
  "report none.edn -o",
])("%s leaves the user's file alone", async (line) => {
  expect(await call(`${line} suite.json`)).toMatchObject({
    code: 254,
    err: expect.stringContaining("suite.json exists"),
  });
  expect([read("suite.json"), existsSync(join(cwd, "store"))]).toEqual([SUITE, false]);
});

it("masks the secrets of the environment and of .env in all outputs of a night, and stores them", async () => {
  writeFileSync(join(cwd, ".env"), `DB_PASSWORD=${SECRETS.file}\n`);
  const env = { MY_SECRET: SECRETS.variable };
  const night = await call(
    "suite suite.json --jobs 1 --seed 5001010000000 --verbose --page night.html --json",
    env,
  );
  expect(night.code, night.err).toBe(0);
  const { directory } = JSON.parse(night.out);
  expect(await call(`report ${directory} --page pack.html`, env)).toMatchObject({ code: 0 });
  const stored = ["index.html", "junit.xml", "summary.md"].map((name) => read(directory, name));
  for (const text of [night.out, night.err, read("night.html"), read("pack.html"), ...stored]) {
    expect(text.replaceAll("\\", "")).toContain("tenant *** or ***");
    expect(text).not.toMatch(/4f9a1c77|c0ffee/);
  }
  expect(read(directory, "summary.json")).toContain(SECRETS.variable);
  expect(await call(`report ${directory} --page night.html`)).toMatchObject({ code: 0 });
});

it("hides the command of npm exec from the project's programs", async () => {
  writeFileSync(join(cwd, "other.mjs"), "throw new Error('call: ' + process.env.npm_config_call);");
  const { err } = await call("run --config other.mjs", { npm_config_call: "faultline run" });
  expect(err).toContain("call: undefined");
});
