/** The built command line on testdata/journal, in a folder that is removed after the test. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { onTestFinished } from "vitest";
import { type Ended, faultline } from "../../../tests/testing/command-line.ts";

export const JOURNAL = fileURLToPath(new URL("../testdata/journal/system.mjs", import.meta.url));

export function journal(): { readonly home: string; command(...words: string[]): Promise<Ended> } {
  const home = mkdtempSync(join(tmpdir(), "faultline-journal-"));
  onTestFinished(() => rmSync(home, { recursive: true }));
  return { home, command: (...words) => faultline([...words, "--system", JOURNAL], home) };
}
