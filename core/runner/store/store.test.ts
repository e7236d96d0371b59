import { expect, it } from "vitest";
import { History } from "../../history/history.ts";
import { type Call, type Json, NEMESIS, type Op } from "../../history/op.ts";
import { storeMinority } from "../stages/store-minority.ts";
import { Store } from "./store.ts";

type Served = readonly [f: string, key: string, output: Json];

/** The keys that a healed majority is asked for, after these operations. */
async function keysReadAfter(served: readonly Served[]): Promise<unknown[]> {
  const events = served
    .flatMap(([f, key, value]) => ["invoke", "ok"].map((type) => ({ type, f, key, value, process: 0 })))
    .map((event, index) => ({ ...event, index, time: index }) as Op);
  const probes = [
    { f: "read", isRead: true, spareKey: "spare" },
    { f: "write", isRead: false, spareKey: "spare", draw: () => ({ value: 1 }) },
  ];
  const nodes = ["n1", "n2", "n3"];
  const keys: unknown[] = [];
  const test = { plan: { availability: {} }, workload: { probes: () => probes } };
  const setting = {
    nodes,
    cluster: { nodes, can: { links: {} } },
    runtime: { timer() {} },
    now: () => 0,
    history: () => new History(events),
    invokeAside: async (_: string, { key }: Call) => keys.push(key) && { type: "ok" },
  };
  const store = new Store(test as never, { quorum: "majority" } as never, setting as never);
  expect(await store.servesAmong(["n1", "n2"], 1)).toBe(true);
  return keys;
}

const READ: Served = ["read", "x", 1];

it.each<[string, Served[], string[]]>([
  ["nothing, if no read has succeeded", [["write", "x", 1]], []],
  ["a written key, if the client may throw for a missing one", [READ], ["x"]],
  ["the spare key, if the client has read a missing one", [["read", "y", null], READ], ["spare"]],
  ["the spare key, if that was written", [["write", "spare", 1], READ], ["spare"]],
])("a healed majority has to serve %s", async (_, served, keys) => {
  expect(await keysReadAfter(served)).toEqual(keys);
});

it.each([
  [{}, undefined],
  [{ maxFaultDuration: 3 }, expect.stringContaining("could outlast maxFaultDuration")],
  [{ maxFaultDuration: 3, availability: { minority: 60 } }, undefined],
  [{ place: "attached" }, expect.stringContaining("only the faults that you name")],
])("the last stage keeps to the limits of the plan %j", (plan, exemption) => {
  const nodes = ["n1", "n2", "n3"];
  const probes = () => [{ isRead: true }, { draw() {} }];
  const test = { plan: { availability: {}, ...plan }, workload: { probes } };
  const setting = { nodes, cluster: { nodes, can: { links: {} } } };
  expect(new Store(test as never, {} as never, setting as never).exemption).toEqual(exemption);
});

it.each([
  [{ hasLeads: true }, ["the system declares no quorum"]],
  [{ hasLeads: true, quorum: "majority" }, []],
  [{ hasLeads: true, quorum: "all" }, []],
])("a store with the traits %j says whether it has left out the last stage", (traits, reasons) => {
  const nodes = ["n1", "n2", "n3"];
  const test = { plan: { availability: {} }, workload: { probes: () => [{ isRead: true }, { draw() {} }] } };
  const setting = { nodes, cluster: { nodes, can: { links: {} } }, leaders: { record() {} } };
  const store = new Store(test as never, traits as never, setting as never);
  store.record({ process: NEMESIS, type: "invoke", f: "start-kill", index: 0, time: 0 } as Op, false);
  const stage = storeMinority({
    ...setting,
    test,
    store,
    recording: { nodes },
    healer: {},
    minority: {},
  } as never);
  expect(stage.omissions?.(new History([]))?.notTried?.map(({ why }) => why)).toEqual(reasons);
});
