import { expect, it } from "vitest";
import type { Verdict } from "../checker.ts";
import { hindranceOf } from "./hindered.ts";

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
