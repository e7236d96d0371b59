import { realpathSync } from "node:fs";
import { tmpdir } from "node:os";
import { fileURLToPath } from "node:url";
import { defineConfig } from "vitest/config";
import { OPTIMIZE_LATE } from "./src/cli/testing/main.ts";

const file = (path: string): string => fileURLToPath(new URL(path, import.meta.url));

export const ANY = "{src,systems,reports,cluster,workloads,nemesis,checkers,protocols,core,tests,tools}/**/*";
/** See vitest.system.config.ts. */
const SYSTEM = "**/*.{simulated,real}.test.ts";
/** Tests that patch Node or replace modules, and so cannot share a process. */
const PATCHING = [
  "cluster/privileges.test.ts",
  "cluster/simulator/node/**/*.test.ts",
  "core/runner/memory.test.ts",
  "core/runtime/heap.test.ts",
  "systems/etcd/downgrade.test.ts",
  "src/init/recognise.test.ts",
  "src/project/reload.test.ts",
  "src/project/workflow.test.ts",
  "tests/docs/generated.test.ts",
];

/** Only a test that hangs takes this long, however busy the machine is. */
const HUNG_MS = 300_000;

/** Simulations make much short-lived garbage; the worker threads of the command line get the same room. */
export const execArgv = ["--max-semi-space-size=64", OPTIMIZE_LATE];

/** Transforming the source takes longer than most test files, so the result is kept between runs. */
export const experimental = { fsModuleCache: true };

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
    setupFiles: ["core/testing/seed.ts"],
    // On macOS the temporary directory is behind a link. No test may find the machine's Docker daemon.
    env: { TMPDIR: realpathSync(tmpdir()), DOCKER_HOST: "unix:///nowhere/docker.sock" },
    // One more than the default on two cores, which keeps one for whoever waits.
    maxWorkers: "100%",
    execArgv,
    experimental,
    restoreMocks: true,
    unstubEnvs: true,
    projects: [
      // These share their processes: importing everything again for each file takes longer than most of them.
      {
        extends: true,
        test: {
          name: "shared",
          include: [`${ANY}.test.ts`, "bench/store-mistakes/*.test.ts"],
          exclude: [...PATCHING, SYSTEM],
          isolate: false,
        },
      },
      { extends: true, test: { name: "isolated", include: PATCHING, exclude: [SYSTEM] } },
    ],
  },
});
