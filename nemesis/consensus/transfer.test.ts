import { expect, it } from "vitest";
import { NEMESIS } from "../../core/history/op.ts";
import { seededRandom } from "../../core/runtime/random.ts";
import { transfer } from "./transfer.ts";

const KILL = { fault: "kill", nodes: ["n1"] };
const CUT = { fault: "partition", cut: ["n1>n2", "n2>n1", "n1>n3", "n3>n1"] };
/** n1 leads until that many seconds after the acceptance of the request. */
const passes =
  (at, to = "n2") =>
  (seconds) => [seconds < at ? "n1" : to];
const stays = () => ["n1"];

/** The store accepts a transfer from n1 to n2 after `takes` seconds. Other faults come `before` or `after` the start. */
async function play({ leadersAt, on, before, after, takes = 0, refuses = false, lookup = 0, ...rest }) {
  let [now, acceptedAt] = [0, Infinity];
  const [history, timers] = [[], []];
  const timer = (delay, fire) => void timers.push({ at: now + delay, fire });
  const sleep = (seconds) => seconds > 0 && new Promise((resolve) => timer(seconds * 1e9, resolve));
  const record = (f, type, value) =>
    history.push({ index: history.length, process: NEMESIS, time: now, f, type, value });
  const inject = ({ fault, ...did }) => {
    for (const type of ["invoke", "ok"]) record(`start-${fault}`, type, did);
  };
  const isKilled = (node) => history.some(({ f, value }) => f === "start-kill" && value.nodes.includes(node));
  const transferLeader = async () => {
    await sleep(takes);
    if (refuses) throw new Error("refused");
    acceptedAt = now;
  };
  const cluster = {
    nodes: ["n1", "n2", "n3"],
    can: {
      transfers: { transferLeader },
      processes: { state: (node) => (isKilled(node) ? "dead" : "running") },
    },
    search: { isInVain: rest.isInVain },
    async leaders() {
      const leaders = acceptedAt > now ? (rest.leaders ?? ["n1"]) : leadersAt((now - acceptedAt) / 1e9);
      await sleep(lookup);
      return leaders;
    },
  };
  const runtime = { random: seededRandom(1), clock: { monotonic: () => now }, timer, trace() {} };
  const injector = transfer.open(cluster, runtime, { history });
  const played = (async () => {
    if (before) inject(before);
    record("start-transfer", "invoke", {});
    record("start-transfer", "ok", await injector.invoke("start-transfer", { target: "n2", on }));
    if (rest.pause) await sleep(rest.pause);
    if (after) inject(after);
    const began = now;
    await injector.heal();
    const healTook = now - began;
    await injector.observed();
    return { hits: injector.hits(), healTook, reason: injector.lateError() };
  })();
  for (;;) {
    await new Promise(setImmediate);
    const next = timers.sort((a, b) => a.at - b.at).shift();
    if (next === undefined) return played;
    now = next.at;
    next.fire();
  }
}

it.each([
  ["hands over after a second", { leadersAt: passes(1) }],
  ["hands over and back", { leadersAt: (seconds) => [seconds > 0.5 && seconds < 1 ? "n2" : "n1"] }],
  ["chooses another successor", { leadersAt: passes(1, "n3") }],
  ["hands over at once, and whose old leader is killed", { leadersAt: passes(0.01), after: KILL }],
  ["does so, and is slow to say who leads", { leadersAt: passes(0), after: KILL, lookup: 0.3 }],
  ["hands over while a follower is down", { leadersAt: passes(1), before: { ...KILL, nodes: ["n3"] } }],
  ["accepts late, and has handed over", { leadersAt: passes(0), takes: 0.5 }],
  ["never names a leader", { leadersAt: () => [], leaders: [], isInVain: true }],
])("counts the transfer of a store that %s", async (_, store) => {
  expect(await play(store)).toMatchObject({ hits: 1 });
  expect(await play({ ...store, on: "n1" })).toMatchObject({ hits: 1, healTook: 0 });
});

it.each([
  ["nothing happens", { leadersAt: stays }, "no handover was seen"],
  ["it accepts late", { leadersAt: stays, takes: 0.5 }, "no handover was seen"],
  ["no node leads afterwards", { leadersAt: () => [] }, "no handover was seen"],
  ["the target was a stale leader", { leadersAt: () => ["n1", "n2"], leaders: ["n1", "n2"] }, "no handover"],
  [
    "the target wins under packet loss",
    { leadersAt: passes(0.3), before: { fault: "loss" } },
    "another fault",
  ],
  ["the leader is killed later", { leadersAt: passes(0.8), after: KILL, pause: 0.5 }, "another fault"],
  ["the target wins an open election", { leadersAt: passes(0), leaders: [] }, "no node was known to lead"],
])("does not count an ignored transfer if %s", async (_, store, reason) => {
  const ignored = { hits: 0, reason: expect.stringContaining(reason) };
  expect(await play(store)).toMatchObject(ignored);
  expect(await play({ ...store, on: "n1" })).toMatchObject({ ...ignored, healTook: 0 });
});

it.each([
  ["the target succeeds a killed leader", { leadersAt: passes(0.3), after: KILL }],
  ["another node succeeds a killed leader", { leadersAt: passes(0.01, "n3"), after: KILL }],
  ["the target succeeds an isolated leader", { leadersAt: passes(0.3), after: CUT }],
  ["the leader is cut off already", { leadersAt: passes(0), before: CUT }],
  ["the target is down", { leadersAt: stays, before: { ...KILL, nodes: ["n2"] } }],
])("counts a transfer only with `on` if %s", async (_, store) => {
  expect([(await play(store)).hits, (await play({ ...store, on: "n1" })).hits]).toEqual([0, 1]);
});

it.each([
  ["a kill", { after: KILL }, 1],
  ["no fault", {}, 0],
  ["a node that was dead", { before: KILL }, 0],
])("counts a request with `on` that fails late only if a fault has met it: %s", async (_, faults, hits) => {
  expect(await play({ leadersAt: stays, on: "n1", takes: 0.5, refuses: true, ...faults })).toMatchObject({
    hits,
  });
});
