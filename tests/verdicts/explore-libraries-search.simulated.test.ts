/** Explorations of races in services that reach their database through a library. */
import { projectsOf } from "./testing/cases.ts";
import { RACES_IN_LIBRARIES } from "./testing/planted/explore.ts";
import { testCleanSearch, testSearches } from "./testing/searches.ts";

const open = projectsOf("explore");

testSearches(open, RACES_IN_LIBRARIES);
for (const name of ["documents-save", "rota-skew"] as const)
  testCleanSearch(open, name, RACES_IN_LIBRARIES[name]);
