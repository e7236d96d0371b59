/** Hunts of applications that are costly to start, to set up or to call. */
import { expect, it } from "vitest";
import { projectsOf, testCases } from "./testing/cases.ts";
import { APPLICATIONS } from "./testing/planted/others.ts";
import { testSearches } from "./testing/searches.ts";

const open = projectsOf("applications");
const HUNT = "hunt --system ./system.ts --seed 1 --jobs 1 --no-corpus --shrink-budget 0";
const hunt = (cwd: string, flags: string, budget = "10m") => ({
  cwd,
  args: `${HUNT} ${flags} --budget ${budget}`,
});

testSearches(open, APPLICATIONS);
testCases(open, {
  "operations use ids that others have made": {
    ...hunt("login", "-w made-ids --faults pause --duration 2s --rate 10 --trials 8"),
    code: 0,
  },
  "a setup may outlast the timeout": {
    ...hunt("chatty", "--faults none --concurrency 1 --rate 2 --duration 1s --trials 8"),
    code: 0,
  },
  "one trial is too little for valid": {
    ...hunt("costly", "--rate 2 --duration 10s", "1s"),
    code: 2,
    reason: "the time ran out",
  },
  "the budget ends a long trial": {
    ...hunt("costly", "--rate 100 --duration 1h --faults none", "3s"),
    code: 2,
    reason: "the time ran out",
  },
  "small trials find the lost addition too": {
    ...hunt(
      "costly",
      "--trials 30 --set burstSize=2 --concurrency 2 --rate 10 --duration 0.3s --faults none",
    ),
    env: { BUG: "1" },
    code: 1,
    anomaly: APPLICATIONS["lost-addition"].anomaly,
  },
  "small trials are valid": {
    ...hunt("costly", "--trials 2 --concurrency 2 --rate 10 --duration 0.3s --faults none"),
    code: 0,
  },
});

it("a costly application gets few operations", async () => {
  const { result } = await open().check({ ...hunt("costly", "--trials 5"), code: 0 });
  expect(result.operations).toBeLessThanOrEqual(125);
});
