import { expect, it } from "vitest";
import { NEMESIS } from "../../../../core/history/op.ts";
import { SECOND } from "../../../../core/runtime/runtime.ts";
import { stepBeforeViolation } from "./clock-steps.ts";

/** The clocks drift for the first 8 s. */
function noteOn(rate: number, violatedAt: number): string {
  const value = { kind: "drift", nodes: ["n1"], rate };
  const nemesis = [
    { time: 0, type: "invoke", f: "start-clock", value },
    { time: 0, type: "ok", f: "start-clock", value },
    { time: 8 * SECOND, type: "invoke", f: "heal-all", value: null },
    { time: 8 * SECOND, type: "ok", f: "heal-all", value: {} },
  ].map((event, index) => ({ ...event, index, process: NEMESIS }));
  const history = { nemesis, events: [...nemesis, { time: violatedAt * SECOND }], end: 30 * SECOND };
  return stepBeforeViolation({ history, result: { verdicts: [{ anomalies: [{ witness: [0, 4] }] }] } });
}

it("names the step at the heal of a drift, if a violation came only after it", () => {
  expect(noteOn(3, 20)).toContain("back by about 16 s");
  expect(noteOn(0.5, 20)).toContain("forward by about 4 s");
  expect(noteOn(3, 5)).toBe("");
  expect(noteOn(1.01, 20)).toBe("");
});
