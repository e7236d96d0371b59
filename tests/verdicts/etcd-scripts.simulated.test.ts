/** Written scripts for the mistakes of Go services on etcd, and what their accounts show. */

import { expect, it } from "vitest";
import type { PlanInput } from "../../core/plan.ts";
import { builtins } from "../../src/registry.ts";
import { runInMemory } from "../../src/run/stored-run.ts";
import { type Case, projectsOf, testCases } from "./testing/cases.ts";
import { END_STATES } from "./testing/end-states.ts";

const open = projectsOf("etcd-services");
const run = (plan: string): string => `run --plan ${plan}.yaml --shrink-budget 0`;
const fixed = (plan: string, ...prints: string[]): Case => ({
  args: `${run(plan)} --set fixed=true`,
  code: 0,
  prints,
});
const NO_MEMBER = { code: 1, anomaly: "the instance is a member: wrong final state" };

testCases(open, {
  compaction: { args: run("compaction"), code: 1, anomaly: "the copy is complete: wrong final state" },
  "compaction-fixed": fixed("compaction"),
  "own-log": {
    args: "run --plan own-log.yaml",
    ...NO_MEMBER,
    prints: [/logs: membership has ended.*\n?.*expired; members\/api-1/],
  },
  ...END_STATES,
  "a driver keeps using a silent member": {
    args: run("silent-member"),
    code: 1,
    anomaly: "minority: no failover",
    prints: [/No failover.*20 s/],
  },
  "a driver with pings drops it": fixed("silent-member", "service by a majority"),
});

it("a watch stays on a member without a leader, unless it requires one", async () => {
  const project = open();
  const members = ["store-1", "store-2", "store-3"];
  // Which member has a watch depends on the program's build.
  for (const member of members) {
    const shape = `${member}|${members.filter((other) => other !== member)}`;
    project.write(
      "aimed.yaml",
      project.read("cut-off-member.yaml").replace("store-1|store-2,store-3", shape),
    );
    if ((await project.run({ args: run("aimed") })).code !== 0) break;
  }
  await project.check({
    args: run("aimed"),
    code: 1,
    anomaly: "minority: no catch-up",
    prints: [/No catch-up.*20 s/],
  });
  await project.check(fixed("aimed", "service by a majority"));
});

it("shows the effects of both leaders right after the end of the lease", async () => {
  const { out } = await open().check({
    args: run("two-leaders"),
    code: 1,
    anomaly: "one-leader: overlapping terms",
  });
  const [steps = ""] = /lease.* of api-1 expires(.*\n){4}/.exec(out) ?? [];
  expect(steps.match(/api-\d(?= +POST)/g), out).toEqual(["api-2", "api-1"]);
});

it("a call for the leader is sent in time while the old leader hangs", async () => {
  const script = [
    { f: "write" },
    { fault: "disk-slow", target: "leader", value: { latencyMs: 12_000 }, as: "old", duration: 11 },
    { f: "write", on: "old" },
    { f: "write", on: "leader" },
  ];
  const plan = { system: "etcd", place: "simulated", nodes: 3, timeout: 5, seed: 1, script };
  const { result } = await runInMemory(plan as PlanInput, builtins);
  expect([result.validity, result.missedSteps], result.summary).toEqual(["valid", undefined]);
});
