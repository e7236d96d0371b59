import { expect, it } from "vitest";
import type { PlanInput } from "../../../../core/plan.ts";
import { whyBeyondLimits } from "../../../../core/script/limits.ts";
import { builtins } from "../../../registry.ts";
import { runInMemory } from "../../../run/stored-run.ts";
import { observe } from "../../observation/observation.ts";
import { type Space, spaceOf } from "../../space/space.ts";
import { Draft } from "../draft.ts";
import { Hunter } from "../hunter.ts";
import { summarize } from "../summary.ts";
import type { HuntTask } from "../trial.ts";

/** The hunt chooses plans as on a real backend, and the simulator plays them. */
function asIfReal(input: PlanInput = {}): Space {
  return { ...spaceOf({ faults: ["partition", "kill", "clock"], ...input }, builtins), deterministic: false };
}

const space = asIfReal();
const take = (hunter: Hunter, length: number): HuntTask[] => Array.from({ length }, () => hunter.next());
const labelOf = ({ draft }: HuntTask): string => `${draft.workload} ${draft.aim?.kind}`;
const tasks = take(new Hunter(space, 1), 45);
const first = tasks[0] as HuntTask;
const play = async (bug: string) => observe("register", await runInMemory({ ...first.plan, bug }, builtins));
const [passed, failed] = [await play(""), await play("follower-reads-locally")];

it("begins with scripts, watches, leases and registers, and soon visits every workload", () => {
  expect(tasks.slice(0, 5).map(labelOf)).toEqual([
    "register scripts",
    "watch dense",
    "lease dense",
    "register dense",
    "replica brief",
  ]);
  expect(new Set(tasks.map(({ plan }) => plan.workload)).size).toBe(space.workloads.length);
  expect([passed.validity, failed.validity]).toEqual(["valid", "invalid"]);
});

it("goes on after its journal, with outages that outlast the measured failover", () => {
  const hunter = new Hunter(asIfReal({ raftkv: first.plan.raftkv }), 1);
  hunter.absorb(first, { ...passed, failoverSeconds: 9 });
  const next = hunter.next();
  expect(labelOf(next)).toBe("watch dense");
  expect(next.plan.faultSchedule?.[0]?.duration).toBeGreaterThan(9);
});

it("repeats the plans of stored drafts", () => {
  const some = tasks.slice(0, 12);
  const failing = some.map(({ draft }) => Draft.parse(JSON.parse(JSON.stringify(draft))));
  const again = take(new Hunter(space, 2, { failing }), some.length);
  expect(again.map(({ plan }) => plan)).toEqual(some.map(({ plan }) => plan));
});

it("keeps what the user has set", () => {
  const limits = {
    workload: "register",
    faults: ["kill"],
    target: "followers",
    maxFaultDuration: 0.4,
    nodes: 5,
  };
  for (const { plan } of take(new Hunter(asIfReal(limits), 1), 4)) {
    expect(plan).toMatchObject(limits);
    expect(whyBeyondLimits(plan.script ?? plan.faultSchedule ?? [], limits)).toBeUndefined();
  }
  const { plan } = new Hunter(asIfReal({ workload: "register", faultInterval: 7 }), 1).next();
  expect(plan.script).toBeDefined();
});

it("keeps a violation that a fresh cluster does not repeat", () => {
  const hunter = new Hunter(space, 1);
  const signature = failed.violations[0]?.signature as string;
  hunter.absorb(first, failed);
  hunter.absorb({ ...first, confirms: [signature] }, passed);
  expect(summarize(hunter)).toMatchObject({
    validity: "invalid",
    reruns: [{ signature, outcome: "not repeated" }],
  });
});
