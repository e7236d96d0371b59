/** Times and spans of time as a person reads them. */
import type { CallSite } from "../../core/cluster/call-site.ts";
import type { Operation } from "../../core/history/history.ts";
import type { Nanos } from "../../core/history/op.ts";

/** A point in time: seconds since the start of the run, to the millisecond. */
export function at(time: Nanos): string {
  return `${(time / 1e9).toFixed(3)} s`;
}

/** A length of time in the unit that suits it. */
export function lasting(span: Nanos): string {
  if (span < 1e6) return `${Math.round(span / 1e3)} µs`;
  if (span < 1e9) return `${short(span / 1e6)} ms`;
  if (span < 120e9) return `${short(span / 1e9)} s`;
  return `${short(span / 60e9)} min`;
}

function short(value: number): string {
  return value < 10 ? value.toFixed(1) : value.toFixed(0);
}

/** "1 operation", "2 operations". */
export function counted(count: number, singular: string, plural = `${singular}s`): string {
  return `${count} ${count === 1 ? singular : plural}`;
}

/** A count that is read at a glance: "2,140", "3.1 million". */
export function amount(count: number): string {
  if (count >= 1e6) return `${short(count / 1e6)} million`;
  return String(Math.round(count)).replace(/\B(?=(\d{3})+$)/g, ",");
}

/** "a, b and c" */
export function listed(items: readonly string[]): string {
  if (items.length <= 1) return items[0] ?? "";
  return `${items.slice(0, -1).join(", ")} and ${items[items.length - 1]}`;
}

/** Capitalizes the start of a sentence. Names of nodes stay as they are. */
export function capital(text: string): string {
  if (/^[a-z]+\d/.test(text)) return text;
  return text.slice(0, 1).toUpperCase() + text.slice(1);
}

/** What a reader calls an operation. The function `look` of a workload reads a client's own cache. */
export function operationName(f: string): string {
  return f === "look" ? "cache read" : f;
}

/** "client 3's read" */
export function whose({ process, f }: Pick<Operation, "process" | "f">): string {
  return `client ${process}'s ${operationName(f)}`;
}

/** "server.mjs:25" */
export function where({ file, line }: CallSite): string {
  return `${file.slice(file.lastIndexOf("/") + 1)}:${line}`;
}

/** With a capital and a full stop. */
export function sentence(text: string): string {
  const trimmed = capital(text.trim());
  return /[.!?…]$/.test(trimmed) ? trimmed : `${trimmed}.`;
}

/** A time as a page's script gets it. */
export function micros(time: Nanos): number {
  return Math.round(time / 1e3);
}

/** A point in time to the minute, UTC. */
export function minute(time: string): string {
  return time.slice(0, 16).replace("T", " ");
}
