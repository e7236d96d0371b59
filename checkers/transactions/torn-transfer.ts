/** Finds the transfer of which a read with a wrong total shows only one half. It explains an anomaly, and decides nothing. */
import type { Operation } from "../../core/history/history.ts";

type Balances = { readonly [account: string]: number | null };
type Transfer = Operation & {
  readonly input: { readonly from: string; readonly to: string; readonly amount: number };
};

/** The most transfers that may or may not lie between the two reads. All of their subsets are tried. */
const MOST_OPEN = 12;

export interface Torn {
  readonly transfer: Transfer;
  /** The half that the read shows. */
  readonly half: "debit" | "credit";
}

/** Balances with the right total, and the read that returned them; there is none for those of the beginning. */
export interface Baseline {
  readonly balances: Balances;
  readonly read?: Operation;
}

/**
 * A transfer is torn if the baseline, one half of that transfer, the transfers that were acknowledged in between and some
 * of the others give exactly the balances of the read. Of several, the latest without an acknowledgement comes first.
 */
export function tornTransfer(
  all: readonly Operation[],
  baseline: Baseline,
  read: Operation,
  balances: Balances,
): Torn | undefined {
  const { invokeIndex: since = -1, completeIndex: known = -1 } = baseline.read ?? {};
  const transfers = (all as readonly Transfer[]).filter(
    ({ invokeIndex, completeIndex }) => completeIndex > since && invokeIndex < read.completeIndex,
  );
  const isCertain = ({ type, invokeIndex, completeIndex }: Transfer): boolean =>
    type === "ok" && invokeIndex > known && completeIndex < read.invokeIndex;
  const open = transfers.filter((each) => each.type !== "fail" && !isCertain(each));
  if (open.length > MOST_OPEN) return undefined;
  /** By account, what the transfers so far do not explain. */
  const rest = new Map(
    Object.entries(balances).map(([name, balance]) => [
      name,
      (balance ?? 0) - (baseline.balances[name] ?? 0),
    ]),
  );
  const excess = [...rest.values()].reduce((a, b) => a + b, 0);
  const change = (account: string, by: number): void =>
    void rest.set(String(account), (rest.get(String(account)) ?? 0) + by);
  const explain = ({ input: { from, to, amount } }: Transfer, sign: 1 | -1): void => {
    change(from, sign * amount);
    change(to, -sign * amount);
  };
  const fits = ([next, ...others]: readonly Transfer[]): boolean => {
    if (next === undefined) return [...rest.values()].every((each) => each === 0);
    if (fits(others)) return true;
    explain(next, 1);
    const found = fits(others);
    explain(next, -1);
    return found;
  };
  for (const transfer of transfers.filter(isCertain)) explain(transfer, 1);
  const half = excess < 0 ? "debit" : "credit";
  const transfer = transfers
    .filter(({ input }) => input.amount === Math.abs(excess))
    .toReversed()
    .sort((a, b) => Number(!open.includes(a)) - Number(!open.includes(b)))
    .slice(0, MOST_OPEN)
    .find((suspect) => {
      const account = half === "debit" ? suspect.input.from : suspect.input.to;
      if (isCertain(suspect)) explain(suspect, -1);
      change(account, -excess);
      const found = fits(open.filter((each) => each !== suspect));
      change(account, excess);
      if (isCertain(suspect)) explain(suspect, 1);
      return found;
    });
  return transfer && { transfer, half };
}
