/** Cycles in words: one sentence for each step, which says why the one transaction has to come before the other. */
import type { Json } from "../../core/history/op.ts";
import { kindOf, levelOf, PROCESS, REALTIME, RW, RW_PREDICATE, WR, WW_VIEW } from "./dependencies.ts";
import type { Discovery } from "./discoveries.ts";
import type { Lists } from "./lists.ts";
import type { Registers } from "./registers.ts";
import type { CycleEdge } from "./shortest.ts";
import { FAIL, NONE, type TransactionTable } from "./table.ts";
import { type VersionOrder, whyBefore } from "./versions.ts";
import { eventOf, show, showTransaction, whoRan } from "./wording.ts";

/** Why the first of two transactions, which have these names, has to come before the second. */
export type Reason = (edge: CycleEdge, from: string, to: string) => string;

export function explainCycle(
  table: TransactionTable,
  edges: readonly CycleEdge[],
  shortest: boolean,
  reason: Reason,
): Omit<Discovery, "name"> {
  const names = new Map(edges.map(({ from }, i) => [from, `T${i + 1}`]));
  const nameOf = (t: number): string => names.get(t) as string;
  const who = edges.map(
    ({ from }) => `${nameOf(from)} is by ${whoRan(table, from)}: ${showTransaction(table, from)}.`,
  );
  const steps = edges.map((edge) => {
    const [from, to] = [nameOf(edge.from), nameOf(edge.to)];
    return {
      from,
      to,
      text: `${from} < ${to}, because ${orderReason(table, edge, from, to) ?? reason(edge, from, to)}.`,
    };
  });
  const [alias, code] = commonName(edges) ?? [];
  const ending = [
    ...(alias === undefined ? [] : [`This is known as ${alias}${code === undefined ? "" : ` (${code})`}.`]),
    ...(shortest ? [] : ["There may be a shorter cycle; the search for it ran out of steps."]),
  ];
  const missedKeys = edges.flatMap(({ code, key }) =>
    kindOf(code) === RW_PREDICATE ? [table.keys[key] as Json] : [],
  );
  return {
    witness: witnessOf(table, edges),
    // The keys that range reads lack. No one transaction of a cycle is the culprit.
    ...(missedKeys.length > 0 && { facts: { missedKeys, culprit: undefined, against: undefined } }),
    explanation: [...who, ...steps.map(({ text }) => text), ...ending].join(" "),
    cycle: {
      ...(alias !== undefined && { alias }),
      transactions: edges.map(({ from }) => ({ name: nameOf(from), event: eventOf(table, from) })),
      steps: edges.map((edge, i) => ({
        ...(steps[i] as { from: string; to: string; text: string }),
        type: typeOf(edge.code),
        ...(edge.key === NONE ? {} : { key: table.keys[edge.key] as Json }),
      })),
    },
  };
}

/** What a step is called in the literature. */
function typeOf(edge: number): string {
  if (edge === PROCESS) return "process";
  if (edge === REALTIME) return "realtime";
  const kind = kindOf(edge);
  return kind === WR ? "wr" : kind >= RW ? "rw" : "ww";
}

function orderReason(
  table: TransactionTable,
  { from, to, code: edge }: CycleEdge,
  a: string,
  b: string,
): string | undefined {
  if (edge === PROCESS) return `client ${table.process[from]} ran ${a} before ${b}`;
  if (edge !== REALTIME) return undefined;
  return `${a} completed (event ${table.completed[from]}) before ${b} was invoked (event ${table.invoked[to]})`;
}

/** The event that shows what each did; and where time counts, when one ended and the other began. */
function witnessOf(table: TransactionTable, edges: readonly CycleEdge[]): number[] {
  return edges.flatMap(({ from, to, code: edge }) =>
    edge === REALTIME
      ? [eventOf(table, from), table.completed[from] as number, table.invoked[to] as number]
      : [eventOf(table, from)],
  );
}

/** The common name of small cycles, with that of Berenson et al. */
function commonName(edges: readonly CycleEdge[]): readonly [name: string, code?: string] | undefined {
  const types = edges.map((edge) => typeOf(edge.code));
  const count = (type: string): number => types.filter((other) => other === type).length;
  const sameKey = edges.every(({ key }) => key === edges[0]?.key);
  if (edges.some((edge) => kindOf(edge.code) === RW_PREDICATE)) return ["phantom", "P3"];
  if (edges.length === 2 && count("rw") === 2) return sameKey ? undefined : ["write skew", "A5B"];
  if (edges.length === 2 && count("rw") === 1 && count("wr") === 1)
    return sameKey ? undefined : ["read skew", "A5A"];
  if (edges.length === 2 && count("rw") === 1 && count("ww") === 1)
    return sameKey ? ["lost update", "P4"] : undefined;
  if (
    edges.length === 4 &&
    count("rw") === 2 &&
    count("wr") === 2 &&
    types[0] !== types[1] &&
    types[1] !== types[2]
  )
    return ["long fork"];
  return undefined;
}

/** Reasons from lists. */
export function listReason(lists: Lists): Reason {
  const { table } = lists;
  const reads = (t: number, k: number): number[] =>
    table.accesses(t, k).filter((at) => lists.length[at] !== NONE && table.writes[at] === 0);
  return ({ from, to, code: edge, key: k }, a, b) => {
    const key = show(table.keys[k] as Json);
    const kind = kindOf(edge);
    if (kind <= WW_VIEW) {
      const mine = table.written(from, k).filter((v) => lists.position[v] !== NONE);
      for (const v of table.written(to, k)) {
        const place = lists.position[v] as number;
        if (place === NONE) {
          const last = mine.reduce((x, y) =>
            (lists.position[y] as number) > (lists.position[x] as number) ? y : x,
          );
          return `${a} appended ${show(table.scalarOf(last))} to ${key}, the last that anybody read there, and ${b} appended ${show(table.scalarOf(v))}, which nobody read`;
        }
        for (let i = place - 1; i >= 0; i--) {
          const before = lists.chain[(lists.start[k] as number) + i] as number;
          const writer = table.writerTransaction[before] as number;
          if (writer === NONE || table.outcome[writer] === FAIL) continue;
          if (writer === from) {
            const how = place < (lists.readLength[k] as number) ? "next" : "later by the versions' numbers";
            return `${a} appended ${show(table.scalarOf(before))} to ${key}, and ${b} appended ${show(table.scalarOf(v))} ${how}`;
          }
          break;
        }
      }
    }
    if (kind === WR) {
      const mine = new Set(table.written(from, k));
      for (const at of reads(to, k))
        for (let i = lists.sizeBefore(to, at) - 1; i >= 0; i--)
          if (mine.has(lists.element(at, i)))
            return `${b} read ${key} as ${show(table.answer(at))}, with the ${show(table.scalarOf(lists.element(at, i)))} that ${a} appended`;
    }
    for (const at of reads(from, k)) {
      const later = table.written(to, k).filter((v) => {
        const place = lists.position[v] as number;
        return place === NONE || place >= lists.size(at);
      });
      const [first] = later;
      if (first === undefined) continue;
      if (table.predicate?.[at] === 1)
        return `${a} read a range without ${key}, to which ${b} appended ${show(table.scalarOf(first))}`;
      if (kind !== RW_PREDICATE)
        return `${a} read ${key} as ${show(table.answer(at) ?? [])}, without the ${show(table.scalarOf(first))} that ${b} appended`;
    }
    throw new Error(`no reason why ${a} came before ${b}`);
  };
}

/** Reasons from registers. */
export function registerReason(registers: Registers, order: VersionOrder): Reason {
  const { table } = registers;

  const read = (t: number, k: number): number[] =>
    table
      .accesses(t, k)
      .filter((at) => registers.external[at] === 1)
      .map((at) => registers.read[at] as number);
  return ({ from, to, code: edge, key: k }, a, b) => {
    const key = show(table.keys[k] as Json);
    const kind = kindOf(edge);
    if (kind === WR) {
      const mine = new Set(table.written(from, k));
      const seen = read(to, k).find((v) => mine.has(v)) as number;
      return `${b} read ${key} = ${show(table.scalarOf(seen))}, which ${a} wrote`;
    }
    const { offsets, targets } = order.byVersion(table.valueCount);
    const before = kind >= RW ? read(from, k) : table.written(from, k);
    const after = new Set(table.written(to, k));
    const [e] = before
      .flatMap((v) => [...targets.subarray(offsets[v], offsets[v + 1])])
      .filter((step) => after.has(order.to[step] as number))
      .filter((step) => levelOf(order.codes[step] as number) === levelOf(edge))
      // What needs the fewest guarantees is reported.
      .sort((p, q) => (order.codes[p] as number) - (order.codes[q] as number));
    if (e === undefined) throw new Error(`no reason why ${a} came before ${b}`);
    const [x, y] = [order.from[e], order.to[e]].map((v) => show(table.scalarOf(v as number)));
    const why = whyBefore(registers, order.step(e));
    if (kind === RW_PREDICATE) return `${a} read a range without ${key}, which ${b} wrote = ${y}`;
    const did =
      kind >= RW ? `${a} read ${key} ${x === "null" ? "as nothing" : `= ${x}`}` : `${a} wrote ${key} = ${x}`;
    return `${did}, ${b} wrote ${y}, and ${why}`;
  };
}
