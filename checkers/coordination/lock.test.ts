import { expect, it } from "vitest";
import { History } from "../../core/history/history.ts";
import { scopeOfVerdicts } from "../../core/runner/run-scope.ts";
import { lockChecker, TAKEN } from "./lock.ts";

it.each([
  [TAKEN, "valid"],
  ["no connection", "unknown"],
])("a single hold during which a rival fails with %j is %s", (error, validity) => {
  const events = [
    { process: 0, type: "invoke", f: "acquire", value: null },
    { process: 0, type: "ok", f: "acquire", value: { token: null, leaseMs: 5_000 } },
    { process: 1, type: "invoke", f: "acquire", value: null },
    { process: 1, type: "fail", f: "acquire", value: null, error },
    { process: 0, type: "invoke", f: "release", value: null },
    { process: 0, type: "ok", f: "release", value: null },
  ];
  const history = new History(
    events.map((event, index) => ({ ...event, index, time: index * 1e6, node: "n1" })),
  );
  expect(lockChecker({ clockDrift: 0.1 }).check(history).validity).toBe(validity);
});

it("has not checked mutual exclusion if most leases may have expired before their grants arrived", () => {
  const events = [5_000, 5_000, 1, 1, 1].flatMap((leaseMs, process) => [
    { process, type: "invoke", f: "acquire", value: null },
    { process, type: "ok", f: "acquire", value: { token: null, leaseMs } },
    { process, type: "invoke", f: "release", value: null },
    { process, type: "ok", f: "release", value: null },
  ]);
  const history = new History(events.map((event, index) => ({ ...event, index, time: index * 1e7 })));
  const { notCompared } = scopeOfVerdicts([lockChecker({ clockDrift: 0.1 }).check(history)]);
  expect(notCompared).toMatchObject([
    { what: "mutual exclusion", detail: expect.stringMatching(/^3 of 5/) },
    { what: "the full length of the lease" },
  ]);
});
