/** The one place where a failure of explaining or rendering is caught. */

type OnFailure = (sentence: string) => void;

/** The result of `make`. If that throws or rejects, `onFailure` gets a sentence about `what`, and the result is undefined. */
export function attempt<T>(
  what: string,
  make: () => Promise<T>,
  onFailure: OnFailure,
): Promise<T | undefined>;
export function attempt<T>(what: string, make: () => T, onFailure: OnFailure): T | undefined;
export function attempt(what: string, make: () => unknown, onFailure: OnFailure): unknown {
  const failed = (error: unknown): undefined => {
    onFailure(`Could not make ${what}: ${error instanceof Error ? error.message : String(error)}`);
    return undefined;
  };
  try {
    const made = make();
    return made instanceof Promise ? made.catch(failed) : made;
  } catch (error) {
    return failed(error);
  }
}
