import { expect, it } from "vitest";
import { patchNode } from "./patches/index.ts";

it("times its slices by the real clock, although a project's clients have patched the clocks first", async () => {
  patchNode();
  const { Scheduler } = await import("./scheduler.ts");
  let readings = 0;
  const clients = { ticks: [], begin() {}, uptimeMs: () => ++readings };
  const world = { events: 0, runUntil: () => ++world.events && "done" };
  const scheduler = new Scheduler(world as never, () => {});
  expect(await scheduler.run(clients as never, () => world.events === 3, Infinity)).toBe("done");
  expect(readings).toBe(0);
});
