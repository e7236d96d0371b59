/** The oracles of sets, counters, identifiers and echoes. */
import { inRealTime, someOrder } from "../../../../../checkers/testdata/brute-force.ts";
import type { History, Operation } from "../../../../../core/history/history.ts";
import { sumOf } from "../../../../../core/statistics/sum.ts";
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

/** A read shows an add only together with the adds that came before it, unless those may have been deleted. */
function hasEarlierAdds(history: History): boolean {
  const deleted = history.byFunction("delete").map(({ input }) => input);
  const adds = requestsOf(history).filter(({ f }) => f === "add");
  return history
    .byFunction("read")
    .filter(isOk)
    .every((read) => {
      const shown = adds.filter(({ input }) => listOf(read).includes(Number(input)));
      const missing = adds.filter((add) => !shown.includes(add) && !deleted.includes(add.input));
      return missing.every((add) => !shown.some((later) => inRealTime(add, later)));
    });
}

/** With `eventual`, a delete must win over an add only if the same node acknowledged both. */
function withCertainDeletes(writes: readonly Operation[]): Operation[] {
  const isElsewhere = ({ f, input, node }: Operation): boolean =>
    f === "delete" && writes.some((add) => add.f === "add" && add.input === input && add.node !== node);
  return writes.map((each) =>
    isOk(each) && isElsewhere(each) ? ({ ...each, type: "info" } as Operation) : each,
  );
}

function set(level: Level, copies: "allowed" | "forbidden"): Oracle {
  const isDistinctIn = (history: History): boolean =>
    copies === "allowed" || eachRead(history, level, (read) => isDistinct(listOf(read)));
  const holds = (history: History, counted: (writes: Operation[]) => Operation[]): boolean =>
    isDistinctIn(history) &&
    (level !== "eventual" || converges(history, elementsOf)) &&
    (level === "linearizable"
      ? someOrder({ client: requestsOf(history) }, [], setStep)
      : eachRead(history, level, (read, writes, isFresh) => hasEachElement(read, counted(writes), isFresh)));
  return {
    isLegal: (history) =>
      holds(history, (writes) => (level === "eventual" ? withCertainDeletes(writes) : writes)),
    mustPass: (history) => holds(history, (writes) => writes),
  };
}

/** A serializable read of etcd may lag, but is a snapshot. */
const oldSnapshots: Oracle = {
  isLegal: (history, plan) => set("eventual", "forbidden").isLegal(history, plan) && hasEarlierAdds(history),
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

/** Between two reads, the counter moves no further than the adds that may have taken effect between them allow. */
function movesByAdds(history: History): boolean {
  const adds = requestsOf(history).filter(({ f }) => f === "add");
  const reads = history.byFunction("read").filter(isOk);
  const fits = (a: Operation, b: Operation): boolean => {
    const amounts = adds
      .filter((add) => mayPrecede(add, b) && !inRealTime(add, a))
      .map(({ input }) => Number(input));
    const change = Number(b.output) - Number(a.output);
    return Math.abs(change) <= sumOf(amounts.filter((each) => each * change > 0).map(Math.abs));
  };
  return reads.every((a) => reads.every((b) => !inRealTime(a, b) || fits(a, b)));
}

/** Maelstrom's counters promise nothing about the reads before the last reads. */
function counter(level: Level, earlierReads: "sums" | "anything" = "sums"): Oracle {
  const lagsAtMost = (read: Operation, adds: readonly Operation[]): boolean =>
    isSum({ ...read, invokeIndex: -1 }, adds, true);
  return {
    isLegal: (history) =>
      eachRead(history, level, isSum) &&
      (earlierReads === "anything" || eachRead(history, level, lagsAtMost)) &&
      (level !== "linearizable" || movesByAdds(history)) &&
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
  ...(["linearizable", "eventual"] as const).map((consistency) => ({
    workload: "counter",
    client: "counter",
    options: { consistency, negative: 0.3, reads: 0.6 },
    registry: distantStore,
    oracle: counter(consistency),
  })),
  { workload: "set", client: "etcd", options: { reads: 0.5 }, oracle: set("linearizable", "forbidden") },
  { workload: "set", client: "etcd", options: { reads: 0.5, serializable: true }, oracle: oldSnapshots },
  { workload: "counter", client: "etcd", oracle: counter("linearizable") },
  { workload: "unique-ids", client: "etcd", oracle: uniqueIds },
  { workload: "unique-ids", client: "unique-ids", registry: distantStore, oracle: uniqueIds },
  { ...maelstrom, workload: "unique-ids", oracle: uniqueIds },
  { ...maelstrom, workload: "echo", plan: { faults: [] }, oracle: echo },
  { ...maelstrom, workload: "broadcast", oracle: set("eventual", "allowed") },
  { ...maelstrom, workload: "g-set", oracle: set("eventual", "forbidden") },
  { ...maelstrom, workload: "g-counter", oracle: counter("eventual", "anything") },
  { ...maelstrom, workload: "pn-counter", oracle: counter("eventual", "anything") },
];
