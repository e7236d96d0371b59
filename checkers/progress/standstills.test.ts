import { expect, it } from "vitest";
import { Budget } from "../../core/checker.ts";
import { STARVED, withoutExited, withoutStarved } from "../../core/runner/starvation.ts";
import {
  historyOf,
  killed,
  type Request,
  type Response,
  steady,
  TIMEOUT,
} from "../../core/timeline/testing/model-server.ts";
import { livenessWith } from "./liveness.ts";

const NODES = ["n1", "n2", "n3"];
const LOAD = steady(160, 1, NODES);
const BUSY: Response = { error: "status 503" };
const FULL: Response = { error: "RESOURCE_EXHAUSTED: database space exceeded", type: "info" };
const ofWrites =
  (response: Response) =>
  ({ f }: Request) =>
    f === "write" ? response : {};
const ofN2 =
  (response: Response) =>
  ({ node }: Request) =>
    node === "n2" ? response : {};

/** The system is `stuck` from 50 s until a fault at 150 s cures it. The bound is 60 s. */
function checked(
  stuck,
  { load = LOAD, faults = killed(NODES, 49, 50), well = (_): Response => ({}), ...allowances } = {},
) {
  const history = historyOf(
    load,
    (request) => (request.at > 49 && request.at < 150 ? stuck : well)(request),
    [...faults, ...killed(NODES, 149, 150), [170, "heal-all", { nodes: NODES, bound: 60e9, recovered: 1 }]],
  );
  return { history, verdict: livenessWith(allowances).check(history, new Budget(1)) };
}

it.each([
  ["refuses everything", () => BUSY, {}, { error: BUSY.error }],
  ["hangs", () => TIMEOUT, {}, { error: TIMEOUT.error }],
  ["serves only reads", ofWrites(FULL), {}, { f: "write", error: FULL.error }],
  ["lets only writes hang", ofWrites(TIMEOUT), {}, { f: "write" }],
  ["stops without any fault", ofWrites(BUSY), { faults: [] }, { f: "write" }],
  [
    "refuses unconditional writes",
    ofWrites({ error: "disk broken" }),
    { faults: [], unconditional: () => ["write"] },
    { f: "write" },
  ],
  ["has one node that refuses", ofN2(BUSY), {}, { replica: "n2" }],
  ["has one node that hangs", ofN2(TIMEOUT), {}, { replica: "n2" }],
])("finds a system that %s between two faults", (_, stuck, setting, facts) => {
  expect(checked(stuck, setting).verdict.anomalies).toMatchObject([{ name: "no recovery", facts }]);
});

it.each([
  ["one kind of operation", ofWrites(TIMEOUT), ["write"]],
  ["everything", () => TIMEOUT, undefined],
  ["everything on one node", ofN2(TIMEOUT), undefined],
])("names the operations that stood still, unless all did: %s", (_, stuck, stalled) => {
  expect(checked(stuck).verdict.anomalies.map(({ facts }) => facts?.stalled)).toEqual([stalled]);
});

const ledBy =
  (leader: string) =>
  ({ node }: Request) =>
    node === leader ? {} : BUSY;
const blocks = ({ at, f }: Request) => (f === "write" && at % 6 > 2 ? TIMEOUT : {});

it.each([
  ["it comes back within the bound", ({ at }) => (at < 105 ? BUSY : {}), {}],
  ["a fault is in force", () => BUSY, { faults: killed(NODES, 49, 100) }],
  ["the workload allows more time", () => BUSY, { within: () => 120e9 }],
  ["services back off after a long fault", () => BUSY, { faults: killed(NODES, 5, 50), backsOff: true }],
  ["the clients are quiet", () => BUSY, { load: LOAD.filter(({ at }) => at < 60 || at > 140) }],
  ["another node has become the leader", ledBy("n2"), { well: ledBy("n1") }],
  ["no client asks the new leader", ledBy("n3"), { well: ledBy("n1"), load: steady(160, 1, ["n1", "n2"]) }],
  ["an operation blocks on purpose", ofWrites(TIMEOUT), { well: blocks }],
  ["writes conflict", ofWrites({ error: "status 409" }), { faults: [] }],
  ["a permission was revoked", ofWrites({ error: "PERMISSION_DENIED: no", type: "info" }), { faults: [] }],
  ["an item is sold out", ofWrites({ error: "sold out" }), { faults: [] }],
  ["the load is too high", () => ({ ...TIMEOUT, took: 9 }), { well: () => ({ took: 1.5 }) }],
  ["the plan has exceeded a quota", ofWrites(FULL), { faults: killed(NODES, 49, 50, "quota") }],
  ["the plan has destroyed data", () => BUSY, { destructive: ["kill"] }],
])("passes if %s", (_, stuck, setting) => {
  expect(checked(stuck, setting).verdict.validity).toBe("valid");
});

it.each(["wedged", "status 423"])("has no verdict if the error %j begins with a fault", (error) => {
  expect(checked(ofWrites({ error })).verdict).toMatchObject({
    validity: "unknown",
    reason: expect.stringContaining(error),
  });
});

it("has no verdict if the machine was starved, or a node had exited by itself", () => {
  const { history, verdict } = checked(() => BUSY);
  const starved = { time: 140e9, node: "", kind: STARVED, detail: { span: 80e9, lost: 60e9, stalled: 60e9 } };
  const exit = { time: 51e9, node: "n1", kind: "process-ended", detail: {} };
  const verdicts = [
    withoutStarved([verdict], history, [starved]),
    withoutExited([verdict], { trace: [exit] }),
    withoutExited([verdict], { trace: [exit, { ...exit, time: 52e9, kind: "process-started" }] }),
  ];
  expect(verdicts.flat().map(({ validity }) => validity)).toEqual(["unknown", "unknown", "invalid"]);
});

it.each([
  [100, ["n1"], "invalid"],
  [50, ["n1"], "unknown"],
  [100, NODES, "unknown"],
])(
  "finds a run that was cut short, in which n1 refused until %s s among %j, %s",
  (until, nodes, validity) => {
    const history = historyOf(steady(160, 1), ({ at }) => (at > 5 && at < until ? BUSY : {})).unfinished();
    const checker = livenessWith({}).withRecovery({ bound: 60e9, nodes });
    expect(checker.check(history, new Budget(1)).validity).toBe(validity);
  },
);

it.each([
  ["n2", []],
  ["n3", ["no recovery"]],
])("excuses only the node %s by its removal", (victim, names) => {
  const change = { victim, declared: { needs: ["memberChanges"] } };
  const { verdict } = checked(ofN2(BUSY), {
    faults: [
      [49, "start-resize", change],
      [50, "heal-resize"],
    ],
  });
  expect(verdict.anomalies.map(({ name }) => name)).toEqual(names);
});
