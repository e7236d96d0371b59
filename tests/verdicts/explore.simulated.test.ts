/** One small exploration, and the stored cases of others. */
import { projectsOf } from "./testing/cases.ts";
import { RACE_ERROR, RACES, UNDER_FAULTS } from "./testing/planted/explore.ts";
import { testReplays, testSearches } from "./testing/searches.ts";

const open = projectsOf("explore");

testSearches(open, { "race-error": RACE_ERROR });
testReplays(open, { "race-error": RACE_ERROR, ...RACES, ...UNDER_FAULTS });
