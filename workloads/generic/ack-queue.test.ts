import { expect, it, vi } from "vitest";
import { genericAckQueue } from "./ack-queue.ts";

it.each([
  ["ok", 0],
  ["fail", 1],
])("a consumer whose ack is %s disconnects %i times, so that no element stays held", async (type, times) => {
  const client = { dequeue: () => 7, ack() {} };
  const connection = { write: async (work) => ({ type, value: await work(client) }), close: vi.fn() };
  const { invoke } = genericAckQueue.create({ options: {} }).open(connection, 0);
  await invoke.dequeue();
  expect(await invoke.ack()).toEqual({ type, value: 7 });
  expect(connection.close).toHaveBeenCalledTimes(times);
});
