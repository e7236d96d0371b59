/** One change of the store, and what the watches reported of it. */
import type { OperationOf } from "../../core/history/history.ts";
import { who } from "../findings.ts";
import {
  type ObservedEvent,
  type ObservedVersion,
  UNRECORDED,
  type WatchOperation,
  type WatchSignature,
} from "./signature.ts";

export type Write = OperationOf<WatchSignature, "put" | "delete" | "txn">;
export type AcknowledgedWrite = Write & { readonly type: "ok" };

/** Something said about a change, by one or more watches. */
export interface Claim {
  readonly event: ObservedEvent;
  readonly by: WatchOperation;
  /** Undefined if a watch received it; else it is only known as what was there before this event. */
  readonly next: ObservedEvent | undefined;
  /** They differ in what they say of the value before. */
  readonly accounts: Account[];
}

/** An event with all its details, and how many watches delivered it. */
export interface Account {
  /** Counts up from 1. */
  readonly number: number;
  readonly event: ObservedEvent;
  readonly by: WatchOperation;
  readonly entry: Entry;
  /** The event as the last watch delivered it. Watches on one node may share the object, and then need no comparison. */
  latest: ObservedEvent;
  count: number;
  /** The event that the first watch delivered next. Most other watches do the same, which saves a lookup. */
  next: Account | undefined;
}

/** One change of one key. */
export interface Entry {
  readonly key: string;
  /** Position of the key in the sorted list of all keys. */
  rank: number;
  readonly revision: number;
  type: "put" | "delete";
  value: string;
  /** 0 until a watch has delivered the change, and for a delete. */
  created: number;
  version: number;
  /** Position among the changes of its revision, if the write that made them is known. */
  readonly order: number | undefined;
  readonly write: AcknowledgedWrite | undefined;
  /** Different accounts of it by watches. */
  readonly claims: Claim[];
  /** The change of the same key before it. */
  before: Entry | undefined;
  /** Writes of unknown outcome that no operation saw must lie between `before` and this. */
  hidden: boolean;
  /** All watches that report it say the same, and nothing else than what is so. */
  agreed: boolean;
  /** If so: whether the key existed before. */
  replaces: boolean;
}

/** The completion that proves a change. */
export function proof(entry: Entry): number {
  return entry.write?.completeIndex ?? entry.claims[0]?.by.completeIndex ?? Number.POSITIVE_INFINITY;
}

/** Who knows of a change, in words. */
export function witnessOf(entry: Entry): string {
  if (entry.write !== undefined) return `acknowledged to ${who(entry.write)}`;
  const claim = entry.claims[0];
  if (claim === undefined) return "seen by no client";
  return claim.next === undefined
    ? `seen by ${who(claim.by)}`
    : `which is known from the event of revision ${claim.next.revision}: ${who(claim.by)} received it there as the previous value`;
}

export function entryOf(
  change: Pick<ObservedEvent, "key" | "revision" | "type" | "value">,
  write: AcknowledgedWrite | undefined,
  order: number | undefined,
): Entry {
  const { key, revision, type, value } = change;
  return {
    key,
    rank: 0,
    revision,
    type,
    value,
    created: 0,
    version: 0,
    order,
    write,
    claims: [],
    before: undefined,
    hidden: false,
    agreed: false,
    replaces: false,
  };
}

/**
 * What an event replaced, if it is about this entry: null if the key did not exist, undefined if that is not known.
 */
export function replaced({ before, hidden }: Entry, event: ObservedEvent): Entry | null | undefined {
  if (hidden) return undefined;
  if (before === undefined) return event.created === event.revision ? null : undefined;
  return before.type === "delete" ? null : before;
}

/** Notes whether all that was reported of an entry is so; then only the watches that reported it are left to be checked. */
export function settle(entry: Entry): void {
  const [claim, other] = entry.claims;
  if (claim === undefined || other !== undefined || contradiction(claim.event, entry) !== undefined) return;
  const before = replaced(entry, claim.event);
  if (before === undefined) return;
  entry.replaces = before !== null;
  entry.agreed = claim.accounts.every(
    ({ event: { previous } }) => previous === undefined || (before !== null && sameVersion(previous, before)),
  );
}

export function sameValue(event: ObservedEvent, entry: Entry): boolean {
  return event.type === "delete" || event.value === entry.value;
}

export function sameChange(a: ObservedEvent, b: ObservedEvent): boolean {
  if (a.type !== b.type) return false;
  return (
    a.type === "delete" ||
    (a.value === b.value && a.created === b.created && a.version === b.version && a.replaces === b.replaces)
  );
}

/** All that can be said of it, too. */
export function sameEvent(a: ObservedEvent, b: ObservedEvent): boolean {
  if (a.revision !== b.revision || a.key !== b.key || a.type !== b.type || a.value !== b.value) return false;
  if (a.created !== b.created || a.version !== b.version || a.replaces !== b.replaces) return false;
  const before = a.previous;
  const other = b.previous;
  if (before === undefined || other === undefined) return before === other;
  return (
    before.revision === other.revision &&
    before.value === other.value &&
    before.created === other.created &&
    before.version === other.version
  );
}

export function deliveries({ accounts }: Claim): number {
  let count = 0;
  for (const account of accounts) count += account.count;
  return count;
}

export function contradiction(event: ObservedEvent, entry: Entry): "content" | "creation" | undefined {
  if (event.type !== entry.type || !sameValue(event, entry)) return "content";
  if (event.type === "delete" || entry.version === 0 || event.created === UNRECORDED) return undefined;
  return event.created === entry.created && event.version === entry.version ? undefined : "creation";
}

export function sameVersion(previous: ObservedVersion, expected: Entry): boolean {
  if (previous.revision !== expected.revision || previous.value !== expected.value) return false;
  if (expected.version === 0) return true;
  const fits = (said: number, known: number): boolean => said === known || said === UNRECORDED;
  return fits(previous.version, expected.version) && fits(previous.created, expected.created);
}

/** Whether a put says that it has created its key. Undefined if it does not say. */
export function createsKey({ type, created, revision, replaces }: ObservedEvent): boolean | undefined {
  if (type === "delete") return undefined;
  return created === UNRECORDED ? (replaces ? false : undefined) : created === revision;
}

/** What an event or an entry says of the life of its key, in words. */
export function lifeOf(change: Pick<ObservedEvent, "created" | "version" | "replaces">): string {
  if (change.created === UNRECORDED) return change.replaces ? "a change of an existing key" : "a change";
  return `created at ${change.created}, version ${change.version}`;
}
