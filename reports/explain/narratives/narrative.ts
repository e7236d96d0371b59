/** A violation in the terms of its workload: watches, leases or statements, in place of the raw operations of its witness. */
import { type ClientNote, notesIn } from "../../../core/cluster/client-notes.ts";
import { type FaultSpan, type Fields, fields } from "../../../core/history/fault-spans.ts";
import type { Operation } from "../../../core/history/history.ts";
import type { Json, Nanos, Signature } from "../../../core/history/op.ts";
import { sentence } from "../../html/format.ts";
import { type Contradiction, linking } from "../contradiction.ts";
import type { Incident, Recording } from "../incident.ts";
import { endOf } from "../operations.ts";
import type { Labelled, NodeEvent, Row } from "../row.ts";

export interface Narrative {
  /** Each replaces the glossary's. */
  readonly title?: string | undefined;
  readonly clause?: string | undefined;
  /** Five at most, or four to leave room for a fault. The first screen has room for about 45 words of them. */
  readonly steps: readonly Row[];
  /** The contradiction, between operations of the steps. */
  readonly edges?: readonly (readonly [from: Operation, to: Operation, label: string])[];
  /** When it went wrong, which may be long before it showed. Faults and elections are taken from this period. */
  readonly period?: readonly [from: Nanos, until: Nanos] | undefined;
  /** The faults that led to it, if those are known. */
  readonly faults?: readonly FaultSpan[] | undefined;
  /** The steps explain it whole, so leaders and logs would only distract. */
  readonly isComplete?: boolean;
}

/** Undefined if the records do not bear the narrative out. `culprit` is the last of the witness if the checker names none. */
export type Narrator = (incident: Incident<Recording>, culprit: Operation) => Narrative | undefined;

type Label = Pick<Labelled, "call" | "time" | "isLocal"> & { readonly result?: string };

export function operationStep(operation: Operation, label: Label, text: string): Row {
  const marks = [{ operation, result: "ok", ...label }];
  return { text: sentence(text), time: label.time ?? endOf(operation), rank: 0, marks };
}

/** A moment or a period, on the lane of a process or, without one, of a node. */
export function eventStep(
  { node = "", process }: { readonly node: string | undefined; readonly process?: number },
  mark: Pick<NodeEvent, "time" | "until" | "label"> & Partial<Pick<NodeEvent, "kind">>,
  text: string,
): Row {
  return {
    text: sentence(text),
    time: mark.time,
    rank: 0,
    marks: [{ node, process, kind: "other", ...mark }],
  };
}

export function contradictionIn({ steps, edges = [] }: Narrative): Contradiction {
  return {
    rows: steps.map((step) => ({ ...step, isEssential: step.rank === 0 })),
    edges: edges.map(([from, to, label]) => ({ ...linking(from, to), kind: "missed", label })),
  };
}

/** The operations, with the signature of the checker that found the anomaly. */
export function operationsOf<S extends Signature>({ history }: Recording): readonly Operation<S>[] {
  return history.client as unknown as readonly Operation<S>[];
}

export function workloadOptionsOf({ plan }: Recording): Fields {
  return fields((plan?.workloadOptions ?? null) as Json);
}

/** In the time of the history, whose clock starts a little after the trace's on a real backend. */
export function notesOf({ trace, result }: Recording): ClientNote[] {
  const [traced, recorded] = [trace.find(({ kind }) => kind === "phase-load")?.time, result?.phases?.load];
  const lead = traced === undefined || recorded === undefined ? 0 : traced - recorded;
  return notesIn(trace).map((note) => ({ ...note, time: note.time - lead }));
}

/** What the operation's process had noted when it completed. */
export function notesUpTo(run: Recording, { process, completeTime }: Operation): ClientNote[] {
  return notesOf(run).filter((note) => note.process === process && note.time <= completeTime);
}
