import { expect, it } from "vitest";
import { UnansweredRemovals } from "./unanswered-removals.ts";

/** One node fails to remove n1 with the error, and the next node succeeds. */
async function removeAfter(error: string, removals = new UnansweredRemovals()) {
  const ask = removals.watched("n1", async (fails) => fails && Promise.reject(new Error(error)));
  await expect(ask(true)).rejects.toThrow(error);
  await ask(false);
  return removals;
}

it.each([
  ["DELETE /members/1: timed out", true],
  ["DELETE /members/1: ECONNRESET", true],
  ["DELETE /members/1: 504 the leader did not respond", true],
  ["DELETE /members/1: 503 not the leader", undefined],
  ["DELETE /members/1: no connection: ECONNREFUSED", undefined],
])("after %s, a node that was added may leave again: %s", async (error, mayLeave) => {
  const removals = await removeAfter(error);
  expect([removals.added("n1").mayLeave, removals.added("n2").mayLeave]).toEqual([mayLeave, undefined]);
});

it("doubts a member through further changes, until its addition is repeated", async () => {
  const removals = await removeAfter("DELETE /members/1: timed out");
  removals.added("n1");
  await removeAfter("DELETE /members/1: 503", removals);
  expect([removals.added("n1").mayLeave, removals.added("n1").mayLeave]).toEqual([true, undefined]);
});
