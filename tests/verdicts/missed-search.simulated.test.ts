/** Hunts of services that need no server. */
import { projectsOf } from "./testing/cases.ts";
import { WITHOUT_SERVERS } from "./testing/planted/missed.ts";
import { testCleanSearch, testSearches } from "./testing/searches.ts";

const open = projectsOf("missed");
// missed.simulated.test.ts hunts this one.
const { "http-error": _, ...others } = WITHOUT_SERVERS;

testSearches(open, others);
for (const [name, mistake] of Object.entries(WITHOUT_SERVERS))
  testCleanSearch(open, name, mistake, mistake.cleanSearch);
