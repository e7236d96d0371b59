import { expect, it } from "vitest";
import type { PlanInput } from "../../../core/plan.ts";
import { seededRandom } from "../../../core/runtime/random.ts";
import { secondsOfFault } from "../../../core/script/limits.ts";
import type { Step } from "../../../core/script/steps.ts";
import { builtins } from "../../registry.ts";
import { resolve } from "../../run/resolve.ts";
import { spaceOf } from "../space/space.ts";
import { variedScripts } from "./varied-scripts.ts";

const script = [
  { f: "write", value: 1 },
  { fault: "partition", target: "leader", duration: 2 },
  { f: "read", expect: 1 },
];

function variations(limits: PlanInput): Step[][] {
  const given = { workload: "register", nodes: 3 };
  const { faults = ["partition", "kill"], ...rest } = limits;
  const plan = resolve({ ...given, ...rest, script }, builtins);
  const [space, random] = [spaceOf({ ...given, ...rest, faults }, builtins), seededRandom(1)];
  const varied = variedScripts(plan, space, new Set(), random);
  const all = Array.from({ length: 30 }, () => varied.next().value);
  return all.flatMap((each) => (each ? [each.script as Step[]] : []));
}

it("hits other victims and adds faults, but expects no result and repeats no value", () => {
  const all = variations({});
  for (const target of ["follower", "all", "leader,n3"])
    expect(all.map(([, fault]) => fault)).toContainEqual({ ...script[1], target });
  expect(all.some((steps) => steps.filter(({ fault }) => fault).length > 1)).toBe(true);
  expect(new Set(all.flat().flatMap(({ f }) => f ?? []))).toEqual(new Set(["write", "read"]));
  expect(all.flat().filter((step) => "expect" in step || "value" in step)).toEqual([]);
});

it("keeps the user's limits", () => {
  const all = variations({ maxFaultDuration: 2 });
  const lengths = all.flatMap((steps) =>
    steps.flatMap(({ fault }, i) => (fault ? secondsOfFault(steps, i) : [])),
  );
  expect(Math.max(...lengths)).toBe(2);
});

it.each<PlanInput>([{ faults: ["kill"] }, { availability: { outage: 5 } }])(
  "varies nothing with %j",
  (limits) => {
    expect(variations(limits)).toEqual([]);
  },
);
