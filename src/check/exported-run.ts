/** An exported run has its history, but neither its trace nor the settings of the checks beside the workload's. */
import type { Verdict } from "../../core/checker.ts";
import type { Origin } from "../../core/history/formats/origin.ts";
import { isTimely, without } from "../../core/runner/starvation.ts";
import type { Omission } from "../../core/scope.ts";

/** The checks that the run did not pass, and that the file has no verdict of. */
export function notRepeated(verdicts: readonly Verdict[], origin: Origin = {}): Omission[] {
  return Object.entries(origin.verdicts ?? {})
    .filter(([name]) => !verdicts.some(({ checker }) => checker === name))
    .map(([what, validity]) => ({
      what,
      why: `it was ${validity} in the exported run, and only the run's directory has what this check needs`,
    }));
}

/** The trace of a run may show that a busy machine explains a delay, or that a lost host explains anything. */
export function withDoubtsOfRun(verdicts: readonly Verdict[], origin: Origin = {}): readonly Verdict[] {
  const { verdicts: ofRun = {} } = origin;
  return verdicts.flatMap((verdict) =>
    without(
      [verdict],
      ({ guarantee }) =>
        ofRun[verdict.checker] === "unknown" && (isTimely(guarantee) || ofRun.progress === "unknown"),
      ({ name }) => `${name}, which the exported run did not count; check the run's directory to see why`,
    ),
  );
}
