/**
 * Ordered sequential consistency, which is what ZooKeeper documents: writes are linearizable, and a read may be stale,
 * but not older than anything that its client has seen, of any znode. Zxids name the one order, so nothing is searched.
 */
import { Findings, who } from "../../../checkers/findings.ts";
import type { Checker } from "../../../core/checker.ts";
import type { History, Operation } from "../../../core/history/history.ts";
import type { Process } from "../../../core/history/op.ts";

export type SequentialSignature = {
  /** A value that is written once. */
  write: { in: number; out: { readonly zxid: number } };
  /** Null before the first write. */
  read: { in: null; out: { readonly value: number | null; readonly zxid: number } };
};

type Any = Operation<SequentialSignature>;

/** A version of a znode, as one operation made or saw it. */
interface Version {
  readonly by: Any;
  readonly key: string;
  readonly value: number | null;
  readonly zxid: number;
}

export const orderedSequential: Checker<SequentialSignature> = {
  name: "ordered-sequential",
  check(history) {
    const findings = new Findings();
    const versions = history.client.flatMap(versionOf);
    checkOrigins(history, versions, findings);
    checkWrites(versions, findings);
    checkSessions(versions, successors(versions, findings), findings);
    if (findings.none) checkZxids(versions, findings);
    const isMixed = ["read", "write"].every((f) => versions.some(({ by }) => by.f === f));
    return findings.verdict("ordered-sequential", versions.length, "operations", {
      doubt: isMixed ? undefined : "it takes a read and a write that succeeded",
    });
  },
};

function versionOf(by: Any): Version[] {
  if (by.type !== "ok") return [];
  return [
    { by, key: by.key ?? "", value: by.f === "read" ? by.output.value : by.input, zxid: by.output.zxid },
  ];
}

function shown({ key, value, zxid }: Version): string {
  return `${key} = ${value} (zxid 0x${zxid.toString(16)})`;
}

/** What is read was written, by a write that had begun and did not fail. */
function checkOrigins(
  history: History<SequentialSignature>,
  versions: readonly Version[],
  findings: Findings,
): void {
  const writes = new Map(history.byFunction("write").map((write) => [`${write.key} ${write.input}`, write]));
  for (const version of versions) {
    const { by, key, value } = version;
    if (by.f !== "read" || value === null) continue;
    const write = writes.get(`${key} ${value}`);
    const read = `${who(by)} read ${shown(version)}`;
    if (write === undefined || write.invokeIndex > by.completeIndex)
      findings.add(
        "value never written",
        "sequential consistency",
        [by.completeIndex],
        () => `${read}, which nobody had written.`,
      );
    else if (write.type === "fail")
      findings.add(
        "aborted read",
        "sequential consistency",
        [write.completeIndex, by.completeIndex],
        () => `${read}, whose write had failed.`,
      );
  }
}

/** Each value is written once, so it has one zxid. */
function checkZxids(versions: readonly Version[], findings: Findings): void {
  const first = new Map<string, Version>();
  for (const version of versions) {
    const name = `${version.key} ${version.value}`;
    const other = first.get(name) ?? version;
    first.set(name, other);
    if (other.zxid !== version.zxid)
      findings.add(
        "one value, two zxids",
        "sequential consistency",
        [other.by.completeIndex, version.by.completeIndex],
        () => `${who(other.by)} saw ${shown(other)}, and ${who(version.by)} saw ${shown(version)}.`,
      );
  }
}

/** A write follows every version that anybody knew of when it began. */
function checkWrites(versions: readonly Version[], findings: Findings): void {
  const known = versions.toSorted((a, b) => a.by.completeIndex - b.by.completeIndex).values();
  let next = known.next().value;
  let newest: Version | undefined;
  for (const write of versions.filter(({ by }) => by.f === "write")) {
    for (; next !== undefined && next.by.completeIndex < write.by.invokeIndex; next = known.next().value)
      if (newest === undefined || next.zxid > newest.zxid) newest = next;
    const before = newest;
    if (before === undefined || write.zxid > before.zxid) continue;
    findings.add(
      "write out of order",
      "linearizability",
      [before.by.completeIndex, write.by.invokeIndex, write.by.completeIndex],
      () =>
        `${who(before.by)} had seen ${shown(before)} when ${who(write.by)} began to write ${shown(write)}, which is no later.`,
    );
  }
}

/** For each version, the next one of its znode that any client saw. */
function successors(versions: readonly Version[], findings: Findings): ReadonlyMap<Version, Version> {
  const following = new Map<Version, Version>();
  const later = new Map<string, Version>();
  for (const version of versions.toSorted((a, b) => b.zxid - a.zxid)) {
    const other = later.get(version.key);
    later.set(version.key, version);
    if (other === undefined) continue;
    const successor = other.zxid > version.zxid ? other : following.get(other);
    if (successor !== undefined) following.set(version, successor);
    if (other.zxid === version.zxid && other.value !== version.value)
      findings.add(
        "one zxid, two values",
        "sequential consistency",
        [other.by.completeIndex, version.by.completeIndex],
        () => `${who(other.by)} saw ${shown(other)}, and ${who(version.by)} saw ${shown(version)}.`,
      );
  }
  return following;
}

/** A client that has seen a zxid reads no version that had been replaced by then. */
function checkSessions(
  versions: readonly Version[],
  following: ReadonlyMap<Version, Version>,
  findings: Findings,
): void {
  const newest = new Map<Process, Version>();
  for (const version of versions) {
    const { by } = version;
    const [seen, successor] = [newest.get(by.process), following.get(version)];
    if (seen === undefined || version.zxid > seen.zxid) newest.set(by.process, version);
    else if (by.f === "read" && successor !== undefined && successor.zxid <= seen.zxid)
      findings.add(
        "session went back",
        "sequential consistency",
        [successor.by.completeIndex, seen.by.completeIndex, by.completeIndex],
        () =>
          `${who(by)} had seen ${shown(seen)}, and then read ${shown(version)}, which ${shown(successor)} had replaced by then.`,
      );
  }
}
