import { setImmediate as turn } from "node:timers/promises";
import { expect, it, vi } from "vitest";
import { allowLeftovers, leave, removeInBackground, removeLeftovers } from "./leftovers.ts";

const isSettled = (promise: Promise<unknown>) => Promise.race([promise.then(() => true), turn(false)]);

it("a run waits for its removal, unless its thread waits for all leftovers at the end", async () => {
  const [first, second] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const awaited = removeInBackground("first", () => first.promise);
  expect(await isSettled(awaited)).toBe(false);
  first.resolve();
  await awaited;

  const [announce, removeNetwork] = [vi.fn(), vi.fn(async () => {})];
  allowLeftovers(announce);
  const removeEarly = leave("network", removeNetwork);
  await removeInBackground("second", () => second.promise);
  expect(announce.mock.calls).toEqual([["network"], ["second"]]);
  expect(removeNetwork).not.toHaveBeenCalled();

  const end = removeLeftovers();
  expect(await isSettled(end)).toBe(false);
  second.resolve();
  await Promise.all([end, removeEarly()]);
  expect(removeNetwork).toHaveBeenCalledOnce();
});
