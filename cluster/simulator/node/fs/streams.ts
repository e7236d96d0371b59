/** Node's own file streams, which can be given the functions that they call. */
import real from "node:fs";
import type { StallPoints } from "../stalls/points.ts";

export interface Streams {
  readonly ReadStream: unknown;
  readonly WriteStream: unknown;
  createReadStream(path: unknown, options?: unknown): real.ReadStream;
  createWriteStream(path: unknown, options?: unknown): real.WriteStream;
}

/** The functions that a stream calls. */
const CALLS = ["open", "read", "write", "writev", "fsync", "close"];

export function streamsOn(fs: object, stalls: StallPoints | undefined): Streams {
  const ReadStream = bound(real.ReadStream, () => forCaller(fs, stalls));
  const WriteStream = bound(real.WriteStream, () => forCaller(fs, stalls));
  return {
    ReadStream,
    WriteStream,
    createReadStream: (path, options) => Reflect.construct(ReadStream, [path, options]),
    createWriteStream: (path, options) => Reflect.construct(WriteStream, [path, options]),
  };
}

/** A stream makes most calls by itself. Their stall points are named after the code that is creating it. */
function forCaller(fs: object, stalls: StallPoints | undefined): object {
  const asker = stalls?.asker();
  if (stalls === undefined || asker === undefined) return fs;
  const lent =
    (name: string) =>
    (...args: unknown[]) =>
      stalls.onBehalfOf(asker, () => Reflect.get(fs, name)(...args));
  return Object.fromEntries(CALLS.map((name) => [name, lent(name)]));
}

type Constructor = (this: unknown, path: unknown, options: unknown) => unknown;

/** No class: packages such as graceful-fs call the constructor on an object of their own. */
function bound(original: { readonly prototype: object }, functions: () => object): Constructor {
  function Stream(this: unknown, path: unknown, given: unknown): unknown {
    if (!(this instanceof Stream)) return Reflect.construct(Stream, [path, given]);
    const fs = functions();
    const options = (typeof given === "string" ? { encoding: given } : (given ?? {})) as { fd?: unknown };
    const handle = typeof options.fd === "object" ? (options.fd as Handle | null) : null;
    // A stream that closes the descriptor of a handle closes the handle.
    const close = (_: number, done: (error?: unknown) => void): unknown => handle?.close().then(done, done);
    const own = handle === null ? { fs, ...options } : { ...options, fd: handle.fd, fs: { ...fs, close } };
    return (original as Constructor).call(this, path, own);
  }
  Object.setPrototypeOf(Stream, original);
  Object.setPrototypeOf(Stream.prototype, original.prototype);
  return Stream;
}

interface Handle {
  readonly fd: number;
  close(): Promise<void>;
}
