/** The selections of operations that several oracles need. */
import type { History, Operation } from "../../../../../core/history/history.ts";
import type { Json } from "../../../../../core/history/op.ts";
import { SECOND } from "../../../../../core/runtime/runtime.ts";
import { same } from "../parts.ts";

/** How long a store must remember the id of a request. */
const REMEMBERED = 20 * SECOND;

/**
 * One operation for each request. It lasts from the first attempt that did not fail to the first acknowledgement. Once
 * the store may have forgotten the id, each other attempt of unknown outcome may take effect too.
 */
export function requestsOf({ client }: History): Operation[] {
  const requests: Operation[][] = [];
  for (const each of client) {
    const { f, value, skip = 0 } = Object(each.input) as { f?: string; value?: Json; skip?: number };
    const alike = requests.filter(([first]) =>
      same([first?.f, first?.key, first?.input], [f, each.key, value]),
    );
    if (each.f === "repeat") alike.at(-1 - skip)?.push(each);
    else requests.push([each]);
  }
  return requests.flatMap((attempts) => {
    const { f, input, invokeTime } = attempts[0] as Operation;
    const start = attempts.find(({ type }) => type !== "fail") ?? (attempts[0] as Operation);
    const [end = start] = attempts.filter(isOk).sort((a, b) => a.completeIndex - b.completeIndex);
    const late = client.find((each) => each.completeTime > invokeTime + REMEMBERED)?.invokeIndex ?? Infinity;
    const again = attempts.filter((each) => each.type === "info" && each !== end && late < Infinity);
    return [
      { ...end, f, input, invokeIndex: start.invokeIndex },
      ...again.map((each) => ({ ...each, f, input, invokeIndex: late })),
    ];
  });
}

export function isOk({ type }: Operation): boolean {
  return type === "ok";
}

/** Whether a write may have taken effect before the read ended. */
export function mayPrecede(write: Operation, read: Operation): boolean {
  return write.type !== "fail" && write.invokeIndex < read.completeIndex;
}

/** For each node and key, the last successful read with the function `f` that began after the faults were healed. */
export function lastReads({ client, nemesis }: History, f = "read"): Operation[] {
  const healed = nemesis.findLast((event) => event.f === "heal-all")?.index ?? Infinity;
  const reads = client.filter((each) => each.f === f && isOk(each) && each.invokeIndex > healed);
  return reads.filter(
    (read) => read === reads.findLast(({ node, key }) => node === read.node && key === read.key),
  );
}

/** Whether the nodes end with the same value of each key. */
export function converges(
  history: History,
  contentOf: (read: Operation) => unknown = ({ output }) => output,
): boolean {
  const reads = lastReads(history);
  return reads.every((a) => reads.every((b) => a.key !== b.key || same(contentOf(a), contentOf(b))));
}

export function sorted(numbers: Iterable<number>): number[] {
  return [...numbers].sort((a, b) => a - b);
}

export function isDistinct(values: readonly unknown[]): boolean {
  return new Set(values).size === values.length;
}
