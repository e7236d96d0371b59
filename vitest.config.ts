import { realpathSync } from "node:fs";
import { tmpdir } from "node:os";
import { fileURLToPath } from "node:url";
import { defineConfig, type TestProjectConfiguration } from "vitest/config";
import { OPTIMIZE_LATE } from "./src/cli/testing/main.ts";
import { COMPILED, compiledModules } from "./tools/compiled-modules.ts";

const file = (path: string): string => fileURLToPath(new URL(path, import.meta.url));

export const ANY = "{src,systems,reports,cluster,workloads,nemesis,checkers,protocols,core,tests,tools}/**/*";
/** See vitest.system.config.ts. */
const SYSTEM = "**/*.{simulated,real}.test.ts";
/** Tests that need only Node, but make whole runs or campaigns: `npm run test:slow`. */
const SLOW = "**/*.slow.test.ts";
/** Tests that patch Node, and so cannot share a process. */
const PATCHING = ["cluster/simulator/node/**/*.test.ts"];
const SLOW_PATCHING = ["cluster/simulator/node/**/*.slow.test.ts", "src/project/reload.slow.test.ts"];
/** Tests that replace modules, which works only for the modules that Vitest has transformed. */
const MOCKING = [
  "cluster/attached/kubernetes/agent-job.test.ts",
  "cluster/attached/kubernetes/agent/filters.test.ts",
  "cluster/attached/kubernetes/exits.test.ts",
  "cluster/attached/kubernetes/lifecycle.test.ts",
  "cluster/privileges.test.ts",
  "cluster/services/prepared/results.test.ts",
  "cluster/simulator/node/review/exports.test.ts",
  "core/runner/memory.test.ts",
  "core/runtime/heap.test.ts",
  "systems/etcd/downgrade.test.ts",
];
const SLOW_MOCKING = [
  "cluster/simulator/node/fetch/direct.slow.test.ts",
  "src/init/recognise.slow.test.ts",
  "tests/docs/generated.slow.test.ts",
];

/** Only a test that hangs takes this long, however busy the machine is. */
const HUNG_MS = 300_000;

/**
 * V8 spends spare cores on making a program end sooner, and a machine that runs tests has none. These flags, which the
 * tests also give to the command line, save a sixth of the CPU time of a short simulation.
 */
export const THRIFTY = ["--single-threaded-gc", "--min-semi-space-size=16", OPTIMIZE_LATE];

/** Simulations make much short-lived garbage; the worker threads of the command line get the same room. */
export const execArgv = ["--max-semi-space-size=64", OPTIMIZE_LATE];

/** Tests look for sentences, so the command line breaks none unless a test asks for a width. */
export const WHOLE_LINES = { COLUMNS: "100000" };

type Globs = Record<"all" | "except" | "patching" | "mocking", string[]>;

function projectsOf(tier: string, { all, except, patching, mocking }: Globs): TestProjectConfiguration[] {
  const exclude = [...except, ...mocking];
  return [
    // These share their processes: importing everything again for each file takes longer than most of them.
    {
      extends: true,
      plugins: compiledModules(),
      test: { name: tier, include: all, exclude: [...exclude, ...patching], isolate: false },
    },
    {
      extends: true,
      plugins: compiledModules(),
      test: { name: `${tier}-patching`, include: patching, exclude },
    },
    { extends: true, test: { name: `${tier}-mocking`, include: mocking } },
  ];
}

export default defineConfig({
  // The examples import the package as its users do.
  resolve: {
    alias: [
      { find: /^faultline$/, replacement: file("src/index.ts") },
      { find: /^faultline\/checkers$/, replacement: file("checkers/index.ts") },
      { find: /^faultline\/fast-check$/, replacement: file("src/arbitrary.ts") },
    ],
  },
  test: {
    testTimeout: HUNG_MS,
    hookTimeout: HUNG_MS,
    expect: { poll: { timeout: HUNG_MS } },
    setupFiles: ["core/testing/seed.ts", "tests/stored-files.setup.ts"],
    // On macOS the temporary directory is behind a link. No test may find the machine's Docker daemon.
    env: { TMPDIR: realpathSync(tmpdir()), DOCKER_HOST: "unix:///nowhere/docker.sock", ...WHOLE_LINES },
    // One more than the default on two cores, which keeps one for whoever waits.
    maxWorkers: "100%",
    execArgv: [...execArgv, ...THRIFTY],
    // Transforming the source takes longer than most test files, so the result is kept between runs.
    fsModuleCache: true,
    server: { deps: { external: [COMPILED] } },
    restoreMocks: true,
    unstubEnvs: true,
    projects: [
      ...projectsOf("unit", {
        all: [`${ANY}.test.ts`, "bench/shared/store-mistakes/*.test.ts"],
        except: [SYSTEM, SLOW],
        patching: PATCHING,
        mocking: MOCKING,
      }),
      ...projectsOf("slow", {
        all: [`${ANY}.slow.test.ts`],
        except: [],
        patching: SLOW_PATCHING,
        mocking: SLOW_MOCKING,
      }),
    ],
  },
});
