/** The operations of a run so far. The generator of the final phase sees no event of the load, so clients keep them for it. */
import type { Attempt } from "../../checkers/properties/retries.ts";
import type { Json, Outcome } from "../../core/history/op.ts";

export class AttemptLog {
  readonly attempts: Attempt[] = [];

  /** Forgets all operations, since one workload may be run several times. */
  clear(): void {
    this.attempts.length = 0;
  }

  async record(f: string, input: Json, pending: Promise<Outcome>): Promise<Outcome> {
    const position = this.attempts.push({ f, input, type: "info", output: undefined }) - 1;
    const outcome = await pending;
    this.attempts[position] = {
      f,
      input,
      type: outcome.type,
      output: outcome.type === "ok" ? outcome.value : undefined,
    };
    return outcome;
  }
}
