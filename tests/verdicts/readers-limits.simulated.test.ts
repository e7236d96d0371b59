/** Large documents and replies, and a wrong definition that only a campaign's worker meets. */
import { expect, it } from "vitest";
import { NODE } from "../../src/cli/testing/command-line.ts";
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
  "suite-usage-error": { args: "suite suite.yaml --system ./openapi.mjs --jobs 1", ...MISSPELT },
  "sweep-usage-error": { args: "sweep --system ./openapi.mjs --trials 1 --jobs 1", ...MISSPELT },
});

// The collector's timing decides whether the load ends early (2), or the next result is refused first (254).
it("slices-of-large-results", async () => {
  const { code, out, err } = await open().run({ args: `${LOAD} --system ./slices.mjs`, ...FULL_HEAP });
  expect([2, 254], out + err).toContain(code);
  expect(out + err).toMatch(/does\s+not\s+fit\s+in\s+a\s+heap/);
});
