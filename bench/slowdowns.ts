/**
 * Whether nights notice a slowdown: `npm run bench -- slowdowns [POOL [CELL...]]`. It runs these cells of the
 * starter's suite, or all that nights compare, with the store's usual election timeout and with one that is 30 % longer.
 * That takes a few CPU-minutes, so the file POOL keeps the figures of those runs for the next time. Histories of thirty
 * nights are then drawn from the pool, each night with a commit of its own and as many runs as the suite has seeds.
 */
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { parse } from "yaml";
import { withSetting } from "../core/plan.ts";
import { type Random, seededRandom } from "../core/runtime/random.ts";
import { median } from "../core/statistics.ts";
import { figuresOfRun } from "../src/campaign/suite/figures.ts";
import { isMeasured, readingsOf } from "../src/campaign/suite/readings.ts";
import { type Cell, cellsOf, isSimulated, NIGHTS, parseSuite } from "../src/campaign/suite/suite.ts";
import type { Baseline } from "../src/campaign/suite/trend/baseline.ts";
import { baselinesAfter, type MeasuredNight, type Slowdown, trendOf } from "../src/campaign/suite/trend.ts";
import type { Attempt, Trial } from "../src/campaign/suite/trial.ts";
import { METHODS } from "../src/metrics/methods.ts";
import { builtins } from "../src/registry.ts";
import { runInMemory } from "../src/run/stored-run.ts";

const SPEEDS = { usual: { ticks: 10, runs: 30 }, slower: { ticks: 13, runs: 20 } };
const HISTORIES = { clean: 100, slowed: 50 };

type Pool = Record<string, Attempt["figures"][]>;

const [file, ...wanted] = process.argv.slice(2);
const starter = readFileSync(new URL("../../examples/cluster/nightly.yaml", import.meta.url), "utf8");
const cells = cellsOf(parseSuite(parse(starter), "starter"), () => {}).filter(
  (cell) => isMeasured(cell) && isSimulated(cell) && (wanted.length === 0 || wanted.includes(cell.id)),
);

async function filledPool(): Promise<Pool> {
  const pool: Pool = file !== undefined && existsSync(file) ? JSON.parse(readFileSync(file, "utf8")) : {};
  for (const { id, plan } of cells)
    for (const [speed, { ticks, runs }] of Object.entries(SPEEDS)) {
      const figures = pool[`${speed} ${id}`] ?? [];
      while (figures.length < runs) {
        const timed = withSetting(plan, "raftkv.electionTicks", ticks);
        figures.push(
          figuresOfRun(await runInMemory({ ...timed, seed: 1_000 * ticks + figures.length }, builtins))
            .figures,
        );
      }
      pool[`${speed} ${id}`] = figures;
      if (file !== undefined) writeFileSync(file, JSON.stringify(pool));
    }
  return pool;
}

/** The slowdowns that each night of a history reports. The nights from `slowed` on have the longer timeout. */
function reports(
  suite: readonly Cell[],
  pool: Pool,
  slowed: number,
  random: Random,
): (readonly Slowdown[])[] {
  const nights = Array.from({ length: NIGHTS }, (_, night): MeasuredNight => {
    const trials = suite.flatMap(({ id, seeds }) =>
      Array.from({ length: seeds.length }, (_, i) => {
        const figures = random.pick(pool[`${night < slowed ? "usual" : "slower"} ${id}`] ?? []);
        return { cell: id, seed: 1_000 * night + i, status: "valid", figures } as Trial;
      }),
    );
    const commit = { hash: `${night}`, isDirty: false };
    return {
      started: `${night}`.padStart(2, "0"),
      commit,
      methods: METHODS,
      cells: readingsOf(suite, trials, ({ id }) => id),
    };
  });
  let baselines: readonly Baseline[] = [];
  return nights.map((_, night) => {
    baselines = baselinesAfter(nights.slice(0, night + 1), baselines);
    return trendOf(nights.slice(0, night + 1), {}, baselines).slowdowns;
  });
}

function measure(name: string, suite: readonly Cell[], pool: Pool): void {
  const random = seededRandom(0);
  const alarms = Array.from({ length: HISTORIES.clean }, () => reports(suite, pool, NIGHTS, random).flat());
  const counts = { noticed: 0, exact: 0, covered: 0 };
  const delays: number[] = [];
  for (let i = 0; i < HISTORIES.slowed; i++) {
    const slowed = 10 + random.below(15);
    const nights = reports(suite, pool, slowed, random);
    const first = nights.at(-1)?.[0];
    if (first === undefined) continue;
    const contains = ([good, bad]: Slowdown["between"]): boolean =>
      Number(good.started) < slowed && slowed <= Number(bad.started);
    counts.noticed++;
    if (first.between.every(({ started }, side) => Number(started) === slowed - 1 + side)) counts.exact++;
    if (contains(first.atWidest ?? first.between)) counts.covered++;
    delays.push(nights.findIndex((each, night) => night >= slowed && each.length > 0) - slowed + 1);
  }
  console.log(`${name}:
  ${alarms.filter(({ length }) => length > 0).length} of ${HISTORIES.clean} histories without a slowdown raise an alarm on any night
  of ${HISTORIES.slowed} histories that become slower between nights 11 and 25, the last night reports that in ${counts.noticed}
  it names exactly the right commits in ${counts.exact}, and its widest range has them in ${counts.covered}
  the median history first reports it on slower night ${median(delays)}`);
}

const pool = await filledPool();
for (const { id } of cells) {
  const [usual, slower] = Object.keys(SPEEDS).map((speed) =>
    median(pool[`${speed} ${id}`]?.flatMap(({ failover }) => failover ?? []) ?? []).toFixed(2),
  );
  console.log(`${id}: failover in ${usual} s, and with the longer timeout in ${slower} s`);
}
measure("all these cells", cells, pool);
const unaimed = cells.filter(({ plan }) => plan.target === undefined);
measure("only the cells that do not aim at the leader", unaimed, pool);
