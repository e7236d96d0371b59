/** Runs a program under plain Node and as a guest, in an empty directory. Both resolve to what it prints. */
import { execFile } from "node:child_process";
import fs from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { onTestFinished } from "vitest";

if (process.env.CI !== undefined && process.env.OTHER_NODES === undefined)
  throw new Error("OTHER_NODES must name the other versions of Node");

/** `.ci/run` names the other versions. */
export const NODES = [process.execPath, ...(process.env.OTHER_NODES?.split(delimiter) ?? [])];

export function testdata(name: string): string {
  return fileURLToPath(new URL(`../testdata/${name}`, import.meta.url));
}

export async function plain(node: string, words: readonly string[]): Promise<string> {
  const cwd = fs.mkdtempSync(join(tmpdir(), "faultline-conformance-"));
  onTestFinished(() => fs.rmSync(cwd, { recursive: true }));
  return (await promisify(execFile)(node, words, { cwd, env: { GIVEN: "1" }, maxBuffer: 2 ** 28 })).stdout;
}

export function asGuest(node: string, words: readonly string[]): Promise<string> {
  return plain(node, [testdata("as-guest.mjs"), ...words]);
}
