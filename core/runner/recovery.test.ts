import assert from "node:assert";
import { setImmediate } from "node:timers/promises";
import { expect, it } from "vitest";
import { SECOND } from "../runtime/runtime.ts";
import { Healer } from "./recovery.ts";

it("lets a fault settle after all faults are healed, and before recovery is checked", async () => {
  const steps: string[] = [];
  const step = (name: string) => async () => steps.push(name);
  const cluster = { nodes: ["n1"], can: {}, ready: step("ready") };
  const runtime = { clock: { monotonic: () => 0 }, timer: () => ({ cancel() {} }) };
  const injectors = [{ heal: step("heal demote"), settle: step("settle") }, { heal: step("heal pause") }];
  await new Healer(cluster, runtime, [], () => injectors).healAll();
  expect(steps).toEqual(["heal demote", "heal pause", "settle", "ready"]);
});

/** Heals on a clock that jumps to the next timer. n2 has died of a disk error, and `heal` gets the nodes that are up. */
async function healed(heal: (up: Set<string>) => void) {
  const [up, tries] = [new Set(["n1"]), [] as number[]];
  const timers = new Set<{ at: number; fire(): void }>();
  let now = 0;
  const timer = (delay, fire) => {
    const entry = { at: now + delay, fire };
    timers.add(entry);
    return { cancel: () => timers.delete(entry) };
  };
  const processes = {
    state: (node) => (up.has(node) ? "running" : "dead"),
    start: async (node) => up.add(node),
  };
  const cluster = { nodes: ["n1", "n2"], can: { processes }, ready: async () => {} };
  const injector = { heal: async () => [tries.push(now / SECOND), heal(up)] };
  const runtime = { clock: { monotonic: () => now }, timer };
  const outcome = new Healer(cluster, runtime, [{ needs: ["disks"] }], () => [injector])
    .healAll()
    .catch(String);
  for (await setImmediate(); timers.size > 0; await setImmediate()) {
    const [next] = [...timers].sort((a, b) => a.at - b.at);
    timers.delete(next);
    now = next.at;
    next.fire();
  }
  return { outcome: await outcome, tries };
}

it("starts a node that a disk error has ended, if a heal needs that node", async () => {
  const { outcome, tries } = await healed((up) => assert(up.has("n2"), "no quorum"));
  expect(outcome).toMatchObject({ recovered: 0, restarted: ["n2"] });
  expect(tries).toEqual([0, 1]);
});

it("tries a heal less and less often, and gives up after a minute", async () => {
  const { outcome, tries } = await healed(() => assert(false, "no quorum"));
  expect(outcome).toContain("no quorum");
  expect(tries.slice(0, 6)).toEqual([0, 1, 2, 3, 5, 7]);
  expect(tries.slice(-2)).toEqual([57, 63]);
});
