/** The watches of a history of etcd's operations, checked with what its other operations show of the changes. */

import type { Checker } from "../../core/checker.ts";
import { History } from "../../core/history/history.ts";
import type { Json, Op } from "../../core/history/op.ts";
import { Findings } from "../findings.ts";
import { createsKey } from "../watch/change.ts";
import { watchCheckerFor } from "../watch/checker.ts";
import type { Change, ObservedEvent, WatchSignature } from "../watch/signature.ts";
import { checkEventLeases } from "./events/event-leases.ts";
import { impliedChanges } from "./events/implied-changes.ts";
import { checkSkippedRevisions } from "./events/skipped-revisions.ts";
import { checkRefused } from "./refused.ts";
import {
  type EtcdOperation,
  type EtcdRecord,
  type EtcdSignature,
  isAmong,
  type Part,
  partsOf,
  stepsOf,
} from "./signature.ts";
import { Timeline } from "./timeline.ts";

/** `first` is the revision of the store before the history, when it was empty. */
export function recordedWatches(first = 1): Checker<EtcdSignature> {
  return {
    name: "watch",
    check(history, budget) {
      const verdict = watchCheckerFor({
        implied: impliedChanges(history),
        checkFurther(findings, watches, log) {
          checkEventLeases(history, findings);
          checkSkippedRevisions(history, first, watches, log, findings);
        },
      }).check(translated(history), budget);
      if (verdict.validity !== "invalid")
        return lacksCreateFlags(history)
          ? { ...verdict, notCompared: [...(verdict.notCompared ?? []), CREATE_FLAGS] }
          : verdict;
      // If the nodes have diverged, watches show that too. It is the same bug, and is not reported again.
      const findings = new Findings();
      return checkRefused(new Timeline(history, 1), findings)
        ? verdict
        : findings.verdict("watch", verdict.checked, "watches");
    },
  };
}

const CREATE_FLAGS = {
  what: "whether the event of a key's first put is marked as a creation",
  why: "the history does not record that",
};

function lacksCreateFlags(history: History<EtcdSignature>): boolean {
  const isSilent = (event: ObservedEvent): boolean => event.type === "put" && createsKey(event) === undefined;
  return history
    .byFunction("watch")
    .some(({ output }) =>
      output?.watches.some(({ responses }) => responses.some(({ events }) => events.some(isSilent))),
    );
}

/** The same operations, at the same events, as the watch checker knows them. */
export function translated(history: History<EtcdSignature>): History<WatchSignature> {
  const events: Op[] = [...history.nemesis];
  const keys = new Set<string>();
  let processes = 0;
  for (const record of history.operations()) {
    processes = Math.max(processes, record.process + 1);
    if (record.f === "put") keys.add(record.input.key);
    else if (record.f === "txn")
      for (const part of partsOf(record.input)) if (part.kind === "put") keys.add(part.key);
  }
  for (const record of history.operations()) {
    const { f, input, output, type, error } = translation(record, keys);
    const { invokeIndex, completeIndex, invokeTime, completeTime, node } = record;
    // A delete whose response does not say what it deleted counts as one of unknown outcome.
    const process = type === "info" && record.type !== "info" ? processes++ : record.process;
    const base = { process, f, ...(node === undefined ? {} : { node }) };
    events.push({ ...base, index: invokeIndex, time: invokeTime, type: "invoke", value: input } as Op);
    if (completeIndex === Number.POSITIVE_INFINITY) continue;
    const end = { ...base, index: completeIndex, time: completeTime, type };
    events.push((type === "ok" ? { ...end, value: output } : { ...end, value: input, error }) as Op);
  }
  return new History<WatchSignature>(events.sort((a, b) => a.index - b.index) as never);
}

interface Translation {
  readonly f: keyof WatchSignature;
  readonly type: "ok" | "fail" | "info";
  readonly input: Json;
  readonly output?: Json;
  readonly error?: string;
}

function translation(record: EtcdRecord, keys: ReadonlySet<string>): Translation {
  const { f, type, error = "the keys are not reported" } = record;
  switch (f) {
    case "watch":
      return { f, type, input: record.input, output: record.output ?? null, error };
    case "compact":
      return { f, type, input: { revision: record.input }, output: { revision: record.input }, error };
    case "range":
    case "grant":
      return reading(record);
    case "revoke":
      return { f: "delete", type: type === "fail" ? type : "info", input: { key: "", end: "\0" }, error };
  }
  const { changes, isComplete } = changesOf(record, keys);
  if (record.type !== "ok" || !isComplete)
    return { f: "txn", type: type === "fail" ? type : "info", input: { changes }, error };
  if (changes.length === 0) return reading(record);
  const deleted = changes.filter((change) => change.type === "delete").map(({ key }) => key);
  return { f: "txn", type, input: { changes }, output: { revision: record.output.revision, deleted } };
}

function reading(
  record: EtcdRecord & { readonly f: "range" | "grant" | "put" | "delete" | "txn" },
): Translation {
  const { type, error = "" } = record;
  const output = record.type === "ok" ? { revision: record.output.revision } : null;
  return { f: "read", type: type === "info" ? "fail" : type, input: null, output, error };
}

/** The changes of a write. `isComplete` is set if the list is complete, and not just the keys that it may have changed. */
function changesOf(
  record: EtcdRecord & { readonly f: "put" | "delete" | "txn" },
  keys: ReadonlySet<string>,
): { readonly changes: readonly Change[]; readonly isComplete: boolean } {
  const changes: Change[] = [];
  const remove = (key: string) => changes.push({ type: "delete", key });
  let isComplete = record.type === "ok";
  for (const [operation, result] of record.type === "ok" ? stepsOf(record) : possibleSteps(record)) {
    if (operation.kind === "put")
      changes.push({ type: "put", key: operation.key, value: String(operation.value) });
    if (operation.kind !== "delete" || (result?.kind === "delete" && result.deleted === 0)) continue;
    if ((operation.end ?? "") === "") remove(operation.key);
    else if (result?.kind === "delete" && result.previous !== undefined)
      for (const { key } of result.previous) remove(key);
    else {
      isComplete = false;
      for (const key of keys) if (isAmong(key, operation)) remove(key);
    }
  }
  return { changes, isComplete };
}

function* possibleSteps({ f, input }: EtcdRecord): Generator<readonly [Part, undefined]> {
  const txn = f === "txn" ? input : { success: [{ kind: f, ...(input as object) } as EtcdOperation] };
  for (const part of partsOf(txn)) yield [part, undefined];
}
