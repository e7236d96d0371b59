/** `FileHandle` and `Dir`. */
import { EventEmitter } from "node:events";
import type { Dirent } from "node:fs";
import { createInterface } from "node:readline";
import { Readable } from "node:stream";
import type { StallPoints } from "../stalls/points.ts";
import type { Streams } from "./streams.ts";

/** Runs the operation of that name, and resolves to what its synchronous form returns. */
export type Perform = (name: string, ...given: unknown[]) => Promise<unknown>;

/** Methods of a handle that only pass its descriptor on. */
const PLAIN = {
  appendFile: "writeFile",
  chmod: "fchmod",
  chown: "fchown",
  datasync: "fdatasync",
  readFile: "readFile",
  stat: "fstat",
  sync: "fsync",
  truncate: "ftruncate",
  utimes: "futimes",
  writeFile: "writeFile",
};

/** The arguments of `read` with the buffer first: it may be among the options, or be left out. */
export function withBuffer(given: readonly unknown[]): unknown[] {
  if (ArrayBuffer.isView(given[0])) return [...given];
  const options = (given[0] ?? {}) as { readonly buffer?: unknown };
  return [options.buffer ?? Buffer.alloc(16_384), options];
}

export function fileHandle(fd: number, perform: Perform, streams: Streams, stalls?: StallPoints): object {
  const pending = new Set<Promise<unknown>>();
  let closing: Promise<void> | undefined;

  function use(name: string, ...given: unknown[]): Promise<unknown> {
    if (handle.fd < 0)
      return Promise.reject(Object.assign(new Error("file closed"), { code: "EBADF", syscall: name }));
    const done = perform(name, fd, ...given).finally(() => pending.delete(done));
    pending.add(done);
    return done;
  }

  const close = (): Promise<void> => {
    // The file is closed in a later callback, when the caller that names its stall point has left the stack.
    const asker = stalls?.asker();
    const start = (): Promise<unknown> => perform("close", fd);
    closing ??= Promise.allSettled(pending).then(async () => {
      handle.fd = -1;
      handle.emit("close");
      await (asker && stalls ? stalls.onBehalfOf(asker, start) : start());
    });
    return closing;
  };

  const handle: EventEmitter & { fd: number } = Object.assign(new EventEmitter(), {
    fd,
    close,
    [Symbol.asyncDispose]: close,
    ...Object.fromEntries(
      Object.entries(PLAIN).map(([method, name]) => [method, (...given: unknown[]) => use(name, ...given)]),
    ),
    async read(...given: unknown[]) {
      const [buffer, ...rest] = withBuffer(given);
      return { bytesRead: await use("read", buffer, ...rest), buffer };
    },
    readv: async (buffers: unknown, at: unknown) => ({ bytesRead: await use("readv", buffers, at), buffers }),
    write: async (buffer: unknown, ...rest: unknown[]) => ({
      bytesWritten: await use("write", buffer, ...rest),
      buffer,
    }),
    writev: async (buffers: unknown, at: unknown) => ({
      bytesWritten: await use("writev", buffers, at),
      buffers,
    }),
    createReadStream: (options?: object) => streams.createReadStream(undefined, { ...options, fd: handle }),
    createWriteStream: (options?: object) => streams.createWriteStream(undefined, { ...options, fd: handle }),
    readableWebStream: () => Readable.toWeb(streams.createReadStream(undefined, { fd, autoClose: false })),
    readLines: (options?: object) =>
      createInterface({
        input: streams.createReadStream(undefined, { ...options, fd: handle }),
        crlfDelay: Infinity,
      }),
  });
  return handle;
}

type Callback<T> = (error: Error | null, value?: T) => void;

/** Holds the entries as they were when it was opened. */
export class Dir {
  readonly path: string;
  /** Undefined once it is closed. */
  #entries: Dirent[] | undefined;

  constructor(path: string, entries: Dirent[]) {
    this.path = path;
    this.#entries = entries;
  }

  readSync(): Dirent | null {
    return this.#unread().shift() ?? null;
  }

  read(callback?: Callback<Dirent | null>): Promise<Dirent | null> | undefined {
    if (callback !== undefined) this.#unread();
    return answer(() => this.readSync(), callback);
  }

  closeSync(): void {
    this.#unread();
    this.#entries = undefined;
  }

  close(callback?: Callback<void>): Promise<void> | undefined {
    return answer(() => this.closeSync(), callback);
  }

  /** The end of the loop closes the directory. */
  async *entries(): AsyncGenerator<Dirent> {
    try {
      for (let entry = this.readSync(); entry !== null; entry = this.readSync()) yield entry;
    } finally {
      this.closeSync();
    }
  }

  [Symbol.asyncIterator](): AsyncGenerator<Dirent> {
    return this.entries();
  }

  [Symbol.dispose](): void {
    this.#entries = undefined;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#entries = undefined;
  }

  #unread(): Dirent[] {
    if (this.#entries !== undefined) return this.#entries;
    throw Object.assign(new Error("Directory handle was closed"), { code: "ERR_DIR_CLOSED" });
  }
}

function answer<T>(compute: () => T, callback: Callback<T> | undefined): Promise<T> | undefined {
  if (callback === undefined) return new Promise((resolve) => resolve(compute()));
  try {
    process.nextTick(callback, null, compute());
  } catch (error) {
    process.nextTick(callback, error);
  }
  return undefined;
}
