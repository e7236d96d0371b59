/** No command hangs at its end. */
import { spawn } from "node:child_process";
import { env, pid, stderr, stdout } from "node:process";
import { Writable } from "node:stream";
import { isMainThread } from "node:worker_threads";

/** Seconds from the start of an exit until the process is killed. */
const PATIENCE = 10;

// Node's exit waits for every thread, also for one that is blocked in a system call, and then no code of ours runs.
// The shell's input closes when this process is gone.
if (isMainThread)
  process.once("worker", () =>
    process.once("exit", () => {
      const watch = `timeout ${PATIENCE} cat; [ $? = 124 ] && kill -KILL ${pid}`;
      spawn("sh", ["-c", watch], { cwd: "/", env: { PATH: env.PATH }, stdio: ["pipe", "ignore", "ignore"] });
    }),
  );

/** Ends the process once its output is written, whatever timer, socket or thread a system's code has left behind. */
export async function exitNow(): Promise<never> {
  // `--json` has replaced the stream's own `write`.
  for (const stream of [stdout, stderr].filter(({ writableLength }) => writableLength > 0))
    await new Promise((flushed) => Writable.prototype.write.call(stream, "", "utf8", flushed));
  process.exit();
}
