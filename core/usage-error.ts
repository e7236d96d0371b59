/**
 * An error in the user's input. Its message names the cause and the remedy. The command line prints it and exits with
 * 254.
 *
 * @example
 * throw new UsageError("this system needs at least 3 nodes; pass --nodes 3");
 */
export class UsageError extends Error {
  override readonly name = "UsageError";
}

/** A setting has an unknown name or an impossible value, so every machine would refuse it. */
export class InvalidSetting extends UsageError {}
