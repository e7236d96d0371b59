/**
 * Which line made a request, from the evidence of a whole run. A line is only named if one alone fits.
 *
 * A request belongs to its cause, unless another call is queued in the same package: a pool hands a connection to the
 * next call within the `release` of the last. For the rest, the requests of the first kind show which line makes which
 * operation, as does the text of a line, and that picks among the calls that were waiting.
 */
import type { CallSite } from "../../../../core/cluster/call-site.ts";
import { mentions } from "../../../../core/cluster/traffic/decoded.ts";
import type { Call, Evidence } from "./calls.ts";

export interface Effect {
  readonly evidence: Evidence;
  /** The effect without its values. */
  readonly operation: string;
  /** Whether it only sets up a connection, and so gets no site. */
  readonly isRoutine?: true | undefined;
  /** The record that receives the site. */
  readonly record: { site?: CallSite; serves?: number | null; isAsked?: true };
}

export function attribute(effects: readonly Effect[]): void {
  const served = new Set<Call>();
  // The call that has opened a connection may go on to flush what others queued meanwhile.
  const connecting = new Set<Call | undefined>();
  const operations = new Map<string, Set<string>>();
  const lines = new Set<string>();
  const doubtful: Effect[] = [];
  for (const effect of effects.toSorted((a, b) => a.evidence.order - b.evidence.order)) {
    const { cause, isOnStack, waiting } = effect.evidence;
    if (effect.isRoutine) {
      connecting.add(cause);
      continue;
    }
    const isFirst = cause !== undefined && !served.has(cause) && !connecting.has(cause);
    const isItsTurn = cause !== undefined && waiting.includes(cause) && (isOnStack || isFirst);
    const isContested = waiting.some(
      (call) => !served.has(call) && chainOf(call) !== (cause && chainOf(cause)),
    );
    if (cause === undefined || (isContested && !isItsTurn)) {
      doubtful.push(effect);
      continue;
    }
    served.add(cause);
    lines.add(lineOf(cause));
    assign(effect.record, [cause]);
    operations.set(
      chainOf(cause),
      (operations.get(chainOf(cause)) ?? new Set<string>()).add(effect.operation),
    );
  }
  for (const { evidence, operation, record } of doubtful) {
    const { cause, waiting } = evidence;
    const words = operation.toLowerCase().replace(/\s*\?.*/, "");
    const fitting = waiting.filter(
      (call) =>
        operations.get(chainOf(call))?.has(operation) ||
        sitesOf(call).some(({ text }) => mentions(text.toLowerCase(), words)),
    );
    // The line of a wrapper makes other operations for other callers, such as a timer that finds no open connection.
    const unknown = waiting.filter(
      (call) => !operations.has(chainOf(call)) && !(lines.has(lineOf(call)) && served.has(call)),
    );
    const possible = fitting.length > 0 ? fitting : unknown;
    if (new Set(possible.map(lineOf)).size !== 1) continue;
    const open = possible.filter((call) => !served.has(call));
    assign(record, open.length > 0 ? open : cause && possible.includes(cause) ? [cause] : possible);
    if (open.length === 1) served.add(open[0] as Call);
  }
}

/** One of the calls, which are on one line, has made the record. It gets what they have in common. */
export function assign(record: Effect["record"], calls: readonly Call[]): void {
  const { site, serving } = calls[0] as Call;
  const { callers: _, ...line } = site;
  record.site = calls.every((call) => call.site === site) ? site : line;
  const serves = serving === null ? null : serving?.exchange;
  if (serves !== undefined && calls.every((call) => call.serving === serving)) record.serves = serves;
  else if (calls.every((call) => call.serving)) record.isAsked = true;
}

function lineOf({ site }: Call): string {
  return `${site.file}:${site.line}`;
}

/** A line in a wrapper makes all kinds of requests, so its callers tell its calls apart. */
function chainOf(call: Call): string {
  return sitesOf(call)
    .map(({ file, line }) => `${file}:${line}`)
    .join(" ");
}

function sitesOf({ site }: Call): CallSite[] {
  return [site, ...(site.callers ?? [])];
}
