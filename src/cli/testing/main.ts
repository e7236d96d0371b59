/** How tests start the built command line. */
import { fileURLToPath } from "node:url";

/** Has V8 optimize only the hottest code. In a process of a few seconds, the rest takes a quarter of the CPU time. */
export const OPTIMIZE_LATE = "--invocation-count-for-turbofan=30000";

/** vitest.system.config.ts sets the variable for simulated tests. */
export const V8_FLAGS = process.env.V8_FLAGS?.split(" ") ?? [OPTIMIZE_LATE];

/** Node's arguments before those of the command. */
export const MAIN = [...V8_FLAGS, fileURLToPath(new URL("../../../dist/src/cli/main.js", import.meta.url))];

/** Output without the lines of progress, which a command prints only if the machine makes it slow. */
export function withoutProgress(output: string): string {
  return output.replace(/^progress: .*\n/gm, "");
}
