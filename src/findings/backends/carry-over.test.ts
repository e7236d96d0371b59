import { expect, it } from "vitest";
import { UsageError } from "../../../core/usage-error.ts";
import { parsePlan } from "../../../systems/plan.ts";
import { carryOver } from "./carry-over.ts";

const whole = parsePlan({ faults: ["kill", "power"], nodes: 5 });
const short = parsePlan({
  faults: ["kill"],
  nodes: 3,
  script: [{ at: 0, thread: 0, f: "read", value: null }],
});

async function carried(fails, refuses = (_plan) => false) {
  const plans = [];
  const presence = await carryOver({ plan: short, failed: 8, runs: 8 }, short, whole, {
    limit: () => (plans.length >= 6 ? "the limit is reached" : undefined),
    async run(plan) {
      if (refuses(plan)) throw new UsageError("this backend lacks a fault");
      plans.push(plan);
    },
    shows: (_, plan) => fails(plan),
  });
  return { ...presence, plans };
}

it("tries the script first, and then only the script's faults under load", async () => {
  expect(await carried(() => true)).toMatchObject({ state: "there", isUnderLoad: false, plans: [short] });
  const { state, isUnderLoad, plans } = await carried(({ nodes }) => nodes === 5);
  expect([state, isUnderLoad, plans.length]).toEqual(["there", true, 3]);
  expect(plans[2].faults).toEqual(["kill"]);
  expect(plans[2].scriptSteps[0]).toEqual({ load: true });
});

it("never calls the bug gone, and leaves the runs of a refused plan to the others", async () => {
  const { state, plans } = await carried(
    () => false,
    ({ nodes }) => nodes === 5,
  );
  expect([state, new Set(plans.map(({ seed }) => seed)).size, plans.length]).toEqual(["unknown", 3, 6]);
  const refused = await carried(
    () => true,
    () => true,
  );
  expect(refused).toMatchObject({ state: "unknown", why: expect.stringMatching(/lacks a fault/) });
});
