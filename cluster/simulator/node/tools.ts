/** Programs on the clients' host: clients in programs of their own, and the commands of `setup` and `ready`. */

import type { Child, ChildHandlers, ChildSettings } from "../../../core/cluster/child.ts";
import type { Nanos } from "../../../core/history/op.ts";
import type { Launch } from "../../services/launch.ts";
import type { Step } from "../../services/start/job.ts";
import { jobOf } from "../../services/start/project.ts";
import { runJob } from "./children/jobs.ts";
import type { Guest, GuestEnd } from "./guest.ts";
import type { Guests } from "./guests.ts";

const KEPT_STDERR = 2_000;

/** The handlers are called in events of the tester's, since they wake its promises. */
export function startTool(guests: Guests, settings: ChildSettings, handlers: ChildHandlers): Child {
  const { runtime } = guests.machines;
  let stderr = "";
  let killed = false;
  const later = (body: () => void): void => void runtime.timer(0, () => killed || body());
  const guest = guests.spawnTool(settings, {
    stdout: (line) => line.trim() === "" || later(() => handlers.line(line)),
    stderr(line) {
      stderr = `${stderr}${line}\n`.slice(-KEPT_STDERR);
    },
    ended: (end) => later(() => handlers.ended(howOf(end))),
  });
  return {
    get stderr() {
      return stderr;
    },
    send: (line) => guest.stdin.write(`${line}\n`),
    closeInput: () => guest.stdin.end(),
    kill() {
      killed = true;
      guests.kill(guest);
    },
  };
}

/** Rejects unless the program exits with 0 in time. */
export function runTool(
  guests: Guests,
  launch: Launch,
  words: readonly string[],
  timeout: Nanos,
): Promise<void> {
  const { runtime } = guests.machines;
  const started: Guest[] = [];
  let complaint = "";
  const stderr = (line: string): void => {
    complaint ||= line.trim();
  };
  const spawn = ({ command, env, cwd }: Step, ended: (end: GuestEnd) => void): void => {
    const program = { command, env: { ...launch.env, ...env }, cwd, project: launch.project };
    complaint = "";
    started.push(guests.spawnTool(program, { stdout() {}, stderr, ended }));
    started.at(-1)?.stdin.end();
  };
  return new Promise((resolve, reject) => {
    const finish = (failure: string | undefined): void => {
      timer.cancel();
      for (const guest of started) if (guest.alive) guests.kill(guest);
      if (failure === undefined) resolve();
      else reject(new Error(failure));
    };
    runJob(jobOf(launch, words), spawn, (end) =>
      runtime.timer(0, () => finish(end.code === 0 ? undefined : `${howOf(end)}: ${complaint}`)),
    );
    const timer = runtime.timer(timeout, () => finish("it did not end"));
  });
}

function howOf({ code, signal }: GuestEnd): string {
  return signal === null ? `exited with status ${code}` : `was killed by ${signal}`;
}
