/** Numbers and layouts of Linux on x86-64. */
import { Buffer } from "node:buffer";
import { constants } from "node:os";
import type { Nanos } from "../../../../core/history/op.ts";
import { SECOND } from "../../../../core/runtime/runtime.ts";
import { WALL_EPOCH } from "../../world/world.ts";
import { MachineError } from "./machine.ts";

export const { errno: E, signals: SIG } = constants;
/** Linux turns this result into EINTR, or repeats the call if the signal's handler has SA_RESTART. */
export const ERESTARTSYS = 512;
/** Linux repeats the call after any handler. */
export const ERESTARTNOINTR = 513;
/** The events of poll and epoll. */
export const [IN, OUT, ERR, HUP, RDHUP] = [1, 4, 8, 0x10, 0x2000];
export const [O_NONBLOCK, O_CLOEXEC, AT_FDCWD] = [0x800, 0x8_0000, -100];
export const O_DIRECT = 0x4000;
export const PAGE = 4_096;
/** Programs run as "nobody", since databases refuse root. */
export const USER = 65_534;
/** Wall time counts from here, so that nanoseconds fit a double. */
export const EPOCH_SECONDS = WALL_EPOCH / SECOND;
export const NOTHING: Buffer = Buffer.alloc(0);

/** Thrown to make the present system call fail. It is no Error, because a stack trace costs more than a call. */
export class Failure {
  readonly errno: number;

  constructor(errno: number) {
    this.errno = errno;
  }
}

export function fail(errno: number): never {
  throw new Failure(errno);
}

/** Ends the run. An invented error could make a right program fail, or a wrong one pass. */
export function unsupported(what: string): never {
  throw new MachineError(`it uses ${what}, which is not simulated; do without it`);
}

export function longs(...values: number[]): Buffer {
  const bytes = Buffer.allocUnsafe(8 * values.length);
  for (const [i, value] of values.entries()) {
    bytes.writeInt32LE(value | 0, 8 * i);
    bytes.writeInt32LE(Math.floor(value / 2 ** 32) | 0, 8 * i + 4);
  }
  return bytes;
}

export function ints(...values: number[]): Buffer {
  const bytes = Buffer.allocUnsafe(4 * values.length);
  for (const [i, value] of values.entries()) bytes.writeInt32LE(value | 0, 4 * i);
  return bytes;
}

export function text(value: string): Buffer {
  return Buffer.from(`${value}\0`);
}

export function longAt(bytes: Buffer, at: number): number {
  return bytes.readInt32LE(at + 4) * 2 ** 32 + bytes.readUInt32LE(at);
}

/** A timespec, or with the unit MICROSECOND a timeval. */
export function timeBytes(time: Nanos, unit = 1, epoch = 0): Buffer {
  const seconds = Math.floor(time / SECOND);
  return longs(epoch + seconds, Math.floor((time - seconds * SECOND) / unit));
}

export function signalBit(signal: number): bigint {
  return 1n << BigInt(signal - 1);
}
