import { expect, it } from "vitest";
import type { Verdict } from "../../core/checker.ts";
import { failedAtBoot } from "../../core/runner/checking.ts";
import { scopeOfVerdicts } from "../../core/runner/run-scope.ts";
import { guaranteesOf, summaryOf } from "./guarantees.ts";

function verdict(checker: string, rest: Partial<Verdict> = {}): Verdict {
  return { checker, validity: "valid", reason: "", checked: 1, anomalies: [], ...rest };
}

it("names only what was really checked, and the user's own checkers first", () => {
  const verdicts = [
    ...["stats", "liveness", "linearizable", "constructor"].map((name) => verdict(name)),
    verdict("durability", { validity: "unknown" }),
    verdict("minority", { checked: 0 }),
  ];
  expect(guaranteesOf(scopeOfVerdicts(verdicts))).toEqual(['"constructor"', "linearizability", "liveness"]);
});

it("names each level at which a checker has run", () => {
  const levels = ["snapshot isolation", "repeatable read"];
  const verdicts = levels.map((guarantee) => verdict("list-append", { guarantee }));
  expect(guaranteesOf(scopeOfVerdicts(verdicts))).toEqual(levels);
});

it.each([
  [["stats", "sum($&) is 0"], 'No violation found ("sum($&) is 0"); no faults injected.'],
  [["stats"], "No violation found; no faults injected."],
])("replaces the checkers %j in a stored summary", (names, expected) => {
  expect(
    summaryOf(
      failedAtBoot(
        {} as never,
        names.map((name) => verdict(name)),
      ).result,
    ),
  ).toBe(expected);
});
