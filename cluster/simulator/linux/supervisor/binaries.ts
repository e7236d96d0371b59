/** The compiled parts of the supervisor. A package that was made on another kind of machine compiles them on first use. */
import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import fs from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { unlessThrown } from "../../../../core/attempt.ts";
import { UsageError } from "../../../../core/usage-error.ts";
import { cacheDirectory } from "../../../cache-directory.ts";
import { allows, namesIn } from "../../../files.ts";
import { built, code } from "../../../installation.ts";

/** Where the C source is, both in a clone and in dist/. */
export const SOURCE = "cluster/simulator/linux/supervisor";
const FLAGS =
  "-O2 -s -Wall -nostdlib -ffreestanding -fno-stack-protector -fno-strict-aliasing -fno-ident -Wl,--build-id=none";
const BINARIES = {
  "addon.node": "addon.c -fPIC -shared",
  keeper: "keeper.c -static -fno-pie -no-pie",
  "clock.so": "clock.c -fPIC -shared -T clock.ld -Wl,--hash-style=both,-soname=linux-vdso.so.1",
};
const DRAFT = "draft-";

const source = fileURLToPath(new URL(SOURCE, code.root));
let located: string | undefined;

/** Throws UsageError. */
export function binary(name: keyof typeof BINARIES): string {
  located ??= locate();
  return join(located, name);
}

/** Why there are no binaries and none can be compiled, with the remedy; undefined if there are. */
export function lacksBinaries(): string | undefined {
  try {
    binary("keeper");
    return undefined;
  } catch (error) {
    return (error as Error).message;
  }
}

function locate(): string {
  const packaged = fileURLToPath(new URL("supervisor", built));
  if (isComplete(packaged)) return packaged;
  // The package's folder may be read-only, or shared with other projects.
  const cached = join(cacheDirectory(), "supervisor", sourceDigest());
  if (!isComplete(cached)) compileInto(cached);
  return cached;
}

/** A package that has passed through Windows has its files, but not their modes. */
function has(folder: string, name: string): boolean {
  return allows(join(folder, name), name === "keeper" ? "X_OK" : "R_OK");
}

function isComplete(folder: string): boolean {
  return Object.keys(BINARIES).every((name) => has(folder, name));
}

export function sourceFiles(): string[] {
  return namesIn(source)
    .filter((name) => /\.(c|h|ld)$/.test(name))
    .sort();
}

export function sourceDigest(): string {
  const hash = createHash("sha256").update(JSON.stringify([FLAGS, BINARIES]));
  for (const name of sourceFiles()) hash.update(fs.readFileSync(join(source, name)));
  return hash.digest("hex");
}

/**
 * Adds the binaries that `folder` lacks, and returns the compiler's warnings. Each file appears whole, so that many
 * processes may do this at once. Throws UsageError.
 */
export function compileInto(folder: string): string {
  fs.mkdirSync(folder, { recursive: true });
  const draft = fs.mkdtempSync(join(folder, DRAFT));
  let warnings = "";
  try {
    for (const [name, words] of Object.entries(BINARIES)) {
      if (!has(folder, name)) warnings += compile(words, draft, name);
      if (!has(folder, name)) fs.renameSync(join(draft, name), join(folder, name));
    }
  } catch (error) {
    if (!isComplete(folder)) throw error;
  } finally {
    // Whoever finishes also removes the drafts of those who are slower, or were killed.
    const all = namesIn(folder).flatMap((name) => (name.startsWith(DRAFT) ? join(folder, name) : []));
    for (const each of isComplete(folder) ? all : [draft])
      unlessThrown(() => fs.rmSync(each, { recursive: true }));
  }
  if (isComplete(folder)) return warnings;
  throw new UsageError(`programs in ${folder} may not run; set XDG_CACHE_HOME to a directory where they may`);
}

function compile(words: string, draft: string, name: string): string {
  const [compiler = "", ...args] = `${process.env.CC || "cc"} ${FLAGS} ${words}`.trim().split(/\s+/);
  const { status, stderr, error } = spawnSync(compiler, [...args, "-o", join(draft, name)], {
    cwd: source,
    env: { ...process.env, TMPDIR: draft },
    encoding: "utf8",
  });
  if (status === 0) return stderr;
  const reason = error
    ? `${compiler} cannot be run`
    : (/.*error.*/.exec(stderr)?.[0] ?? `${compiler} has failed`);
  throw new UsageError(
    `Faultline's supervisor needs a C compiler and Linux's headers (${reason}); install them (apt-get install gcc linux-libc-dev)`,
  );
}
