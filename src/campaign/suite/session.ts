/** What only a suite is told about how to run, and the events that only a suite has. */

import { quote } from "shlex";
import type { Session } from "../session.ts";
import type { CellState } from "./summary.ts";

export interface SuiteSession extends Session<SuiteEvent> {
  /** The words of the flags for a checkout of the reference. Undefined if a checkout cannot load the project. */
  readonly checkouts?:
    | { readonly build?: string | undefined; readonly allow?: readonly string[] | undefined }
    | undefined;
  /** The file that gets the figures of a suite, so that they can be its reference. */
  readonly saveReference?: string | undefined;
  /** Whether a suite leaves out the report of each test's first trial, which it stores even if that trial passes. */
  readonly storesNoPass?: boolean;
  /** Whether all runs of the suite's tests are measuring runs, as in some rounds of a checkout. */
  readonly onlyMeasures?: boolean;
}

/** The flags that a night needs again when it is resumed. */
export function flagsOfLimits({ checkouts, saveReference }: SuiteSession): string[] {
  return Object.entries({ build: checkouts?.build, "save-reference": saveReference }).flatMap(
    ([flag, value]) => (value === undefined ? [] : `--${flag} ${quote(value)}`),
  );
}

export type SuiteEvent = CellsEvent | CellEvent;

/** A suite begins with the cells of these `ids`. */
export interface CellsEvent {
  readonly kind: "cells";
  readonly ids: readonly string[];
}

/**
 * A cell of a suite has finished, has failed for the first time, or cannot run here. The review at the suite's end has
 * the last word: it decides whether a failure in the state `review` is an accepted finding, and may fail further cells,
 * which are then reported again.
 */
export interface CellEvent {
  readonly kind: "cell";
  readonly id: string;
  readonly state: CellState | "review";
  /** The cell's figures, or what is wrong with it. */
  readonly text: string;
}
