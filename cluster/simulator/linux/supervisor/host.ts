/** The tracer's side: the addon, and the memory that this thread shares with all its sandboxes (see shared.h). */
import { readFileSync } from "node:fs";
import { getSystemErrorName } from "node:util";
import { PAGE, text } from "../kernel/abi.ts";
import { MachineError } from "../kernel/machine.ts";
import { SYS } from "../kernel/numbers.ts";
import { binary } from "./binaries.ts";

interface Addon {
  /** Makes a system call in this thread. An error is a negative result. */
  call(number: number, ...args: (number | bigint | ArrayBufferView)[]): number;
  /** `number` is that of process_vm_readv or process_vm_writev. */
  copy(number: number, tid: number, address: number, bytes: Uint8Array, length: number): number;
  /** Makes the move that lies at `address`. `parking` is the address of that structure. */
  move(address: number, parking: number): number;
  view(address: number, length: number): ArrayBuffer;
  /** Starts the keeper, and returns its pid. */
  start(path: Buffer, sharedFd: number, watchFd: number): number;
}

/** The shared mapping, and the offsets of its parts. */
export const SHARED = {
  address: 0x7000_0000_0000,
  bytes: 2 ** 20,
  fd: 3,
  /** A `struct ahead`. */
  ahead: PAGE / 2 + 64,
  /** A `struct parking`. */
  parking: 0xd00,
  /** How many operations on channels are left before a stop. */
  operations: PAGE - 4,
  vdso: PAGE,
  /** A `syscall` instruction. */
  instruction: 4 * PAGE,
  arguments: 5 * PAGE,
} as const;
export const SYSCALL_INSTRUCTION = 0x050f;

/** A `struct move`, seen as its double, its ints and its registers. */
interface Move {
  readonly address: number;
  readonly result: Float64Array;
  readonly fields: Int32Array;
  readonly registers: Int32Array;
}

export interface Host extends Addon {
  readonly shared: Buffer;
  /** The address of that memory in this process. */
  readonly sharedAt: number;
  readonly clock: Float64Array;
  /** The same memory, for the fields that are ints. */
  readonly counts: Int32Array;
  readonly watch: Int32Array;
  readonly next: Move;
  startKeeper(): number;
}

let loaded: Host | undefined;

/** Throws MachineError. */
export function theHost(): Host {
  loaded ??= load();
  return loaded;
}

/** Returns the result of a call that has to succeed. */
export function must(what: string, result: number): number {
  if (result < 0) throw new MachineError(`${what} failed with ${getSystemErrorName(result)}`);
  return result;
}

function load(): Host {
  const module = { exports: {} as Addon };
  process.dlopen(module, binary("addon.node"));
  const { call, view, start } = module.exports;
  const share = (bytes: number): [fd: number, memory: ArrayBuffer, address: number] => {
    const [MFD_CLOEXEC, READ_WRITE, MAP_SHARED] = [1, 3, 1];
    const fd = must("memfd_create", call(SYS.memfd_create, text("faultline"), MFD_CLOEXEC));
    must("ftruncate", call(SYS.ftruncate, fd, bytes));
    const address = must("mmap", call(SYS.mmap, 0, bytes, READ_WRITE, MAP_SHARED, fd));
    return [fd, view(address, bytes), address];
  };
  const [[sharedFd, memory, sharedAt], [watchFd, watch, watchAt]] = [share(SHARED.bytes), share(PAGE)];
  // It lies behind `struct watch`, where no program can reach it.
  const [MOVE, FIELDS, REGISTERS] = [64, 8, 40];
  const shared = Buffer.from(memory);
  readFileSync(binary("clock.so")).copy(shared, SHARED.vdso);
  shared.writeUInt16LE(SYSCALL_INSTRUCTION, SHARED.instruction);
  return {
    ...module.exports,
    shared,
    sharedAt,
    clock: new Float64Array(memory),
    counts: new Int32Array(memory),
    watch: new Int32Array(watch),
    next: {
      address: watchAt + MOVE,
      result: new Float64Array(watch, MOVE, 1),
      fields: new Int32Array(watch, MOVE + FIELDS, 8),
      registers: new Int32Array(watch, MOVE + REGISTERS, 2 * 27),
    },
    startKeeper: () => must("vfork", start(text(binary("keeper")), sharedFd, watchFd)),
  };
}
