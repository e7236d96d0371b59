/** An application has made its connections long before it sends a request, and so do the clients of a steady load. */

/** The name of the method that connects ahead. It is a symbol, since a user's own client may have a method `connect`. */
export const CONNECT: unique symbol = Symbol.for("faultline.connect");

/** An API that connects with its first request, unless it has been asked to connect earlier. */
export interface Connectable {
  /** Makes the connection if there is none, and sends no operation. It may reject. */
  [CONNECT](): Promise<unknown>;
}

/** Never rejects: if the node cannot be reached, the client's next operation records that. */
export async function connectAhead(api: unknown): Promise<void> {
  try {
    await (api as Partial<Connectable> | undefined)?.[CONNECT]?.();
  } catch {}
}
