/** Worker threads of a command. */
import { fileURLToPath } from "node:url";
import Tinypool from "tinypool";

/** `worker` is the name of a file of this folder. */
export function workerPool(worker: string, jobs: number): Tinypool {
  return new Tinypool({
    filename: fileURLToPath(new URL(`./${worker}.js`, import.meta.url)),
    minThreads: jobs,
    maxThreads: jobs,
    resourceLimits: { maxYoungGenerationSizeMb: 64 },
  });
}
