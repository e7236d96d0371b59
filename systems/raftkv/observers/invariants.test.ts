import { expect, it } from "vitest";
import type { Hashed } from "../node/observer.ts";
import { MemoryStorage } from "../raft/memory-storage.ts";
import type { Configuration, MemberId, RaftCore } from "../raft/message.ts";
import type { SiteWatch } from "./coverage.ts";
import type { GroundTruth } from "./ground-truth.ts";
import { InvariantWatch } from "./invariants.ts";

const of = (...voters: MemberId[]): Configuration => ({
  voters,
  votersOutgoing: [],
  learners: [],
  learnersNext: [],
  autoLeave: false,
});

const stateOf = (leases: number, users: number) => ({
  hash: () => leases + users,
  digests: () => ({ keys: 1, leases, alarms: 1, users }),
  auth: { enabled: false } as Hashed["auth"],
  revision: 1,
});

function watched() {
  const sites = { started() {}, configurationApplied() {} } as unknown as SiteWatch;
  const watch = new InvariantWatch(1, () => 7, sites, {} as GroundTruth);
  const member = (id: MemberId, node: string) => {
    const observer = watch.observer(id, node);
    const core = { term: 1, configuration: of(1) } as unknown as RaftCore;
    const hard = { term: 1, vote: 0, commit: 0 };
    const state = stateOf(0, 0);
    observer.started({
      core,
      storage: new MemoryStorage(of(1)),
      hard,
      applied: 0,
      state,
    });
    return observer;
  };
  return { watch, member };
}

it("names members by their nodes, and tells apart those that were on the same", () => {
  const { watch, member } = watched();
  const first = member(1, "n1");
  member(3, "n3");
  const again = member(6, "n3");
  first.configurationApplied(5, of(1, 3));
  again.configurationApplied(5, of(1, 6));
  expect(watch.verdict()).toMatchObject({
    reason:
      "equal-configuration: n3 (member 6) has configuration {n1 n3 (member 6)} at index 5, n1 had {n1 n3 (member 3)} there",
    evidence: { time: 7, node: "n3" },
  });
});

it("says in which parts the states of two members differ", () => {
  const { watch, member } = watched();
  member(1, "n1").restored(0, stateOf(0, 0));
  member(2, "n2").restored(0, stateOf(3, 0));
  member(3, "n3").restored(0, stateOf(0, 4));
  expect(watch.verdict().anomalies[0]?.facts).toMatchObject({ node: "n2", parts: ["leases"] });
});
