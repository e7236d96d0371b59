/** Worker threads of a command. */
import Tinypool from "tinypool";
import { program } from "../../../cluster/installation.ts";

const pools: Tinypool[] = [];

// Tinypool would wait for ever for a thread in which a system's code has called process.exit.
process.on("worker", (thread) => {
  const id = thread.threadId;
  thread.once("exit", (code) => {
    if (pools.some(({ threads }) => threads.some(({ threadId }) => threadId === id)))
      thread.emit("error", new Error(`a worker thread was ended by process.exit(${code})`));
  });
});

/** `worker` is the name of a file in `src/cli`. */
export function workerPool(worker: string, jobs: number): Tinypool {
  const pool = new Tinypool({
    filename: program(`src/cli/${worker}`),
    minThreads: jobs,
    maxThreads: jobs,
    resourceLimits: { maxYoungGenerationSizeMb: 64 },
  });
  pools.push(pool);
  return pool;
}
