import { expect, it } from "vitest";
import { SECOND } from "../../core/runtime/runtime.ts";
import { withStudyLoad } from "../campaign/tune/load/settings.ts";
import { builtins } from "../registry.ts";
import { runInMemory } from "../run/stored-run.ts";
import { Measured } from "./measured.ts";
import { ownOutageOf } from "./shared-outages.ts";

/** The outages of the leader's kill, and of another kill that comes before the election. */
async function outagesOf(nodes, second = 1.6) {
  const faultSchedule = [
    { at: 1, fault: "kill", target: "leader", duration: 5 },
    { at: second, fault: "kill", target: "follower", duration: 4.4 },
  ];
  const plan = { workload: "set", nodes, rate: 20, duration: 7, seed: 1, faultSchedule };
  const measured = new Measured(await runInMemory(withStudyLoad(plan, ["outage"], builtins), builtins));
  return measured.faults.map((fault) => ownOutageOf(measured, fault).length / SECOND);
}

it("an outage under two kills belongs to the kill that took the majority away", async () => {
  const [first, second] = await outagesOf(3);
  expect(first).toBeCloseTo(0.6, 0);
  expect(second).toBeGreaterThan(4.4);
});

it("an outage under two kills belongs to the first kill if a majority remains, and its rest to the second", async () => {
  const [first, second] = await outagesOf(5);
  expect(first).toBeGreaterThan(0.6);
  expect(second).toBeGreaterThan(0);
  expect(first - second).toBeCloseTo(0.6, 0);
});

it("an outage under two simultaneous kills belongs to both", async () => {
  const [first, second] = await outagesOf(5, 1);
  expect(first).toBeGreaterThan(0.6);
  expect(second).toBe(first);
});

it.each([
  ["n3", {}],
  ["n2", { outage: { value: 0 }, "longest-outage": { value: 0 } }],
])("if only n3 is asked after a pause of %s, the outages are %j", async (target, samples) => {
  const load = { workload: "set", workloadOptions: { reads: 0 }, rate: 1, arrivalProcess: "steady" };
  const plan = {
    ...load,
    nodes: 3,
    duration: 6,
    seed: 1,
    faultSchedule: [{ at: 4.5, fault: "pause", target }],
  };
  const measured = new Measured(await runInMemory(plan, builtins), { skipsHarmlessFaults: true });
  const found = measured.samples(["outage", "longest-outage"]);
  expect(found).toMatchObject(samples);
  expect(Object.keys(found)).toEqual(Object.keys(samples));
});
