/** The error of a study that has no result. */
import { UsageError } from "../../../core/usage-error.ts";

/** A confirmation or an interrupted study has too few runs for a comparison. A violation in one of them is reported all the same. */
export class UnfinishedStudy extends UsageError {
  /** A sentence for each configuration that broke a guarantee. */
  readonly violations: readonly string[];

  constructor(done: number, planned: number, violations: readonly string[]) {
    const shortage = `--budget: ran out after ${done} of ${planned} runs, and a result needs two runs of each configuration`;
    super([...violations, shortage].join("\n"));
    this.violations = violations;
  }
}
