/** Hunts of users' own clusters. */
import { projectsOf, testCases } from "./testing/cases.ts";
import { CLUSTERS } from "./testing/planted/others.ts";
import { testSearches, UNHURRIED } from "./testing/searches.ts";

const open = projectsOf("clusters");

testSearches(open, CLUSTERS);
testCases(open, {
  "clients-differ": {
    args: `hunt --system ./leaky.mjs --faults none --trials 1 --seed 1 --no-corpus --shrink-budget 0 ${UNHURRIED}`,
    code: 1,
    anomaly: "set: lost element",
    prints: ["does not repeat: the clients differed first"],
  },
});
