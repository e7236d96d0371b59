/**
 * Releases had pages at other paths, which messages and links name, so the package has a pointer at each such path:
 * `jiti tools/pointers.ts write|remove [PACKAGE]`.
 */
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join, posix } from "node:path";

/** By the present path of a page, the released paths that lead to it. All paths are within docs/. */
const RELEASED_PATHS: Record<string, string> = {
  "databases/etcd": "databases/preflight etcd-api guarantees preflight reference/etcd-api",
  "databases/raftkv": "raftkv reference/server server",
  "databases/simulated": "databases/lockstep",
  "databases/sql": "databases/redis databases/zookeeper redis sql zookeeper",
  "debugging/findings": "debugging/causes findings",
  "debugging/reports": "debugging/trust reference/reports reports",
  "debugging/troubleshooting": "debugging/determinism determinism",
  "evidence/etcd-bugs": "etcd-bugs evidence/applications evidence/gallery evidence/library-bugs",
  "evidence/performance": "bugs evidence/bugs performance",
  "guides/campaigns": "guides/queue queue",
  "guides/clients": "clients guides/watches",
  "guides/explore": "reference/exploring",
  "guides/extending": "extending guides/simulated-systems simulated-systems",
  "guides/guests": "guests reference/guests",
  "guides/hunt": "hunt reference/hunts",
  "guides/languages": "start/go",
  "guides/maelstrom": "maelstrom reference/maelstrom",
  "guides/properties": "guides/apis reference/own-workloads",
  "guides/raft": "assertions guides/assertions",
  "guides/real-clusters": "docker guides/docker real-clusters reference/machines",
  "guides/services": "guides/init reference/applications",
  "guides/ssh": "guides/attached",
  "guides/stores": "reference/stores",
  "guides/suites": "reference/suites serve suites",
  "guides/systems": "guides/processes guides/yaml-systems processes systems yaml-systems",
  "guides/tuning": "compare evidence/studies guides/compare reference/studies tuning",
  "guides/upgrades": "guides/regions regions upgrades",
  "reference/api": "api",
  "reference/checkers": "checkers",
  "reference/cli": "cli",
  "reference/compatibility": "compatibility",
  "reference/faults": "faults reference/backends",
  "reference/formats": "check guides/check history reference/history",
  "reference/plans": "plans",
  "reference/scenarios": "scenarios",
  "reference/workloads": "workloads",
  "start/concepts": "start/comparison",
  "start/glossary": "glossary",
  "start/tutorial": "tutorial",
};

/** By its name in docs/internals, the folder whose README a released page has become. The package lacks these folders. */
const INTERNALS: Record<string, string> = {
  backends: "cluster",
  campaigns: "src/campaign",
  linux: "cluster/simulator/linux",
  raftkv: "systems/raftkv",
  reports: "reports",
  runs: "core/runner",
  search: "src/campaign",
  services: "cluster",
  simulator: "cluster/simulator",
  snapshots: "cluster/simulator",
};

const moved = Object.entries(RELEASED_PATHS).flatMap(([page, names]) =>
  names.split(" ").map((name) => [`${name}.md`, `${page}.md`] as const),
);

const [command, root = "."] = process.argv.slice(2);
for (const [name, page] of moved) {
  const path = join(root, "docs", name);
  const link = posix.relative(posix.dirname(name), page);
  if (command === "write") writeFileSync(path, `See [${page}](${link}).\n`);
  else rmSync(path, { force: true });
}

const internals = join(root, "docs", "internals");
if (command === "write") {
  mkdirSync(internals, { recursive: true });
  for (const [name, folder] of Object.entries(INTERNALS))
    writeFileSync(
      join(internals, `${name}.md`),
      `See \`${folder}/README.md\` in Faultline's repository, and [Architecture](../../ARCHITECTURE.md).\n`,
    );
} else rmSync(internals, { recursive: true, force: true });
