/** How long a trial is awaited once it has been cut short. A trial in an endless loop never notices the cut. */
import { type Cutoff, CutShort } from "../../../core/runtime/cutoff.ts";
import { OutOfTime } from "./executor.ts";
import type { TrialState } from "./threads.ts";

/** In milliseconds, by what giving the trial up would lose. */
export const PATIENCE_MS: { readonly [state in TrialState | "starting"]: number } = {
  starting: 500,
  recording: 15_000,
  checking: 600_000,
  holding: 3_600_000,
};
const POLL_MS = 250;

/** A trial did not end after the cut, so what it had recorded is not checked. */
export class GivenUp extends OutOfTime {}

/**
 * Starts the trial, unless the cut has come. Rejects with OutOfTime if the trial fails after the cut, and with GivenUp
 * if it is still running `patienceMs` later. The patience is asked for repeatedly, since it changes as the trial goes on.
 */
export function awaitTrial<Result>(
  start: () => Promise<Result>,
  cutoff: Cutoff,
  patienceMs: () => number = () => Infinity,
): Promise<Result> {
  return new Promise((resolve, reject) => {
    if (cutoff.cause !== undefined) throw new OutOfTime();
    let timer: NodeJS.Timeout | undefined;
    // Polls are counted instead of time, so that this thread's own long computations use up no patience.
    let waited = 0;
    const poll = (): void => {
      waited += POLL_MS;
      if (waited < patienceMs()) return;
      clearInterval(timer);
      reject(new GivenUp());
    };
    const stopListening = cutoff.onCut(() => {
      timer ??= setInterval(poll, POLL_MS);
    });
    start()
      .then(resolve, (error: unknown) =>
        reject(cutoff.cause !== undefined || error instanceof CutShort ? new OutOfTime() : error),
      )
      .finally(() => {
        clearInterval(timer);
        stopListening();
      });
  });
}
