/** A mistake of the user: what is wrong, and what would be right. The command line turns it into exit code 254. */
export class UsageError extends Error {
  override readonly name = "UsageError";
}
