/** Services whose dependency has lost a minority, and a hunt that must wait for a timer. */
import { projectsOf, testCases } from "./testing/cases.ts";
import { MINORITY } from "./testing/planted/others.ts";
import { testSearches } from "./testing/searches.ts";

const open = projectsOf("minority");
const KILLED = "run --plan killed.yaml --shrink-budget 0";
const DEMANDING = `${KILLED} --set availability.minority=10s`;
const UNSCRIPTED =
  "run --system ids -w set -f kill --target store-1 -d 2s --rate 2 -s 1 --shrink-budget 0 --set availability.minority=5";
const EXITING = UNSCRIPTED.replace("ids", "exiting");

testCases(open, {
  "a run breaks a minority by itself": {
    args: `${UNSCRIPTED} --set driver=pinned`,
    code: 1,
    anomaly: "minority: no failover",
    prints: ["No failover"],
  },
  "a driver that moves on passes that run": {
    args: `${UNSCRIPTED} --verbose`,
    code: 0,
    prints: [/valid +minority/],
  },
  "a caller exits, and its client declares the lost connection as a definite error": {
    args: `${EXITING} --set driver=pinned`,
    code: 1,
    anomaly: "minority: no failover",
    prints: ["no connection: not connected"],
  },
  "such a caller passes if any member will do": {
    args: `${EXITING} --verbose`,
    code: 0,
    prints: [/valid +minority/],
  },
  "one member is all that it was given": {
    args: `${DEMANDING} --set driver=pinned --set given=1`,
    code: 0,
    prints: ["not given the addresses"],
  },
  "the user demands nothing": {
    args: `${KILLED} --set driver=pinned --set availability.minority=false`,
    code: 0,
    prints: ["is false"],
  },
  "the workload dials the member itself": {
    args: `${DEMANDING} --workload direct`,
    code: 0,
    prints: ["workload itself connects"],
  },
});
testSearches(open, MINORITY);
