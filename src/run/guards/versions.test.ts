import { expect, it } from "vitest";
import { completePlan } from "../../../core/system.ts";
import { requireVersions } from "../guards.ts";

function check(fields) {
  const system = { name: "kv", program: () => ({ command: ["perl", "kv.pl"], ports: [7001], ...fields }) };
  const plan = completePlan({ place: "simulated", nodes: 1 }, system);
  return () => requireVersions({ ...plan, nodeVersions: { n1: "old" } }, system);
}

it("recommends real backends for several versions", () => {
  expect(check({})).toThrow(/one version; add --place processes or --place docker$/);
});
