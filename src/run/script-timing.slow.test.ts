/** A leader has a lease only some time after its election, so a script that never pauses cannot find stale lease reads. */
import { expect, it } from "vitest";
import { run } from "../../core/runner/run.ts";
import { assemble } from "./assemble.ts";
import { resolve } from "./resolve.ts";

const script = [
  { f: "write", key: "x", value: 1 },
  { fault: "partition", target: "leader", as: "old" },
  { until: "new-leader" },
  { f: "write", key: "x", value: 2, on: "leader" },
  { f: "read", key: "x", on: "old" },
];

async function verdictsOf(settings) {
  const verdicts = [];
  for (let seed = 0; seed < 8; seed++) {
    const plan = resolve({ nodes: 3, raftkv: { readMode: "lease" }, script, seed, ...settings });
    verdicts.push((await run(assemble(plan), { record() {} })).result.validity);
  }
  return verdicts;
}

it("a script meets a leader that has a lease", async () => {
  expect(await verdictsOf({ bug: "lease-read-too-long" })).toContain("invalid");
});

it("the correct store passes at every pace", async () => {
  expect(new Set(await verdictsOf({}))).toEqual(new Set(["valid"]));
});
