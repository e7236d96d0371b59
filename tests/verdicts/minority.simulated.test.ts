/** Services whose dependency stays away for long, or whose own session ends late. */
import { projectsOf, testCases } from "./testing/cases.ts";
import { MINORITY } from "./testing/planted/others.ts";
import { testReplays } from "./testing/searches.ts";

const open = projectsOf("minority");
const BACKOFF = "run --plan backoff.yaml --shrink-budget 0";

testCases(open, {
  "a caller backs off after a long outage": { args: BACKOFF, code: 0, prints: ["it is connected"] },
  "a caller has given up": {
    args: `${BACKOFF} --set driver=impatient`,
    code: 1,
    anomaly: "it is connected: wrong final state",
  },
});
testReplays(open, MINORITY);
