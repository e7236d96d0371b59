/**
 * The anomalies by which isolation levels are distinguished (Berenson et al., "A Critique of ANSI SQL Isolation
 * Levels", SIGMOD 1995). Each is recognized by what committed transactions read, not by the order in which statements
 * ran, so a serializable database shows none of them, whether it locks or keeps versions.
 */
import type { Facts } from "../../core/checker.ts";
import { who } from "../findings.ts";
import {
  type Access,
  firstOf,
  lastOf,
  misses,
  type Statement,
  type Transaction,
  writeOf,
  writerOf,
} from "./statements.ts";

export const PHENOMENA = [
  "dirty write",
  "dirty read",
  "non-repeatable read",
  "phantom",
  "lost update",
  "read skew",
  "write skew",
  "predicate write skew",
] as const;
/** The name of a phenomenon that an isolation level may allow or rule out. */
export type Phenomenon = (typeof PHENOMENA)[number];

export interface Occurrence {
  readonly statements: readonly Statement[];
  readonly explanation: string;
  readonly facts: Facts;
}

/** Looks at one committed transaction among a few. */
type Detector = (one: Transaction, all: readonly Transaction[]) => Occurrence | undefined;

/** Each with a consistency model that rules it out. */
export const detectors: { readonly [name in Phenomenon]: { guarantee: string; detect: Detector } } = {
  "dirty write": { guarantee: "read-uncommitted", detect: dirtyWrite },
  "dirty read": { guarantee: "read-committed", detect: dirtyRead },
  "non-repeatable read": { guarantee: "repeatable-read", detect: nonRepeatableRead },
  phantom: { guarantee: "snapshot-isolation", detect: phantom },
  "lost update": { guarantee: "cursor-stability", detect: lostUpdate },
  "read skew": { guarantee: "repeatable-read", detect: readSkew },
  "write skew": { guarantee: "serializable", detect: writeSkew },
  "predicate write skew": { guarantee: "serializable", detect: predicateWriteSkew },
};

/** P0, G0. */
function dirtyWrite(reader: Transaction, all: readonly Transaction[]): Occurrence | undefined {
  const found = fractures(reader, all).find((fracture) => isSettled(reader, fracture));
  if (found?.earlier === undefined) return undefined;
  const { old, fresh, earlier, later } = found;
  const writes = [earlier, later].flatMap((writer) => writer.writes.map(({ statement }) => statement));
  return {
    statements: [...writes, old.statement, fresh.statement],
    facts: { rows: [old.key, fresh.key] },
    explanation: `${named(earlier)} and ${named(later, "that")} both wrote rows ${old.key} and ${fresh.key}, and committed. Afterwards ${shown(old)} was from the one, and ${shown(fresh)} from the other.`,
  };
}

/** P1, as G1a and G1b. */
function dirtyRead(reader: Transaction, all: readonly Transaction[]): Occurrence | undefined {
  for (const read of reader.reads) {
    const writer = writerOf(all, read);
    if (writer === undefined || writer === reader) continue;
    const last = writeOf(writer, read.key) as Access;
    const overwritten = last.value !== read.value && last.statement.type === "ok";
    if (writer.outcome !== "aborted" && !overwritten) continue;
    const write = writer.writes.find(({ key, value }) => key === read.key && value === read.value) as Access;
    return {
      statements: [
        write.statement,
        read.statement,
        overwritten ? last.statement : lastOf(writer),
        lastOf(reader),
      ],
      facts: { row: read.key, value: read.value },
      explanation: `${named(reader)} read ${shown(read)}, which ${who(writer)} never committed: ${overwritten ? "its transaction overwrote it" : "its transaction was rolled back"}.`,
    };
  }
  return undefined;
}

/** P2. */
function nonRepeatableRead(reader: Transaction, all: readonly Transaction[]): Occurrence | undefined {
  for (const again of reader.reads) {
    const first = reader.reads.find(({ key }) => key === again.key) as Access;
    if (first.value === again.value) continue;
    return {
      statements: [first.statement, ...commitOf(all, again), again.statement],
      facts: { row: first.key },
      explanation: `${named(reader)} read ${shown(first)} and then ${shown(again)}, without writing it in between.`,
    };
  }
  return undefined;
}

/** P3. */
function phantom(reader: Transaction, all: readonly Transaction[]): Occurrence | undefined {
  for (const read of reader.reads) {
    const found = read.statement;
    if (found.f !== "scan" || read.value === null) continue;
    const without = reader.statements.find((statement) => misses(statement, read.key));
    if (without === undefined) continue;
    const when = without.invokeIndex < found.invokeIndex ? "second" : "first";
    return {
      statements: [without, ...commitOf(all, read), found],
      facts: { row: read.key },
      explanation: `${named(reader)} scanned ${rangeOf(found)} twice, and found row ${read.key} only the ${when} time.`,
    };
  }
  return undefined;
}

/** P4. */
function lostUpdate(one: Transaction, all: readonly Transaction[]): Occurrence | undefined {
  for (const other of committedAfter(one, all))
    for (const read of one.reads) {
      const same = other.reads.find(({ key, value }) => key === read.key && value === read.value);
      const [mine, theirs] = [writeOf(one, read.key), writeOf(other, read.key)];
      if (same === undefined || mine === undefined || theirs === undefined) continue;
      // One that read again, and saw the other's write, lost nothing.
      if (readsFrom(one, other, all) || readsFrom(other, one, all)) continue;
      return {
        statements: [read, same, mine, theirs]
          .map(({ statement }) => statement)
          .concat(lastOf(one), lastOf(other)),
        facts: { key: `row ${read.key}`, from: read.value },
        explanation: `${named(one)} and ${named(other, "that")} both read ${shown(read)}. The one wrote ${mine.value}, the other ${theirs.value}, and both committed.`,
      };
    }
  return undefined;
}

/** A5A, G-single. */
function readSkew(reader: Transaction, all: readonly Transaction[]): Occurrence | undefined {
  const found = fractures(reader, all).find((fracture) => !isSettled(reader, fracture));
  if (found === undefined) return undefined;
  const { old, fresh, later } = found;
  const writes = [old, fresh].map(({ key }) => (writeOf(later, key) as Access).statement);
  return {
    statements: [old.statement, ...writes, lastOf(later), fresh.statement],
    facts: { rows: [old.key, fresh.key] },
    explanation: `${named(later)} wrote rows ${old.key} and ${fresh.key}. ${named(reader)} saw only half of it: ${shown(fresh)}, but ${shown(old)}.`,
  };
}

/** A5B, G2-item. */
function writeSkew(one: Transaction, all: readonly Transaction[]): Occurrence | undefined {
  for (const other of committedAfter(one, all))
    for (const mine of one.reads.filter((read) => overwrites(other, read, all))) {
      const theirs = other.reads.find((read) => read.key !== mine.key && overwrites(one, read, all));
      if (theirs === undefined) continue;
      const accesses = [mine, theirs, writeOf(one, theirs.key), writeOf(other, mine.key)] as Access[];
      return {
        statements: accesses.map(({ statement }) => statement).concat(lastOf(one), lastOf(other)),
        facts: { rows: [mine.key, theirs.key] },
        explanation: `${named(one)} read ${shown(mine)} and wrote row ${theirs.key}; ${named(other, "that")} read ${shown(theirs)} and wrote row ${mine.key}. Neither saw the other's write, and both committed.`,
      };
    }
  return undefined;
}

/** G2 of Adya, Liskov and O'Neil (ICDE 2000), over predicates. */
function predicateWriteSkew(one: Transaction, all: readonly Transaction[]): Occurrence | undefined {
  const missed = (reader: Transaction, writer: Transaction): [Statement, Access] | undefined =>
    writer.writes.flatMap((write) =>
      reader.statements
        .filter((scan) => misses(scan, write.key))
        .map((scan): [Statement, Access] => [scan, write]),
    )[0];
  for (const other of committedAfter(one, all)) {
    const [[scan, theirs] = [], [theirScan, mine] = []] = [missed(one, other), missed(other, one)];
    if (scan === undefined || theirs === undefined || theirScan === undefined || mine === undefined) continue;
    return {
      statements: [scan, theirScan, mine.statement, theirs.statement, lastOf(one), lastOf(other)],
      facts: { rows: [mine.key, theirs.key] },
      explanation: `${named(one)} scanned ${rangeOf(scan)} and inserted row ${mine.key}; ${named(other, "that")} scanned ${rangeOf(theirScan)} and inserted row ${theirs.key}. Neither found the other's row, and both committed.`,
    };
  }
  return undefined;
}

/** A value that no transaction had begun to write. No level allows it. */
export function garbageRead(reader: Transaction, all: readonly Transaction[]): Occurrence | undefined {
  const writes = all.flatMap((each) => each.writes);
  const isWritten = ({ key, value, statement }: Access): boolean =>
    writes.some(
      (each) =>
        each.key === key && each.value === value && each.statement.invokeIndex < statement.completeIndex,
    );
  const read = reader.reads.find((each) => each.value !== null && !isWritten(each));
  if (read === undefined) return undefined;
  return {
    statements: [read.statement],
    facts: { key: `row ${read.key}`, value: read.value },
    explanation: `${named(reader)} read ${shown(read)}, which nobody had written.`,
  };
}

/** Two reads of rows that `later` wrote both: `fresh` has its value, and `old` that of `earlier`, or none. */
interface Fracture {
  readonly old: Access;
  readonly fresh: Access;
  readonly earlier: Transaction | undefined;
  readonly later: Transaction;
}

/** Those that no serial order explains, the ones first whose `later` began last. */
function fractures(reader: Transaction, all: readonly Transaction[]): Fracture[] {
  const found: Fracture[] = [];
  for (const fresh of reader.reads)
    for (const old of reader.reads) {
      const [earlier, later] = [writerOf(all, old), writerOf(all, fresh)];
      if (later?.outcome !== "committed" || later === earlier || old.key === fresh.key) continue;
      if (writeOf(later, old.key) === undefined) continue;
      // If both wrote both rows, the reader should have seen the same one twice, whichever came last.
      const rivals = earlier?.outcome === "committed" && writeOf(earlier, fresh.key) !== undefined;
      if (rivals || overwrites(later, old, all)) found.push({ old, fresh, earlier, later });
    }
  return found.sort((a, b) => all.indexOf(b.later) - all.indexOf(a.later));
}

/** Two concurrent writers had ended before the reader began: it found the rows as they had left them. */
function isSettled(reader: Transaction, { earlier, later }: Fracture): boolean {
  if (earlier === undefined || precedes(earlier, later) || precedes(later, earlier)) return false;
  return precedes(earlier, reader) && precedes(later, reader);
}

function precedes(one: Transaction, other: Transaction): boolean {
  return lastOf(one).completeIndex < firstOf(other).invokeIndex;
}

/** Whether `writer` wrote a later version than the one read: no row is deleted, and it comes after those it read from. */
function overwrites(writer: Transaction, read: Access, all: readonly Transaction[]): boolean {
  if (writeOf(writer, read.key) === undefined) return false;
  const source = writerOf(all, read);
  return read.value === null || (source !== undefined && source !== writer && readsFrom(writer, source, all));
}

function readsFrom(reader: Transaction, writer: Transaction, all: readonly Transaction[]): boolean {
  return reader.reads.some((read) => writerOf(all, read) === writer);
}

/** So that each pair is looked at once. */
function committedAfter(one: Transaction, all: readonly Transaction[]): Transaction[] {
  return all.slice(all.indexOf(one) + 1).filter(({ outcome }) => outcome === "committed");
}

/** The write that a read returned, and the end of its transaction. */
function commitOf(all: readonly Transaction[], read: Access): Statement[] {
  const writer = writerOf(all, read);
  return writer === undefined ? [] : [(writeOf(writer, read.key) as Access).statement, lastOf(writer)];
}

function named(transaction: Transaction, opening: "that" | "The transaction" = "The transaction"): string {
  return `${opening} of ${who(transaction)}`;
}

function shown({ key, value }: Access): string {
  return value === null ? `no row ${key}` : `row ${key} = ${value}`;
}

function rangeOf({ input }: Statement): string {
  const [from, to] = input as readonly [number, number];
  return `rows ${from} to ${to - 1}`;
}
