/** Large documents and replies, and a wrong definition that only a campaign's worker meets. */
import { NODE } from "../cli/testing/command-line.ts";
import { projectsOf, testCases } from "./testing/cases.ts";

const open = projectsOf("readers");
const LOAD = "run -f none -d 6s --rate 10 -s 1";
const FULL_HEAP = {
  node: [...NODE, "--max-old-space-size=300"],
  code: 254,
  reason: "does not fit in a heap",
};
const MISSPELT = { env: { CASE: "wrong-exclude" }, code: 254, reason: "/itmes" };

testCases(open, {
  "usual-document": { args: "run --system ./openapi.mjs -s 1", env: { CASE: "200" }, code: 0 },
  "large-document": { args: "run --system ./openapi.mjs -s 1", env: { CASE: "2000" }, code: 0 },
  "large-replies": { args: `${LOAD} --system ./replies.mjs`, env: { BYTES: "10000000" }, ...FULL_HEAP },
  "slices-of-large-results": { args: `${LOAD} --system ./slices.mjs`, ...FULL_HEAP },
  "suite-usage-error": { args: "suite suite.yaml --system ./openapi.mjs --jobs 1", ...MISSPELT },
  "sweep-usage-error": { args: "sweep --system ./openapi.mjs --seeds 1 --jobs 1", ...MISSPELT },
});
