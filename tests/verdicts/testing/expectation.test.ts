import { expect, it } from "vitest";
import { type Expectation, type Outcome, verify } from "./expectation.ts";

const ended = (code: number, result = {}): Outcome => ({
  code,
  out: "set: lost write",
  err: "no disk",
  result,
});
const run = ended(1, {
  nodeEnds: [],
  verdicts: [{ checker: "liveness", validity: "invalid", anomalies: [{ name: "no recovery" }] }],
});
const hunt = (fails: boolean) =>
  ended(1, { findings: [{ failure: { checker: "liveness", anomaly: "no recovery" }, also: [], fails }] });
const STUCK = { code: 1, anomaly: "liveness: no recovery" };

it("accepts the named anomaly of a run or a campaign", () => {
  for (const outcome of [run, hunt(true)]) expect(() => verify(outcome, STUCK)).not.toThrow();
});

it.each<[string, Outcome, Expectation, string]>([
  ["a failure without an anomaly", run, { code: 1 }, "must name its anomaly"],
  ["a refusal without a reason", ended(254), { code: 254 }, "must name its reason"],
  ["an anomaly that is only printed", run, { code: 1, anomaly: "set: lost write" }, "to include"],
  ["an accepted finding", hunt(false), STUCK, "to include"],
  ["another exit code", ended(2), { code: 0 }, "to be"],
  ["another reason", ended(2), { code: 2, reason: "no memory" }, "no memory"],
  ["missing text", run, { ...STUCK, prints: ["no memory"] }, "no memory"],
  ["forbidden text", run, { ...STUCK, omits: [/disk/] }, "not to match"],
])("rejects %s", (_, outcome, expected, complaint) => {
  expect(() => verify(outcome, expected)).toThrow(complaint);
});
