import { expect, it } from "vitest";
import { Budget } from "../../core/checker.ts";
import { History } from "../../core/history/history.ts";
import { parseHistory } from "../../core/history/notation.ts";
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
    { what: "the expiry of a lease" },
  ]);
});

const checkText = (text: string) => lockChecker({ clockDrift: 0 }).check(parseHistory(text), new Budget(0));

it.each([
  [200, "invalid"],
  [450, "valid"],
])("a late grant whose lease lasts until 400 ms, beside a grant at %i ms, is %s", (ms, validity) => {
  const grant = 'ok acquire {"token":null,"leaseMs":400}';
  const text = `0 invoke acquire\n${ms - 1}ms 1 invoke acquire\n${ms}ms 1 ${grant}\n500ms 0 ${grant}
    600ms 1 invoke release\n601ms 1 ok release\n700ms 2 invoke acquire\n701ms 2 ${grant}`;
  expect(checkText(text).validity).toBe(validity);
});

it("says that it has not checked the end of a lock without a lease, whose release has an unknown outcome", () => {
  const held = (process: number, outcome: string) =>
    `${process} invoke acquire\n${process} ok acquire {"token":null,"leaseMs":null}\n${process} invoke release\n${process} ${outcome}\n`;
  expect(checkText(held(0, "ok release") + held(1, "ok release")).notCompared).toBeUndefined();
  expect(checkText(held(0, "ok release") + held(1, "info release ! timeout"))).toMatchObject({
    validity: "valid",
    notCompared: [{ what: "whether the lock becomes free in the end" }],
  });
});

it.each([
  [1, "info release ! timeout", false],
  [9, "info release ! timeout", true],
  [9, undefined, false],
])(
  "after %i refusals that follow %s, mutual exclusion is unchecked: %s",
  (refusals, outcome, isUnchecked) => {
    const grant = 'ok acquire {"token":null,"leaseMs":null}';
    const text = `0 invoke acquire\n0 ${grant}\n0 invoke release\n0 ok release\n1 invoke acquire\n1 ${grant}
    ${outcome ? `1 invoke release\n1 ${outcome}` : ""}
    ${`2 invoke acquire\n2 fail acquire ! ${TAKEN}\n`.repeat(refusals)}`;
    const { notCompared } = scopeOfVerdicts([checkText(text)]);
    expect(notCompared.some(({ what }) => what === "mutual exclusion")).toBe(isUnchecked);
  },
);
