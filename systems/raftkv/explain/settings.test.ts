import { expect, it } from "vitest";
import type { ClusterEvent } from "../../../core/cluster.ts";
import { parseHistory } from "../../../core/history/notation.ts";
import type { Plan } from "../../../core/plan.ts";
import { event } from "../../../reports/testdata/trace.ts";
import { parsePlan } from "../../plan.ts";
import type { LogEntry } from "./logs.ts";
import { tellSetting } from "./settings.ts";

const history = parseHistory("");

it("explains once each function that is shown, as its workload means it", () => {
  const { client } = parseHistory("1s 0@n1 invoke read\n2s 1@n1 invoke read");
  const told = (workload: string) =>
    tellSetting({ plan: parsePlan({ workload }), trace: [], history }, client, []).join(" ");
  expect(told("lease").match(/A read lists all keys/g)).toHaveLength(1);
  expect(told("lease")).not.toContain("keepalive");
  expect(told("register")).not.toContain("A read lists");
});

it("accounts for the tester's own entries, if one is shown that is of no known operation", () => {
  const told = (request: LogEntry["request"], ...trace: ClusterEvent[]) =>
    tellSetting({ plan: parsePlan({}), trace, history }, [], [{ request }]).join(" ");
  const load = event(2, "tester", "phase-load");
  expect(told(undefined, load)).toMatch(/revokes a lease .*until 2\.000 s/);
  expect(told(undefined)).toContain("never got beyond");
  expect(told({ process: 0, asked: 3e9 }, load)).toBe("");
});

it("says that a cut only holds messages back, unless they are datagrams", () => {
  const told = (peerTransport: "stream" | "datagram") => {
    const plan = parsePlan({ raftkv: { peerTransport } });
    return tellSetting({ plan, trace: [event(1, "n1", "fault-cut")], history }, [], []).join(" ");
  };
  expect(told("stream")).toContain("may arrive when it is healed");
  expect(told("datagram")).not.toContain("healed");
});

it("names the settings of a simulated run that are not the default", () => {
  const told = (plan: Plan) => tellSetting({ plan, trace: [], history }, [], []).join(" ");
  const plan = parsePlan({ disk: { syncMs: 100 }, raftkv: { preVote: false } });
  expect(told(plan)).toMatch(/default, an fsync takes about 100 ms and pre-vote is off\.$/);
  expect(told({ ...plan, place: "etcd" })).toBe("");
  expect(told(parsePlan({}))).toBe("");
});
