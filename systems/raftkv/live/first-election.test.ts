import { expect, it, vi } from "vitest";
import { hastenFirstElection } from "./first-election.ts";

it.each([
  ["a founder stands until the first term is over", 1, true, 2],
  ["a founder that restarts in a later term waits for its timeout", 2, true, 0],
  ["a member that has joined waits for a leader", 0, true, 0],
  ["without pre-vote, a founder would raise its term in vain", 1, false, 0],
])("%s", (_, term, preVote, campaigns) => {
  const raft = { term, campaign: vi.fn() };
  const due: (() => void)[] = [];
  hastenFirstElection({ timer: (_, then) => due.push(then) }, raft, { preVote, tick: 1 });
  expect(raft.campaign).not.toHaveBeenCalled();
  for (let tick = 1; tick < 10; tick++) {
    if (tick === 3) raft.term = 2;
    due.shift()?.();
  }
  expect(raft.campaign).toHaveBeenCalledTimes(campaigns);
});
