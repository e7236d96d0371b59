/** Counts what the nodes do while a run goes on, and how much of it is new. It never acts on the run. */

import { isInStack } from "../../cluster/logged-stacks.ts";
import { template } from "../../cluster/template.ts";
import type { Nanos, NodeId } from "../../history/op.ts";
import { hashLabel } from "../../runtime/random.ts";
import { MILLISECOND } from "../../runtime/runtime.ts";
import { essenceOf } from "./lines.ts";

/**
 * What a series counts: the node's own exits and crashes, an event, a kind of log line, a system call, its messages to
 * one peer, or those of the messages that the simulator has slowed down.
 */
export type SeriesKind = "end" | "event" | "line" | "call" | "message" | "slowed";

/** The resolution of all counts. */
const TICK: Nanos = 250 * MILLISECOND;
/** The limits on memory, since a system may print unique words forever. */
const MOST_SERIES = 2_000;
const MOST_REMEMBERED = 1_000;

export interface Counts {
  readonly all: number;
  /** How many of the counted events only repeated an earlier event. */
  readonly repeated: number;
}

/** When one node did one kind of thing. */
export class Series {
  readonly node: NodeId;
  readonly kind: SeriesKind;
  /** The name of the event, the template of the line, the call with its file, or the peer. */
  readonly name: string;
  /** The newest line or reason, as it was written. */
  example = "";
  /** Triples of a tick and its two counts. As objects, those of a night would fill the heap. */
  #ticks = new Int32Array(12);
  #length = 0;
  readonly #seen = new Set<number>();

  constructor(node: NodeId, kind: SeriesKind, name: string) {
    this.node = node;
    this.kind = kind;
    this.name = name;
  }

  count(time: Nanos, isRepeated: boolean): void {
    const tick = Math.floor(time / TICK);
    if (this.#length === 0 || this.#ticks[this.#length - 3] !== tick) {
      if (this.#length === this.#ticks.length) {
        const grown = new Int32Array(2 * this.#length);
        grown.set(this.#ticks);
        this.#ticks = grown;
      }
      this.#ticks[this.#length] = tick;
      this.#length += 3;
    }
    (this.#ticks[this.#length - 2] as number)++;
    if (isRepeated) (this.#ticks[this.#length - 1] as number)++;
  }

  /** Counts a text, which is repeated if an earlier one said the same. */
  read(time: Nanos, text: string): void {
    const hash = hashLabel(0, essenceOf(text));
    this.example = text;
    this.count(time, this.#seen.has(hash));
    if (this.#seen.add(hash).size > MOST_REMEMBERED) this.#seen.clear();
  }

  between(from: Nanos, until: Nanos): Counts {
    const [first, end] = [Math.round(from / TICK), Math.round(until / TICK)];
    const counts = { all: 0, repeated: 0 };
    for (let at = 0; at < this.#length; at += 3) {
      const tick = this.#ticks[at] as number;
      if (tick < first || tick >= end) continue;
      counts.all += this.#ticks[at + 1] as number;
      counts.repeated += this.#ticks[at + 2] as number;
    }
    return counts;
  }
}

/** All times are those of the history. */
export class Tally {
  /** The probes of readiness, which the history lacks. */
  readonly probes = new Series("tester", "call", "probe");
  readonly #series = new Map<string, Series>();

  get series(): readonly Series[] {
    return [...this.#series.values()];
  }

  of(node: NodeId, kind: SeriesKind, name: string): Series {
    const key = `${node} ${kind} ${name}`;
    let series = this.#series.get(key);
    if (series === undefined) {
      series = new Series(node, kind, name);
      if (this.#series.size < MOST_SERIES || (kind !== "line" && kind !== "call"))
        this.#series.set(key, series);
    }
    return series;
  }

  /** The frames of a stack trace are left out: they belong to an error, and say nothing that the node did. */
  logged(time: Nanos, node: NodeId, line: string): void {
    if (line !== "" && !isInStack(line)) this.of(node, "line", template(line)).read(time, line);
  }

  /** Writes, syncs and sends are left out, since those of a node that gets ahead look all alike. */
  called(time: Nanos, node: NodeId, name: string, target: string): void {
    if (/write|send|sync/.test(name)) return;
    const file = target.slice(target.lastIndexOf("/") + 1);
    this.of(node, "call", `${name} ${file.replace(/\d+/g, "#")}`).read(time, target);
  }
}
