/** The fault `stall`, on nodes whose threads arrive where the test says. */
import { expect, it } from "vitest";
import type { Cluster } from "../../core/cluster.ts";
import { NotInjectedError } from "../../core/fault.ts";
import { seededRandom } from "../../core/runtime/random.ts";
import { MILLISECOND, type Runtime } from "../../core/runtime/runtime.ts";
import type { StallPoint, Stalls } from "../../core/runtime/stalls.ts";
import { requireValue } from "../values.ts";
import { stall } from "./stall.ts";

const NODES = ["n1", "n2", "n3"];
const SYNC = { call: "fsync", in: "main.save", source: "log.go:7" };

function opened() {
  const watches = new Map<string, Parameters<Stalls["watch"]>>();
  const time = { now: 0 };
  const stalls: Stalls = {
    covers: (node) => node !== "n3",
    watch(...watch) {
      watches.set(watch[0], watch);
      return () => watches.delete(watch[0]);
    },
  };
  const runtime = { clock: { monotonic: () => time.now }, random: seededRandom(1), trace() {} };
  const cluster = { nodes: NODES, can: { stalls } };
  const injector = stall.open(cluster as unknown as Cluster<unknown>, runtime as unknown as Runtime);
  const arrive = (node: string, point: StallPoint) => watches.get(node)?.[1](point);
  return { injector, watches, time, arrive };
}

it("holds only the nth thread at its point, among all nodes of its target", async () => {
  const { injector, watches, time, arrive } = opened();
  await injector.invoke("start-stall", { target: "all", call: "fsync", in: "main.save", nth: 2 });
  const others = [{ ...SYNC, call: "write" }, { ...SYNC, in: "main.load" }, SYNC];
  expect(others.map((point) => arrive("n1", point))).toEqual([false, false, false]);
  expect([arrive("n2", SYNC), arrive("n1", SYNC), injector.hits()]).toEqual([true, false, 1]);
  time.now = 30 * MILLISECOND;
  expect(await injector.heal()).toEqual({ held: { node: "n2", ...SYNC, nth: 2, heldMs: 30 }, hits: 1 });
  expect(watches.size).toBe(0);
});

it("counts the time only until the node has died", async () => {
  const { injector, watches, time, arrive } = opened();
  await injector.invoke("start-stall", { target: "n1", call: "fsync", in: "main.save" });
  arrive("n1", SYNC);
  time.now = 5 * MILLISECOND;
  watches.get("n1")?.[2]?.();
  time.now = 30 * MILLISECOND;
  expect(await injector.heal()).toMatchObject({ held: { heldMs: 5 } });
});

it("has no effect without a point, and lists each caller with the count at which it first came", async () => {
  const { injector, arrive } = opened();
  await injector.invoke("start-stall", { target: "n1" });
  expect(["put", "put", "compact"].map((callers) => arrive("n1", { ...SYNC, callers }))).not.toContain(true);
  const points = [
    { ...SYNC, nth: 1, count: 2, callers: "put" },
    { ...SYNC, nth: 3, count: 1, callers: "compact" },
  ];
  expect([await injector.heal(), injector.idle()]).toEqual([{ points, hits: 0 }, 1]);
});

it("is not injected into a node whose threads cannot be held", async () => {
  await expect(opened().injector.invoke("start-stall", { target: "n3" })).rejects.toThrow(NotInjectedError);
});

it.each([
  [{ call: "fsync" }, "in is missing; give a function"],
  [{ in: "main.save" }, "call is missing; give a call"],
  [{ nth: 2 }, "call is missing"],
  [{ call: "fsync", in: "main.save", nth: 0 }, "nth is 0; give a number from 1"],
])("refuses the value %j", (value, message) => {
  const names = { nodes: NODES, services: [], regions: [] };
  expect(() => requireValue("stall", { target: "n1", ...value }, names)).toThrow(message);
});
