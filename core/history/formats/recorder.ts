/**
 * Builds a history from events that were recorded elsewhere. They stream into columns in the order of the file. Their
 * order in time and the keys in their values are decided at the end, since that needs all events.
 */
import { type Built, ColumnsBuilder, gathered, NONE } from "../columns.ts";
import { History } from "../history.ts";
import { type Json, NEMESIS, type Op } from "../op.ts";
import type { Values } from "../values.ts";
import { Clock } from "./clock.ts";
import { hasCoarseTimes } from "./coarse-times.ts";
import { type Keys, withKeysApart } from "./keys.ts";
import type { Origin } from "./origin.ts";
import { isNemesis, Processes } from "./processes.ts";
import { FormatError } from "./text-source.ts";
import { inOrderOfTime, timesOfProcessesGrow } from "./time-order.ts";

type Type = Op["type"];

/** An event as its format has it. */
export interface RecordedEvent {
  readonly type: Type;
  /** A number or a name. */
  readonly process: Json | undefined;
  readonly f: string;
  readonly value: Json;
  /** Its position in the history, if the format gives one. */
  readonly index?: number | undefined;
  /** In ticks of the recorder's clock. */
  readonly time?: number | undefined;
  readonly key?: string | undefined;
  readonly node?: string | undefined;
  readonly error?: string | undefined;
}

/** Options that are inferred from the history unless they are given. */
export interface ReadOptions {
  /** Whether the lines or the times give the order of events. */
  readonly order?: "file" | "time" | undefined;
  readonly keys?: Keys | undefined;
  /** Functions whose operations are left out, separated by commas. */
  readonly ignore?: string | undefined;
}

export interface Recording {
  readonly history: History;
  readonly origin: Origin;
  /** Sentences on what was assumed or left out. */
  readonly notes: readonly string[];
}

/** Nanoseconds between two events without times. */
const UNTIMED = 1_000_000;

/** Whether the history's times only count its events, as they do if it was recorded without times. */
export function lacksTimes({ columns }: History): boolean {
  const { length, invokeTime, invokeIndex } = columns;
  return invokeIndex.subarray(0, length).every((index, row) => invokeTime[row] === index * UNTIMED);
}

export class Recorder {
  readonly clock = new Clock();
  readonly notes: string[] = [];
  origin: Origin = {};
  #options: ReadOptions;
  readonly #processes = new Processes();
  readonly #builder = new ColumnsBuilder((process) => this.#processes.name(process));
  readonly values: Values = this.#builder.values;
  #events = 0;
  /** The nemesis's pending function, and whether a real invocation began it. */
  #nemesis: { readonly f: string; readonly invoked: boolean } | undefined;
  #lastIndex = NONE;
  #lastTime = Number.NEGATIVE_INFINITY;
  /** What was seen among the events of clients. */
  readonly #seen = {
    indexMissing: false,
    indexBack: false,
    renumbered: false,
    timeMissing: false,
    timeBack: false,
    operations: false,
    anonymous: false,
  };

  constructor(options: ReadOptions = {}) {
    this.#options = options;
  }

  /** The number of events so far. */
  get length(): number {
    return this.#events;
  }

  get isEmpty(): boolean {
    return this.#events === 0;
  }

  /** Takes the metadata of an export, so that its keys and its order need not be inferred. */
  declare(origin: Origin): void {
    this.origin = { ...this.origin, ...origin };
    this.#options = { ...this.#options, keys: this.#options.keys ?? "none" };
  }

  /** The function that a client has invoked and not completed. */
  pendingFunction(process: Json | undefined): string | undefined {
    return isNemesis(process) ? undefined : this.#builder.pendingFunction(this.#processes.of(process, false));
  }

  /** Throws FormatError and MalformedHistory. */
  add(event: RecordedEvent): void {
    const { index, time, process, type, f, value, key, node, error } = event;
    if (isNemesis(process)) this.#addNemesis(event);
    else this.addCoded(index, time, process, type, f, this.values.encode(value), key, node, error);
  }

  /** Like `add`, for a client's event whose value is already a code of `values`. */
  addCoded(
    index: number | undefined,
    time: number | undefined,
    name: Json | undefined,
    type: Type,
    f: string,
    value: number,
    key: string | undefined,
    node: string | undefined,
    error: string | undefined,
  ): void {
    this.#place(index, time);
    const process = this.#processes.of(name, type === "invoke");
    if (type === "info") this.#processes.retire(process);
    const reason = type === "fail" || type === "info" ? (error ?? "not recorded") : undefined;
    this.#builder.addCoded(this.#events++, time ?? Number.NaN, process, type, f, value, key, node, reason);
  }

  /** Adds a whole operation, whose times decide its position among the others. */
  addOperation(invocation: RecordedEvent, completion: RecordedEvent): void {
    this.#seen.operations = true;
    this.#seen.anonymous ||= invocation.process === undefined;
    this.add({ ...invocation, index: undefined });
    this.add({ ...completion, index: undefined });
  }

  /** Call it once, after the last event. `torn` says that the file was cut off after that. Throws FormatError. */
  finish(torn = false): Recording {
    if (torn) this.origin = { ...this.origin, unfinished: true };
    if (this.isEmpty)
      throw new FormatError(
        `holds no operations${torn ? ": its only line is cut off, or its lines do not end with a line feed" : ""}`,
      );
    let built = this.#builder.build();
    this.notes.push(...this.#processes.settle(built.columns.process));
    if (this.#isOrderedByTime(built)) {
      const { anonymous } = this.#seen;
      if (hasCoarseTimes(built.columns, this.clock.unit, !anonymous))
        this.origin = { ...this.origin, coarse: true };
      built = inOrderOfTime(built, !anonymous);
    } else if (this.#seen.renumbered)
      this.notes.push("Events are numbered from 0, not by their index fields.");
    built = this.#withoutIgnored(built);
    const { columns, nemesis } = withKeysApart(inNanoseconds(built, this.clock.tick), this.#options.keys);
    if (columns.keys !== built.columns.keys)
      this.notes.push(`Values are taken as [key value] pairs, of ${columns.keys.length} keys.`);
    const { untimed, unfinished } = this.origin;
    const history = new History({
      columns: { ...columns, ...(untimed && { untimed }), ...(unfinished && { unfinished }) },
      nemesis,
    });
    return { history, origin: this.origin, notes: this.notes };
  }

  /** Throws FormatError for a function that the history does not have. */
  #withoutIgnored({ columns, nemesis }: Built): Built {
    const ignored = this.#options.ignore?.split(",").map((f) => f.trim().replace(/^:/, ""));
    if (ignored === undefined) return { columns, nemesis };
    const absent = ignored.find((f) => !columns.functions.includes(f));
    if (absent !== undefined)
      throw new FormatError(`--ignore: has no function ${absent}; it has ${columns.functions.join(", ")}`);
    const functions = columns.functions.filter((f) => !ignored.includes(f));
    if (functions.length === 0) throw new FormatError("--ignore: leaves no operations");
    const codes = columns.functions.map((f) => functions.indexOf(f));
    const f = columns.f.map((code) => codes[code] as number);
    const rows = Int32Array.from({ length: columns.length }, (_, row) => row).filter(
      (row) => f[row] !== NONE,
    );
    this.notes.push(`Operations that are ignored: ${columns.length - rows.length} (${ignored.join(", ")}).`);
    return { columns: gathered({ ...columns, functions, f }, rows), nemesis };
  }

  #place(index: number | undefined, time: number | undefined): void {
    const seen = this.#seen;
    if (index === undefined) seen.indexMissing = true;
    else {
      if (index <= this.#lastIndex && this.#options.order !== "file") {
        if (time === undefined || seen.timeMissing)
          throw new FormatError(
            `index ${index} comes after index ${this.#lastIndex}; sort the lines, or keep their order with --order file`,
          );
        seen.indexBack = true;
      }
      if (index !== this.#events) seen.renumbered = true;
      this.#lastIndex = index;
    }
    if (time === undefined) seen.timeMissing = true;
    else {
      if (time < this.#lastTime) seen.timeBack = true;
      this.#lastTime = time;
    }
  }

  /** Throws FormatError if only the times could give the order, and they do not. */
  #isOrderedByTime({ columns }: Built): boolean {
    const { order } = this.#options;
    const { indexMissing, indexBack, timeMissing, timeBack, operations } = this.#seen;
    if (operations && order === "file")
      throw new FormatError("--order file: operations with a start and an end are ordered by these");
    const suspect = indexBack || (timeBack && indexMissing);
    if (order === "file" || !(order === "time" || operations || suspect)) return false;
    const flaw = timeMissing
      ? "some events have no time"
      : operations || timesOfProcessesGrow(columns)
        ? undefined
        : "the times of a process go backwards";
    if (flaw !== undefined && order === undefined && !operations && !indexBack) {
      this.notes.push(`The lines give the order, since the times cannot: ${flaw}.`);
      return false;
    }
    if (flaw !== undefined) {
      const remedy = operations ? "" : "; to keep the order of the lines, use --order file";
      throw new FormatError(`cannot be ordered by time: ${flaw}${remedy}`);
    }
    if (!operations && order === undefined)
      this.notes.push(
        "The lines are not in the order of their times, so the times give the order. If they come from different clocks, use --order file.",
      );
    return true;
  }

  /** Jepsen's nemesis has only events of type info, which alternate between invocation and completion. */
  #addNemesis({ type, f, value, time = Number.NaN, key, node, error }: RecordedEvent): void {
    const add = (event: Pick<Op, "type" | "f" | "value"> & { readonly error?: string }): void =>
      this.#builder.add({ index: this.#events++, time, process: NEMESIS, ...event } as Op);
    const where = { ...(key !== undefined && { key }), ...(node !== undefined && { node }) };
    const open = this.#nemesis;
    if (open?.f === f && type !== "invoke") {
      this.#nemesis = undefined;
      if (type === "ok" || (type === "info" && !open.invoked && error === undefined))
        add({ type: "ok", f, value, ...where });
      else add({ type, f, value, ...where, error: error ?? "not recorded" });
      return;
    }
    if (open !== undefined) add({ type: "info", f: open.f, value: null, error: "no completion" });
    this.#nemesis = { f, invoked: type === "invoke" };
    add({ type: "invoke", f, value, ...where });
  }
}

/** Changes the columns. Times that were before the clock's origin move all others. */
function inNanoseconds({ columns, nemesis }: Built, tick: number): Built {
  const { invokeIndex, completeIndex, invokeTime, completeTime } = columns;
  let first = 0;
  for (const time of invokeTime) if (time < first) first = time;
  for (const { time } of nemesis) if (time < first) first = time;
  const nanos = (time: number, index: number): number =>
    Number.isNaN(time) ? index * UNTIMED : Math.round((time - first) * tick);
  for (let row = 0; row < columns.length; row++) {
    invokeTime[row] = nanos(invokeTime[row] as number, invokeIndex[row] as number);
    completeTime[row] = nanos(completeTime[row] as number, completeIndex[row] as number);
  }
  return { columns, nemesis: nemesis.map((event) => ({ ...event, time: nanos(event.time, event.index) })) };
}
