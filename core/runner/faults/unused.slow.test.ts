import { expect, it } from "vitest";
import { spanFault } from "../../../nemesis/spans.ts";
import { projectOf } from "../../../src/project/config.ts";
import { runInMemory } from "../../../src/run/stored-run.ts";
import { faultsInForce } from "../../timeline/in-force.ts";

const own = spanFault({
  name: "own",
  summary: "",
  needs: [],
  colour: "#000",
  draw: () => ({}),
  begin: async (_cluster, { level = 0 }) => ({
    evidence: { level },
    heal: async () => ({ evidence: {}, hits: 1 }),
  }),
});

it.each([
  [{ fault: "compact", value: { cutOff: true } }, ["the field cutOff of compact"]],
  [{ fault: "transfer-cut", value: { target: "n1" } }, ["the field target of transfer-cut"]],
  [{ fault: "own", value: { level: 1, levle: 2 } }, ["the field levle of own"]],
  [{ fault: "delay", target: "all", value: { delayMs: 5, jitterMs: 1 } }, []],
  [{ fault: "disk-loss", target: "followers" }, ["the whole target of disk-loss"]],
  [{ fault: "membership", target: "n2,n3" }, ["the whole target of membership"]],
  [{ fault: "transfer", target: "followers" }, ["the whole target of transfer"]],
  [{ fault: "membership", target: "all" }, ["the whole target of membership"]],
  [{ fault: "disk-loss", target: "follower" }, []],
  [{ fault: "pause", target: "n2,n3" }, []],
])("a run names what %j has left unused", async (step, unused) => {
  const script = [{ f: "write" }, step, { wait: 1 }, { heal: "all" }, { f: "read" }];
  const { result } = await runInMemory({ nodes: 3, seed: 1, script }, projectOf({ faults: [own] }));
  const named = result.scope?.notTried.filter(({ what }) => what.endsWith(` of ${step.fault}`));
  expect([result.validity, named?.map(({ what }) => what)]).toEqual(["valid", unused]);
});

it("timed calls without a fault ask for none of the default faults", async () => {
  const script = [
    { at: 0.1, thread: 0, f: "write", key: "x", value: 1 },
    { at: 1, f: "conclude" },
  ];
  const { result } = await runInMemory({ nodes: 3, seed: 1, script });
  expect(result).toMatchObject({ validity: "valid", vacuous: false });
});

it("a script may overlap a watch on a cut-off node, and a brief reset is shown as brief", async () => {
  const watches = [
    {
      key: "watch/",
      end: "watch0",
      start: 1,
      previous: false,
      progress: false,
      fragment: false,
      filters: [],
    },
  ];
  const value = { watches, lifetime: 2e9, ask: [], until: 0, continues: false, keep: false };
  const script = [
    { fault: "partition", target: "follower", as: "away" },
    { f: "watch", on: "away", value },
    { f: "put", on: "leader" },
    { fault: "reset", duration: 0.1, value: { everyMs: 900 } },
    { wait: 3 },
  ];
  const run = await runInMemory({ workload: "watch", nodes: 3, seed: 1, script });
  expect(JSON.stringify(run.result.scope)).not.toContain("add the step");
  const reset = faultsInForce(run).find(({ fault }) => fault === "reset");
  expect(Number(reset?.until) - Number(reset?.from)).toBeCloseTo(1e8, -7);
});
