/**
 * Replicas are equal: the hashes that members give of their stores, at one revision and with one compaction behind
 * them, are the same. A hash covers all versions up to the revision that are not compacted (etcd's HashKV), so it
 * tells forked replicas apart even where their newest values agree. A member answers for itself alone, so no order
 * of the answers is assumed. Linear in the answers.
 */
import type { Checker } from "../../core/checker.ts";
import type { History, OperationOf } from "../../core/history/history.ts";
import { Findings, who } from "../findings.ts";

export type ReplicaSignature = {
  put: { in: { readonly key: string; readonly value: string }; out: { readonly revision: number } };
  delete: { in: { readonly key: string }; out: { readonly revision: number } };
  /** Puts, and reads the key as it was at revision `at`; all of it fails if that revision cannot be read. */
  txn: {
    in: { readonly key: string; readonly value: string; readonly at: number };
    out: { readonly revision: number };
  };
  compact: { in: { readonly revision: number }; out: null };
  /** The newest revision, read linearizably. */
  head: { in: null; out: { readonly revision: number } };
  /** Of the member asked. `compactRevision` is where its store was compacted last. */
  hash: {
    in: { readonly revision: number };
    out: { readonly hash: number; readonly compactRevision: number };
  };
};

type Hash = OperationOf<ReplicaSignature, "hash"> & { readonly type: "ok" };

export const replicaChecker: Checker<ReplicaSignature> = {
  name: "replica",
  check(history: History<ReplicaSignature>) {
    const findings = new Findings();
    const first = new Map<string, Hash>();
    const compared = new Set<string>();
    const hashes = history.byFunction("hash").filter((hash) => hash.type === "ok");
    for (const hash of hashes) {
      const state = stateOf(hash);
      const other = first.get(state);
      if (other === undefined) {
        first.set(state, hash);
        continue;
      }
      if (other.node !== hash.node) compared.add(state);
      if (other.output.hash !== hash.output.hash) reportConflict(other, hash, findings);
    }
    const checked = hashes.filter((hash) => compared.has(stateOf(hash)));
    const verdict = findings.verdict("replica", checked.length, "hashes", {
      evidence: { hashes: hashes.length, comparedStates: compared.size },
    });
    if (verdict.validity === "unknown" && hashes.length > 0)
      return { ...verdict, reason: "no two nodes returned the hash of the same state" };
    const others = new Set(history.byFunction("hash").map(({ node }) => node));
    for (const { node } of checked) others.delete(node);
    if (verdict.validity !== "valid" || others.size === 0) return verdict;
    const notCompared = [...others].sort().map((node) => ({
      what: `the replica of ${node}`,
      why: "it returned no hash of the same revision and compaction as another node",
    }));
    return { ...verdict, notCompared };
  },
};

function stateOf({ input, output }: Hash): string {
  return `${input.revision} ${output.compactRevision}`;
}

function reportConflict(one: Hash, other: Hash, findings: Findings): void {
  const same = one.node === other.node;
  findings.add(
    same ? "hash changed" : "replicas differ",
    "replicas are equal at equal revision",
    [one.completeIndex, other.completeIndex],
    () =>
      `At revision ${one.input.revision}, compacted at ${one.output.compactRevision}, the store ${
        same
          ? `${one.node === undefined ? "" : `of ${one.node} `}had hash ${one.output.hash} for ${who(one)} and later ${other.output.hash} for ${who(other)}: its past changed`
          : `has hash ${one.output.hash} on ${one.node ?? "one node"} and ${other.output.hash} on ${other.node ?? "another"}: they no longer hold the same data`
      }.`,
    { revision: one.input.revision, nodes: [...new Set([one.node ?? "", other.node ?? ""])] },
  );
}
