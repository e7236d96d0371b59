import { expect, it } from "vitest";
import { withClusterNodes } from "../history/cluster-nodes.ts";
import { longestOutageIn } from "./summary.ts";
import {
  closedLoop,
  historyOf,
  killed,
  type Request,
  type Response,
  steady,
  TIMEOUT,
} from "./testing/model-server.ts";
import { timelineOf } from "./timeline.ts";

const NODES = ["n1", "n2", "n3"];
const LOAD = steady(20, 0.1, NODES);
const DEAD: Response = { error: "ECONNREFUSED" };
const NO_LEADER: Response = { error: "UNAVAILABLE: no leader" };
const seconds = (nanos = Number.NaN) => Math.round(nanos / 1e9);
const lengths = (all) => all.map(({ length }) => seconds(length));

/** n1 is dead from 5 s to 12 s. */
function withoutN1(respond: (request: Request) => Response, load = LOAD) {
  const all = (request: Request) =>
    request.node === "n1" && request.at > 5 && request.at < 12 ? DEAD : respond(request);
  return timelineOf(historyOf(load, all, killed(["n1"], 5, 12)));
}

it.each<[string, (request: Request) => Response]>([
  ["a follower is dead", () => ({})],
  ["followers refuse", ({ node }) => (node === "n2" ? {} : { error: "status 503" })],
  ["an item is sold out", ({ at, f }) => (at > 3 && f === "write" ? { error: "status 409" } : {})],
  ["a kind is always slow", ({ f }) => (f === "write" ? { took: 2 } : {})],
])("has no outage if %s", (_, respond) => {
  expect(withoutN1(respond).outages).toEqual([]);
});

it.each(["status 503", "status 409", "go away"])(
  "measures a failover of a store whose followers say %s",
  (error) => {
    const timeline = withoutN1(({ at, node }) =>
      (at < 5 ? node === "n1" : at > 8 && node === "n2") ? {} : { error },
    );
    expect(lengths(timeline.failovers([8e9]))).toEqual([3]);
    // The old leader comes back as a follower.
    expect(timeline.recoveryOf(timeline.faults[0])).toMatchObject({ length: 0, isOpen: false });
  },
);

it("takes a slow first request for an outage only if it hangs for long", () => {
  const outagesWith = (took: number) => {
    const load = [{ at: 0, f: "write", node: "n1" }, ...steady(9, 0.1).filter(({ at }) => at > took + 0.3)];
    return timelineOf(historyOf(load, ({ at }) => (at === 0 ? { took } : {}))).outages;
  };
  expect(outagesWith(0.3)).toEqual([]);
  expect(lengths(outagesWith(3))).toEqual([3]);
});

it("proves no outage by a dead node, while the clients of the other nodes wait for lost requests", () => {
  const load = LOAD.filter(({ at, node }) => node === "n1" || at < 6 || at > 13);
  const { longestOutage } = withoutN1(({ at }) => (at > 5 && at < 6 ? { ...TIMEOUT, took: 7 } : {}), load);
  expect([longestOutage?.least, longestOutage?.length].map(seconds)).toEqual([1, 7]);
});

it("keeps the time without a majority apart from the recovery, and counts no failover", () => {
  const history = historyOf(
    LOAD,
    ({ at }) => (at > 5 && at < 11 ? NO_LEADER : {}),
    killed(["n1", "n2"], 5, 9),
  );
  const timeline = timelineOf(history);
  const { length, unavoidable, error } = longestOutageIn(history) ?? {};
  expect([length, unavoidable, timeline.recoveryOf(timeline.faults[0])?.least].map(seconds)).toEqual([
    6, 4, 2,
  ]);
  expect([error, timeline.failovers([11e9])]).toEqual([NO_LEADER.error, []]);
});

it.each([
  [["n1"], ["n1"], true],
  [["app-1", "app-2"], ["db-1"], true],
  [NODES, ["n1", "n2"], undefined],
  [NODES, NODES, undefined],
])(
  "speaks of a majority only if the nodes have peers: clients use %j, and %j die",
  (nodes, victims, isLone) => {
    const respond = ({ at }: Request) => (at > 5 && at < 11 ? DEAD : {});
    const outage = longestOutageIn(historyOf(steady(20, 0.1, nodes), respond, killed(victims, 5, 9)));
    expect([seconds(outage?.unavoidable), outage?.isOfLoneNode]).toEqual([4, isLone]);
  },
);

it.each([
  [["n1", "n2"], ["n1"], [0, undefined]],
  [["n1"], ["n1"], [4, true]],
  [["n1"], ["n1", "n2"], [4, undefined]],
])(
  "counts the nodes that no event names: of three nodes, clients use %j, and %j die",
  (nodes, victims, is) => {
    const respond = ({ at }: Request) => (at > 5 && at < 11 ? DEAD : {});
    const history = historyOf(steady(20, 0.1, nodes), respond, killed(victims, 5, 9));
    const outage = longestOutageIn(withClusterNodes(history, NODES));
    expect([seconds(outage?.unavoidable), outage?.isOfLoneNode]).toEqual(is);
  },
);

it("sees that a fault of any name takes the majority away, if it declares that its nodes are down", () => {
  const evidence = { nodes: ["n1", "n2"], declared: { effect: "down" } };
  const faults = [[5, "start-crash", evidence] as const, [9, "heal-crash"] as const];
  const history = historyOf(LOAD, ({ at }) => (at > 5 && at < 11 ? NO_LEADER : {}), faults);
  expect(seconds(longestOutageIn(history)?.unavoidable)).toBe(4);
});

it("calls nothing unavoidable in a system that comes back without a majority", () => {
  const timeline = withoutN1(({ at }) => (at > 5 && at < 8 ? NO_LEADER : {}), steady(20, 0.1, ["n1", "n2"]));
  expect(lengths(timeline.failovers([8e9]))).toEqual([3]);
});

it("does not join two outages by a rare kind, nor across a pause of the load", () => {
  const respond = ({ at }: Request) => (at % 10 > 4 && at % 10 < 6 ? NO_LEADER : {});
  const rare = [1, 5, 15, 19].map((at) => ({ at, f: "scan", node: "n1" }));
  for (const load of [[...LOAD, ...rare], LOAD.filter(({ at }) => at < 6 || at > 14)])
    expect(lengths(timelineOf(historyOf(load, respond)).outages)).toEqual([2, 2]);
});

it("gives no upper bound to an outage that outlasts the load", () => {
  const outage = longestOutageIn(historyOf(LOAD, ({ at }) => (at > 17 ? NO_LEADER : {}), [[20, "heal-all"]]));
  expect([seconds(outage?.length), outage?.most]).toEqual([3, undefined]);
});

it.each([0, 0.5, 3])("sees on a slow network that a restarted node holds its requests for %s s", (wait) => {
  const timeline = withoutN1(({ at, node }) => ({
    took: Math.max(0.2, node === "n1" && at > 12 ? 12 + wait - at : 0),
  }));
  expect(timeline.fullRecoveryOf(timeline.faults[0]).length / 1e9).toBeCloseTo(wait);
});

it("has no outage if a follower is dead, and one request of a rare kind is slow", () => {
  const rare = [1, 2, 3, 7, 8, 8.3, 10].map((at) => ({ at, f: "cas", node: "n2" }));
  const load = [...LOAD, ...rare, { at: 8.1, f: "cas", node: "n1" }];
  expect(withoutN1(({ at }) => (at === 8 ? { took: 0.2 } : {}), load).outages).toEqual([]);
});

it.each<[string, number, Parameters<typeof historyOf>[2], number]>([
  ["once", 12, [], 0],
  ["twice", 17, [], 10],
  ["once, under one fault", 12, killed(NODES, 5, 12), 5],
  ["twice, and a fault began each time", 17, [...killed(NODES, 8, 9), ...killed(NODES, 13, 14)], 0],
])(
  "counts no silence that may hide a recovery, if all clients lose their requests %s",
  (_, end, faults, least) => {
    const respond = ({ at }: Request) => (at > 5 && at < end ? TIMEOUT : {});
    const load = closedLoop(30, NODES, () => ({ f: "write", think: 0.1 }), respond);
    expect(seconds(timelineOf(historyOf(load, respond, faults)).longestOutage?.least)).toBe(least);
  },
);

it("keeps two failovers apart, although all writes were lost in the first, and the next one hangs on a new victim", () => {
  const reads = steady(20, 0.05, NODES, ["read"]);
  const writes = [1, 2, 3, 5.1, 5.2, 5.3, 10.3, 10.6, 12].map((at, i) => ({
    at,
    f: "write",
    node: NODES[i % 3],
  }));
  const respond = ({ at, f, node }: Request) =>
    at > 5 && at < 6 && f === "write"
      ? TIMEOUT
      : node === "n1" && at > 8 && at < 11
        ? { took: 11 - at }
        : (at > 5 && at < 7) || (at > 8 && at < 9)
          ? NO_LEADER
          : {};
  const faults = [...killed(["n2"], 5, 7.5), ...killed(["n1"], 8, 11)];
  const timeline = timelineOf(historyOf([...reads, ...writes], respond, faults));
  expect(lengths(timeline.failovers([7e9, 9e9]))).toEqual([2, 1]);
});

it("a rare kind that goes to the dead node does not prolong an outage that has ended", () => {
  const reads = [
    { at: 1, node: "n2" },
    { at: 6.9, node: "n3" },
    { at: 7.15, node: "n1" },
    { at: 7.6, node: "n2" },
  ].map((read) => ({ ...read, f: "read" }));
  const load = [...steady(20, 0.05, NODES, ["write"]), ...reads];
  const { outages } = withoutN1(({ at }) => (at > 5 && at < 7 ? NO_LEADER : {}), load);
  expect(outages.map(({ length }) => length / 1e9)).toEqual([expect.closeTo(2.05, 1)]);
});
