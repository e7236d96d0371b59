/** A pool of worker threads or processes. */
import Tinypool from "tinypool";
import { type BundledProgram, program } from "../../../cluster/installation.ts";

/** How long to wait for workers to end. A thread that is blocked in a system call never does. */
const CLOSING_MS = 3_000;

const pools = new Set<Tinypool>();

// Tinypool would wait forever for a thread in which a system's code has called process.exit.
process.on("worker", (thread) => {
  const id = thread.threadId;
  thread.once("exit", (code) => {
    if ([...pools].some(({ threads }) => threads.some(({ threadId }) => threadId === id)))
      thread.emit("error", new Error(`a worker thread was ended by process.exit(${code})`));
  });
});

export function workerPool(
  worker: BundledProgram,
  jobs: number,
  runtime: "worker_threads" | "child_process" = "worker_threads",
): Tinypool {
  const pool = new Tinypool({
    filename: program(worker),
    runtime,
    minThreads: jobs,
    maxThreads: jobs,
    resourceLimits: { maxYoungGenerationSizeMb: 64 },
  });
  pools.add(pool);
  return pool;
}

/** Closes the pool, and abandons its running tasks. */
export function closePool(pool: Tinypool): Promise<void> {
  pools.delete(pool);
  return new Promise((resolve) => {
    // The timer also keeps Node alive: Tinypool holds no reference to an idle process while it waits for its end.
    const timer = setTimeout(resolve, CLOSING_MS);
    const closed = (): void => resolve(clearTimeout(timer));
    pool.destroy().then(closed, closed);
  });
}
