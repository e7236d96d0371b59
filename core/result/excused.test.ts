import { expect, it } from "vitest";
import { Budget, type Excused } from "../checker.ts";
import { History } from "../history/history.ts";
import { scopeOfVerdicts } from "../runner/run-scope.ts";
import { mergeScopes } from "../scope.ts";
import { checkAll, compose } from "./compose.ts";
import { VerdictSchema } from "./schemas.ts";

const counted = (checked: number, excused: number, more: Partial<Excused> = {}): Excused => ({
  guarantee: "lease: gone after its ttl",
  unit: "leases",
  checked,
  causes: { "a fault was in force": excused, "the run ended": 0 },
  ...more,
});
const checker = (...excused: Excused[]) => ({
  name: "lease",
  check: () =>
    ({ checker: "lease", validity: "valid", reason: "", checked: 9, anomalies: [], excused }) as const,
});
const verdictsOf = (...excused: Excused[]) => checkAll([checker(...excused)], new History([]), new Budget(1));

it("lists a guarantee as not checked only if most of its evidence was excused", () => {
  expect(scopeOfVerdicts(verdictsOf(counted(3, 3))).notCompared).toEqual([]);
  expect(scopeOfVerdicts(verdictsOf(counted(2, 3)))).toMatchObject({
    checked: [{ what: "lease" }],
    notCompared: [
      { what: "lease: gone after its ttl", detail: "3 of 5 leases were excused: a fault was in force" },
    ],
  });
});

it("does not list a checker that has nothing else to check", () => {
  const verdicts = verdictsOf(counted(2, 3, { isWhole: true }));
  expect(verdicts[0]?.validity).toBe("valid");
  expect(scopeOfVerdicts(verdicts)).toMatchObject({ checked: [], notCompared: [{ kind: "checker" }] });
});

it("is unknown if nothing is left that the workload exists for, also in a combination", () => {
  const [lost, left] = [counted(2, 3, { isEssential: true }), counted(3, 2, { isEssential: true })];
  expect(verdictsOf(lost, left)[0]?.validity).toBe("valid");
  expect(verdictsOf(lost, counted(3, 2))[0]?.validity).toBe("unknown");
  expect(compose("all", [checker(lost)]).check(new History([]), new Budget(1)).validity).toBe("unknown");
});

it("keeps the omission in a campaign until some run has checked the guarantee", () => {
  const [excused, checked] = [counted(2, 3), counted(3, 2)].map((each) =>
    scopeOfVerdicts(verdictsOf(each).map((verdict) => VerdictSchema.parse(verdict))),
  );
  expect(mergeScopes([excused, excused]).notCompared).toHaveLength(1);
  expect(mergeScopes([mergeScopes([checked, excused]), excused]).notCompared).toEqual([]);
});
