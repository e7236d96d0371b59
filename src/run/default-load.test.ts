import { expect, it } from "vitest";
import { builtins } from "../registry.ts";
import { runInMemory } from "./stored-run.ts";

// Without check-quorum, the old leader serves for as long as it is cut off.
const deposed = {
  duration: 5,
  bug: "read-without-quorum",
  raftkv: { checkQuorum: false },
  faultSchedule: [{ at: 1, fault: "partition", target: "isolate-leader" }],
};

it.each([
  [3, 1],
  [3, 2],
  [5, 0],
  [5, 2],
])(
  "sees a stale read in a partition that is shorter than the timeout (%i nodes, seed %i)",
  async (nodes, seed) => {
    const { result } = await runInMemory({ ...deposed, nodes, seed }, builtins);
    expect(result.verdicts.find(({ checker }) => checker === "linearizable").anomalies[0]?.name).toBe(
      "stale read",
    );
  },
);
