/**
 * How fast the whole slice runs: full servers, network, disks, clients, faults, all invariants and the checkers.
 *
 *   npm run bench:simulator [-- ROUNDS]
 *
 * Prints per cluster size and load: events and operations per CPU-second, and virtual over CPU time, as the median
 * of the rounds (a seed each, 5 unless told) with the range; each seed is run several times and the quickest counts,
 * since runs of one seed differ only by what disturbs them. Then the peak of the memory, and where the CPU time of
 * the middle load goes. Everything runs in one process and thread, after a warm-up. CPU time is that of all the
 * process's threads, the compiler's and the garbage collector's included; on a machine shared with others it
 * still grows by a third and more, since they take caches and half of each core away.
 */
import { argv, cpuUsage, resourceUsage, stdout } from "node:process";
import type { PlanInput } from "../core/plan.ts";
import { run } from "../core/runner/run.ts";
import { assemble } from "../src/run/assemble.ts";
import { resolvePlan } from "../systems/plan.ts";
import { profile } from "./profile.ts";

interface Load {
  readonly name: string;
  readonly rate: number;
  /** Virtual seconds per run. */
  readonly duration: number;
}

const middle: Load = { name: "50 op/s", rate: 50, duration: 60 };
const loads: readonly Load[] = [
  { name: "light, 5 op/s", rate: 5, duration: 120 },
  middle,
  { name: "saturated", rate: 0, duration: 4 },
];
const faults = ["partition", "kill", "pause", "clock"];
/** Runs before anything is measured: a sweep of hundreds is nearly always warm. */
const WARM_UP = 40;
const FIRST_SEED = 100;
/** Of each seed; the quickest counts. */
const REPEATS = 5;

interface Sample {
  readonly events: number;
  readonly operations: number;
  readonly virtual: number;
  readonly cpu: number;
}

/** A run is the same each time, so what one takes beyond the quickest is other people's doing. */
async function undisturbed(input: PlanInput): Promise<Sample> {
  let best = await measure(input);
  for (let repeat = 1; repeat < REPEATS; repeat++) {
    const again = await measure(input);
    if (again.cpu < best.cpu) best = again;
  }
  return best;
}

async function measure(input: PlanInput): Promise<Sample> {
  const before = cpuUsage();
  const { result } = await run(assemble(resolvePlan(input)), { record: () => {}, messages: false });
  const { user, system } = cpuUsage(before);
  if (result.validity !== "valid") throw new Error(`seed ${input.seed} is not valid: ${result.summary}`);
  const { events, operations, virtualSeconds } = result.counts;
  return { events, operations, virtual: virtualSeconds, cpu: (user + system) / 1e6 };
}

function planOf(nodes: number, { rate, duration }: Load, seed: number): PlanInput {
  return { nodes, rate, duration, seed, faults, workload: "register" };
}

function spread(values: readonly number[]): string {
  const sorted = [...values].sort((a, b) => a - b);
  const show = (value: number | undefined): string => String(Math.round(value ?? 0)).padStart(8);
  return `${show(sorted[Math.floor(sorted.length / 2)])} [${show(sorted[0]).trim()}..${show(sorted.at(-1)).trim()}]`.padEnd(
    28,
  );
}

/** Folders of two levels, but one part for what the tester's side consists of. */
function partOf(url: string, functionName: string): string {
  const path = /\/(src|cluster|checkers|workloads|nemesis)\/(.*)$/.exec(url);
  if (path === null)
    return functionName === "(garbage collector)" ? "garbage collection" : "Node.js and the rest";
  const [, top, rest = ""] = path;
  if (top === "cluster" && rest.startsWith("simulated/invariant-watch")) return "invariants of raft";
  if (top === "cluster" && /^raft\/(invariants|member-shadow|log-tree)/.test(rest))
    return "invariants of raft";
  if (top === "checkers" || rest.startsWith("history/")) return "checkers";
  if (rest.startsWith("runtime/")) return "core/runtime";
  if (top === "cluster") return `cluster/${rest.includes("/") ? rest.split("/")[0] : ""}`;
  return "driver, generators, workload, faults";
}

async function main(rounds: number): Promise<void> {
  for (let seed = 0; seed < WARM_UP; seed++) await measure(planOf(5, { ...middle, duration: 20 }, seed));
  stdout.write(
    "nodes  load            events/CPU-s                operations/CPU-s            virtual/CPU time\n",
  );
  for (const nodes of [3, 5]) {
    for (const load of loads) {
      const samples: Sample[] = [];
      for (let round = 0; round < rounds; round++)
        samples.push(await undisturbed(planOf(nodes, load, FIRST_SEED + round)));
      const per = (pick: (sample: Sample) => number): string =>
        spread(samples.map((sample) => pick(sample) / sample.cpu));
      stdout.write(
        `${nodes}      ${load.name.padEnd(14)}  ${per((s) => s.events)}${per((s) => s.operations)}${per((s) => s.virtual)}\n`,
      );
    }
  }
  stdout.write(`\npeak memory: ${Math.round(resourceUsage().maxRSS / 1024)} MB\n`);
  const parts = await profile(async () => {
    for (let round = 0; round < rounds; round++) await measure(planOf(5, middle, FIRST_SEED + round));
  }, partOf);
  stdout.write(`\nshares of the time, 5 nodes, ${middle.name}:\n`);
  for (const [part, share] of parts) stdout.write(`${(100 * share).toFixed(1).padStart(6)} %  ${part}\n`);
}

await main(Number(argv[2] ?? 5));
