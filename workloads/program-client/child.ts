/** A child process that is spoken to in lines, and that ends with the tester, however the tester ends. */

import { spawn } from "node:child_process";
import type { Readable, Writable } from "node:stream";
import type { Child, ChildHandlers, ChildSettings } from "../../core/cluster/child.ts";

/**
 * Leaves a watchdog in the program's process group, which kills the group when descriptor 3 closes: the kernel does
 * that even for a tester that got SIGKILL. The command is passed as arguments, which the shell does not interpret.
 */
const GUARDED = '( (read -r _ <&3; kill -s KILL 0) >/dev/null 2>&1 & ); exec "$@" 3<&-';
const KEPT_STDERR = 2_000;
const LONGEST_LINE = 64 * 1024 * 1024;

export function startChild({ command, cwd, env }: ChildSettings, handlers: ChildHandlers): Child {
  const child = spawn("/bin/sh", ["-c", GUARDED, "sh", ...command], {
    cwd,
    env: { ...process.env, ...env },
    detached: true,
    stdio: ["pipe", "pipe", "pipe", "pipe"],
  });
  const [input, output, errors, lifeline] = child.stdio as unknown as [
    Writable,
    Readable,
    Readable,
    Readable,
  ];
  let stderr = "";
  let partial = "";
  let over = false;
  const kill = (): void => {
    over = true;
    for (const stream of [input, output, errors, lifeline]) stream.destroy();
  };
  const end = (how: string): void => {
    if (over) return;
    kill();
    handlers.ended(how);
  };

  // A broken pipe says nothing that the program's end does not.
  for (const stream of [input, output, errors, lifeline]) stream.on("error", () => {});
  errors.setEncoding("utf8").on("data", (text: string) => {
    stderr = (stderr + text).slice(-KEPT_STDERR);
  });
  output.setEncoding("utf8").on("data", (text: string) => {
    const lines = text.split("\n");
    lines[0] = partial + lines[0];
    partial = lines.pop() as string;
    for (const line of lines) if (!over && line.trim() !== "") handlers.line(line);
    if (partial.length > LONGEST_LINE) end("printed more than 64 MiB without ending the line");
  });
  child.on("error", (error) => end(`could not be started in ${cwd ?? "."}: ${error.message}`));
  // Its own children may hold its streams open.
  child.on("exit", () => lifeline.destroy());
  child.on("close", (status, signal) => {
    if (!over && partial.trim() !== "") handlers.line(partial);
    end(signal === null ? `exited with status ${status}` : `was killed by ${signal}`);
  });

  return {
    get stderr() {
      return stderr;
    },
    send: (line) => void input.write(`${line}\n`),
    closeInput: () => void input.end(),
    kill,
  };
}
