/** Applies requests on the replayed store, and compares their responses with it. */
import type { Facts } from "../../core/checker.ts";

import { NO_KEYS, type Ranks } from "../keyspace.ts";
import type { Leases } from "./leases.ts";
import {
  type Circumstances,
  described,
  difference,
  FITTING,
  GUARDS,
  LEASES,
  type Mismatch,
  type Origins,
  STATE,
  show,
} from "./mismatch.ts";
import type {
  EtcdCompare,
  EtcdDelete,
  EtcdDeleteResult,
  EtcdEntry,
  EtcdPut,
  EtcdPutResult,
  EtcdRange,
  EtcdRangeResult,
  EtcdRecord,
  EtcdTxn,
  EtcdTxnResult,
} from "./signature.ts";
import { orderedSides } from "./signature.ts";
import type { Store, Version } from "./store.ts";

/** What requests call a property of a key, in words. */
const IN_WORDS: { readonly [target: string]: string } = {
  create: "create revision",
  mod: "last revision",
};

/** What a version calls those properties. */
const FIELDS = {
  value: "value",
  version: "version",
  create: "created",
  mod: "modified",
  lease: "lease",
} as const;

/** What they are of a key that does not exist. No comparison of its value holds. */
const MISSING = { value: null, version: 0, create: 0, mod: 0, lease: "" } as const;

export class Execution {
  /** The differences between the last request's response and the store. */
  readonly mismatches: Mismatch[] = [];
  /** Of the last request: whether it changed anything, and whether the store would refuse it. */
  changed = false;
  refused = false;
  readonly #store: Store;
  readonly #origins: Origins;
  readonly #leases: Pick<Leases, "isUsable" | "end" | "dependsOn">;
  #record!: EtcdRecord;
  /** The revision it makes if it changes anything. */
  #revision = 0;
  #writes = false;
  /** The state that what is shown belongs to. */
  #at!: Circumstances;
  /** Whether the comparisons hold, of transactions in the order they begin in; and the next of them. */
  readonly #outcomes: boolean[] = [];
  #next = 0;

  constructor(store: Store, origins: Origins, leases: Pick<Leases, "isUsable" | "end" | "dependsOn">) {
    this.#store = store;
    this.#origins = origins;
    this.#leases = leases;
  }

  /** A change: with its answer if it is known, in its place in the order of revisions. */
  change(record: EtcdRecord, revision: number): void {
    this.#begin(record, revision, revision, true);
    this.#run();
  }

  /** A reply that changed nothing. */
  observe(record: EtcdRecord, at: number): void {
    this.#begin(record, at + 1, at, false);
    this.#run();
  }

  /** The part of a reply that shows an older state. */
  recall(record: EtcdRecord, range: EtcdRange, answer: EtcdRangeResult, at: number): void {
    this.#begin(record, at + 1, at, false);
    this.#range(range, answer);
  }

  #begin(record: EtcdRecord, revision: number, at: number, writes: boolean): void {
    this.#record = record;
    this.#revision = revision;
    this.#writes = writes;
    this.#at = { by: record, at, changes: writes };
    clear(this.mismatches);
    this.changed = false;
    this.refused = false;
    clear(this.#outcomes);
    this.#next = 0;
  }

  #run(): void {
    const record = this.#record;
    switch (record.f) {
      case "range":
        if (record.output !== undefined) this.#range(record.input, record.output);
        break;
      case "put":
        this.#put(record.input, record.output);
        break;
      case "delete":
        this.#delete(record.input, record.output);
        break;
      case "txn":
        this.#resolve(record.input, record.output);
        this.#transact(record.input, record.output);
        break;
      case "revoke":
        for (const rank of this.#store.attachedTo(record.input)) this.#remove(rank);
        this.#leases.end(record.input);
        break;
    }
  }

  /** All comparisons are made before anything is changed. */
  #resolve(txn: EtcdTxn, reported: EtcdTxnResult | undefined): void {
    let failing: EtcdCompare | undefined;
    if (txn.compare !== undefined)
      for (const compare of txn.compare) {
        if (this.#holds(compare)) continue;
        failing = compare;
        break;
      }
    const succeeded = failing === undefined;
    this.#outcomes.push(succeeded);
    if (reported !== undefined && reported.succeeded !== succeeded) this.#checkGuard(txn, failing);
    const branch = (reported?.succeeded ?? succeeded) ? txn.success : txn.failure;
    branch?.forEach((operation, i) => {
      const result = reported?.results[i];
      if (operation.kind === "txn") this.#resolve(operation, result?.kind === "txn" ? result : undefined);
    });
  }

  #transact(txn: EtcdTxn, reported: EtcdTxnResult | undefined): void {
    const succeeded = this.#outcomes[this.#next++] as boolean;
    const branch = ((reported?.succeeded ?? succeeded) ? txn.success : txn.failure) ?? [];
    branch.forEach((operation, i) => {
      const result = reported?.results[i];
      switch (operation.kind) {
        case "range":
          // What was asked at a revision is compared with the state of that revision, elsewhere.
          if ((operation.revision ?? 0) >= this.#revision) this.refused = true;
          else if ((operation.revision ?? 0) === 0 && result !== undefined)
            this.#range(operation, result as EtcdRangeResult);
          break;
        case "put":
          this.#put(operation, result as EtcdPutResult | undefined);
          break;
        case "delete":
          this.#delete(operation, result as EtcdDeleteResult | undefined);
          break;
        case "txn":
          this.#transact(operation, result as EtcdTxnResult | undefined);
          break;
      }
    });
  }

  #range(range: EtcdRange, answer: EtcdRangeResult): void {
    const { keyspace, present } = this.#store;
    const ranks = keyspace.ranks(range);
    const { entries } = answer;
    const limit = (range.limit ?? 0) > 0 ? (range.limit as number) : Number.POSITIVE_INFINITY;
    const before = this.mismatches.length;
    let count: number;
    if (range.countOnly === true) {
      count = present.count(ranks);
      if (entries.length > 0)
        this.#found("wrong answer", FITTING, () => "shows keys, although it was only to count them");
    } else if (range.sortOrder !== undefined) count = this.#compareSorted(range, ranks, limit, entries);
    else {
      count = this.#compareAll(ranks, limit, entries, range.keysOnly === true);
      if (entries.length >= limit) count = present.count(ranks);
    }
    if (this.mismatches.length > before) return;
    const more = range.countOnly !== true && count > limit;
    // Where all keys are shown, the reply contradicts itself.
    const counted =
      range.countOnly !== true && entries.length < limit && entries.length === count ? NO_KEYS : ranks;
    if (answer.count !== count)
      this.#found("wrong count", FITTING, () => `counts ${answer.count} keys and not ${count}`, counted);
    else if (answer.more !== undefined && answer.more !== more)
      this.#found("wrong count", FITTING, () => `says that there are ${more ? "no " : ""}more keys`, counted);
  }

  /**
   * Compares what is shown of the keys with what there is, key by key, so that what differs depends on one key alone.
   * As many as the limit allows say nothing of the keys behind them. Returns how many exist of those it compared.
   */
  #compareAll(ranks: Ranks, limit: number, entries: readonly EtcdEntry[], keysOnly = false): number {
    const { keyspace, present } = this.#store;
    if (entries.length > limit)
      this.#found(
        "wrong answer",
        FITTING,
        () => `shows ${entries.length} keys, more than its limit of ${limit}`,
      );
    const last = entries.at(-1)?.key;
    const high =
      last === undefined || entries.length < limit
        ? ranks.high
        : Math.min(ranks.high, keyspace.countUpTo(last));
    let compared = 0;
    let at = 0;
    let rank = present.next(ranks.low);
    for (; rank >= 0 && rank < high; rank = present.next(rank + 1)) {
      compared++;
      const key = keyspace.keys[rank] as string;
      // Mostly it is the one, and to compare the order of texts takes longer.
      while (at < entries.length && entries[at]?.key !== key && (entries[at] as EtcdEntry).key < key)
        this.#show(entries[at++] as EtcdEntry, ranks, keysOnly);
      if (entries[at]?.key === key) this.#compare(rank, entries[at++], keysOnly);
      else this.#compare(rank, undefined);
    }
    while (at < entries.length) this.#show(entries[at++] as EtcdEntry, ranks, keysOnly);
    return compared;
  }

  /**
   * The same of keys that are not in their own order: the nth that is shown must rank as the nth of all, whichever of
   * equals it is. Returns how many there are.
   */
  #compareSorted(range: EtcdRange, ranks: Ranks, limit: number, entries: readonly EtcdEntry[]): number {
    const { keyspace, present } = this.#store;
    const { sortTarget = "key", sortOrder, keysOnly } = range;
    const left = new Map<string, number>();
    for (let rank = present.next(ranks.low); rank >= 0 && rank < ranks.high; rank = present.next(rank + 1))
      left.set(keyspace.keys[rank] as string, rank);
    const measure = (rank: number) =>
      sortTarget === "key" ? rank : measureOf(this.#store.at(rank) as Version, sortTarget);
    const sorted = [...left.values()].map(measure).sort((a, b) => (a < b ? -1 : a > b ? 1 : 0));
    if (sortOrder === "descend") sorted.reverse();
    const before = this.mismatches.length;
    const property = IN_WORDS[sortTarget] ?? sortTarget;
    let misplaced: { readonly what: string; readonly by: readonly EtcdRecord[] } | undefined;
    entries.forEach((entry, i) => {
      const rank = left.get(entry.key);
      if (rank === undefined) {
        this.#show(entry, ranks, keysOnly === true);
        return;
      }
      left.delete(entry.key);
      this.#compare(rank, entry, keysOnly);
      if (measure(rank) === sorted[i]) return;
      const [due, ...equals] = [...left].filter(([, other]) => measure(other) === sorted[i]);
      misplaced ??=
        due === undefined || equals.length > 0 || sortTarget === "key"
          ? {
              what: `${entry.key} where ${equals.length > 0 ? "another" : (due?.[0] ?? "another")} belongs`,
              by: [],
            }
          : {
              what: `${entry.key}, whose ${property} is ${show(measure(rank))}, where ${due[0]} belongs, whose ${property} is ${show(measure(due[1]))}`,
              by: [rank, due[1]].map((each) => (this.#store.at(each) as Version).by),
            };
    });
    if (entries.length < limit) for (const rank of left.values()) this.#compare(rank, undefined);
    if (this.mismatches.length > before) return sorted.length;
    if (entries.length > limit)
      this.#found("wrong answer", FITTING, () => `shows ${entries.length} keys, more than its limit`, ranks);
    else if (misplaced !== undefined) {
      const { what, by } = misplaced;
      const order = `sorted by ${property}${sortOrder === "descend" ? ", the greatest first" : ""}`;
      const part =
        limit < sorted.length
          ? `as the first${limit === 1 ? "" : ` ${limit}`} of ${sorted.length} keys `
          : "";
      const measureOfKey = (key: string) => measure(keyspace.rank(key));
      const measures = entries.map(({ key }) => measureOfKey(key));
      const first: string[] = [];
      for (
        let rank = present.next(ranks.low);
        part !== "" && first.length <= limit;
        rank = present.next(rank + 1)
      )
        first.push(keyspace.keys[rank] as string);
      // A member fetches one more than the limit, to know whether there are more.
      const cutAt = [limit, limit + 1].find(
        (count) => part !== "" && isFirstOf(first.slice(0, count), entries, measureOfKey, sortOrder),
      );
      const cut =
        cutAt === undefined || measures.sort().join() === sorted.slice(0, limit).sort().join()
          ? ""
          : `. That is as if only ${first.slice(0, cutAt).join(", ")} had been sorted, the first ${cutAt === 1 ? "key" : `${cutAt} keys`} by name${cutAt === limit ? "" : " (one more than the limit, to know whether there are more)"}: the limit has to be applied after sorting`;
      this.#found("wrong order", FITTING, () => `shows, ${part}${order}, ${what}${cut}`, ranks, by);
    }
    return sorted.length;
  }

  /** An entry where none is expected. */
  #show(entry: EtcdEntry, { low, high }: Ranks, keysOnly: boolean): void {
    const rank = this.#store.keyspace.rank(entry.key);
    if (rank >= low && rank < high && this.#store.at(rank) === undefined) {
      this.#compare(rank, entry, keysOnly);
      return;
    }
    if (rank < 0)
      this.#found("value never written", STATE, () => `shows ${entry.key}, which no client ever put`);
    else
      this.#found("wrong answer", FITTING, () => `shows ${entry.key} out of its place, twice or unrequested`);
  }

  #compare(rank: number, shown: EtcdEntry | undefined, keysOnly = false): void {
    const { keyspace } = this.#store;
    const last = this.#store.last(rank);
    if (last !== undefined && shown !== undefined && isShownAs(last, shown, keysOnly)) return;
    const key = keyspace.keys[rank] as string;
    const mismatch = difference(this.#at, this.#origins, key, rank, last, shown, keysOnly);
    if (mismatch !== undefined) this.mismatches.push(mismatch);
  }

  #put({ key, value, lease = "" }: EtcdPut, reported: EtcdPutResult | undefined): void {
    const rank = this.#store.keyspace.rank(key);
    if (reported?.previous !== undefined)
      this.#compareAll(
        { low: rank, high: rank + 1 },
        1,
        reported.previous === null ? [] : [reported.previous],
      );
    if (lease !== "" && !this.#leases.isUsable(lease, this.#revision)) {
      this.refused = true;
      const what = () => `puts ${key} under lease ${lease}, which by the other responses does not exist then`;
      this.#found("put under a missing lease", LEASES, what, this.#leases.dependsOn(lease));
    }
    if (!this.#writes) return;
    const last = this.#store.last(rank);
    const before = last?.alive === true ? last : undefined;
    this.#store.set(rank, {
      alive: true,
      value,
      created: before?.created ?? this.#revision,
      modified: this.#revision,
      version: (before?.version ?? 0) + 1,
      vanished: before?.vanished ?? last?.modified ?? 0,
      lease,
      by: this.#record,
    });
    this.changed = true;
  }

  #delete(request: EtcdDelete, reported: EtcdDeleteResult | undefined): void {
    const { keyspace, present } = this.#store;
    const ranks = keyspace.ranks(request);
    if (reported?.previous !== undefined)
      this.#compareAll(ranks, Number.POSITIVE_INFINITY, reported.previous);
    let deleted = 0;
    for (let rank = present.next(ranks.low); rank >= 0 && rank < ranks.high; rank = present.next(rank + 1)) {
      deleted++;
      this.#remove(rank);
    }
    if (reported === undefined || reported.deleted === deleted) return;
    const name = reported.deleted > deleted ? "wrong count" : "lost write";
    const possible = reported.deleted <= ranks.high - ranks.low;
    const what = () => `deleted ${reported.deleted} of its keys, of which ${deleted} exist`;
    this.#found(name, STATE, what, possible ? ranks : NO_KEYS);
  }

  #remove(rank: number): void {
    if (!this.#writes) return;
    this.#store.set(rank, {
      alive: false,
      value: null,
      created: 0,
      modified: this.#revision,
      version: 0,
      vanished: 0,
      lease: "",
      by: this.#record,
    });
    this.changed = true;
  }

  #holds(compare: EtcdCompare): boolean {
    const { keyspace, present } = this.#store;
    const { low, high } = keyspace.ranks(compare);
    let found = false;
    for (let rank = present.next(low); rank >= 0 && rank < high; rank = present.next(rank + 1)) {
      found = true;
      if (!isMet(compare, this.#store.at(rank))) return false;
    }
    return found || isMet(compare, undefined);
  }

  /** Of a comparison that fails: the first key of its range for which it does. */
  #offender(compare: EtcdCompare): string {
    const { keyspace } = this.#store;
    const { low, high } = keyspace.ranks(compare);
    const isFailing = (_: string, i: number): boolean => {
      const version = this.#store.last(low + i);
      return version?.alive === true && !isMet(compare, version);
    };
    return keyspace.keys.slice(low, high).find(isFailing) ?? compare.key;
  }

  /** What a comparison of one key was to be, and the key's numbers. */
  #measured(compare: EtcdCompare): string | undefined {
    const { key, end, target, operator, operand } = compare;
    const version = end === undefined ? this.#store.last(this.#store.keyspace.rank(key)) : undefined;
    if (version?.alive !== true || target === "value" || target === "lease") return undefined;
    return `the ${IN_WORDS[target] ?? target} of ${key} was to be ${operator} ${show(operand)}, and it had ${numbersOf(version)}${mistaken(compare, version, false)}`;
  }

  #checkGuard(txn: EtcdTxn, failing: EtcdCompare | undefined): void {
    const { keyspace } = this.#store;
    if (failing === undefined) {
      const compared = (txn.compare ?? []).map(({ key }) => this.#store.last(keyspace.rank(key))?.by);
      const ranks = (txn.compare ?? []).map((compare) => keyspace.ranks(compare));
      // What the transaction does next changes the keys.
      const measured = (txn.compare ?? []).flatMap((compare) => this.#measured(compare) ?? []);
      this.#found(
        "guard that should have held",
        GUARDS,
        () =>
          `reports that a comparison failed, but all hold${measured.length === 0 ? "" : `: ${measured.join("; ")}`}`,
        { low: Math.min(...ranks.map(({ low }) => low)), high: Math.max(...ranks.map(({ high }) => high)) },
        compared.filter((record) => record !== undefined),
      );
      return;
    }
    const { target, operator, operand } = failing;
    const key = this.#offender(failing);
    const place = (txn.compare ?? []).indexOf(failing);
    const which = place > 0 ? ` (its comparison number ${place + 1}; those before it held)` : "";
    const within = failing.end === undefined ? "" : ", as for every key in its range,";
    const last = this.#store.last(keyspace.rank(key));
    const numbers =
      last?.alive === true && (target === "mod" || target === "create" || target === "version")
        ? `: it had ${numbersOf(last)}${mistaken(failing, last, true)}`
        : "";
    this.#found(
      "lost update",
      GUARDS,
      () =>
        `succeeded on the condition that${within} the ${IN_WORDS[target] ?? target} of ${key} was ${operator} ${show(operand)}${which}, but ${last === undefined ? "no client had put it" : `${described(last.by)} had changed it at revision ${last.modified}${numbers}`}`,
      keyspace.ranks(failing),
      last === undefined ? [] : [last.by],
      { key, target, operator, operand, missedRevision: last?.modified },
    );
  }

  /** `ranks`: the keys on which it depends; none if the reply is wrong in every state. */
  #found(
    name: string,
    guarantee: string,
    what: () => string,
    ranks: Ranks = NO_KEYS,
    others: readonly EtcdRecord[] = [],
    facts: Facts = {},
  ): void {
    const { by, at } = this.#at;
    const explain = () => `At revision ${at}, ${described(by)} ${what()}.`;
    this.mismatches.push({
      name,
      guarantee,
      by,
      others,
      ranks,
      since: 0,
      explain,
      facts: { revision: at, ...facts },
    });
  }
}

/** Setting a length is slow, and these are empty as a rule. */
function clear(list: unknown[]): void {
  if (list.length > 0) list.length = 0;
}

/** Whether an entry is as the key's version is: the common case, and quick. */
function isShownAs(version: Version, entry: EtcdEntry, keysOnly: boolean): boolean {
  return (
    version.alive &&
    entry.modRevision === version.modified &&
    (keysOnly || entry.value === undefined || entry.value === version.value) &&
    (entry.version === undefined || entry.version === version.version) &&
    (entry.createRevision === undefined || entry.createRevision === version.created) &&
    (entry.lease === undefined || entry.lease === version.lease)
  );
}

function measureOf(version: Version, target: "version" | "create" | "mod" | "value"): number | string {
  return target === "value" ? String(version.value) : version[FIELDS[target]];
}

function isMet(compare: EtcdCompare, version: Version | undefined): boolean {
  const { target, operator, operand } = compare;
  const actual = version?.[FIELDS[target]] ?? MISSING[target];
  if (actual === null) return false;
  switch (operator) {
    case "=":
      return actual === operand;
    case "!=":
      return actual !== operand;
    default: {
      const [left, right] = orderedSides(compare, actual);
      return operator === "<" ? left < right : left > right;
    }
  }
}

function numbersOf({ created, modified, version }: Version): string {
  return `create revision ${created}, last revision ${modified} and version ${version}`;
}

/** Whether the entries are what comes first of some keys in the order asked for. */
function isFirstOf(
  keys: readonly string[],
  entries: readonly EtcdEntry[],
  measure: (key: string) => string | number,
  order: "ascend" | "descend" | undefined,
): boolean {
  const sorted = [...keys].sort((a, b) => (measure(a) < measure(b) ? -1 : measure(a) > measure(b) ? 1 : 0));
  if (order === "descend") sorted.reverse();
  return entries.map(({ key }) => key).join() === sorted.slice(0, entries.length).join();
}

/**
 * Describes which other numbers of the key would give the reported outcome of the comparison, since the store may have
 * used one of them.
 */
function mistaken(compare: EtcdCompare, version: Version, wanted: boolean): string {
  // One key does not say what a comparison of a range would give.
  if (compare.end !== undefined) return "";
  const others = (["create", "mod", "version"] as const).filter((target) => target !== compare.target);
  const fitting = others.filter((target) => isMet({ ...compare, target }, version) === wanted);
  return fitting.length === 0
    ? ""
    : `. The outcome is what comparing the ${fitting.map((target) => IN_WORDS[target] ?? target).join(" or the ")} instead would give`;
}
