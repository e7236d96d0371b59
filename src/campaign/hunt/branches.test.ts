import { expect, it } from "vitest";
import { builtins } from "../../registry.ts";
import { runInMemory } from "../../run/stored-run.ts";
import { spaceOf } from "../space/space.ts";
import { Hunter } from "./hunter.ts";

it("the branches of a stored draft are repeated, unless an earlier future replaces them", async () => {
  const space = spaceOf({ workload: "set", duration: 3, rate: 5, nodes: 3, faults: [] }, builtins);
  const { plan: plain, draft } = new Hunter(space, 1).next();
  const branches = [{ at: 2, seed: 7 }];
  const { plan } = new Hunter(space, 2, { failing: [{ ...draft, branches }] }).next();
  expect(plan).toEqual({ ...plain, branches });
  const hash = async (input) => (await runInMemory(input, builtins)).result.traceHash;
  expect(await hash(plan)).not.toBe(await hash(plain));
  const future = { at: 0.5, seed: 1 };
  expect(await hash({ ...plan, future })).toBe(await hash({ ...plain, future }));
});
