import { expect, it } from "vitest";
import { extent } from "./shrunk-run.ts";

it.each([
  ["random load", [{ load: true }]],
  ["2 operations", [{ load: true }, { f: "write", times: 2 }]],
  ["0 operations", []],
])("says that a script has %s", (calls, steps) => {
  const plan = { nodes: 3, script: {}, scriptSteps: [{ fault: "kill" }, ...steps] };
  expect(extent(plan as never)).toBe(`3 nodes, 1 fault, ${calls}`);
});
