/** Runs from code. In vitest: `test("reads are linearizable", () => isLinearizable(false), 60_000)`. */
import { assertValid, runPlan } from "faultline";
import quorum from "./starter-simulated/system.ts";

/** Rejects with the shrunk failure, the path of its report, and the line that repeats it. */
export function isLinearizable(bug: boolean, store = "store"): Promise<void> {
  return assertValid({ system: quorum, options: { bug }, duration: 10 }, { seeds: 3, store });
}

/** One run, stored with its report whatever the verdict. */
export async function underPartitions(store = "store"): Promise<string> {
  const { result, report } = await runPlan(
    { system: quorum, faults: ["partition"], duration: 10 },
    { store },
  );
  return `${result.validity}: ${report}`;
}
