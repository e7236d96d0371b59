/** What the programs of the nodes print, in virtual time, and what the system's patterns find in it. */

import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { errorIn, reasonOfExit, SEARCHED_LINES, stackOfExit } from "../../../core/cluster/logged-errors.ts";
import type { Stack } from "../../../core/cluster/logged-stacks.ts";
import type { ClusterEvent } from "../../../core/cluster.ts";
import type { Nanos, NodeId } from "../../../core/history/op.ts";
import { heapLimit } from "../../../core/runtime/heap.ts";
import { MILLISECOND, SECOND } from "../../../core/runtime/runtime.ts";
import type { DiskExcuse } from "../../disk/health.ts";
import { appendLog } from "../../services/log-file.ts";
import { type CheckedLog, FOLLOWING, match } from "../../services/log-patterns.ts";
import type { LogPatterns } from "../../services/program.ts";
import type { Machines } from "../machines.ts";
import { WALL_EPOCH } from "../world/world.ts";

/** The trace of a line. */
const LOG = "log";
/** Lines of a node that are written to its file; the last ones stay. A small heap holds fewer. */
export const KEPT = Math.min(100_000, Math.floor(heapLimit / 40_000));
/** Lines of a log that an error shows, and characters of each. */
export const SHOWN = 15;
const QUOTED = 300;
/** An error that was logged this long before the last line is not why the program exited. */
const SHUTDOWN: Nanos = 5 * SECOND;

/** The log of one incarnation. */
export interface Life {
  /** Whether the node may have exited for a good reason. */
  excused: boolean;
  readonly diskExcuse: DiskExcuse | undefined;
  /** Whether the node has logged that it is about to exit. */
  expectsExit: boolean;
  lines: number;
  readonly fatal: string[];
  /** When each fatal line was logged. */
  readonly times: Nanos[];
  /** The last fatal line, which a pattern may describe better once it sees the stack trace. */
  last?: { readonly at: number; readonly line: string; readonly following: string[] };
  readonly tail: string[];
  readonly recent: { readonly time: Nanos; readonly line: string }[];
}

/** Why the program has exited, in its own words. */
export function lastWords(life: Life): string {
  return life.fatal.at(-1) ?? reasonOfExit(lastLines(life));
}

/** The stack trace that the program has logged with its last words. */
export function lastStack(life: Life): Stack {
  return stackOfExit(lastLines(life), life.last?.line);
}

function lastLines({ recent }: Life): string[] {
  const since = (recent.at(-1)?.time ?? 0) - SHUTDOWN;
  return recent.flatMap(({ time, line }) => (time >= since ? line : []));
}

/** The last error in a log whose end shows none, as when a dump of stacks follows it. */
export function errorBeforeTail({ recent, tail }: Life): string | undefined {
  const lines = recent.map(({ line }) => line);
  const hasError = (part: readonly string[]): boolean => part.some((line) => errorIn(line) !== undefined);
  return hasError(lines) && !hasError(tail) ? reasonOfExit(lines) : undefined;
}

export class NodeLogs {
  /** When any node last logged a line. */
  loggedAt: Nanos = 0;
  readonly #machines: Machines;
  readonly #patterns: ReadonlyMap<NodeId, LogPatterns>;
  readonly #lives = new Map<NodeId, Life[]>();
  readonly #kept = new Map<NodeId, ClusterEvent[]>();

  /** Keeps the logs of the nodes that have `patterns`. */
  constructor(
    machines: Machines,
    patterns: ReadonlyMap<NodeId, LogPatterns> = new Map(machines.nodes.map((node) => [node, {}])),
  ) {
    this.#machines = machines;
    this.#patterns = patterns;
    machines.frequent.add(LOG);
    for (const node of patterns.keys()) {
      this.#lives.set(node, []);
      this.#kept.set(node, []);
    }
    if (!machines.recording) return;
    machines.note({ time: 0, node: "tester", kind: "began", detail: { wall: WALL_EPOCH / MILLISECOND } });
    machines.onEvent((event) => {
      const kept = event.kind === LOG || event.kind in MARKS ? this.#kept.get(event.node) : undefined;
      if (kept !== undefined && kept.push(event) > 2 * KEPT) kept.splice(0, KEPT);
    });
  }

  /** The node starts. */
  begin(node: NodeId, diskExcuse?: DiskExcuse): Life {
    const life = {
      excused: false,
      diskExcuse,
      expectsExit: false,
      lines: 0,
      fatal: [],
      times: [],
      tail: [],
      recent: [],
    };
    this.#lives.get(node)?.push(life);
    // These lines only explain why an incarnation has just ended.
    const past = this.#lives.get(node)?.at(-3);
    for (const lines of past ? [past.tail, past.recent] : []) lines.length = 0;
    return life;
  }

  latest(node: NodeId): Life | undefined {
    return this.#lives.get(node)?.at(-1);
  }

  add(node: NodeId, life: Life, line: string): void {
    this.#machines.world.trace(node, LOG, { line });
    this.loggedAt = this.#machines.world.now;
    if (line === "") return;
    this.#machines.newLogLines.add(node, line);
    this.#machines.tally.logged(this.#machines.world.now, node, line);
    life.lines++;
    if (life.tail.push(line.slice(0, QUOTED)) > SHOWN) life.tail.shift();
    if (life.recent.push({ time: this.#machines.world.now, line }) > SEARCHED_LINES) life.recent.shift();
    const patterns = this.#patterns.get(node);
    life.expectsExit ||= match(patterns?.expectedExit, line) !== undefined;
    const fatal = match(patterns?.fatal, line);
    const { last } = life;
    if (fatal !== undefined) life.times.push(this.#machines.world.now);
    if (fatal !== undefined) life.last = { at: life.fatal.push(fatal) - 1, line, following: [] };
    else if (last !== undefined && last.following.length < FOLLOWING) {
      last.following.push(line);
      life.fatal[last.at] = match(patterns?.fatal, last.line, last.following) ?? last.line;
    }
  }

  /** Undefined without a pattern, since nothing is checked then. */
  checked(): CheckedLog[] | undefined {
    if ([...this.#patterns.values()].every(({ fatal }) => fatal === undefined)) return undefined;
    return [...this.#lives].flatMap(([node, lives]) =>
      lives.map((life) =>
        life.excused || life.diskExcuse?.isValid
          ? { node, lines: 0, fatal: [], excusedFatal: life.fatal.length }
          : { node, ...life },
      ),
    );
  }

  /** Writes NODE.log, with each line's true time in front. */
  write(directory: string): void {
    mkdirSync(directory, { recursive: true });
    for (const [node, events] of this.#kept) {
      const lines = events.map(({ time, kind, detail }) =>
        logLine(time, kind === LOG ? String(detail.line) : `-- ${MARKS[kind]}`),
      );
      appendLog(join(directory, `${node}.log`), lines.join(""));
    }
  }
}

/** A line of NODE.log. */
export function logLine(time: Nanos, text: string): string {
  return `${new Date(WALL_EPOCH / MILLISECOND + time / MILLISECOND).toISOString()} ${text}\n`;
}

/** The simulator's events that a log shows between the lines. */
export const MARKS: { readonly [kind: string]: string } = {
  "process-started": "started",
  "process-ended": "ended",
  "process-paused": "paused",
  "process-resumed": "resumed",
  "power-lost": "lost its power",
};
