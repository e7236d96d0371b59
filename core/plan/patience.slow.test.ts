import { expect, it } from "vitest";
import { builtins } from "../../src/registry.ts";
import { runInMemory } from "../../src/run/stored-run.ts";
import { fields } from "../history/fault-spans.ts";
import { SECOND } from "../runtime/runtime.ts";

it.each([
  [5, 50],
  [100, 200],
])("with a timeout of %i s, a recovery may take %i s", async (timeout, bound) => {
  const { history } = await runInMemory({ faults: [], nodes: 1, duration: 1, seed: 1, timeout }, builtins);
  const healed = history.nemesis.findLast(({ f }) => f === "heal-all");
  expect(fields(healed?.value ?? null).bound).toBe(bound * SECOND);
});
