/** Stores a simulated failure that was found in memory, also if a budget or an interruption leaves no time for that. */
import type { PlanInput } from "../../../core/plan.ts";
import type { Run } from "../../../core/runner/run.ts";
import { type Cutoff, CutShort } from "../../../core/runtime/cutoff.ts";
import type { Project } from "../../project/config.ts";
import { runAndStore, type StoredRun } from "../../run/stored-run.ts";

/** How long the second run of a failure may go on after an interruption. */
const GRACE_MS = 3_000;

/** Awaits the second run of a failure, which no budget ends. Resolves to undefined if an interruption has ended it. */
export async function unlessOverdue<T>(
  cutoff: Cutoff,
  repeat: (signal: AbortSignal) => Promise<T>,
): Promise<T | undefined> {
  const overdue = new AbortController();
  let timer: NodeJS.Timeout | undefined;
  const stopListening = cutoff.onCut((cause) => {
    if (cause === "interruption") timer = setTimeout(() => overdue.abort(new CutShort()), GRACE_MS);
  });
  try {
    return await repeat(overdue.signal);
  } catch (error) {
    if (!overdue.signal.aborted) throw error;
    return undefined;
  } finally {
    clearTimeout(timer);
    stopListening();
  }
}

interface Keeping {
  readonly project: Project;
  readonly store: string;
  readonly cutoff: Cutoff;
  readonly campaign?: string | undefined;
}

/** Runs the plan again, to record its messages too. If that would take too long, the `failed` run itself is stored. */
export async function keepFailure(
  input: PlanInput,
  failed: Run,
  { project, store, cutoff, campaign }: Keeping,
): Promise<StoredRun> {
  const repeat = (signal: AbortSignal) =>
    runAndStore(input, project, store, { failed: failed.result, signal, campaign });
  const again = failed.result.cutShort ? undefined : await unlessOverdue(cutoff, repeat);
  return again ?? runAndStore(input, project, store, { made: failed, campaign });
}
