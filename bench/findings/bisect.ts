/**
 * Whether `faultline bisect` names the right commit:
 *
 *   npm run bench -- bisect [PATTERN]
 *
 * It makes ten histories of 32 commits, finds the bug at the last one, and bisects from the first. Each history has four
 * changes of timing, a commit that does not build, and a second bug that crashes a node now and then. A seed places them.
 *
 *   npm run bench -- bisect speed [FOLDER...]
 *
 * How long the built package in each folder takes to bisect the tutorial's stale read through eight commits.
 */
import { spawnSync } from "node:child_process";
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { digestOf } from "../../cluster/digest.ts";
import { program } from "../../cluster/installation.ts";
import { type Files, History } from "../../src/checkout/testing/history.ts";
import { FindingRecords } from "../../src/findings/records.ts";
import { type Mistake, mistakes } from "../shared/store-mistakes/mistakes.ts";

type Edits = Mistake["edits"];

interface Subject {
  readonly name: string;
  /** The project without a bug. Its build bundles `entry` into built/main.mjs. */
  readonly files: Files;
  readonly entry: string;
  readonly bug: Edits;
  readonly crash: Edits;
  /** Multiplies its timeouts or delays. */
  timing(factor: number): Edits;
  /** A change of timing, some commits after the bug, that makes it far more frequent. */
  readonly exposure?: Edits;
  /** The command that finds the bug. */
  readonly find: string;
}

const COMMITS = 32;
const TIMING_CHANGES = 4;
const FACTORS = [1 / 2, 1, 2];
const read = (path: string): string => readFileSync(path, "utf8");
const configOf = (system: string): string =>
  `import { defineConfig, defineSystem } from "faultline";\n${system}\nexport default defineConfig({ systems: [system] });\n`;

/** The starter's register, whose nodes take a moment for each request. */
function ofQuorum(
  name: string,
  faults: string,
  bug: readonly (readonly [string, string])[],
  exposure?: Edits,
): Subject {
  const entry = "system.ts";
  const source = read("examples/starter-simulated/system.ts")
    .replace("interface Copy", "const DELAY_MS = 4;\nconst CACHE_MS = 10;\ninterface Copy")
    .replace(
      "    serve(runtime, {",
      "let cached: Copy | undefined;\nconst delay = (ms) => new Promise((resolve) => runtime.timer(1e6 * ms, resolve));\nserve(runtime, {",
    )
    .replace(
      "put: storage.put,",
      "put: (copy) => delay(DELAY_MS * runtime.random.below(4)).then(() => storage.put(copy)),",
    );
  return {
    name: `quorum/${name}`,
    files: { [entry]: source, "faultline.config.mjs": configOf('import system from "./built/main.mjs";') },
    entry,
    bug: bug.map(([from, to]) => [entry, from, to]),
    crash: [
      [
        entry,
        "async write(value: number) {",
        'async write(value: number) {\nif (runtime.random.below(300) === 0) throw runtime.exit("bad value");',
      ],
    ],
    timing: (factor) => [[entry, "DELAY_MS = 4", `DELAY_MS = ${4 * factor}`]],
    ...(exposure && { exposure }),
    find: `sweep --faults ${faults} --duration 10 --rate 30 --fault-interval 1 --no-swarm --seed 1 --trials 200 --shrink-budget 20`,
  };
}

function ofTutorial(
  name: string,
  bug = (mistakes.find((each) => each.name === name) as Mistake).edits,
): Subject {
  const system = `const system = defineSystem({
  name: "kv",
  defaults: { place: "simulated", nodes: 3 },
  protocol: "raft",
  ports: [8080],
  program: ({ name, nodes }) => ({
    command: ["node", new URL("built/main.mjs", import.meta.url).pathname],
    env: { NODE_ID: name, PEERS: nodes.flatMap((node) => (node.name === name ? [] : node.address + ":8080")).join() },
  }),
  clients: {
    register: ({ http }) => ({
      write: (key, value) => http.put("/kv/" + key, { value }, { fail: [503] }),
      read: async (key) => (await http.get("/kv/" + key, { results: { 404: null } }))?.value ?? null,
    }),
  },
});`;
  const sources = ["raft", "server", "storage"].map((file) => `src/${file}.ts`);
  return {
    name: `tutorial/${name}`,
    files: {
      ...Object.fromEntries(sources.map((file) => [file, read(`examples/own-store/${file}`)])),
      "faultline.config.mjs": configOf(system),
    },
    entry: "src/server.ts",
    bug,
    crash: [
      [
        "src/server.ts",
        "  await raft.propose({",
        "if (Math.random() < 0.03) process.exit(3);\n  await raft.propose({",
      ],
    ],
    timing: (factor) => [
      ["src/raft.ts", "HEARTBEAT_MS = 200", `HEARTBEAT_MS = ${200 * factor}`],
      ["src/raft.ts", "ELECTION_MS = 1000", `ELECTION_MS = ${1000 * factor}`],
    ],
    find: "explore --seed 1 --budget 1h",
  };
}

function ofService(name: string): Subject {
  const textOf = (file: string): string => read(`tests/verdicts/testdata/mistakes/${file}`);
  const route = "      const route =";
  return {
    name: `service/${name}`,
    files: {
      ...Object.fromEntries(["forms.mjs", "services.mjs"].map((file) => [file, textOf(file)])),
      "serve.mjs": textOf("serve.mjs").replace('process.env.RIGHT === "true"', "true"),
      "faultline.config.mjs": textOf("faultline.config.mjs").replace("services.mjs", "built/main.mjs"),
    },
    entry: "services.mjs",
    bug: [["serve.mjs", "right = true", "right = false"]],
    crash: [["serve.mjs", route, `if (Math.random() < 0.05) process.exit(3);\n${route}`]],
    timing: (factor) => [
      ["serve.mjs", "2000", `${2000 * factor}`],
      ["serve.mjs", "sleep(300)", `sleep(${300 * factor})`],
      ["services.mjs", "sleep(100)", `sleep(${100 * factor})`],
    ],
    find: `explore --system ${name} --faults lost-reply --seed 1 --budget 1h`,
  };
}

const WRITE_BACK = '        await majority("put", copy);\n';
const SUBJECTS: readonly Subject[] = [
  ofQuorum("local-read", "partition", [["if (options.bug)", "if (!options.bug)"]]),
  ofQuorum("local-version", "partition", [["(await latest()).version", "storage.get().version"]]),
  ofQuorum("minority", "partition", [["> nodes.length / 2 && resolve", "> 0 && resolve"]]),
  ofQuorum("unawaited-write", "partition", [
    ['await majority("put", { version', 'void majority("put", { version'],
    ["+ 1, value });", "+ 1, value }).catch(() => {});"],
  ]),
  ofQuorum(
    "cached-read",
    "none",
    [
      [
        "        const copy = await latest();",
        "if (cached) return cached.value;\nconst copy = await latest();",
      ],
      [WRITE_BACK, `${WRITE_BACK}cached = copy;\nvoid delay(CACHE_MS).then(() => (cached = undefined));\n`],
    ],
    [["system.ts", "CACHE_MS = 10", "CACHE_MS = 500"]],
  ),
  ofTutorial("local-read", [["src/server.ts", "await raft.propose(null);", ""]]),
  ofTutorial("term-not-persisted"),
  ofTutorial("conflicting-tail-kept"),
  ofService("key-per-attempt"),
  ofService("key-after-work"),
];

/**
 * Returns the hashes and the position of the culprit. The commit that does not build is neither the culprit nor its parent,
 * since no bisection could then name one commit.
 */
function commitAll(history: History, subject: Subject): { hashes: string[]; culprit: number } {
  let draws = 0;
  const between = (low: number, high: number): number =>
    low + (Number.parseInt(digestOf(`${subject.name} ${draws++}`, 8), 16) % (high - low + 1));
  const culprit = between(2, COMMITS - 6);
  const exposed = between(culprit + 2, COMMITS - 2);
  const [crashFrom, crashTo] = [between(1, culprit), between(culprit + 1, COMMITS - 2)];
  // Of the commits that are tested early.
  const midpoints = [15, 16, 8, 23].filter((each) => each !== culprit && each !== culprit - 1);
  const unbuilt = midpoints[between(0, 1)];
  const retimed = new Set<number>();
  while (retimed.size < TIMING_CHANGES) retimed.add(between(1, COMMITS - 1));
  const build = `esbuild ${subject.entry} --bundle --format=esm --platform=node --packages=external --outfile=built/main.mjs`;
  const manifest = JSON.stringify({ type: "module", scripts: { build } });
  let position = 1;
  const hashes = Array.from({ length: COMMITS }, (_, i) => {
    if (retimed.has(i)) position = (position + between(1, 2)) % FACTORS.length;
    const files = { ...subject.files, "package.json": manifest, NOTES: `${i}\n` } as Record<string, string>;
    for (const [file, from, to] of [
      ...(i >= culprit ? subject.bug : []),
      ...(i >= exposed ? (subject.exposure ?? []) : []),
      ...(i >= crashFrom && i <= crashTo ? subject.crash : []),
      ...subject.timing(FACTORS[position] as number),
    ]) {
      if (!files[file]?.includes(from)) throw new Error(`${subject.name}: ${file} lacks ${from}`);
      files[file] = files[file].split(from).join(to);
    }
    if (i === unbuilt) files[subject.entry] += "}";
    return history.commit(`Commit ${i}`, files);
  });
  return { hashes, culprit };
}

function run(cwd: string, command: string, ...words: readonly string[]) {
  return spawnSync(command, words, { cwd, encoding: "utf8" });
}

const TUTORIAL = `const system = defineSystem({
  name: "kv",
  defaults: { place: "simulated" },
  compose: "compose.yaml",
  build: ["npm", "run", "build"],
  quorum: "majority",
  clients: {
    register: ({ http }) => ({
      write: (key, value) => http.put("/kv/" + key, { value }, { fail: [503] }),
      read: async (key) => (await http.get("/kv/" + key, { results: { 404: null } }))?.value ?? null,
    }),
  },
});`;

/** Links to these packages become a part of the next commit, so that no checkout has to install any. */
function addPackages(history: History, names: readonly string[]): void {
  history.write({ "node_modules/.bin/.keep": "" });
  for (const name of names)
    symlinkSync(resolve("node_modules", name), join(history.top, "node_modules", name));
  history.git("add", "--force", "node_modules");
}

/** The package at `root` finds the bug in a night, and bisects its own finding. Returns the CPU-seconds of the latter. */
function timeBisection(root: string, top: string): number {
  const history = new History(top);
  cpSync("examples/own-store", top, { recursive: true });
  history.git("add", ".");
  addPackages(history, [".bin/tsc", "@types"]);
  const base = { faults: ["partition"], duration: 12, faultInterval: 6, rate: 10 };
  const suite = JSON.stringify({ name: "night", base, matrices: [{ name: "reads", first: 2, seeds: 3 }] });
  const first = history.commit("Begin", { "faultline.config.mjs": configOf(TUTORIAL), "suite.json": suite });
  const stale = {
    "src/server.ts": read(join(top, "src/server.ts")).replace("await raft.propose(null);", ""),
  };
  for (let i = 1; i < 8; i++)
    history.commit(i === 5 ? "Culprit" : `Commit ${i}`, i === 5 ? stale : { NOTES: `${i}` });
  const main = [process.execPath, resolve(root, "dist/src/cli/main.js")];
  const faultline = (line: string) =>
    run(top, "bash", "-c", 'TIMEFORMAT="%R %U %S"; time "$@"', "-", ...main, ...line.split(" "));
  const night = faultline("suite suite.json --jobs 1 --shrink-budget 20");
  const [id] = new FindingRecords(join(top, "store")).ids();
  const { stdout, stderr } = id === undefined ? night : faultline(`bisect ${id} --good ${first}`);
  if (!/FOUND.*Culprit/.test(stdout))
    throw new Error(`${root} does not name the culprit:\n${stdout}${stderr}`);
  const [seconds, user = 0, system = 0] = stderr.trim().split(/\s/).slice(-3).map(Number);
  console.log(`${stdout}${root}: ${seconds} s, ${(user + system).toFixed(1)} CPU-seconds`);
  return user + system;
}

function compareSpeed(home: string, roots: readonly string[]): void {
  const [own = 0, ...others] = roots.map((root, i) => timeBisection(root, join(home, `${i}`)));
  for (const [i, other] of others.entries())
    console.log(`${roots[0]} takes ${(own / other).toFixed(2)} of the CPU time of ${roots[i + 1]}`);
}

function checkHistories(home: string): void {
  const tally = { right: 0, range: 0, wrong: 0, "no answer": 0 };
  for (const subject of SUBJECTS.filter(({ name }) => new RegExp(process.argv[2] ?? "").test(name))) {
    const history = new History(join(home, subject.name));
    const { top } = history;
    const faultline = (line: string) =>
      run(top, process.execPath, program("src/cli/main"), ...line.split(" "));
    addPackages(history, [".bin/esbuild", "ioredis"]);
    const { hashes, culprit } = commitAll(history, subject);
    run(top, "npm", "run", "build");
    const { stdout, stderr } = faultline(`${subject.find} --jobs 1`);
    const [id] = new FindingRecords(join(top, "store")).ids();
    if (id === undefined) throw new Error(`${subject.name} was not found:\n${stdout}${stderr}`);
    const began = performance.now();
    const output = faultline(`bisect ${id} --good ${hashes[0]} --json`);
    const { state, commit, others = [], isOpen, steps = [] } = JSON.parse(output.stdout || "{}");
    const named = [commit ?? [], others].flat().map(({ hash }) => hashes.indexOf(hash));
    const isRight = isOpen ? culprit <= (named[0] as number) : named.includes(culprit);
    const result =
      commit === undefined ? "no answer" : !isRight ? "wrong" : state === "commit" ? "right" : "range";
    tally[result]++;
    const runs = steps.reduce((sum: number, step: { runs: number }) => sum + step.runs, 0);
    const seconds = Math.round((performance.now() - began) / 1_000);
    console.log(
      `${subject.name}: ${result}; commit ${culprit}, ${steps.length} tests, ${runs} runs, ${seconds} s`,
    );
    console.log(output.stderr.replace(/^(?=.)/gm, "    "));
  }
  console.log(
    Object.entries(tally)
      .map(([result, count]) => `${count} ${result}`)
      .join(", "),
  );
}

const home = mkdtempSync(join(tmpdir(), "faultline-bench-"));
try {
  const [mode, own = ".", ...others] = process.argv.slice(2);
  if (mode === "speed") compareSpeed(home, [own, ...others]);
  else checkHistories(home);
} finally {
  rmSync(home, { recursive: true });
}
