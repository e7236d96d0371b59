import { describe, expect, it } from "vitest";
import type { PlanInput } from "../../core/plan.ts";
import { defineSystem } from "../../systems/define.ts";
import { sweepSettings } from "../campaign/sweep/campaign.ts";
import { type PlanFlags, planInput } from "../flags/plan.ts";
import { projectOf } from "../project/config.ts";
import { resolve } from "./resolve.ts";

function projectWith(defaults: PlanInput) {
  const system = defineSystem({
    name: "own",
    defaults: { place: "simulated", ...defaults },
    ports: [8080],
    program: () => ({ command: ["node", "server.js"] }),
    clients: { set: () => ({ add: async () => {}, read: async () => [] }) },
  });
  return projectOf({ systems: [system] }, "config");
}

function planWith(defaults: PlanInput, flags: Partial<PlanFlags>) {
  const project = projectWith(defaults);
  return resolve(planInput(flags, { project, warn() {} }), project);
}

const faultSchedule = [{ at: 2, fault: "kill", duration: 0.5 }];
const script = [{ f: "add", value: 1 }, { fault: "pause" }];

describe("a system's defaults", () => {
  it.each<PlanInput>([
    { faultSchedule },
    { faultSchedule, faults: ["kill", "pause"] },
    { faultSchedule: [{ at: 1, fault: "power" }] },
    { faultSchedule: [] },
    { faultSchedule, swarm: true, seed: 7 },
    { script },
    { script, scriptTiming: "exact" },
    { faults: [], nodes: 2, concurrency: 3, rate: 4, duration: 5, timeout: 6, seed: 7, failFast: true },
    { faults: ["kill"], target: "n1", faultInterval: 3, faultDuration: 1, network: { loss: 0.1 } },
  ])("give the plan that the same options give: %j", (settings) => {
    expect(resolve({}, projectWith(settings))).toEqual(resolve(settings, projectWith({})));
  });

  it.each<[PlanInput, PlanInput]>([
    [{ faultSchedule }, { script }],
    [{ script }, { faultSchedule }],
  ])("with %j yield to the options %j", (defaults, options) => {
    expect(resolve(options, projectWith(defaults))).toEqual(resolve(options, projectWith({})));
  });

  it("have a schedule that flags can change", () => {
    expect(planWith({ faultSchedule }, { set: ["faultSchedule.0.at=1s"] }).faultSchedule).toMatchObject([
      { at: 1, fault: "kill" },
    ]);
    expect(planWith({ faultSchedule }, { faults: "pause" }).faultSchedule).toMatchObject([
      { optional: true },
    ]);
  });

  it("can switch a sweep's swarm testing off", () => {
    expect(sweepSettings({}, {}, projectWith({ swarm: false })).input.swarm).toBe(false);
  });
});
