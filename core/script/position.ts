/** Which step of a script by roles was playing when. The player traces the beginning of each. */
import type { ClusterEvent } from "../cluster.ts";
import type { Nanos } from "../history/op.ts";
import type { RunResult } from "../result.ts";

export const STEP_BEGINS = "phase-step";
/** A step has gone on without the service that it waited for. */
export const STEP_UNSERVED = "phase-step-unserved";

interface Played {
  readonly trace: readonly ClusterEvent[];
  readonly result: Pick<RunResult, "phases">;
}

/** The position of the last step that began. */
export function lastStepIn(trace: Played["trace"]): number | undefined {
  const begun = trace.findLast(({ kind }) => kind === STEP_BEGINS);
  return begun && Number(begun.detail.position);
}

/** The position of the step at a time of the history. Undefined before the first step, and from the recovery on. */
export function stepAt({ trace, result }: Played, time: Nanos): number | undefined {
  const timeOf = (phase: string): Nanos => trace.find(({ kind }) => kind === phase)?.time ?? Infinity;
  const traced = time + timeOf("phase-load") - (result.phases.load ?? 0);
  if (traced >= timeOf("phase-recovery")) return undefined;
  const begun = trace.findLast((event) => event.kind === STEP_BEGINS && event.time <= traced);
  return begun && Number(begun.detail.position);
}
