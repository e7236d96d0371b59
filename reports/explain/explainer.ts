/**
 * What a system adds to its reports. Without it a report has what holds for any system: the anomaly, its witness, the
 * faults, operations, charts, logs and messages. All of it is plain data or text; the page is made from that.
 */

import type { Operation } from "../../core/history/history.ts";
import type { Nanos } from "../../core/history/op.ts";
import type { FinishedRun } from "../../core/result/finished-run.ts";
import type { MessageRecord } from "../../core/result.ts";
import type { Logs } from "./consensus/logs.ts";
import type { Entry } from "./glossary.ts";
import type { Incident } from "./incident.ts";
import type { NodeEvent } from "./row.ts";
import type { Leaders } from "./scene.ts";

export interface ExplainedSystem {
  /** Adds to reports what only the system knows. It reads finished runs, and no verdict depends on it. */
  readonly explain?: Explainer;
}

/** Adds what only the system knows to its reports. */
export interface Explainer {
  /** Explains the violation that a report is about. */
  violation?(violation: Incident): Explanation | undefined;
  /** What anomalies mean, by name: those of the system's own checkers, or in place of the general wording. */
  readonly anomalies?: { readonly [name: string]: Entry };
  /** Finds which node led when, for the picture and the viewer. */
  readonly leaders?: Leaders;
  /**
   * Returns when the cluster last made progress. That is the time of a violation that has neither a witness nor a time.
   */
  lastProgress?(run: FinishedRun): Nanos | undefined;
  readonly diagram?: DiagramStyle;
}

/** A system's additions to a report. Lists of strings are paragraphs, and omitted fields keep their default text. */
export interface Explanation {
  /** The violation in one sentence, in place of its standard name and values. */
  readonly headline?: string | undefined;
  /** A more exact name for the violation, shown before the same values. */
  readonly title?: string | undefined;
  /** Candidates for the steps of the first screen, the most important first. */
  readonly steps?: readonly Cause[] | undefined;
  /** When it went wrong, if that was before it showed. The steps name the faults of this period. */
  readonly period?: readonly [from: Nanos, until: Nanos] | undefined;
  /** What was seen, in place of the checker's explanation. */
  readonly observed?: readonly string[] | undefined;
  /** Operations beside the witness that belong to the proof. */
  readonly related?: readonly Operation[] | undefined;
  /** What led to it, in order of time. */
  readonly causes?: readonly string[] | undefined;
  /** What followed from it. */
  readonly effects?: readonly string[] | undefined;
  /** The state of the nodes that handled the requests. */
  readonly beliefs?: readonly string[] | undefined;
  /** What should have held. */
  readonly guarantee?: readonly string[] | undefined;
  /** What a reader has to know of the system and its settings. */
  readonly setting?: readonly string[] | undefined;
  /** The checkers whose findings this explanation includes, so that they are not listed again. */
  readonly covers?: readonly string[] | undefined;
  /** One more column in the tables of operations. */
  readonly column?: { readonly title: string; of(operation: Operation): string | undefined } | undefined;
  readonly tables?: readonly Table[] | undefined;
  /**
   * The replicated logs at the violation.
   *
   * @hidden
   */
  readonly logs?: Logs | undefined;
  /** More moments around which messages are drawn. */
  readonly moments?: readonly Moment[] | undefined;
}

/** Something that happened inside the cluster and bears on the violation. */
export interface Cause {
  /** One sentence of about a dozen words. */
  readonly text: string;
  readonly time: Nanos;
  /** What to mark in the picture. */
  readonly events?: readonly NodeEvent[];
  /** The label of an edge between the first two events, if those cannot both be right. */
  readonly conflict?: string | undefined;
}

export interface Table {
  readonly title: string;
  /** How to read it. */
  readonly note?: string;
  readonly columns: readonly string[];
  /** A list in a cell is one line for each item. */
  readonly rows: readonly (readonly (number | string | readonly string[])[])[];
}

export interface Moment {
  readonly title: string;
  readonly time: Nanos;
}

/**
 * How the messages of a simulated run are drawn. Types are those of a message's `fields`; patterns, for systems that
 * give no fields, are matched against its description.
 */
export interface DiagramStyle {
  /** Up to two kinds of messages between nodes get a colour of their own; the first stands out. */
  readonly kinds?: readonly {
    readonly name: string;
    readonly types?: readonly string[];
    readonly pattern?: RegExp;
  }[];
  /** Heartbeats and acknowledgements: the viewer hides them at first, and leaves them out first of a long run. */
  readonly routineTypes?: readonly string[];
  readonly routine?: RegExp;
  /** The events of the trace to mark on a node's line, by kind, each with its symbol. By default all, with a dot. */
  readonly marks?: { readonly [kind: string]: string };
}

/** Whether a message is of one of the types, or has a description that matches the system's pattern. */
export function isMessageOf(
  { fields, what }: MessageRecord,
  types: readonly string[] = [],
  pattern?: RegExp,
): boolean {
  return (
    (fields !== undefined && types.includes(fields.type)) ||
    (pattern !== undefined && what.search(pattern) >= 0)
  );
}
