/** Explores a replicated store that has only a program and a client. */
import { projectsOf, testCases } from "./testing/cases.ts";

const EXPLORE = "explore --seed 1 --jobs 1 --system";

testCases(projectsOf("own-store"), {
  "a former leader serves reads": {
    args: `${EXPLORE} fourth --set mistake=leader-reads --set electionMs=3000 --trials 3`,
    code: 1,
    anomaly: "linearizable: stale read",
    prints: ["target: leader"],
  },
  "a follower never rejoins": {
    args: `${EXPLORE} ./majority.mjs --set mistake=never-rejoins --faults partition,kill --trials 12`,
    code: 1,
    anomaly: "conditions: no failover",
  },
  "the correct store has no finding in the same scripts": {
    args: `${EXPLORE} ./majority.mjs --faults partition,kill --trials 12`,
    code: 2,
    reason: "did not run",
  },
});
