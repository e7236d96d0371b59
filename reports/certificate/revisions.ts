/**
 * What a store that numbers its changes said, by its own revisions. They leave one order only, so what does not fit
 * shows on a single key or change already, and each makes evidence of its own.
 */
import { type EtcdRecord, type EtcdSignature, hasChanged, stepsOf } from "../../checkers/etcd/signature.ts";
import {
  matches,
  type ObservedEvent,
  type ObservedResponse,
  type WatchOperation,
  type WatchRequest,
  type WatchSignature,
} from "../../checkers/watch/signature.ts";
import type { Operation, OperationOf } from "../../core/history/history.ts";
import { atRevision, type Evidence, type Named, nameOf, withObjection } from "./evidence.ts";
import type { Step } from "./verifier.ts";

type Reply = OperationOf<EtcdSignature, "range" | "put" | "delete" | "txn"> & { readonly type: "ok" };

/** Each key as a register of the revision of its last change. Who shows one vouches for that change as well. */
export function evidenceOfReplies(_: unknown, witness: readonly EtcdRecord[]): readonly Evidence[] {
  const replies = witness.filter(isReply).map(replyOf);
  const objects = new Set(replies.flatMap(({ steps }) => steps.map(([, object]) => object)));
  return [...objects].map((object) => {
    const about = replies.map((one) => ({ ...one, steps: one.steps.filter((step) => step[1] === object) }));
    const steps = about.flatMap((one) => one.steps);
    const made = new Set(steps.flatMap(([act, , revision]) => (act === "write" ? [revision] : [])));
    const shown = new Set(steps.map(([, , revision]) => revision));
    const changes = [...shown]
      .filter((revision) => typeof revision === "number" && !made.has(revision))
      .map((revision) =>
        atRevision(`the change at revision ${revision}`, Number(revision), [["write", object, revision]]),
      );
    return { order: "revision", operations: [...changes, ...about] };
  });
}

function isReply(record: EtcdRecord): record is Reply {
  return record.type === "ok" && ["range", "put", "delete", "txn"].includes(record.f);
}

function lastChangeOf(key: string): string {
  return `the last change of ${key}`;
}

/** Without the keys that it found missing: somebody else may have deleted them. */
function replyOf(record: Reply): Named {
  const steps: Step[] = [];
  const parts = [...stepsOf(record)];
  const { revision } = record.output;
  if (record.f === "txn" && record.output.succeeded)
    for (const { key, end, target, operator, operand } of record.input.compare ?? [])
      if (target === "mod" && operator === "=" && operand !== 0 && end === undefined)
        steps.push(["read", lastChangeOf(key), operand]);
  for (const [part, result] of parts) {
    if (part.kind === "put") steps.push(["write", lastChangeOf(part.key), revision]);
    else if (part.kind === "delete" && part.end === undefined && hasChanged(result))
      steps.push(["write", lastChangeOf(part.key), null]);
    else if (part.kind === "range" && result.kind === "range" && !part.revision)
      for (const { key, modRevision } of result.entries) steps.push(["read", lastChangeOf(key), modRevision]);
  }
  // What changes nothing sees the revision whole; what makes one is a part of it.
  const isPart = parts.some(([, result]) => hasChanged(result));
  return atRevision(nameOf(record as Operation), isPart ? revision : revision + 0.5, steps);
}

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
    const objection = asked
      ? heard.length === 0
        ? "it never received that change, which its request includes."
        : `it received that change ${heard.length} times.`
      : "it received that change, which its request excludes.";
    return {
      order: "revision",
      operations: [
        atRevision(words, revision, [["append", asked ? share : "unrequested events", words]]),
        withObjection(
          atRevision(`${name}, up to revision ${end}`, end + 0.5, [["list", share, heard]]),
          objection,
        ),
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
