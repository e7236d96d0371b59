/** Why a fault or a heal did not happen, in the words that both kinds of script use. */

/** The reason of a step whose fault was injected as planned, and changed nothing. */
export function hadNoEffect(fault: string): string {
  return `its ${fault} had no effect`;
}

export function startFailed(fault: string, error: string | undefined): string {
  return `its ${fault} failed (${error})`;
}

export function healFailed(fault: string, error: string | undefined): string {
  return `the heal of ${fault} failed (${error})`;
}
