/**
 * Moves the wall clock of a node's Node programs through files in a directory, on any machine and without any rights.
 * It reaches what JavaScript reads, but not TLS or native addons.
 */
import fs from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { unlessThrown } from "../../../core/attempt.ts";
import type { Nanos } from "../../../core/history/op.ts";
import { MILLISECOND } from "../../../core/runtime/runtime.ts";
import { MAX_SETTING_AGE_MS, PRELOAD, READING, SANDBOXED, SETTING, SOURCE } from "./preload.ts";

/** How long a program may take to report its time, as when it has just been started. */
const MAX_READING_MS = 3_000;
const LOOK_EVERY_MS = 5;

/** In milliseconds: the clock read `wall` at the monotonic time `since`, and runs at `rate`. */
interface Moved {
  readonly wall: number;
  readonly since: number;
  readonly rate: number;
}

/** The answer to a request: the program read `wall` at the monotonic time `at`. */
interface Reading {
  readonly request: number;
  readonly wall: number;
  readonly at: number;
}

const monotonicMs = (): number => Number(process.hrtime.bigint()) / MILLISECOND;

/** The NODE_OPTIONS of a node that sees its clock's directory at this path, and has these `options` of its own. */
export function withPreload(
  directory: string,
  options: string | undefined,
  words: readonly string[],
): string {
  const own = options ?? "";
  if (SANDBOXED.test([own, ...words].join(" "))) return own;
  return `--require ${JSON.stringify(`${directory}/${PRELOAD}`)} ${own}`.trim();
}

/** Whether a node with these commands may run Node. Without any, it runs its image's. Its own reading decides later. */
export function mayRunNode(commands: readonly (readonly string[])[]): boolean {
  const hint =
    /(^|[\s/])(node(js)?|npm|npx|pnpm|yarn|tsx|ts-node)(\s|$)|\.([cm]?[jt]s|sh)(\s|$)|node_modules/;
  return (
    commands.length === 0 || commands.flat().some((word) => word === process.execPath || hint.test(word))
  );
}

export class PreloadedClock {
  readonly directory: string;
  #moved: Moved | undefined;
  /** True time minus monotonic time, in milliseconds. */
  #epoch = 0;
  #request = 0;

  /** The node may run as any user, who can write nothing here but its reading. */
  constructor(directory: string) {
    this.directory = directory;
    fs.mkdirSync(directory, { recursive: true });
    fs.chmodSync(directory, 0o755);
    this.#write(PRELOAD, SOURCE, 0o644);
    this.#write(READING, "", 0o666);
    this.#publish();
  }

  /** Whether a program of the node has ever reported its time. */
  get isLoaded(): boolean {
    return fs.statSync(join(this.directory, READING)).size > 0;
  }

  /** Resolves when no program reads the old time any more. */
  async set(offset: Nanos, rate: number): Promise<void> {
    const since = monotonicMs();
    this.#epoch = Date.now() - since;
    const wall = this.#epoch + since + offset / MILLISECOND;
    this.#moved = offset === 0 && rate === 1 ? undefined : { wall, since, rate };
    this.#publish();
    await delay(2 * MAX_SETTING_AGE_MS);
  }

  /** How far ahead of the true time a program reads its clock now; undefined if none says. */
  async read(): Promise<Nanos | undefined> {
    const request = ++this.#request;
    this.#publish();
    const file = join(this.directory, READING);
    for (let waited = 0; waited < MAX_READING_MS; waited += LOOK_EVERY_MS) {
      await delay(LOOK_EVERY_MS);
      const reading = unlessThrown((): Reading => JSON.parse(fs.readFileSync(file, "utf8")));
      if (reading && reading.request >= request)
        return (reading.wall - Math.floor(this.#epoch + reading.at)) * MILLISECOND;
    }
    // Only a step before the program was Node, so later callers need not wait.
    unlessThrown(() => fs.truncateSync(file));
    return undefined;
  }

  #publish(): void {
    this.#write(SETTING, JSON.stringify({ request: this.#request, moved: this.#moved }), 0o644);
  }

  /** Replaces the file at once, whatever the umask. */
  #write(name: string, text: string, mode: number): void {
    const draft = join(this.directory, "draft");
    fs.writeFileSync(draft, text);
    fs.chmodSync(draft, mode);
    fs.renameSync(draft, join(this.directory, name));
  }
}
