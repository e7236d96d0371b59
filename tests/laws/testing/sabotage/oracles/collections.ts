/** The oracles of sets, counters, identifiers and echoes. */
import { inRealTime, someOrder } from "../../../../../checkers/testdata/brute-force.ts";
import type { History, Operation } from "../../../../../core/history/history.ts";
import { distantStore, storeWithIds } from "../distant-store.ts";
import { same } from "../parts.ts";
import type { Oracle, Subject } from "../subject.ts";
import { converges, isDistinct, isOk, lastReads, mayPrecede, requestsOf, sorted } from "./operations.ts";

type Level = "linearizable" | "regular" | "eventual";
const LEVELS: readonly Level[] = ["linearizable", "regular", "eventual"];

/** Whether each read, taken alone, fits the writes. `fits` also learns whether the read has to be up to date. */
function eachRead(
  history: History,
  level: Level,
  fits: (read: Operation, writes: Operation[], isFresh: boolean) => boolean,
): boolean {
  const writes = requestsOf(history).filter(({ f }) => f !== "read");
  const last = lastReads(history);
  return history
    .byFunction("read")
    .filter(isOk)
    .every((read) => fits(read, writes, level !== "eventual" || last.includes(read)));
}

const listOf = ({ output }: Operation): readonly number[] => output as readonly number[];
const elementsOf = (read: Operation): number[] => sorted(new Set(listOf(read)));

function setStep(elements: number[], operation: Operation): number[] | undefined {
  if (operation.f === "read") return same(elementsOf(operation), elements) ? elements : undefined;
  const others = elements.filter((each) => each !== operation.input);
  return operation.f === "delete" ? others : sorted([...others, Number(operation.input)]);
}

/** A read that is no snapshot reads each element at a moment of its own. */
function hasEachElement(read: Operation, writes: readonly Operation[], isFresh: boolean): boolean {
  return [...listOf(read), ...writes.map(({ input }) => Number(input))].every((element) => {
    const client = [
      ...writes.filter(({ input }) => input === element),
      { ...read, output: elementsOf(read).filter((each) => each === element) } as Operation,
    ];
    return someOrder({ client }, [], setStep, (a, b) => inRealTime(a, b) && (isFresh || b.f !== "read"));
  });
}

function set(level: Level, copies: "allowed" | "forbidden"): { isLegal(history: History): boolean } {
  return {
    isLegal: (history) =>
      (copies === "allowed" || eachRead(history, level, (read) => isDistinct(listOf(read)))) &&
      (level !== "eventual" || converges(history, elementsOf)) &&
      (level === "linearizable"
        ? someOrder({ client: requestsOf(history) }, [], setStep)
        : eachRead(history, level, hasEachElement)),
  };
}

/** A serializable read of etcd may lag, but shows an add only together with the adds that came before it. */
const oldSnapshots: Oracle = {
  isLegal: (history) =>
    set("eventual", "forbidden").isLegal(history) &&
    history
      .byFunction("read")
      .filter(isOk)
      .every((read) => {
        const adds = history.byFunction("add");
        const shown = adds.filter(({ input }) => listOf(read).includes(Number(input)));
        return adds.every((add) => shown.includes(add) || !shown.some((later) => inRealTime(add, later)));
      }),
};

/** A read has the adds that were acknowledged before it began, and any of the other adds that it may have seen. */
function isSum(read: Operation, adds: readonly Operation[], isFresh: boolean): boolean {
  let sums = [0];
  for (const add of adds.filter((each) => mayPrecede(each, read))) {
    const more = sums.map((sum) => sum + Number(add.input));
    sums = inRealTime(add, read) ? more : [...new Set([...sums, ...more])];
  }
  return !isFresh || sums.includes(Number(read.output));
}

function counterStep(sum: number, { f, input, output }: Operation): number | undefined {
  return f === "add" ? sum + Number(input) : output === sum ? sum : undefined;
}

function counter(level: Level): Oracle {
  const grows = (history: History): boolean => {
    const reads = history.byFunction("read").filter(isOk);
    return reads.every((a) => reads.every((b) => !inRealTime(a, b) || Number(a.output) <= Number(b.output)));
  };
  const lagsAtMost = (read: Operation, adds: readonly Operation[]): boolean =>
    isSum({ ...read, invokeIndex: -1 }, adds, true);
  return {
    isLegal: (history) =>
      eachRead(history, level, isSum) &&
      (level !== "linearizable" || grows(history)) &&
      (level !== "eventual" || converges(history)),
    mustPass: (history) =>
      level === "linearizable"
        ? someOrder({ client: requestsOf(history) }, 0, counterStep)
        : eachRead(history, level, lagsAtMost),
  };
}

const uniqueIds: Oracle = {
  isLegal: ({ client }) => isDistinct(client.filter(isOk).map(({ output }) => output)),
};
const echo: Oracle = {
  isLegal: ({ client }) => client.every(({ input, output }) => same(output, { echo: input })),
};

const maelstrom = { client: "maelstrom", registry: distantStore };

export const collections: readonly Subject[] = [
  ...LEVELS.flatMap((consistency) =>
    [distantStore, storeWithIds].flatMap((registry, withIds) => [
      {
        workload: "set",
        client: "set",
        options: { consistency, reads: 0.5, ...(withIds && { deletes: 0.3 }) },
        registry,
        oracle: set(consistency, consistency === "regular" ? "allowed" : "forbidden"),
      },
      {
        workload: "counter",
        client: "counter",
        options: { consistency, ...(withIds && { repeats: 0.5 }) },
        registry,
        oracle: counter(consistency),
      },
    ]),
  ),
  { workload: "set", client: "etcd", options: { reads: 0.5 }, oracle: set("linearizable", "forbidden") },
  { workload: "set", client: "etcd", options: { reads: 0.5, serializable: true }, oracle: oldSnapshots },
  { workload: "counter", client: "etcd", oracle: counter("linearizable") },
  { workload: "unique-ids", client: "etcd", oracle: uniqueIds },
  { workload: "unique-ids", client: "unique-ids", registry: distantStore, oracle: uniqueIds },
  { ...maelstrom, workload: "unique-ids", oracle: uniqueIds },
  { ...maelstrom, workload: "echo", plan: { faults: [] }, oracle: echo },
  { ...maelstrom, workload: "broadcast", oracle: set("eventual", "allowed") },
  { ...maelstrom, workload: "g-set", oracle: set("eventual", "forbidden") },
  { ...maelstrom, workload: "g-counter", oracle: counter("eventual") },
  { ...maelstrom, workload: "pn-counter", oracle: counter("eventual") },
];
