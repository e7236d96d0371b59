import * as fc from "fast-check";
import { expect, it } from "vitest";
import { UsageError } from "../../../core/usage-error.ts";
import { compare, remembering, tally } from "./comparison.ts";

/** Here a plan is the list of its outcomes. The time is used up where the list ends. */
const listed = async (outcomes, position) => outcomes[position];
const times = (length, outcome) => Array.from({ length }, () => outcome);

it("counts exactly the clear outcomes that it has drawn, and stays within each limit", async () => {
  const outcomes = fc.array(fc.constantFrom(true, false, "unclear", "excluded"), {
    maxLength: 30,
    size: "max",
  });
  const count = fc.integer({ min: 1, max: 8 });
  const limits = fc.record({ runs: count, failures: count, passes: count });
  const law = fc.property(outcomes, limits, async (plan, limit) => {
    const drawn = [];
    const { runs, failed } = await tally(plan, async (_, i) => plan[drawn.push(plan[i]) - 1], limit);
    const [failures, passes] = [true, false].map((wanted) => drawn.filter((each) => each === wanted).length);
    expect({ runs, failed }).toEqual({ runs: failures + passes, failed: failures });
    expect(failures).toBeLessThanOrEqual(limit.failures);
    expect(passes).toBeLessThanOrEqual(limit.passes);
    expect(runs).toBeLessThanOrEqual(limit.runs);
  });
  await fc.assert(law, { seed: 1 });
});

it("replaces an excluded run but not an unclear one, and gives up if all runs are excluded", async () => {
  expect(await tally(["excluded", "unclear", false, true], listed, { runs: 2 })).toEqual({
    runs: 1,
    failed: 0,
  });
  expect(await tally([...times(6, "excluded"), true], listed, { runs: 2 })).toEqual({ runs: 0, failed: 0 });
});

it.each([
  [times(3, true), times(3, false), true],
  [times(2, true), times(2, false), false],
  [times(9, true), [...times(8, false), true], false],
  [times(9, true), times(9, "unclear"), false],
])("says whether the failure needs what a change removes (%#)", async (from, to, isNeeded) => {
  const budget = { with: { runs: 9 }, without: { runs: 9 } };
  expect(await compare({ from, to }, listed, budget)).toMatchObject({ isNeeded });
});

it("takes no evidence from a change that is refused", async () => {
  const source = async (plan, position) => {
    if (plan === "changed" && position === 8) throw new UsageError("its settings contradict each other");
    return plan === "own";
  };
  const budget = { with: { runs: 9 }, without: { runs: 9 } };
  expect(await compare({ from: "own", to: "changed" }, source, budget)).toEqual({
    with: { runs: 9, failed: 9 },
    without: { runs: 0, failed: 0 },
    isNeeded: false,
  });
});

it("makes and counts each run once when a comparison goes on after its time was used up", async () => {
  let left = 3;
  const source = remembering(async (plan, _position) => (left-- > 0 ? plan === "own" : undefined));
  const upTo = (runs) =>
    compare({ from: "own", to: "changed" }, source, { with: { runs }, without: { runs } });
  const first = await upTo(2);
  expect(first).toMatchObject({ with: { runs: 2 }, without: { runs: 1 } });
  expect(await upTo(5)).toEqual(first);
});
