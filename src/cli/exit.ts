/** Makes sure that no command hangs at its exit. */
import { type ChildProcess, spawn } from "node:child_process";
import { env, pid, stderr, stdout } from "node:process";
import { Writable } from "node:stream";
import { isMainThread } from "node:worker_threads";

/** How often an exiting process is polled before it is killed: while all its threads sleep, and in any case. */
const LOOKS = { asleep: 10, any: 600 };

/**
 * Kills the process `target` if it is stuck, looking every so many `seconds`. A thread that waits for a core or a disk does
 * not sleep, so a starved process keeps its exit code. The watch ends with this process, when its input closes.
 */
export function killIfStuck(target: number, seconds = 1): ChildProcess {
  const watch = `left=${LOOKS.any}
    while timeout ${seconds} cat; [ $? = 124 ]; do
      grep -qs '^State:.[^SZ]' /proc/${target}/task/*/status && cost=1 || cost=${LOOKS.any / LOOKS.asleep}
      left=$((left - cost))
      [ $left -gt 0 ] || { kill -KILL ${target}; break; }
    done`;
  return spawn("sh", ["-c", watch], {
    cwd: "/",
    env: { PATH: env.PATH },
    stdio: ["pipe", "ignore", "ignore"],
  });
}

// Node's exit waits for every thread, also for one that is blocked in a system call, and then no code of ours runs.
if (isMainThread && process.platform === "linux")
  process.once("worker", () => process.once("exit", () => killIfStuck(pid)));

/** Ends the process once its output is written, whatever timer, socket or thread a system's code has left behind. */
export async function exitNow(): Promise<never> {
  // `--json` has replaced the stream's own `write`.
  for (const stream of [stdout, stderr].filter(({ writableLength }) => writableLength > 0))
    await new Promise((flushed) => Writable.prototype.write.call(stream, "", "utf8", flushed));
  process.exit();
}
