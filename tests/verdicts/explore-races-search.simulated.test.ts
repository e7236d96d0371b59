/** Explorations of races without faults. */
import { expect, it } from "vitest";
import { projectsOf, testCases } from "./testing/cases.ts";
import { RACE_ERROR, RACES } from "./testing/planted/explore.ts";
import { testCleanSearch, testSearches, UNHURRIED } from "./testing/searches.ts";

const open = projectsOf("explore");
const races = (system: string): string => `explore --system ./${system}.mjs --faults none ${UNHURRIED}`;

testSearches(open, RACES);
testCleanSearch(open, "time-of-day", RACES["time-of-day"]);
testCleanSearch(open, "race-error", RACE_ERROR);
testCases(open, {
  "a declared status is no server error": { args: races("race-error"), env: { DECLARED: "500" }, code: 0 },
  "a timeout that the hold of a race causes is no server error": {
    args: races("small"),
    env: { SERVICE: "impatient" },
    code: 0,
  },
  "idempotent payments are valid": { args: races("payments"), code: 0 },
});

it("seats that a timer frees are valid", async () => {
  const { result } = await open().check({ args: races("holds"), code: 0 });
  expect(result.coverage.leftOut.join()).toContain("timers");
});
