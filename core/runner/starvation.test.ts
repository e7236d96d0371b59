import { expect, it } from "vitest";
import type { Verdict } from "../checker.ts";
import { History } from "../history/history.ts";
import { NEMESIS } from "../history/op.ts";
import { MISTIMED_WAIT, STARVED, withoutStarved } from "./starvation.ts";

const history = new History([
  { index: 0, time: 100, process: NEMESIS, type: "invoke", f: "heal-all", value: null },
  { index: 1, time: 200, process: NEMESIS, type: "ok", f: "heal-all", value: null },
]);

it.each([
  ["liveness", { time: 200, span: 100, lost: 60 }, "unknown"],
  ["liveness: watches", { time: 250, span: 100, lost: 100 }, "unknown"],
  ["end state", { time: 200, span: 100, lost: 60 }, "unknown"],
  ["liveness", { time: 200, span: 100, lost: 20 }, "invalid"],
  ["liveness", { time: 100, span: 100, lost: 100 }, "invalid"],
  ["liveness", { time: 200, span: 100, lost: 60, stalled: 0 }, "invalid"],
  ["liveness: watches", { time: 200, span: 100, lost: 60, stalled: 0 }, "invalid"],
  ["availability", { time: 200, span: 100, lost: 60, stalled: 0 }, "unknown"],
  ["linearizability", { time: 200, span: 100, lost: 100 }, "invalid"],
])("a violation of %s between 100 and 200, starved %j, is %s", (guarantee, { time, ...detail }, validity) => {
  const anomalies = [{ name: "late", guarantee, explanation: "", witness: [0, 1] }];
  const verdict: Verdict = { checker: "c", validity: "invalid", reason: "", checked: 1, anomalies };
  const trace = [{ time, node: "tester", kind: STARVED, detail: { stalled: detail.lost, ...detail } }];
  expect(withoutStarved([verdict], history, trace)).toMatchObject([{ validity }]);
});

it.each([
  ["liveness", "unknown"],
  ["linearizability", "invalid"],
])("a violation of %s after a wait by a moved clock is %s", (guarantee, validity) => {
  const anomalies = [{ name: "late", guarantee, explanation: "", witness: [0, 1] }];
  const verdict = { checker: "c", validity: "invalid", reason: "", checked: 1, anomalies };
  const trace = [{ time: 50, node: "n1", kind: MISTIMED_WAIT, detail: {} }];
  expect(withoutStarved([verdict], history, trace)).toMatchObject([{ validity }]);
});
