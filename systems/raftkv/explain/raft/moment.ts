/** The moment at which a rule of raft was seen to break, and what is known to explain it. */

import type { FinishedRun } from "../../../../core/finished-run.ts";
import { fields } from "../../../../core/history/fault-spans.ts";
import type { Json, Nanos, NodeId } from "../../../../core/history/op.ts";
import type { Scene } from "../../../../reports/explain/scene.ts";
import { entries, memberName } from "../violations.ts";

export type Event = FinishedRun["trace"][number];

export type Seen = Pick<FinishedRun, "trace" | "messages">;

export type Watched = Seen & Pick<FinishedRun, "plan" | "history">;

export type Stage = Pick<Scene, "nodes" | "reigns">;

/** When and on whom the observer saw it; with the entry, if one is meant. */
export interface Moment {
  readonly time: Nanos;
  readonly node: NodeId;
  readonly term: number;
  readonly index: number;
  /** The term in which that entry was written, and that of the one that was committed at its place. */
  readonly written: number | undefined;
  readonly committed: number | undefined;
}

/** What a node did in the very step in which it was seen to break a rule. */
export const STEPS: { readonly [kind: string]: (event: Event, nodes: readonly NodeId[]) => string } = {
  "become-candidate": ({ detail }) => `stood for election in term ${String(detail.term)}`,
  "become-leader": ({ detail }) => `became leader of term ${String(detail.term)}`,
  "become-follower": ({ detail }) => `became a follower in term ${String(detail.term)}`,
  "vote-granted": ({ detail }, nodes) =>
    `${detail.pre === true ? "promised its vote" : "gave its vote"} of term ${String(detail.term)} to ${memberName(Number(detail.to), nodes)}`,
  "log-truncated": (event) => `replaced ${entries(event)} of its log by what its leader had`,
  "process-started": () => "was started again",
  "snapshot-restored": () => "received a snapshot of its leader",
};

export function momentOf(evidence: Json): Moment | undefined {
  const { time, node, term, index, written, committed } = fields(evidence);
  if (typeof time !== "number" || typeof node !== "string" || typeof term !== "number") return undefined;
  const termOf = (value: Json | undefined) => (typeof value === "number" ? value : undefined);
  return {
    time,
    node,
    term,
    index: Number(index),
    written: termOf(written),
    committed: termOf(committed),
  };
}
