/**
 * Thrown by a client that knows that its operation did not take effect, and never will: the request never left, or the
 * system refused it. The operation is then `fail`; after any other error of a write it is `info`.
 */
export class DefiniteError extends Error {
  override readonly name = "DefiniteError";
  readonly definite = true;
}
