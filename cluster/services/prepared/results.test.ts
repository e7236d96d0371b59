/** These tests load a module several times, which the precompiled modules of a `thorough` file do not allow. */
import fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { stampOf } from "../../digest.ts";
import { entryOf } from "./store.ts";

let home: string;
beforeEach(() => {
  home = fs.mkdtempSync(join(tmpdir(), "faultline-store-"));
  vi.stubEnv("XDG_CACHE_HOME", home);
});
afterEach(() => {
  vi.unstubAllEnvs();
  fs.rmSync(home, { recursive: true });
});

const inNewThread = () => {
  vi.resetModules();
  return import("./results.ts");
};

it.each([true, false])("gives a result to other threads if it is shared: %s", async (isShared) => {
  const result = { value: new Map([["file", Buffer.from("bytes")]]), inputs: new Map() };
  const own = await inNewThread();
  own.keep("key", isShared, result);
  expect(own.recall("key", isShared)?.value).toBe(result.value);
  expect((await inNewThread()).recall("key", true)?.value).toEqual(isShared ? result.value : undefined);
});

it.each(["input", "entry"])("replaces a result whose %s has changed", async (which) => {
  const input = join(home, "input");
  const result = (value: string) => ({ value, inputs: new Map([[input, stampOf(input)]]) });
  (await inNewThread()).keep("key", true, result("old"));
  fs.appendFileSync(which === "input" ? input : entryOf("key"), "x");
  const second = await inNewThread();
  expect(second.recall("key", true)).toBeUndefined();
  second.keep("key", true, result("new"));
  expect((await inNewThread()).recall("key", true)?.value).toBe("new");
});
