/** Hits all victims of a fault at once. */

/** Rejects with the first failure, but only when every call has ended, so the caller knows all that it has to heal. */
export async function together<Victim>(
  victims: readonly Victim[],
  hit: (victim: Victim) => Promise<unknown>,
): Promise<void> {
  for (const result of await Promise.allSettled(victims.map((victim) => hit(victim))))
    if (result.status === "rejected") throw result.reason;
}
