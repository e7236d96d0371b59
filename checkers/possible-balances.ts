/**
 * The balances of a bank without revisions. A replica may lag by any transfers, so all that is certain of an account is
 * that it holds its opening balance, changed by some of the transfers that have begun.
 */
import { listIn } from "../core/history/group.ts";
import type { Operation, OperationOf } from "../core/history/history.ts";
import { lowerBound } from "./bisect.ts";
import { isSumOfSome } from "./subset-sums.ts";
import type { BankSignature } from "./transactions/bank.ts";

type Transfer = OperationOf<BankSignature, "transfer">;
type Span = Pick<Operation, "invokeIndex" | "completeIndex">;

/** More changes than these leave hardly a gap between the least and the greatest balance. */
const MOST_EXACT = 32;

/** Amounts in the order of the events from which they count. */
class Changes {
  readonly #events: number[] = [];
  readonly #sums: number[] = [0];
  readonly #amounts: number[] = [];

  constructor(changes: readonly Change[] = []) {
    for (const [event, amount] of changes.toSorted(([a], [b]) => a - b)) {
      this.#events.push(event);
      this.#amounts.push(amount);
      this.#sums.push(Number(this.#sums.at(-1)) + amount);
    }
  }

  count(before: number): number {
    return lowerBound(this.#events, (event) => event < before);
  }

  sum(before: number): number {
    return Number(this.#sums[this.count(before)]);
  }

  amounts(before: number): number[] {
    return this.#amounts.slice(0, this.count(before));
  }
}

type Change = readonly [event: number, amount: number];
const NONE = new Changes();

export class PossibleBalances {
  readonly #openingOf: (account: string) => number;
  /** By account: the debits and the credits that have begun, and the credits that were acknowledged. */
  readonly #debits: ReadonlyMap<string, Changes>;
  readonly #credits: ReadonlyMap<string, Changes>;
  readonly #acknowledged: ReadonlyMap<string, Changes>;
  /** By account, the balance that was last found possible, and from when. Most reads repeat it. */
  readonly #known = new Map<string, { readonly balance: number; readonly end: number }>();

  /** A transfer of unknown outcome has had no effect if it asked for more than `most`. */
  constructor(transfers: readonly Transfer[], openingOf: (account: string) => number, most: number) {
    const possible = transfers.filter(
      ({ type, input }) => type === "ok" || (type === "info" && input.amount <= most),
    );
    const acknowledged = possible.filter(({ type }) => type === "ok");
    this.#openingOf = openingOf;
    this.#debits = changesOf(possible, "from", "invokeIndex");
    this.#credits = changesOf(possible, "to", "invokeIndex");
    this.#acknowledged = changesOf(acknowledged, "to", "completeIndex");
  }

  /** The least that an operation can have found, however stale its replica was. */
  least(account: string, { completeIndex }: Span): number {
    return this.#openingOf(account) + (this.#debits.get(account) ?? NONE).sum(completeIndex);
  }

  /** The least that an operation can have found if it saw every transfer that was acknowledged before it. */
  leastIfFresh(account: string, span: Span): number {
    return this.least(account, span) + (this.#acknowledged.get(account) ?? NONE).sum(span.invokeIndex);
  }

  allows(account: string, { completeIndex: end }: Span, balance: number): boolean {
    const known = this.#known.get(account);
    if (known?.balance === balance && known.end <= end) return true;
    const [debits, credits] = [this.#debits.get(account) ?? NONE, this.#credits.get(account) ?? NONE];
    const change = balance - this.#openingOf(account);
    const isPossible =
      debits.count(end) + credits.count(end) > MOST_EXACT
        ? debits.sum(end) <= change && change <= credits.sum(end)
        : isSumOfSome([...debits.amounts(end), ...credits.amounts(end)], change);
    if (isPossible) this.#known.set(account, { balance, end });
    return isPossible;
  }
}

function changesOf(
  transfers: readonly Transfer[],
  side: "from" | "to",
  event: keyof Span,
): Map<string, Changes> {
  const byAccount = new Map<string, Change[]>();
  for (const transfer of transfers) {
    const { from, to, amount } = transfer.input;
    // Another tool's history may have numbers as accounts, and negative amounts, which move money the other way.
    const account = `${(side === "from") === amount >= 0 ? from : to}`;
    listIn(byAccount, account).push([transfer[event], (side === "from" ? -1 : 1) * Math.abs(amount)]);
  }
  return new Map([...byAccount].map(([account, changes]) => [account, new Changes(changes)]));
}
