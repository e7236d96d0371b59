/** A thread under ptrace. It is stopped, except within the methods that move it. */
import { readFileSync } from "node:fs";
import { MILLISECOND } from "../../../../core/runtime/runtime.ts";
import { functionsAt } from "../go/functions.ts";
import { E, ERESTARTNOINTR, ERESTARTSYS, longAt, longs, PAGE, SIG, signalBit, text } from "../kernel/abi.ts";
import {
  type Argument,
  type Foresight,
  GONE,
  MachineError,
  type Task,
  type Time,
} from "../kernel/machine.ts";
import { mappingAt } from "../kernel/mappings.ts";
import { nameOf, SYS } from "../kernel/numbers.ts";
import { CrashWatch, type Registers } from "../native/stack.ts";
import { EarlyCalls } from "./ahead.ts";
import { countOperations, isStartOfGo, OPERATIONS_PER_STOP } from "./channels.ts";
import { type Step, stopInCycle } from "./cycles.ts";
import { must, SHARED, SYSCALL_INSTRUCTION, theHost } from "./host.ts";
import { PARK, Parking } from "./parking.ts";
import { bringAlong } from "./processor.ts";
import { mayHaveShortcut, SITE_BYTES, shortcutFor } from "./shortcuts.ts";

const [POKETEXT, CONT, SINGLESTEP, GETREGS, SETREGS, GETFPREGS, DETACH, SYSCALL] = [
  4, 7, 9, 12, 13, 14, 17, 24,
];
const [SETOPTIONS, GETEVENTMSG, PEEKSIGINFO, GETSIGMASK, SETSIGMASK] = [
  0x4200, 0x4201, 0x4209, 0x420a, 0x420b,
];
const [FORKED, CLONED, EXECUTED, FILTERED] = [1, 3, 4, 7];
const [TRACESYSGOOD, EXITKILL] = [1, 1 << 20];
const OPTIONS = [FORKED, CLONED, EXECUTED, FILTERED].reduce(
  (all, event) => all | (1 << event),
  TRACESYSGOOD | EXITKILL,
);
const AT_CALL = SIG.SIGTRAP | 0x80;
/** __WALL; and __WCLONE with __WNOTHREAD, which leaves Node's own children alone. */
const [ANY_KIND, OWN_TRACEES] = [0x4000_0000, 0xa000_0000];
/** Positions in user_regs_struct. */
const [RBP, RAX, RCX, RDX, ORIG_RAX, RIP, RSP, FS_BASE, REGISTERS] = [4, 10, 11, 12, 15, 16, 19, 21, 27];
const ARGUMENTS = [14, 13, RDX, 7, 9, 8];
/** Positions in the structures of shared.h. */
const [NOW, WALL_OFFSET, FREE_READS, SOCKET, EPOLL, LENGTH, BYTES] = [0, 1, 4, 5, 6, 7, 8];
const [MOVES, PID, TID, VERDICT, IS_PREEMPTIBLE, CYCLES] = [0, 1, 2, 3, 4, 5];
const [SKIPS, REQUEST, MOVED, SIGNAL, WHOM, FLAGS, FOUND, STATUS] = [0, 1, 2, 3, 4, 5, 6, 7];
const [SPINS, SLEEPS, EXAMINE, REP_MOVSB] = [1, 2, 3, 0xf3a4];
/** `syscall`, `pushf` and `int3`, which would show a single step or be taken for one. */
const UNSTEPPABLE = /^(0f05|9c|cc)/;
/** In place of a wait status: the thread was stopped in a cycle. */
const IN_CYCLE = 0x7f;
/** The time that passes at each stop of a spinning goroutine. */
const [OPERATIONS_COST, CYCLE_COST] = [MILLISECOND, 5 * MILLISECOND];
const [CLONE_THREAD, AT_RANDOM, AT_SYSINFO_EHDR] = [0x1_0000, 25, 33];
const [READS_PER_STOP, READ_COST] = [200, 200];

const status = new Int32Array(new ArrayBuffer(8));
const changed = new Int32Array(2 * REGISTERS);
const mask = new BigUint64Array(new ArrayBuffer(8));
const queued = Buffer.alloc(128 * 64);
const QUEUES = [0, 1].map((isShared) => longs(0, isShared + 64 * 2 ** 32));
/** The processes that have not been reaped. */
const leaders = new Set<number>();
/** Wait statuses that came while another thread was waited for. */
const early = new Map<number, number>();

const isStop = (code: number): boolean => (code & 0xff) === 0x7f;
const isStuck = (watch: Int32Array): boolean => watch[VERDICT] === SPINS || watch[VERDICT] === SLEEPS;

/** Returns the result of ptrace, unless that is an error. */
function traced(result: number): number {
  if (result === -E.ESRCH) throw GONE;
  return must("ptrace", result);
}

function get(registers: Int32Array, at: number): number {
  return (registers[2 * at + 1] as number) * 2 ** 32 + ((registers[2 * at] as number) >>> 0);
}

function set(registers: Int32Array, at: number, value: number): void {
  registers[2 * at] = value;
  registers[2 * at + 1] = Math.floor(value / 2 ** 32);
}

function stackRegisters(registers: Int32Array): Registers {
  return { rip: get(registers, RIP), rsp: get(registers, RSP), rbp: get(registers, RBP) };
}

export class Tracee implements Task {
  number = -1;
  mayRunAhead = false;
  /** As the tracer's namespace numbers them. */
  readonly pid: number;
  #tid: number;
  readonly #host = theHost();
  /** As they were when it made its present call. */
  readonly #registers = new Int32Array(2 * REGISTERS);
  /** Whether Linux has yet to perform that call. */
  #isAtEntry = false;
  /** Whether it has stopped for that call in clock.c. Then only the registers of the call are known. */
  #isParked = false;
  readonly #parking = new Parking();
  /** How many bytes of the call's output wait there. */
  #left = 0;
  /** The thread that its last clone has made. */
  #child = 0;
  /** The places that were checked for a shortcut. */
  readonly #sites = new Set<number>();
  readonly #early = new EarlyCalls();
  /** Whether it has ended after its early calls. */
  #isGone = false;
  #isGo = false;
  /** How often it was stopped in a cycle. */
  #cycles = 0;
  #end: number | undefined;
  #processor: number | undefined;
  readonly #crashes = new CrashWatch();

  /** Waits for the first stop of a new thread. */
  constructor(tid: number, pid = tid) {
    this.#tid = tid;
    this.pid = pid;
    leaders.add(pid);
    const code = this.#wait(false);
    if (!isStop(code)) must("tracing a process", -(code >> 8) || -E.EPERM);
    this.#ptrace(SETOPTIONS, 0, OPTIONS);
    this.#ptrace(GETREGS, 0, this.#registers);
  }

  get proc(): string {
    return `/proc/${this.#tid}`;
  }

  get threadPointer(): number {
    this.#unpark();
    return get(this.#registers, FS_BASE);
  }

  get framePointer(): number {
    this.#unpark();
    return get(this.#registers, RBP);
  }

  get isAhead(): boolean {
    return this.#early.isPresent;
  }

  get crash(): Task["crash"] {
    return this.#crashes.crash;
  }

  positionOf(fd: number): number {
    if (this.isAhead) return this.#early.position;
    return Number.parseInt(readFileSync(`${this.proc}/fdinfo/${fd}`, "utf8").slice("pos:".length), 10);
  }

  argument(position: number): number {
    if (this.isAhead) return this.#early.argument(position);
    return get(this.#registers, ARGUMENTS[position] as number);
  }

  resume(result: number | undefined, time: Time, foresight: Foresight): boolean {
    const { clock, counts } = this.#host;
    const early = this.#early;
    if (early.isPresent) early.pass(result);
    else this.#run(result, time, foresight);
    if (early.isPresent) {
      time.now = early.now;
      this.number = early.number;
      return early.unread !== foresight.bytes.length;
    }
    if (this.#isGone) throw GONE;
    time.now = clock[NOW] as number;
    this.number = this.#isAtEntry ? get(this.#registers, ORIG_RAX) : -1;
    return counts[LENGTH] !== foresight.bytes.length;
  }

  #run(result: number | undefined, time: Time, foresight: Foresight): void {
    const { clock, counts } = this.#host;
    const { socket, bytes, epoll } = foresight;
    const registers = this.#registers;
    // Linux restarts only a call that it has run.
    if ((result === -ERESTARTSYS || result === -ERESTARTNOINTR) && this.#isAtEntry)
      this.perform(SYS.getpid, []);
    if (!this.#isGo && result !== undefined && isStartOfGo(this)) {
      this.#isGo = true;
      countOperations(this);
    }
    if (result === undefined) this.#unpark();
    if (!this.#isParked && mayHaveShortcut(this.number)) this.#cutShort();
    if (!this.#isAtEntry) {
      if (this.number >= 0 || result !== undefined) set(registers, RAX, result ?? this.perform());
      this.#ptrace(SETREGS, 0, registers);
    }
    clock[NOW] = time.now;
    clock[WALL_OFFSET] = time.wallOffset;
    counts[FREE_READS] = foresight.stopsAtClock ? 0 : READS_PER_STOP;
    counts[SHARED.operations / 4] = OPERATIONS_PER_STOP;
    counts[SOCKET] = socket;
    counts[EPOLL] = epoll;
    counts[LENGTH] = bytes.length;
    if (bytes.length > 0) this.#host.shared.set(bytes, 4 * BYTES);
    this.#early.allow(foresight);
    this.#isGone = false;
    try {
      this.#isAtEntry = this.#runToCall(this.#isAtEntry ? result : undefined);
    } catch (error) {
      if (error !== GONE) throw error;
      this.#isGone = true;
    }
    this.#early.collect();
  }

  perform(number = this.number, args?: readonly Argument[]): number {
    if (this.isAhead) return this.#early.result;
    this.#unpark();
    const { shared } = this.#host;
    changed.set(this.#registers);
    const outputs: [Buffer, number][] = [];
    let free: number = SHARED.arguments;
    const place = (argument: Argument): number => {
      if (typeof argument === "number") return argument;
      if (typeof argument === "string") return place(text(argument));
      if (!Buffer.isBuffer(argument)) return place(longs(...argument.map(place)));
      const at = free;
      free += (argument.length + 7) & ~7;
      if (free > SHARED.bytes) must(nameOf(number), -E.E2BIG);
      outputs.push([argument, at]);
      shared.set(argument, at);
      return SHARED.address + at;
    };
    if (args) for (const [i, register] of ARGUMENTS.entries()) set(changed, register, place(args[i] ?? 0));
    const result = this.#call(number, SHARED.address + SHARED.instruction);
    for (const [bytes, at] of outputs) shared.copy(bytes, 0, at, at + bytes.length);
    return result;
  }

  clone(flags: number, ...rest: number[]): number | { readonly id: number; readonly task: Tracee } {
    const id = this.perform(SYS.clone, [flags, ...rest]);
    if (id < 0) return id;
    const task = new Tracee(this.#child, flags & CLONE_THREAD ? this.pid : this.#child);
    // The child gets the registers of the call that its parent meant to make.
    const own = this.#registers;
    for (const at of [...ARGUMENTS, RIP]) task.#registers.set(own.subarray(2 * at, 2 * at + 2), 2 * at);
    task.blocked = this.blocked;
    task.mayRunAhead = this.mayRunAhead;
    task.#isGo = this.#isGo;
    return { id, task };
  }

  execute(random: Buffer, args?: readonly Argument[]): number {
    const result = this.perform(args && SYS.execve, args);
    if (result < 0) return result;
    this.#registers.set(changed);
    this.#sites.clear();
    this.mayRunAhead = this.#isGo = false;
    this.#mapShared();
    const long = (at: number): number => longAt(this.#bytes(at, 8), 0);
    let at = get(this.#registers, RSP);
    for (at += 8 * (long(at) + 2); long(at) !== 0;) at += 8;
    for (at += 8; long(at) !== 0; at += 16) {
      if (long(at) === AT_SYSINFO_EHDR) this.write(at + 8, longs(SHARED.address + SHARED.vdso));
      if (long(at) === AT_RANDOM) this.write(long(at + 8), random);
    }
    return 0;
  }

  read(address: number, into: Uint8Array): number {
    if (this.isAhead) return this.#early.read(address, into);
    return this.#host.copy(SYS.process_vm_readv, this.#living(), address, into, into.length);
  }

  write(address: number, bytes: Uint8Array): number {
    if (this.#isParked && this.#mayLeave(address) && this.#parking.leave(bytes)) {
      this.#left = bytes.length;
      return bytes.length;
    }
    return this.#host.copy(SYS.process_vm_writev, this.#living(), address, bytes, bytes.length);
  }

  patch(address: number, code: Buffer): void {
    for (let next = 0; next < code.length; next += 8) {
      const at = Math.min(next, code.length - 8);
      this.#ptrace(POKETEXT, address + at, code.readBigInt64LE(at));
    }
  }

  signal(signal: number, whom: "thread" | "process", info?: Buffer): void {
    const { call } = this.#host;
    if (!leaders.has(this.pid) || early.has(this.pid)) return;
    if (whom === "process") call(info ? SYS.rt_sigqueueinfo : SYS.kill, this.pid, signal, info ?? 0);
    else call(info ? SYS.rt_tgsigqueueinfo : SYS.tgkill, this.pid, this.#tid, signal, info ?? 0);
  }

  get pending(): bigint {
    let all = 0n;
    for (const queue of QUEUES)
      for (let i = this.#ptrace(PEEKSIGINFO, queue, queued) - 1; i >= 0; i--)
        all |= signalBit(queued.readInt32LE(128 * i));
    // Only the keeper sends this one.
    return all & ~signalBit(SIG.SIGSTOP);
  }

  get blocked(): bigint {
    this.#ptrace(GETSIGMASK, 8, mask);
    return mask[0] as bigint;
  }

  set blocked(signals: bigint) {
    mask[0] = signals;
    this.#ptrace(SETSIGMASK, 8, mask);
  }

  reap(): number {
    while (this.#end === undefined) this.#wait(true);
    return this.#end;
  }

  /** Lets the thread run on, untraced. */
  detach(): void {
    this.#ptrace(SETREGS, 0, this.#registers);
    this.#ptrace(DETACH, 0, 0);
    leaders.delete(this.pid);
  }

  /** The id of a thread that has ended may be another's by now. */
  #living(): number {
    if (this.#end !== undefined || !leaders.has(this.pid)) throw GONE;
    return this.#tid;
  }

  #ptrace(request: number, address: number | Buffer, data: number | bigint | ArrayBufferView): number {
    return traced(this.#host.call(SYS.ptrace, request, this.#living(), address, data));
  }

  #bytes(address: number, length: number): Buffer {
    const bytes = Buffer.allocUnsafe(length).fill(0);
    this.read(address, bytes);
    return bytes;
  }

  /** Whether these are the events with which its call ends, and their place is its stack, where a write cannot fail. */
  #mayLeave(address: number): boolean {
    const above = address - get(this.#registers, RSP);
    return this.number === SYS.epoll_pwait && address === this.argument(1) && above >= 0 && above < PAGE / 4;
  }

  /** Puts a parked thread where it would have stopped without clock.c. With a `result`, its call is over. */
  #unpark(result?: number): void {
    if (!this.#isParked) return;
    this.#isParked = false;
    const registers = this.#registers;
    const [number, at] = [get(registers, ORIG_RAX), get(registers, RIP)];
    this.#ptrace(GETREGS, 0, registers);
    set(registers, ORIG_RAX, result === undefined ? number : -1);
    set(registers, RIP, at);
    set(registers, RCX, at);
    if (result !== undefined) set(registers, RAX, result);
    this.#ptrace(SETREGS, 0, registers);
    if (this.#left > 0) this.write(this.argument(1), this.#parking.left(this.#left));
    this.#left = 0;
  }

  #cutShort(): void {
    const site = get(this.#registers, RIP) - 2 - SITE_BYTES;
    if (this.#sites.has(site)) return;
    this.#sites.add(site);
    const code = shortcutFor(this.#bytes(site, SITE_BYTES), this.#host.shared);
    if (code) this.patch(site + SITE_BYTES - code.length, code);
  }

  /**
   * With a `result`, Linux skips the present call. Signals reach the thread on the way. Returns false if it has stopped
   * for reading the cycle counter too often, or for spinning.
   */
  #runToCall(result: number | undefined): boolean {
    const { clock, counts, next } = this.#host;
    const parking = this.#parking;
    if (this.#isParked) {
      set(this.#registers, RAX, result as number);
      parking.registers.set(this.#registers);
    }
    for (let signal = 0, instead = this.#isParked ? undefined : result; ; instead = undefined) {
      if (signal !== 0) this.#crashes.signalled(this, signal, () => stackRegisters(next.registers));
      const code = this.#move(CONT, signal, false, instead);
      // A signal has come before the thread could take its result, which the handler's calls would overwrite.
      if (this.#isParked && code >> 16 === 0 && get(next.registers, ORIG_RAX) === PARK) this.#unpark(result);
      else this.#registers.set(parking.isReached ? parking.registers : next.registers);
      this.#isParked = parking.isReached;
      this.mayRunAhead ||= this.#isParked;
      this.#left = 0;
      if (code >> 16 === FILTERED) return true;
      signal = code >> 8;
      if (code === IN_CYCLE || (signal === SIG.SIGTRAP && (counts[SHARED.operations / 4] as number) < 0)) {
        (clock[NOW] as number) += code === IN_CYCLE ? CYCLE_COST : OPERATIONS_COST;
        return false;
      }
      if (signal !== SIG.SIGSEGV && signal !== SIG.SIGBUS) continue;
      const at = get(this.#registers, RIP);
      if (this.#endsCopy(at)) {
        signal = 0;
        continue;
      }
      // The cycle counter runs at 1 GHz of virtual time.
      const instruction = this.#bytes(at, 3).readUIntBE(0, 3);
      const length = instruction >> 8 === 0x0f31 ? 2 : instruction === 0x0f01f9 ? 3 : 0;
      if (length === 0 || signal !== SIG.SIGSEGV) continue;
      const now = (clock[NOW] as number) + READ_COST;
      clock[NOW] = now;
      set(this.#registers, RIP, at + length);
      set(this.#registers, RAX, now >>> 0);
      set(this.#registers, RDX, Math.floor(now / 2 ** 32));
      if (length === 3) set(this.#registers, RCX, 0);
      if ((counts[FREE_READS] as number)-- <= 0) return false;
      this.#ptrace(SETREGS, 0, this.#registers);
      signal = 0;
    }
  }

  /** A bad address in a call is an error, and no signal. So a copy of clock.c that meets one is cut short. */
  #endsCopy(at: number): boolean {
    const offset = at - SHARED.address;
    if (offset < SHARED.vdso || offset >= SHARED.instruction) return false;
    if (this.#host.shared.readUInt16BE(offset) !== REP_MOVSB) return false;
    set(this.#registers, RIP, at + 2);
    this.#ptrace(SETREGS, 0, this.#registers);
    return true;
  }

  /** Makes a call with the arguments in `changed`: in place of the present one, or else by the instruction at `site`. */
  #call(number: number, site: number): number {
    const blocked = this.#isAtEntry ? undefined : this.blocked;
    set(changed, ORIG_RAX, this.#isAtEntry ? number : -1);
    if (blocked !== undefined) {
      this.blocked = -1n;
      set(changed, RAX, number);
      set(changed, RIP, site);
    }
    this.#ptrace(SETREGS, 0, changed);
    for (let stops = this.#isAtEntry ? 1 : 2; stops > 0;) {
      const code = this.#move(SYSCALL, 0, number === SYS.execve || number === SYS.execveat);
      if (code >> 8 === AT_CALL) stops--;
      else if (code >> 8 === SIG.SIGSEGV) must(nameOf(number), -E.EFAULT);
      else if (code >> 16 === FORKED || code >> 16 === CLONED) {
        this.#ptrace(GETEVENTMSG, 0, status);
        this.#child = status[0] as number;
      }
    }
    this.#isAtEntry = false;
    if (blocked !== undefined) this.blocked = blocked;
    changed.set(this.#host.next.registers);
    return get(changed, RAX);
  }

  /** A new program has no known `syscall` instruction, so its first instruction is replaced for a moment. */
  #mapShared(): void {
    const [O_RDWR, ANY_ACCESS, SHARED_AND_FIXED] = [2, 7, 0x11];
    const [entry, path] = [get(this.#registers, RIP), get(this.#registers, RSP) - 64];
    const code = this.#bytes(entry, 8);
    const call = (number: number, ...args: number[]): number => {
      for (const [i, register] of ARGUMENTS.entries()) set(changed, register, args[i] ?? 0);
      return must("mapping the clock", this.#call(number, entry));
    };
    this.write(path, text(`/proc/1/fd/${SHARED.fd}`));
    this.patch(entry, longs(SYSCALL_INSTRUCTION));
    const fd = call(SYS.open, path, O_RDWR);
    call(SYS.mmap, SHARED.address, SHARED.bytes, ANY_ACCESS, SHARED_AND_FIXED, fd);
    call(SYS.close, fd);
    this.patch(entry, code);
  }

  /** Returns the wait status of its next stop, and leaves its registers in the host's `next`. */
  #move(request: number, signal: number, endsOthers: boolean, result?: number): number {
    const { watch, next, move, sharedAt } = this.#host;
    const { fields } = next;
    const collectsOthers = endsOthers || this.#tid === this.pid;
    this.#processor = bringAlong(this.#living(), this.#processor);
    (watch[MOVES] as number)++;
    watch[VERDICT] = 0;
    watch[TID] = this.#tid;
    watch[IS_PREEMPTIBLE] = Number(this.#isGo && request === CONT);
    watch[PID] = this.pid;
    next.result[0] = result ?? 0;
    fields[SKIPS] = result === undefined ? 0 : 1;
    fields[REQUEST] = request;
    fields[MOVED] = this.#tid;
    fields[SIGNAL] = signal;
    fields[WHOM] = collectsOthers ? -1 : this.#tid;
    fields[FLAGS] = collectsOthers ? OWN_TRACEES : ANY_KIND;
    this.#parking.open(this.#left);
    let code: number;
    try {
      traced(move(next.address, sharedAt + SHARED.parking));
      code = fields[STATUS] as number;
      if (fields[FOUND] !== this.#tid || !isStop(code)) {
        code = this.#wait(collectsOthers, this.#own(fields[FOUND] as number, code));
        if (isStop(code)) this.#ptrace(GETREGS, 0, next.registers);
      }
      while (isStop(code) && code >> 8 === SIG.SIGSTOP && !isStuck(watch)) {
        const found = watch[IS_PREEMPTIBLE] ? this.#examine(collectsOthers) : undefined;
        Atomics.compareExchange(watch, VERDICT, EXAMINE, 0);
        code = found ?? this.#proceed(request, collectsOthers);
      }
    } finally {
      watch[PID] = 0;
    }
    if (!isStop(code)) throw GONE;
    if (isStuck(watch)) throw this.#stuck(watch[VERDICT] === SPINS);
    return code;
  }

  /** Goes on with a move that the keeper has interrupted. */
  #proceed(request: number, collectsOthers: boolean): number {
    this.#ptrace(request, 0, 0);
    const code = this.#wait(collectsOthers);
    if (isStop(code)) this.#ptrace(GETREGS, 0, this.#host.next.registers);
    return code;
  }

  /** Steps an interrupted thread. Returns IN_CYCLE, the status of another stop on the way, or else undefined. */
  #examine(collectsOthers: boolean): number | undefined {
    const { watch, next } = this.#host;
    const { registers } = next;
    const floats = Buffer.alloc(512);
    let other: number | undefined;
    const step: Step = () => {
      const instruction = this.#bytes(get(registers, RIP), 2).toString("hex");
      if (get(registers, ORIG_RAX) >= 0 || UNSTEPPABLE.test(instruction)) return undefined;
      const code = this.#proceed(SINGLESTEP, collectsOthers);
      if (!isStop(code) || code >> 8 !== SIG.SIGTRAP) {
        other = code;
        return undefined;
      }
      this.#ptrace(GETFPREGS, 0, floats);
      return `${get(registers, RIP)} ${registers} ${floats.toString("latin1")}`;
    };
    this.#ptrace(GETREGS, 0, registers);
    if (!stopInCycle(this, step, this.#cycles)) return other;
    this.#cycles++;
    (watch[CYCLES] as number)++;
    return IN_CYCLE;
  }

  /** Linux reports an exec, and the end of a first thread, only once the process's other threads are collected. */
  #wait(collectsOthers: boolean, known?: number): number {
    const { call } = this.#host;
    let code = known ?? early.get(this.#tid);
    early.delete(this.#tid);
    while (code === undefined) {
      const who = collectsOthers
        ? call(SYS.wait4, -1, status, OWN_TRACEES)
        : call(SYS.wait4, this.#tid, status, ANY_KIND);
      code = this.#own(who, status[0] as number);
    }
    if (!isStop(code)) {
      this.#end = code;
      leaders.delete(this.#tid);
    }
    return code;
  }

  /** Takes what wait4 has given. Returns the status if it is this thread's, and else keeps it for its own. */
  #own(who: number, found: number): number | undefined {
    if (who === -E.EINTR) return undefined;
    if (must("wait4", who) === this.pid && found >> 16 === EXECUTED) this.#tid = who;
    if (who === this.#tid) return found;
    if (isStop(found) || leaders.has(who)) early.set(who, found);
    return undefined;
  }

  #stuck(spins: boolean): MachineError {
    this.#ptrace(GETREGS, 0, changed);
    if (!spins)
      return new MachineError(
        `it waits in ${nameOf(get(changed, ORIG_RAX))} for something that is not simulated`,
      );
    const at = get(changed, RIP);
    const mapping = mappingAt(this, at);
    const place = mapping?.path ? `, at offset 0x${mapping.offset.toString(16)} of ${mapping.path}` : "";
    const within = this.#isGo ? functionsAt(this, at, get(changed, RBP)).join(" from ") : undefined;
    const name = readFileSync(`${this.proc}/comm`, "utf8").trim();
    return new MachineError(
      `its thread ${name} is in a busy loop${within ? `, in ${within}` : ""}${place}: threads take turns only at system calls, and it has made none for 10 seconds; let the loop sleep or yield`,
    );
  }
}
