/**
 * Checks the reads of registers that may be stale. Every value is written at most once, so a read names its write.
 * Only null has several sources: the empty register of the beginning, and every delete.
 */
import type { Checker } from "../../core/checker.ts";
import type { History, Operation } from "../../core/history/history.ts";
import type { Json, Signature } from "../../core/history/op.ts";
import { ByValue } from "../by-value.ts";
import { Findings, who } from "../findings.ts";

const WRITTEN = "reads return written values";
const SEQUENTIAL = "sequential consistency";

/** A value that a process has read or written. */
interface Seen {
  readonly by: Operation;
  readonly value: Json;
  /** The writes that it may come from. Undefined stands for the empty register of the beginning. */
  readonly sources: readonly (Operation | undefined)[];
}

/**
 * A read must return a value that a write may have stored by then. With "sequential", it must also be no older than
 * what its process has read or written in that key.
 */
export function staleReads<S extends Signature>(consistency: "sequential" | "eventual"): Checker<S> {
  const name = `${consistency}-reads`;
  return {
    name,
    check(history) {
      const { client } = history as unknown as History;
      const findings = new Findings();
      const writes = new ByValue<Operation[]>();
      for (const each of client)
        if (each.f !== "read") writes.getOrInsert(each.key ?? "", writtenBy(each), () => []).push(each);
      /** By key and process. */
      const sessions = new ByValue<Seen[]>();
      /** By process, key and value: a compare-and-set that has shown the process that the value was replaced. */
      const refusals = new Map<string, Operation>();
      let reads = 0;
      for (const by of client) {
        if (consistency === "sequential") checkRefusals(by, writes, refusals, findings);
        if (by.type !== "ok" || !mayHaveWorked(by)) continue;
        const isRead = by.f === "read";
        const value = isRead ? by.output : writtenBy(by);
        const writers = writes.get(by.key ?? "", value) ?? [];
        if (isRead) reads++;
        if (isRead && value !== null && !isExplained(by, writers, findings)) continue;
        // A script may write a value twice, which then has no place in the order.
        if (consistency === "eventual" || (value !== null && writers.length > 1)) continue;
        const possible = writers.filter((each) => mayHaveWorked(each) && each.invokeIndex < by.completeIndex);
        const seen = {
          by,
          value,
          sources: isRead ? [...(value === null ? [undefined] : []), ...possible] : [by],
        };
        const session = sessions.getOrInsert(by.key ?? "", by.process, () => []);
        if (isRead) checkOrder(seen, session, findings);
        if (session.at(-1)?.value !== value || !isRead) session.push(seen);
      }
      const why = `consistency is ${consistency}`;
      const acrossKeys = consistency === "sequential" ? [{ what: "their order across keys", why }] : [];
      return {
        ...findings.verdict(name, reads, "reads"),
        notCompared: [{ what: "stale reads", why }, ...acrossKeys],
      };
    },
  };
}

function writtenBy({ f, input }: Operation): Json {
  return f === "cas" && Array.isArray(input) ? (input[1] ?? null) : input;
}

function mayHaveWorked({ f, type, output }: Operation): boolean {
  return type !== "fail" && !(f === "cas" && output === false);
}

function isExplained(read: Operation, writers: readonly Operation[], findings: Findings): boolean {
  const earlier = writers.filter(({ invokeIndex }) => invokeIndex < read.completeIndex);
  if (earlier.some(mayHaveWorked)) return true;
  const [write] = [...earlier, ...writers];
  const [name, why] =
    write === undefined
      ? ["value never written", "which nobody wrote"]
      : earlier.length > 0
        ? ["aborted read", `whose write by ${who(write)} had failed`]
        : ["read from the future", `before ${who(write)} began to write it`];
  findings.add(
    name,
    WRITTEN,
    [...(write ? [write.invokeIndex, write.completeIndex] : []), read.invokeIndex, read.completeIndex],
    () => `${who(read)} read ${JSON.stringify(read.output)} from ${read.key}, ${why}.`,
    { key: read.key, value: read.output },
  );
  return false;
}

/** Writes are linearizable. So if a compare-and-set is refused after the only write of its value, that value is gone. */
function checkRefusals(
  by: Operation,
  writes: ByValue<Operation[]>,
  refusals: Map<string, Operation>,
  findings: Findings,
): void {
  const { f, key, process, input, output } = by;
  if (f === "cas" && output === false && Array.isArray(input) && input[0] !== null) {
    const [write, ...others] = writes.get(key ?? "", input[0] ?? null) ?? [];
    if (write?.type === "ok" && write.completeIndex < by.invokeIndex && others.length === 0)
      refusals.set(`${process} ${key} ${input[0]}`, by);
  }
  const cas = f === "read" && refusals.size > 0 ? refusals.get(`${process} ${key} ${output}`) : undefined;
  if (cas === undefined) return;
  findings.add(
    "stale read",
    SEQUENTIAL,
    [cas.invokeIndex, cas.completeIndex, by.invokeIndex, by.completeIndex],
    () =>
      `A compare-and-set had shown ${who(by)} that ${key} was no longer ${output}, and it then read ${output}.`,
    { key, value: output },
  );
}

/**
 * A value that has one source is older than any that the process saw after it. A value is also older than another if all
 * of its sources had ended before any source of the other began.
 */
function checkOrder({ by: read, value, sources }: Seen, session: readonly Seen[], findings: Findings): void {
  const before = value === null ? -1 : session.findIndex((each) => each.value === value);
  const precedes = (own: Operation | undefined, other: Operation | undefined): boolean =>
    other !== undefined &&
    (own === undefined || (own.type === "ok" && own.completeIndex < other.invokeIndex));
  const newer = session.findLast(
    (each, i) =>
      each.value !== value &&
      each.sources.some((source) => source !== undefined) &&
      ((before >= 0 && i > before) ||
        sources.every((own) => each.sources.every((other) => precedes(own, other)))),
  );
  if (newer === undefined) return;
  const verb = newer.by.f === "read" ? "read" : "written";
  const did = newer.by.f === "delete" ? `deleted ${read.key}` : `${verb} ${newer.value} in ${read.key}`;
  findings.add(
    "stale read",
    SEQUENTIAL,
    [newer.by.invokeIndex, newer.by.completeIndex, read.invokeIndex, read.completeIndex],
    () => `${who(read)} had ${did}, and then read the older ${value}.`,
    { key: read.key, value, newerValue: newer.value },
  );
}
