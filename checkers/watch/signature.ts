/** What the watch workload does and hears, as it stands in a history. */
import type { OperationOf } from "../../core/history/history.ts";
import type { Nanos, NodeId } from "../../core/history/op.ts";

/** A key's value before a change. Revisions are of creation and of the last change; `version` counts changes. */
export type ObservedVersion = {
  readonly value: string;
  readonly created: number;
  readonly revision: number;
  readonly version: number;
  /** "" for none. It is missing if it was not recorded. */
  readonly lease?: string;
};

/** One change as a watch delivered it; `value`, `created` and `version` mean nothing in a delete. */
export type ObservedEvent = ObservedVersion & {
  readonly type: "put" | "delete";
  readonly key: string;
  readonly previous?: ObservedVersion;
  /** For a put whose `created` is -1: true if the history says that the key existed. */
  readonly replaces?: boolean;
};

/** Stands for a `created` or a `version` that the history has not recorded. */
export const UNRECORDED = -1;

export type ObservedResponse = {
  readonly kind: "created" | "events" | "progress" | "canceled";
  /** Since the invocation of the operation; negative if it arrived between two operations. */
  readonly at: Nanos;
  /** The store's, as the header says. */
  readonly revision: number;
  readonly events: readonly ObservedEvent[];
  /** More of the same revision follow. */
  readonly fragment: boolean;
  /** In a cancellation because of compaction; else 0. */
  readonly compactRevision: number;
};

/** What a watch was asked for. */
export type WatchRequest = {
  readonly key: string;
  /** Exclusive; "" for the single key. */
  readonly end: string;
  /** First revision wanted; 0 for "from now on". */
  readonly start: number;
  readonly previous: boolean;
  readonly progress: boolean;
  readonly fragment: boolean;
  readonly filters: readonly ("no-put" | "no-delete")[];
};

export type Change =
  | { readonly type: "put"; readonly key: string; readonly value: string }
  | { readonly type: "delete"; readonly key: string };

export type WatchSignature = {
  put: { in: { readonly key: string; readonly value: string }; out: { readonly revision: number } };
  /** Deletes the keys of [key, end), or `key` alone if `end` is ""; `deleted` are those that existed, sorted. */
  delete: {
    in: { readonly key: string; readonly end: string };
    out: { readonly revision: number; readonly deleted: readonly string[] };
  };
  /** All at one revision; no two changes have the same key. */
  txn: {
    in: { readonly changes: readonly Change[] };
    out: { readonly revision: number; readonly deleted: readonly string[] };
  };
  /** Both are the revision compacted at. */
  compact: { in: { readonly revision: number }; out: { readonly revision: number } };
  /** The store's revision, read linearizably. */
  read: { in: null; out: { readonly revision: number } };
  /**
   * Opens all watches at once, or continues those that the same process kept open. Returns what they received within
   * `lifetime`, or until all have reached `until`, if that is not 0.
   */
  watch: {
    in: {
      readonly watches: readonly WatchRequest[];
      readonly lifetime: Nanos;
      /** Times since the invocation at which progress is asked for. */
      readonly ask: readonly Nanos[];
      readonly until: number;
      /** Goes on with the watches of the last operation, which are the same. */
      readonly continues: boolean;
      /** Leaves the watches open for the next operation. */
      readonly keep: boolean;
      /** Set if the thread resumes the watches with its next turn, should their connection break. */
      readonly willResume?: true;
      /** If the watches replace others whose connection broke: the index of the invocation that opened the first of those. */
      readonly resumes?: number;
      /** For how long since that break the thread has only waited for its turn in the load. An application would not wait. */
      readonly waited?: Nanos;
    };
    out: {
      readonly watches: readonly {
        readonly responses: readonly ObservedResponse[];
        readonly ended: string;
        /** If it was recorded: when the watch ended, counted from the invocation. It may be negative. */
        readonly endedAt?: Nanos;
        /**
         * For a store whose responses name no revision: the watch must deliver the writes that began after this time, counted
         * from the invocation. Events that are not among the responses may have replaced earlier writes.
         */
        readonly dueFrom?: Nanos;
        /** The nodes to which redirects have led the watch so far. Its connection may be to any of them. */
        readonly redirectedTo?: readonly NodeId[];
        /** True if each `at` is a reading of the clock that has timed the writes. */
        readonly isTimed?: boolean;
      }[];
    };
  };
};

/** The value of `ended` for a watch that its own client has closed, when the operation completed. */
export const STOPPED = "stopped";

export type WatchOperation = OperationOf<WatchSignature, "watch"> & { readonly type: "ok" };

/** Whether a key lies in [key, end), or is `key` if `end` is "". "\0" as the end stands for no end. */
export function matches(range: { readonly key: string; readonly end: string }, key: string): boolean {
  if (range.end === "") return key === range.key;
  return key >= range.key && (range.end === "\0" || key < range.end);
}

/** What a watch was asked for, in words. */
export function describeRequest({ key, end, start, filters }: WatchRequest): string {
  const keys =
    end === ""
      ? `key ${key}`
      : end === "\0"
        ? `all keys${key === "\0" ? "" : ` from ${key}`}`
        : `keys from ${key} to ${end}`;
  return [keys, `from ${start === 0 ? "now" : `revision ${start}`} on`, ...filters].join(", ");
}

/** A change in words. */
export function describe(change: {
  readonly type: "put" | "delete";
  readonly key: string;
  readonly value: string;
}) {
  return change.type === "put" ? `put ${change.key} = ${change.value}` : `delete ${change.key}`;
}
