/** The rules that can be checked on the wire, and the first breach of each. */
import type { Anomaly, Facts } from "../checker.ts";
import type { Nanos, NodeId } from "../history/op.ts";
import type { RaftField } from "./declaration.ts";

export const RAFT_INVARIANTS = "raft-invariants";

/** What a rule rests on beside its fields: a fixed set of voters, every message, and replies that have a known request. */
export type Premise = "voters" | "all messages" | "pairs";

export interface Rule {
  /** What holds. */
  readonly rule: string;
  readonly needs: readonly (RaftField | Premise)[];
}

const LOG = ["entries", "prevLogIndex", "entryTerm"] as const;
const LAST = ["lastLogIndex", "lastLogTerm"] as const;
const ACKNOWLEDGED = [...LOG, "success", "pairs", "all messages"] as const;
const COUNTED = [...LOG, "leaderCommit", "success", "voters", "all messages"] as const;

/** By the name of the anomaly that breaks each. */
export const RULES = {
  "two leaders of a term": { rule: "one leader per term", needs: [] },
  "double vote": { rule: "one vote per term", needs: ["voteGranted"] },
  "term regression": { rule: "terms never fall", needs: [] },
  "leader without a majority": {
    rule: "election by a majority",
    needs: ["voteGranted", "voters", "all messages"],
  },
  "log mismatch": { rule: "log matching", needs: LOG },
  "command mismatch": { rule: "one command per entry", needs: [...LOG, "command"] },
  "committed entry lost": { rule: "leader completeness", needs: [...LOG, ...LAST, "leaderCommit"] },
  "commit without a majority": { rule: "commit by a majority", needs: COUNTED },
  "commit of an earlier term": { rule: "commit in the current term", needs: COUNTED },
  "vote for a stale log": { rule: "election restriction", needs: [...ACKNOWLEDGED, ...LAST, "voteGranted"] },
  "acknowledged entry lost": { rule: "acknowledged entries survive", needs: [...ACKNOWLEDGED, ...LAST] },
} as const satisfies { readonly [anomaly: string]: Rule };

export type Breach = keyof typeof RULES;

/** Something that a node has sent. `process` counts its earlier processes. */
export interface Sent {
  readonly node: NodeId;
  readonly process: number;
  readonly time: Nanos;
}

/** What a breach contradicts, with a few words for a picture. */
export interface Earlier extends Sent {
  readonly label: string;
}

export class Breaches {
  /** In the order in which they happened. */
  readonly first = new Map<Breach, Anomaly>();
  /** Set once the rules need not hold any more. */
  isOver = false;

  /** `explanation` is a clause. It gets a remark if the node has restarted since it sent `earlier`. */
  add(
    name: Breach,
    { node, process, time }: Sent,
    term: number,
    explanation: string,
    earlier?: Earlier,
  ): void {
    if (this.isOver || this.first.has(name)) return;
    const restart = earlier?.node === node && earlier.process !== process ? ", after a restart" : "";
    const facts: Facts = {
      node,
      term,
      ...(earlier && { earlier: { node: earlier.node, time: earlier.time, label: earlier.label } }),
    };
    const guarantee = `raft: ${RULES[name].rule}`;
    this.first.set(name, {
      name,
      guarantee,
      explanation: `${explanation}${restart}.`,
      witness: [],
      time,
      facts,
    });
  }
}
