/** The functions of `node:fs` on the contents of files. */
import { DiskError } from "../../../../core/runtime/runtime.ts";
import { type Metadata, syncOfWrites } from "../../../disk/journal.ts";
import { fsConstants } from "../../files/constants.ts";
import type { Descriptors, OpenFile, Transfer } from "../../files/descriptors.ts";
import type { Attributes, FileTree } from "../../files/tree.ts";
import {
  bytesOf,
  flagsOf,
  modeOf,
  type Options,
  optionsOf,
  ownerOf,
  type Path,
  positionOf,
  timesOf,
  transferOf,
} from "./arguments.ts";
import { fsUtils } from "./checks.ts";
import { call, invalid, systemError } from "./errors.ts";
import { sizeOf, statsOf } from "./stats.ts";
import type { Barrier, Steps } from "./steps.ts";

export interface FileContext {
  readonly tree: FileTree;
  readonly descriptors: Descriptors;
  path(value: unknown): Path;
  /** Makes an open file or directory durable. */
  barrier(file: OpenFile, waitsFor: Metadata): Barrier;
}

export type Operations = { readonly [name: string]: (...given: unknown[]) => Steps<unknown> };

/** Node has taken the descriptors before it. */
const FIRST = 17;

export function fileOperations({ tree, descriptors, path, barrier }: FileContext): Operations {
  function* on<T>(syscall: string, fd: unknown, body: (file: OpenFile) => T): Steps<T> {
    yield;
    if (typeof fd !== "number") throw invalid("fd", "of type number");
    return call(syscall, [], () => body(descriptors.get(fd)));
  }

  function* open(target: unknown, flags?: unknown, mode?: unknown): Steps<number> {
    const name = path(target);
    const how = flagsOf(flags, "r");
    const permissions = modeOf(mode, 0o666);
    yield;
    return call("open", [name], () => descriptors.open(name.absolute, how, permissions, FIRST));
  }

  function* fsync(fd: unknown, syscall = "fsync", waitsFor: Metadata = "attributes"): Steps {
    const file = yield* on(syscall, fd, (file) => file);
    if (file.node.kind === "device") throw systemError("EINVAL", syscall);
    try {
      yield barrier(file, waitsFor);
    } catch (error) {
      throw error instanceof DiskError ? systemError(error.code, syscall) : error;
    }
  }

  function* put(fd: unknown, transfer: Transfer): Steps<number> {
    const file = yield* on("write", fd, (file) => file);
    const written = call("write", [], () => descriptors.write(file, transfer));
    const waitsFor = syncOfWrites(file.flags);
    if (waitsFor !== undefined && file.node.kind === "file") yield* fsync(fd, "write", waitsFor);
    return written;
  }

  /** `target` is a descriptor, a handle, or a path, which is open only meanwhile. */
  function* using<T>(
    target: unknown,
    flag: string,
    options: Options,
    body: (fd: number) => Steps<T>,
  ): Steps<T> {
    const given = typeof target === "number" ? target : (target as { readonly fd?: number } | null)?.fd;
    const fd = given ?? (yield* open(target, options.flag ?? flag, options.mode));
    try {
      abortBy(options);
      return yield* body(fd);
    } finally {
      if (given === undefined) descriptors.close(fd);
    }
  }

  function writeFile(target: unknown, data: unknown, given: unknown, flag: string): Steps {
    const options = optionsOf(given);
    const chunks = chunksOf(data) ?? [bytesOf(data, options.encoding)].values();
    abortBy(options);
    return using(target, flag, options, function* (fd) {
      for (;;) {
        const next = chunks.next();
        const chunk = ("then" in next ? yield Promise.resolve(next) : next) as IteratorResult<unknown>;
        if (chunk.done === true) break;
        abortBy(options);
        const bytes = bytesOf(chunk.value, options.encoding);
        for (let at = 0; at < bytes.length;)
          at += yield* put(fd, { bytes: bytes.subarray(at), position: undefined });
      }
      if (options.flush === true) yield* fsync(fd);
    });
  }

  function readFile(target: unknown, given?: unknown): Steps<string | Buffer> {
    const options = optionsOf(given);
    return using(target, "r", options, (fd) =>
      on("read", fd, (file) => {
        const size = Math.max(0, sizeOf(file.node) - file.position);
        const room = fsUtils().getReadFileBuffer(options, size) ?? Buffer.alloc(size);
        const bytes = room.subarray(0, descriptors.read(file, { bytes: room, position: undefined }));
        return options.encoding && options.encoding !== "buffer" ? bytes.toString(options.encoding) : bytes;
      }),
    );
  }

  const ftruncate = (fd: unknown, size?: unknown): Steps =>
    on("ftruncate", fd, (file) => descriptors.truncate(file, Math.max(0, Number(size ?? 0))));

  const change = (syscall: string, fd: unknown, attributes: () => Attributes): Steps =>
    on(syscall, fd, (file) => tree.change(syscall, file.node, file, attributes()));

  /** As libuv does it: the target is written in place, and removed after an error. */
  function copyFile(from: Path, to: Path, isExclusive: boolean): Steps {
    return using(from.absolute, "r", {}, function* (source) {
      const { node } = descriptors.get(source);
      const flag = fsConstants.O_WRONLY | fsConstants.O_CREAT | (isExclusive ? fsConstants.O_EXCL : 0);
      yield* using(to.absolute, "w", { flag, mode: node.mode }, function* (target) {
        if (descriptors.get(target).node === node) return;
        try {
          yield* ftruncate(target, 0);
          yield* change("fchmod", target, () => ({ mode: node.mode }));
          yield* writeFile(target, yield* readFile(source), undefined, "w");
        } catch (error) {
          yield;
          call("unlink", [], () => tree.unlink(to.absolute));
          throw error;
        }
      });
    });
  }

  return {
    open,
    readFile,
    ftruncate,
    close: (fd) => on("close", fd, () => descriptors.close(fd as number)),
    fsync: (fd) => fsync(fd),
    fdatasync: (fd) => fsync(fd, "fdatasync", "layout"),
    writeFile: (target, data, options) => writeFile(target, data, options, "w"),
    appendFile: (target, data, options) => writeFile(target, data, options, "a"),
    truncate: (target, size) => using(target, "r+", {}, (fd) => ftruncate(fd, size)),
    read(fd, buffer, ...rest) {
      const transfer = transferOf(buffer, rest);
      return on("read", fd, (file) => descriptors.read(file, transfer));
    },
    write: (fd, data, ...rest) =>
      put(
        fd,
        typeof data === "string"
          ? { bytes: bytesOf(data, rest[1] as BufferEncoding | undefined), position: positionOf(rest[0]) }
          : transferOf(data, rest),
      ),
    readv: (fd, buffers, at) =>
      on("read", fd, (file) => {
        const from = positionOf(at);
        let count = 0;
        for (const buffer of buffers as unknown[])
          count += descriptors.read(file, {
            bytes: bytesOf(buffer),
            position: from === undefined ? undefined : from + count,
          });
        return count;
      }),
    writev: (fd, buffers, at) =>
      put(fd, {
        bytes: Buffer.concat(Array.from(buffers as unknown[], (buffer) => bytesOf(buffer))),
        position: positionOf(at),
      }),
    fstat: (fd, options) =>
      on("fstat", fd, ({ node }) => statsOf(tree.volume, node, optionsOf(options).bigint)),
    fchmod(fd, given) {
      const mode = modeOf(given) & 0o7777;
      return change("fchmod", fd, () => ({ mode }));
    },
    fchown: (fd, uid, gid) => change("fchown", fd, () => ownerOf(uid, gid)),
    futimes(fd, atime, mtime) {
      const times = timesOf(atime, mtime);
      return change("futime", fd, () => times);
    },
    *copyFile(source, target, mode) {
      const [from, to] = [path(source), path(target)];
      try {
        yield* copyFile(from, to, (Number(mode ?? 0) & fsConstants.COPYFILE_EXCL) !== 0);
      } catch (error) {
        const { code, syscall } = error as NodeJS.ErrnoException;
        throw syscall === undefined ? error : systemError(String(code), "copyfile", from.given, to.given);
      }
    },
  };
}

/** Undefined unless `data` is an iterable of chunks, such as a stream. */
function chunksOf(data: unknown): Iterator<unknown> | AsyncIterator<unknown> | undefined {
  if (typeof data !== "object" || data === null || ArrayBuffer.isView(data)) return undefined;
  const iterable = data as Partial<Iterable<unknown> & AsyncIterable<unknown>>;
  return iterable[Symbol.asyncIterator]?.() ?? iterable[Symbol.iterator]?.();
}

function abortBy({ signal }: Options): void {
  if (signal?.aborted !== true) return;
  const error = new Error("The operation was aborted", { cause: signal.reason });
  throw Object.assign(error, { name: "AbortError", code: "ABORT_ERR" });
}
