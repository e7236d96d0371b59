/** A scratch project with the systems of examples/effects. */
import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterAll } from "vitest";
import { type Ended, faultline } from "../../../tests/testing/command-line.ts";

/** Returns what runs `faultline run` there with more flags. */
export function project(): (flags: string) => Promise<Ended> {
  const home = mkdtempSync(join(tmpdir(), "faultline-effects-"));
  cpSync(fileURLToPath(new URL("../../../examples/effects", import.meta.url)), home, { recursive: true });
  afterAll(() => rmSync(home, { recursive: true, force: true }));
  return (flags) => faultline(`run --seed 1 --shrink-budget 0 ${flags}`.split(" "), home);
}
