/** The standard names of what the store's observers find, and what each of Raft's invariants requires. */

import type { Invariant } from "../../../protocols/raft/journal/violation.ts";
import type { Entry } from "../../../reports/explain/glossary.ts";
import type { Stall } from "../observers/progress/subject.ts";

/** The clause is for explanations that are too long for a headline. */
const INVARIANTS: { readonly [name in Invariant]: readonly [title: string, clause: string] } = {
  "election-safety": ["Election safety violated", "a term has two leaders"],
  "one-vote-per-term": ["Double vote", "a node voted twice in one term"],
  "vote-up-to-date": [
    "Election restriction violated",
    "{node} voted for a candidate whose log is behind its own",
  ],
  "vote-kept": ["Vote changed", "a node dropped or changed its vote"],
  "monotone-state": ["Term or commit index decreased", "a node's state went back"],
  "promise-survives-restart": [
    "Term or vote not persisted",
    "{node} restarted without a term or vote that it had sent",
  ],
  "leader-append-only": ["Leader append-only violated", "a leader changed its own log"],
  "log-matching": ["Log matching violated", "{node}'s log is inconsistent at index {index}"],
  "log-terms-monotone": ["Log terms out of order", "{node}'s entry at index {index} has an impossible term"],
  "leader-completeness": [
    "Leader completeness violated",
    "{node} leads term {term} without committed index {index}",
  ],
  "state-machine-safety": [
    "State machine safety violated",
    "{node} departs from the committed log at index {index}",
  ],
  "commit-durable": ["Commit without quorum", "{node} commits index {index} in term {term} too early"],
  "commit-own-term": ["Commit of an earlier term's entry", "a leader committed it by counting replicas"],
  "acknowledge-durable": [
    "Acknowledgement before fsync",
    "a node acknowledged an entry that was not durable",
  ],
  "acknowledge-matching": [
    "Acknowledgement of another entry",
    "{node} acknowledged index {index}, where its log differs from the leader's",
  ],
  "durable-survives-restart": ["Durable state lost", "{node} restarted without what its disk had held"],
  "acknowledged-committed": [
    "Acknowledgement before commit",
    "a write was acknowledged that was not committed",
  ],
  "applied-committed": [
    "Entry applied out of turn",
    "a node applied an entry too early, again or out of order",
  ],
  "equal-state": ["Replica divergence", "{node}'s state at index {index} differs[ in its {parts}]"],
  "equal-configuration": ["Configuration divergence", "{node} has another membership at index {index}"],
  "quorums-intersect": [
    "Disjoint quorums",
    "the membership change at index {index} allows two separate quorums",
  ],
  "one-change-at-a-time": [
    "Overlapping membership changes",
    "leader {node} appended the change at index {index} too early",
  ],
  "read-linearizable": [
    "Stale read index",
    "{node} accepted a read while it did not know of the newest committed write",
  ],
  "match-durable": ["Wrong match index", "leader {node} has a wrong match index, {index}"],
  "inflight-limit": ["In-flight limit exceeded", "a leader sent too many appends"],
};

const REQUIREMENTS: { readonly [name in Invariant]: string } = {
  "election-safety": "At most one leader is elected in a term.",
  "one-vote-per-term": "A node votes for at most one candidate in a term.",
  "vote-up-to-date": "A node votes only for a candidate whose log is at least as up to date as its own.",
  "vote-kept": "A vote stands for its whole term.",
  "monotone-state": "A node's term and commit index never decrease.",
  "promise-survives-restart": "A node persists its term and vote before it sends them.",
  "leader-append-only": "A leader never overwrites or deletes entries of its log.",
  "log-matching": "Logs that have an entry with the same index and term are identical up to it.",
  "log-terms-monotone": "Terms never decrease along a log, and none exceeds the node's own.",
  "leader-completeness": "A leader has every entry that was committed in earlier terms.",
  "state-machine-safety": "No two nodes commit or apply different entries at the same index.",
  "commit-durable": "An entry is committed only by a leader, once it is durable on a quorum.",
  "commit-own-term":
    "A leader commits entries of earlier terms only through one of its own (figure 8 of the Raft paper).",
  "acknowledge-durable": "A node acknowledges an entry only once it is durable.",
  "acknowledge-matching": "A node acknowledges only entries that its leader has.",
  "durable-survives-restart": "What was durable is there after a restart.",
  "acknowledged-committed": "A write is acknowledged only after it is committed.",
  "applied-committed": "Entries are applied in order, once, and only after they are committed.",
  "equal-state": "Nodes that have applied the same entries hold the same state.",
  "equal-configuration": "Nodes that have applied the same entries have the same membership.",
  "quorums-intersect": "Every quorum of a configuration intersects every quorum of the next.",
  "one-change-at-a-time":
    "A leader changes the membership only once the last change and an entry of its own term are committed.",
  "read-linearizable": "A read index covers every entry that was committed before the read.",
  "match-durable": "A leader counts an entry for a node only once it is durable there.",
  "inflight-limit": "A leader has no more appends in flight to a follower than its limit.",
};

/** Those that clients can see as well are in the general glossary. */
const STALLS: { readonly [name in Stall]?: string } = {
  "needless election": "{node} campaigned before its election timeout",
  "overdue election": "{node} did not campaign after its election timeout",
  "no leader": "a connected quorum elected none",
  "missing heartbeat": "leader {node} did not send one that was due",
  "needless step-down": "{node} stepped down although a quorum had responded",
  "leader without quorum": "{node} did not step down despite checkQuorum",
  "disrupted leader": "{node} broke a rule of preVote or checkQuorum",
  "stalled transfer": "a leadership transfer did not finish on {node}",
  "removed member stays": "{node} keeps running after its removal",
  "stalled replication": "a follower does not catch up with {node}",
  "stalled commit": "the commit index of {node} does not advance",
  "stalled apply": "{node} does not apply a committed entry",
  "unanswered request": "a request waits too long on {node}",
  "needless refusal": "leader {node} refused a request without cause",
  "lease not expired": "leader {node} did not revoke an expired lease",
  "missing checkpoint": "leader {node} did not record a lease's remaining TTL",
  "missing snapshot": "{node} did not take or finish a snapshot that was due",
  "log not truncated": "{node} keeps log that a snapshot replaces",
  "resource leak": "{node} keeps unused resources",
};

export const anomalies: { readonly [name: string]: Entry } = Object.fromEntries([
  ...Object.entries(INVARIANTS).map(([name, [known, what]]) => [name, { known, what }]),
  ...Object.entries(STALLS).map(([name, what]) => [name, { what }]),
]);

/** Undefined for what is no invariant of Raft. */
export function requirementOf(name: string): string | undefined {
  return Object.hasOwn(INVARIANTS, name) ? REQUIREMENTS[name as Invariant] : undefined;
}
