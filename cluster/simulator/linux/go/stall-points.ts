/** Names the point of a Go program at which a thread has stopped, by the frame pointers of its stack. */
import { statSync } from "node:fs";
import { unlessThrown } from "../../../../core/attempt.ts";
import type { StallPoint } from "../../../../core/runtime/stalls.ts";
import type { Task } from "../kernel/machine.ts";
import { nameOf } from "../kernel/numbers.ts";
import type { Process } from "../kernel/process.ts";
import type { Thread } from "../kernel/thread.ts";
import type { Frame, GoTables } from "./binary.ts";
import { tablesOf } from "./functions.ts";

const MOST_FRAMES = 64;
const MOST_CALLERS = 3;
/** Below these, the frame pointers lead into a goroutine that no longer runs on this thread. */
const SCHEDULER =
  /^runtime\.(?:mcall|schedule|find[Rr]unnable|park_m|goexit0|exitsyscall0|mstart[01]?|morestack|newstack|sigtramp\w*)$/;
/** The packages of Go's own library, and functions without a package. A module's path need not have a dot. */
const STANDARD = new RegExp(
  `^(?:${[
    "archive bufio bytes cmp compress container context crypto database debug embed encoding errors expvar flag",
    "fmt go hash html image index internal io iter log maps math mime net os path plugin reflect regexp runtime",
    "slices sort strconv strings sync syscall testing text time type unicode unique vendor weak golang.org/x/sys",
  ]
    .join(" ")
    .replaceAll(" ", "|")})(?:[/:]|\\.[^/]*(?:$|\\[))|^[^.]*$`,
);

/** By executable. Addresses are not randomized. */
const knownTables = new Map<string, GoTables | undefined>();
const tablesOfProcesses = new WeakMap<Process, GoTables | undefined>();
const link = Buffer.alloc(16);

/** Undefined unless the task runs a Go program. */
function knownTablesOf(task: Task): GoTables | undefined {
  const { size, mtimeMs, ino } = statSync(`${task.proc}/exe`);
  const key = `${ino} ${size} ${mtimeMs}`;
  const tables = knownTables.get(key) ?? unlessThrown(() => tablesOf(task));
  knownTables.set(key, tables);
  return tables;
}

/** Undefined if the thread runs only code of Go's runtime and library, or no Go program at all. */
export function stallPointOf({ task, process }: Thread): StallPoint | undefined {
  // Go's runtime starts a second thread before any code of the program, and a shell that has yet to exec has only one.
  if (process.threads.size < 2) return undefined;
  if (!tablesOfProcesses.has(process)) tablesOfProcesses.set(process, knownTablesOf(task));
  const tables = tablesOfProcesses.get(process);
  if (tables === undefined) return undefined;
  const own: Frame[] = [];
  for (let at = task.framePointer, depth = 0; at > 0 && at < 2 ** 47 && depth < MOST_FRAMES; depth++) {
    if (task.read(at, link) < link.length) break;
    // A return address belongs to the instruction after the call.
    const frame = tables.frameAt(Number(link.readBigUInt64LE(8)) - 1);
    if (frame && SCHEDULER.test(frame.name)) return undefined;
    if (frame && !STANDARD.test(frame.name)) own.push(frame);
    at = Number(link.readBigUInt64LE(0));
  }
  return pointAt(nameOf(task.number), own);
}

/** `frames` are those outside Go's own library, the innermost first. */
function pointAt(call: string, frames: readonly Frame[]): StallPoint | undefined {
  const [inner, ...callers] = frames;
  if (inner === undefined) return undefined;
  const repository = repositoryOf(inner.name);
  return {
    call,
    in: inner.name.replace(/^[^[(]*\//, ""),
    source: sourceOf(inner),
    callers: callers.slice(0, MOST_CALLERS).map(sourceOf).join(" "),
    // Code that has started the goroutine is at work for itself, even if the program has imported it.
    isLibrary: repository !== "" && repository !== repositoryOf((callers.at(-1) ?? inner).name),
  };
}

/** The line in the function itself, and not in one that was inlined there. */
function sourceOf({ positions }: Frame): string | undefined {
  const position = positions.at(-1);
  return position && `${position.file.slice(position.file.lastIndexOf("/") + 1)}:${position.line}`;
}

/** Such as "github.com/hashicorp/raft". It is "" for `main`, and for a module whose path has no host. */
function repositoryOf(name: string): string {
  return /^[\w-]+\.[\w.-]+\/[^/.]+(?:\/[^/.]+)?/.exec(name)?.[0] ?? "";
}
