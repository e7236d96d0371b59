/** Explorations with faults at calls. */
import { projectsOf, testCases } from "./testing/cases.ts";
import { UNDER_FAULTS } from "./testing/planted/explore.ts";
import { testSearches, UNHURRIED } from "./testing/searches.ts";

const open = projectsOf("explore");

testSearches(open, UNDER_FAULTS);
testCases(open, {
  "a sequence may have gaps": {
    args: `explore --system ./numbers.mjs --faults lost-request ${UNHURRIED}`,
    code: 0,
  },
});
