/** Explorations with the errors and broken replies of dependencies. */
import { projectsOf } from "./testing/cases.ts";
import { DEPENDENCIES } from "./testing/planted/others.ts";
import { testCleanSearch, testSearches } from "./testing/searches.ts";

const open = projectsOf("dependencies");

testSearches(open, DEPENDENCIES);
testCleanSearch(open, "clean-close", DEPENDENCIES["clean-close"]);
