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

it("begins with scripts of the named faults, one key, watches, leases and registers, and soon visits every workload", () => {
  expect(tasks.slice(0, 6).map(labelOf)).toEqual([
    "register scripts",
    "register busy",
    "watch dense",
    "lease dense",
    "register dense",
    "replica brief",
  ]);
  expect(new Set(tasks.map(({ plan }) => plan.workload)).size).toBe(space.workloads.length);
  expect([passed.validity, failed.validity]).toEqual(["valid", "invalid"]);
});

it("begins with one busy key and a slow link if no faults are named", async () => {
  const [busy, , , , dense] = take(new Hunter(asIfReal({ faults: undefined }), 1), 5);
  expect(busy.plan).toMatchObject({ nodes: 3, faults: ["delay"], workloadOptions: { keys: 1 } });
  const { result } = await runInMemory({ ...busy.plan, bug: "read-joins-question" }, builtins);
  expect(result.validity).toBe("invalid");
  // The first outage measures the failover.
  const outage = dense.plan.faultSchedule.find(({ target }) => target === "leader");
  const link = dense.plan.faultSchedule.find(({ fault }) => fault === "delay");
  expect(link).toMatchObject({ at: expect.closeTo(outage.at + outage.duration), target: "follower" });
  expect((await runInMemory(dense.plan, builtins)).result.validity).toBe("valid");
});

it("goes on after its journal, with outages that outlast the measured failover", () => {
  const hunter = new Hunter(asIfReal({ raftkv: first.plan.raftkv }), 1);
  hunter.absorb(first, { ...passed, failoverSeconds: 9 });
  const [, next] = take(hunter, 2);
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
  for (const { plan, draft } of take(new Hunter(asIfReal(limits), 1), 5)) {
    expect(plan).toMatchObject(draft.aim?.kind === "busy" ? { ...limits, faults: [] } : limits);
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
