import { expect, it } from "vitest";
import { builtins } from "../../registry.ts";
import { Tuning, tuneSettings } from "./campaign.ts";
import { candidatesOf } from "./study.ts";

/** Absorbs a journal of `runs` runs, each of which took a second and lost no lease. */
function concluded(choices, runs: number) {
  const fields = { settings: { only: {} }, metrics: ["leases-lost"], limits: { "leases-lost": 0 } };
  const settings = tuneSettings({ name: "s", question: "?", ...fields }, choices, builtins);
  const tuning = new Tuning(
    settings,
    candidatesOf(settings.study, () => {}),
  );
  const samples = { "leases-lost": { value: 0, exposure: 0.01 } };
  for (let trial = 0; trial < runs; trial++)
    tuning.absorb({
      trial,
      seconds: trial + 1,
      result: { seed: trial, validity: "valid", summary: "", samples },
    });
  return tuning.conclude({ seconds: runs });
}

it("looks for an unseen event for about a minute, and says how rare an event it could have missed", async () => {
  const { rated, answer, scope } = await concluded({}, 200);
  expect(rated[0].readings.length).toBeGreaterThanOrEqual(60);
  expect(rated[0].readings.length).toBeLessThan(90);
  expect(answer).toMatch(/which only rules out more than [\d.]+ an hour/);
  expect(scope.notTried).toEqual([]);
});

it("looks for as long as a given budget allows", async () => {
  expect((await concluded({ budget: 600 }, 200)).rated[0].readings).toHaveLength(200);
});
