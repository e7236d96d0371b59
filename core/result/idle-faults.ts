/** What to do about faults that were injected and had no effect. A result has only their names. */

/** These faults take effect only if the server writes or syncs a file while they last. */
const OF_WRITES: readonly string[] = ["disk-slow", "disk-error", "disk-full", "sync-error", "lying-sync"];

/** `more` says how to give the faults more chances, which cannot help a server that leaves its disk alone. */
export function remedyForIdle(faults: readonly string[], more: string): string {
  const ofWrites = faults.filter((fault) => OF_WRITES.includes(fault));
  return ofWrites.length === 0
    ? more
    : `remove ${ofWrites.join(", ")} if the server writes and syncs no file under load, and otherwise ${more}`;
}
