import { expect, it } from "vitest";
import { pairCoverage, pairRuns } from "./pairs.ts";

const options = {
  faults: [{ name: "a" }, { name: "b" }, { name: "hunt", provokedBy: "a" }],
  workloads: ["register", "lock"],
  runsPerPair: 2,
  firstSeed: 10,
  drawn: ({ faults = [] }: { faults?: string[] | undefined }) => faults,
};

it("gives every pair each workload, with seeds of its own and what provokes its faults", () => {
  const runs = pairRuns({ duration: 3 }, options);
  expect(runs.map(({ input }) => `${input.seed} ${input.workload} ${input.faults}`)).toEqual([
    "10 register a,b",
    "11 lock a,hunt",
    "12 register b,hunt,a",
    "13 lock a,b",
    "14 register a,hunt",
    "15 lock b,hunt,a",
  ]);
  expect(runs[0]?.input.duration).toBe(3);
});

it("passes over seeds and workloads with which a swarm would leave a fault out", () => {
  const runs = pairRuns(
    {},
    {
      ...options,
      drawn: ({ faults = [], seed = 0, workload }) => (seed % 3 === 0 && workload === "lock" ? faults : []),
    },
  );
  expect(
    runs.filter(({ input: { seed = 1, workload } }) => seed % 3 === 0 && workload === "lock"),
  ).toHaveLength(6);
});

it("counts a pair only for a valid run in which both faults took effect", () => {
  const result = (seed: number, validity: "valid" | "unknown", ...effective: string[]) => ({
    seed,
    validity,
    undecided: validity === "valid" ? [] : ["stats"],
    faults: effective.map((fault) => ({ fault, colour: "", starts: 1, hits: 1 })),
  });
  const results = [
    ...[result(10, "unknown"), result(13, "valid", "a", "b")],
    ...[result(11, "valid", "a"), result(14, "valid", "hunt")],
    result(12, "unknown", "b", "hunt"),
  ];
  expect(pairCoverage(pairRuns({}, options), results)).toEqual({
    pairs: 3,
    unknown: [["b", "hunt"]],
    apart: [["a", "hunt"]],
    excused: new Set([10, 13, 11, 14]),
  });
  const unhealed = results.map((each) => ({ ...each, undecided: each.seed === 10 ? ["liveness"] : [] }));
  expect(pairCoverage(pairRuns({}, options), unhealed).excused).not.toContain(10);
});
