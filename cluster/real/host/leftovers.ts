/**
 * What a run leaves to its thread, so that the next run waits less: a network that it can use again, and resources that
 * are still being removed. Each leftover has a reaper, so none outlives the thread.
 */

/** Resolves when the leftover is gone. */
type Remove = () => Promise<unknown>;

let announce: ((mark: string) => void) | undefined;
const leftovers = new Set<Remove>();

/**
 * Lets the runs of this thread have leftovers, whose marks go to `listener`. The caller calls `removeLeftovers` at its
 * end, or waits for the reapers of these marks after the thread has ended.
 */
export function allowLeftovers(listener: (mark: string) => void = () => {}): void {
  announce = listener;
}

export function areLeftoversAllowed(): boolean {
  return announce !== undefined;
}

/** Keeps the resources of `mark` beyond their run. The returned function removes them earlier than `removeLeftovers`. */
export function leave(mark: string, remove: Remove): Remove {
  let removal: Promise<unknown> | undefined;
  const once: Remove = () => (removal ??= remove().finally(() => leftovers.delete(once)));
  announce?.(mark);
  leftovers.add(once);
  return once;
}

/** Begins a removal, and waits for it only in a thread that may have no leftovers. */
export async function removeInBackground(mark: string, remove: Remove): Promise<void> {
  const removal = leave(mark, remove)();
  if (!areLeftoversAllowed()) await removal;
}

export async function removeLeftovers(): Promise<void> {
  await Promise.all([...leftovers].map((remove) => remove()));
}
