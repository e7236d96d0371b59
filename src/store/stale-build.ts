/**
 * Tells whether a clone's dist/ was built from the source as it is. Commands run dist/, so after an edit they would
 * pass a verdict on code that is gone. A build records its inputs, and a command compares them with the files.
 */
import { createHash } from "node:crypto";
import { existsSync, readdirSync, readFileSync, renameSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { styleText } from "node:util";
import { isMainThread } from "node:worker_threads";
import { built, code } from "../../cluster/installation.ts";

/** Where a build records its inputs. It is not packaged. */
export const INPUTS = "dist/inputs.json";
/** The script of the build, which only a clone has. */
const SCRIPT = "bundle.ts";
/** The compiler's own record. It changes if the compiler has replaced modules, and the rest of the build has not run. */
const COMPILED = "dist/tsconfig.build.tsbuildinfo";
const FOLDERS = [
  "systems",
  "core",
  "protocols",
  "checkers",
  "nemesis",
  "workloads",
  "cluster",
  "reports",
  "src",
];
const SOURCE = /\.(ts|c|h|ld)$/;
const SCAFFOLDING = /\.test\.ts$|(^|[\\/])(testing|testdata)[\\/]/;
/** How long a command runs before it warns ahead of its end, too. */
const EARLY_MS = 5_000;

/** A file that a build has read. Its digest is looked at only if its time of change differs. */
type Input = readonly [path: string, changedMs: number, digest: string];

const digestOf = (file: string): string => createHash("sha1").update(readFileSync(file)).digest("base64");

/** What a build of the clone at `root` reads. A new file is not missed later, since a known one changes to import it. */
export function inputsOf(root: string): readonly Input[] {
  const sources = FOLDERS.filter((folder) => existsSync(join(root, folder))).flatMap((folder) =>
    readdirSync(join(root, folder), { recursive: true, encoding: "utf8" })
      .filter((path) => SOURCE.test(path) && !SCAFFOLDING.test(path))
      .map((path) => join(folder, path)),
  );
  return [...sources, SCRIPT, COMPILED].flatMap((path): Input[] => {
    const stats = statSync(join(root, path), { throwIfNoEntry: false });
    return stats === undefined ? [] : [[path, stats.ctimeMs, digestOf(join(root, path))]];
  });
}

/** Replaces the record at once, since other commands may be reading it. */
export function recordInputs(root: string, inputs: readonly Input[]): void {
  const draft = join(root, `${INPUTS}.${process.pid}`);
  writeFileSync(draft, JSON.stringify(inputs));
  renameSync(draft, join(root, INPUTS));
}

/** Why the build at `root` is not that of its source; undefined if it is, or if this is an installed package. */
export function staleness(root: string): string | undefined {
  if (!existsSync(join(root, SCRIPT))) return undefined;
  if (!existsSync(join(root, INPUTS))) return "the last build did not finish";
  const inputs: Input[] = JSON.parse(readFileSync(join(root, INPUTS), "utf8"));
  let isTouched = false;
  for (const [i, [path, recordedMs, digest]] of inputs.entries()) {
    const file = `${root}/${path}`;
    const changedMs = statSync(file, { throwIfNoEntry: false })?.ctimeMs;
    if (changedMs === recordedMs) continue;
    if (changedMs === undefined || digestOf(file) !== digest)
      return path === COMPILED ? "the last build did not finish" : `${path} has changed since the last build`;
    inputs[i] = [path, changedMs, digest];
    isTouched = true;
  }
  try {
    // After a checkout, only the first command has to read the files.
    if (isTouched) recordInputs(root, inputs);
  } catch {
    // The clone may be another user's.
  }
  return undefined;
}

const ROOT = fileURLToPath(new URL("../", built));

/** Why the running build is not that of its source; undefined if it is, or if the source itself is running. */
export function ownStaleness(): string | undefined {
  return code.extension === ".ts" ? undefined : staleness(ROOT);
}

let hasLooked = false;

/** If the running build is stale, says so as the last line of the process, beside the verdict, and early in a long one. */
export function warnIfStale(): void {
  if (hasLooked || !isMainThread) return;
  hasLooked = true;
  const reason = ownStaleness();
  if (reason === undefined) return;
  const line = `stale build: ${reason}, so the old code is used. Run npm run build in ${ROOT}`;
  const warn = (): void => void process.stderr.write(`${styleText("yellow", `warning: ${line}`)}\n`);
  setTimeout(warn, EARLY_MS).unref();
  process.on("exit", warn);
}
