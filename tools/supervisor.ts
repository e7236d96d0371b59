/** Puts the supervisor of Linux programs into dist/: its source, and its binaries if this machine can compile them. */
import fs from "node:fs";
import { join, resolve } from "node:path";
import { textOf } from "../cluster/files.ts";
import {
  compileInto,
  SOURCE,
  sourceDigest,
  sourceFiles,
} from "../cluster/simulator/linux/supervisor/binaries.ts";

const TARGET = resolve("dist/supervisor");

/** A failure is only a warning: everything else works without the supervisor. */
export function buildSupervisor(): void {
  for (const name of sourceFiles()) fs.cpSync(join(SOURCE, name), join("dist", SOURCE, name));
  const [stamp, digest] = [join(TARGET, "source.sha256"), sourceDigest()];
  if (textOf(stamp) === digest) return;
  fs.rmSync(TARGET, { recursive: true, force: true });
  if (process.platform !== "linux" || process.arch !== "x64") return;
  try {
    process.stderr.write(compileInto(TARGET));
    fs.writeFileSync(stamp, digest);
  } catch (error) {
    console.warn(`Only Node programs can be simulated: ${(error as Error).message}.`);
  }
}
