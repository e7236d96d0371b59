/** A temporary folder and the commands that run in it. Neither outlives this process, even if it is killed. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import {
  chmodSync,
  closeSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readFileSync,
  realpathSync,
  symlinkSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, relative } from "node:path";
import { stripVTControlCharacters } from "node:util";
import { isInside } from "../../cluster/files.ts";
import { program } from "../../cluster/installation.ts";
import { environment } from "../store/git/work-tree.ts";
import { killGroup } from "./process-group.ts";

/** The reason why a commit cannot be tested. */
export class Untestable extends Error {
  /** A sentence without its full stop, if one step is known to help. */
  readonly remedy: string | undefined;

  constructor(reason: string, remedy?: string) {
    super(reason);
    this.remedy = remedy;
  }
}

/** A program with its arguments, or a line for the shell. */
export type Line = readonly string[] | string;

/** How the path of each scratch folder begins. */
export function scratchPrefix(): string {
  return join(realpathSync(tmpdir()), "faultline-checkout-");
}

/** How many lines of its output tell why a command failed, and how many characters of them. */
const QUOTED = { lines: 3, characters: 400 };

export class Scratch {
  readonly path: string;
  /** The top of the user's repository. */
  readonly workingTree: string;
  readonly signal: AbortSignal;
  readonly #reaper: ChildProcess;
  readonly #reaped: Promise<unknown>;
  readonly #timeoutSeconds: number;

  /** `timeoutSeconds` limits each command. */
  constructor(workingTree: string, signal: AbortSignal, timeoutSeconds: number) {
    const reaper = program("src/checkout/reaper");
    this.path = mkdtempSync(scratchPrefix());
    this.#reaper = spawn(process.execPath, [reaper, this.path], {
      cwd: tmpdir(),
      detached: true,
      stdio: ["pipe", "ignore", "ignore"],
    });
    this.#reaped = once(this.#reaper, "exit");
    this.#reaper.stdin?.on("error", () => {});
    this.signal = signal;
    this.#timeoutSeconds = timeoutSeconds;
    // Under root, databases run as other users.
    if (process.getuid?.() === 0) chmodSync(this.path, 0o711);
    this.workingTree = workingTree;
    const original = this.uncovered(workingTree);
    mkdirSync(dirname(original));
    symlinkSync(workingTree, original);
  }

  /** A path that leads to the user's own file, also where a checkout is mounted over the working tree. */
  uncovered(path: string): string {
    const { workingTree } = this;
    return isInside(workingTree, path) ? join(this.path, "user/tree", relative(workingTree, path)) : path;
  }

  /** Rejects with Untestable, which begins with `failure`, unless it ends with one of `codes`. */
  async run(
    failure: string,
    line: Line,
    cwd: string,
    codes: readonly number[] = [0],
    variables: NodeJS.ProcessEnv = {},
  ): Promise<void> {
    this.signal.throwIfAborted();
    const log = join(this.path, "output");
    const output = openSync(log, "w");
    const isShell = typeof line === "string";
    // A user's line may never end, so it waits until the reaper knows its process group.
    const [file = "", ...words] = isShell ? [`read -r _ || exit; ${line}`] : line;
    const child = spawn(file, words, {
      cwd,
      env: { ...environment(), PWD: cwd, ...variables },
      shell: isShell,
      detached: true,
      stdio: [isShell ? "pipe" : "ignore", output, output],
    });
    this.#reaper.stdin?.write(`${child.pid ?? 0}\n`);
    child.stdin?.on("error", () => {}).end("\n");
    closeSync(output);
    const timeout = AbortSignal.timeout(Math.min(2 ** 31 - 1, Math.ceil(1_000 * this.#timeoutSeconds)));
    const kill = (): void => killGroup(child.pid);
    for (const signal of [timeout, this.signal]) signal.addEventListener("abort", kill);
    const [ending] = await once(child, "exit").catch((error: Error) => [error]);
    for (const signal of [timeout, this.signal]) signal.removeEventListener("abort", kill);
    // A build may leave a daemon behind, which would serve the code of this commit to the next.
    kill();
    this.#reaper.stdin?.write("0\n");
    this.signal.throwIfAborted();
    if (codes.includes(ending)) return;
    if (timeout.aborted) throw new Untestable(`${failure} within the --timeout of ${this.#timeoutSeconds} s`);
    const reason = ending instanceof Error ? ending.message : reasonIn(log);
    throw new Untestable(`${failure}: ${reason || (ending === null ? "killed" : `exit code ${ending}`)}`);
  }

  async close(): Promise<void> {
    this.#reaper.stdin?.end();
    await this.#reaped;
  }
}

/** The lines from Faultline's own error on, or from the first that speaks of one, or else the last. */
function reasonIn(log: string): string {
  const text = stripVTControlCharacters(readFileSync(log, "utf8"));
  const lines = text.split("\n").flatMap((line) => line.trim() || []);
  const own = lines.findLastIndex((line) => line.startsWith("faultline: "));
  const first = own < 0 ? lines.findIndex((line) => /error/i.test(line)) : own;
  // Yarn ends with a line that only says that there were errors.
  const isTelling = first >= 0 && (own >= 0 || !/Failed with errors/.test(lines[first] ?? ""));
  const quoted = lines.slice(isTelling ? first : -QUOTED.lines).slice(0, QUOTED.lines);
  return quoted
    .join(" ")
    .replace(/^faultline: /, "")
    .slice(0, QUOTED.characters);
}
