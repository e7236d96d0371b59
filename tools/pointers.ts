/**
 * Releases had pages at other paths, which messages and links name, so the package has a pointer at each such path:
 * `jiti tools/pointers.ts write|remove [PACKAGE]`.
 */
import { rmSync, writeFileSync } from "node:fs";
import { join, posix } from "node:path";

const MOVED_TO = {
  databases: `preflight redis sql zookeeper`,
  debugging: `determinism findings reports`,
  evidence: `bugs etcd-bugs performance`,
  guides: `assertions check clients docker extending guests hunt maelstrom processes queue
    real-clusters regions simulated-systems suites systems tuning upgrades yaml-systems`,
  internals: `raftkv`,
  reference: `api checkers cli compatibility etcd-api faults history plans scenarios workloads`,
  start: `glossary tutorial`,
};

/** By its released path, a page's present one. Both are within docs/. */
const moved: ReadonlyMap<string, string> = new Map([
  ...Object.entries(MOVED_TO).flatMap(([folder, names]) =>
    names.split(/\s+/).map((name) => [`${name}.md`, `${folder}/${name}.md`] as const),
  ),
  ["serve.md", "guides/suites.md"],
  ["guarantees.md", "databases/etcd.md"],
  ["server.md", "databases/raftkv.md"],
  ["compare.md", "guides/tuning.md"],
  ["guides/compare.md", "guides/tuning.md"],
  ["evidence/studies.md", "guides/tuning.md"],
  ["databases/lockstep.md", "databases/simulated.md"],
]);

const [command, root = "."] = process.argv.slice(2);
for (const [name, page] of moved) {
  const path = join(root, "docs", name);
  const link = posix.relative(posix.dirname(name), page);
  if (command === "write") writeFileSync(path, `See [${page}](${link}).\n`);
  else rmSync(path, { force: true });
}
