import { expect, it } from "vitest";
import { Budget } from "../../core/checker.ts";
import { parseHistory } from "../../core/history/notation.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { availability } from "./availability.ts";

const history = parseHistory(`
  0s nemesis invoke start-pause {}
  0s nemesis ok     start-pause {"nodes":["n1"]}
  1s 0 invoke read
  2s 0 fail   read ! DEADLINE_EXCEEDED: no answer
  3s 0 invoke read
  4s nemesis invoke heal-pause
  4s nemesis ok     heal-pause {}
  5s 0 ok     read 1
  7s 0 invoke read
  8s 0 fail   read ! UNAVAILABLE: no leader
  9s 0 invoke read
  9s 0 fail   read ! FAILED_PRECONDITION: there is none
  10s nemesis invoke heal-all
  10s nemesis ok     heal-all {}
  20s 0 invoke read
  40s 0 ok     read 1
`);
const verdictOf = (outage?: number, recovery?: number) => {
  const nanos = (bound: number | undefined) => (bound === undefined ? undefined : bound * SECOND);
  return availability({ outage: nanos(outage), recovery: nanos(recovery) }).check(history, new Budget(1));
};

it.each([
  [4, 3, []],
  [3.9, 3, ["long outage"]],
  [4, 2.9, ["slow recovery"]],
  [undefined, undefined, []],
])("with an outage of %s s and a recovery of %s s allowed finds %j", (outage, recovery, names) => {
  const { anomalies, validity } = verdictOf(outage, recovery);
  expect(anomalies.map(({ name }) => name)).toEqual(names);
  expect(validity).toBe(names.length === 0 ? "valid" : "invalid");
});

it("says how much was served, and a refusal that answers is service", () => {
  expect(verdictOf(10).evidence).toMatchObject({
    served: 2,
    longestOutageMs: 4_000,
    slowestRecoveryMs: 3_000,
  });
});
