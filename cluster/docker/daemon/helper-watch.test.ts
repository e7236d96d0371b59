import { PassThrough } from "node:stream";
import { setImmediate as turn } from "node:timers/promises";
import { expect, it } from "vitest";
import { HelperWatch } from "./helper-watch.ts";

async function watched() {
  const [watch, events] = [new HelperWatch(), new PassThrough()];
  await watch.open({ getEvents: async () => events });
  return { watch, events };
}

it.each([
  ["ends", (events) => events.end()],
  ["fails", (events) => events.destroy(new Error("aborted"))],
  ["is closed", (events) => events.destroy()],
  ["cannot be read", (events) => events.write("<html>\n")],
])("a stream of events that %s is a loss, unless the watch is over", async (_, breakOff) => {
  const [open, closed] = [await watched(), await watched()];
  closed.watch.close();
  for (const { events } of [closed, open]) breakOff(events);
  expect(await open.watch.lost).toHaveProperty("blindness");
  await turn();
  expect(closed.watch.hasLost).toBe(false);
});

it("a stream of events that is refused is a loss", async () => {
  const watch = new HelperWatch();
  await watch.open({ getEvents: () => Promise.reject(new Error("forbidden")) });
  expect(await watch.lost).toEqual({ blindness: expect.stringContaining("forbidden") });
});
