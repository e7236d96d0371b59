/**
 * A backup taken under load, restored beside the original, and read again: what comes back is what was backed up.
 *
 * That the backup itself is the state at one revision is for the revisions checker to say (checkers/etcd/revisions.ts),
 * which sees it as one large read.
 */
import type { Checker } from "../../core/checker.ts";
import { mayHaveReached } from "../../core/history/fault-compactions.ts";
import type { History, OperationOf } from "../../core/history/history.ts";
import { Findings, who } from "../findings.ts";
import { show } from "../models/value.ts";
import { COMPACTED, GUARANTEE, Highest, possibleCompactions } from "./compaction.ts";

export type Entry = {
  readonly key: string;
  readonly value: number;
  readonly modRevision: number;
  readonly createRevision: number;
  readonly version: number;
};

export type SnapshotSignature = {
  /** Every value is put once. */
  put: { in: { readonly key: string; readonly value: number }; out: { readonly revision: number } };
  delete: { in: { readonly key: string }; out: { readonly revision: number; readonly deleted: boolean } };
  compact: { in: { readonly revision: number }; out: null };
  /** All entries at `revision`, fetched page by page. */
  backup: {
    in: { readonly id: number };
    out: { readonly revision: number; readonly entries: readonly Entry[] };
  };
  /** Writes the entries of the backup with that id, which has to be the process's last, to a place of their own, all at `revision`. */
  restore: {
    in: { readonly id: number };
    out: {
      readonly revision: number;
      readonly entries: readonly { readonly key: string; readonly value: number }[];
    };
  };
  /** What is at that place, under the keys of the original. */
  verify: {
    in: { readonly id: number };
    out: { readonly revision: number; readonly entries: readonly Entry[] };
  };
  /** Deletes what is at that place. */
  discard: {
    in: { readonly id: number };
    out: { readonly revision: number; readonly deleted: readonly string[] };
  };
};

type Ok<F extends keyof SnapshotSignature & string> = OperationOf<SnapshotSignature, F> & {
  readonly type: "ok";
};

export const snapshotChecker: Checker<SnapshotSignature> = {
  name: "snapshot",
  check(history: History<SnapshotSignature>) {
    const findings = new Findings();
    const backups = new Map<number, Ok<"backup">>();
    for (const backup of history.byFunction("backup"))
      if (backup.type === "ok") backups.set(backup.input.id, backup);
    const restores = new Map<number, Ok<"restore">>();
    for (const restore of history.byFunction("restore"))
      if (restore.type === "ok") restores.set(restore.input.id, restore);
    let verified = 0;
    for (const verify of history.byFunction("verify")) {
      if (verify.type !== "ok") continue;
      const backup = backups.get(verify.input.id);
      const restore = restores.get(verify.input.id);
      if (backup === undefined || restore === undefined || restore.completeIndex > verify.invokeIndex)
        continue;
      verified++;
      checkRestore(backup, restore, verify, findings);
    }
    checkRefusals(history, findings);
    return findings.verdict("snapshot", verified, "restored backups", {
      evidence: { backups: backups.size, restored: restores.size, verified },
    });
  },
};

/** A backup reads a revision no older than any that was returned before it began. Only a later compaction removes that. */
function checkRefusals(history: History<SnapshotSignature>, findings: Findings): void {
  const possible = possibleCompactions(history, history.byFunction("compact"), ({ input }) => input.revision);
  const known = new Highest(
    history.client.flatMap((each) =>
      each.type === "ok" &&
      (each.f === "put" || each.f === "delete" || each.f === "restore" || each.f === "discard") &&
      // In an imported history, a discard may return anything.
      typeof each.output?.revision === "number"
        ? [{ revision: each.output.revision, completeIndex: each.completeIndex }]
        : [],
    ),
  );
  for (const backup of history.byFunction("backup")) {
    if (backup.type !== "fail" || !backup.error.includes(COMPACTED)) continue;
    const earlier = known.before(backup.invokeIndex);
    const revision = earlier?.revision ?? 1;
    if (mayHaveReached(possible, revision + 1, backup.completeIndex)) continue;
    findings.add(
      "false compaction",
      GUARANTEE,
      [...(earlier ? [earlier.completeIndex] : []), backup.completeIndex],
      () =>
        `The backup of ${who(backup)} read revision ${revision} or a later one and was refused as compacted, but no compaction had removed it.`,
      { revision },
    );
  }
}

function checkRestore(
  backup: Ok<"backup">,
  restore: Ok<"restore">,
  verify: Ok<"verify">,
  findings: Findings,
): void {
  const add = (name: string, key: string, what: string) =>
    findings.add(
      name,
      "what is restored is what was backed up",
      [backup.completeIndex, restore.completeIndex, verify.completeIndex],
      () =>
        `${who(backup)} backed up revision ${backup.output.revision} and restored it at revision ${restore.output.revision}; ${who(verify)} then ${what}.`,
      { key, revision: backup.output.revision },
    );
  const left = new Map(verify.output.entries.map((entry) => [entry.key, entry]));
  for (const { key, value } of backup.output.entries) {
    const found = left.get(key);
    left.delete(key);
    if (found === undefined)
      add("key lost in restore", key, `did not find ${key}, which held ${show(value)}`);
    else if (found.value !== value)
      add("value changed in restore", key, `found ${key} with ${show(found.value)} for ${show(value)}`);
    else if (found.modRevision !== restore.output.revision)
      add("restored in pieces", key, `found ${key} as written at revision ${found.modRevision}`);
  }
  for (const { key, value } of left.values())
    add("key added in restore", key, `found ${key} with ${show(value)}, which was not in it`);
}
