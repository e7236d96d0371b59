/** Vitest's workers in CI. Each runs one file, notes what that cost, and is killed if the file hangs. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, mkdtempSync } from "node:fs";
import { rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";
import type { PoolOptions, PoolRunnerInitializer, PoolWorker, WorkerRequest } from "vitest/node";
import { cpuSeconds, liveThreads, signal, withDescendants } from "../../cluster/proc.ts";

const NAME = "ci";
/** How long a file may go without finishing a test. A test's own timeout cannot end a synchronous call that hangs. */
const SILENT_MINUTES = 5;
const LOOK_SECONDS = 10;

interface Settings {
  /** The file that gets a line for each test file: wall seconds, CPU seconds and path. */
  readonly times: string;
  /** Whether each file runs in `.ci/isolated`. */
  readonly isolated: boolean;
}

export function ciPool(settings: Settings): PoolRunnerInitializer {
  return { name: NAME, createPoolWorker: (options) => new TimedWorker(options, settings) };
}

class TimedWorker implements PoolWorker {
  readonly name = NAME;
  readonly cacheFs = true;
  readonly #times: string;
  readonly #home: string | undefined;
  readonly #child: ChildProcess;
  readonly #exited: Promise<unknown>;
  readonly #began = performance.now();
  readonly #watchdog = setInterval(() => this.#look(), LOOK_SECONDS * 1_000);
  #file = "";
  #silentSeconds = 0;
  #cpuSeconds = 0;

  constructor({ distPath, execArgv, env }: PoolOptions, { times, isolated }: Settings) {
    this.#times = times;
    this.#home = isolated ? mkdtempSync(join(tmpdir(), "ci-")) : undefined;
    const node = [process.execPath, ...execArgv, join(distPath, "workers/forks.js")];
    const [command = "", ...words] = this.#home === undefined ? node : [".ci/isolated", this.#home, ...node];
    this.#child = spawn(command, words, {
      env,
      stdio: ["pipe", "pipe", "pipe", "ipc"],
      serialization: "advanced",
    });
    this.#child.stdout?.on("data", (bytes) => process.stdout.write(bytes));
    this.#child.stderr?.on("data", (bytes) => process.stderr.write(bytes));
    this.#child.on("message", () => {
      this.#silentSeconds = 0;
    });
    this.#exited = once(this.#child, "exit");
  }

  async start(): Promise<void> {}

  on(event: string, listener: (value: unknown) => void): void {
    this.#child.on(event, listener);
  }

  off(event: string, listener: (value: unknown) => void): void {
    this.#child.off(event, listener);
  }

  send(message: WorkerRequest): void {
    if (message.type === "run") this.#file = relative(".", message.context.files[0]?.filepath ?? "");
    if (this.#child.connected) this.#child.send(message);
  }

  deserialize(data: unknown): unknown {
    return data;
  }

  async stop(): Promise<void> {
    clearInterval(this.#watchdog);
    this.#kill();
    await this.#exited;
    if (this.#home !== undefined) await rm(this.#home, { recursive: true, force: true, maxRetries: 10 });
  }

  /** Time in which the file waits for a core does not count, so that a busy machine fails no test. */
  #look(): void {
    const tree = withDescendants([this.#child.pid as number]);
    const used = Math.max(0, cpuSeconds(tree) - this.#cpuSeconds);
    this.#cpuSeconds += used;
    const isRunnable = tree.some((pid) => liveThreads(pid).includes("R"));
    this.#silentSeconds += isRunnable ? Math.min(used, LOOK_SECONDS) : LOOK_SECONDS;
    if (this.#silentSeconds < SILENT_MINUTES * 60) return;
    console.error(`FAILED: ${this.#file} finished no test in ${SILENT_MINUTES} minutes`);
    clearInterval(this.#watchdog);
    this.#kill();
  }

  #kill(): void {
    const { pid, exitCode, signalCode } = this.#child;
    if (pid === undefined || exitCode !== null || signalCode !== null) return;
    const tree = withDescendants([pid]);
    // Processes that ended with their namespace, as those of a Kubernetes do, are in nobody's count any more.
    const cpu = Math.max(this.#cpuSeconds, cpuSeconds(tree));
    const seconds = [(performance.now() - this.#began) / 1_000, cpu].map(Math.round);
    appendFileSync(this.#times, `${[...seconds, this.#file].join("\t")}\n`);
    for (const each of tree) signal(each, "SIGKILL");
  }
}
