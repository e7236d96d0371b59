/** What the parts of a comparison of suites take and give. */
import type { Omission } from "../../core/scope.ts";
import type { Subject } from "../campaign/suite/declarations.ts";
import type { Suite } from "../campaign/suite/suite.ts";
import type { CellSummary, SuiteFinding, SuiteSummary } from "../campaign/suite/summary.ts";
import type { Tested } from "../campaign/suite/tested.ts";
import type { Trial } from "../campaign/suite/trial.ts";
import type { Arm } from "../decide/question.ts";
import type { Difference, Sides } from "./comparison.ts";

export type ComparedTrial = Pick<Trial, "cell" | "seed" | "failures" | "seen">;

/** The measuring runs of one test on one side. */
interface Measured extends Arm {
  /** In seconds, if the test does not have the default. */
  readonly probeInterval?: number | undefined;
}

export interface ComparedCell
  extends Pick<CellSummary, "id" | "state" | "valid" | "invalid" | "unknown" | "impossible"> {
  readonly tested?: Pick<Tested, "kind" | "place"> &
    Partial<Pick<Tested, "workload" | "faults" | "checkers">>;
}

/** One side: a stored night, or all that `suite --against` has run on one commit. */
export interface ComparedSuite {
  readonly summary: Pick<SuiteSummary, "broken" | "methods"> & {
    readonly cells: readonly ComparedCell[];
    readonly findings: readonly Pick<SuiteFinding, "signature" | "known" | "trials" | "cells">[];
  };
  /** They tell how often each bug shows. */
  readonly trials: readonly ComparedTrial[];
  /** By test. All figures come from here. */
  readonly measured: ReadonlyMap<string, Measured>;
}

export interface Rules extends Pick<Suite, "maxSlowdown"> {
  readonly sides?: Sides;
}

/** A test whose further trials would help: to tell whether a bug is new, to end a doubt, or to answer another open question. */
export interface Need {
  readonly test: string;
  readonly reason: "bug" | "doubt" | "precision";
  /** The signature of the bug. */
  readonly signature?: string;
}

export interface Assessment {
  /** What the user has declared. It has held, unless the row is worse or has a doubt. */
  readonly subject?: Subject;
  readonly row?: Difference;
  readonly omission?: Omission;
  readonly needs?: readonly Need[];
}

export function trialsOf({ valid, invalid, unknown }: ComparedCell): number {
  return valid + invalid + unknown;
}
