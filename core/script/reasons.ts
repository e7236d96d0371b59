/** Why a step did not happen, in the words that both kinds of script use. */

/** The reason of a step that `outageWait` or `essentialNodes` has let go on without its condition or its role. */
export const UNSERVED = "no node served or led while it waited, and the script went on";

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
