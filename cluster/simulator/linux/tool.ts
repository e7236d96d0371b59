/** A Linux program that the tester speaks to in lines: a client, or a command of `setup` or `ready`. */
import type { Child, ChildHandlers } from "../../../core/cluster/child.ts";
import type { Nanos } from "../../../core/history/op.ts";
import type { Runtime } from "../../../core/runtime/runtime.ts";
import { run, signalGroup } from "./computer.ts";
import { SIG } from "./kernel/abi.ts";
import { Output } from "./kernel/files/devices.ts";
import { Pipe, PipeEnd } from "./kernel/files/pipe.ts";
import type { Kernel } from "./kernel/kernel.ts";
import type { Executable } from "./kernel/spawn.ts";

const KEPT_STDERR = 2_000;

/** The handlers are called in events of the tester's, since they wake its promises. */
export function startTool(
  kernel: Kernel,
  tester: Runtime,
  program: Executable,
  handlers: ChildHandlers,
): Child {
  let stderr = "";
  let killed = false;
  const later = (body: () => void): void => void tester.timer(0, () => killed || body());
  const pipe = Object.assign(new Pipe(), { capacity: Infinity });
  const input = new PipeEnd(pipe, "writers");
  const streams = [
    new PipeEnd(pipe, "readers"),
    new Output((line) => line.trim() === "" || later(() => handlers.line(line))),
    new Output((line) => {
      stderr = `${stderr}${line}\n`.slice(-KEPT_STDERR);
    }),
  ];
  const process = run(kernel, program, streams, ({ code, signal }) =>
    later(() => handlers.ended(signal === null ? `exited with status ${code}` : `was killed by ${signal}`)),
  );
  return {
    get stderr() {
      return stderr;
    },
    send(line) {
      if (pipe.readers.size > 0 && pipe.writers.size > 0) input.write(Buffer.from(`${line}\n`));
      kernel.wake();
    },
    closeInput() {
      input.close();
      kernel.wake();
    },
    kill() {
      killed = true;
      if (process) signalGroup(process, SIG.SIGKILL);
    },
  };
}

/** Rejects unless the program exits with 0 in time. */
export function runTool(kernel: Kernel, tester: Runtime, program: Executable, timeout: Nanos): Promise<void> {
  return new Promise((resolve, reject) => {
    const tool = startTool(kernel, tester, program, {
      line() {},
      ended(how) {
        timer.cancel();
        if (how === "exited with status 0") resolve();
        else reject(new Error(`${how}: ${tool.stderr.trim().split("\n").at(-1)}`));
      },
    });
    tool.closeInput();
    const timer = tester.timer(timeout, () => {
      tool.kill();
      reject(new Error("it did not end"));
    });
  });
}
