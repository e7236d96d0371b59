/** Explorations of everyday mistakes, and of their right forms. */
import { projectsOf } from "./testing/cases.ts";
import { EVERYDAY } from "./testing/planted/everyday.ts";
import { testCleanSearch, testSearches } from "./testing/searches.ts";

const open = projectsOf("mistakes");

testSearches(open, EVERYDAY);
for (const [name, mistake] of Object.entries(EVERYDAY)) testCleanSearch(open, name, mistake);
