/** No file that a command writes has a declared secret or an undeclared variable, and what is stored still works. */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { cpSync, globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from "vitest";
import { textOf } from "../../cluster/files.ts";
import { program } from "../../cluster/installation.ts";
import { leaksIn } from "../cli/testing/leaks.ts";

const PASSWORD = "planted1option";
const PLANTED = new RegExp(`planted\\d|${btoa("planted1o")}`);
const SET = `--set password=${PASSWORD}`;
const ALLOW = `--allow planted.password=${PASSWORD}`;
const env = { ...process.env, GITHUB_STEP_SUMMARY: "", NO_COLOR: "1", UNDECLARED: "planted3variable" };
let cwd: string;

beforeEach(() => {
  cwd = mkdtempSync(join(tmpdir(), "faultline-secrets-"));
  cpSync(new URL("testdata/planted", import.meta.url), cwd, { recursive: true });
  writeFileSync(join(cwd, ".env"), "DB_PASSWORD=planted2file\n");
});
afterEach(() => rmSync(cwd, { recursive: true }));

function faultline(line: string, status: number, added = {}): string {
  const words = [program("src/cli/main"), ...line.split(" ")];
  const ended = spawnSync(process.execPath, words, { cwd, env: { ...env, ...added }, encoding: "utf8" });
  const output = ended.stdout + ended.stderr;
  expect(ended.status, `${line}\n${output}`).toBe(status);
  expect.soft(output, line).not.toMatch(PLANTED);
  return output;
}

const leaks = (): Promise<string[]> => leaksIn(cwd, PLANTED, /^\.env$/);

it("replays and checks a stored run with its secrets, and refuses without them", async () => {
  faultline(`run ${SET} --seed 1 --shrink-budget 0 --page run.html --json run.json`, 1);
  expect(await leaks()).toEqual([]);
  for (const run of ["store/latest", "run.html"]) {
    expect(faultline(`replay ${run} ${ALLOW}`, 1)).toContain("IDENTICAL");
    expect(faultline(`replay ${run}`, 254)).toContain("needs a secret");
  }
  faultline("check store/latest", 1, { MY_SECRET: PASSWORD });
  expect(faultline("check store/latest", 254)).toContain("needs a secret");
});

it("saves the bug of a night, and tests it again after the secrets have changed", async () => {
  const suite = { name: "s", base: { system: "planted" }, matrices: [{ name: "m" }] };
  writeFileSync(join(cwd, "tests.json"), JSON.stringify(suite));
  const night = "suite tests.json --jobs 1 --seed 1 --shrink-budget 2";
  const [id] = /F-\w{6}/.exec(faultline(`${night} ${SET} --page night.html`, 1)) ?? [];
  faultline(`save ${id}`, 0);
  expect(faultline(`repro ${id}`, 254)).toContain("needs a secret");
  expect(faultline(`repro ${id} ${ALLOW}`, 1)).toContain("THERE");
  writeFileSync(join(cwd, ".env"), "DB_PASSWORD=planted4file\n");
  expect(faultline(`${night} --set password=planted5option`, 1)).toContain(id);
  expect(faultline(`repro ${id} --set password=planted6option`, 1)).toContain("THERE");
  expect(globSync("store/findings/F-*.json", { cwd })).toHaveLength(1);
  expect(await leaks()).toEqual([]);
});

it("resumes a campaign with its secrets", async () => {
  faultline(`hunt ${SET} -f none --trials 2 --shard 1/2 --seed 1 --jobs 1 --shrink-budget 0`, 1);
  const [campaign] = globSync("store/campaigns/*", { cwd });
  rmSync(join(cwd, `${campaign}/finished`));
  expect(faultline(`hunt --resume ${campaign}`, 254)).toContain("needs a secret");
  faultline(`hunt --resume ${campaign} --jobs 1 ${ALLOW}`, 1);
  expect(await leaks()).toEqual([]);
});

it("masks the log and the data of a real process, which lacks the undeclared variable", async () => {
  faultline(`run ${SET} --place processes --shrink-budget 0 --page run.html`, 1);
  expect(await leaks()).toEqual([]);
  expect(readFileSync(join(cwd, "store/latest/members/api-1.log"), "utf8")).toMatch(
    /"PATH":.*"LOGIN":"\*{3}"/,
  );
  const [data = ""] = globSync("store/latest/members/api-1/**/data", { cwd });
  expect(readFileSync(join(cwd, data), "utf8")).toMatch(/^kept \*{14},\*{12},\*+$/);
});

it("leaves no secret when it is killed during a run", async () => {
  const words = `run ${SET} --place processes --duration 600`.split(" ");
  const child = spawn(process.execPath, [program("src/cli/main"), ...words], { cwd, env, stdio: "ignore" });
  onTestFinished(() => void child.kill("SIGKILL"));
  const log = join(cwd, "store/latest/members/api-1.log");
  await vi.waitFor(
    () => {
      expect(textOf(log)).toContain("serving");
      expect(textOf(join(dirname(log), "../history.jsonl"))).toContain('"ok"');
    },
    { timeout: 60_000 },
  );
  child.kill("SIGKILL");
  await once(child, "exit");
  expect(await leaks()).toEqual([]);
  faultline("check store/latest", 1, { MY_SECRET: PASSWORD });
});
