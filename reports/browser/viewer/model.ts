/**
 * All events of the viewer under one numbering: the clients' operations first, then the rows. Times are in microseconds.
 */

import { lowerBound } from "../../../checkers/bisect.ts";
import type { ViewerData } from "../../viewer/data.ts";
import type { Row } from "../../viewer/rows.ts";

export interface Model {
  readonly data: ViewerData;
  /** The number of operations, and so of the first row. */
  readonly count: number;
  /** An operation without a completion lasts to the end. */
  readonly from: Float64Array;
  readonly until: Float64Array;
  /** For each operation, the index of its invocation in the history. */
  readonly events: Float64Array;
  /** All events by time. */
  readonly byTime: Uint32Array;
  readonly witness: ReadonlySet<number>;
}

/** An event, or with an `id` of -1 a moment on a node. */
export interface Selection {
  readonly id: number;
  readonly time: number;
  readonly node: string | undefined;
}

export const OUTCOMES = ["ok", "fail", "info"] as const;
/** A history says "info" of an operation whose outcome its client has never learned. */
export const OUTCOME_WORDS = { ok: "ok", fail: "failed", info: "unknown" };

/** Of a text in a line. The details have all of it. */
const LONGEST = 240;

export function modelOf(data: ViewerData): Model {
  const { wait, took, index } = data.operations;
  const count = wait.length;
  const total = count + data.rows.length;
  const [from, until, events] = [new Float64Array(total), new Float64Array(total), new Float64Array(count)];
  for (let id = 0, time = 0, event = 0; id < count; id++) {
    time += wait[id] as number;
    event += index[id] as number;
    from[id] = time;
    until[id] = (took[id] as number) < 0 ? data.until : time + (took[id] as number);
    events[id] = event;
  }
  for (const [i, { time, took = 0 }] of data.rows.entries()) {
    from[count + i] = time;
    until[count + i] = time + took;
  }
  const byTime = new Uint32Array(total);
  for (let i = 0, operation = 0, row = count; i < total; i++) {
    const isNext =
      row === total || (operation < count && (from[operation] as number) <= (from[row] as number));
    byTime[i] = isNext ? operation++ : row++;
  }
  return { data, count, from, until, events, byTime, witness: new Set(data.witness) };
}

/** Undefined for an operation. */
export function rowOf({ data, count }: Model, id: number): Row | undefined {
  return id < count ? undefined : data.rows[id - count];
}

export function rowsWhere({ data, count }: Model, holds: (row: Row, id: number) => boolean): number[] {
  const found: number[] = [];
  for (const [i, row] of data.rows.entries()) if (holds(row, count + i)) found.push(count + i);
  return found;
}

/** The operation with this invocation, or -1. */
export function operationAt({ events }: Model, event: number | undefined): number {
  const id = event === undefined ? -1 : lowerBound(events, (other) => other < event);
  return event !== undefined && events[id] === event ? id : -1;
}

/** The operation that an event is or belongs to, or -1. */
export function operationOf(model: Model, id: number): number {
  return id < model.count ? id : operationAt(model, rowOf(model, id)?.event);
}

/** The event with the others of its operation, or else of its exchange. */
export function tiedTo(model: Model, id: number): number[] {
  if (id < 0) return [];
  const operation = operationOf(model, id);
  if (operation >= 0)
    return [operation, ...rowsWhere(model, ({ event }) => event === model.events[operation])];
  const own = rowOf(model, id)?.exchange;
  return own === undefined
    ? [id]
    : rowsWhere(model, ({ exchange, serves }) => exchange === own || serves === own);
}

/** Says whether the row is a state that is in force for all of its time. */
export function isSpan({ kind, isAway }: Row): boolean {
  return kind === "fault" || kind === "leader" || kind === "outage" || isAway === true;
}

/** Returns how far an event is from a period. Unless it is a span, it counts at the time that lists show, which is its start. */
export function distanceOf(model: Model, id: number, from: number, until: number): number {
  const row = rowOf(model, id);
  const end = (row !== undefined && isSpan(row) ? model.until : model.from)[id] as number;
  return Math.max(0, (model.from[id] as number) - until, from - end);
}

export function rankOf(model: Model, id: number): number {
  return rowOf(model, id)?.rank ?? (model.witness.has(id) ? 2 : 1);
}

/** Its sender and its receiver, or the one node on which it happened. */
export function nodesOf(model: Model, id: number): string[] {
  const row = rowOf(model, id);
  const { nodes, operations } = model.data;
  return (row ? [row.from, row.to] : [nodes[operations.node[id] as number]]).filter(
    (node) => node !== undefined,
  );
}

/** Its moment is when an operation ended, and when anything else began. */
export function selectionOf(model: Model, id: number): Selection {
  const hasEnded = id < model.count && (model.data.operations.took[id] as number) >= 0;
  const node = nodesOf(model, id).find((each) => model.data.hosts.includes(each));
  return { id, time: (hasEnded ? model.until : model.from)[id] as number, node };
}

/** The texts of an operation; "" where it has none. */
export function fieldsOf({ data }: Model, id: number) {
  const { process, node, f, key, type, input, result } = data.operations;
  const at = (table: readonly string[], column: readonly number[]): string =>
    table[column[id] as number] ?? "";
  return {
    process: String(process[id]),
    node: at(data.nodes, node),
    f: at(data.functions, f),
    key: at(data.keys, key),
    type: at(OUTCOMES, type),
    input: at(data.texts, input),
    result: at(data.texts, result),
  };
}

export function clientName({ data: { clients } }: Model, process: number | string): string {
  return clients === undefined ? `client ${process}` : (clients[process] ?? `process ${process}`);
}

/** An event in one line: who or where, and what. */
export function wordsOf(model: Model, id: number): { readonly where: string; readonly said: string } {
  const row = rowOf(model, id);
  const start = (text: string): string => (text.length > LONGEST ? `${text.slice(0, LONGEST)}…` : text);
  if (row !== undefined) {
    const where =
      row.process === undefined
        ? nodesOf(model, id).join(" → ")
        : `${clientName(model, row.process)} @ ${row.from}`;
    return {
      where: where || row.kind,
      said: row.kind === "event" ? withoutJson(start(row.text)) : start(row.text),
    };
  }
  const { process, node, f, key, input, type, result } = fieldsOf(model, id);
  const outcome =
    type === "ok" ? result || type : `${OUTCOME_WORDS[type as "fail" | "info"]}${result && `: ${result}`}`;
  return {
    where: `${clientName(model, process)}${node && ` @ ${node}`}`,
    said: [f, key, withoutJson(start(input)), "→", withoutJson(start(outcome))].filter(Boolean).join(" "),
  };
}

/** A text with the JSON in it as plain values: "31, revision 28". The JSON may lack its end. */
export function withoutJson(text: string): string {
  const start = text.search(/\[*\{"|\[+"|^\[/);
  if (start < 0) return text;
  let depth = 0;
  const plain = text
    .slice(start)
    .replace(/"((?:[^"\\]|\\.)*)"(:?)|[{}[\]]|, ?/g, (token, inner?: string, colon?: string) => {
      if (inner !== undefined)
        return colon
          ? inner === "value" || inner === "key"
            ? ""
            : `${inner} `
          : inner.replaceAll('\\"', "") || '""';
      if (token.startsWith(",")) return ", ";
      const isOutermost = ("{[".includes(token) ? depth++ : --depth) === 0;
      return "[]".includes(token) ? token : isOutermost ? "" : token === "{" ? "(" : ")";
    });
  return text.slice(0, start) + plain;
}

export function seconds(micros: number, digits = 3): string {
  return `${(micros / 1e6).toFixed(digits)} s`;
}
