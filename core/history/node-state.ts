/** Events of the trace from which a report reads the state of a node at any moment. No verdict depends on them. */

/**
 * A node's wall clock has changed. The detail has its new `offset` from true time, its new `rate`, or both if it was
 * reset. `since` is the time of the change, if that was confirmed only now.
 */
export const CLOCK_SET = "clock-set";
export const CLOCK_RESET = { offset: 0, rate: 1 } as const;

/** A node's keys have changed. The detail has its `revision` and the `changes`, or nothing if no more are recorded. */
export const KEYS_CHANGED = "keys-changed";

/** A key that was deleted has no value. */
export type KeyChange = readonly [key: string, value: string | null];
