/** Keeps an executor busy with a hunter's trials until the hunt is over. */
import { UsageError } from "../../../core/usage-error.ts";
import { type Executor, ExecutorError } from "../executor/executor.ts";
import type { Hunter } from "./hunter.ts";
import { breakdown, type HuntResult, type HuntTask, huntTrial, type Observation } from "./trial.ts";

export interface HuntLimits {
  /** Seconds until no further trial is begun. */
  remaining(): number;
  /** Trials after which the hunt ends. */
  readonly trials: number;
  readonly keepGoing: boolean;
  /** Begun before an interruption, and never absorbed: they come first, whatever the limits. */
  readonly open?: readonly HuntTask[];
  /** Called for each trial that is drawn. */
  drawn?(task: HuntTask): void;
  /** Once it is aborted, the trials that are under way are given up, as unknown. */
  readonly overdue?: AbortSignal;
}

/** If the first so many trials all break, so will the others. */
const HOPELESS = 3;

const ABANDONED: Observation = {
  validity: "unknown",
  summary: "still running long after the budget had ended",
  counts: { operations: 0, events: 0, virtualSeconds: 0 },
  violations: [],
  faults: [],
  successes: {},
  points: [],
  features: [],
};

function unlessOverdue(running: Promise<HuntResult>, overdue: AbortSignal | undefined): Promise<HuntResult> {
  return new Promise((resolve, reject) => {
    const abandon = (): void => resolve(ABANDONED);
    overdue?.addEventListener("abort", abandon);
    running.then(resolve, reject).finally(() => overdue?.removeEventListener("abort", abandon));
  });
}

/** `absorbed` is called after each trial. Rejects with UsageError if the system cannot be run at all. */
export async function conductHunt(
  hunter: Hunter,
  executor: Pick<Executor, "run" | "saturate">,
  { remaining, trials, keepGoing, open = [], drawn, overdue }: HuntLimits,
  absorbed: (task: HuntTask, result: HuntResult) => void = () => {},
): Promise<void> {
  const { ledger, space } = hunter;
  const isHopeless = (): boolean => ledger.trials.broken === ledger.total && ledger.total >= HOPELESS;
  const due = [...open];
  let begun = ledger.total + due.length;
  const draw = (): HuntTask | undefined => {
    const isFound = !keepGoing && ledger.trials.invalid > 0;
    if (isFound || isHopeless() || begun >= trials || remaining() <= 0) return undefined;
    begun++;
    const task = hunter.next(space.deterministic ? undefined : remaining());
    drawn?.(task);
    return task;
  };
  await executor.saturate(async () => {
    const task = due.shift() ?? draw();
    if (task === undefined) return false;
    const running = executor.run(huntTrial, task).catch((error: unknown) => {
      if (error instanceof ExecutorError) throw error;
      return breakdown(error);
    });
    const result = await unlessOverdue(running, overdue);
    hunter.absorb(task, result);
    absorbed(task, result);
    return true;
  });
  const [first] = ledger.broken;
  if (first?.refused && ledger.trials.broken === ledger.total) throw new UsageError(first.summary);
}
