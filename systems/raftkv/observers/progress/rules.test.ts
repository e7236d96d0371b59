/** The stalls that no planted bug causes, each shown on a node that stands still in one state. */
import { expect, it } from "vitest";
import { parsePlan } from "../../../plan.ts";
import { ErrTimeout, ErrTooManyRequests } from "../../kv/errors.ts";
import { boundsOf } from "./bounds.ts";
import { ElectionRules } from "./elections.ts";
import { ReadRules } from "./reads.ts";
import { ReplicationRules } from "./replication.ts";
import { RequestRules } from "./requests.ts";
import type { Context, Subject } from "./subject.ts";

const plan = parsePlan({});
const bounds = boundsOf(plan, plan.raftkv);

/** The only voter, which leads and has committed entry 5, unless `node` and `raft` say otherwise. */
function fixture(node = {}, raft = {}) {
  const stalls = new Set<string>();
  const clock = { time: 0 };
  const context = {
    options: plan.raftkv,
    bounds,
    calm: { since: 0, now: () => clock.time, group: () => ["n1"] },
    alarms: {},
    nameOf: String,
    report: (stall: string) => stalls.add(stall),
  } as unknown as Context;
  const subject = {
    name: "n1",
    ticks: 0,
    steadySince: 1,
    node: {
      member: 1,
      applied: 5,
      members: () => [{ id: 1, node: "n1" }],
      log: { lastIndex: 5, term: () => 2 },
      raft: {
        role: "leader",
        leader: 1,
        term: 2,
        commit: 5,
        configuration: { voters: [1], votersOutgoing: [] },
        status: () => ({ lastIndex: 5, progress: [{ state: "replicate", match: 5 }] }),
        ...raft,
      },
      ...node,
    },
  } as unknown as Subject;
  return { stalls, clock, context, subject };
}

function sampledAfter(time: number, node = {}, raft = {}): string[] {
  const { stalls, clock, context, subject } = fixture(node, raft);
  const rules = new ReplicationRules(context, subject);
  for (const now of [bounds.reconnect, bounds.reconnect + time]) {
    clock.time = now;
    rules.sample([subject]);
  }
  return [...stalls];
}

it("finds a quorum that elects no leader", () => {
  const follower = { role: "follower", leader: 0 };
  expect(sampledAfter(bounds.leader + 1, {}, follower)).toEqual(["no leader"]);
  expect(sampledAfter(bounds.leader, {}, follower)).toEqual([]);
  expect(sampledAfter(bounds.leader + 1, {}, { ...follower, configuration: { voters: [1, 2] } })).toEqual([]);
});

it("finds a committed entry that is not applied", () => {
  expect(sampledAfter(bounds.replication + 1, { applied: 4 })).toEqual(["stalled apply"]);
  expect(sampledAfter(bounds.replication, { applied: 4 })).toEqual([]);
  expect(sampledAfter(bounds.replication + 1)).toEqual([]);
});

it("finds an idle leader that says it is busy", () => {
  const refused = (error: object, node = {}) => {
    const { stalls, clock, context, subject } = fixture(node);
    const rules = new RequestRules(context, subject);
    clock.time = 2;
    const pending = rules.arrived({ kind: "request", id: 1, request: { kind: "put", key: "k", value: "" } });
    rules.answered(pending, { kind: "error", id: 1, error } as never);
    return [...stalls];
  };
  expect(refused(ErrTooManyRequests)).toEqual(["needless refusal"]);
  expect(refused(ErrTooManyRequests, { applied: 4 })).toEqual([]);
  expect(refused(ErrTimeout)).toEqual([]);
});

it("finds a node that sheds load without any", () => {
  const shed = (node = {}) => {
    const { stalls, context, subject } = fixture(node);
    new RequestRules(context, subject).shed("too-much-uncommitted");
    return [...stalls];
  };
  expect(shed()).toEqual(["needless refusal"]);
  expect(shed({ applied: 4 })).toEqual([]);
});

it("finds a leader that skips a request for a read index", () => {
  const respondingTo = (...contexts: number[]) => {
    const { stalls, context, subject } = fixture();
    const rules = new ReadRules(context, subject);
    for (const context of [1, 2]) rules.received({ type: "read-index", from: 2, to: 1, term: 0, context });
    for (const context of contexts)
      rules.sent({ type: "read-index-response", from: 1, to: 2, term: 2, context, index: 5 });
    return [...stalls];
  };
  expect(respondingTo(1, 2)).toEqual([]);
  expect(respondingTo(2)).toEqual(["unanswered request"]);
});

it("finds a member that runs on after its removal", () => {
  const after = (ticks: number, node = {}) => {
    const { stalls, context, subject } = fixture(node);
    const rules = new ElectionRules(context, subject);
    rules.event({ time: 0, node: "n1", kind: "config-applied", detail: {} });
    Object.assign(subject, { ticks });
    rules.tick();
    return [...stalls];
  };
  const allowed = 2 * plan.raftkv.electionTicks + 1;
  expect(after(allowed + 1, { members: () => [] })).toEqual(["removed member stays"]);
  expect(after(allowed, { members: () => [] })).toEqual([]);
  expect(after(allowed + 1)).toEqual([]);
});
