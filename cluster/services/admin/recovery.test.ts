import { expect, it } from "vitest";
import { PlanFields } from "../../../core/plan.ts";
import { seededRandom } from "../../../core/runtime/random.ts";
import { Caretaker } from "./recovery.ts";

function coreOf(place: string, list: () => Promise<object>) {
  const nodes = {
    names: ["n1", "n2", "n3"],
    services: [],
    ends: [],
    plan: PlanFields.parse({ system: "s", place }),
    system: {},
    runtime: { random: seededRandom(1) },
    get: (node: string) => ({ learning: node === "n3", disk: {} }),
    now: () => 0,
    sleep: () => new Promise(setImmediate),
  };
  return new Caretaker(nodes, { can: { members: { list } } }).chooseCore();
}

it("chooses the core among the voters that the cluster lists", async () => {
  expect(await coreOf("docker", async () => ({ voters: ["n2", "n3"] }))).toEqual(["n2", "n3"]);
});

it("does not wait in real time for a list that needs a leader", async () => {
  const late = () =>
    new Promise<object>((resolve) => setImmediate(() => setImmediate(resolve, { voters: ["n3"] })));
  expect(await coreOf("docker", late)).toEqual(["n1", "n2"]);
  expect(await coreOf("simulated", late)).toEqual(["n3"]);
});
