/** The rules that can be checked on the wire, and the first breach of each. */
import type { Anomaly, Facts } from "../../core/checker.ts";
import type { Nanos, NodeId } from "../../core/history/op.ts";
import type { Omission } from "../../core/scope.ts";
import type { RaftField } from "./declaration.ts";

export const RAFT_INVARIANTS = "raft-invariants";

/**
 * What a rule rests on beside its fields: known voters, votes that are no pre-votes, entries whose indexes are known,
 * every message, and replies that have a known request.
 */
export type Premise = "voters" | "real votes" | "indexes" | "all messages" | "pairs";

/** Why a rule cannot be decided, and the line of `protocol` that would settle it. */
export type Doubt = Pick<Omission, "why" | "remedy">;

export interface Rule {
  /** What holds. */
  readonly rule: string;
  readonly needs: readonly (RaftField | Premise)[];
}

const LOG = ["entries", "prevLogIndex", "entryTerm", "indexes"] as const;
const LAST = ["lastLogIndex", "lastLogTerm"] as const;
const ACKNOWLEDGED = [...LOG, "success", "pairs", "all messages"] as const;
const COUNTED = [...LOG, "leaderCommit", "success", "voters", "all messages"] as const;

/** By the name of the anomaly that breaks each. */
export const RULES = {
  "two leaders of a term": { rule: "one leader per term", needs: [] },
  "double vote": { rule: "one vote per term", needs: ["voteGranted", "real votes"] },
  "term regression": { rule: "terms never fall", needs: ["real votes"] },
  "leader without a majority": {
    rule: "election by a majority",
    needs: ["voteGranted", "real votes", "voters", "all messages"],
  },
  "log mismatch": { rule: "log matching", needs: LOG },
  "command mismatch": { rule: "one command per entry", needs: [...LOG, "command"] },
  "committed entry lost": { rule: "leader completeness", needs: [...LOG, ...LAST, "leaderCommit"] },
  "commit without a majority": { rule: "commit by a majority", needs: COUNTED },
  "commit of an earlier term": { rule: "commit in the current term", needs: COUNTED },
  "vote for a stale log": {
    rule: "election restriction",
    needs: [...ACKNOWLEDGED, ...LAST, "voteGranted", "real votes"],
  },
  "acknowledged entry lost": { rule: "acknowledged entries survive", needs: [...ACKNOWLEDGED, ...LAST] },
} as const satisfies { readonly [anomaly: string]: Rule };

export type Breach = keyof typeof RULES;

/** Something that a node has sent. `process` counts its earlier processes. */
export interface Sent {
  readonly node: NodeId;
  readonly process: number;
  readonly time: Nanos;
}

/** What a breach contradicts, with a few words that follow the name of its node. */
export interface Earlier extends Sent {
  readonly label: string;
}

/** What looks like a breach. It convicts if no doubt remains at the end of the run. */
interface Suspicion {
  readonly name: Breach;
  readonly anomaly?: Anomaly;
  doubt(): Doubt | undefined;
}

export class Breaches {
  /** For each rule, the first with a doubt and the first without, in the order in which they happened. */
  readonly suspicions = new Map<string, Suspicion>();
  /** Set once the rules need not hold any more. */
  isOver = false;

  /** The rule is broken by one reading of the messages, and kept by another. */
  doubt(name: Breach, doubt: Doubt): void {
    if (!this.isOver && !this.suspicions.has(name)) this.suspicions.set(name, { name, doubt: () => doubt });
  }

  /** `index` is the entry at fault. `explanation` is a clause, and gets a remark if the node has restarted since it sent `earlier`. */
  add(
    name: Breach,
    { node, process, time, index }: Sent & { readonly index?: number },
    term: number,
    explanation: string,
    earlier?: Earlier,
    doubt: Suspicion["doubt"] = () => undefined,
  ): void {
    const key = `${name} ${doubt()?.why}`;
    if (this.isOver || this.suspicions.has(key)) return;
    const restart = earlier?.node === node && earlier.process !== process ? ", after a restart" : "";
    const facts: Facts = {
      node,
      term,
      ...(index !== undefined && { index }),
      rule: RULES[name].rule,
      ...(earlier && { earlier: { node: earlier.node, time: earlier.time, label: earlier.label } }),
    };
    const guarantee = `raft: ${RULES[name].rule}`;
    const anomaly = { name, guarantee, explanation: `${explanation}${restart}.`, witness: [], time, facts };
    this.suspicions.set(key, { name, anomaly, doubt });
  }
}
