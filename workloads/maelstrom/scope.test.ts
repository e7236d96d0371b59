import { expect, it } from "vitest";
import { runInMemory } from "../../src/run/stored-run.ts";
import { distantStore } from "../../tests/laws/testing/sabotage/distant-store.ts";

it.each([
  ["g-counter", "reads before the final reads"],
  ["pn-counter", "reads before the final reads"],
  ["kafka", "the lag of polls before the final polls"],
])("names what Maelstrom's %s does not guarantee", async (workload, what) => {
  const plan = { workload, client: "maelstrom", seed: 1, nodes: 3, duration: 2, rate: 20, faults: [] };
  const { result } = await runInMemory(plan, distantStore());
  expect(result.validity).toBe("valid");
  expect(result.scope?.notCompared.map((each) => each.what)).toContain(what);
});
