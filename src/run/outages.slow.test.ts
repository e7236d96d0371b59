/** Scripts that go on without service, played on the simulated Raft KV. */
import { expect, it } from "vitest";
import { faultSpans } from "../../core/history/fault-spans.ts";
import { exitCode } from "../../core/result.ts";
import { scriptLines } from "../findings/gone-words.ts";
import { presenceOf } from "../findings/presence.ts";
import { builtins } from "../registry.ts";
import { runInMemory } from "./stored-run.ts";

const play = (script, plan = {}) => runInMemory({ nodes: 3, seed: 1, timeout: 1, script, ...plan }, builtins);

const WITHOUT_MAJORITY = [
  { f: "write" },
  { fault: "kill", target: "n1,n2" },
  { until: "writable" },
  { f: "write", times: 50 },
  { fault: "pause", target: "leader" },
  { heal: "all" },
  { f: "read" },
];

it("ends without a verdict if service that is not owed never comes", async () => {
  expect((await play(WITHOUT_MAJORITY)).result.validity).toBe("unknown");
});

it.each([
  [{ outageWait: 8 }, 8, 14],
  [{ essentialNodes: ["n1"] }, 0, 6],
])("goes on with %j, and waits at most once", async (plan, least, most) => {
  const { result, history } = await play(WITHOUT_MAJORITY, plan);
  const [kill] = faultSpans(history);
  expect(result.validity).toBe("valid");
  expect((kill.until - kill.from) / 1e9).toBeGreaterThan(least);
  expect((kill.until - kill.from) / 1e9).toBeLessThan(most);
});

it("still waits for a failover that is owed", async () => {
  const script = [{ f: "write" }, { fault: "kill", target: "leader" }, { until: "writable" }];
  const { result, trace } = await play(script, { outageWait: 0.001 });
  expect([exitCode(result), trace.filter(({ kind }) => kind === "become-leader").length]).toEqual([0, 2]);
});

it.each(["n1", "n2", "n3"])("does not take the essential node %s for a follower", async (node) => {
  const script = [{ f: "write" }, { fault: "kill", target: "followers" }];
  const { history } = await play(script, { nodes: 5, essentialNodes: [node] });
  expect(faultSpans(history)[0].nodes).not.toContain(node);
});

it("refuses an essential node that does not exist", async () => {
  await expect(async () => play([{ f: "write" }], { essentialNodes: ["n7"] })).rejects.toThrow(
    /essentialNodes.*n7/,
  );
});

it.each([
  ["gone", Infinity],
  ["there", 30],
])("takes a stored script whose condition is never met in time for %s", async (state, waitThatFails) => {
  const script = [...WITHOUT_MAJORITY.slice(0, 3), ...WITHOUT_MAJORITY.slice(-2)];
  const plan = { nodes: 3, seed: 1, timeout: 1, outageWait: 1, script };
  const presence = await presenceOf([{ plan, failed: 20, runs: 20 }], {
    run: (each) => runInMemory(each, builtins),
    shows: (_, { outageWait }) => outageWait >= waitThatFails,
    isTimeUp: () => true,
  });
  expect(presence.state).toBe(state);
  if (state === "gone") expect(scriptLines(presence).join()).toContain("for step 3 of the script");
});
