import { expect, it } from "vitest";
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
