/**
 * The durability of a bank without revisions. A lost transfer keeps the total, so it shows only in the final balances. So
 * do a transfer that was applied twice, and a failed transfer that was applied.
 */

import type { Checker, Excused } from "../../core/checker.ts";
import { faultSpans } from "../../core/history/fault-spans.ts";
import type { History, OperationOf } from "../../core/history/history.ts";
import { DURABILITY } from "../../core/result/failure.ts";
import { wholeLedger } from "../collections/last-reads.ts";
import { type Patience, Replicas } from "../convergence/replicas.ts";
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
const UNIT = "acknowledged transfers";

/** `balance` is that of each account at the start. That holds on an attached cluster too, where each run has its own accounts. */
export function transferDurability(
  accounts: readonly string[],
  balance: number,
  patience?: Patience,
): TransferDurability {
  const total = accounts.length * balance;
  /** A transfer of more than the total cannot have succeeded without an overdraft, which the checker `bank` reports. */
  const unknownIn = (history: History<BankSignature>): Transfer[] =>
    history.byFunction("transfer").filter(({ type, input }) => type === "info" && input.amount <= total);
  const replicas = new Replicas<BankSignature>(wholeLedger("value"), patience);
  /** Whether the read has these transfers, and any of those of unknown outcome. */
  const fitting = (history: History<BankSignature>, read: Read) => {
    const found = balancesIn(read.output);
    const rows = new Map(
      accounts.map((name) => [name, { excess: (found[name] ?? 0) - balance, least: 0, most: 0 }]),
    );
    const apply = ({ input: { from, to, amount }, type }: Transfer, sign = 1): void => {
      const [source, target] = [rows.get(from), rows.get(to)];
      if (source === undefined || target === undefined) return;
      if (type === "ok") {
        source.excess += sign * amount;
        target.excess -= sign * amount;
      } else {
        source.least -= amount;
        target.most += amount;
      }
    };
    const unknown = unknownIn(history);
    for (const transfer of [...acknowledgedIn(history), ...unknown]) apply(transfer);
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
      /** Whether each account would still be within its bounds if the store had lost this transfer. */
      mayLack({ input: { from, to, amount } }: Transfer): boolean {
        const [source, target] = [rows.get(from), rows.get(to)];
        if (source === undefined || target === undefined) return true;
        return source.excess + amount <= source.most && target.excess - amount >= target.least;
      },
    };
  };

  /** The last acknowledged transfers before the end of some fault, if the read fits the history without them. */
  const lostIn = (history: History<BankSignature>, read: Read): Transfer[] => {
    const acknowledged = acknowledgedIn(history).sort((a, b) => b.completeIndex - a.completeIndex);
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
    const found = Object.values(balancesIn(last.output)).reduce<number>((sum, each) => sum + (each ?? 0), 0);
    return found === total ? last : undefined;
  };

  return {
    name: DURABILITY,
    replicas,
    isStale: (history) => mismatch(history) !== undefined,
    appliesTo: (history) => finalReads(history).length > 0 && acknowledgedIn(history).length > 0,
    check(history) {
      const findings = new Findings();
      const acknowledged = acknowledgedIn(history);
      const read = mismatch(history);
      const lost = read === undefined ? [] : lostIn(history, read);
      const [newest] = lost;
      const isSettled = read && replicas.isDue(history, read);
      const isImpossible = read !== undefined && newest === undefined;
      if (isSettled && isImpossible)
        findings.add(
          "impossible balances",
          "bank: each transfer is applied once",
          [read.invokeIndex, read.completeIndex],
          () =>
            `The balances that ${who(read)} read in the end do not fit the ${acknowledged.length} acknowledged transfers${hasRepeats(history) ? ", some of which were repeated with the same id" : ", whichever of those of unknown outcome took effect"}.`,
          { transfers: acknowledged.length, against: undefined },
        );
      else if (isSettled && newest)
        findings.add(
          "lost commit",
          DURABILITY,
          [newest.completeIndex, read.invokeIndex, read.completeIndex],
          () =>
            `The balances that ${who(read)} read in the end do not fit the ${acknowledged.length} acknowledged transfers. They fit without ${lost.length} of them, the last of which ${who(newest)} made.`,
          { transfers: lost.length },
        );
      const doubt = isImpossible
        ? "the final balances do not fit the transfers, but may still be stale"
        : newest && "the final balances lack transfers, but may still be stale";
      const last = finalReads(history).at(-1);
      if (read !== undefined || last === undefined || unknownIn(history).length <= MOST_UNKNOWN)
        return findings.verdict(DURABILITY, acknowledged.length, UNIT, { doubt });
      const hidden = acknowledged.filter(fitting(history, last).mayLack).length;
      const excused: Excused = {
        guarantee: DURABILITY,
        unit: UNIT,
        checked: acknowledged.length - hidden,
        causes: { "transfers of unknown outcome could hide their loss": hidden },
        remedy: "Raise --fault-interval or --timeout, or set workloadOptions.accounts higher.",
        isWhole: true,
      };
      return {
        ...findings.verdict(DURABILITY, acknowledged.length, UNIT, { excused: [excused] }),
        notCompared: [
          { what: "the final balances", why: "known only within the transfers of unknown outcome" },
        ],
      };
    },
  };
}

function acknowledgedIn(history: History<BankSignature>): Transfer[] {
  return history.byFunction("transfer").filter(({ type }) => type === "ok");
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
