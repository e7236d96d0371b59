/** Explores a replicated store that has only a program and a client. */
import { resolve } from "node:path";
import { projectsOf, testCases } from "./testing/cases.ts";
import { MISTAKES } from "./testing/styled.ts";

const EXPLORE = "explore --seed 1 --jobs 1 --system";
const LEADERLESS = `${EXPLORE} ${resolve("cluster/simulator/node/testdata/register/system.ts")} --shrink-budget 0`;

testCases(projectsOf("styled"), {
  "a former leader serves reads": {
    edits: MISTAKES["leader-reads"],
    args: `${EXPLORE} probed --set electionMs=3000 --trials 3`,
    code: 1,
    anomaly: "linearizable: stale read",
    prints: ["target: leader"],
  },
  "a follower never rejoins": {
    edits: MISTAKES["never-rejoins"],
    args: `${EXPLORE} programs --faults partition,kill --trials 12`,
    code: 1,
    anomaly: "conditions: no failover",
  },
  "the correct store has no finding in the same scripts": {
    args: `${EXPLORE} programs --faults partition,kill --trials 12`,
    code: 2,
    reason: "did not run",
  },
  "a store without a leader reads a write that a crash has left on one node": {
    args: `${LEADERLESS} --bug no-write-back --faults partition,kill,power --trials 38`,
    code: 1,
    anomaly: "linearizable: stale read",
  },
  "the correct one has no finding in the same scripts": {
    args: `${LEADERLESS} --faults partition,kill,power --trials 38`,
    code: 2,
    reason: "did not run",
  },
});
