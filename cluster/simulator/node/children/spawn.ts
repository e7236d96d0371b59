/** What stands in for libuv's handle under Node's own `ChildProcess`: another guest on the same node. */
import { resolve } from "node:path/posix";
import type { Nanos } from "../../../../core/history/op.ts";
import { MICROSECOND, MILLISECOND } from "../../../../core/runtime/runtime.ts";
import { UsageError } from "../../../../core/usage-error.ts";
import { isNodeCommand } from "../../../services/command.ts";
import { expand } from "../../../services/start/expand.ts";
import { seenFrom } from "../../../services/start/files.ts";
import type { Job, Step, Variables } from "../../../services/start/job.ts";
import { errno } from "../../files/constants.ts";
import type { Code } from "../../network/socket.ts";
import { directoryAt } from "../fs/system.ts";
import type { Guest, GuestEnd } from "../guest.ts";
import { HeldHandle } from "../held-handle.ts";
import { USER } from "../process.ts";
import { REPLACE } from "../review/exports.ts";
import { replyTo } from "./inquiries.ts";
import { asNode } from "./jobs.ts";
import { PipeEnd, PipeHandle } from "./pipe.ts";
import { sendSignal, signalName } from "./table.ts";

/** The options after Node has validated them. */
export interface SpawnOptions {
  readonly file: string;
  /** They begin with `argv0`. */
  readonly args?: readonly string[];
  readonly cwd?: string | Buffer | null;
  readonly envPairs?: readonly string[];
  readonly stdio: readonly Stdio[];
  readonly shell?: boolean | string;
  readonly detached?: boolean;
  readonly uid?: number | null;
  readonly gid?: number | null;
}

interface Stdio {
  readonly type: "ignore" | "pipe" | "overlapped" | "inherit" | "fd" | "wrap";
  readonly handle?: unknown;
  readonly fd?: number;
  readonly ipc?: boolean;
}

/** Where a descriptor of the child leads: to a pipe, to what takes the lines of its parent, or nowhere. */
type Destination = PipeEnd | ((line: string) => void) | undefined;

/** Node starts, and a parent learns of an end, after up to twice these. */
const STARTUP: Nanos = 20 * MILLISECOND;
const REAPING: Nanos = 500 * MICROSECOND;

export class ProcessHandle extends HeldHandle {
  /** Set by Node. */
  onexit: ((code: number, signal: string) => void) | undefined;
  pid: number | undefined;
  readonly #parent: Guest;
  #child: Guest | undefined;

  constructor(parent: Guest) {
    super();
    this.#parent = parent;
  }

  /** Returns 0, or one of libuv's negative codes. */
  spawn(options: SpawnOptions): number {
    const parent = this.#parent;
    if (!parent.alive) return -errno.EAGAIN;
    const destinations = options.stdio.map((stdio, fd) => destinationOf(parent, stdio, fd));
    const inherited: Variables = Object.fromEntries(
      (options.envPairs ?? []).map((pair) => pair.split(/=(.*)/s, 2)),
    );
    const step = stepOf(parent, options, inherited);
    if (typeof step === "number") {
      for (const end of destinations) if (end instanceof PipeEnd && end.holders.size === 0) end.shutDown();
      return step;
    }
    const { command, cwd, env } = step;
    const [, stdout, stderr] = destinations.map((each) => (typeof each === "function" ? each : () => {}));
    const asker = parent.stalls?.asker();
    const exited = parent.bound(
      (end: GuestEnd) =>
        parent.stalls?.holds("child's exit", asker, () => this.#exited(end)) || this.#exited(end),
    );
    const { tsconfig } = parent.command;
    const child = parent.processes.spawn(
      {
        command,
        cwd,
        env: {
          ...(tsconfig !== undefined && { TSX_TSCONFIG_PATH: resolve(parent.cwd, tsconfig) }),
          ...inherited,
          ...env,
        },
        parentage: {
          parent: parent.mainThread as Guest,
          isDetached: options.detached === true,
          pipes: destinations.map((each) => (each instanceof PipeEnd ? each : undefined)),
        },
      },
      {
        stdout: (line) => stdout?.(line),
        stderr: (line) => stderr?.(line),
        ended: (end) =>
          void parent.timer(REAPING + parent.tcpRandom.below(REAPING), () => parent.run(() => exited(end))),
      },
    );
    child.umask = parent.umask;
    child.block(parent.ahead + STARTUP + parent.tcpRandom.below(STARTUP));
    if (child.pipes[0] === undefined) child.process.stdin.push(null);
    Object.assign(child.process, {
      argv0: isShell(options) ? command[0] : (options.args?.[0] ?? options.file),
    });
    this.#child = child;
    this.pid = child.process.pid;
    parent.handles.add(this);
    parent.called("spawn", options.file);
    return 0;
  }

  kill(signal: number): number {
    if (this.#child === undefined) return -errno.ESRCH;
    if (signal === 0) return 0;
    const name = signalName(signal);
    if (name === undefined) return -errno.EINVAL;
    sendSignal(this.#parent, this.#child, name);
    return 0;
  }

  close(): void {
    this.#child = undefined;
    this.#parent.handles.delete(this);
  }

  /** The child lives on. */
  release(): void {}

  #exited({ code, signal }: GuestEnd): void {
    const parent = this.#parent;
    parent.processes.reap(this.pid as number);
    const main = parent.mainThread as Guest;
    if (main.process.listenerCount("SIGCHLD") > 0) main.signal("SIGCHLD");
    this.onexit?.(code ?? 0, signal ?? "");
  }
}

/** Node does not always pass `shell` on. */
function isShell({ file, args = [], shell }: SpawnOptions): boolean {
  return Boolean(shell) || (/(^|\/)(ba|da|z)?sh$/.test(file) && args.length === 3 && args[1] === "-c");
}

function lineOf(options: SpawnOptions): string {
  const { file, args = [] } = options;
  return isShell(options) ? (args.at(-1) as string).trim() : [file, ...args.slice(1)].join(" ");
}

/** The one program that the child comes to, or the status with which it fails to start. */
function stepOf(parent: Guest, options: SpawnOptions, inherited: Variables): Step | number {
  const cwd = directoryFor(parent, options);
  if (typeof cwd === "number") return cwd;
  const line = lineOf(options);
  const reply = replyTo(parent, line, isShell(options));
  if (reply !== undefined) {
    const code = `process.stdout.write(${JSON.stringify(reply.stdout)}); process.exitCode = ${reply.status}`;
    return reply.status < 0 ? reply.status : { command: ["node", "-e", code], env: {}, cwd };
  }
  const words = isShell(options) ? ["sh", "-c", line] : [options.file, ...(options.args ?? []).slice(1)];
  // A parent may read the output, so it must go where the line sends it.
  const isRedirected = isShell(options) && /[|>]/.test(line.replaceAll(/'[^']*'|"(?:[^"\\]|\\.)*"/g, ""));
  let job: Job;
  try {
    job = seenFrom(parent.image, () =>
      expand(words, { cwd, env: {}, inherited, hasShell: isRedirected, depth: 0 }),
    );
  } catch (error) {
    if (error instanceof UsageError) parent.surroundings.scheduler.abort(error);
    throw error;
  }
  if (!("command" in job) || job.command[0] === "sh")
    parent.refuse(
      `a shell for ${JSON.stringify(line.slice(0, 200))}`,
      `start one program at a time, or ${REPLACE}`,
    );
  const command = asNode(job.command);
  if (!isNodeCommand(command))
    parent.refuse(`the program ${command[0]} as a child process`, `start only Node programs, or ${REPLACE}`);
  return { ...job, command };
}

/** Stands in for libuv. No other process can run while a guest's stack waits. */
export function spawnSync(parent: Guest, options: SpawnOptions): object {
  const line = lineOf(options);
  const { status, stdout } =
    replyTo(parent, line, isShell(options)) ??
    parent.refuse(
      `child_process.${isShell(options) ? "execSync" : "spawnSync or execFileSync"} for ${JSON.stringify(line.slice(0, 200))}`,
      `move it to the start script, use the asynchronous form for a Node program, or ${REPLACE}`,
    );
  if (status < 0) return { error: status, status: null, signal: null, output: null, pid: 0 };
  if (options.stdio[1]?.type === "inherit") parent.print(1, stdout);
  const output = options.stdio.map(({ type }, fd) =>
    fd > 0 && type === "pipe" ? Buffer.from(fd === 1 ? stdout : "") : null,
  );
  return { status, signal: null, output, pid: parent.processes.newPid() };
}

/** The child's working directory, or the status with which it fails to start. */
function directoryFor(parent: Guest, { cwd, uid, gid }: SpawnOptions): string | number {
  if ((uid ?? USER) !== USER || (gid ?? USER) !== USER) return -errno.EPERM;
  try {
    return cwd ? directoryAt(parent, String(cwd)) : parent.cwd;
  } catch (error) {
    return -errno[(error as { readonly code: Code }).code];
  }
}

function destinationOf(parent: Guest, { type, handle, fd, ipc }: Stdio, position: number): Destination {
  if (type === "ignore") return undefined;
  if (position > 2 && !ipc)
    parent.refuse(`descriptor ${position} of a child process`, "use its standard streams or messages");
  if (handle instanceof PipeHandle) {
    if (type === "wrap") return handle.end;
    return handle.attach(new PipeEnd()).end?.peer;
  }
  if (fd === undefined || fd > 2)
    parent.refuse("a file or a socket as a standard stream of a child process", 'use "pipe" or "inherit"');
  const { handlers, pipes } = parent.mainThread as Guest;
  return pipes[fd]?.end ?? [undefined, handlers.stdout, handlers.stderr][fd];
}
