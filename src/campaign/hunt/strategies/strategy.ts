/** A strategy is a source of a hunt's trials. */

import type { Random } from "../../../../core/runtime/random.ts";
import type { Engine } from "../../engine.ts";
import type { CaseEntry } from "../../explore/explorer.ts";
import type { Observation } from "../../observation/observation.ts";
import type { WorkloadChoice } from "../../space/space.ts";
import type { Parent } from "../chooser.ts";
import type { HuntTask } from "../trial.ts";

export interface Strategy {
  /** Without it, the strategy applies in each of its turns. */
  applies?(turn: Turn): boolean;
  /** `work` is its share in the scheduler's table. */
  propose(turn: Turn, work: number): Proposal | undefined;
  /** Gets the trials of all strategies. */
  absorb?(trial: Finished): void;
}

export type Trial = Omit<HuntTask, "known">;

/** A promise stands for a case that is running, and records its own result. */
export type Proposal = Trial | Promise<void>;

/** What a strategy knows about the next trial. */
export interface Turn {
  /** An earlier draft to repeat or to vary. */
  readonly parent?: Parent | undefined;
  /** The seconds that a slow trial can afford between two bursts. */
  readonly waits?: readonly number[];
  /** Less than 1 for a choice that keeps leading to a known violation. */
  readonly weight?: (key: string) => number;
  /** Its number among all trials. */
  readonly number: number;
  readonly random: Random;
  /** The workload that is due. */
  readonly workload: WorkloadChoice;
  /** What remains of the hunt's budget. */
  readonly secondsLeft: number;
  /** Runs a case, and records its entries. */
  readonly engine?: Engine<CaseEntry> | undefined;
  /** Set if the faults are to start at random times, as in a plain run, so that the run is not dense. */
  readonly isPlain?: boolean;
}

export interface Finished {
  readonly task: HuntTask;
  /** Undefined if it could not be run. */
  readonly seen: Observation | undefined;
  readonly isOrdinary: boolean;
  /** In events. */
  readonly cost: number;
  /** Whether it ended with a known violation, or could not be run. */
  readonly wasted: boolean;
}
