/** Mutations that look like bugs and violate no guarantee. They are planted as well, so that the claim can be tested. */
import type { EquivalentMutant } from "./bug.ts";

export const equivalentMutants: readonly EquivalentMutant[] = [
  {
    name: "commit-unclamped",
    workload: "register",
    mutation:
      "a follower commits what an append says up to its own last index, not only up to the last entry sent",
    argument:
      "A refused append names the last index at which the logs may meet, by term, and the leader's own search from there ends exactly where they do: the first append that is accepted begins at the conflict and removes the rest of the follower's log. Behind the last entry sent there is then nothing that is not the leader's.",
  },
  {
    name: "stale-pre-votes-count",
    workload: "register",
    mutation: "grants of an earlier pre-vote count in a later one",
    argument:
      "A pre-vote is not binding: a node that wins one by mistake becomes a candidate too soon, and still needs a quorum of true votes.",
  },
  {
    name: "transfer-before-caught-up",
    workload: "register",
    plan: { faults: ["transfer", "transfer-cut", "pause", "partition"] },
    mutation: "the leader sends TimeoutNow before its successor's log is complete",
    argument:
      "Voters compare logs as in any election, and refuse a successor that lacks a committed entry. The transfer fails and the leader stays, or another is elected.",
  },
  {
    name: "no-leader-is-fail",
    workload: "register",
    mutation: 'the client reports "no leader" as a definite failure',
    argument:
      "The built-in store returns this error only for requests that it has not proposed and then drops. Other servers may return it after proposing, so the client treats it as indefinite.",
  },
];
