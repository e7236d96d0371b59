import { expect, it } from "vitest";
import type { Verdict } from "../checker.ts";
import { hindranceOf, withHindrance } from "./hindered.ts";

it.each([
  ["liveness", 6, "refused"],
  ["liveness", 4, undefined],
  ["durability", 6, undefined],
])("for a violation of %s at %i, a handicap since 5 gives the hindrance %s", (guarantee, time, expected) => {
  const anomalies = [{ name: "", guarantee, explanation: "", witness: [], time }];
  const verdict: Verdict = { checker: guarantee, validity: "invalid", reason: "", checked: 1, anomalies };
  expect(hindranceOf({ handicap: { since: 5, reason: "refused" } }, [verdict], { events: [] })).toBe(
    expected,
  );
});

it.each([
  [true, 6, "unknown"],
  [true, 4, "invalid"],
  [false, 6, "invalid"],
])("if a handicap since 5 loses data (%s), a lost write at %i is %s", (losesData, time, expected) => {
  const [handicap, history] = [{ since: 5, reason: "unseen", losesData }, { events: [] }];
  const verdicts = [{ validity: "invalid", anomalies: [{ guarantee: "durability", time, witness: [] }] }];
  const reason = hindranceOf({ handicap }, verdicts, history);
  expect(withHindrance(verdicts, reason, handicap, history).at(-1)?.validity).toBe(expected);
});
