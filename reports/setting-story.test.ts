import { expect, it } from "vitest";
import type { ClusterEvent } from "../src/cluster.ts";
import { parseHistory } from "../src/history/notation.ts";
import { type Plan, parsePlan } from "../src/plan.ts";
import { tellSetting } from "./setting-story.ts";
import { event } from "./testdata/trace.ts";

it("explains once each function that is shown, as its workload means it", () => {
  const { client } = parseHistory("1s 0@n1 invoke read\n2s 1@n1 invoke read");
  const told = (workload: string) =>
    tellSetting({ plan: parsePlan({ workload }), trace: [] }, client, "").join(" ");
  expect(told("lease").match(/A read lists all keys/g)).toHaveLength(1);
  expect(told("lease")).not.toContain("keepalive");
  expect(told("register")).not.toContain("A read lists");
});

it("accounts for the tester's own entries, if the story counts entries and the log was seen", () => {
  const told = (story: string, ...trace: ClusterEvent[]) =>
    tellSetting({ plan: parsePlan({}), trace }, [], story).join(" ");
  const [written, load] = [event(1, "n1", "written"), event(2, "tester", "phase-load")];
  expect(told("Entry 7 was lost", written, load)).toMatch(/revokes a lease .*until 2\.000 s/);
  expect(told("Entry 7 was lost", written)).toContain("never got beyond");
  expect(told("A write was lost", written, load)).toBe("");
  expect(told("Entry 7 was lost", load)).toBe("");
});

it("names the settings of a simulated run that are not the default", () => {
  const told = (plan: Plan) => tellSetting({ plan, trace: [] }, [], "").join(" ");
  const plan = parsePlan({ disk: { syncMs: 100 }, raftkv: { preVote: false } });
  expect(told(plan)).toMatch(/default, an fsync takes about 100 ms and pre-vote is off\.$/);
  expect(told({ ...plan, place: "etcd" })).toBe("");
  expect(told(parsePlan({}))).toBe("");
});
