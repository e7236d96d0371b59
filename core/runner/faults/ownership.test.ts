import { expect, it } from "vitest";
import { type Cluster, LEFT_TO_ANOTHER_FAULT } from "../../cluster.ts";
import { rosterOf } from "../members.ts";
import { Ownership } from "./ownership.ts";

/** One node, whose operator's requests start it as the backends do. Returns the views of two faults. */
function toy() {
  const node = { state: "running", offset: 0, rate: 1 };
  const clock = { now: 0, monotonic: () => clock.now };
  const set = (change: object) => async () => void Object.assign(node, change);
  const start = set({ state: "running" });
  const resume = async () => (node.state === "paused" ? start() : null);
  const operator = {
    members: { add: start },
    upgrades: { replace: start },
    quotas: { limit: start, lift: resume },
    backups: { restore: start, rollBack: start },
  };
  const can = {
    ...operator,
    processes: {
      kill: set({ state: "dead" }),
      pause: set({ state: "paused" }),
      start,
      resume,
      state: () => node.state,
    },
    clocks: {
      jump: (_, by) => set({ offset: node.offset + by })(),
      drift: (_, rate) => set({ rate })(),
      reset: set({ offset: 0, rate: 1 }),
    },
  };
  const cluster = { nodes: ["n1"], can, canIn: () => operator } as unknown as Cluster<unknown>;
  const ownership = new Ownership(cluster, { clock } as never);
  return { node, clock, cluster, ownership, a: ownership.view(), b: ownership.view() };
}

it.each([
  ["kill", "start", "dead"],
  ["pause", "resume", "paused"],
])("a %s outlasts each operation that starts nodes inside the backend", async (halt, release, state) => {
  const { node, a, b } = toy();
  for (const can of [b.can, b.canIn("store")]) {
    await can.quotas.limit("n1", 0);
    await a.can.processes[halt]("n1");
    const operations = [
      () => can.quotas.lift(),
      () => can.quotas.limit("n1", 0),
      () => can.members.add("n1", false),
      () => can.upgrades.replace("n1", "new"),
      () => can.backups.restore(),
      () => can.backups.rollBack(0),
    ];
    for (const operation of operations) {
      await operation().catch((error) => expect(error.message).toContain("another fault keeps n1"));
      expect(node.state).toBe(state);
    }
    await a.can.processes[release]("n1");
    expect(node.state).toBe("running");
    for (const operation of operations) await operation();
  }
});

it("starts a node that was killed during a pause when that pause ends", async () => {
  const { node, a, b } = toy();
  await a.can.processes.pause("n1");
  await b.can.processes.kill("n1");
  expect([await b.can.processes.start("n1"), node.state]).toEqual([LEFT_TO_ANOTHER_FAULT, "dead"]);
  await a.can.processes.resume("n1");
  expect(node.state).toBe("running");
});

it("does not let a fault hold a node that something else has started since", async () => {
  const { node, cluster, a, b } = toy();
  await a.can.processes.kill("n1");
  await cluster.can.processes.start("n1");
  await b.can.processes.kill("n1");
  await b.can.processes.start("n1");
  expect(node.state).toBe("running");
});

it("takes back what one fault's drift has gained, and leaves the other fault's jump and rate", async () => {
  const { node, clock, a, b } = toy();
  await a.can.clocks.jump("n1", 7);
  await a.can.clocks.drift("n1", 1.25);
  await b.can.clocks.drift("n1", 1.5);
  expect(node.rate).toBe(1.75);
  clock.now = 100;
  node.offset += 75;
  await b.can.clocks.reset("n1");
  expect(node).toMatchObject({ offset: 7 + 25, rate: 1.25 });
  await a.can.clocks.reset("n1");
  expect(node).toMatchObject({ offset: 0, rate: 1 });
});

it("gives all faults the roster of the runner", () => {
  const { cluster, a } = toy();
  expect(rosterOf(a)).toBe(rosterOf(cluster));
});
