/**
 * Moves the wall clock of one running process, and of no other.
 *
 * Programs read the time from the vDSO, a page of code that the kernel maps into each of them. Its three functions
 * that tell the wall clock are redirected, in this process's private copy of the page, to ones that ask the kernel and
 * add an offset. The monotonic clock is left alone. That works for any program that does not make the system call by
 * itself, Go's included, which LD_PRELOAD does not reach. Linux on x86-64, with the right to trace the process.
 *
 * The new functions also set a mark, which shows that the program calls them. They cannot write to their own page, so
 * the mark is the last byte of the main stack, which Linux leaves unused.
 */
import fs from "node:fs";
import { setTimeout as delay } from "node:timers/promises";
import { unlessThrown } from "../../../core/attempt.ts";
import type { Nanos } from "../../../core/history/op.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { long, symbolsOf } from "../../elf.ts";
import { readProc, statusOf, threadsOf } from "../../proc.ts";

/** Seconds, nanoseconds and microseconds to add, each 64 bits: what the replaced functions read. */
const OFFSET_BYTES = 24;
/** The address of the mark follows the offset. It is 0 if the process has no place for a mark. */
const DATA_BYTES = OFFSET_BYTES + 8;
/** The length of a jump. Some kernels' functions are nothing more than one. */
const JUMP_BYTES = 5;
/** How often a process is stopped and let go until none of its threads is inside the page. */
const ATTEMPTS = 200;

/** A piece of machine code: bytes, or the place of a datum, given relative to the next instruction. */
type Piece = string | { readonly datum: number };
const SECONDS: Piece = { datum: 0 };
const NANOSECONDS: Piece = { datum: 8 };
const MICROSECONDS: Piece = { datum: 16 };

const SET_MARK: readonly Piece[] = [
  "48 8b 05", // rax = …
  { datum: OFFSET_BYTES },
  "48 85 c0 74 03 c6 00 01", // unless rax is 0: *rax = 1
];

/** Linux' numbers of the system calls, in the first instruction of each. */
const CLOCK_GETTIME: readonly Piece[] = [
  "b8 e4 00 00 00 0f 05", // eax = 228; syscall
  "85 ff 74 05", // CLOCK_REALTIME (0): go on below
  "83 ff 05 75 2f", // not CLOCK_REALTIME_COARSE (5): return
  "48 8b 0e 48 03 0d", // rcx = seconds + …
  SECONDS,
  "48 8b 56 08 48 03 15", // rdx = nanoseconds + …
  NANOSECONDS,
  "48 81 fa 00 ca 9a 3b 7c 0a", // below 10^9: skip the carry
  "48 81 ea 00 ca 9a 3b 48 ff c1", // carry
  "48 89 0e 48 89 56 08 c3", // store; return
];
const GETTIMEOFDAY: readonly Piece[] = [
  "b8 60 00 00 00 0f 05", // eax = 96; syscall
  "48 85 ff 74 2f", // nobody wants it: return
  "48 8b 0f 48 03 0d",
  SECONDS,
  "48 8b 57 08 48 03 15",
  MICROSECONDS,
  "48 81 fa 40 42 0f 00 7c 0a", // below 10^6
  "48 81 ea 40 42 0f 00 48 ff c1",
  "48 89 0f 48 89 57 08 c3",
];
const TIME: readonly Piece[] = [
  "b8 c9 00 00 00 0f 05 48 03 05", // eax = 201; syscall; rax += …
  SECONDS,
  "48 85 ff 74 03 48 89 07 c3", // store if asked to; return
];

const REPLACED = {
  __vdso_clock_gettime: [...SET_MARK, ...CLOCK_GETTIME],
  __vdso_gettimeofday: [...SET_MARK, ...GETTIMEOFDAY],
  __vdso_time: [...SET_MARK, ...TIME],
} as const;

/** The machine code of a function that begins at `at`, if the data begin at `data`. */
function assemble(pieces: readonly Piece[], at: number, data: number): Buffer {
  const parts: Buffer[] = [];
  let length = 0;
  for (const piece of pieces) {
    let part: Buffer;
    if (typeof piece === "string") part = Buffer.from(piece.replaceAll(" ", ""), "hex");
    else {
      part = Buffer.alloc(4);
      part.writeInt32LE(data + piece.datum - (at + length + 4));
    }
    parts.push(part);
    length += part.length;
  }
  return Buffer.concat(parts);
}

/** What to write where, from the beginning of the page: code, and where the offset is. Throws if it does not fit. */
function patchOf(image: Buffer): {
  readonly code: readonly { readonly at: number; readonly bytes: Buffer }[];
  readonly data: number;
} {
  const symbols = symbolsOf(image, "library", /^__vdso_/);
  const functions = Object.entries(REPLACED).map(([name, pieces]) => {
    const symbol = symbols.get(name);
    if (symbol === undefined) throw new Error(`the vDSO has no ${name}`);
    if (symbol.size < JUMP_BYTES) throw new Error(`${name} is too short for a jump: ${symbol.size} bytes`);
    return { ...symbol, pieces };
  });
  const length = DATA_BYTES + assemble(Object.values(REPLACED).flat(), 0, 0).length;
  // The headers of the sections end the file, and the rest of its last page is free. So is a function after its jump.
  const data = [
    { start: long(image, 40) + image.readUInt16LE(58) * image.readUInt16LE(60), end: image.length },
    ...functions.map(({ address, size }) => ({ start: address + JUMP_BYTES, end: address + size })),
  ]
    .map(({ start, end }) => ({ start: Math.ceil(start / 8) * 8, end }))
    .find(({ start, end }) => start + length <= end)?.start;
  if (data === undefined) throw new Error("the vDSO has no room for other code");
  let free = data + DATA_BYTES;
  const code = functions.flatMap(({ address, pieces }) => {
    const body = { at: free, bytes: assemble(pieces, free, data) };
    free += body.bytes.length;
    return [body, { at: address, bytes: assemble(["e9", { datum: 0 }], address, body.at) }];
  });
  return { code, data };
}

function isPatched(image: Buffer): boolean {
  return patchOf(image).code.every(({ at, bytes }) => bytes.equals(image.subarray(at, at + bytes.length)));
}

function imageOf(memory: number, page: Span): Buffer {
  const image = Buffer.alloc(page.end - page.start);
  fs.readSync(memory, image, 0, image.length, page.start);
  return image;
}

/** Linux ends a stack with the program's file name and eight zeros. Returns the address of the last zero, or else 0. */
function markOf(pid: number, memory: number): number {
  const [AT_EXECFN, PAGE] = [31, 4_096];
  const find = (): number => {
    const vector = fs.readFileSync(`/proc/${pid}/auxv`);
    let at = 0;
    while (long(vector, at) !== AT_EXECFN) at += 16;
    const start = long(vector, at + 8);
    const end = (Math.floor(start / PAGE) + 1) * PAGE;
    const rest = imageOf(memory, { start, end });
    return rest.indexOf(0) === rest.length - 9 && rest.subarray(-8).every((byte) => byte === 0) ? end - 1 : 0;
  };
  return unlessThrown(find, 0);
}

/** Throws unless the patch fits this kernel's page, and the page can be written. It writes a byte that is there already. */
export function tryPatch(): void {
  const page = vdsoOf(process.pid);
  if (page === undefined) throw new Error("processes have no vDSO");
  const memory = fs.openSync("/proc/self/mem", "r+");
  try {
    const image = imageOf(memory, page);
    const { data } = patchOf(image);
    fs.writeSync(memory, image, data, 1, page.start + data);
  } finally {
    fs.closeSync(memory);
  }
}

export class ProcessClock {
  readonly #memory: number;
  /** Address of the offset in the process. */
  readonly #data: number;

  private constructor(memory: number, data: number) {
    this.#memory = memory;
    this.#data = data;
  }

  /** Takes hold of the clock of a process, and sets it. The process may be stopped for some milliseconds. */
  static async attach(pid: number, offset: Nanos = 0): Promise<ProcessClock> {
    const page = vdsoOf(pid);
    if (page === undefined) throw new Error(`process ${pid} has no vDSO`);
    const memory = fs.openSync(`/proc/${pid}/mem`, "r+");
    try {
      const image = imageOf(memory, page);
      const { code, data } = patchOf(image);
      const clock = new ProcessClock(memory, page.start + data);
      // A fork has its parent's page.
      if (isPatched(image)) {
        clock.set(offset);
        return clock;
      }
      const wasStopped = statusOf(pid)?.state === "T";
      try {
        await stopOutside(pid, page, wasStopped ? 1 : ATTEMPTS);
        clock.set(offset);
        const mark = Buffer.alloc(8);
        mark.writeBigUInt64LE(BigInt(markOf(pid, memory)));
        fs.writeSync(memory, mark, 0, mark.length, page.start + data + OFFSET_BYTES);
        for (const { at, bytes } of code) fs.writeSync(memory, bytes, 0, bytes.length, page.start + at);
      } finally {
        // One that somebody else had stopped stays so.
        if (!wasStopped) process.kill(pid, "SIGCONT");
      }
      return clock;
    } catch (error) {
      fs.closeSync(memory);
      throw error;
    }
  }

  /** Gives a process the true time again, if somebody has moved its clock. Any other process is only read. */
  static restore(pid: number): void {
    unlessThrown(() => {
      const page = vdsoOf(pid) as Span;
      const memory = fs.openSync(`/proc/${pid}/mem`, "r+");
      try {
        const image = imageOf(memory, page);
        if (isPatched(image)) new ProcessClock(memory, page.start + patchOf(image).data).set(0);
      } finally {
        fs.closeSync(memory);
      }
    });
  }

  /** Makes the wall clock of the process be ahead of the true time by `offset`, or behind. At once. */
  set(offset: Nanos): void {
    const seconds = Math.floor(offset / SECOND);
    const rest = Math.round(offset - seconds * SECOND);
    const bytes = Buffer.alloc(OFFSET_BYTES);
    bytes.writeBigInt64LE(BigInt(seconds), 0);
    bytes.writeBigInt64LE(BigInt(rest), 8);
    bytes.writeBigInt64LE(BigInt(Math.floor(rest / 1_000)), 16);
    fs.writeSync(this.#memory, bytes, 0, bytes.length, this.#data);
  }

  /** What is added to its clock, read from the process; undefined if that has ended, or runs another program. */
  offset(): Nanos | undefined {
    const bytes = Buffer.alloc(OFFSET_BYTES);
    if (fs.readSync(this.#memory, bytes, 0, bytes.length, this.#data) === 0) return undefined;
    return Number(bytes.readBigInt64LE(0)) * SECOND + Number(bytes.readBigInt64LE(8));
  }

  /** Whether the process has read a clock through the patch. It is presumed to have if it has no place for a mark. */
  wasRead(): boolean {
    const bytes = imageOf(this.#memory, { start: this.#data, end: this.#data + DATA_BYTES });
    const mark = long(bytes, OFFSET_BYTES);
    return mark === 0 || imageOf(this.#memory, { start: mark, end: mark + 1 })[0] !== 0;
  }

  close(): void {
    fs.closeSync(this.#memory);
  }
}

interface Span {
  readonly start: number;
  readonly end: number;
}

/** Where the page is; undefined if there is none, as while the process becomes another program, or ends. */
export function vdsoOf(pid: number): Span | undefined {
  const line = readProc(pid, "maps")
    .split("\n")
    .find((mapping) => mapping.endsWith("[vdso]"));
  const [, start, end] = /^([0-9a-f]+)-([0-9a-f]+) /.exec(line ?? "") ?? [];
  if (start === undefined || end === undefined) return undefined;
  return { start: Number.parseInt(start, 16), end: Number.parseInt(end, 16) };
}

/** Whether a thread waits until a time of the wall clock. The kernel compares that with the true time, which no patch reaches. */
export function waitsByWallClock(pid: number): boolean {
  const [FUTEX, FUTEX_CLOCK_REALTIME, CLOCK_NANOSLEEP, TIMER_ABSTIME] = [202, 256, 230, 1];
  return threadsOf(pid).some((thread) => {
    const [call, clock, flags = 0, , deadline] = readProc(pid, `task/${thread}/syscall`)
      .split(" ")
      .map(Number);
    if (call === FUTEX) return (flags & FUTEX_CLOCK_REALTIME) !== 0 && deadline !== 0;
    return call === CLOCK_NANOSLEEP && clock === 0 && flags === TIMER_ABSTIME;
  });
}

/** Stops a process at a moment at which none of its threads is inside the span. */
async function stopOutside(pid: number, span: Span, attempts: number): Promise<void> {
  for (let left = attempts; ; left--) {
    let where: readonly (number | undefined)[];
    // On a busy machine a thread may have to wait for its turn to stop.
    do {
      process.kill(pid, "SIGSTOP");
      await delay(1);
      where = instructionsOf(pid);
    } while (where.includes(undefined));
    if (!where.some((next) => next !== undefined && next >= span.start && next < span.end)) return;
    if (left === 1) throw new Error(`the threads of process ${pid} did not leave the vDSO`);
    process.kill(pid, "SIGCONT");
    await delay(1);
  }
}

/** The address of each thread's next instruction; undefined for one that is running. */
function instructionsOf(pid: number): (number | undefined)[] {
  return fs.readdirSync(`/proc/${pid}/task`).map((thread) => {
    // "running", or numbers of which the last is the address.
    const words = fs.readFileSync(`/proc/${pid}/task/${thread}/syscall`, "latin1").trim().split(" ");
    return words[0] === "running" ? undefined : Number(words.at(-1));
  });
}
