/** Which phenomena a database allows and which it prevents, from interactive transactions. Those of one key are checked together. */
import type { Checker, Verdict } from "../../core/checker.ts";
import { listIn } from "../../core/history/group.ts";
import { Findings } from "../findings.ts";
import { detectors, garbageRead, type Occurrence, PHENOMENA, type Phenomenon } from "./phenomena.ts";
import { type Prevention, preventionOf } from "./prevention.ts";
import { probe, probeOf } from "./schedules.ts";
import {
  firstOf,
  type Statement,
  type StatementSignature,
  type Transaction,
  transactionsOf,
} from "./statements.ts";

/** How many probes ended in each way. With none at all, the phenomenon was not exercised. */
export type Tally = { readonly allowed: boolean } & { [outcome in "occurred" | Prevention]: number };
export type Tallies = { [name in Phenomenon]?: Tally };

export interface IsolationOptions {
  /** The verdict is unknown unless each of them occurred or was prevented. */
  readonly phenomena: readonly Phenomenon[];
  /** Counted, but no anomaly of the verdict. */
  readonly allow: readonly Phenomenon[];
}

const NAME = "isolation";

export function isolationChecker({ phenomena, allow }: IsolationOptions): Checker<StatementSignature> {
  return {
    name: NAME,
    check(history) {
      const findings = new Findings();
      const report = (
        name: string,
        guarantee: string,
        { statements, explanation, facts }: Occurrence,
      ): void => {
        const witness = statements.map(({ completeIndex }) => completeIndex);
        findings.add(name, guarantee, witness, () => explanation, {
          ...facts,
          against: undefined,
          culprit: undefined,
        });
      };
      const tallies: Tallies = {};
      const tallyOf = (name: Phenomenon): Tally => {
        tallies[name] ??= { allowed: allow.includes(name), occurred: 0, aborted: 0, blocked: 0, isolated: 0 };
        return tallies[name];
      };
      for (const name of phenomena) tallyOf(name);
      for (const key of history.keys()) {
        const transactions = transactionsOf(history.forKey(key).client);
        const garbage = first(garbageRead, transactions);
        if (garbage !== undefined) report("garbage read", "read-uncommitted", garbage);
        let clean = garbage === undefined;
        for (const name of PHENOMENA) {
          const found = first(detectors[name].detect, transactions);
          if (found === undefined) continue;
          clean = false;
          tallyOf(name).occurred++;
          if (!allow.includes(name)) report(name, detectors[name].guarantee, found);
        }
        const probed = probeOf(key);
        if (!clean || probed === undefined) continue;
        const prevention = preventionOf(probe(probed.phenomenon, probed.number).flat(), transactions);
        if (prevention !== undefined) tallyOf(probed.phenomenon)[prevention]++;
      }
      for (const [reader, writers] of lastReads(history.client)) {
        const garbage = garbageRead(reader, writers);
        const dirty = detectors["dirty read"].detect(reader, writers);
        if (garbage !== undefined) report("garbage read", "read-uncommitted", garbage);
        else if (dirty === undefined) continue;
        else if (!allow.includes("dirty read"))
          report("dirty read", detectors["dirty read"].guarantee, dirty);
        // Only a database without locks on its writes may fail to undo them.
        else if (!allow.includes("dirty write") && followsRollback(reader, dirty))
          report("dirty read", "read-uncommitted", dirty);
      }
      return verdictOf(findings, tallies);
    },
  };
}

/**
 * The committed transactions of no probe, such as the last scans, with one of their reads at a time. Each comes with the
 * writers of that row, the aborted ones last.
 */
function* lastReads(statements: readonly Statement[]): Generator<[Transaction, readonly Transaction[]]> {
  const all = transactionsOf(statements);
  const isAborted = ({ outcome }: Transaction): number => Number(outcome === "aborted");
  const writers = new Map<number, Transaction[]>();
  for (const writer of all.toSorted((a, b) => isAborted(a) - isAborted(b)))
    for (const { key } of writer.writes) listIn(writers, key).push(writer);
  for (const reader of all)
    if (reader.outcome === "committed" && firstOf(reader).key === undefined)
      for (const read of reader.reads) yield [{ ...reader, reads: [read] }, writers.get(read.key) ?? []];
}

/** A level that allows dirty reads shows the writes of open transactions, but none after an acknowledged rollback. */
function followsRollback(reader: Transaction, { statements }: Occurrence): boolean {
  return statements.some(
    ({ f, type, completeIndex }) =>
      f === "rollback" && type === "ok" && completeIndex < firstOf(reader).invokeIndex,
  );
}

function first(detect: typeof garbageRead, transactions: readonly Transaction[]): Occurrence | undefined {
  return transactions
    .filter(({ outcome }) => outcome === "committed")
    .map((transaction) => detect(transaction, transactions))
    .find((found) => found !== undefined);
}

function verdictOf(findings: Findings, tallies: Tallies): Verdict {
  const all = Object.entries(tallies);
  const named = (wanted: (tally: Tally) => boolean): string =>
    all.flatMap(([name, tally]) => (wanted(tally) ? [name] : [])).join(", ");
  const count = ({ occurred, aborted, blocked, isolated }: Tally): number =>
    occurred + aborted + blocked + isolated;
  const [idle, occurred] = [named((tally) => count(tally) === 0), named((tally) => tally.occurred > 0)];
  const checked = all.reduce((sum, [, tally]) => sum + count(tally), 0);
  const verdict = findings.verdict(NAME, checked, "probes", {
    doubt: idle === "" ? undefined : `not exercised: ${idle}`,
    evidence: { phenomena: tallies },
  });
  if (verdict.validity !== "valid" || occurred === "") return verdict;
  return { ...verdict, reason: `found only what is allowed: ${occurred}; probes checked: ${checked}` };
}

/** What the checker counted, if it is among these. */
export function talliesIn(verdicts: readonly Verdict[]): Tallies | undefined {
  const evidence = verdicts.find(({ checker }) => checker === NAME)?.evidence;
  return (Object(evidence) as { readonly phenomena?: Tallies }).phenomena;
}
