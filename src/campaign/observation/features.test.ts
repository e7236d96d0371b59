import { expect, it } from "vitest";
import { History } from "../../../core/history/history.ts";
import type { Json, Op } from "../../../core/history/op.ts";
import type { RunResult } from "../../../core/result.ts";
import { featuresOf } from "./features.ts";

interface Sketch {
  readonly value?: Json;
  readonly error?: string;
  readonly fault?: string;
  readonly reached?: number;
  readonly log?: string;
}

function features({ value = { found: [1] }, error, fault = "kill", reached = 5, log = "took 5 ms" }: Sketch) {
  const call = { process: 0, f: "read", value: null };
  const end = error === undefined ? { type: "ok", value } : { type: "fail", error };
  const events = [
    { ...call, index: 0, time: 10, type: "invoke" },
    { ...call, index: 1, time: 11, ...end },
  ];
  const run = {
    history: new History(events as Op[]),
    trace: [{ time: 5, node: "tester", kind: "fault-start", detail: { fault } }],
    result: { reached: { point: reached }, phases: {} } as unknown as RunResult,
  };
  return featuresOf("register", run, [log]);
}

it.each<[Sketch, Sketch]>([
  [{}, { value: { found: [] } }],
  [{}, { error: "timeout" }],
  [{ error: "timeout" }, { error: "no leader" }],
  [{}, { fault: "pause" }],
  [{}, { reached: 500 }],
  [{}, { log: "lost the leader" }],
])("%j and %j differ in a feature", (a, b) => {
  expect(features(a)).not.toEqual(features(b));
});

it.each<[Sketch, Sketch]>([
  [{}, { value: { found: [2] } }],
  [{ error: "n1 is down" }, { error: "n2 is down" }],
  [{}, { reached: 6 }],
  [{}, { log: "took 17 ms" }],
])("%j and %j do not", (a, b) => {
  expect(features(a)).toEqual(features(b));
});
