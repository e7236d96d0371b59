/**
 * What an application and its databases cost in the simulator, with examples/starter-service: `npm run bench -- services FIGURE [SEEDS]`.
 * Figures: speed, idle, start, trials (an hour, simulated and as processes), repeat (in another process).
 * CPU time includes the servers'.
 */
import { execFileSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { cpuClock } from "../cluster/cpu-time.ts";
import type { PlanInput } from "../core/plan.ts";
import type { RunResult } from "../core/result.ts";
import { loadProject } from "../src/project/load.ts";
import { runInMemory } from "../src/run/stored-run.ts";

process.chdir(fileURLToPath(new URL("../../examples/starter-service", import.meta.url)));
const project = await loadProject({ systemFile: "./system.ts" });
const CALM = { rate: 20, faults: [] };

async function play(seed: number, plan: PlanInput): Promise<RunResult> {
  const { result } = await runInMemory({ system: "bank", place: "simulated", seed, ...plan }, project);
  if (result.validity === "invalid") throw new Error(`seed ${seed} is invalid: ${result.summary}`);
  return result;
}

/** The mean cost of a run, after one that warms the process up. */
async function measure(
  seeds: number,
  plan: PlanInput,
): Promise<{ cpu: number; virtual: number; wall: number }> {
  await play(seeds, plan);
  const [cpu, began] = [cpuClock(), performance.now()];
  let virtual = 0;
  for (let seed = 0; seed < seeds; seed++) virtual += (await play(seed, plan)).counts.virtualSeconds;
  return { cpu: cpu() / seeds, virtual: virtual / seeds, wall: (performance.now() - began) / 1_000 / seeds };
}

/** Only the load counts as virtual time, while the start and the final reads count as cost. */
async function speed(seeds = 5): Promise<void> {
  const duration = 30;
  const { cpu } = await measure(seeds, { ...CALM, duration });
  console.log(`${(duration / cpu).toFixed(1)} virtual seconds per CPU-second at 20 requests a second`);
}

async function idle(seeds = 2): Promise<void> {
  const { cpu, virtual } = await measure(seeds, { ...CALM, rate: 0.01, concurrency: 1, duration: 600 });
  console.log(`${((60 * cpu) / virtual).toFixed(2)} CPU-seconds for an idle virtual minute`);
}

async function start(seeds = 10): Promise<void> {
  const { cpu } = await measure(seeds, { ...CALM, duration: 0.1 });
  console.log(`${cpu.toFixed(2)} CPU-seconds for a run of 0.1 s`);
}

async function trials(seeds = 3): Promise<void> {
  for (const place of ["simulated", "processes"]) {
    const { wall } = await measure(seeds, { place, rate: 20, duration: 10, faults: ["kill", "pause"] });
    console.log(`${Math.round(3_600 / wall)} trials of 10 s an hour, one at a time: ${place}`);
  }
}

async function hashOf(seed: number): Promise<string> {
  const faults = ["kill", "stop", "pause", "partition", "clock", "lost-reply"];
  return (await play(seed, { rate: 20, duration: 4, faults, faultInterval: 0.5 })).traceHash;
}

/** In reverse, so that each run has other runs before it. */
async function backwards(seeds = 50): Promise<void> {
  for (let seed = seeds - 1; seed >= 0; seed--) console.log(await hashOf(seed));
}

async function repeat(seeds = 50): Promise<void> {
  const words = [fileURLToPath(import.meta.url), "backwards", String(seeds)];
  const others = execFileSync(process.execPath, words, { encoding: "utf8" }).trim().split("\n").reverse();
  let alike = 0;
  for (let seed = 0; seed < seeds; seed++) if ((await hashOf(seed)) === others[seed]) alike++;
  console.log(`${alike} of ${seeds} seeds gave the same trace in two processes`);
  if (alike < seeds) process.exitCode = 1;
}

const figures = { speed, idle, start, trials, repeat, backwards };
const [name = "", count] = process.argv.slice(2);
if (!Object.hasOwn(figures, name)) throw new Error(`name a figure: ${Object.keys(figures).join(", ")}`);
await figures[name as keyof typeof figures](count === undefined ? undefined : Number(count));
