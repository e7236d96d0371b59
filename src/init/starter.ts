/** The files of a new project: a starter of examples/, and what every project has around its system. */
import { appendFileSync, existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { built } from "../../cluster/installation.ts";
import { unlessThrown } from "../../core/attempt.ts";
import { UsageError } from "../../core/usage-error.ts";
import { versionOf } from "../../systems/etcd/versions.ts";
import { declareDependencies, installationOfCopy } from "../project/dependencies.ts";
import { findConfig } from "../project/load.ts";
import type { Application } from "./application/definition.ts";
import { isSource } from "./application/tree.ts";
import { withKnownBugs } from "./etcd-suite.ts";
import { WORKFLOW, workflow } from "./workflow.ts";

export const starters = [
  "cluster",
  "service",
  "go",
  "simulated",
  "guest",
  "process",
  "docker",
  "maelstrom",
] as const;
export type Starter = (typeof starters)[number];

/** The systems that the starter `cluster` can test. */
export const clusterSystems = ["raftkv", "etcd"] as const;
export type ClusterSystem = (typeof clusterSystems)[number];

const EXAMPLES = new URL("../examples/", built);

const CONFIG = `import { defineConfig } from "faultline";
import system from "./system.ts";

// Every command tests the first system, unless --system names another.
export default defineConfig({ systems: [system] });
`;

const MAELSTROM_CONFIG = `import { defineConfig, maelstrom } from "faultline";

// The program that run, sweep, hunt, suite, replay and shrink test. It may be any executable.
const system = maelstrom({
  bin: "./broadcast.mjs",
  args: [], // ["--bug"] switches on its planted bug
  defaults: { workload: "broadcast", rate: 10, faultInterval: 4 },
});

export default defineConfig({ systems: [system] });
`;

const SCHEMA = "# yaml-language-server: $schema=node_modules/faultline/schemas/suite.json\n";

const HUNT = `  - name: hunt # picks workloads, faults and load by itself
    hunt: true
    seeds: 10
`;

const withFaults = (faults: string): string => `  - name: faults
    vary: { faults: [${faults}] }
    seeds: 2
`;

const MATRICES: { readonly [starter in Exclude<Starter, "cluster">]: string } = {
  simulated: `  - name: sizes
    vary: { nodes: [3, 5], faults: [[partition], [kill, power]] }
    seeds: 3
${HUNT}`,
  service: HUNT,
  go: HUNT,
  guest: HUNT,
  process: withFaults("[kill], [pause]"),
  docker: withFaults("[kill], [pause]"),
  maelstrom: withFaults("[partition], [one-way, pause], [loss, delay]"),
};

const suite = (matrices: string): string => `${SCHEMA}# npx faultline suite suite.yaml --budget 10m
name: nightly
matrices:
${matrices}    untilBudget: true # with --budget, go on with further seeds until it ends
`;

/** Ubuntu's runners forbid the user namespaces that servers, Linux programs and native addons need in the simulator. */
const NAMESPACES = "      - run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0\n";

const servers = (packages: readonly string[]): string =>
  `      - run: sudo apt-get update && sudo apt-get install -y ${packages.join(" ")}\n${NAMESPACES}`;

const DOCKER =
  "      - run: docker info # fails without Docker, so that the tests in containers are never skipped\n";

const SERVER_PACKAGES = {
  postgres: "postgresql",
  redis: "redis-server",
  mariadb: "mariadb-server",
  etcd: "etcd-server",
};

const PREPARATIONS: { readonly [starter in Starter]?: string } = {
  service: servers([SERVER_PACKAGES.postgres, SERVER_PACKAGES.redis]),
  go: `${servers([SERVER_PACKAGES.etcd])}      - uses: actions/setup-go@v6
        with: { go-version: stable }
      - run: go build
`,
};

/** The system is built in, so there is no config: the suite and the studies name it. */
function clusterFiles(system: ClusterSystem): ReadonlyMap<string, string> {
  const example = (name: string): string =>
    readFileSync(new URL(`cluster/${name}`, EXAMPLES), "utf8").replace("../../", "node_modules/faultline/");
  if (system === "raftkv")
    return new Map([
      ["suite.yaml", example("nightly.yaml")],
      ["tuning.yaml", example("timeouts.yaml")],
      ["throughput.yaml", example("throughput.yaml")],
      [WORKFLOW, workflow({ preparation: DOCKER })],
    ]);
  const version = unlessThrown(() => versionOf("etcd"));
  const unpinned =
    version === undefined
      ? ""
      : `      # suite.yaml accepts the known bugs of etcd ${version}. If this step installs another version, install ${version} instead.\n`;
  const tuning = example("timeouts.yaml")
    .replace("system: raftkv", "system: etcd")
    .replace(/raftkv\.electionTicks: .*/, "etcd.electionMs: [500, 1500, 4000]");
  return new Map([
    ["suite.yaml", withKnownBugs(example("etcd.yaml"), version)],
    ["tuning.yaml", tuning],
    ["throughput.yaml", example("etcd-throughput.yaml")],
    [WORKFLOW, workflow({ preparation: unpinned + servers([SERVER_PACKAGES.etcd]) + DOCKER })],
  ]);
}

/** Returns the contents of the files, by their paths in the project. */
export function starterFiles(
  starter: Starter,
  system: ClusterSystem = "raftkv",
): ReadonlyMap<string, string> {
  if (starter === "cluster") return clusterFiles(system);
  const isMaelstrom = starter === "maelstrom";
  const folder = new URL(isMaelstrom ? "maelstrom/" : `starter-${starter}/`, EXAMPLES);
  const names = isMaelstrom ? ["node.mjs", "broadcast.mjs"] : readdirSync(folder);
  return new Map([
    ["faultline.config.ts", isMaelstrom ? MAELSTROM_CONFIG : CONFIG],
    ...names.map((name) => [name, readFileSync(new URL(name, folder), "utf8")] as const),
    ["suite.yaml", suite(MATRICES[starter])],
    [WORKFLOW, workflow({ preparation: PREPARATIONS[starter] })],
  ]);
}

/** `installation` is a command that installs Faultline, if the project's own packages do not include it. */
function applicationFiles(
  { files, databases, toolchain, isCluster, matrices }: Application,
  installation?: string,
): ReadonlyMap<string, string> {
  const { action, build } = toolchain;
  const preparation = [
    databases.length > 0 ? servers(databases.map((name) => SERVER_PACKAGES[name])) : NAMESPACES,
    action ? `      - uses: ${action[0]}\n        with: ${action[1]}\n` : "",
  ];
  const nightly = new Map([
    [
      "suite.yaml",
      suite(matrices ?? (isCluster ? withFaults("[partition], [kill], [pause], [power]") + HUNT : HUNT)),
    ],
    [WORKFLOW, workflow({ preparation: preparation.join(""), installation, build })],
  ]);
  return [...nightly.keys()].some((path) => existsSync(path)) ? files : new Map([...files, ...nightly]);
}

/** Into the working directory. Gives the paths. Throws UsageError if one is taken. */
export async function writeStarter(
  starter: Starter | Application,
  system?: ClusterSystem,
): Promise<readonly string[]> {
  const filesOf = (installation?: string): ReadonlyMap<string, string> =>
    typeof starter === "string" ? starterFiles(starter, system) : applicationFiles(starter, installation);
  const files = filesOf();
  // A project has only one config, whatever its extension. The starter of a cluster needs none.
  const config = starter === "cluster" ? undefined : findConfig(".");
  const taken = [...new Set([config ?? [], ...files.keys()].flat())].filter((path) => existsSync(path));
  if (taken.length > 0) {
    const isOwn = findConfig(".") === undefined && taken.some((path) => isSource(path) || path === "go.mod");
    const remedy = isOwn ? "or define the application here, by init without a starter" : "or move them away";
    throw new UsageError(`init would overwrite ${taken.join(", ")}; run it in another folder, ${remedy}`);
  }
  const isUndeclared = typeof starter !== "string" && starter.isUndeclared === true;
  const declared = await declareDependencies(starter === "service" ? ["ioredis", "pg"] : [], isUndeclared);
  // A new package.json can make the folder a member of a workspace, which changes the workflow.
  for (const [path, text] of filesOf(isUndeclared ? installationOfCopy(declared) : undefined)) {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text, { flag: "wx", mode: text.startsWith("#!") ? 0o777 : 0o666 });
  }
  const outputs =
    typeof starter === "string" ? { go: ["/tickets"] }[starter as string] : starter.toolchain.outputs;
  return [...files.keys(), ...ignoreOutput(outputs ?? []), ...declared];
}

/** Keeps packages, runs and binaries out of git. Returns the path of the file, if it changed. */
function ignoreOutput(binaries: readonly string[]): readonly string[] {
  const text = existsSync(".gitignore") ? readFileSync(".gitignore", "utf8") : "";
  const ignored = text.split("\n").map((line) => line.trim().replaceAll("/", ""));
  // Many applications keep source files in a folder of that name.
  const hasSource = existsSync("store/") && readdirSync("store").some(isSource);
  const missing = ["node_modules/", ...(hasSource ? [] : ["/store/"]), ...binaries].filter(
    (line) => !ignored.includes(line.replaceAll("/", "")),
  );
  if (missing.length === 0) return [];
  appendFileSync(".gitignore", `${/[^\n]$/.test(text) ? "\n" : ""}${missing.join("\n")}\n`);
  return [".gitignore"];
}
