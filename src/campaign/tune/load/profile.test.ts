import { expect, it } from "vitest";
import { SECOND } from "../../../../core/runtime/runtime.ts";
import { curvesOf } from "./profile.ts";

/** The system is down from 1 s until `back`. The load lasts for 4 s, or until the system is back. */
function servedWith(back: number) {
  const requests = Array.from({ length: 20 * Math.max(4, back) + 1 }, (_, i) => {
    const due = i / 20;
    return { outcome: "served", due, end: due < 1 ? due : Math.max(due, back) };
  });
  const plan = { duration: 4, rate: 20, faultSchedule: [] };
  return curvesOf({ requests, faults: [{ from: SECOND }] }, plan).servedAroundFault;
}

it.each([2, 4, 5, 9, 30])("plots the requests served until an outage has ended at %d s", (back) => {
  const [seconds, served] = servedWith(back).at(-1);
  expect(seconds).toBeGreaterThan(back - 1.1);
  expect(served).toBeGreaterThanOrEqual(19);
});

it.each([7, 15, 50])("plots a steady load as a level line in a run of %d s", (duration) => {
  const requests = Array.from({ length: 20 * duration }, (_, i) => ({
    outcome: "served",
    due: i / 20,
    end: i / 20 + 0.01,
  }));
  const plan = { duration, rate: 20, faultSchedule: [] };
  const { servedAroundFault } = curvesOf({ requests, faults: [{ from: SECOND }] }, plan);
  expect(new Set(servedAroundFault.map(([, served]) => Math.round(served)))).toEqual(new Set([20]));
});
