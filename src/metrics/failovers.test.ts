import { expect, it } from "vitest";
import { SECOND } from "../../core/runtime/runtime.ts";
import { historyOf, killed, steady } from "../../core/timeline/testing/model-server.ts";
import { figuresOfRun } from "../campaign/suite/figures.ts";
import { compareLoad } from "../compare/load.ts";

/** A run with failovers of 1 s. In each `unseen` one, the clients stop asking after that second, for a further 8 s. */
function runWith(seen: number, unseen: number): never {
  const starts = Array.from({ length: seen + unseen }, (_, i) => 10 + 20 * i);
  const isIn = (some: readonly number[], at: number, from: number, until: number): boolean =>
    some.some((start) => at > start + from && at < start + until);
  const end = 20 * starts.length + 10;
  const history = historyOf(
    steady(end, 0.05, ["n1", "n2", "n3"]).filter(({ at }) => !isIn(starts.slice(seen), at, 1, 9)),
    ({ at }) => (isIn(starts, at, 0, 1) ? { error: "UNAVAILABLE" } : {}),
    starts.flatMap((start) => killed(["n1"], start, start + 10)),
  );
  const trace = [-1, ...starts].map((start, term) => ({
    time: (start + 1) * SECOND,
    node: `n${2 + (term % 2)}`,
    kind: "become-leader",
    detail: { term: term + 1 },
  }));
  const result = { validity: "valid", verdicts: [], phases: { load: 0, recovery: end * SECOND } };
  return { plan: { timeout: 5 }, history, trace, result } as never;
}

it.each([
  [3, 0, false],
  [3, 1, false],
  [1, 2, true],
  [0, 1, true],
])("the median of %i failovers and %i of unknown length is a lower bound: %s", (seen, unseen, isOpen) => {
  const run = runWith(seen, unseen);
  const { figures, lowerBounds = [] } = figuresOfRun(run);
  expect([figures?.failover, lowerBounds.includes("failover")]).toEqual([expect.closeTo(1, 0), isOpen]);
  expect(figures?.["most-failover"]).toEqual(isOpen ? expect.closeTo(9, 0) : undefined);
  const row = compareLoad(runWith(3, 0), run).find(({ name }) => name.startsWith("failover"));
  expect(row?.doubt !== undefined).toBe(isOpen);
});
