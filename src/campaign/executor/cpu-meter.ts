/** The CPU time of single trials. Real trials may share a thread, and then share its CPU time equally. */
import { threadCpu } from "../../../cluster/cpu-time.ts";

const running = new Set<{ seconds: number }>();
let charged = 0;

function charge(): void {
  const { own, servers } = threadCpu();
  for (const meter of running) meter.seconds += (own + servers - charged) / running.size;
  charged = own + servers;
}

/** Resolves to the result of the trial, and the CPU-seconds that the trial and its nodes have used. */
export async function withCpuTime<Result>(trial: () => Promise<Result>): Promise<[Result, number]> {
  const meter = { seconds: 0 };
  charge();
  running.add(meter);
  try {
    const result = await trial();
    charge();
    return [result, Math.round(1_000 * meter.seconds) / 1_000];
  } finally {
    running.delete(meter);
  }
}
