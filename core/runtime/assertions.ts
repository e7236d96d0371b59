/** Assertions from inside a system, as Antithesis has them, and the record of what they came to in one run. */

import { z } from "zod";
import type { Json, Nanos, NodeId } from "../history/op.ts";

/**
 * The assertions of a simulated node. An assertion is identified by its message, which should be a constant; what
 * varies goes into `details`.
 */
export interface Assertions {
  /** Makes the run invalid if `condition` is false. The node keeps running. */
  always(condition: boolean, message: string, details?: Json): void;
  /** `condition` has to be true at least once in a sweep; a hunt looks for such runs. */
  sometimes(condition: boolean, message: string, details?: Json): void;
  /** Makes the run invalid. The node keeps running. */
  unreachable(message: string, details?: Json): void;
}

export type AssertionKind = keyof Assertions;

export interface Evaluation {
  readonly kind: AssertionKind;
  readonly message: string;
  /** Undefined if the assertion is only declared. An `unreachable` that is reached has failed. */
  readonly passed: boolean | undefined;
  /** True if the assertion has to be reached, and to hold, in at least one run of a campaign. */
  readonly mustHit: boolean;
  readonly details?: Json | undefined;
  /** File and line. */
  readonly location?: string | undefined;
}

const AssertionSummaryFields = z.object({
  kind: z.enum(["always", "sometimes", "unreachable"]),
  message: z.string(),
  /** True if the assertion has to be reached, and to hold, in at least one run of a campaign. */
  mustHit: z.boolean(),
  passed: z.number(),
  failed: z.number(),
});
/**
 * How often one assertion was reported to pass and to fail. SDKs report only the first of each outcome in a process.
 */
export interface AssertionSummary extends Readonly<z.infer<typeof AssertionSummaryFields>> {}
export const AssertionSummary: z.ZodType<AssertionSummary> = AssertionSummaryFields;

export interface AssertionFailure extends Evaluation {
  readonly node: NodeId;
  /** Unknown on real backends. */
  readonly time: Nanos | undefined;
}

type Tally = { -readonly [Field in keyof AssertionSummary]: AssertionSummary[Field] };

export class AssertionLog {
  /** The first failure of each `always` and `unreachable`. */
  readonly failures: AssertionFailure[] = [];
  /** Reports that could not be read, each with its node. */
  readonly unreadable: { readonly node: NodeId; readonly line: string }[] = [];
  readonly #tallies = new Map<string, Tally>();

  record(node: NodeId, time: Nanos | undefined, evaluation: Evaluation): void {
    const { kind, message, mustHit, passed } = evaluation;
    const key = `${kind} ${message}`;
    const tally = this.#tallies.get(key) ?? { kind, message, mustHit, passed: 0, failed: 0 };
    this.#tallies.set(key, tally);
    if (passed === true) tally.passed++;
    if (passed !== false || tally.failed++ > 0 || kind === "sometimes") return;
    // The node may go on to change what it has passed.
    this.failures.push({ ...evaluation, details: copy(evaluation.details), node, time });
  }

  get summaries(): readonly AssertionSummary[] {
    return [...this.#tallies].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, tally]) => tally);
  }
}

function copy(details: Json | undefined): Json | undefined {
  try {
    const text = JSON.stringify(details, (_, value) => (typeof value === "bigint" ? String(value) : value));
    return text === undefined ? undefined : (JSON.parse(text) as Json);
  } catch {
    return "(no JSON)";
  }
}
