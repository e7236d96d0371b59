import { spawnSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { program } from "../../cluster/installation.ts";
import { leaksIn } from "../cli/testing/leaks.ts";

const SECRET = new RegExp(`hush|${btoa("hush2o")}`);
const FLAGS = "--system './a system.mjs' --store 'a store' --seed 1";
const DECLARED = /hush(?:[56]|word)/;
/** These hold plans and histories. A secret that only the run reveals cannot be read again, so it stays in them. */
const WITH_PLANS = /(?:trials|history)\.jsonl$|(?:plan|masks|campaign|suite)\.json$|^(?:corpus|findings)\//;
let home: string;

beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), "faultline-secrets-"));
  cpSync(new URL("testdata/leaky", import.meta.url), home, { recursive: true });
  cpSync(join(home, "system.mjs"), join(home, "a system.mjs"));
  writeFileSync(join(home, ".env"), "DB_PASSWORD=hush6file\n");
});
afterEach(() => rmSync(home, { recursive: true }));

/** Runs a line as a user pastes it, and returns its output, which must have no secret. */
function sh(line: string, status: number, SHOP_TOKEN = "hush5variable"): string {
  const npx = `npx() { shift; "${process.execPath}" "${program("src/cli/main")}" "$@" 2>&1; }`;
  const env = {
    ...process.env,
    GITHUB_STEP_SUMMARY: "",
    NO_COLOR: "1",
    SHOP_TOKEN,
    SHOP_PASSWORD: "hushword",
  };
  const ended = spawnSync("sh", ["-c", `${npx}; ${line}`], { cwd: home, env, encoding: "utf8" });
  expect(ended.status, ended.stdout + ended.stderr).toBe(status);
  expect.soft(ended.stdout, line).not.toMatch(SECRET);
  return ended.stdout;
}

async function expectNoSecrets(): Promise<void> {
  const store = join(home, "a store");
  expect.soft(await leaksIn(store, SECRET, WITH_PLANS)).toEqual([]);
  expect.soft(await leaksIn(store, DECLARED)).toEqual([]);
  expect(readFileSync(join(store, "latest/members/api-1.log"), "utf8")).toContain("***");
}

it("masks all that a hunt shows, and its run still repeats", async () => {
  const output = sh(`npx faultline hunt ${FLAGS} -f none -d 1s --trials 1 --jobs 1 --shrink-budget 3 -v`, 1);
  await expectNoSecrets();
  sh(`${/repeat: (.*)/.exec(output)?.[1]} --shrink-budget 0`, 1);
  sh("npx faultline report 'a store/latest' --page 'a store/again.html'", 0, "");
  await expectNoSecrets();
  sh("npx faultline check 'a store/latest' --system ./system.mjs", 1);
  const replay = "npx faultline replay 'a store/again.html' --system ./system.mjs";
  expect(sh(replay, 1)).toContain("IDENTICAL");
  expect(sh(replay, 254, "")).toContain("needs a secret");
});

it("masks all that a night and its pack show, and saves its bug without a secret", async () => {
  const suite = { name: "s", base: { system: "leaky", workload: "errors" }, matrices: [{ name: "m" }] };
  writeFileSync(join(home, "tests.json"), JSON.stringify(suite));
  mkdirSync(join(home, "a store"));
  const night = sh(`npx faultline suite tests.json ${FLAGS} --jobs 1 -v --json 'a store/night.json'`, 1);
  const { directory } = JSON.parse(readFileSync(join(home, "a store/night.json"), "utf8"));
  sh(`npx faultline report '${directory}' --page 'a store/pack.html'`, 0, "");
  const save = `npx faultline save ${/F-\w{6}/.exec(night)?.[0]} --store 'a store'`;
  sh(save, 0);
  expect(await leaksIn(join(home, "faultline.bugs"), DECLARED)).toEqual([]);
  await expectNoSecrets();
});

it("masks the secrets of real processes", async () => {
  sh(`npx faultline run ${FLAGS} --place processes`, 1);
  await expectNoSecrets();
});

it("masks the error of a program that does not start", async () => {
  expect(sh(`npx faultline run ${FLAGS} --set crash=true`, 254)).toContain("cannot log in with ***");
  await expectNoSecrets();
});
