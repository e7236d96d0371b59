import { expect, it, vi } from "vitest";
import { assemble } from "../../src/run/assemble.ts";
import { parsePlan } from "../../systems/plan.ts";
import { isFullerThan } from "../runtime/heap.ts";
import { withOutOfMemory } from "./memory.ts";
import { run } from "./run.ts";

vi.mock("../runtime/heap.ts", async (original) => ({ ...(await original()), isFullerThan: vi.fn() }));

/** From the 100th event on, this share of the heap is in use. */
function runWith(used, replayed) {
  let events = 0;
  isFullerThan.mockImplementation((share) => events >= 100 && used > share);
  const test = assemble(parsePlan({ workload: "set", nodes: 1, faults: [], duration: 10, seed: 1 }));
  return run(test, { record: () => events++, messages: false, replayed });
}

it("a run that is short of memory checks what ran, and its replay ends at the same event", async () => {
  const { result } = await runWith(0.8);
  expect(result).toMatchObject({
    validity: "unknown",
    summary: expect.stringMatching(/^No violation.*heap/),
  });
  expect(result.verdicts.filter(({ validity }) => validity !== "valid")).toMatchObject([
    { checker: "memory" },
  ]);
  expect(result.scope.notTried).toMatchObject([{ what: "the rest of the load" }]);
  expect((await runWith(0, result)).result).toEqual(result);
});

it("a replay, which cannot end early, is refused", async () => {
  await expect(runWith(0.95, {})).rejects.toThrow("the replay does not fit in a heap");
});

it("a violation in what ran stands", () => {
  const found = { validity: "invalid", summary: "stale read" };
  expect(withOutOfMemory({ ...found, verdicts: [] }, { event: 1, reason: "" })).toMatchObject(found);
});
