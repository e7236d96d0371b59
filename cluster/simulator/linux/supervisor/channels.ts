/**
 * Makes a Go program count its operations on channels, and trap after many without a system call. Time then passes, so
 * that Go's own monitor preempts a goroutine that spins on channels, at the same operation in every run.
 */
import { readlinkSync, statSync } from "node:fs";
import { bytesAt, functionsOf } from "../go/functions.ts";
import { ints, longs, PAGE } from "../kernel/abi.ts";
import type { Task } from "../kernel/machine.ts";
import { mappingsOf } from "../kernel/mappings.ts";
import { SYS } from "../kernel/numbers.ts";
import { SHARED } from "./host.ts";

/** As in clock.c. A real processor takes about a millisecond for them. */
export const OPERATIONS_PER_STOP = 20_000;

const COUNTED = ["runtime.chansend", "runtime.chanrecv", "runtime.selectgo"];
/** The check for room on the stack, with which each begins: an optional `lea`, then `cmp` and `jbe`. */
const PROLOGUE = /^(?:4c8d6424..|4c8da424.{8})?4[9d]3b66100f86/;
const [JUMP, JUMP_BYTES, STUB_BYTES] = [0xe9, 5, 64];
/** `movabs` of the counter to r12, which is free at an entry; `decl (%r12)`; and `jns` over `int3`. */
const COUNT = [
  0x49,
  0xbc,
  ...longs(SHARED.address + SHARED.operations),
  0x41,
  0xff,
  0x0c,
  0x24,
  0x79,
  1,
  0xcc,
];

/** By executable. Addresses are not randomized. */
const knownEntries = new Map<string, readonly number[]>();

/** Whether this is the call with which Go's runtime counts the processors, before it has a second thread. */
export function isStartOfGo(task: Task): boolean {
  return task.number === SYS.sched_getaffinity && task.argument(1) === 8_192;
}

/** Each entry jumps to a stub, on a new page below the executable. */
export function countOperations(task: Task): void {
  const [READ_AND_EXECUTE, PRIVATE_ANONYMOUS_IF_FREE] = [5, 0x10_0022];
  const path = readlinkSync(`${task.proc}/exe`);
  const image = mappingsOf(task).find((each) => each.path === path);
  if (image === undefined) return;
  const page = image.start - PAGE;
  if (task.perform(SYS.mmap, [page, PAGE, READ_AND_EXECUTE, PRIVATE_ANONYMOUS_IF_FREE, -1]) !== page) return;
  for (const [i, entry] of entriesOf(task, path).entries()) {
    const code = bytesAt(task, entry, STUB_BYTES);
    const check = Buffer.from(PROLOGUE.exec(code.toString("hex"))?.[0] ?? "", "hex");
    if (check.length === 0 || Math.abs(entry - page) > 2 ** 30) continue;
    const [stub, body] = [page + i * STUB_BYTES, entry + check.length + 4];
    const checked = stub + COUNT.length + check.length + 4;
    const toMoreStack = ints(body + code.readInt32LE(check.length) - checked);
    task.patch(stub, Buffer.from([...COUNT, ...check, ...toMoreStack, ...jump(checked, body)]));
    task.patch(entry, Buffer.from([...jump(entry, stub), ...code.subarray(JUMP_BYTES, 8)]));
  }
}

function jump(from: number, to: number): number[] {
  return [JUMP, ...ints(to - from - JUMP_BYTES)];
}

function entriesOf(task: Task, path: string): readonly number[] {
  const { size, mtimeMs } = statSync(`${task.proc}/exe`);
  const key = `${path} ${size} ${mtimeMs}`;
  const known = knownEntries.get(key);
  if (known !== undefined) return known;
  const entries: number[] = [];
  for (const { name, start } of functionsOf(task))
    if (COUNTED.includes(name) && entries.push(start) === COUNTED.length) break;
  knownEntries.set(key, entries);
  return entries;
}
