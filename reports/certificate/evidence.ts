/** What certificates are made of: operations of a history as the verifier takes them, each with a name for readers. */
import type { Operation } from "../../core/history/history.ts";
import { shown } from "../html/html.ts";
import type { Certified, Step } from "./verifier.ts";

export interface Evidence {
  /** What puts the operations in order: when they were asked for and answered, or the revisions of the store. */
  readonly order: "time" | "revision";
  readonly operations: readonly Named[];
}

export interface Named extends Certified {
  readonly name: string;
}

/** What was asked for, in characters; beyond that, the function has to do. */
const LONGEST_NAME = 24;

export function nameOf({ f, key, input, process }: Operation): string {
  const asked = [f, key ?? "", input === null ? "" : shown(input)].filter((part) => part !== "").join(" ");
  return `${asked.length > LONGEST_NAME ? f : asked} of client ${process}`;
}

/** An operation in real time: one that may still have happened at any later time has no completion. */
export function inTime(operation: Operation, steps: readonly Step[]): Named {
  const { type, invokeIndex, completeIndex } = operation;
  const completed = type === "ok" ? completeIndex : null;
  return { name: nameOf(operation), invoked: invokeIndex, completed, steps };
}

/** Something that made a revision, or happened in the state of one. */
export function atRevision(name: string, revision: number, steps: readonly Step[]): Named {
  return { name, invoked: revision, completed: revision, steps };
}
