/** Hashes of parts of Faultline's own source. The package has no source, so the build records them. */
import { createHash } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { slashed } from "./files.ts";
import { builtFile, code } from "./installation.ts";

const DECISIVE = ["core", "protocols", "checkers", "nemesis", "workloads", "cluster", "systems"];

/** The files and folders of each part. */
const PARTS = {
  /** What decides runs. A change to reports or to the command line changes no run. */
  runs: DECISIVE,
  all: [...DECISIVE, "reports", "src"],
  /** What parses and rewrites the modules of Node guests. */
  guestModules: [
    "checkers/syntax.ts",
    ...["edited", "instrument", "rewrite", "source-maps", "typescript"].map(
      (name) => `cluster/simulator/node/modules/${name}.ts`,
    ),
  ],
} as const;
type Part = keyof typeof PARTS;

const SCAFFOLDING = /\.test\.ts$|(^|\/)(testing|testdata)\//;

/** The hash of a part of the code that is running. Throws UsageError. */
export function codeHash(part: Part): string {
  if (code.extension === ".ts") return hashOfSource(fileURLToPath(code.root), part);
  return JSON.parse(readFileSync(builtFile("code-hashes.json"), "utf8"))[part];
}

/** What a build of the clone at `root` writes to dist/code-hashes.json. */
export function hashesOfSource(root: string): Readonly<Record<string, string>> {
  return Object.fromEntries((Object.keys(PARTS) as Part[]).map((part) => [part, hashOfSource(root, part)]));
}

/** The hash depends neither on where the clone lies nor on its line endings. */
export function hashOfSource(root: string, part: Part): string {
  const filesIn = (folder: string): string[] =>
    readdirSync(join(root, folder), { recursive: true, encoding: "utf8" })
      .map((path) => `${folder}/${slashed(path)}`)
      .filter((path) => path.endsWith(".ts") && !SCAFFOLDING.test(path))
      .sort();
  const hash = createHash("sha256");
  for (const file of PARTS[part].flatMap((path) => (path.endsWith(".ts") ? path : filesIn(path))))
    hash.update(readFileSync(join(root, file), "utf8").replaceAll("\r\n", "\n"));
  return hash.digest("hex").slice(0, 12);
}
