/** The oracles of the workloads that promise less than linearizability. */
import type { SequentialSignature } from "../../../../../../checkers/ordering/sequential.ts";
import type { VersionedSignature } from "../../../../../../checkers/ordering/session.ts";
import type { Operation } from "../../../../../../core/history/history.ts";
import type { Oracle, Subject } from "../../subject.ts";
import { lastReads } from "../operations.ts";
import { typed } from "../tasks.ts";

const PARTS = 3;

/** A part is written only once the part before it was acknowledged, and a read lists the last part first. */
const sequential: Oracle = {
  isLegal: typed<SequentialSignature>((history) => {
    const scans = history.client.filter(({ f, type }) => (f as string) === "scan" && type === "ok");
    const areKept = history
      .byFunction("write")
      .every(({ type, key, input }) =>
        scans.every(
          ({ output }) => type !== "ok" || Object(output)[`sequential/${key}/${input}`] === String(input),
        ),
      );
    return (
      history
        .byFunction("read")
        .every(({ output = [] }) =>
          output.every((found, i) => found === null || !output.includes(null, i)),
        ) && areKept
    );
  }),
  mustPass: () => false,
  isPossible: typed<SequentialSignature>((history) =>
    history.client.every(
      ({ f, input, output }) =>
        output === undefined || (f === "read" ? output.length === PARTS : f !== "write" || output === input),
    ),
  ),
};

/** An operation follows the earlier operations of its process, the write whose value it reads, and all that these follow. */
const causal: Oracle = {
  isLegal: typed<VersionedSignature>((history) => {
    type Any = Operation<VersionedSignature>;
    const all = history.client.filter(({ type }) => type !== "fail");
    const valueIn = (each: Any): number | null | undefined =>
      each.f === "write" ? each.input : each.output?.value;
    const isCause = (a: Any, b: Any): boolean =>
      a.process === b.process && a.invokeIndex < b.invokeIndex
        ? true
        : a.f === "write" && b.f === "read" && a.key === b.key && a.input === valueIn(b);
    const pastOf = (last: Any): Any[] => {
      const past = new Set([last]);
      for (const later of past) for (const each of all) if (isCause(each, later)) past.add(each);
      return [...past].slice(1);
    };
    const done = all.filter((each) => each.type === "ok");
    const keepsOrder = (later: (typeof done)[number]): boolean =>
      pastOf(later).every(({ key, process, output }) => {
        if (output === undefined) return true;
        if (later.f === "read") return key !== later.key || output.revision <= later.output.revision;
        return process !== later.process || output.revision < later.output.revision;
      });
    const isOneVersion = (a: (typeof done)[number], b: (typeof done)[number]): boolean =>
      a.key !== b.key || (a.output.revision === b.output.revision) === (valueIn(a) === valueIn(b));
    const wasWritten = (read: Any): boolean =>
      valueIn(read) === null ||
      all.some(
        (each) =>
          each.f === "write" &&
          each.key === read.key &&
          each.input === valueIn(read) &&
          each.invokeIndex < read.completeIndex,
      );
    return (
      done.every((a) => keepsOrder(a) && wasWritten(a) && done.every((b) => isOneVersion(a, b))) &&
      keepsLastWrites(history as never)
    );
  }),
  mustPass: () => false,
  // The client records null and 0 for a key that does not exist.
  isPossible: (history) =>
    history
      .byFunction("read")
      .every(({ output }) => (Object(output).value === null) === (Object(output).revision === 0)),
};

/** The last read of a key does not return a value that an acknowledged write had replaced. */
export function keepsLastWrites(history: Parameters<typeof lastReads>[0]): boolean {
  const reads = lastReads(history);
  return reads.every((read) => {
    const writes = history.byFunction("write").filter(({ key }) => key === read.key);
    const source = writes.find(({ input }) => input === Object(read.output).value);
    const replaced = source?.type === "info" ? Infinity : (source?.completeIndex ?? -1);
    return (
      read !== reads.findLast(({ key }) => key === read.key) ||
      !writes.some(({ type, invokeIndex }) => type === "ok" && invokeIndex > replaced)
    );
  });
}

export const orderings: readonly Subject[] = [
  {
    workload: "sequential",
    client: "etcd",
    options: { parts: PARTS },
    plan: { duration: 1.5 },
    oracle: sequential,
  },
  { workload: "causal", client: "etcd", options: { keys: 2 }, oracle: causal },
];
