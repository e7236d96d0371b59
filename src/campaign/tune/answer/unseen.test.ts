import { expect, it } from "vitest";
import { conclude } from "../conclusion.ts";
import { summaryOfTuning } from "../output.ts";
import { isSettled } from "../race.ts";
import { race } from "../testing/synthetic.ts";

/** The first configuration has events in every other run, and the second has none. A run lasts 36 s. */
function raced(metric, limit, fields = {}) {
  const draw = (i, _, seed) => ({ [metric]: i === 0 ? 100 * (seed % 2) : 0, outage: 1 + i });
  return race(2, draw, { goal: undefined, metrics: [metric], limits: { [metric]: limit }, ...fields });
}

it.each(["false-elections", "leader-changes"])("a stricter limit on %s never looks better kept", (metric) => {
  const [strict, ...looser] = [0, 0.001, 1, 8].map((limit) => conclude(...raced(metric, limit)).rated[1]);
  expect(strict.keepsLimits).toBeUndefined();
  expect(looser.at(-1).keepsLimits).toBe(true);
  for (const { readings } of looser) expect(strict.readings.length).toBeGreaterThanOrEqual(readings.length);
});

it.each([
  [0.005, undefined],
  [0.5, true],
])("forty runs without a change of leader prove a limit of %d: %s", (limit, isKept) => {
  expect(conclude(...raced("leader-changes", limit, { seeds: 40 })).rated[1].keepsLimits).toBe(isKept);
});

it.each([
  [
    "false-elections",
    {},
    "With c1, the runs showed no false elections in 360 s, which only rules out more than 36.9 an hour; c0 breaks a limit",
  ],
  [
    "leader-changes",
    {},
    "no leader changes in 10 runs, which only rules out that over 30.8% of all runs have any",
  ],
  [
    "false-elections",
    { goal: "outage" },
    "; the runs showed no false elections in 360 s, which only rules out",
  ],
])("the headline says what a limit of 0 on %s rests on, with %j", (metric, fields, words) => {
  const { headline, exitCode } = summaryOfTuning(conclude(...raced(metric, 0, { seeds: 10, ...fields })));
  expect(headline).toContain(words);
  expect(exitCode).toBe(0);
});

it("a study that only looks for unseen events has its answer, wherever the budget ends", () => {
  expect(isSettled(...raced("false-elections", 0))).toBe(true);
  expect(isSettled(...raced("false-elections", 1))).toBe(false);
});

const keeps = (metric, seeds, draw) => {
  const fields = { goal: undefined, metrics: [metric], limits: { [metric]: 0.5 }, seeds };
  const raced = race(2, (i, _, seed) => ({ [metric]: i === 0 ? 1 + seed : draw(seed) }), fields);
  return conclude(...raced).rated[1].keepsLimits;
};

it.each(["longest-outage", "lease-overstay", "mean-outage", "recovery", "unserved", "leader-changes"])(
  "a few runs without an event prove no limit on %s",
  (metric) => {
    const nothing = (seeds) => keeps(metric, seeds, () => 0);
    expect([3, 8, 35, 36].map(nothing)).toEqual([undefined, undefined, undefined, true]);
  },
);

it("bounds a maximum neither by one event nor by a few equal events", () => {
  expect(keeps("longest-outage", 8, (seed) => (seed === 3 ? 0.2 : 0))).toBeUndefined();
  expect([3, 8].map((seeds) => keeps("longest-outage", seeds, () => 0.2))).toEqual([undefined, true]);
});
