import { expect, it } from "vitest";
import { parseHistory } from "../../../core/history/notation.ts";
import { keepsLimits, outlastsLimit, unavoidability } from "./original-limits.ts";

/** A run whose pause is healed after so many seconds, and that fails at its last event. */
function found(plan: object, seconds: number) {
  const call = (at: number, f: string) => `${at}s nemesis invoke ${f}\n${at}s nemesis ok ${f} null`;
  const history = parseHistory(`${call(1, "start-pause")}\n${call(1 + seconds, "heal-pause")}`);
  return { plan, run: { history, result: { verdicts: [], nodeEnds: [] } }, failure: {} } as never;
}

it("refuses steps that exceed a limit, unless the original script did", () => {
  const scriptSteps = [{ fault: "pause", target: "leader" }, { f: "read" }];
  const keeps = (plan: object) => keepsLimits({ scriptSteps, nodes: 3 } as never, found(plan, 1));
  expect([{ maxFaultDuration: 1 }, { target: "followers" }].map(keeps)).toEqual([false, false]);
  expect([{ target: "leaders" }, { maxFaultDuration: 1, scriptSteps }].map(keeps)).toEqual([true, true]);
});

it("refuses a run in which a fault outlasted the limit before the failure", () => {
  const original = found({ maxFaultDuration: 2 }, 1);
  expect([2, 3].map((seconds) => outlastsLimit(found({}, seconds), original))).toEqual([false, true]);
});

it("tells an outage with a majority from one that the faults have caused in part, or alone", () => {
  const degreeOf = (unavoidableNs?: number): number => {
    const anomalies = [{ name: "outage", facts: { elapsedNs: 10, limitNs: 5, unavoidableNs } }];
    const run = { result: { verdicts: [{ checker: "availability", anomalies }] } };
    return unavoidability({ run, failure: { checker: "availability", anomaly: "outage" } } as never);
  };
  expect([undefined, 2, 8].map(degreeOf)).toEqual([0, 1, 2]);
});
