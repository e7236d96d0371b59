/** A system's options are the plan's field of its name, so each new field takes a name away from users' systems. */
import { expect, it } from "vitest";
import { PlanFields } from "../../core/plan.ts";

const RELEASED = `addons availability branches budget bug client concurrency disk docker duration faults
  future modules network nodes place processor rate regions retry script seed services ssh
  swarm system target timeout upgrade version workload`;

it("no new field of plans is a plain word", () => {
  const words = Object.keys(PlanFields.shape).filter((name) => name === name.toLowerCase());
  expect(words.sort()).toEqual(RELEASED.split(/\s+/));
});
