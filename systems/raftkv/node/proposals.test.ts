import { expect, it } from "vitest";
import type { RaftCore } from "../raft/message.ts";
import { Proposals } from "./proposals.ts";
import { Reads } from "./reads.ts";

const LEADERLESS = { leader: 0 } as RaftCore;

it("proposals of many bytes are handed in piece by piece", () => {
  const pieces: number[] = [];
  const raft: Pick<RaftCore, "leader" | "propose"> = {
    leader: 2,
    propose: (entries) => {
      pieces.push(entries.length);
      return { outcome: "forwarded", to: 2 };
    },
  };
  const proposals = new Proposals(raft as RaftCore, 1, 1, "");
  for (let i = 0; i < 5; i++) proposals.add(new Uint8Array(600_000), 1, () => {});
  proposals.flush();
  expect(pieces).toEqual([2, 2, 1]);
});

it.each([
  ["proposals", new Proposals(LEADERLESS, 1, 1, "")],
  ["reads", new Reads(LEADERLESS, 1, "", () => {})],
] as const)("%s that expire without a leader are forgotten", (_what, requests) => {
  const add = (deadline: number) =>
    requests instanceof Reads
      ? requests.add(deadline, () => {})
      : requests.add(new Uint8Array(), deadline, () => {});
  const [first, second] = [add(1), add(2)];
  first.expire();
  requests.flush();
  expect(requests.waiting).toBe(true);
  second.expire();
  requests.flush();
  expect(requests.waiting).toBe(false);
});
