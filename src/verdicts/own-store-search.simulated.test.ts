/** Hunts in a replicated store that does not say who leads. */
import { projectsOf, testCases } from "./testing/cases.ts";

const HUNT = "hunt --system fourth --seed 1 --jobs 1 --no-corpus --shrink-budget 0";

testCases(projectsOf("own-store"), {
  "a former leader serves reads": {
    args: `${HUNT} --set mistake=leader-reads --set electionMs=3000 --trials 15`,
    code: 1,
    anomaly: "linearizable: stale read",
    omits: ["no recovery"],
  },
  "no leader is elected after a restart": {
    args: `${HUNT} --set mistake=no-election --faults kill --trials 12`,
    code: 1,
    anomaly: "liveness: no recovery",
  },
  "the correct store passes": { args: `${HUNT} --faults partition,kill,pause --trials 15`, code: 0 },
});
