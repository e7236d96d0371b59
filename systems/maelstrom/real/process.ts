/** One node as a process of this machine, with whatever that starts. */

import { spawn } from "node:child_process";
import fs from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { signal } from "../../../cluster/proc.ts";
import { environmentOf } from "../../../cluster/real/host/mark.ts";
import { ProcessSet } from "../../../cluster/real/host/process-set.ts";
import type { RunResources } from "../../../cluster/real/host/resources.ts";
import { appendLog } from "../../../cluster/services/log-file.ts";
import type { Json, NodeId } from "../../../core/history/op.ts";
import { MILLISECOND } from "../../../core/runtime/runtime.ts";
import type { Session } from "../session.ts";
import { openPipes, type Pipes, readLines } from "./pipes.ts";
import type { StallFreeRuntime } from "./runtime.ts";

/** Characters of a node's log that are kept. */
const LOG_LIMIT = 1 << 26;
/** How long the last words of a node that died may take. */
const LAST_WORDS_MS = 1_000;

export interface NodeProcessOptions {
  readonly name: NodeId;
  readonly index: number;
  readonly command: readonly string[];
  readonly resources: RunResources;
  readonly session: Session;
  readonly runtime: StallFreeRuntime;
  /** The directory of the logs; undefined if none are kept. */
  readonly logs: string | undefined;
}

interface Incarnation {
  readonly pid: number | undefined;
  readonly pipes: Pipes;
  isPaused: boolean;
}

export class NodeProcess {
  readonly #options: NodeProcessOptions;
  /** Its working directory, which survives kills. */
  readonly #directory: string;
  /** Finds those that left the process group, too; that takes Linux. */
  readonly #set: ProcessSet | undefined;
  readonly #log: string | undefined;
  #unlogged: string[] = [];
  #logged = 0;
  #current: Incarnation | undefined;
  #isClosed = false;

  constructor(options: NodeProcessOptions) {
    const { name, index, resources, logs } = options;
    this.#options = options;
    this.#directory = join(resources.directory, "nodes", name);
    fs.mkdirSync(this.#directory, { recursive: true });
    this.#set = process.platform === "linux" ? new ProcessSet(resources.mark, index, []) : undefined;
    this.#log = logs === undefined ? undefined : join(logs, `${name}.log`);
    if (this.#log !== undefined) appendLog(this.#log, "");
  }

  get state(): "running" | "paused" | "dead" {
    if (this.#current === undefined) return "dead";
    return this.#current.isPaused ? "paused" : "running";
  }

  start(): Json {
    if (this.#current !== undefined || this.#isClosed) return null;
    const { name, command, resources, session, runtime } = this.#options;
    const pipes = openPipes(join(resources.directory, name));
    const [file = "", ...args] = [...(this.#set?.prefix ?? []), ...command];
    const env = environmentOf(resources.mark);
    const child = spawn(file, args, {
      cwd: this.#directory,
      env,
      detached: true,
      stdio: [...pipes.descriptors],
    });
    for (const descriptor of pipes.descriptors) fs.closeSync(descriptor);
    const incarnation: Incarnation = { pid: child.pid, pipes, isPaused: false };
    this.#current = incarnation;
    const isCurrent = (): boolean => this.#current === incarnation;
    const drained = Promise.all([
      readLines(pipes.stdout, (line) => isCurrent() && session.stdout(name, line)),
      readLines(pipes.stderr, (line) => this.#stderr(line)),
    ]);
    const died = async (report: () => void): Promise<void> => {
      if (!isCurrent()) return;
      this.#signal(incarnation, "SIGKILL");
      // Even if a fault kills it meanwhile, it has died by itself.
      await Promise.race([drained, delay(LAST_WORDS_MS, undefined, { ref: false })]);
      report();
    };
    child.on(
      "error",
      (error) => void died(() => session.died(name, `could not be started: ${error.message}`)),
    );
    child.on("exit", (code, ended) => void died(() => session.exited(name, code, ended)));
    runtime.traceAt(name, "process-started", { pid: child.pid ?? null });
    session.started(name, (line) => pipes.stdin.write(`${line}\n`));
    return { pid: child.pid ?? null };
  }

  async kill(): Promise<Json> {
    const { name, session, runtime } = this.#options;
    const incarnation = this.#current;
    if (incarnation === undefined) return "was not running";
    this.#current = undefined;
    session.killed(name);
    runtime.traceAt(name, "process-ended");
    this.#signal(incarnation, "SIGKILL");
    await this.#set?.kill();
    incarnation.pipes.stdin.destroy();
    return { pid: incarnation.pid ?? null, signal: "SIGKILL" };
  }

  async pause(): Promise<Json> {
    const incarnation = this.#current;
    if (incarnation === undefined) return "was not running";
    incarnation.isPaused = true;
    this.#options.session.paused(this.#options.name);
    this.#signal(incarnation, "SIGSTOP");
    await this.#set?.freeze();
    return { pid: incarnation.pid ?? null };
  }

  resume(): Json {
    const incarnation = this.#current;
    if (incarnation?.isPaused !== true) return "was not paused";
    incarnation.isPaused = false;
    this.#signal(incarnation, "SIGCONT");
    this.#set?.thaw();
    this.#options.session.resumed(this.#options.name);
    return { pid: incarnation.pid ?? null };
  }

  /** What has left its process group is left to the reaper. */
  close(): void {
    if (this.#isClosed) return;
    const incarnation = this.#current;
    this.#current = undefined;
    this.#flush();
    this.#isClosed = true;
    if (incarnation === undefined) return;
    this.#signal(incarnation, "SIGKILL");
    const { stdin, stdout, stderr } = incarnation.pipes;
    for (const socket of [stdin, stdout, stderr]) socket.destroy();
  }

  #signal({ pid }: Incarnation, name: NodeJS.Signals): void {
    if (pid !== undefined) signal(-pid, name);
  }

  /** Lines are stamped by the clock of the history, and written once for each piece that was read. */
  #stderr(line: string): void {
    if (this.#isClosed) return;
    const { name, session, runtime } = this.#options;
    session.stderr(name, line);
    if (this.#log === undefined || this.#logged > LOG_LIMIT) return;
    const stamp = new Date(runtime.clock.wall() / MILLISECOND).toISOString();
    this.#logged += stamp.length + line.length;
    const text = this.#logged > LOG_LIMIT ? "the rest of this log is left out: it is too long" : line;
    if (this.#unlogged.push(`${stamp} ${text}\n`) === 1) queueMicrotask(() => this.#flush());
  }

  #flush(): void {
    const log = this.#log;
    if (log !== undefined && !this.#isClosed) appendLog(log, this.#unlogged.join(""));
    this.#unlogged = [];
  }
}
