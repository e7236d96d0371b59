/**
 * Whether `suite --against` reports a failover that is 20 % slower, and lets harmless commits pass:
 * `npm run bench -- against [tutorial|starter [SEEDS [POOL]]]`. Fifty whole comparisons would take two CPU-hours. So each test
 * of the suite runs with SEEDS seeds (default: 100) at the usual election timeout and at a longer one, and the file POOL
 * keeps those trials. The command's own rounds then draw each side's trials from the pool, independently and with
 * replacement, as if the commit had changed every random choice. Each trial is charged the CPU time that it took.
 */
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { parse } from "yaml";
import { withSetting } from "../../core/plan.ts";
import { seededRandom } from "../../core/runtime/random.ts";
import { median } from "../../core/statistics.ts";
import { compareDrawn, type DrawnTrial } from "../../src/against/testing/drawn.ts";
import { figuresOfRun } from "../../src/campaign/suite/figures.ts";
import { cellsOf, parseSuite } from "../../src/campaign/suite/suite.ts";
import { isUnknown } from "../../src/compare/comparison.ts";
import { headlineOf } from "../../src/compare/headline.ts";
import { builtins } from "../../src/registry.ts";
import { runInMemory } from "../../src/run/stored-run.ts";
import { parsePlan } from "../../systems/plan.ts";

const [name = "tutorial", seeds = "100", file] = process.argv.slice(2);
const text =
  name === "tutorial"
    ? (/```yaml nightly.yaml\n(.*?)```/s.exec(readFileSync("docs/start/cluster.md", "utf8"))?.[1] ?? "")
    : readFileSync("examples/cluster/nightly.yaml", "utf8");
const whole = parseSuite(parse(text), name);
const suite = { ...whole, matrices: whole.matrices.filter(({ hunt, base }) => !hunt && !base.place) };

const pool: Record<string, DrawnTrial[]> =
  file && existsSync(file) ? JSON.parse(readFileSync(file, "utf8")) : {};
for (const { id, plan } of cellsOf(suite, () => {}))
  for (const factor of [1, 1.2]) {
    const ticks = Math.round(factor * parsePlan(plan).raftkv.electionTicks);
    const trials = pool[`${factor} ${id}`] ?? [];
    while (trials.length < Number(seeds)) {
      const before = process.cpuUsage();
      const run = await runInMemory(
        { ...withSetting(plan, "raftkv.electionTicks", ticks), seed: trials.length },
        builtins,
      );
      const { figures } = figuresOfRun(run);
      const { user, system } = process.cpuUsage(before);
      const [operations, seconds] = [run.history.client.length, run.history.end / 1e9];
      trials.push({
        status: run.result.validity,
        figures,
        operations,
        seconds,
        cpuSeconds: (user + system) / 1e6,
      });
    }
    pool[`${factor} ${id}`] = trials;
    if (file) writeFileSync(file, JSON.stringify(pool));
  }

const random = seededRandom(0);
for (const [commit, factor, count] of [
  ["slower", 1.2, 10],
  ["harmless", 1, 40],
] as const) {
  const answers = { worse: 0, "of which name the failover": 0, "cannot tell": 0, "not worse": 0 };
  const costs: number[] = [];
  for (let i = 0; i < count; i++) {
    const { compared, cpuSeconds } = await compareDrawn(suite, (side, test) =>
      random.pick(pool[`${side === "a" ? 1 : factor} ${test}`] ?? []),
    );
    const answer = compared.worse ? "worse" : isUnknown(compared) ? "cannot tell" : "not worse";
    answers[answer]++;
    if (compared.worse && headlineOf(compared).includes("failover")) answers["of which name the failover"]++;
    if (answer !== (factor > 1 ? "worse" : "not worse")) console.log(`  ${headlineOf(compared)}`);
    costs.push(Math.round(cpuSeconds));
  }
  console.log(`${count} ${commit} commits: ${JSON.stringify(answers)}`);
  console.log(`  CPU-seconds: ${median(costs)} in the median, and ${Math.max(...costs)} at most`);
}
