/** A race in a service on Django, which is costly to start. */
import { projectsOf } from "./testing/cases.ts";
import { IN_DJANGO } from "./testing/planted/explore.ts";
import { testReplays, testSearches } from "./testing/searches.ts";

const open = projectsOf("explore");

testSearches(open, IN_DJANGO);
testReplays(open, IN_DJANGO);
