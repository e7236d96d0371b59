/** The stack of a thread that a signal is about to end. It is read from outside, so the run takes the same course. */
import { readFileSync } from "node:fs";
import { basename } from "node:path";
import { unlessThrown } from "../../../../core/attempt.ts";
import type { Stack } from "../../../../core/cluster/logged-stacks.ts";
import { groupBy } from "../../../../core/history/group.ts";
import { long } from "../../../elf.ts";
import { bytesAt } from "../go/functions.ts";
import { SIG, signalBit } from "../kernel/abi.ts";
import type { Task } from "../kernel/machine.ts";
import { mappingsOf } from "../kernel/mappings.ts";
import { NativeBinary, type SourceLine } from "./binary.ts";
import { ruleAt } from "./call-frames.ts";

export interface Registers {
  readonly rip: number;
  readonly rsp: number;
  readonly rbp: number;
}

interface Frame {
  readonly binary: NativeBinary;
  /** The name of the binary's file. */
  readonly file: string;
  /** Within the binary. */
  readonly address: number;
  /** Where its function begins, if that is known. */
  readonly start: number | undefined;
  readonly name: string | undefined;
}

/** The signals by which a program's own mistakes end it. */
const CRASHES: readonly number[] = [SIG.SIGSEGV, SIG.SIGBUS, SIG.SIGABRT, SIG.SIGILL, SIG.SIGFPE];
const MOST_FRAMES = 32;
/** DWARF's numbers of registers. */
const [RBP, RSP, RETURN_ADDRESS] = [6, 7, 16];
/** Where Linux saves the registers for a signal handler, from the stack pointer with which that handler returns. */
const Context = { rbp: 120, rsp: 160, rip: 168 };
const RUNTIME_LIBRARY = /^(?:lib(?:c|pthread|stdc\+\+|c\+\+\w*|gcc_s)[.-]|ld-)/;
/** The same code in a program that is linked statically, and Rust's. */
const RUNTIME_FUNCTION =
  /^(?:__|_ZN?St|(?:std|core)::|rust_|(?:abort|raise|gsignal|pthread_kill|malloc_printerr)$)/;

/** Watches the signals that one thread gets. */
export class CrashWatch {
  crash: { readonly signal: number; readonly stack: Stack } | undefined;
  /** The last instruction whose signal went to a handler. Many handlers log the crash, and then raise it again. */
  #handled: number | undefined;

  /** The thread has stopped for a signal, which it is going to get. */
  signalled(task: Task, signal: number, registers: () => Registers): void {
    if (!CRASHES.includes(signal)) return;
    // A stack only explains, so a binary that cannot be read must not end the run.
    unlessThrown(() => {
      if (isHandled(task, signal)) this.#handled = registers().rip;
      else this.crash = { signal, stack: described(framesOf(task, registers(), this.#handled)) };
    });
  }
}

function isHandled({ proc }: Task, signal: number): boolean {
  const [, caught] = /^SigCgt:\t(\w+)/m.exec(readFileSync(`${proc}/status`, "utf8")) ?? [];
  return (BigInt(`0x${caught}`) & signalBit(signal)) !== 0n;
}

/** Innermost first. If the thread is in the handler for the instruction `handled`, the stack begins at that instruction. */
function framesOf(task: Task, registers: Registers, handled: number | undefined): Frame[] {
  const mappings = mappingsOf(task);
  const binaries = new Map<string, NativeBinary | undefined>();
  const word = (address: number): number => long(bytesAt(task, address, 8), 0);
  let frames: Frame[] = [];
  let { rip, rsp, rbp } = registers;
  for (let isInterrupted = true, steps = 0; steps < 2 * MOST_FRAMES; steps++) {
    // A return address may lie beyond the function that has made the call.
    const at = isInterrupted ? rip : rip - 1;
    const { path = "", start = 0, offset = 0 } = mappings.find((it) => it.start <= at && at < it.end) ?? {};
    if (path.startsWith("/") && !binaries.has(path))
      binaries.set(
        path,
        unlessThrown(() => new NativeBinary(`${task.proc}/root${path}`)),
      );
    const binary = binaries.get(path);
    if (binary === undefined) {
      if (!isInterrupted || start !== 0) break;
      // The thread has called a bad pointer, so the return address is on top of its stack.
      [rip, rsp, isInterrupted] = [word(rsp), rsp + 8, false];
      continue;
    }
    const address = binary.addressOf(at - start + offset);
    const entry = binary.frameEntryAt(address);
    isInterrupted = entry?.common.isSignal === true;
    if (isInterrupted) {
      [rip, rbp, rsp] = [word(rsp + Context.rip), word(rsp + Context.rbp), word(rsp + Context.rsp)];
      if (rip === handled) frames = [];
      continue;
    }
    frames.push({
      binary,
      file: basename(path),
      address,
      start: entry?.start,
      name: binary.functionAt(address),
    });
    const rule = entry && ruleAt(entry, address);
    const [returnAt, savedRbp] = [rule?.saved.get(RETURN_ADDRESS), rule?.saved.get(RBP)];
    if (rule === undefined || returnAt === undefined || ![RBP, RSP].includes(rule.register)) break;
    rsp = (rule.register === RBP ? rbp : rsp) + rule.offset;
    rip = word(rsp + returnAt);
    if (savedRbp !== undefined) rbp = word(rsp + savedRbp);
  }
  return frames.slice(0, MOST_FRAMES);
}

function isOfRuntime({ file, name = "" }: Frame): boolean {
  return RUNTIME_LIBRARY.test(file) || RUNTIME_FUNCTION.test(name);
}

/** Of the runtime's frames on top, only the one that the program has called stays, such as `abort` or `free`. */
function described(all: readonly Frame[]): Stack {
  const first = all.findIndex((frame) => !isOfRuntime(frame));
  const last = all.findLastIndex((frame) => !isOfRuntime(frame) && frame.name !== "_start");
  const frames = last < 0 ? all : all.slice(Math.max(0, first - 1), last + 1);
  const own = frames.filter((frame) => !isOfRuntime(frame));
  const lines = new Map<Frame, readonly SourceLine[] | undefined>();
  for (const same of groupBy(own, ({ file }) => file).values()) {
    const found = same[0].binary.linesAt(same.map(({ address }) => address));
    for (const [i, frame] of same.entries()) lines.set(frame, found[i]);
  }
  const names = own.map(stableName);
  const known = names.includes(undefined) ? names.indexOf(undefined) : names.length;
  return { frames: textsOf(frames, lines), functions: names.slice(0, known) as string[] };
}

/** Frames without a name share one line for each stretch in the same file. */
function textsOf(
  frames: readonly Frame[],
  lines: ReadonlyMap<Frame, readonly SourceLine[] | undefined>,
): string[] {
  const isBare = (frame: Frame): boolean => frame.name === undefined && !lines.get(frame)?.length;
  const continues = (frame: Frame | undefined, { file }: Frame): boolean =>
    frame?.file === file && isBare(frame);
  return frames.flatMap((frame, i) => {
    const found = lines.get(frame)?.map(({ name, position }) => `${name} (${position})`) ?? [];
    if (!isBare(frame)) return found.length > 0 ? found : `${frame.name} (${frame.file})`;
    if (continues(frames[i - 1], frame)) return [];
    const end = frames.findIndex((later, j) => j > i && !continues(later, frame));
    const addresses = frames
      .slice(i, end < 0 ? undefined : end)
      .map(({ address }) => `0x${address.toString(16)}`);
    return `${addresses.join(" ")} (${frame.file}, no symbols)`;
  });
}

/**
 * The name by which findings tell crashes apart, so it depends on no installed tool. A library's function without a
 * symbol goes by its address. An executable's does not, since each build of the project would move it.
 */
function stableName({ name, file, start }: Frame): string | undefined {
  if (name !== undefined || start === undefined || !/\.so\b/.test(file)) return name;
  return `${file}+0x${start.toString(16)}`;
}
