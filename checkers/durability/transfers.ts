/**
 * The durability of a bank without revisions. A lost transfer keeps the total, so it shows only in the final balances. So
 * do a transfer that was applied twice, and a failed transfer that was applied.
 */

import type { Checker } from "../../core/checker.ts";
import { faultSpans } from "../../core/history/fault-spans.ts";
import type { History, OperationOf } from "../../core/history/history.ts";
import { DURABILITY } from "../../core/result/failure.ts";
import { wholeLedger } from "../collections/last-reads.ts";
import { Replicas } from "../convergence/replicas.ts";
import { Findings, who } from "../findings.ts";
import { hasRepeats } from "../repeats/requests.ts";
import { type BankSignature, balancesIn } from "../transactions/bank.ts";
import { lastHeal } from "./losses.ts";

type Transfer = OperationOf<BankSignature, "transfer">;
type Read = OperationOf<BankSignature, "read"> & { readonly type: "ok" };

export interface TransferDurability extends Checker<BankSignature> {
  readonly replicas: Replicas<BankSignature>;
  /** Whether the final reads lack transfers that they may yet show. */
  isStale(history: History<BankSignature>): boolean;
}

/** Up to this many transfers of unknown outcome, every subset of them is tried. */
const MOST_UNKNOWN = 10;

/**
 * `balance` is that of each account at the start. A store that `isShared` may have had the accounts before the run, with
 * other balances.
 */
export function transferDurability(
  accounts: readonly string[],
  balance: number,
  isShared = false,
): TransferDurability {
  const replicas = new Replicas<BankSignature>(wholeLedger("value"));
  /** Whether the read has these transfers, and any of those of unknown outcome. */
  const fitting = (history: History<BankSignature>, read: Read) => {
    const found = balancesIn(read.output);
    const rows = new Map(
      accounts.map((name) => [name, { excess: (found[name] ?? 0) - balance, least: 0, most: 0 }]),
    );
    const apply = ({ input: { from, to, amount }, type }: Transfer, sign = 1): void => {
      const [source, target] = [rows.get(from), rows.get(to)];
      if (source === undefined || target === undefined || type === "fail") return;
      if (type === "ok") {
        source.excess += sign * amount;
        target.excess -= sign * amount;
      } else {
        source.least -= amount;
        target.most += amount;
      }
    };
    for (const transfer of history.byFunction("transfer")) apply(transfer);
    const unknown = history.byFunction("transfer").filter(({ type }) => type === "info");
    const isExplained = (excess: readonly number[], [next, ...rest]: readonly Transfer[]): boolean => {
      if (next === undefined) return excess.every((each) => each === 0);
      const { from, to, amount } = next.input;
      const without = accounts.map(
        (name, i) => Number(excess[i]) + (name === from ? amount : name === to ? -amount : 0),
      );
      return isExplained(excess, rest) || isExplained(without, rest);
    };
    return {
      fits: () =>
        [...rows.values()].every(({ excess, least, most }) => least <= excess && excess <= most) &&
        (unknown.length > MOST_UNKNOWN ||
          isExplained(
            [...rows.values()].map(({ excess }) => excess),
            unknown,
          )),
      leaveOut: (transfer: Transfer) => apply(transfer, -1),
    };
  };

  /** The last acknowledged transfers before the end of some fault, if the read fits the history without them. */
  const lostIn = (history: History<BankSignature>, read: Read): Transfer[] => {
    const acknowledged = history.byFunction("transfer").filter(({ type }) => type === "ok");
    acknowledged.sort((a, b) => b.completeIndex - a.completeIndex);
    for (const { until } of faultSpans(history as unknown as History).toReversed()) {
      const { fits, leaveOut } = fitting(history, read);
      const before = acknowledged.filter(({ completeTime }) => completeTime <= until);
      for (const [i, transfer] of before.entries()) {
        leaveOut(transfer);
        if (fits()) return before.slice(0, i + 1);
      }
    }
    return [];
  };

  /** The last final read of a node that does not fit the transfers, unless a wrong total explains that. */
  const mismatch = (history: History<BankSignature>): Read | undefined => {
    const reads = finalReads(history);
    const latest = [...new Map(reads.map((read) => [read.node, read])).values()];
    const last = latest.findLast((read) => !fitting(history, read).fits());
    if (last === undefined) return undefined;
    const total = Object.values(balancesIn(last.output)).reduce<number>((sum, each) => sum + (each ?? 0), 0);
    return total === accounts.length * balance ? last : undefined;
  };

  return {
    name: DURABILITY,
    replicas,
    isStale(history) {
      const read = mismatch(history);
      return read !== undefined && (!isShared || hasRepeats(history) || lostIn(history, read).length > 0);
    },
    appliesTo: (history) =>
      finalReads(history).length > 0 && history.byFunction("transfer").some(({ type }) => type === "ok"),
    check(history) {
      const findings = new Findings();
      const transfers = history.byFunction("transfer");
      const acknowledged = transfers.filter(({ type }) => type === "ok").length;
      const read = mismatch(history);
      const lost = read === undefined ? [] : lostIn(history, read);
      const [newest] = lost;
      const isSettled = read && replicas.isDue(history, read);
      const isImpossible = read !== undefined && newest === undefined && (!isShared || hasRepeats(history));
      if (isSettled && isImpossible)
        findings.add(
          "impossible balances",
          "bank: each transfer is applied once",
          [read.invokeIndex, read.completeIndex],
          () =>
            `The balances that ${who(read)} read in the end do not fit the ${acknowledged} acknowledged transfers${hasRepeats(history) ? ", some of which were repeated with the same id" : ", whichever of those of unknown outcome took effect"}.`,
          { transfers: acknowledged, against: undefined },
        );
      else if (isSettled && newest)
        findings.add(
          "lost commit",
          DURABILITY,
          [newest.completeIndex, read.invokeIndex, read.completeIndex],
          () =>
            `The balances that ${who(read)} read in the end do not fit the ${acknowledged} acknowledged transfers. They fit without ${lost.length} of them, the last of which ${who(newest)} made.`,
          { transfers: lost.length },
        );
      const doubt = isImpossible
        ? "the final balances do not fit the transfers, but may still be stale"
        : newest && "the final balances lack transfers, but may still be stale";
      const why =
        read !== undefined && newest === undefined
          ? "not explained by the transfers, nor by a loss in a fault"
          : transfers.filter(({ type }) => type === "info").length > MOST_UNKNOWN &&
            "known only within the transfers of unknown outcome";
      return {
        ...findings.verdict(DURABILITY, acknowledged, "acknowledged transfers", { doubt }),
        ...(why && !isImpossible && { notCompared: [{ what: "the final balances", why }] }),
      };
    },
  };
}

/** Those that follow the last heal and every transfer. */
function finalReads(history: History<BankSignature>): Read[] {
  const healed = lastHeal(history);
  if (healed === undefined || history.columns.unfinished === true) return [];
  const end = history
    .byFunction("transfer")
    .reduce((last, { completeIndex }) => Math.max(last, completeIndex), healed.index);
  return history
    .byFunction("read")
    .filter((read): read is Read => read.type === "ok" && read.invokeIndex > end);
}
