/**
 * Commands that read a history run in a worker thread if it may fill the heap. A full heap aborts a process, but only
 * ends a worker, so the command can still refuse in one line, or keep the verdict that it has.
 */
import { statSync } from "node:fs";
import { argv, env, stderr, stdout } from "node:process";
import { styleText } from "node:util";
import { parentPort, Worker, workerData } from "node:worker_threads";
import type { Command } from "commander";
import { program } from "../../cluster/installation.ts";
import { heapLimit, MEGABYTE, TOO_LARGE } from "../../core/runtime/heap.ts";
import { UsageError } from "../../core/usage-error.ts";
import { isStandardInput } from "../store/file-pieces.ts";
import { locateHistory } from "../store/history-location.ts";
import { warn } from "./output/terminal.ts";

const GUARDED = "faultline: guarded heap";
/** In a smaller heap, the search of even a short history may not fit. */
const SMALL_HEAP = 1_024 * MEGABYTE;
/** Bytes of heap that a byte of a file may take, also if it is packed. */
const HEAP_PER_BYTE = 200;

const STREAMS = { stdout, stderr };
/** Taken before `--json` redirects standard output, which the worker has done already. */
const WRITE = { stdout: stdout.write.bind(stdout), stderr: stderr.write.bind(stderr) };

type Message =
  { readonly stream: keyof typeof STREAMS; readonly text: string } | { readonly exitCode: number };

const guard = workerData === GUARDED ? parentPort : null;
if (guard !== null) forwardOutput();

/** The action of a command whose first argument is a history. */
export function guardingHeap<Flags>(
  action: (path: string, flags: Flags, command: Command) => void | Promise<void>,
): (path: string, flags: Flags, command: Command) => Promise<void> {
  return async (path, flags, command) => {
    // A command without a parent was not started by the command line, which a worker would run again.
    if (guard === null && command.parent !== null && mayFillHeap(path))
      return runInWorker(isStandardInput(path) ? "standard input" : path);
    return action(path, flags, command);
  };
}

/** Sets the exit code of a verdict. It holds even if what follows fills the heap. */
export function settle(exitCode: number): void {
  process.exitCode = exitCode;
  guard?.postMessage({ exitCode } satisfies Message);
}

function mayFillHeap(path: string): boolean {
  if (heapLimit < SMALL_HEAP || isStandardInput(path)) return true;
  return statSync(locateHistory(path).path).size * HEAP_PER_BYTE > heapLimit;
}

/** A worker's own streams hold text back until its event loop turns, which a check does not let it. */
function forwardOutput(): void {
  for (const stream of ["stdout", "stderr"] as const)
    STREAMS[stream].write = (text: unknown): boolean => {
      guard?.postMessage({ stream, text: String(text) } satisfies Message);
      return true;
    };
}

/** Runs the whole command line again. Throws UsageError if the heap is full before there is a verdict. */
function runInWorker(name: string): Promise<void> {
  // The streams of a worker are no terminal, so it has to be told.
  const isColoured = styleText("bold", "x") !== "x";
  const worker = new Worker(program("src/cli/main"), {
    argv: argv.slice(2),
    workerData: GUARDED,
    env: { ...env, ...(isColoured && { FORCE_COLOR: "1" }) },
  });
  let settled: number | undefined;
  let failure: NodeJS.ErrnoException | undefined;
  worker.on("message", (message: Message) => {
    if ("exitCode" in message) settled = message.exitCode;
    else WRITE[message.stream](message.text);
  });
  worker.on("error", (error: Error) => {
    failure = error;
  });
  return new Promise((resolve, reject) => {
    worker.on("exit", (code) => {
      const isFull = failure?.code === "ERR_WORKER_OUT_OF_MEMORY";
      if (failure !== undefined && settled === undefined)
        return reject(isFull ? new UsageError(`${name}: ${TOO_LARGE}`) : failure);
      if (failure !== undefined)
        warn(`Could not explain the verdict: ${isFull ? `${name} ${TOO_LARGE}` : failure.message}`);
      process.exitCode = settled ?? code;
      resolve();
    });
  });
}
