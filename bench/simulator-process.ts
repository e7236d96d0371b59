/** A process that runs the plans that its parent sends. Its arguments are the `src/` of a build, and maybe a system's module. */
import { readFileSync } from "node:fs";
import { cpuClock } from "../cluster/cpu-time.ts";
import type { PlanInput } from "../core/plan.ts";
import { peakMemory } from "./peak-memory.ts";

/** Since the process began. */
export interface Totals {
  readonly runs: number;
  readonly events: number;
  readonly operations: number;
  readonly virtualSeconds: number;
  /** Of all threads: the compiler's and the garbage collector's count. */
  readonly cpuSeconds: number;
  /** The same with the servers that it has run. */
  readonly allCpuSeconds: number;
  readonly peakMegabytes: number;
}

const used = cpuClock();
const [build, definition] = process.argv.slice(2);
const { projectOf }: typeof import("../src/project/config.ts") = await import(`${build}project/config.js`);
const { runInMemory }: typeof import("../src/run/stored-run.ts") = await import(`${build}run/stored-run.js`);
const project = projectOf({ systems: definition ? [(await import(definition)).default] : [] }, "bench");
const done = { runs: 0, events: 0, operations: 0, virtualSeconds: 0 };

process.on("message", async (plans: readonly PlanInput[]) => {
  for (const plan of plans) {
    const { result } = await runInMemory(plan, project);
    if (result.validity === "invalid") throw new Error(`${JSON.stringify(plan)}: ${result.summary}`);
    done.runs++;
    done.events += result.counts.events;
    done.operations += result.counts.operations;
    done.virtualSeconds += result.counts.virtualSeconds;
  }
  const { user, system } = process.cpuUsage();
  const peakMegabytes = peakMemory(readFileSync("/proc/self/status", "utf8"));
  process.send?.({
    ...done,
    cpuSeconds: (user + system) / 1e6,
    allCpuSeconds: used(),
    peakMegabytes,
  } satisfies Totals);
});
process.send?.("ready");
