/** Runs a program under plain Node and as a guest, in an empty directory. Both resolve to what it prints. */
import { execFile } from "node:child_process";
import fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { onTestFinished } from "vitest";

export function testdata(name: string): string {
  return fileURLToPath(new URL(`../testdata/${name}`, import.meta.url));
}

export async function plain(words: readonly string[], program = process.execPath): Promise<string> {
  const cwd = fs.mkdtempSync(join(tmpdir(), "faultline-conformance-"));
  onTestFinished(() => fs.rmSync(cwd, { recursive: true }));
  return (await promisify(execFile)(program, words, { cwd, env: { GIVEN: "1" }, maxBuffer: 2 ** 28 })).stdout;
}

export function asGuest(words: readonly string[]): Promise<string> {
  return plain([testdata("as-guest.mjs"), ...words]);
}
