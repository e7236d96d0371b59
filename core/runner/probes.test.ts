import { expect, it } from "vitest";
import { History } from "../history/history.ts";
import { parseHistory } from "../history/notation.ts";
import { NEMESIS } from "../history/op.ts";
import { seededRandom } from "../runtime/random.ts";
import { SECOND } from "../runtime/runtime.ts";
import { probeAll } from "./probes.ts";

const NODES = ["n1", "n2", "n3"];

/** `rounds` names the nodes that served a read in each round of one long fault. In the end only n1 serves. */
async function unserved(
  rounds: string[],
  status: number,
  store?: { followersRefuse: boolean },
  hanging: string[] = [],
  hasFault = true,
) {
  const error = status ? `GET /a: ${status} (declared)`.replace("500 (declared)", "500") : "timed out";
  const events = [
    ...(hasFault ? ["invoke", "ok"] : []).map((type) => ({ process: NEMESIS, type, f: "start-restart" })),
    ...rounds.flatMap((serving) =>
      NODES.flatMap((node) => [
        { process: 0, type: "invoke", f: "read", node },
        {
          process: 0,
          f: "read",
          node,
          ...(serving.includes(node) ? { type: "ok" } : { type: "fail", error }),
        },
      ]),
    ),
  ];
  let now = 0;
  const timer = (delay: number, body: () => void) => {
    now += delay;
    body();
  };
  const probed = await probeAll({
    probes: [{ f: "read", isRead: true }, ...(hanging.length > 0 ? [{ f: "write", isRead: false }] : [])],
    nodes: NODES,
    history: new History(events.map((event, index) => ({ ...event, index, time: index, value: null }))),
    runtime: { clock: { monotonic: () => now }, timer, random: seededRandom(1) },
    bound: 2 * SECOND,
    timeout: SECOND,
    store,
    invoke: async (node, { f }) => {
      if (hanging.includes(`${node} ${f}`)) return { type: "info", error: "timed out" };
      return node === "n1" ? { type: "ok", value: 1 } : { type: "fail", error };
    },
    isOver: () => false,
  });
  return probed.unserved.filter(({ certain }) => certain).map(({ node }) => node);
}

const STORE = { followersRefuse: false };

it.each([
  ["leadership has moved away and back", ["n1", "n2", "n1"], 503, undefined, []],
  ["two nodes have served together", ["n1 n2", "n1 n2"], 503, undefined, ["n2", "n3"]],
  ["the followers of a store refuse with 500", ["n1", "n2", "n1"], 500, STORE, []],
  ["all nodes of a store have served", ["n1 n2 n3", "n1 n2 n3"], 500, STORE, ["n2", "n3"]],
  ["a former leader has served beside its successor", ["n1 n2", "n1 n2"], 503, STORE, []],
  ["replicas of a service fail with 500", ["n1", "n1"], 500, undefined, ["n2", "n3"]],
])("blames the right nodes if %s", async (_name, rounds, status, store, blamed) => {
  expect(await unserved(rounds, status, store)).toEqual(blamed);
});

it.each([
  ["all followers refuse reads and hold writes", ["n2 write", "n3 write"], []],
  ["one follower holds the writes that the other refuses", ["n2 write"], ["n2"]],
  ["a follower responds to nothing", ["n2 read", "n2 write", "n3 write"], ["n2", "n2"]],
])("blames only hung nodes if %s", async (_name, hanging, blamed) => {
  expect(await unserved(["n1", "n2", "n1"], 503, STORE, hanging)).toEqual(blamed);
});

it.each([
  ["have held every request without any fault", 0, false, []],
  ["have held every request only since a fault", 0, true, ["n2", "n3", "n2", "n3"]],
  ["used to refuse", 503, false, ["n2", "n3", "n2", "n3"]],
])("tells a habit from a hang if silent followers %s", async (_name, status, hasFault, blamed) => {
  const hanging = ["n2 read", "n2 write", "n3 read", "n3 write"];
  expect((await unserved(["n1", "n1"], status, STORE, hanging, hasFault)).sort()).toEqual(blamed.sort());
});

it("takes no declared error of a node that was down for a refusal", async () => {
  const reads = (...served: string[]) =>
    served.map((node) => `0@${node} invoke read\n0@${node} ok read 1`).join("\n");
  const { unserved } = await probeAll({
    probes: [{ f: "read", isRead: true }],
    nodes: ["n1", "n2"],
    // The standby takes over when the primary is killed, and hands the role back.
    history: parseHistory(`nemesis invoke start-kill\nnemesis ok start-kill {"nodes": ["n1"]}
      0@n1 invoke read\n0@n1 fail read ! not connected (declared)
      nemesis invoke heal-kill\nnemesis ok heal-kill
      ${reads("n2", "n1", "n2")}`),
    runtime: { clock: { monotonic: () => 0 }, random: seededRandom(1) },
    bound: 0,
    timeout: SECOND,
    invoke: async (node) => (node === "n2" ? { type: "ok", value: 1 } : { type: "fail", error: "standby" }),
    isOver: () => false,
  });
  expect(unserved).toEqual([]);
});

it.each([
  [0.1, true],
  [0.8, false],
])("a timeout is certain only if the probes of other nodes are quick (%s s)", async (seconds, certain) => {
  let now = 0;
  const timer = (delay: number, body: () => void) => {
    now += delay;
    body();
  };
  const { unserved } = await probeAll({
    probes: [{ f: "write", isRead: false }],
    nodes: NODES,
    history: new History([]),
    runtime: { clock: { monotonic: () => now }, timer, random: seededRandom(1) },
    bound: 2 * SECOND,
    timeout: SECOND,
    async invoke(node) {
      now += (node === "n1" ? 1 : seconds) * SECOND;
      return node === "n1" ? { type: "info", error: "timed out" } : { type: "ok", value: 1 };
    },
    isOver: () => false,
  });
  expect(unserved).toMatchObject([{ node: "n1", certain }]);
});
