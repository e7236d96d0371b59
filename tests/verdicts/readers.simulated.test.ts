/** What is read from OpenAPI documents, and the secrets that are recognized in what programs print. */
import { expect, it } from "vitest";
import { projectsOf, testCases } from "./testing/cases.ts";

const open = projectsOf("readers");
const documented = (CASE: string) => ({
  args: "run --system ./openapi.mjs -s 1 --shrink-budget 0",
  env: { CASE },
});
// The route of an item crashes, which shows that the run has followed the link to it.
const REACHED = { code: 1, anomaly: "crash: Error: the item's route was reached" };

testCases(open, {
  "location-beside-body": { ...documented("location-body"), ...REACHED },
  "location-only": { ...documented("location-only"), ...REACHED },
  "reference-to-missing-file": { ...documented("missing-file"), code: 254, reason: "paths/item.yaml" },
  discriminator: { ...documented("discriminator"), code: 0 },
  "cookie-parameter": { ...documented("cookie"), code: 0 },
  "json-parameter": { ...documented("json-parameter"), code: 0 },
  "json-part": { ...documented("json-part"), code: 0 },
});

it.each(["go-dsn", "go-header", "python-pairs", "url"])(
  "a stored run has no trace of a secret in %s",
  async (CASE) => {
    const project = open();
    await project.check({ args: "run --system ./secrets.mjs -f none -d 1s -s 1", env: { CASE }, code: 0 });
    expect(project.readAll("store").join()).not.toContain("Qv7planted41Lw9Zk2m");
  },
);
