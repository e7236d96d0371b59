/**
 * Whether transactions on lists see each other as a whole. A read shows every append that it includes, so no order of
 * versions has to be inferred: a transaction that saw one append of another must find its other appends too.
 */
import type { Verdict } from "../../core/checker.ts";
import type { History } from "../../core/history/history.ts";
import type { Json } from "../../core/history/op.ts";
import { Findings } from "../findings.ts";
import type { Visibility } from "./bounded-models.ts";
import { digraph, sorted } from "./digraph.ts";
import { Lists } from "./lists.ts";
import { FAIL, NONE, OK } from "./table.ts";
import type { TransactionSignature } from "./transaction.ts";
import { ANOMALY_OF_LEVEL } from "./weak-isolation.ts";
import { capitalised, eventOf, show, theTransaction } from "./wording.ts";

/** The causal order takes a bit for each pair of transactions: 128 MiB for so many. */
const MOST_CAUSAL = 1 << 15;

/** Of a history that is read committed. Throws MalformedTransaction. */
export function listVisibility(
  history: History<TransactionSignature>,
  { level, sessions }: Visibility,
): Verdict {
  const lists = new Lists(history);
  const { table } = lists;
  const findings = new Findings();
  const appends = table.keys.map((): number[] => []);
  for (let at = 0; at < table.key.length; at++)
    if (table.writes[at] === 1) appends[table.key[at] as number]?.push(table.value[at] as number);
  const isFeasible = table.size <= MOST_CAUSAL;
  const follows = level === "causal" && isFeasible ? causalOrder(lists, sessions) : undefined;
  for (let t = 0; t < table.size; t++) {
    const seen = seenBy(lists, t);
    for (const at of readsOf(lists, t)) {
      const k = table.key[at] as number;
      for (const v of appends[k] as number[]) {
        const writer = table.writerTransaction[v] as number;
        const position = lists.position[v] as number;
        if (writer === t || (position !== NONE && position < lists.size(at))) continue;
        const where = seen.get(writer);
        const isDirect = where !== undefined && (where < at || level !== "read-committed");
        if (!isDirect && follows?.(t, writer) !== true) continue;
        const broken = !isDirect ? "causal" : where < at ? "read-committed" : "read-atomic";
        const why = isDirect
          ? `saw an append to ${show(table.keys[table.key[where] as number] as Json)} by`
          : "causally follows";
        findings.add(
          ANOMALY_OF_LEVEL[broken],
          broken,
          [eventOf(table, writer), eventOf(table, t)],
          () =>
            `${capitalised(theTransaction(table, t))} ${why} ${theTransaction(table, writer)} but read ${show(table.keys[k] as Json)} as ${show(table.answer(at) ?? [])}, without the latter's append of ${show(table.scalarOf(v))}.`,
          { key: table.keys[k], keys: [table.keys[k] as Json], element: table.scalarOf(v) },
        );
      }
    }
  }
  return findings.verdict("list-append", table.size, "transactions", {
    doubt:
      level === "causal" && !isFeasible
        ? "there are too many transactions to decide causal consistency"
        : undefined,
  });
}

/** The accesses of a transaction whose results are known, and show who appended what. */
function* readsOf({ table }: Lists, t: number): Generator<number> {
  if (table.outcome[t] !== OK) return;
  for (let at = table.first[t] as number; at < (table.first[t + 1] as number); at++)
    if (table.writes[at] === 0 && table.ambiguous[table.key[at] as number] === 0) yield at;
}

/** The other transactions whose appends it read, each with the first access that showed one. */
function seenBy(lists: Lists, t: number): Map<number, number> {
  const seen = new Map<number, number>();
  for (const at of readsOf(lists, t))
    for (let i = 0; i < lists.size(at); i++) {
      const writer = lists.table.writerTransaction[lists.element(at, i)] as number;
      if (writer !== t && writer !== NONE && !seen.has(writer)) seen.set(writer, at);
    }
  return seen;
}

/** The transitive closure of reads, and of the order of each process if `sessions`. */
function causalOrder(lists: Lists, sessions: boolean): (later: number, earlier: number) => boolean {
  const { size, outcome, process } = lists.table;
  const [from, to]: [number[], number[]] = [[], []];
  const last = new Map<number, number>();
  for (let t = 0; t < size; t++) {
    if (outcome[t] === FAIL) continue;
    const previous = sessions ? last.get(process[t] as number) : undefined;
    last.set(process[t] as number, t);
    for (const cause of [...seenBy(lists, t).keys(), ...(previous === undefined ? [] : [previous])]) {
      from.push(cause);
      to.push(t);
    }
  }
  const graph = digraph(size, from.length, Int32Array.from(from), Int32Array.from(to));
  const width = Math.ceil(size / 32);
  const past = new Int32Array(size * width);
  const include = (at: number, bits: number): void => {
    past[at] = (past[at] as number) | bits;
  };
  for (const t of sorted(graph))
    for (const next of graph.targets.subarray(graph.offsets[t], graph.offsets[t + 1])) {
      for (let i = 0; i < width; i++) include(next * width + i, past[t * width + i] as number);
      include(next * width + (t >> 5), 1 << t);
    }
  return (later, earlier) => ((past[later * width + (earlier >> 5)] as number) & (1 << earlier)) !== 0;
}
