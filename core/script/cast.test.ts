/** Roles, and what a store owes, on an invented cluster whose faults take effect at once. */
import { expect, it } from "vitest";
import { rosterOf } from "../runner/members.ts";
import { SECOND } from "../runtime/runtime.ts";
import { Cast, NO_LEADER } from "./cast.ts";
import { Damage, SETTLING_SECONDS } from "./damage.ts";

function invented(size = 3, leaders = ["n2"]) {
  const nodes = Array.from({ length: size }, (_, i) => `n${i + 1}`);
  const dead = new Set<string>();
  let time = 0;
  const processes = { state: (node: string) => (dead.has(node) ? "dead" : "running") };
  const cluster = { nodes, leaders: async () => leaders, can: { processes } };
  const plan = { scriptSteps: [] };
  const scene = {
    nodes,
    cluster,
    lookups: cluster,
    plan,
    faults: [
      { name: "partition", effect: "cut", needs: ["links"] },
      { name: "membership", needs: ["memberChanges"] },
      { name: "own", needs: [] },
    ],
    hitsOf: () => 0,
    unfinishedOf: () => undefined,
    bound: 60 * SECOND,
    servesByMajority: true,
    now: () => time,
  };
  const failing = new Set<string>();
  const feed = {
    invocations: new Map(),
    perform: async (_: unknown, call: { f: string }) =>
      failing.has(call.f) ? { type: "info", error: "it broke" } : { ...call, type: "ok" },
  };
  const sleep = async (nanos: number) => {
    time += nanos;
  };
  const damage = new Damage(scene as never, feed as never);
  const cast = new Cast(
    scene as never,
    damage,
    { patience: SECOND, outages: { excuse: () => false } } as never,
    sleep,
  );
  const cut = (node: string, others = nodes.filter((each) => each !== node)) =>
    damage.inject(
      "partition",
      { cut: others.flatMap((each) => [`${node}>${each}`, `${each}>${node}`]) },
      undefined,
    );
  const roles = async (target: string) => (await cast.groupsOf(target)).join("|");
  return { cast, damage, dead, failing, cut, roles, sleep, roster: rosterOf(cluster) };
}

it.each([
  ["leader|rest", "n2|n1,n3"],
  ["rest|leader", "n1,n3|n2"],
  ["all|follower", "n2,n3|n1"],
  ["follower|n1", "n3|n1"],
  ["followers|follower", "n3|n1"],
  ["rest|follower|leader", "n3|n1|n2"],
  ["follower,follower", "n1,n3"],
])("resolves %s to %s", async (target, nodes) => {
  expect(await invented().roles(target)).toBe(nodes);
});

it("ends a script if a role has no node", async () => {
  await expect(invented().roles("rest|leader,followers")).rejects.toThrow("no node had the role rest");
  await expect(invented().roles("follower,follower,follower")).rejects.toThrow("no node was left");
  await expect(invented(3, []).roles("leader")).rejects.toThrow(NO_LEADER);
});

it("gives a leader that is cut off no role but its name", async () => {
  const { cast, cut, roles } = invented(3, ["n2", "n3"]);
  await cut("n2");
  cast.name("old", ["n2"]);
  expect([await roles("leader|followers|old"), await roles("rest")]).toEqual(["n3|n1|n2", "n1,n3"]);
});

it("takes the running follower that faults have spared longest", async () => {
  const { cast, dead, roles } = invented(5);
  cast.noteHit(["n4", "n1", "n5"]);
  dead.add("n3");
  expect(await roles("follower,follower")).toBe("n4,n1");
});

it("gives a removed node no role, and counts the majority without it", async () => {
  const { roster, cut, roles } = invented(6);
  roster.set("n1", "removed");
  for (const node of ["n5", "n6"]) await cut(node, ["n1", "n2", "n3", "n4"]);
  expect([await roles("rest"), await roles("follower")]).toEqual(["n2,n3,n4", "n3"]);
});

it("owes service without a minority, but not with one cut link", async () => {
  const { damage, cut } = invented();
  await cut("n1", ["n2"]);
  expect(damage.isTolerable).toBe(false);
  await cut("n1");
  expect(damage.isTolerable).toBe(true);
});

it("owes service only by a majority of members that are sure", async () => {
  const { damage, roster, cut } = invented();
  await cut("n3");
  roster.set("n1", "removed");
  expect(damage.isTolerable).toBe(false);
  roster.set("n1", "leaving");
  expect(damage.isTolerable).toBe(false);
  // The node was added again, but its removal has had no response.
  roster.set("n1", "member");
  roster.mayLeave.add("n1");
  expect(damage.isTolerable).toBe(false);
  roster.mayLeave.clear();
  expect(damage.isTolerable).toBe(true);
});

it.each([
  [0, false],
  [SETTLING_SECONDS, true],
])("owes a failover %i s after a member has joined: %s", async (seconds, isOwed) => {
  const { damage, cut, sleep } = invented();
  await damage.heal(await damage.inject("membership", {}, undefined));
  await sleep(seconds * SECOND);
  await cut("n2");
  expect(damage.isTolerable).toBe(isOwed);
});

it("owes no service beside a fault that declares no effect", async () => {
  const { damage } = invented();
  const span = await damage.inject("own", {}, undefined);
  expect(damage.isTolerable).toBe(false);
  await damage.heal(span);
  expect(damage.isTolerable).toBe(true);
});

it.each(["start-partition", "heal-partition"])("owes no service after %s has failed", async (f) => {
  const { damage, failing, cut } = invented();
  failing.add(f);
  const span = await cut("n1");
  if (f === "heal-partition") await damage.heal(span);
  expect(damage.isTolerable).toBe(false);
});
