/** What a watch received, by the revisions of its store. They leave one order only, so each change makes evidence of its own. */
import {
  matches,
  type ObservedEvent,
  type ObservedResponse,
  type WatchOperation,
  type WatchRequest,
  type WatchSignature,
} from "../../checkers/watch/signature.ts";
import type { Operation } from "../../core/history/history.ts";
import { atRevision, type Evidence, nameOf } from "./evidence.ts";

export type WatchRecord = Operation<WatchSignature>;

/** A change of one key, as a write or a watch reported it. */
export type Change = Pick<ObservedEvent, "type" | "key" | "value" | "revision">;

/** Compares what a watch received with one change that it had to deliver exactly once, or not at all. */
export function evidenceOfWatch(
  client: readonly WatchRecord[],
  witness: readonly WatchRecord[],
): readonly Evidence[] {
  const known = witness.flatMap(changesOf);
  return witness.filter(isWatch).flatMap((watch) => {
    const heard = heardBy(client, watch);
    return watch.input.watches.flatMap((request, i) => {
      const responses = heard.flatMap(({ output }) => output.watches[i]?.responses ?? []);
      return evidenceOfStream(nameOf(watch as Operation), request, responses, known);
    });
  });
}

/** The first revision that a watch must deliver. One from "now" that was never confirmed begins with its oldest event. */
export function firstRevision(start: number, responses: readonly ObservedResponse[]): number {
  if (start > 0) return start;
  const created = responses.find(({ kind }) => kind === "created");
  if (created !== undefined) return created.revision + 1;
  const events = responses.flatMap((response) => response.events);
  return events.reduce((least, { revision }) => Math.min(least, revision), Number.POSITIVE_INFINITY);
}

function evidenceOfStream(
  name: string,
  { start, filters, ...range }: WatchRequest,
  responses: readonly ObservedResponse[],
  known: readonly Change[],
): readonly Evidence[] {
  const whole = responses.slice(0, responses.findLastIndex(({ fragment }) => !fragment) + 1);
  const first = firstRevision(start, whole);
  const events = whole.flatMap((response) => response.events);
  const told = new Map<string, string[]>();
  for (const change of events.map(inWords)) told.set(change, [...(told.get(change) ?? []), change]);
  const vouched = [...events, ...whole.filter(({ kind }) => kind === "progress")];
  const end = vouched.reduce((last, { revision }) => Math.max(last, revision), 0);
  return [...known, ...events].map((change) => {
    const { type, key, revision } = change;
    const share = `the watch's events of revision ${revision}`;
    const asked = revision >= first && matches(range, key) && !filters.includes(`no-${type}`);
    const words = inWords(change);
    const heard = told.get(words) ?? [];
    return {
      order: "revision",
      operations: [
        atRevision(words, revision, [["append", asked ? share : "unrequested events", words]]),
        atRevision(`${name}, up to revision ${end}`, end + 0.5, [["list", share, heard]]),
      ],
    };
  });
}

function inWords({ type, key, revision }: Change): string {
  return `${type} ${key} at revision ${revision}`;
}

/** The kv workload puts and watches in the same words; what it says of other writes is left out. */
export function changesOf(operation: WatchRecord): readonly Change[] {
  if (operation.type !== "ok" || operation.f === "compact" || operation.f === "read") return [];
  if ((operation.f as string) === "scan") return [];
  if (isWatch(operation))
    return operation.output.watches.flatMap(({ responses }) => responses.flatMap(({ events }) => events));
  const { f, input, output } = operation;
  const { revision } = output;
  const changes = f === "put" ? [{ type: f, ...input }] : f === "txn" ? (input.changes ?? []) : [];
  const deleted = "deleted" in output && Array.isArray(output.deleted) ? output.deleted : [];
  return [
    ...changes.filter((change) => change.type === "put").map((change) => ({ ...change, revision })),
    ...deleted.map((key) => ({ type: "delete" as const, key, value: "", revision })),
  ];
}

export function isWatch(operation: WatchRecord): operation is WatchOperation {
  // The watches of another tool's history return something else under the same name.
  return operation.f === "watch" && operation.type === "ok" && Array.isArray(operation.output?.watches);
}

/** The operations that listened to the same watches, up to `last`. */
export function heardBy(client: readonly WatchRecord[], last: WatchOperation): readonly WatchOperation[] {
  const own = client
    .filter(isWatch)
    .filter(({ process, invokeIndex }) => process === last.process && invokeIndex <= last.invokeIndex);
  return own.slice(own.findLastIndex(({ input }) => !input.continues));
}
