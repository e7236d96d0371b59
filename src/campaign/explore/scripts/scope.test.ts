import { expect, it } from "vitest";
import { caveatsOf } from "../../../../reports/scope/decisive.ts";
import { scopeOfRuns } from "./scope.ts";

const scope = { checked: [], notCompared: [], notTried: [] };
const times = (count, validity, isHit = true) =>
  Array(count).fill({ job: { event: "drawn" }, result: { validity, isHit, scope, summary: "why" } });

it.each([
  [true, 25, ["1 case"]],
  [true, 24, ["2 cases", "1 case", "3 cases"]],
  [false, 25, ["2 cases", "1 case", "3 cases"]],
])("only counts a hunt's few wasted cases, but names a broken one (%s, %i)", (isHunt, checked, named) => {
  const wasted = [...times(2, "unknown"), ...times(3, "valid", false), ...times(1, "broken")];
  const { decisive } = caveatsOf(scopeOfRuns([...times(checked, "valid"), ...wasted], isHunt));
  expect([...decisive.notCompared, ...decisive.notTried].map(({ what }) => what)).toEqual(named);
});
