/**
 * What three real etcd members cost in the simulator: `npm run bench -- linux FIGURE [COUNT] [CHECKOUT]`.
 * Figures: speed (virtual seconds per CPU-second), trials (an hour, beside processes), memory (over many trials).
 * The figure warm plays COUNT warm trials, with faults and without, by turns with the built CHECKOUT if there is one.
 * The figure preload compares PostgreSQL and Redis in lock-step and as Linux programs.
 */
import { readdirSync, readFileSync } from "node:fs";
import { cpuClock, realNow, threadCpu } from "../cluster/cpu-time.ts";
import type { PlanInput } from "../core/plan.ts";
import { builtins } from "../src/registry.ts";
import { runInMemory } from "../src/run/stored-run.ts";
import { compare } from "./side-by-side.ts";

const ETCD: PlanInput = {
  system: "etcd",
  place: "simulated",
  nodes: 3,
  workload: "register",
  rate: 50,
  faults: [],
};
const TRIAL: PlanInput = { duration: 10, faults: ["kill", "partition"], faultInterval: 3 };

/** Returns the run's seconds. */
async function play(seed: number, plan: PlanInput, record?: () => void): Promise<number> {
  const { result } = await runInMemory({ ...ETCD, seed, ...plan }, builtins, record);
  if (result.validity === "invalid") throw new Error(`seed ${seed}: ${result.summary}`);
  return result.counts.virtualSeconds;
}

/** Each figure has the cost of a whole run, with its boot, clients and checkers, but only the seconds of its load. */
async function speed(seconds = 60): Promise<void> {
  for (const [name, rate, duration] of [
    // Node compiles the clients and the kernel during the first runs.
    ...[1, 2, 3, 4].map((run) => [`50 operations a second, run ${run}`, 50, seconds] as const),
    ["idle", 0.01, 4 * seconds],
  ] as const) {
    const [used, before] = [cpuClock(), threadCpu().servers];
    const virtual = Math.min(duration, await play(1, { rate, duration }));
    const share = (100 * (threadCpu().servers - before)) / used();
    console.log(
      `${name}: ${(virtual / used()).toFixed(1)} virtual seconds per CPU-second, ${share.toFixed(0)} % of it in etcd`,
    );
  }
}

async function warm(turns = 5, against?: string): Promise<void> {
  for (const [name, plan] of [
    ["kills and partitions", TRIAL],
    ["no faults", { duration: TRIAL.duration }],
  ] as const) {
    const plans = (turn: number): PlanInput[] => [{ ...ETCD, ...plan, seed: turn + 1 }];
    await compare(
      { name, plans, warmUp: 3, turns, withServers: true, comparedBy: "virtualSeconds" },
      against,
    );
  }
}

async function trials(count = 5): Promise<void> {
  await play(0, TRIAL);
  for (const place of ["simulated", "processes"]) {
    const [used, began] = [cpuClock(), realNow()];
    for (let seed = 1; seed <= count; seed++) await play(seed, { ...TRIAL, place });
    const hourly = (count * 3_600_000) / (realNow() - began);
    console.log(
      `${place}: ${hourly.toFixed(0)} trials an hour with one job, ${(used() / count).toFixed(1)} CPU-seconds each`,
    );
  }
}

/** The resident megabytes of a process and its descendants, with shared pages counted once. */
function resident(pid: string): number {
  const children = readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8").split(" ").filter(Boolean);
  const [, own = 0] = /^Pss: +(\d+)/m.exec(readFileSync(`/proc/${pid}/smaps_rollup`, "utf8")) ?? [];
  return children.reduce((sum, child) => sum + resident(child), Number(own) / 1_024);
}

async function memory(count = 100): Promise<void> {
  let [peak, events] = [0, 0];
  for (let seed = 1; seed <= count; seed++) {
    await play(seed, { ...TRIAL, duration: 2, faultInterval: 1 }, () => {
      if (++events % 100 === 0) peak = Math.max(peak, resident(String(process.pid)));
    });
    if (seed % Math.ceil(count / 5) > 0) continue;
    console.log(
      `up to trial ${seed}: at most ${peak.toFixed(0)} MB, ${readdirSync("/proc/self/fd").length} descriptors`,
    );
    peak = 0;
  }
}

/** The two ways take turns, after a run of each that fills the caches. */
async function preload(count = 5): Promise<void> {
  for (const [system, workload] of [
    ["redis", "register"],
    ["postgres", "list-append"],
  ] as const) {
    const ways = [[], [system]].map((linuxPrograms) => ({ linuxPrograms, seconds: 0 }));
    for (let seed = 0; seed <= count; seed++)
      for (const way of ways) {
        const used = cpuClock();
        await play(seed, {
          system,
          workload,
          nodes: 1,
          duration: 10,
          rate: 20,
          linuxPrograms: way.linuxPrograms,
        });
        if (seed > 0) way.seconds += used() / count;
      }
    const [lockstep, linux] = ways.map(({ seconds }) => seconds.toFixed(2));
    console.log(`${system}: ${lockstep} CPU-seconds a run in lock-step, ${linux} as a Linux program`);
  }
}

const figures = { speed, warm, trials, memory, preload };
const [name = "", count, against] = process.argv.slice(2);
if (!Object.hasOwn(figures, name)) throw new Error(`name a figure: ${Object.keys(figures).join(", ")}`);
await figures[name as keyof typeof figures](count === undefined ? undefined : Number(count), against);
