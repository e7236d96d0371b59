/**
 * Tests of the built command line, real clusters and a browser: `npm run test:system`.
 *
 * Those of the project "simulated" only compute, and may be slowed down at will. Those of "real" depend on real time,
 * and look at what is left on the machine, so they run one at a time unless `.ci/run` gives each file a machine of its
 * own. Those of "timed" measure time, and always run alone. No test may rebuild dist/, which the others are running.
 */
import { readFileSync } from "node:fs";
import { relative } from "node:path";
import { defineConfig } from "vitest/config";
import { BaseSequencer, type TestSpecification } from "vitest/node";
import { laneOf, parseCosts, rowOf, TABLE } from "./tools/ci/costs.ts";
import { ciPool } from "./tools/ci/pool.ts";
import { minutes, REAL_FILES_AT_ONCE } from "./tools/ci/tiers.ts";
import { COMPILED, compiledModules } from "./tools/compiled-modules.ts";
import { ANY, execArgv, THRIFTY, WHOLE_LINES } from "./vitest.config.ts";

/** Needs Compose itself, at DOCKER_COMPOSE. */
const COMPOSE = "cluster/docker/compose/oracle.simulated.test.ts";
const costs = parseCosts(readFileSync(TABLE, "utf8"));
const TIMED = costs.filter((check) => laneOf(check) === "timed").map(({ name }) => name);

const times = process.env.CI_TIMES;
const poolOf = (isolated: boolean) => (times === undefined ? "forks" : ciPool({ times, isolated }));

/** The longest files start first, so that no core is idle at the end. */
class LongFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rank = ({ moduleId }: TestSpecification): number =>
      -minutes([rowOf(relative(".", moduleId), costs)]);
    return (await super.sort(files)).sort((one, other) => rank(one) - rank(other));
  }
}

export default defineConfig({
  plugins: compiledModules(),
  test: {
    testTimeout: 600_000,
    hookTimeout: 300_000,
    setupFiles: ["tests/stored-files.setup.ts"],
    env: WHOLE_LINES,
    execArgv,
    fsModuleCache: true,
    server: { deps: { external: [COMPILED] } },
    sequence: { sequencer: LongFirst },
    projects: [
      {
        extends: true,
        test: {
          name: "simulated",
          include: [`${ANY}.simulated.test.ts`],
          exclude: process.env.DOCKER_COMPOSE === undefined ? [COMPOSE] : [],
          env: { V8_FLAGS: THRIFTY.join(" ") },
          execArgv: [...execArgv, ...THRIFTY],
          pool: poolOf(false),
          maxWorkers: "100%",
          // In CI the pool ends those that hang, by the CPU time that they use.
          ...(times !== undefined && { testTimeout: 0, hookTimeout: 0 }),
          sequence: { groupOrder: 1 },
        },
      },
      {
        extends: true,
        test: {
          name: "real",
          include: [`${ANY}.real.test.ts`],
          exclude: TIMED,
          pool: poolOf(true),
          maxWorkers: times === undefined ? 1 : REAL_FILES_AT_ONCE,
          sequence: { groupOrder: 2 },
        },
      },
      {
        extends: true,
        test: {
          name: "timed",
          include: TIMED,
          pool: poolOf(true),
          maxWorkers: 1,
          sequence: { groupOrder: 3 },
        },
      },
    ],
  },
});
