/** Other ways in which Jepsen's tests record a model's operations, rewritten to the model's own. */
import { type Columns, gathered, TYPES } from "../../core/history/columns.ts";
import { History, type Operation } from "../../core/history/history.ts";
import type { Json } from "../../core/history/op.ts";
import type { Specification } from "./catalogue.ts";

const OK = TYPES.indexOf("ok");

const SYNONYMS = new Map([
  ["final-read", "read"],
  ["read-final", "read"],
  ["lock", "acquire"],
  ["unlock", "release"],
]);

/** The history as the model's checker reads it, with the same indexes. A second translation changes nothing. */
export function translated(
  { calls, dialect }: Pick<Specification, "calls" | "dialect">,
  history: History,
): History {
  const plain = renamed(history, (f) => {
    const synonym = SYNONYMS.get(f);
    return synonym !== undefined && Object.hasOwn(calls, synonym) && !Object.hasOwn(calls, f) ? synonym : f;
  });
  return dialect?.(plain) ?? plain;
}

/** The history with some columns replaced. */
export function withColumns({ columns, nemesis, rows }: History, changed: Partial<Columns>): History {
  return new History({ columns: { ...columns, ...changed }, nemesis }, rows);
}

export function renamed(history: History, nameOf: (f: string) => string): History {
  const { columns } = history;
  const names = columns.functions.map(nameOf);
  if (names.every((f, i) => f === columns.functions[i])) return history;
  const functions = [...new Set(names)];
  const codes = names.map((f) => functions.indexOf(f));
  const f = columns.f.map((code) => codes[code] as number);
  return withColumns(history, { functions, f });
}

const STEPS: readonly Json[] = ["r", "w", "append", "read", "write"];

/** Tests name transactions after what they hold: `read`, `write`, `r-final`. */
export function asTransactions(history: History): History {
  const isTransaction = ({ f, input }: Operation): boolean =>
    f === "txn" ||
    (Array.isArray(input) &&
      input.length > 0 &&
      input.every((step) => Array.isArray(step) && STEPS.includes(step[0])));
  if (history.columns.functions.every((f) => f === "txn")) return history;
  for (const operation of history.operations()) if (!isTransaction(operation)) return history;
  return renamed(history, () => "txn");
}

/** Balances by position, as CockroachDB's tests read them, or as pairs of an account and its balance. */
export function withNamedBalances(history: History): History {
  const { columns, rows } = history;
  const { values, functions } = columns;
  if (!functions.every((f) => f === "read" || f === "transfer")) return history;
  const lists = rows.filter(
    (row) =>
      columns.type[row] === OK &&
      functions[columns.f[row] as number] === "read" &&
      values.length(columns.output[row] as number) !== undefined,
  );
  if (lists.length === 0) return history;
  const accounts = commonest(Array.from(lists, (row) => values.length(columns.output[row] as number))) ?? 0;
  const output = columns.output.slice();
  for (const row of lists) {
    const list = values.decode(output[row] as number) as readonly Json[];
    const arePairs = list.length > 0 && list.every((entry) => Array.isArray(entry) && entry.length === 2);
    // A shorter list has lost an account: without it, the positions of the others mean nothing.
    const byPosition = Array.from({ length: Math.max(accounts, list.length) }, (_, i) => [
      i,
      list[i] ?? null,
    ]);
    output[row] = values.encode(Object.fromEntries(arePairs ? (list as [string, Json][]) : byPosition));
  }
  return withColumns(history, { output });
}

/** The most frequent item; the first one if several are equally frequent. */
export function commonest<T>(items: readonly T[]): T | undefined {
  const counts = new Map<T, number>();
  for (const item of items) counts.set(item, (counts.get(item) ?? 0) + 1);
  return [...counts].sort((a, b) => b[1] - a[1])[0]?.[0];
}

/** Whether reads are given a key and return `[key parts]`, as in Jepsen's sequential tests. */
export function readsWholeKeys(history: History): boolean {
  if (history.columns.keys.length > 0 || !history.columns.functions.includes("read")) return false;
  let found = false;
  for (const { f, input, output } of history.operations()) {
    if (f !== "read" || output === undefined) continue;
    if (!Array.isArray(output) || output.length !== 2 || output[0] !== input || !Array.isArray(output[1]))
      return false;
    found = true;
  }
  return found;
}

/** There, one write stores all parts of its key in order; the checker assumes that of a key without writes. */
export function withKeysOfParts(history: History): History {
  if (!readsWholeKeys(history)) return history;
  const { functions, f, values } = history.columns;
  if (!functions.every((name) => name === "read" || name === "write")) return history;
  const reads = gathered(
    history.columns,
    history.rows.filter((row) => functions[f[row] as number] === "read"),
  );
  const keys = new Map<string, number>();
  const key = reads.input.map((code) => {
    const name = String(values.decode(code));
    if (!keys.has(name)) keys.set(name, keys.size);
    return keys.get(name) as number;
  });
  const input = reads.input.map(() => values.encode(null));
  const output = reads.output.map((code, row) => (reads.type[row] === OK ? values.item(code, 1) : code));
  return new History({
    columns: { ...reads, keys: [...keys.keys()], key, input, output },
    nemesis: history.nemesis,
  });
}

/** Whether reads return lists although no list is written: the object collects what is written, and is no register. */
export function readsCollections({
  columns: { values, functions, f, type, input, output },
  rows,
}: History): boolean {
  const nothing = values.encode(null);
  let found = false;
  for (const row of rows) {
    const isRead = functions[f[row] as number] === "read";
    if (!isRead && !values.isScalar(input[row] as number)) return false;
    if (!isRead || type[row] !== OK || output[row] === nothing) continue;
    if (values.length(output[row] as number) === undefined) return false;
    found = true;
  }
  return found;
}
