/** A thread is what happened to one lease, one key, or one node's watches of some keys, from their beginning to the failure. */
import { patternOf } from "../../../checkers/end-state/keys.ts";
import { strings } from "../../../core/history/fault-spans.ts";
import type { Operation } from "../../../core/history/history.ts";
import type { Nanos, NodeId } from "../../../core/history/op.ts";
import type { Keys } from "../../../protocols/wire/etcd/keys.ts";
import type { Access, Recorded } from "../../../protocols/wire/etcd/store.ts";
import type { Row } from "../../explain/row.ts";
import type { Diagnosis, Period } from "../background.ts";
import type { Focus } from "../focus.ts";

export interface Thread {
  readonly kind: "lease" | "watch" | "key";
  readonly node: NodeId;
  readonly keys: readonly Keys[];
  /** What a checker's words would call it. */
  readonly names: readonly string[];
  /** `lasting`: the node or the store still lacks something at the failure. `passing`: that was made up for. */
  readonly trouble: "lasting" | "passing" | "none";
  readonly period: Period;
  /** Whether it is part of an operation, as the lease of a lock may be, so that the calls of operations matter too. */
  readonly isInOperation?: boolean;
  /** Only if it accounts for the wrong end state. */
  readonly diagnosis?: Diagnosis | undefined;
  /** Of several with a diagnosis, only those with the best evidence count. */
  readonly evidence?: number;
  /** Their ranks are among `PARTS`. */
  rows(): Told[];
}

/** A row, and the request that it stands for. */
export type Told = Row & { readonly request?: Recorded };

/** What went wrong, what is needed to understand that, and what surrounds it. */
export const PARTS = { core: 0, support: 1, aside: 2 } as const;

/** The messages of one etcd up to the failure. */
export interface Source {
  readonly focus: Focus;
  readonly service: string;
  readonly messages: readonly Recorded[];
  readonly accesses: readonly Access[];
  operationOf(request: Recorded): Operation | undefined;
  /** " on store-2", or nothing if it has one member. */
  memberOf(request: Recorded): string;
  /** The row of a request and its reply. */
  rowOf(request: Recorded, rank: number): Told;
}

/** Whether the record has all that the nodes sent in this time. What a fault holds back may never get into it. */
export function isUndisturbed({ incident }: Focus, from: Nanos, until: Nanos): boolean {
  return !incident.scene.spans.some((span) => span.from <= until && span.until >= from);
}

/** When the node's process began that ran at this time. */
export function startedAt({ incident }: Focus, node: NodeId, time: Nanos): Nanos {
  const ended = incident.scene.outages.findLast(
    (each) => each.node === node && each.kind === "down" && each.from < time,
  );
  return ended?.from ?? 0;
}

/** The keys that the store has in the end of the family of `key`; undefined unless it has too few or too many of them. */
export function wrongFamily(
  { incident: { anomaly } }: Focus,
  name: string,
  key: string,
): readonly string[] | undefined {
  const { field, keys = null } = anomaly.facts ?? {};
  return anomaly.name === name && String(field).endsWith(`: ${patternOf(key)}`) ? strings(keys) : undefined;
}

export function sentence(node: NodeId, time: Nanos, text: string, rank: number): Told {
  return { node, who: node, time, text, rank };
}

/** A sentence on the response that arrives at this time. */
export function arrival(node: NodeId, time: Nanos, text: string, rank: number): Told {
  return { ...sentence(node, time, text, rank), event: "response" };
}
