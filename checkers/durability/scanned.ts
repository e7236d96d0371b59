/** The durability of a workload whose keys only a final scan reads. No other checker sees what that scan returns. */
import { listIn } from "../../core/history/group.ts";
import type { History } from "../../core/history/history.ts";
import type { Signature } from "../../core/history/op.ts";
import { Findings, who } from "../findings.ts";
import { type Durability, durability } from "./checker.ts";
import { entriesIn, type Ledger, type Write } from "./ledger.ts";

const WRITTEN = "reads return written values";

/** Besides lost writes, it reports the values that no write can have stored. */
export function scanDurability<S extends Signature>(ledger: Ledger<S>): Durability<S> {
  const durable = durability(ledger);
  return {
    ...durable,
    appliesTo: (history) => durable.appliesTo?.(history) !== false || !unwrittenIn(history, ledger).none,
    check(history, budget) {
      const verdict = durable.check(history, budget);
      if (verdict.validity === "invalid") return verdict;
      const findings = unwrittenIn(history, ledger);
      return findings.none
        ? verdict
        : findings.verdict(verdict.checker, verdict.checked, "acknowledged writes");
    },
  };
}

function unwrittenIn<S extends Signature>(history: History<S>, ledger: Ledger<S>): Findings {
  const findings = new Findings();
  const { writes, reads } = entriesIn(history, ledger);
  const byKey = new Map<unknown, Write[]>();
  for (const write of writes) listIn(byKey, write.key).push(write);
  for (const { key, value, by } of reads) {
    if (value === undefined || value === null) continue;
    const sources = (byKey.get(key) ?? []).filter((write) => write.value === value);
    if (sources.some((write) => write.by.type !== "fail")) continue;
    const failed = sources[0]?.by;
    const found = `${who(by)} found ${JSON.stringify(value)} in ${JSON.stringify(key)}`;
    if (failed === undefined)
      findings.add(
        "value never written",
        WRITTEN,
        [by.completeIndex],
        () => `${found}, which no client had written.`,
        { key, value },
      );
    else
      findings.add(
        "aborted read",
        WRITTEN,
        [failed.completeIndex, by.completeIndex],
        () => `${found}, although its write by ${who(failed)} had definitely failed (${failed.error}).`,
        { key, value },
      );
  }
  return findings;
}
