import { expect, it } from "vitest";
import { plain } from "../../output/table.ts";
import { conclude } from "../conclusion.ts";
import { summaryOfTuning } from "../output.ts";
import { race } from "../testing/synthetic.ts";

/** The first configuration has events in every other run, and the second has none. */
async function concluded(metric, limit, fields = {}) {
  const draw = (i, _, seed) => ({ [metric]: i === 0 ? 100 * (seed % 2) : 0, outage: 1 + i });
  const study = { goal: undefined, metrics: [metric], limits: { [metric]: limit }, ...fields };
  return conclude(...(await race(2, draw, study)));
}

it.each([
  ["false-elections", 0, {}, "no false elections"],
  ["leader-changes", 1, {}, "no leader changes"],
  ["false-elections", 0, { goal: "outage" }, "no false elections"],
])("says what a limit on %s of %d rests on, with %j", async (metric, limit, fields, words) => {
  const conclusion = await concluded(metric, limit, fields);
  const { facts, exitCode } = summaryOfTuning(conclusion);
  expect(conclusion.rated.map(({ keepsLimits }) => keepsLimits)).toEqual([false, true]);
  expect(plain(facts)).toMatch(
    new RegExp(`With c1, \\d+ runs showed ${words}, which does not prove.*can miss`),
  );
  expect(exitCode).toBe(0);
});

it("rates a configuration without events as none seen, beside its limit", async () => {
  const { sections } = summaryOfTuning(await concluded("false-elections", 0));
  expect(sections[0].rows[1].map(plain).slice(0, 3)).toEqual(["c1", "none seen", "0/h (limit 0/h)"]);
});

it.each(["longest-outage", "lease-overstay", "mean-outage", "recovery", "unserved", "leader-changes"])(
  "three runs without an event prove no limit on %s",
  async (metric) => {
    expect((await concluded(metric, 0.5, { seeds: 3 })).rated[1].keepsLimits).toBeUndefined();
  },
);
