/**
 * The messages between Linux and a file system that is a program: version 7.31 of the protocol of /dev/fuse, as in
 * <linux/fuse.h>, all of it little-endian. Here are the requests that a disk of files and directories has to know.
 * An operation that a program would miss is "refused". Any other operation gets ENOSYS, which tells the kernel to do without it.
 */
import { constants } from "node:fs";
import os from "node:os";
import { type Metadata, syncOfWrites } from "../disk/journal.ts";

/** An item as the kernel knows it. */
export type Handle = number;
export const ROOT: Handle = 1;

export type Request =
  | { readonly kind: "init"; readonly minor: number }
  | { readonly kind: "lookup"; readonly node: Handle; readonly name: string }
  /** Takes back as many of the answers that named an item. It is not answered. */
  | { readonly kind: "forget"; readonly forgotten: readonly (readonly [node: Handle, times: number])[] }
  | { readonly kind: "getattr" | "open" | "statfs" | "readlink"; readonly node: Handle }
  | {
      readonly kind: "setattr";
      readonly node: Handle;
      readonly size?: number;
      readonly mode?: number;
      readonly uid?: number;
      readonly gid?: number;
      readonly modified?: number;
    }
  /** Makes a file, a directory or a symbolic link, by the type in its mode; and opens it, if asked. */
  | {
      readonly kind: "make";
      readonly node: Handle;
      readonly name: string;
      readonly mode: number;
      readonly uid: number;
      readonly gid: number;
      readonly open: boolean;
      /** What a symbolic link points to. */
      readonly target?: string;
    }
  /** Gives the item `source` a further name. */
  | { readonly kind: "link"; readonly node: Handle; readonly name: string; readonly source: Handle }
  /** Reserves room for a range, or clears the range. */
  | {
      readonly kind: "allocate";
      readonly node: Handle;
      readonly offset: number;
      readonly length: number;
      readonly keepsSize: boolean;
      readonly clears: boolean;
    }
  | { readonly kind: "remove"; readonly node: Handle; readonly name: string; readonly directory: boolean }
  | {
      readonly kind: "rename";
      readonly node: Handle;
      readonly name: string;
      readonly newNode: Handle;
      readonly newName: string;
      /** The new name must not be taken. */
      readonly exclusive: boolean;
    }
  | {
      readonly kind: "read" | "list";
      readonly node: Handle;
      readonly offset: number;
      readonly length: number;
    }
  | {
      readonly kind: "write";
      readonly node: Handle;
      readonly offset: number;
      readonly bytes: Uint8Array;
      readonly file: Handle;
      /** Set if the write has to be durable before the reply. */
      readonly waitsFor?: Metadata | undefined;
      /** Set if the write bypasses the page cache. */
      readonly isDirect?: boolean;
      /** Set if the kernel writes back the pages of a mapping. No program gets the count of such a write. */
      readonly isWriteBack?: boolean;
    }
  /** `file` is the open file description, by the number that the reply to "open" has given it. */
  | { readonly kind: "sync"; readonly node: Handle; readonly file: Handle; readonly waitsFor: Metadata }
  /** With `file`, that description is gone. */
  | { readonly kind: "close"; readonly file?: Handle }
  /** Its answer is the same for every item, since none has extended attributes. */
  | { readonly kind: "constant"; readonly error: number; readonly body?: Uint8Array }
  /** A real disk would perform the `operation`, and the kernel has no substitute for it. */
  | { readonly kind: "refused"; readonly operation: string; readonly error: number }
  | { readonly kind: "unknown" };

export interface Message {
  /** Names the request in its answer. */
  readonly unique: bigint;
  readonly request: Request;
}

/** What the kernel learns of an item. */
export interface Stat {
  readonly node: Handle;
  readonly size: number;
  /** How many names it has. */
  readonly links: number;
  readonly mode: number;
  readonly uid: number;
  readonly gid: number;
  readonly modified: number;
}

/** The most bytes that one request may write or read, and the room that a whole request needs. */
const LONGEST = 128 * 1024;
export const REQUEST_BYTES = LONGEST + 4096;

const HEADER = 40;
const FDATASYNC = 1;
const TYPE = 0o170000;
export const DIRECTORY = 0o040000;
const SYMBOLIC_LINK = 0o120000;
const [KEEP_SIZE, PUNCH_HOLE, ZERO_RANGE] = [1, 2, 16];
/** The size of an access control list that says no more than a mode. */
const PLAIN_ACL = 28;
/** The group of the ioctl requests that concern a file system, as those of chattr do. */
const OF_FILES = 0x66;
const { EINVAL, ENODATA, ENOTTY, EOPNOTSUPP } = os.constants.errno;

/** The type in a mode. */
export function typeOf(mode: number): number {
  return mode & TYPE;
}

export function decode(bytes: Buffer): Message {
  const body = bytes.subarray(HEADER);
  const node = Number(bytes.readBigUInt64LE(16));
  const owner = { uid: bytes.readUInt32LE(24), gid: bytes.readUInt32LE(28) };
  return {
    unique: bytes.readBigUInt64LE(8),
    request: requestOf(bytes.readUInt32LE(4), node, owner, body),
  };
}

function requestOf(
  opcode: number,
  node: Handle,
  owner: { readonly uid: number; readonly gid: number },
  body: Buffer,
): Request {
  const long = (at: number): number => Number(body.readBigUInt64LE(at));
  const short = (at: number): number => body.readUInt32LE(at);
  /** Names are the end of a request, each with a zero after it. */
  const names = (at: number): string[] => body.toString("utf8", at).split("\0");
  const name = (at: number): string => names(at)[0] as string;
  switch (opcode) {
    case 1:
      return { kind: "lookup", node, name: name(0) };
    case 2:
      return { kind: "forget", forgotten: [[node, long(0)]] };
    case 3:
      return { kind: "getattr", node };
    case 4:
      return { kind: "setattr", node, ...changesOf(body) };
    case 5:
      return { kind: "readlink", node };
    case 6: {
      const [own = "", target = ""] = names(0);
      return { kind: "make", node, name: own, mode: SYMBOLIC_LINK | 0o777, ...owner, open: false, target };
    }
    case 8:
      return { kind: "make", node, name: name(16), mode: short(0), ...owner, open: false };
    case 9:
      return { kind: "make", node, name: name(8), mode: short(0) | DIRECTORY, ...owner, open: false };
    case 10:
    case 11:
      return { kind: "remove", node, name: name(0), directory: opcode === 11 };
    case 12:
    case 45: {
      const flags = opcode === 45 ? short(8) : 0;
      // Beyond "do not replace" there is exchanging two names.
      if (flags > 1) return { kind: "refused", operation: "renameat2 with RENAME_EXCHANGE", error: EINVAL };
      const [from = "", to = ""] = names(opcode === 45 ? 16 : 8);
      return { kind: "rename", node, name: from, newNode: long(0), newName: to, exclusive: flags === 1 };
    }
    case 13:
      return { kind: "link", node, name: name(8), source: long(0) };
    case 14:
    case 27:
      return { kind: "open", node };
    case 15:
    case 28:
      return { kind: opcode === 15 ? "read" : "list", node, offset: long(8), length: short(16) };
    case 16: {
      const bytes = body.subarray(40, 40 + short(16));
      return {
        kind: "write",
        node,
        offset: long(8),
        bytes,
        file: long(0),
        waitsFor: syncOfWrites(short(32)),
        isDirect: (short(32) & constants.O_DIRECT) !== 0,
        isWriteBack: (short(20) & 1) !== 0,
      };
    }
    case 17:
      return { kind: "statfs", node };
    case 18:
    case 29:
      return { kind: "close", file: long(0) };
    case 25:
      return { kind: "close" };
    case 20:
    case 30:
      return { kind: "sync", node, file: long(0), waitsFor: short(8) & FDATASYNC ? "layout" : "attributes" };
    case 21:
      // Programs that copy a file try this first, and then call chmod.
      if (name(8).startsWith("system.posix_acl") && short(0) <= PLAIN_ACL)
        return { kind: "constant", error: EOPNOTSUPP };
      return { kind: "refused", operation: "setxattr", error: EOPNOTSUPP };
    case 22:
    case 24:
      return { kind: "constant", error: ENODATA };
    case 23:
      // A request without room asks for the size of the list.
      return { kind: "constant", error: 0, body: new Uint8Array(short(0) === 0 ? 8 : 0) };
    case 26:
      return { kind: "init", minor: short(4) };
    case 35:
      return { kind: "make", node, name: name(16), mode: short(4), ...owner, open: true };
    case 39:
      return body[13] === OF_FILES
        ? { kind: "refused", operation: "ioctl", error: ENOTTY }
        : { kind: "unknown" };
    case 42:
      return {
        kind: "forget",
        forgotten: Array.from({ length: short(0) }, (_, i) => [long(8 + 16 * i), long(16 + 16 * i)] as const),
      };
    case 43: {
      // The kernel passes on no other modes.
      const [keepsSize, clears] = [
        (short(24) & KEEP_SIZE) !== 0,
        (short(24) & (PUNCH_HOLE | ZERO_RANGE)) !== 0,
      ];
      return { kind: "allocate", node, offset: long(8), length: long(16), keepsSize, clears };
    }
    case 51:
      return { kind: "refused", operation: "open with O_TMPFILE", error: EOPNOTSUPP };
    default:
      return { kind: "unknown" };
  }
}

function changesOf(body: Buffer) {
  const valid = body.readUInt32LE(0);
  const long = (at: number): number => Number(body.readBigUInt64LE(at));
  return {
    ...(valid & 1 ? { mode: body.readUInt32LE(68) } : {}),
    ...(valid & 2 ? { uid: body.readUInt32LE(76) } : {}),
    ...(valid & 4 ? { gid: body.readUInt32LE(80) } : {}),
    ...(valid & 8 ? { size: long(16) } : {}),
    // Not "now", which is when it is asked.
    ...(valid & 32 && !(valid & 256) ? { modified: long(40) * 1000 + body.readUInt32LE(60) / 1e6 } : {}),
  };
}

/** An answer. `error` is the number of an error, 0 for none. */
export function encode(unique: bigint, error: number, body: Uint8Array = new Uint8Array(0)): Uint8Array[] {
  const header = Buffer.alloc(16);
  header.writeUInt32LE(16 + body.length, 0);
  header.writeInt32LE(-error, 4);
  header.writeBigUInt64LE(unique, 8);
  return [header, body];
}

/** Agrees on the version and on what a request may hold. */
export function greeting(minor: number): Uint8Array {
  const BIG_WRITES = 1 << 5;
  const body = Buffer.alloc(64);
  body.writeUInt32LE(7, 0);
  body.writeUInt32LE(Math.min(minor, 31), 4);
  // How much may be read in advance.
  body.writeUInt32LE(LONGEST, 8);
  body.writeUInt32LE(BIG_WRITES, 12);
  // Requests in the background: at most, and from when on there are many.
  body.writeUInt16LE(16, 16);
  body.writeUInt16LE(12, 18);
  body.writeUInt32LE(LONGEST, 20);
  // Times are exact to the nanosecond.
  body.writeUInt32LE(1, 24);
  return body;
}

/** The kernel must cache nothing, since a power loss changes files without its knowledge. */
const NO_TIME = 16;

export function attributes(stat: Stat): Uint8Array {
  const body = Buffer.alloc(NO_TIME + 88);
  writeStat(body, NO_TIME, stat);
  return body;
}

/** An item that was looked up or made. */
export function entry(stat: Stat): Uint8Array {
  const body = Buffer.alloc(40 + 88);
  body.writeBigUInt64LE(BigInt(stat.node), 0);
  writeStat(body, 40, stat);
  return body;
}

/** The kernel then forgets what it had cached of the file: that is what no flag means. */
export function opened(file: Handle): Uint8Array {
  const body = Buffer.alloc(16);
  body.writeBigUInt64LE(BigInt(file), 0);
  return body;
}

export function written(bytes: number): Uint8Array {
  const body = Buffer.alloc(8);
  body.writeUInt32LE(bytes, 0);
  return body;
}

/** A disk with much room. */
export function room(): Uint8Array {
  const body = Buffer.alloc(80);
  const BLOCKS = 1n << 28n;
  for (const at of [0, 8, 16, 24, 32]) body.writeBigUInt64LE(BLOCKS, at);
  body.writeUInt32LE(4096, 40);
  body.writeUInt32LE(255, 44);
  body.writeUInt32LE(4096, 48);
  return body;
}

export interface Name {
  readonly name: string;
  readonly node: Handle;
  readonly mode: number;
}

/** As many names of a list, from the `offset`th on, as fit into `length` bytes. Each says where the next one is. */
export function names(list: readonly Name[], offset: number, length: number): Uint8Array {
  const entries: Buffer[] = [];
  let size = 0;
  for (let i = offset; i < list.length; i++) {
    const { name, node, mode } = list[i] as Name;
    const bytes = Buffer.from(name);
    const one = Buffer.alloc(24 + Math.ceil(bytes.length / 8) * 8);
    size += one.length;
    if (size > length) break;
    one.writeBigUInt64LE(BigInt(node), 0);
    one.writeBigUInt64LE(BigInt(i + 1), 8);
    one.writeUInt32LE(bytes.length, 16);
    one.writeUInt32LE(mode >> 12, 20);
    bytes.copy(one, 24);
    entries.push(one);
  }
  return Buffer.concat(entries);
}

function writeStat(body: Buffer, at: number, { node, size, links, mode, uid, gid, modified }: Stat): void {
  body.writeBigUInt64LE(BigInt(node), at);
  body.writeBigUInt64LE(BigInt(size), at + 8);
  body.writeBigUInt64LE(BigInt(Math.ceil(size / 512)), at + 16);
  for (let i = 0; i < 3; i++) {
    body.writeBigUInt64LE(BigInt(Math.floor(modified / 1000)), at + 24 + 8 * i);
    body.writeUInt32LE(Math.floor((modified % 1000) * 1e6), at + 48 + 4 * i);
  }
  body.writeUInt32LE(mode, at + 60);
  body.writeUInt32LE(links, at + 64);
  body.writeUInt32LE(uid, at + 68);
  body.writeUInt32LE(gid, at + 72);
  body.writeUInt32LE(4096, at + 80);
}
