/** Explores a replicated store that has only a program and a client. */
import { projectsOf, testCases } from "./testing/cases.ts";
import { MISTAKES } from "./testing/styled.ts";

const EXPLORE = "explore --seed 1 --jobs 1 --system";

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
});
