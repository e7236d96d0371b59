import { Duplex, type Readable, type Writable } from "node:stream";

/** Joins two streams into one. `Duplex.from` takes such a pair, but its declared type does not. */
export function duplexOf(readable: Readable, writable: Writable): Duplex {
  return Duplex.from({ readable, writable } as never);
}
