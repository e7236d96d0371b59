/** Hunts of services on Redis and PostgreSQL. */
import { projectsOf } from "./testing/cases.ts";
import { WITH_SERVERS } from "./testing/planted/missed.ts";
import { testCleanSearch, testSearches } from "./testing/searches.ts";

const open = projectsOf("missed");

testSearches(open, WITH_SERVERS);
for (const [name, mistake] of Object.entries(WITH_SERVERS))
  testCleanSearch(open, name, mistake, mistake.cleanSearch);
