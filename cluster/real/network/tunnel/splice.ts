import { type Duplex, pipeline } from "node:stream";

/**
 * Passes each end's bytes to the other end. An error on either end closes the other.
 *
 * An end may have closed while the other end was connecting, and `pipeline` throws if it is to write to such a stream.
 */
export function splice(one: Duplex, other: Duplex): void {
  const [gone, left] = isClosed(one) ? [one, other] : [other, one];
  const close = (): void => {
    gone.destroy();
    left.destroy();
  };
  if (!isClosed(gone)) pipeline(one, other, one, () => {});
  else if (gone.destroyed || isClosed(left)) close();
  // A closed stream of HTTP/2 still has the bytes that it has received.
  else pipeline(gone, left, close);
}

function isClosed({ closed, destroyed }: Duplex): boolean {
  return closed || destroyed;
}
