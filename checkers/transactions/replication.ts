/**
 * What weak consistency models leave open, and settled reads of every key on every node show: whether writes reach other
 * nodes at all, and write cycles among registers. The value that a register keeps is its
 * last version, so every other write of it came before: without that, blind writes have no known order.
 */
import type { Checker } from "../../core/checker.ts";
import type { History, Operation } from "../../core/history/history.ts";
import type { Json, Nanos } from "../../core/history/op.ts";
import { settledAt } from "../collections/settled.ts";
import { Findings, who } from "../findings.ts";
import type { TransactionSignature } from "./transaction.ts";

type Txn = Operation<TransactionSignature>;

interface Read {
  readonly txn: Txn;
  readonly value: Json;
}

interface Key {
  /** By the value written or appended. */
  readonly writers: Map<Json, Txn>;
  /** The last settled one of each node. */
  readonly reads: Map<string | undefined, Read>;
}

export function replicationChecker(settle: Nanos): Checker<TransactionSignature> {
  return {
    name: "replication",
    check(history) {
      const writes = history.client.filter(({ input }) => input.some(([f]) => f !== "r"));
      const from = settledAt(history as unknown as History, writes, settle);
      const keys = new Map<Json, Key>();
      for (const txn of writes)
        for (const [f, name, value] of txn.input) {
          if (f === "r" || f === "range") continue;
          const key = keys.get(name) ?? { writers: new Map(), reads: new Map() };
          keys.set(name, key);
          key.writers.set(value, txn);
        }
      let crossed = false;
      for (const txn of history.client)
        for (const [f, name, value] of txn.type === "ok" ? txn.output : []) {
          const key = keys.get(name);
          if (f !== "r" || key === undefined) continue;
          crossed ||= [value].flat().some((each) => (key.writers.get(each) ?? txn).node !== txn.node);
          if (txn.invokeTime >= from) key.reads.set(txn.askedNode, { txn, value });
        }
      const findings = new Findings();
      const read = [...keys].filter(([, { reads }]) => reads.size > 0);
      if (!crossed) findIsolation(read, findings);
      findWriteCycles(read, findings);
      const nodes = new Set(history.client.map(({ askedNode }) => askedNode)).size;
      const unread = [...keys.values()].filter(({ reads }) => reads.size < nodes).length;
      return findings.verdict("replication", read.length, "keys", {
        doubt: unread === 0 ? undefined : `${unread} of ${keys.size} keys lack a final read on some node`,
      });
    },
  };
}

const show = (value: Json): string => JSON.stringify(value);

/** Given that no node ever showed another's write: a node that lacks one in the end. */
function findIsolation(keys: readonly (readonly [Json, Key])[], findings: Findings): void {
  for (const [name, { writers, reads }] of keys)
    for (const [written, writer] of writers) {
      const other = [...reads.values()].find(({ txn }) => txn.node !== writer.node);
      if (writer.type !== "ok" || other === undefined) continue;
      findings.add(
        "no replication",
        "replication: writes reach other nodes",
        [writer.completeIndex, other.txn.completeIndex],
        () =>
          `No read ever returned a write made on another node: ${who(writer)} wrote ${show(written)} to key ${show(name)}, and the final read by ${who(other.txn)} returned ${show(other.value)}.`,
        { key: name, value: written },
      );
      return;
    }
}

/** Two transactions that both wrote two keys, each of which kept the value of another one of them on one node. */
function findWriteCycles(keys: readonly (readonly [Json, Key])[], findings: Findings): void {
  const overwritten = new Map<string, { readonly name: Json; readonly read: Read }>();
  for (const [name, { writers, reads }] of keys)
    for (const [node, read] of reads) {
      const last = writers.get(read.value);
      if (last?.type !== "ok") continue;
      for (const earlier of new Set(writers.values())) {
        if (earlier === last || earlier.type !== "ok") continue;
        overwritten.set(`${node} ${earlier.invokeIndex} ${last.invokeIndex}`, { name, read });
        const back = overwritten.get(`${node} ${last.invokeIndex} ${earlier.invokeIndex}`);
        if (back === undefined) continue;
        findings.add(
          "G0",
          "read-uncommitted",
          [earlier, last, back.read.txn, read.txn].map(({ completeIndex }) => completeIndex),
          () =>
            `${who(earlier)} ran ${show(earlier.input)} and ${who(last)} ran ${show(last.input)}. On ${node}, key ${show(back.name)} kept the write of the first and key ${show(name)} that of the second: each overwrote the other.`,
          { keys: [back.name, name], against: earlier.completeIndex, culprit: last.completeIndex },
        );
      }
    }
}
