/** The names of the errors that faults inject. */

/** Errors that mean that the call was not applied. */
const DEFINITE = [
  "429",
  "503",
  "etcd-leader-changed",
  "etcd-too-many-requests",
  "40001",
  "40P01",
  "1213",
  "READONLY",
  "OOM",
  "LOADING",
];
/** Errors that leave it open. Each has a second form, which follows a call that was applied. */
const INDEFINITE = [
  ...["etcd-timeout", "etcd-leader-failure", "etcd-connection-lost", "etcd-no-space"],
  ...["504", "502", "500"],
  ...["UNAVAILABLE", "DEADLINE_EXCEEDED", "INTERNAL"],
];
const APPLIED = "-applied";

/** Exploring tries them in this order. */
export const ERRORS: readonly string[] = [...DEFINITE, ...INDEFINITE.flatMap(formsOf)];

/** The names of an error's forms. */
export function formsOf(error: string): string[] {
  return INDEFINITE.includes(error) ? [error, error + APPLIED] : [error];
}

/** Whether this form of an error follows a call that was applied. */
export function followsCall(error: string): boolean {
  return error.endsWith(APPLIED);
}
