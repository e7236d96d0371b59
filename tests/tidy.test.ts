/** Reads the source tree: which folder may import which, and what deterministic code may not touch. */
import { readdirSync, readFileSync } from "node:fs";
import { dirname, join, normalize, relative } from "node:path";
import { fileURLToPath } from "node:url";
import { describe, expect, it } from "vitest";
import { version } from "../core/version.ts";
import { mutants } from "../systems/raftkv/bugs/catalogue.ts";
import { events, type Site, sites } from "../systems/raftkv/coverage-points.ts";

const root = fileURLToPath(new URL("..", import.meta.url));
/** The house, from the roof down: a folder may import those of later floors. */
const floors = [
  ["src"],
  ["systems"],
  ["reports", "cluster", "workloads", "nemesis"],
  ["checkers", "protocols"],
  ["core"],
];
/** The same within src/. */
const srcFloors = [
  ["cli", "index.ts"],
  ["pack", "serve", "campaigns.ts"],
  ["reopen"],
  ["against"],
  ["bisect", "check", "compare", "doctor", "etcd", "init", "up", "arbitrary.ts", "catalogue.ts"],
  ["flags"],
  ["campaign"],
  ["scenarios"],
  ["checkout", "findings"],
  ["run"],
  ["decide"],
  ["metrics", "project", "search", "tasks"],
  ["store"],
  ["settings"],
  ["registry.ts"],
  ["backends.ts"],
  ["attached", "backends"],
];
/** The same within src/campaign/. */
const campaignFloors = [
  ["trial-worker.ts"],
  ["merge.ts", "trial-task.ts"],
  ["aimed-hunt.ts", "stored-findings.ts", "trial-kinds.ts"],
  ["recheck", "suite", "sweep", "tune", "zoo"],
  ["hunt"],
  ["explore"],
  ["listed.ts", "measured-load.ts", "observation", "space", "study-load.ts"],
  ["lifecycle.ts"],
  ["engine.ts", "same-code.ts"],
  ["executor", "output"],
  ["scope.ts", "shares.ts", "sighted.ts"],
  ["session.ts"],
  ["progress.ts"],
  ["trial.ts"],
];

interface Source {
  readonly path: string;
  readonly text: string;
  /** Own files it imports, relative to the root. */
  readonly imports: readonly string[];
  /** Packages and node modules it imports. */
  readonly packages: readonly string[];
}

function list(folder: string): string[] {
  return readdirSync(join(root, folder), { withFileTypes: true, recursive: true })
    .filter((entry) => entry.isFile() && entry.name.endsWith(".ts"))
    .map((entry) => relative(root, join(entry.parentPath, entry.name)))
    .sort();
}

function read(path: string): Source {
  const text = readFileSync(join(root, path), "utf8");
  // The examples in doc comments import what they like.
  const code = text.replace(/^ *\* .*$/gm, "");
  const namesIn = (part: string): string[] =>
    [...part.matchAll(/(?:from|import)\s*\(?\s*"([^"]+)"/g)].map(([, name]) => name as string);
  const filesIn = (part: string): string[] =>
    namesIn(part).flatMap((name) => (name.startsWith(".") ? normalize(join(dirname(path), name)) : []));
  return {
    path,
    text,
    imports: filesIn(code),
    packages: namesIn(code).filter((name) => !name.startsWith(".")),
  };
}

const sources = ["tests", ...floors.flat()].flatMap(list).map(read);
const isTest = (path: string): boolean => /\.test\.ts$/.test(path);
/** What only tests and benches use: it stays out of the package. */
const isScaffolding = (path: string): boolean => /^tests\/|\/(testing|testdata)\//.test(path);
const product = sources.filter(({ path }) => !isTest(path) && !isScaffolding(path));

const floorOf = (path: string): number =>
  floors.findIndex((floor) => floor.includes(path.split("/")[0] as string));

/** Parts that may import less than their floor allows: what they may, besides themselves. */
const narrower: { readonly [part: string]: readonly string[] } = {
  "src/search/": ["core/"],
  "core/history/": [],
  "core/generator/": ["core/history/", "core/runtime/random.ts"],
  "core/runtime/": ["core/history/", "core/cluster.ts"],
  "systems/etcd/service.ts": [
    "systems/etcd/",
    "systems/define.ts",
    "systems/service.ts",
    "systems/raftkv/simulated/stand-in.ts",
  ],
  "systems/etcd/": [
    "core/",
    "protocols/",
    "cluster/",
    "workloads/",
    "reports/",
    "systems/define.ts",
    "systems/service.ts",
  ],
  "systems/raftkv/raft/": [],
  "systems/raftkv/kv/": ["workloads/etcd/client/request.ts"],
  "systems/raftkv/node/": [
    "systems/raftkv/raft/",
    "systems/raftkv/kv/",
    "systems/etcd/errors.ts",
    "workloads/etcd/client/api.ts",
    "workloads/etcd/client/request.ts",
    "core/history/",
    "core/runtime/",
  ],
};

const BACKENDS = /^cluster\/(real|processes|docker|ssh|attached|fuse)\//;
/** Within cluster/: what the files of each pattern may not import. */
const apart: readonly (readonly [from: RegExp, to: RegExp])[] = [
  [/^cluster\/(simulator\/|services\/|disk\/|[^/]+$)/, BACKENDS],
  [/^cluster\/(?!simulator\/)/, /^cluster\/simulator\//],
  [/^cluster\/simulator\/(world|network|files)\//, /^cluster\/simulator\/(?!world\/|network\/|files\/)/],
  [/^cluster\/simulator\/(?!node\/|lockstep\/|programs\/)/, /^cluster\/simulator\/node\//],
  [/^cluster\/simulator\/(?!lockstep\/|programs\/)/, /^cluster\/simulator\/(lockstep|programs)\//],
  [/^cluster\/simulator\/(?!linux\/|programs\/)/, /^cluster\/simulator\/linux\//],
  [/^cluster\/simulator\/linux\/kernel\//, /^cluster\/simulator\/linux\/(?!kernel\/)/],
];

function mayImport(path: string, target: string): boolean {
  if (apart.some(([from, to]) => from.test(path) && to.test(target))) return false;
  if (isScaffolding(target) || !descends("src/campaign", campaignFloors, path, target)) return false;
  if (target.startsWith("src/cli/") && !path.startsWith("src/cli/")) return false;
  const part = Object.keys(narrower).find((prefix) => path.startsWith(prefix));
  if (part !== undefined)
    return [part, ...(narrower[part] ?? [])].some((prefix) => target.startsWith(prefix));
  return target.split("/")[0] === path.split("/")[0] || floorOf(target) > floorOf(path);
}

/** Whether an import stays in one part of the folder or leads to a later floor. An unlisted part has no imports. */
function descends(folder: string, order: readonly string[][], path: string, target: string): boolean {
  const [from, to] = [path, target].map((each) => new RegExp(`^${folder}/([^/]+)`).exec(each)?.[1]);
  if (from === undefined || to === undefined || from === to) return true;
  const floor = (part: string): number => order.findIndex((parts) => parts.includes(part));
  return floor(from) >= 0 && floor(to) > floor(from);
}

/** Code of real clusters. */
const real = [
  "systems/driver.ts",
  "systems/etcd/",
  ...["redis", "zookeeper", "postgres", "mariadb", "sql"].map((folder) => `systems/${folder}/`),
  "systems/raftkv/live/",
  "systems/raftkv/server/",
  "systems/raftkv/api/",
  "systems/effects/server.ts",
  "systems/maelstrom/real/",
  "workloads/http/client.ts",
  "workloads/http/tls.ts",
  "workloads/generic/watch/lines.ts",
  "cluster/services/tls/",
  "workloads/http/node-transport.ts",
  "workloads/openapi/document.ts",
  "workloads/program-client/",
  "cluster/fuse/",
  "cluster/simulator/node/",
  "cluster/simulator/lockstep/",
  "cluster/simulator/linux/",
  "cluster/simulator/host-process.ts",
  "cluster/simulator/namespaces.ts",
  "cluster/simulator/programs/visit/files.ts",
  "cluster/simulator/sources.ts",
  "cluster/real/",
  ...[
    "command",
    "env-file",
    "launch",
    "log-file",
    "node-paths",
    ...["inputs", "results", "store"].map((file) => `prepared/${file}`),
    "image/tree",
    "start/files",
    "start/packages",
    "start/relative-paths",
    "start/stores",
    "start/working-directory",
    "probes",
    "admin/final-state",
  ].map((file) => `cluster/services/${file}.ts`),
  "cluster/privileges.ts",
  "cluster/proc.ts",
  ...["lookup", "constants", "volume", "tree", "sockets"].map((file) => `cluster/simulator/files/${file}.ts`),
  "cluster/simulator/network/addresses.ts",
  "cluster/simulator/network/socket.ts",
  "cluster/processes/",
  "cluster/docker/",
  "cluster/ssh/",
  "cluster/attached/",
  "cluster/cpu-time.ts",
  "cluster/cache-directory.ts",
  "cluster/code-hash.ts",
  "cluster/digest.ts",
  "cluster/files.ts",
  "cluster/used-files.ts",
  "cluster/full-disk.ts",
  "cluster/installation.ts",
  "cluster/within.ts",
];

/** Code that speaks to the user, and to their files. */
const application = [
  "src/against/",
  "src/bisect/",
  "src/checkout/",
  "src/cli/",
  "src/campaign/executor/",
  "src/campaign/suite/commits/",
  "src/campaign/suite/limits/",
  "src/campaign/suite/outside-code.ts",
  ...[
    "engine",
    "lifecycle",
    "same-code",
    "hunt/campaign",
    "hunt/corpus-directory",
    "suite/campaign",
    "zoo/trial",
  ].map((file) => `src/campaign/${file}.ts`),
  "src/check/",
  "src/compare/stored.ts",
  "src/backends/",
  "src/doctor/",
  "src/etcd/",
  "src/flags/",
  "src/findings/accept.ts",
  "src/findings/accepted.ts",
  "src/findings/records.ts",
  "src/findings/set/saved.ts",
  "src/init/",
  "src/pack/",
  "src/project/",
  "src/reopen/",
  "src/run/monitor/",
  "src/run/origins.ts",
  "src/run/outside/",
  "src/run/replay.ts",
  "src/run/stored-run.ts",
  "src/serve/",
  "src/store/",
  "src/tasks/",
  "src/up/",
];

/** Code that must give the same bytes on every machine. */
const deterministic = product.filter(
  ({ path }) => ![...application, ...real].some((prefix) => path.startsWith(prefix)),
);
const banned: readonly (readonly [what: string, pattern: RegExp, instead: string, rejected: string])[] = [
  ["Date", /\bDate\b(?!\))/, "runtime.clock", "new Date()"],
  ["performance", /\bperformance\./, "runtime.clock", "performance.now()"],
  ["Math.random", /Math\.random/, "a Random", "Math.random()"],
  // V8 has changed how it rounds powers; its exp and log are fdlibm's. Whole powers of two are exact.
  ["Math.pow", /Math\.pow/, "multiplication, or Math.exp", "Math.pow(a, b)"],
  ["**", /(?<!\b2n?) \*\* | \*\* (?!\d+n?\b(?!\.))/, "multiplication, or Math.exp", "2 ** (7 * x)"],
  [
    "timers",
    /\b(setTimeout|setInterval|setImmediate|queueMicrotask)\b|process\.nextTick/,
    "runtime.timer or runtime.defer",
    "setTimeout(f, 1)",
  ],
  ["crypto", /\bcrypto\b/, "a Random", "crypto.randomUUID()"],
  ["locale", /\blocaleCompare\b|\bIntl\b|toLocale/, "comparison of code units", "a.localeCompare(b)"],
  ["WeakRef", /\b(WeakRef|FinalizationRegistry)\b/, "explicit lifetimes", "new WeakRef(a)"],
];
/** The exceptions, each with its reason. */
const excused: { readonly [path: string]: readonly string[] } = {
  // Yields to the event loop so that promises of the tester's side run; takes no time and no value from it.
  "cluster/simulator/world/world.ts": ["timers"],
  // It ends runs from outside, and changes none.
  "src/run/cpu-budget.ts": ["timers"],
  // Yields to the event loop so that a signal can arrive; takes no time and no value from it.
  "src/campaign/suite/night.ts": ["timers"],
  // Restores recorded Dates, and reads no clock.
  "checkers/properties/values.ts": ["Date"],
  // Parses the times in results.
  "checkers/serial/masks.ts": ["Date"],
  // Moves the date of a plan.
  "src/run/serial-runs.ts": ["Date"],
  // Parses the date of a plan.
  "cluster/simulator/backend.ts": ["Date"],
  // Hashes scripts as Redis does.
  "protocols/wire/errors/redis.ts": ["crypto"],
  // Hashes runs, to tell whether two are alike.
  "src/campaign/tune/effect.ts": ["crypto"],
  // It limits the runs of real clusters.
  "src/campaign/tune/confirmation.ts": ["Date"],
  // It only parses times.
  "src/campaign/suite/measured-night.ts": ["Date"],
  // It limits the runs of real clusters.
  "src/campaign/suite/bugs/script-runs.ts": ["performance"],
  // Parses the date of a response.
  "workloads/http/credentials.ts": ["Date"],
  // Takes the moment of the run as an argument for its name.
  "src/store/run-directory.ts": ["Date"],
};

function withoutComments(text: string): string {
  return text.replace(/\/\*[\s\S]*?\*\//g, "").replace(/(^|\s)\/\/.*$/gm, "");
}

describe("the tree", () => {
  it("keeps the arrows", () => {
    const broken = product.flatMap(({ path, imports }) =>
      imports.filter((target) => !mayImport(path, target)).map((target) => `${path} must not know ${target}`),
    );
    expect(broken).toEqual([]);
  });

  it.each([
    ["simulator/node/guest.ts", "real/cluster.ts"],
    ["docker/machines.ts", "simulator/world/world.ts"],
    ["services/launch.ts", "real/machines.ts"],
    ["simulator/files/disk.ts", "simulator/machines.ts"],
    ["simulator/machines.ts", "simulator/node/guest.ts"],
    ["simulator/node/guest.ts", "simulator/lockstep/node.ts"],
  ])("would not let %s import %s", (from, to) => {
    expect(mayImport(`cluster/${from}`, `cluster/${to}`)).toBe(false);
  });

  it.each([
    ["core/runner/run.ts", "protocols/wire/mysql.ts"],
    ["checkers/index.ts", "protocols/raft/observer.ts"],
    ["reports/explain/cause.ts", "src/search/shrink/shrink.ts"],
    ["src/search/pairs.ts", "src/store/journal.ts"],
    ["src/index.ts", "tests/tidy.test.ts"],
    ["src/campaign/explore/source.ts", "src/campaign/hunt/hunter.ts"],
    ["src/campaign/suite/limits/trend.ts", "src/campaign/tune/study.ts"],
    ["src/campaign/tune/trial.ts", "src/campaign/suite/figures.ts"],
    ["src/campaign/hunt/campaign.ts", "src/campaign/aimed-hunt.ts"],
    ["src/campaign/unlisted/a.ts", "src/campaign/engine.ts"],
  ])("keeps %s from importing %s", (from, to) => {
    expect(mayImport(from, to)).toBe(false);
  });

  it("has only the contracts and their foundations at the top of core/", () => {
    const contracts = "backend checker client cluster fault place plan result scope system workload".split(
      " ",
    );
    const foundations = ["attempt", "statistics", "usage-error", "version"];
    const loose = product.flatMap(({ path }) => /^core\/([^/]+)\.ts$/.exec(path)?.[1] ?? []);
    expect(new Set(loose)).toEqual(new Set([...contracts, ...foundations]));
  });

  it("has a direction within src/", () => {
    const broken = product.flatMap(({ path, imports }) =>
      imports
        .filter((target) => !descends("src", srcFloors, path, target))
        .map((target) => `${path} must not import ${target}`),
    );
    expect(broken).toEqual([]);
  });

  it.each([
    ["store", "findings"],
    ["check", "serve"],
    ["unlisted", "run"],
    ["run", "unlisted"],
  ])("would not let src/%s import src/%s", (from, to) => {
    expect(descends("src", srcFloors, `src/${from}/a.ts`, `src/${to}/b.ts`)).toBe(false);
  });

  it("has no more files that tell the forms of a plan's course apart by its fields", () => {
    const reads =
      /\b(scriptSteps|faultSchedule|exploredCase)\b|(?<!\.)\.script\b|\bscript\b[^{}()]*\}(: (Plan|Pick)| = )/;
    // A migration reads a plan before it is validated.
    const readers = product.filter(
      ({ path, text }) => !path.startsWith("src/store/migrations/") && reads.test(withoutComments(text)),
    );
    const advice = "use playOf, playedFaults, sizeOf or withoutFault from core/script/play.ts";
    expect(readers.length, advice).toBeLessThanOrEqual(137);
  });

  it("knows the built-in store by name only in systems/ and src/", () => {
    const naming = product.filter(({ path, text }) => floorOf(path) > 1 && /raftkv/i.test(text));
    expect(naming.map(({ path }) => path)).toEqual([]);
  });

  it("does not touch real time, chance or I/O where it must be deterministic", () => {
    const found: string[] = [];
    for (const { path, text } of deterministic) {
      const code = withoutComments(text);
      for (const [what, pattern, instead] of banned) {
        if (pattern.test(code) && !(excused[path] ?? []).includes(what))
          found.push(`${path}: ${what}; use ${instead}`);
      }
    }
    expect(found).toEqual([]);
  });

  it.each(banned)("rejects %s in code, but not in a comment", (_what, pattern, _instead, rejected) => {
    expect(withoutComments(`/** A comment. */\nconst x = ${rejected};`)).toMatch(pattern);
    expect(withoutComments(`const x = 2 ** 32; // ${rejected}`)).not.toMatch(pattern);
  });

  it("does files and sockets only at the edges", () => {
    const io = /^node:(fs|net|tls|http|http2|dgram|child_process|worker_threads|os)\b/;
    const edges = [...application, "reports/", ...real];
    const found = product
      .filter(
        ({ path, packages }) =>
          packages.some((name) => io.test(name)) && !edges.some((edge) => path.startsWith(edge)),
      )
      .map(({ path }) => path);
    expect(found).toEqual([]);
  });

  it("explains from fields: no pattern is matched against a sentence", () => {
    const explaining = product.filter(({ path }) => path.includes("/explain/"));
    const parsing =
      /(?:[=(,:?]|return)\s*\/[^/*\s].*\/[a-z]*[.;,)]|new RegExp|\.(?:match|matchAll|exec|test|replace|replaceAll)\(|\b(?:explanation|reason|what|summary|fault)\.(?:includes|startsWith|indexOf|split)\(/;
    const found = explaining.flatMap(({ path, text }) =>
      withoutComments(text)
        .split("\n")
        .flatMap((line) => (parsing.test(line) ? `${path}: ${line.trim()}` : [])),
    );
    expect(explaining.length).toBeGreaterThan(0);
    expect(found).toEqual([]);
  });

  // The package has only a part of dist/, so a file that is read in another way may be missing only for users.
  it("locates files of the installation through builtFile, or where the test of the package expects it", () => {
    const locating = product.filter(({ text }) =>
      /(URL\(.*|join\(fileURLToPath\()\b(built|code\.root)\)/.test(text),
    );
    expect(locating.map(({ path }) => path).sort()).toEqual([
      "cluster/installation.ts",
      "cluster/simulator/linux/supervisor/binaries.ts",
      "cluster/simulator/node/stack.ts",
      "src/init/starter.ts",
      "src/project/dependencies.ts",
      "src/project/load.ts",
      "src/store/stale-build.ts",
    ]);
  });
});

describe("unit tests", () => {
  const units = sources.filter(({ path }) => /(?<!\.simulated|\.real|^tests\/tidy)\.test\.ts$/.test(path));
  /** Strings may hold the programs of guests, whose chance and clocks are simulated. */
  const codeOf = (text: string): string =>
    withoutComments(text).replace(/`(\\.|[^`\\])*`|"(\\.|[^"\\\n])*"|'(\\.|[^'\\\n])*'/gs, '""');

  it.each([
    ["skip nothing", /\b(it|describe)\.(skip|runIf|todo)/, "it.runIf(isLinux)"],
    [
      "have no retry or time limit of their own",
      /\b(it|describe)\("", \{|^ *\}, [\d_]{4,}\);/m,
      "}, 5_000);",
    ],
    ["wait with expect.poll, whose limit is long", /\bvi\.wait(For|Until)\(/, "vi.waitFor(isOver)"],
    ["draw nothing without a seed", /Math\.random\(|\brandom(Bytes|Int)\(/, "randomInt(6)"],
    // A hunt would take its seed from the clock.
    ["give hunts a seed", /^(?!.*\bseed: ).*\bhunt\(.*\btrials: /s, "hunt(plan, { trials: 1 })"],
  ])("%s", (_, pattern, rejected) => {
    expect(codeOf(rejected)).toMatch(pattern);
    expect(units.filter(({ text }) => pattern.test(codeOf(text))).map(({ path }) => path)).toEqual([]);
  });

  it("leave cases only to a system test that exists", () => {
    const needed = units
      .filter(({ imports }) => imports.includes("core/testing/thorough.ts"))
      .map(({ path }) => `${path.split("/")[0]}/thorough.simulated.test.ts`);
    const present = sources.map(({ path }) => path).filter((path) => path.includes("/thorough.simulated."));
    expect(new Set(present)).toEqual(new Set(needed));
  });
});

describe("planted bugs", () => {
  const planted = new Map<string, string[]>();
  for (const { path, text } of product) {
    if (!path.startsWith("systems/raftkv/") || path.startsWith("systems/raftkv/bugs/")) continue;
    for (const [, name] of text.matchAll(/\bbug\s*[!=]==\s*"([a-z-]+)"/g)) {
      planted.set(name as string, [...(planted.get(name as string) ?? []), path]);
    }
  }

  it("are all in the table, and everything in the table is planted", () => {
    expect([...planted.keys()].sort()).toEqual(mutants.map(({ name }) => name).sort());
  });

  it("have names of their own", () => {
    expect(new Set(mutants.map(({ name }) => name)).size).toBe(mutants.length);
  });
});

describe("sites", () => {
  const table: readonly Site[] = [...sites, ...events];
  const elsewhere = product.filter(({ path }) => path !== "systems/raftkv/coverage-points.ts");

  it("have names of their own", () => {
    expect(new Set(table.map((site) => site.name)).size).toBe(table.length);
  });

  it("are all reported by some code", () => {
    const text = elsewhere.map((source) => source.text).join("\n");
    // Phases are put together from their names.
    const silent = table.filter(({ name }) => !text.includes(`"${name.replace(/^phase-/, "")}"`));
    expect(silent).toEqual([]);
  });

  it("include all that code reports", () => {
    const reporting = /\b(?:trace|reach|reached)(?:\?\.)?\(\s*(?:[\w.]+,\s*)?(?:\{\s*kind: )?"([a-z-]+)"/g;
    const known = new Set(table.map((site) => site.name));
    // The world passes on what it is told, and the tests have a small one of their own.
    const reporters = elsewhere.filter(({ path }) => !/\/world\.ts$|\/testdata\//.test(path));
    const unknown = reporters.flatMap(({ path, text }) =>
      [...text.matchAll(reporting)]
        .filter(([, name]) => !known.has(name as string))
        .map(([, name]) => `${path}: ${name}`),
    );
    expect(unknown).toEqual([]);
  });
});

it("says the same version everywhere", () => {
  const manifest = JSON.parse(readFileSync(join(root, "package.json"), "utf8")) as {
    readonly version: string;
  };
  expect(version).toBe(manifest.version);
});
