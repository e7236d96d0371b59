/**
 * The consistency models of transactions, decided by trying every order of commits. For tests, with about six
 * transactions that write. It shares no code with the checkers.
 *
 * A model says which of the earlier transactions a transaction must see. A read may show any committed version of its
 * key, unless a transaction that the reader must see has replaced that version (Biswas and Enea, OOPSLA 2019).
 */
import type { Json } from "../../../core/history/op.ts";

type Step = readonly [f: string, key: Json, value: Json];

export interface Txn {
  /** The reads of a transaction count only if it is `ok`. With `info`, the transaction may or may not commit. */
  readonly type: "ok" | "fail" | "info";
  readonly ops: readonly Step[];
  readonly process: number;
  readonly invokeIndex: number;
  readonly completeIndex: number;
}

type Before = (a: Txn, b: Txn) => boolean;

interface Level {
  /**
   * What a transaction must see: nothing, the writers of its earlier reads, its direct causes, all its causes, all
   * commits up to its last cause, or all earlier commits. Its causes are those whose writes it reads, and those `before`.
   */
  readonly sees: "nothing" | "earlier reads" | "direct causes" | "causes" | "prefix" | "everything";
  /** The transactions that have to commit before another one. */
  readonly before?: Before;
  /** The earlier writers of a key are among the causes of a transaction that writes the key. */
  readonly overwrites?: true;
  /** No two transactions read the same version of a key and both write the key. */
  readonly keepsUpdates?: true;
  /** A read fits what its own transaction has read and written before. */
  readonly internal?: true;
}

const inTime: Before = (a, b) => a.type === "ok" && a.completeIndex < b.invokeIndex;
export const inProcess: Before = (a, b) => a.process === b.process && inTime(a, b);

const VIEW: Level = { sees: "causes", overwrites: true, keepsUpdates: true };
const SNAPSHOT: Level = { sees: "prefix", overwrites: true, internal: true };
const SERIAL: Level = { sees: "everything", internal: true };

export const LEVELS: { readonly [model: string]: Level } = {
  "read-committed": { sees: "nothing" },
  "strong-session-read-committed": { sees: "nothing", before: inProcess },
  "strong-read-committed": { sees: "nothing", before: inTime },
  "cursor-stability": { sees: "nothing", keepsUpdates: true },
  "monotonic-atomic-view": { sees: "earlier reads" },
  "read-atomic": { sees: "direct causes", internal: true },
  "causal-cerone": { sees: "causes", internal: true },
  causal: { sees: "causes", internal: true, before: inProcess },
  "consistent-view": VIEW,
  "strong-session-consistent-view": { ...VIEW, before: inProcess },
  "strong-consistent-view": { ...VIEW, before: inTime },
  "parallel-snapshot-isolation": { ...VIEW, internal: true, before: inProcess },
  "snapshot-isolation": SNAPSHOT,
  "strong-session-snapshot-isolation": { ...SNAPSHOT, before: inProcess },
  "strong-snapshot-isolation": { ...SNAPSHOT, before: inTime },
  // Without reads of ranges, repeatable read is serializability.
  "repeatable-read": SERIAL,
  serializable: SERIAL,
  "strong-session-serializable": { ...SERIAL, before: inProcess },
  "strict-serializable": { ...SERIAL, before: inTime },
};

/** A transaction in an order of commits. */
interface Commit {
  readonly txn: Txn;
  readonly causes: ReadonlySet<Commit>;
  /** The versions that it read of the keys that it then wrote. */
  readonly updated: readonly string[];
}

const isWrite = ([f]: Step): boolean => f === "w" || f === "append";
const writesTo = (steps: readonly Step[], key: Json): Step[] => steps.filter((step) => isWrite(step) && step[1] === key);
/** A list is compared as text, in which an empty list equals a missing key. */
const text = (value: Json): string => String(value ?? "");
const after = (value: string, writes: readonly Step[]): string =>
  writes.reduce((old, [f, , item]) => (f === "w" || old === "" ? text(item) : `${old},${item}`), value);

/** Whether the model allows the transactions. `order` adds pairs that have to commit in that order. */
export function satisfies(given: readonly Txn[], model: string | Level, order: Before = () => false): boolean {
  const level = typeof model === "string" ? (LEVELS[model] as Level) : model;
  const all = given.filter(({ type }) => type !== "fail");
  const keys = [...new Set(all.flatMap(({ ops }) => ops.filter(isWrite).map(([, key]) => key)))];
  const extend = (done: readonly Commit[], left: readonly Txn[]): boolean => {
    if (left.every(({ type }) => type !== "ok")) return true;
    const ready = left.filter((txn) => !left.some((other) => level.before?.(other, txn) || order(other, txn)));
    const commits = ready.flatMap((txn) => committed(txn, done, level) ?? []);
    // A transaction that only reads loses nothing by committing as early as it can.
    const reader = commits.find(({ txn }) => !txn.ops.some(isWrite));
    return (reader ? [reader] : commits).some((next) => extend([...done, next], left.filter((txn) => txn !== next.txn)));
  };
  return extend([], all.map((txn) => ({ ...txn, ops: txn.type === "ok" ? txn.ops.flatMap((step) => singleReads(step, keys)) : txn.ops.filter(isWrite) })));
}

/** A range reads the rows that it has found, and finds nothing in its other keys. */
function singleReads(step: Step, keys: readonly Json[]): Step[] {
  if (step[0] !== "range") return [step];
  const [[from, to], rows] = [step[1] as [string, string], step[2] as [Json, Json][]];
  const absent = keys.filter((key) => from <= String(key) && String(key) < to && !rows.some(([row]) => row === key));
  return [...rows.map(([key, value]): Step => ["r", key, value]), ...absent.map((key): Step => ["r", key, null])];
}

/** Returns undefined if the transaction cannot commit directly after those that are `done`. */
function committed(txn: Txn, done: readonly Commit[], level: Level): Commit | undefined {
  const writersOf = (key: Json): Commit[] => done.filter((each) => writesTo(each.txn.ops, key).length > 0);
  /** Each read of another transaction's version, with the writers whose values it shows and the later writers. */
  const reads: { key: Json; value: Json; source: Commit[]; missed: Commit[] }[] = [];
  for (const [i, [f, key, value]] of txn.ops.entries()) {
    if (f !== "r") continue;
    const writers = writersOf(key);
    const versions = [""];
    for (const writer of writers) versions.push(after(versions.at(-1) as string, writesTo(writer.txn.ops, key)));
    const own = writesTo(txn.ops.slice(0, i), key);
    const isOwn = (count: number): boolean => after(versions.at(-1) as string, own.slice(0, count)) === text(value);
    if (own.some((_, n) => isOwn(level.internal ? own.length : n + 1))) continue;
    const version = versions.indexOf(text(value));
    const changes = reads.some((read) => read.key === key && text(read.value) !== text(value));
    if (version < 0 || (level.internal && (own.length > 0 || changes))) return undefined;
    const source = writers.slice(0, version).slice(Array.isArray(value) ? 0 : -1);
    reads.push({ key, value, source, missed: writers.slice(version) });
  }
  const written = txn.ops.filter(isWrite).map(([, key]) => key);
  const direct = [
    ...reads.flatMap(({ source }) => source),
    ...done.filter((each) => level.before?.(each.txn, txn)),
    ...(level.overwrites ? written.flatMap(writersOf) : []),
  ];
  const causes = new Set(direct.flatMap((each) => [each, ...each.causes]));
  const mustSee = (other: Commit, nth: number): boolean =>
    ({
      nothing: false,
      "earlier reads": reads.slice(0, nth).some(({ source }) => source.includes(other)),
      "direct causes": direct.includes(other),
      causes: causes.has(other),
      prefix: done.slice(done.indexOf(other)).some((each) => causes.has(each)),
      everything: true,
    })[level.sees];
  if (reads.some(({ missed }, nth) => missed.some((other) => mustSee(other, nth)))) return undefined;
  const updated = reads.filter(({ key }) => written.includes(key)).map(({ key, value }) => `${key}=${text(value)}`);
  const losesUpdate = done.some((each) => each.updated.some((version) => updated.includes(version)));
  return level.keepsUpdates && losesUpdate ? undefined : { txn, causes, updated };
}
