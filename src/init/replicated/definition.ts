/** The definition that `init` writes for a replicated store. */
import { existsSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { unlessThrown } from "../../../core/attempt.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { loadProject } from "../../project/load.ts";
import { runInMemory } from "../../run/stored-run.ts";
import type { Application } from "../application/definition.ts";
import { pythonToolchain } from "../application/readers/python.ts";
import type { Note, Toolchain } from "../application/server.ts";
import { type Field, fieldOf, literal, objectOf } from "../application/source.ts";
import { codeIn, isSource, type Tree } from "../application/tree.ts";
import type { FoundCluster } from "./commands.ts";
import { GRPC_PACKAGES, grpcClientIn } from "./grpc-client.ts";
import { type Client, httpClientOf } from "./http-client.ts";
import { numbersOf } from "./ports.ts";
import { type Expressions, sourceOf } from "./program-source.ts";
import { candidatesIn } from "./requests.ts";
import { requireNoOldData } from "./script.ts";
import { skeletonFor } from "./skeleton.ts";
import { columnsOf, systemNameIn, type Trial, tryCluster } from "./trial.ts";

/** A shorter value of a variable is no secret, and may occur in a command by chance. */
const SHORTEST_SECRET = 8;
const TRIAL_FILE = "faultline.trial.mjs";
/** A step of a Dockerfile that would look for Faultline's tarball, which the image does not have. */
const INSTALLING = /^\s*RUN\b.*\b(npm (ci|i|install)|pnpm|yarn)\b/im;

const UNREADABLE_RAFT = `the nodes' messages look like Raft's, but neither their votes nor their logs could be read, so protocol was left out; to check Raft's rules, declare protocol.fields as in docs/guides/raft.md`;

const FILL_IN = `const fillIn = (what) => {
  throw new UsageError(\`the definition cannot \${what} yet; complete the lines marked FILL IN in faultline.config.mjs\`);
};`;
const UNKNOWN_NODES = `// What the nodes 1, 2 and 3 run. They find each other on localhost, and clients connect to the first port.
const node = (id) => fillIn("start a node"); // FILL IN, as in: ({ command: ["node", "server.js", id], env: { PORT: 3000 + id }, ports: [3000 + id] })`;

/** Runs the project's build on this machine and the nodes in the simulator, and calls `announce` before. */
export async function replicatedStore(
  tree: Tree,
  cluster: FoundCluster,
  announce: (line: string) => void,
): Promise<Application> {
  const textOf = (pattern: RegExp): string =>
    codeIn(
      tree,
      tree.files.filter((file) => pattern.test(file) && !/lock/.test(file)),
    );
  const [documents, code] = [textOf(/\.(md|sh)$/i), codeIn(tree, tree.files.filter(isSource))];
  const { build, source, nodes } = cluster;
  const proto = tree.files.filter(
    (file) => file.endsWith(".proto") && /\bmessage\s+\w+\s*\{[^}]*term\b/i.test(tree.text(file)),
  );
  const isStartable = nodes.length > 0;
  if (isStartable && build) announce(`Building the project on this machine: ${build.join(" ")}`);
  if (isStartable) announce(`Starting ${nodes.length} nodes in the simulator, to try a write and a read.`);
  const name = systemNameIn(tree);
  const trial: Trial = isStartable
    ? await tryCluster(name, cluster, candidatesIn(documents, code), proto)
    : { ports: [] };
  // The project has been built by now.
  const onOldData = await requireNoOldData(tree, cluster);
  const configOf = (client: Client, ports: readonly number[]): string =>
    config(name, { ...cluster, build: undefined }, client, ports, trial);
  const protocol =
    trial.raft === "checked"
      ? proto.length > 0
        ? `{ name: "raft", proto: ${literal(proto)} }`
        : '"raft"'
      : undefined;
  const { client, ports } = trial.routes
    ? { client: httpClientOf(trial.routes), ports: trial.routes.ports }
    : await withoutRoutes(tree, cluster, trial, configOf);
  const portless = ports.flatMap((port, i) => (port === 0 ? `n${i + 1}` : []));
  const notes: Note[] = [
    [
      "nodes",
      ports.some(Boolean) ? `${source}, at port ${[...new Set(ports)].filter(Boolean).join(", ")}` : source,
    ],
    ...(build ? [["build", build.join(" ")] as const] : []),
    ...(cluster.notes ?? []),
    ...onOldData,
    ...failureOf(cluster, trial),
    ...(portless.length > 0 && trial.failure === undefined
      ? [
          [
            "to do",
            `no TCP port was opened by ${portless.join(", ")}; correct the command, or remove what is no node`,
          ] as const,
        ]
      : []),
    ...(isStartable ? [] : [["to do", "say what a node runs: the first line marked FILL IN"] as const]),
    ...client.notes,
    ...(protocol ? [["protocol", "the nodes' messages were read as Raft's"] as const] : []),
    ...(trial.raft === "unreadable" ? [["unsure", UNREADABLE_RAFT] as const] : []),
  ];
  const files = new Map([["faultline.config.mjs", config(name, cluster, client, ports, trial, protocol)]]);
  // The next init then needs no answers.
  if (cluster.isTyped && trial.failure !== undefined && !existsSync(join(tree.root, "Procfile")))
    files.set("Procfile", nodes.map(({ text }, i) => `n${i + 1}: ${text}\n`).join(""));
  return {
    files,
    notes,
    databases: [],
    isCluster: true,
    next: nextFor(cluster, trial),
    isUndeclared: INSTALLING.test(textOf(/Dockerfile[^/]*$/i)),
    toolchain: toolchainOf(tree, cluster),
  };
}

/** Containers need an image, or else nodes that are Node programs, since only those are told their peers' addresses there. */
function nextFor({ compose, gaps }: FoundCluster, { failure, routes, areGuests }: Trial): string {
  if ((failure !== undefined || gaps?.length) && routes === undefined)
    return "\n  npx faultline run --faults none    shows whether the nodes start\n\n";
  return `
  npx faultline run                  checks linearizability under faults
  npx faultline hunt                 looks for bugs at random
${compose || areGuests ? "  npx faultline run --place docker   runs the same nodes in containers\n" : ""}
`;
}

/** What the workflow installs before it can start the nodes. */
function toolchainOf(tree: Tree, { build }: FoundCluster): Toolchain {
  const outputs = (build?.join(" ").match(/\bfaultline-[\w.-]+/g) ?? []).map((file) => `/${file}`);
  if (tree.files.includes("go.mod"))
    return { outputs, action: ["actions/setup-go@v6", "{ go-version-file: go.mod }"] };
  const python = pythonToolchain(tree);
  if (python.build === undefined) return { outputs };
  // The nodes' commands look for their programs on the PATH.
  return { ...python, outputs, build: `${python.build} && echo "$PWD/.venv/bin" >> "$GITHUB_PATH"` };
}

function failureOf({ gaps = [] }: FoundCluster, { failure, routes }: Trial): Note[] {
  if (routes !== undefined) return [];
  // The trial has lacked these values, so its failure says nothing about the script.
  if (gaps.length > 0) return [["to do", "the cluster could not be tried without the values marked FILL IN"]];
  if (failure === undefined) return [];
  const [first, ...rest] = failure.split("\n");
  const again = "once that is corrected, delete faultline.config.mjs and run init again, or:";
  const lines = [`the cluster does not run yet: ${first}`, ...rest.map((line) => `  ${line}`), again];
  return lines.map((line) => ["to do", line]);
}

/** A client for gRPC, at the first of the nodes' ports at which it works, or else one to fill in. */
async function withoutRoutes(
  tree: Tree,
  { nodes }: FoundCluster,
  trial: Trial,
  configOf: (client: Client, ports: readonly number[]) => string,
): Promise<{ client: Client; ports: readonly number[] }> {
  const grpc = grpcClientIn(tree);
  const lists = nodes.map((node, i) => {
    const [open, http] = [numbersOf(trial.ports[i]), numbersOf(trial.ports[i], "HTTP")];
    const fitting = grpc ? open.filter((port) => !http.includes(port)) : open;
    return [fitting, open, node.ports].find(({ length }) => length > 0) ?? [];
  });
  if (grpc === undefined)
    return { client: skeletonFor(trial.ports[0]), ports: lists.map(([port = 0]) => port) };
  const columns = columnsOf(lists);
  const [ports = nodes.map(() => 0)] = columns;
  const noting = (note: Note): Client => ({ ...grpc, notes: [...grpc.notes, note] });
  const { resolve } = createRequire(join(tree.root, TRIAL_FILE));
  const missing = GRPC_PACKAGES.filter((name) => !unlessThrown(() => resolve(name)));
  if (missing.length > 0)
    return {
      client: noting([
        "to do",
        `the client was not tried; it needs npm install --save-dev ${missing.join(" ")}`,
      ]),
      ports,
    };
  if (trial.failure !== undefined || nodes.length === 0)
    return { client: noting(["to do", "check the client's write and read, which were not tried"]), ports };
  for (const column of columns)
    if (await readsBack(configOf(grpc, column), column))
      return { client: noting(["tried", "a read returned what a write had written"]), ports: column };
  return {
    client: noting(["to do", "correct the client's write and read: no read returned what was written"]),
    ports,
  };
}

/** Whether a short run of this definition reads a written value. Modules are cached by path, so each has its own. */
async function readsBack(text: string, [port]: readonly number[]): Promise<boolean> {
  const configFile = TRIAL_FILE.replace("trial", `trial-${process.pid}-${port}`);
  writeFileSync(configFile, text, { flag: "wx" });
  try {
    let isRead = false;
    const plan = { seed: 1, faults: [], duration: 10, rate: 10, workloadOptions: { keys: 1 } };
    await runInMemory(plan, await loadProject({ configFile }), ({ type, f, value }) => {
      isRead ||= type === "ok" && f === "read" && value !== null;
    });
    return isRead;
  } catch (error) {
    if (error instanceof UsageError) return false;
    throw error;
  } finally {
    rmSync(configFile);
  }
}

/** What a script has filled in on this machine has to be filled in again wherever the definition runs. */
function expressionsOf({ scriptPath, variables = {}, gaps = [] }: FoundCluster): Expressions {
  if (scriptPath === undefined) return new Map();
  const secrets = Object.entries(variables).filter(([, value]) => value.length >= SHORTEST_SECRET);
  return new Map([
    [process.cwd(), "process.cwd()"],
    [scriptPath, "process.env.PATH"],
    ...gaps.map(({ text, what }) => [text, `fillIn(${literal(what)}) /* FILL IN */`] as const),
    ...secrets.map(([name, value]) => [value, `variables[${literal(name)}]`] as const),
  ]);
}

/** `ports` has the port of each node's clients. */
function config(
  name: string,
  cluster: FoundCluster,
  client: Client,
  ports: readonly number[],
  trial: Trial,
  protocol?: string,
): string {
  const { compose, nodes, build, envFile } = cluster;
  const expressions = expressionsOf(cluster);
  const rows = nodes.flatMap(({ program, ports: shown }, i) => {
    const own = [...new Set([ports[i] ?? 0, ...numbersOf(trial.ports[i]), ...shown])].filter(Boolean);
    return program
      ? `  ${sourceOf({ ...program, ports: own }, expressions, envFile ? "variables" : undefined)},\n`
      : [];
  });
  const isDeclared = ports.includes(0) || nodes.every((node, i) => node.ports[0] === ports[i]);
  const isStartable = nodes.length > 0;
  const [count, program] = isStartable ? ["nodes.length", "nodes[id - 1]"] : ["3", "node(id)"];
  const running: Field[] = compose
    ? [
        ["defaults", '{ place: "simulated" }'],
        [
          "compose",
          Object.keys(compose).length > 1
            ? objectOf(Object.entries(compose).map(([key, value]) => [key, literal(value)]))
            : literal(compose.file),
        ],
        ...(isDeclared ? [] : [["ports", `[${[...new Set(ports)].join(", ")}]`] as const]),
      ]
    : [
        ["defaults", `{ place: "simulated", nodes: ${count} }`],
        ["program", `({ id }) => ({ ...${program}, exposesLocalhost: true, worksIn: "project" })`],
      ];
  const isUnfinished = client.isUnfinished || !isStartable || Boolean(cluster.gaps?.length);
  const imported = [
    "defineConfig",
    "defineSystem",
    ...(envFile ? ["readEnvFile"] : []),
    ...(isUnfinished ? ["UsageError"] : []),
  ];
  return [
    [...(client.imports ?? []), `import { ${imported.join(", ")} } from "faultline";`].join("\n"),
    ...(isUnfinished ? [FILL_IN] : []),
    ...(isStartable ? [] : [UNKNOWN_NODES]),
    ...(envFile ? [`const variables = readEnvFile(new URL(${literal(envFile)}, import.meta.url));`] : []),
    ...(rows.length > 0 ? [`const nodes = [\n${rows.join("")}];`] : []),
    ...client.helpers,
    [
      "const system = defineSystem({",
      ...[
        ["name", literal(name)] as const,
        ...running,
        ...(build ? [["build", literal(build)] as const] : []),
      ].map((field) => `  ${fieldOf(field)},`),
      '  // quorum: "majority", // if a majority of the nodes has to serve while the others are gone',
      '  // admin: { state: ({ http }) => http.get("/local") }, // compares the replicas (docs/guides/admin.md)',
      ...(protocol
        ? [`  protocol: ${protocol}, // also checks the rules of Raft on its messages (docs/guides/raft.md)`]
        : []),
      "  clients: {",
      `    register: ${client.lines.join("\n    ")},`,
      "  },",
      "});",
    ].join("\n"),
    "export default defineConfig({ systems: [system] });\n",
  ].join("\n\n");
}
