/** The rules of raft that are watched inside a simulated cluster: what each demands, and what it prevents. */

export interface Rule {
  /** A clause: "a vote must …". */
  readonly demands: string;
  /** What could go wrong for clients or the protocol once it is broken: a sentence that is true of every breach. */
  readonly otherwise: string;
}

/** Names as the invariant checker gives them. */
const rules: { readonly [name: string]: Rule } = {
  "election-safety": {
    demands: "at most one node may lead in a term",
    otherwise: "Two leaders of one term could commit different entries at the same place of the log.",
  },
  "one-vote-per-term": {
    demands: "a node may vote for one candidate only in a term",
    otherwise:
      "With second votes, two candidates could both get a majority, and the term would have two leaders.",
  },
  "vote-up-to-date": {
    demands: "a vote may go only to a candidate whose log is at least as complete as the voter's",
    otherwise:
      "A candidate that lacks a committed entry could win otherwise, and make the others drop that entry.",
  },
  "vote-kept": {
    demands: "a node's vote must stay given for its term",
    otherwise:
      "Once it is forgotten or given to another, two candidates could both get a majority, and the term would have two leaders.",
  },
  "monotone-state": {
    demands: "terms and commit positions must never go back",
    otherwise:
      "In a term that it had left, a node could vote again; behind its commit position, it could take for open what was decided.",
  },
  "promise-survives-restart": {
    demands: "a node that restarts must still know every vote and term it told others of",
    otherwise: "A node that forgets a vote could give it to another, and the term could get two leaders.",
  },
  "leader-append-only": {
    demands: "a leader must never remove entries of its own log",
    otherwise: "Its own copy counts towards the majority: without it, a committed entry could be lost.",
  },
  "log-matching": {
    demands: "entries of the same index and term must be the same, and so must the logs before them",
    otherwise: "Otherwise nobody would notice the difference, and nodes could apply different entries.",
  },
  "log-terms-monotone": {
    demands: "terms must never decrease along a log",
    otherwise:
      "Voters compare the terms of the last entries: if terms could decrease, a candidate that lacks committed entries could win.",
  },
  "leader-completeness": {
    demands: "a new leader must have every entry that was committed before",
    otherwise:
      "A leader that lacks one makes the others drop it, though clients may have been told that it was written.",
  },
  "state-machine-safety": {
    demands: "no two nodes may apply different entries at the same position",
    otherwise: "Their data could differ from then on, and so could their answers.",
  },
  "commit-durable": {
    demands: "an entry may be committed only once it is on the disks of a majority of the voters",
    otherwise:
      "Only then does every majority that can elect a leader include a node that has it; else a write that was confirmed could be gone.",
  },
  "commit-own-term": {
    demands: "a leader may commit entries of older terms only together with a later one of its own",
    otherwise:
      "Until then another node can still be elected and overwrite them, even if a majority has them (figure 8 of the paper).",
  },
  "acknowledge-durable": {
    demands: "a node may say that it has an entry, or count itself for it, only once that is on its disk",
    otherwise:
      "What it has counts towards the majority: after a loss of power, a write that was confirmed could be gone.",
  },
  "durable-survives-restart": {
    demands: "what was on a disk must be there after a restart",
    otherwise:
      "Others have relied on it: a vote could be given twice, or a write that was confirmed could be gone.",
  },
  "acknowledged-committed": {
    demands: "a client may be told of a write only after it was committed",
    otherwise: "Until then, the next leader may not have it, and it could be lost.",
  },
  "applied-committed": {
    demands: "entries must be applied in order, once, and only after they were committed",
    otherwise: "The node's data could be other than those that its log leads to.",
  },
  "equal-state": {
    demands: "nodes that applied the same entries must hold the same data",
    otherwise: "Otherwise what a client is told would depend on the node that it asks.",
  },
  "equal-configuration": {
    demands: "nodes that applied the same entries must agree on who the members are",
    otherwise: "Otherwise they would count different majorities, which could decide different things.",
  },
  "quorums-intersect": {
    demands: "any two majorities must share a node, also while the membership changes",
    otherwise: "Two majorities that share none could elect a leader each.",
  },
  "read-linearizable": {
    demands: "a read must see every commit from before it began",
    otherwise: "A client could be shown an old state as the newest.",
  },
  "match-durable": {
    demands: "a leader may count an entry for a node only once it is on that node's disk, its own included",
    otherwise:
      "Where a copy is counted that is not there, an entry could be committed that too few nodes have.",
  },
  "inflight-limit": {
    demands: "a leader may have no more appends under way to a follower than its limit",
    otherwise: "A follower that is slow or out of reach could be flooded.",
  },
};

export function ruleOf(name: string): Rule | undefined {
  return rules[name];
}
