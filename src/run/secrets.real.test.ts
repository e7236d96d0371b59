import { spawnSync } from "node:child_process";
import { cpSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { inflateRawSync } from "node:zlib";
import { afterEach, beforeEach, expect, it } from "vitest";
import { program } from "../../cluster/installation.ts";
import { filesOf } from "../store/run-files.ts";

const SECRET = new RegExp(`.{0,60}(?:hush|${btoa("hush2o")})`);
const FLAGS = "--system './a system.mjs' --store 'a store' --seed 1";
/** What replays, checks and later campaigns read. */
const INPUTS = /(?:plan|masks|campaign)\.json$|(?:history|trials)\.jsonl$|^(?:corpus|findings)\//;
let home: string;

beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), "faultline-secrets-"));
  cpSync(new URL("testdata/leaky", import.meta.url), home, { recursive: true });
  cpSync(join(home, "system.mjs"), join(home, "a system.mjs"));
});
afterEach(() => rmSync(home, { recursive: true }));

/** Runs a line as a user pastes it, and returns its output, which must have no secret. */
function sh(line: string, status: number, SHOP_TOKEN = "hush5variable"): string {
  const npx = `npx() { shift; "${process.execPath}" "${program("src/cli/main")}" "$@" 2>&1; }`;
  const env = { ...process.env, GITHUB_STEP_SUMMARY: "", NO_COLOR: "1", SHOP_TOKEN };
  const ended = spawnSync("sh", ["-c", `${npx}; ${line}`], { cwd: home, env, encoding: "utf8" });
  expect(ended.status, ended.stdout + ended.stderr).toBe(status);
  expect.soft(SECRET.exec(ended.stdout)?.[0], line).toBeUndefined();
  return ended.stdout;
}

async function expectNoSecrets(): Promise<void> {
  const store = join(home, "a store");
  for (const { path } of (await filesOf(store)).filter((file) => !INPUTS.test(file.path))) {
    const text = readFileSync(join(store, path), "utf8").replace(
      /<script type="text\/plain"[^>]*>([^<]*)/g,
      (_, packed) => inflateRawSync(Buffer.from(packed, "base64")).toString(),
    );
    expect.soft(SECRET.exec(text)?.[0], path).toBeUndefined();
  }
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

it("masks the secrets of real processes", async () => {
  sh(`npx faultline run ${FLAGS} --place processes`, 1);
  await expectNoSecrets();
});

it("masks the error of a program that does not start", async () => {
  expect(sh(`npx faultline run ${FLAGS} --set crash=true`, 254)).toContain("cannot log in with ***");
  await expectNoSecrets();
});
