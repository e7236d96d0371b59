import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterAll, expect, it } from "vitest";
import type { ProgramEnd } from "../../launcher.ts";
import { simulated } from "../testing/run.ts";

const folder = mkdtempSync(join(tmpdir(), "faultline-crashes-"));
const source = fileURLToPath(new URL("testdata/crashes.c", import.meta.url));
afterAll(() => rmSync(folder, { recursive: true }));

function compiled(name: string, ...flags: string[]): string {
  execFileSync("cc", ["-w", "-pthread", ...flags, "-o", join(folder, name), source]);
  return join(folder, name);
}

function crashOf(...command: string[]): ProgramEnd["native"] {
  let crash: ProgramEnd["native"];
  simulated(command, 1, undefined, { ended: ({ native }) => (crash = native) });
  return crash;
}

const optimized = compiled("optimized", "-O2", "-g", "-fomit-frame-pointer");

it.each([
  ["null", "SIGSEGV", ["store", "apply", "main"]],
  ["assert", "SIGABRT", ["check", "apply", "main"]],
  ["pointer", "SIGSEGV", ["call", "apply", "main"]],
  ["library", "SIGSEGV", ["measure", "apply", "main"]],
  ["callback", "SIGSEGV", ["compare", "sort", "apply", "main"]],
  ["overflow", "SIGSEGV", Array(32).fill("recurse")],
  ["thread", "SIGSEGV", ["store", "work"]],
  ["handled", "SIGABRT", ["store", "apply", "main"]],
])("finds the functions of the crash %s", (how, signal, functions) => {
  expect(crashOf(optimized, how)).toMatchObject({ signal, functions });
});

it("gives lines, and the function of the C library that the program has called", () => {
  expect(crashOf(optimized, "assert")?.frames.slice(0, 2)).toEqual([
    "__assert_fail (libc.so.6)",
    `check (${source}:17)`,
  ]);
});

it.each([["-O0"], ["-O2", "-static"]])("names the functions of a build with %s and no lines", (...flags) => {
  const crash = crashOf(compiled("plain", ...flags), "null");
  expect(crash?.frames.slice(0, 3)).toEqual(["store (plain)", "apply (plain)", "main (plain)"]);
});

it("gives only addresses for a stripped program", () => {
  const crash = crashOf(compiled("stripped", "-s"), "null");
  expect(crash?.frames[0]).toMatch(/^(0x[\da-f]+ ){3}\(stripped, no symbols\)$/);
  expect(crash?.functions).toEqual([]);
});

it("sees a crash through a shell", () => {
  expect(crashOf("sh", "-c", `${optimized} null; exit $?`)?.functions[0]).toBe("store");
});

it("reports no crash if the program survives its signal", () => {
  expect(simulated([optimized, "survived"])).toEqual(["ended with 3"]);
  expect(crashOf(optimized, "survived")).toBeUndefined();
});
