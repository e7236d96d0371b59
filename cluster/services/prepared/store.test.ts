import { spawn } from "node:child_process";
import { once } from "node:events";
import fs from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { systemTest } from "../../../core/testing/thorough.ts";
import { entryOf, fill, isFilled } from "./store.ts";

let home: string;
beforeEach(() => {
  home = fs.mkdtempSync(join(tmpdir(), "faultline-store-"));
  vi.stubEnv("XDG_CACHE_HOME", home);
});
afterEach(() => {
  vi.unstubAllEnvs();
  fs.rmSync(home, { recursive: true });
});

const names = (): string[] => fs.readdirSync(dirname(entryOf(""))).sort();
const namesOf = (...entries: string[]): string[] => entries.map((entry) => basename(entry)).sort();
const age = (file: string, seconds: number): void => fs.utimesSync(file, 0, Date.now() / 1_000 - seconds);

function filled(key: unknown, bytes = 0): string {
  fill(entryOf(key), (file) => {
    fs.writeFileSync(file, "");
    fs.truncateSync(file, bytes);
  });
  return entryOf(key);
}

/** Another process that has written half of the entry for "key", and goes on when its input ends. */
async function halfway(isTransient = false) {
  const store = JSON.stringify(fileURLToPath(new URL("store.ts", import.meta.url)));
  const script = `const { entryOf, fill } = require(${store});
    fill(entryOf("key", ${isTransient}), (file) => {
      fs.writeFileSync(file, process.pid + " half");
      fs.writeSync(1, "waits");
      fs.readFileSync(0);
      fs.appendFileSync(file, " whole");
    });`;
  const child = spawn(process.execPath, ["-e", script], { stdio: ["pipe", "pipe", "inherit"] });
  const ended = once(child, "close");
  await once(child.stdout, "data");
  const end = (signal?: NodeJS.Signals) => {
    if (signal) child.kill(signal);
    else child.stdin.end();
    return ended;
  };
  return { pid: child.pid, end };
}

systemTest("keeps the first of two fills that overlap", async () => {
  const [slow, fast] = await Promise.all([halfway(), halfway()]);
  expect(isFilled(entryOf("key"))).toBe(false);
  expect([await fast.end(), await slow.end()].map(([code]) => code)).toEqual([0, 0]);
  expect(fs.readFileSync(entryOf("key"), "utf8")).toBe(`${fast.pid} half whole`);
  expect(names()).toEqual(namesOf(entryOf("key")));
});

systemTest("never serves a fill that was killed, and removes its file later", async () => {
  await (await halfway()).end("SIGKILL");
  expect(isFilled(entryOf("key"))).toBe(false);
  const [left = ""] = names();
  const entry = filled("key");
  expect(names()).toEqual(namesOf(entry, left));
  age(join(dirname(entry), left), 3_600);
  const other = filled("other");
  expect(names()).toEqual(namesOf(entry, other));
});

systemTest(
  "gives a transient entry to no other process, and removes it after its own has ended",
  async () => {
    await (await halfway(true)).end();
    expect(names()).toHaveLength(1);
    expect([true, false].map((isTransient) => isFilled(entryOf("key", isTransient)))).toEqual([false, false]);
    fill(entryOf("key", true), (file) => fs.writeFileSync(file, ""));
    expect(names()).toEqual(namesOf(entryOf("key", true)));
  },
);

it.each([
  [0, 64],
  [32 << 20, 16],
  [128 << 20, 12],
])("keeps, of entries of %i bytes, the %i that were last used", (bytes, kept) => {
  const entries = Array.from({ length: kept }, (_, i) => filled(i, bytes));
  for (const [i, entry] of entries.entries()) age(entry, 100 - i);
  const [used = "", , ...others] = entries;
  isFilled(used);
  const newest = filled("newest", bytes);
  expect(names()).toEqual(namesOf(used, ...others, newest));
});

it("is private to the user", () => {
  expect(fs.statSync(dirname(filled("key"))).mode & 0o777).toBe(0o700);
});
