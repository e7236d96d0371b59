/** Which build of Faultline this is. A seed gives the same run only in the same build. */
import { createHash } from "node:crypto";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { z } from "zod";
import { slashed } from "../../cluster/files.ts";
import { code } from "../../cluster/installation.ts";
import { version } from "../../core/version.ts";

export const Build = z.object({
  version: z.string().regex(/^[\w.+-]+$/),
  /** Of the code that decides runs. */
  hash: z.string().regex(/^[0-9a-f]+$/),
  /** The Node that ran it, such as "22.1.0 linux-x64". Releases before 0.6.0 record none. */
  node: z
    .string()
    .regex(/^[\w .+-]+$/)
    .optional(),
});
export type Build = z.infer<typeof Build>;

/** A change to reports or to the command line changes no run. */
const DECISIVE = ["core", "checkers", "nemesis", "workloads", "cluster", "systems"];
/** What is not shipped, and the list of exports, which names the bundle's files. */
const IGNORED = /\.(d|test)\.ts$|\b(testing|testdata)[\\/]|^index\./;

const ROOT = fileURLToPath(code.root);
/** Where in dist/ a build records its hash, which spares each command the reading of a thousand files. */
export const HASH_FILE = "code-hash";

let current: Build | undefined;

export function thisBuild(): Build {
  const recorded = join(ROOT, HASH_FILE);
  current ??= {
    version,
    hash: existsSync(recorded) ? readFileSync(recorded, "utf8") : hashOfCode(ROOT, code.extension),
    node: `${process.versions.node} ${process.platform}-${process.arch}`,
  };
  return current;
}

/** Version and hash of all the code: tasks and results of trials have no version of their own. */
export function wholeBuild(): string {
  return `${version} (${hashOfCode(ROOT, code.extension, [...DECISIVE, "reports", "src"])})`;
}

/** Of the files with that extension in the tree at `root`; where the tree lies does not matter. */
export function hashOfCode(root: string, extension: string, folders = DECISIVE): string {
  const hash = createHash("sha256");
  for (const folder of folders)
    for (const path of readdirSync(join(root, folder), { recursive: true, encoding: "utf8" })
      .map(slashed)
      .sort())
      if (path.endsWith(extension) && !IGNORED.test(path))
        hash.update(readFileSync(join(root, folder, path)));
  return hash.digest("hex").slice(0, 12);
}

/** A sentence if `build` is not this one. Runs of 0.1.0 may record none. */
export function otherBuildNote(build: Build | undefined): string | undefined {
  const now = thisBuild();
  if (build?.version === now.version && build.hash === now.hash) return undefined;
  const named = (each: Build): string => `${each.version} (${each.hash})`;
  const then = build === undefined ? "which did not record itself" : named(build);
  return `The stored run was made by another build, ${then}; this is ${named(now)}.`;
}

/** A sentence if `build` is known to have run on another Node. */
export function otherNodeNote(build: Build | undefined): string | undefined {
  const { node } = thisBuild();
  if (build?.node === undefined || build.node === node) return undefined;
  return `The stored run was made with Node ${build.node}; this is Node ${node}.`;
}
