import { expect, it } from "vitest";
import { builtins } from "../registry.ts";
import { runInMemory } from "./stored-run.ts";

it("the branches of a plan change its run, unless an earlier future replaces them", async () => {
  const plain = { workload: "set", duration: 3, rate: 5, nodes: 3, faults: [], seed: 1 };
  const plan = { ...plain, branches: [{ at: 2, seed: 7 }] };
  const hash = async (input) => (await runInMemory(input, builtins)).result.traceHash;
  expect(await hash(plan)).not.toBe(await hash(plain));
  const future = { at: 0.5, seed: 1 };
  expect(await hash({ ...plan, future })).toBe(await hash({ ...plain, future }));
});
