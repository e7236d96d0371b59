/** A process that runs the plans that its parent sends. Its argument is the `src/` of a build. */
import { readFileSync } from "node:fs";
import type { PlanInput } from "../../core/plan.ts";
import { peakMemory } from "./peak-memory.ts";

/** Since the process began. */
export interface Totals {
  readonly runs: number;
  readonly events: number;
  readonly operations: number;
  readonly virtualSeconds: number;
  /** Of all threads: the compiler's and the garbage collector's count. */
  readonly cpuSeconds: number;
  readonly peakMegabytes: number;
}

const [build] = process.argv.slice(2);
const { projectOf }: typeof import("../../src/project/config.ts") = await import(`${build}project/config.js`);
const { runInMemory }: typeof import("../../src/run/stored-run.ts") = await import(
  `${build}run/stored-run.js`
);
const project = projectOf({}, "bench");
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
    peakMegabytes,
  } satisfies Totals);
});
process.send?.("ready");
