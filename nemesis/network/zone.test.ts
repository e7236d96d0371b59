import * as fc from "fast-check";
import { expect, it } from "vitest";
import { NEMESIS } from "../../core/history/op.ts";
import { replicaNames } from "../../core/plan/services.ts";
import { seededRandom } from "../../core/runtime/random.ts";
import { UsageError } from "../../core/usage-error.ts";
import { partition } from "./partition.ts";
import { requireZone, sidesOfZone } from "./zone.ts";

const service = (name, replicas, dependsOn = [], more = {}) => ({
  name,
  nodes: replicaNames(name, replicas),
  dependsOn,
  ...more,
});
const clusterOf = (services, can = {}, leaders = []) => ({
  services,
  nodes: services.flatMap(({ nodes }) => nodes),
  leaders: async () => leaders,
  can,
});
const connected = (pairs) => ({
  traffic: { calledBy: (node) => pairs.flatMap(([from, to]) => (from === node ? to : [])) },
});
const count = (nodes, name) => nodes.filter((node) => node.startsWith(name)).length;

it("keeps a caller with the member that it uses, a majority of the store outside, and other services out of it", async () => {
  const sizes = [fc.integer({ min: 1, max: 6 }), fc.integer({ min: 3, max: 7 })];
  await fc.assert(
    fc.property(...sizes, fc.nat(), async (callers, members, seed) => {
      const random = seededRandom(seed);
      const [api, store] = [service("api", callers, ["store", "mail"]), service("store", members)];
      const pairs = api.nodes.map((node) => [node, random.pick(store.nodes)]);
      const cluster = clusterOf([store, service("mail", 1), api], connected(pairs));
      const [caller] = random.pick(pairs);
      const [zone, rest] = await sidesOfZone(`${caller}:isolate-zone`, cluster, random);
      expect(zone).toContain(caller);
      for (const [from, to] of pairs) if (zone.includes(from)) expect(zone).toContain(to);
      expect(2 * count(zone, "store")).toBeLessThan(members);
      expect(count(rest, "api")).toBeGreaterThanOrEqual(callers >> 1);
      expect([...zone, ...rest].sort()).toEqual([...api.nodes, ...store.nodes]);
    }),
    { seed: 1, numRuns: 300 },
  );
});

it("follows the calls through a service in between, and prefers a service's leader", async () => {
  const services = [service("store", 3), service("proxy", 2, ["store"]), service("app", 2, ["proxy"])];
  const pairs = ["app-2 proxy-1", "app-1 proxy-2", "proxy-1 store-3", "proxy-1 store-1", "proxy-2 store-2"];
  const cluster = clusterOf(services, connected(pairs.map((pair) => pair.split(" "))), ["store-1", "app-2"]);
  const zoneOf = async (name) => (await sidesOfZone(`${name}:isolate-zone`, cluster, seededRandom(1)))[0];
  expect(await zoneOf("app")).toEqual(["store-3", "proxy-1", "app-2"]);
  expect(await zoneOf("store-2")).toEqual(expect.arrayContaining(["store-2", "proxy-2"]));
});

it("goes by the addresses that a caller is given, where no call can be seen", async () => {
  const addressedBy = (node) => (node === "api-1" ? ["store-3", "store-1"] : ["store-1"]);
  const cluster = clusterOf([service("store", 3), service("api", 2, ["store"], { addressedBy })]);
  for (let seed = 0; seed < 10; seed++) {
    const [zone] = await sidesOfZone("api-1:isolate-zone", cluster, seededRandom(seed));
    expect(zone).toEqual(["store-3", "api-1"]);
  }
});

it("is drawn only in a system with a replicated dependency, and refused in any other", () => {
  const shapesIn = (services, target = undefined) =>
    Array.from({ length: 40 }, (_, seed) => {
      const options = { ...clusterOf(services), interval: 2, span: 1, random: seededRandom(seed), target };
      return partition.schedule(options).next({ time: Infinity, free: [NEMESIS] }).call.value.shape;
    });
  const [replicated, single] = [3, 1].map((size) => [service("db", size), service("api", 2, ["db"])]);
  expect(shapesIn(replicated)).toContain("isolate-zone");
  expect([...shapesIn(single), ...shapesIn(replicated, "api")]).not.toContain("isolate-zone");
  expect(() => requireZone("isolate-zone", single)).toThrow(UsageError);
});
