/** The built command line for tests of many commands, most of which take less time than Node needs to load and compile it. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync, truncateSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { MAIN, V8_FLAGS, withoutProgress } from "./main.ts";

const WARM_MAIN = fileURLToPath(new URL("warm-main.mjs", import.meta.url));
/** The usual way to start Node. */
export const NODE: readonly string[] = [process.execPath, ...V8_FLAGS];

export interface Ended {
  /** The exit code, or the signal that ended the process. */
  readonly code: number | string;
  readonly out: string;
  readonly err: string;
}

export interface Setting {
  readonly cwd: string;
  /** Variables besides those of the test. */
  readonly env?: NodeJS.ProcessEnv | undefined;
  /** Gives the command a process of its own, which these words start. */
  readonly node?: readonly string[] | undefined;
}

/**
 * Runs one command after another in one warm process. Node evaluates a project's modules only once, so commands in the same
 * folder must agree on the variables that these read, or have processes of their own.
 */
export class CommandLine {
  readonly #main: string;
  readonly #children = new Set<Child>();
  #idle: Child | undefined;

  constructor(main = MAIN.at(-1) as string) {
    this.#main = main;
  }

  async run(words: readonly string[], { cwd, env: variables, node }: Setting): Promise<Ended> {
    const usual = { ...process.env, GITHUB_STEP_SUMMARY: undefined, CI: undefined, NO_COLOR: "1" };
    const env = { ...usual, ...variables };
    if (node !== undefined) return this.#start([...node, this.#main, ...words], { cwd, env }).ended();
    const child = this.#idle ?? this.#start([...NODE, WARM_MAIN, this.#main], { cwd, env: usual }, "ipc");
    this.#idle = undefined;
    child.process.send({ words, cwd, env });
    const ended = await child.ended();
    if (child.isAlive) this.#idle = child;
    return ended;
  }

  async close(): Promise<void> {
    for (const child of this.#children) await child.close(child === this.#idle);
  }

  #start(command: readonly string[], setting: Setting, channel?: "ipc"): Child {
    const child = new Child(command, setting, channel);
    this.#children.add(child);
    return child;
  }
}

/** A process that writes to files, which unlike pipes are complete by the time that its message arrives. */
class Child {
  readonly process: ChildProcess;
  readonly #folder = mkdtempSync(join(tmpdir(), "command-line-"));
  readonly #exit: Promise<unknown[]>;

  constructor([program = "", ...words]: readonly string[], { cwd, env }: Setting, channel?: "ipc") {
    const files = ["out", "err"].map((name) => openSync(join(this.#folder, name), "a"));
    this.process = spawn(program, words, { cwd, env, stdio: ["ignore", ...files, channel] });
    this.#exit = once(this.process, "exit");
    for (const file of files) closeSync(file);
  }

  get isAlive(): boolean {
    return (this.process.exitCode ?? this.process.signalCode) === null;
  }

  /** Waits for the end of its current command. */
  async ended(): Promise<Ended> {
    const [code, signal] = await Promise.race([once(this.process, "message"), this.#exit]);
    return {
      code: (code ?? signal) as Ended["code"],
      out: this.#take("out"),
      err: withoutProgress(this.#take("err")),
    };
  }

  /** An idle process exits by itself, and so stops the servers that it has kept. */
  async close(isIdle: boolean): Promise<void> {
    if (isIdle) this.process.send({});
    else this.process.kill("SIGKILL");
    await this.#exit;
    rmSync(this.#folder, { recursive: true });
  }

  #take(name: string): string {
    const text = readFileSync(join(this.#folder, name), "utf8");
    truncateSync(join(this.#folder, name));
    return text;
  }
}
