/** The functions of a running program of Go 1.18 or newer. Its runtime lists them even if it is stripped or relocated. */
import { long, textAt } from "../../../elf.ts";
import type { Task } from "../kernel/machine.ts";
import { mappingsOf } from "../kernel/mappings.ts";
import { GoTables } from "./binary.ts";

export interface GoFunction {
  readonly name: string;
  readonly start: number;
  readonly end: number;
}

/** Offsets in the runtime's `moduledata`, which begins with the address of the tables' header. */
const Module = { names: 8, records: 104, entries: 128, count: 136, text: 176, bytes: 184 };
/** Where it has the address of `go:func.*`, in Go 1.18 and since 1.20. */
const [OLD_DATA, NEW_DATA] = [304, 320];
const HEADER = /^f[01]ffffff00000108$/;
/** The names follow the header. */
const MAX_HEADER_BYTES = 128;
const MAX_NAME_BYTES = 200;
const MAX_FRAMES = 16;
const MAX_NAMED_FRAMES = 3;

export function bytesAt(task: Task, address: number, length: number): Buffer {
  const bytes = Buffer.alloc(length);
  task.read(address, bytes);
  return bytes;
}

/** In the order of their addresses, so the runtime's come early. Any other program has none. */
export function* functionsOf(task: Task): Generator<GoFunction> {
  const module = moduleOf(task);
  if (module === undefined) return;
  const field = (name: keyof typeof Module): number => long(module, Module[name]);
  for (let i = 0; i < field("count") - 1; i++) {
    const entry = bytesAt(task, field("entries") + 8 * i, 12);
    const name = bytesAt(task, field("records") + entry.readUInt32LE(4), 8).readInt32LE(4);
    yield {
      name: textAt(bytesAt(task, field("names") + name, MAX_NAME_BYTES + 1).fill(0, MAX_NAME_BYTES), 0),
      start: field("text") + entry.readUInt32LE(0),
      end: field("text") + entry.readUInt32LE(8),
    };
  }
}

/** Copies the tables of lines out of the program's memory. Any other program has none. */
export function tablesOf(task: Task): GoTables | undefined {
  const module = moduleOf(task);
  if (module === undefined) return undefined;
  const header = long(module, 0);
  const table = bytesAt(
    task,
    header,
    long(module, Module.records) + long(module, Module.records + 8) - header,
  );
  const data = long(module, table[0] === 0xf0 ? OLD_DATA : NEW_DATA);
  const { end = data } = mappingsOf(task).find(({ start, end }) => start <= data && data < end) ?? {};
  const length = (data < header ? Math.min(header, end) : end) - data;
  return new GoTables(long(module, Module.text), table, bytesAt(task, data, length));
}

/** The innermost functions of a stack, by its frame pointers. A loop is mostly stopped within something that it calls. */
export function functionsAt(task: Task, address: number, framePointer: number): string[] {
  const addresses = [address];
  try {
    for (let at = framePointer; at !== 0 && addresses.length < MAX_FRAMES; at = long(bytesAt(task, at, 8), 0))
      addresses.push(long(bytesAt(task, at, 16), 8));
  } catch {
    // Code in assembly may use that register for something else.
  }
  const all = [...functionsOf(task)];
  const names = addresses.flatMap((at) => all.find(({ start, end }) => start <= at && at < end)?.name ?? []);
  const own = names.filter((name) => !/^(runtime|internal)[./]|^[^.]*$/.test(name));
  return (own.length > 0 ? own : names).slice(0, MAX_NAMED_FRAMES);
}

function moduleOf(task: Task): Buffer | undefined {
  for (const { isWritable, isShared, path, start, end } of mappingsOf(task)) {
    if (!isWritable || isShared || !path.startsWith("/")) continue;
    const data = bytesAt(task, start, end - start);
    for (let at = 0; at + Module.bytes <= data.length; at += 8) {
      const gap = data.readUInt32LE(at + Module.names) - data.readUInt32LE(at);
      if (gap <= 0 || gap > MAX_HEADER_BYTES || !Number.isSafeInteger(long(data, at))) continue;
      if (HEADER.test(bytesAt(task, long(data, at), 8).toString("hex"))) return data.subarray(at);
    }
  }
  return undefined;
}
