/**
 * A bank: transfers move money between accounts, and the total never changes. After Jepsen's bank
 * (jepsen/src/jepsen/tests/bank.clj), whose reads are maps from account to balance; such reads are checked alone.
 *
 * Besides the balances, our replies carry the store's revisions. They are claims to verify: two reads that name the
 * same revision of an account must agree, and a read at revision r must show every transfer up to r and none
 * after it, which is what makes it a snapshot.
 */

import type { Checker, Excused } from "../../core/checker.ts";
import { causesIn } from "../../core/history/causes.ts";
import { listIn } from "../../core/history/group.ts";
import type { History, Operation, OperationOf } from "../../core/history/history.ts";
import { isObject } from "../../core/history/json.ts";
import type { Omission } from "../../core/scope.ts";
import { lowerBound } from "../bisect.ts";
import { Findings, who } from "../findings.ts";
import { show } from "../models/value.ts";
import { PossibleBalances } from "../possible-balances.ts";
import { visitPrecedents } from "../precedence.ts";
import { isSumOfSome } from "../subset-sums.ts";
import { type Baseline, type Torn, tornTransfer } from "./torn-transfer.ts";

/** What the store says of one account. */
export type Account = {
  readonly balance: number;
  /** Revision of the last change. */
  readonly revision: number;
  /** Number of changes, 1 for the opening. */
  readonly version: number;
};
type Accounts = { readonly [account: string]: Account };

/** The revision of a transfer, and both balances after it. */
type Transferred = { readonly revision: number; readonly balances: { readonly [account: string]: number } };
/** All accounts at once; `revision` is the store's at that moment. */
type Snapshot = { readonly revision: number; readonly accounts: Accounts };
/** What systems without revisions say; null for an account without a balance. */
type Balances = { readonly [account: string]: number | null };

export type BankSignature = {
  transfer: {
    in: { readonly from: string; readonly to: string; readonly amount: number };
    out: Transferred | null;
  };
  read: { in: null; out: Snapshot | Balances };
};

export interface BankCheckerOptions {
  readonly accounts: readonly string[];
  /** Accounts that may exist besides, without a row until they get money. */
  readonly others?: readonly string[];
  /** Whether a balance may be negative. */
  readonly overdrafts?: boolean;
  /** Sum of all balances. */
  readonly total: number;
  /** The balance of each account at the start, if it is known. It helps to name a transfer that was torn. */
  readonly balance?: number;
  /** In place of `balance`, the balances at the start by account. Other accounts were empty. Every read is compared with them. */
  readonly balances?: { readonly [account: string]: number };
  /** True if the store itself must refuse an overdraft. Its refusals and balances are then compared with the transfers. */
  readonly isGuarded?: boolean;
}

/** The error of a transfer that was refused because it would have overdrawn its account. */
export const NOT_ENOUGH_MONEY = "not enough money";
const NO_OVERDRAFT = "bank: no overdraft";

type AnyRead = OperationOf<BankSignature, "read"> & { readonly type: "ok" };
/** Those that report revisions. */
type Read = AnyRead & { readonly output: Snapshot };
type Transfer = OperationOf<BankSignature, "transfer"> & {
  readonly type: "ok";
  readonly output: Transferred;
};

export function bankChecker(options: BankCheckerOptions): Checker<BankSignature> {
  return {
    name: "bank",
    check(history: History<BankSignature>) {
      const findings = new Findings();
      const transferred = history.byFunction("transfer").filter((transfer) => transfer.type === "ok");
      const reads = history.byFunction("read").filter((read) => read.type === "ok");
      let farthest = 0;
      for (const read of reads) {
        // Later totals may be wrong for the same reason.
        const tornIn = () => (farthest === 0 ? tornBefore(read, history, options) : undefined);
        farthest = Math.max(farthest, checkBalances(read, options, findings, tornIn));
      }

      const transfers = transferred.filter(
        (transfer): transfer is Transfer =>
          isObject(transfer.output) && "revision" in transfer.output && isObject(transfer.output.balances),
      );
      const snapshots = reads.filter((read): read is Read => isObject(read.output.accounts));
      checkAgreement(snapshots, findings);
      checkTransfers(transfers, findings);
      checkSnapshots(transfers, snapshots, findings);
      checkRealTime(transfers, snapshots, findings);
      if (findings.none) checkChanges(history, transfers, snapshots, options, findings);
      const plain =
        findings.none && snapshots.length === 0 ? checkPlain(history, reads, options, findings) : {};
      const doubt =
        transferred.length === 0 ? "no transfer succeeded, so no total could go wrong" : plain.doubt;
      const verdict = findings.verdict("bank", reads.length, "reads", {
        doubt,
        reads: reads as readonly Operation[],
        ...(options.isGuarded && { excused: [overdraftsTried(history, options.total)] }),
        evidence: {
          transfers: transferred.length,
          reads: reads.length,
          ...(farthest > 0 ? { farthestTotal: farthest } : {}),
        },
      });
      const notCompared = plain.notCompared ?? (openingsOf(options) ? undefined : [FIRST_BALANCES]);
      return notCompared && verdict.validity === "valid" ? { ...verdict, notCompared } : verdict;
    },
  };
}

/** A store that ends the load with this many doubtful refusals, and no transfer between them, has stopped transferring. */
const STOPPED = 10;
const ANY_SUBSET: Omission = {
  what: "which of the earlier transfers a read shows during the load",
  why: "reads may be stale",
};
const FIRST_BALANCES: Omission = {
  what: "the first balance that each account shows",
  why: "only the total at the start is known",
};
const ONLY_TOTALS: Omission = {
  what: "whether the transfers explain each balance",
  why: "the reads have no revisions",
};
const FRACTIONS: Omission = { ...ONLY_TOTALS, why: "some amounts are fractions" };

/** The balance of each account at the start. Undefined if only the total is known. */
function openingsOf({ balance, balances }: BankCheckerOptions): ((account: string) => number) | undefined {
  if (balances) return (account) => (Object.hasOwn(balances, account) ? Number(balances[account]) : 0);
  return balance === undefined ? undefined : () => balance;
}

/** Compares the reads and the refusals of a store without revisions with what its accounts can have held. */
function checkPlain(
  history: History<BankSignature>,
  reads: readonly AnyRead[],
  options: BankCheckerOptions,
  findings: Findings,
): { readonly doubt?: string; readonly notCompared?: readonly Omission[] } {
  const { accounts, others = [], total, overdrafts, isGuarded } = options;
  const openingOf = openingsOf(options);
  if (!(isGuarded || options.balances) || openingOf === undefined) return { notCompared: [ONLY_TOTALS] };
  const transfers = history.byFunction("transfer");
  // Sums of fractions depend on the order in which they are rounded.
  if (!transfers.every(({ input }) => Number.isInteger(input.amount))) return { notCompared: [FRACTIONS] };
  const possible = new PossibleBalances(transfers, openingOf, overdrafts ? Infinity : total);
  const names = [...accounts, ...others];
  for (const read of reads) {
    const balances = balancesIn(read.output);
    const key = names.find((name) => !possible.allows(name, read, balances[name] ?? 0));
    if (key === undefined) continue;
    const value = balances[key] ?? 0;
    findings.add(
      "unexplained balance",
      "bank: only transfers change a balance",
      [read.completeIndex],
      () =>
        `${key} held ${openingOf(key)} at the start, but ${who(read)} found ${value} there. No subset of the transfers that had begun by then explains the difference.`,
      { key, value },
    );
  }
  if (!isGuarded) return { notCompared: [ANY_SUBSET] };
  const doubtful = transfers.filter(
    (each) => isRefusal(each) && each.input.amount <= possible.leastIfFresh(each.input.from, each),
  );
  for (const refusal of doubtful) {
    const { from, amount } = refusal.input;
    const least = possible.least(from, refusal);
    if (amount <= least)
      findings.add(
        "unexplained balance",
        "bank: only transfers change a balance",
        [refusal.completeIndex],
        () =>
          `${who(refusal)} was refused a transfer of ${amount} from ${from} for lack of money, although ${from} had never held less than ${least}. If the store had another reason, throw a DefiniteError instead of returning false.`,
        { key: from, amount, least },
      );
  }
  if (doubtful.length === 0) return { notCompared: [ANY_SUBSET] };
  const lastSuccess = transfers.findLast(({ type }) => type === "ok")?.invokeIndex ?? -1;
  const { length: since } = doubtful.filter(({ invokeIndex }) => invokeIndex > lastSuccess);
  const refusals: Omission = {
    what: "refusals for lack of money",
    why: "a stale balance may explain them",
    detail: `${doubtful.length} contradict the acknowledged transfers`,
  };
  const doubt = `after its last transfer, the store refused ${since} transfers for lack of money although their accounts held enough; it has stopped transferring, or its balances are stale`;
  return { notCompared: [refusals, ANY_SUBSET], ...(since >= STOPPED && { doubt }) };
}

function isRefusal({ type, error }: OperationOf<BankSignature, "transfer">): boolean {
  return type === "fail" && error === NOT_ENOUGH_MONEY;
}

/** A transfer has tested the store if the store refused it, or if it asked for more than the total while no fault was in force. */
function overdraftsTried(history: History<BankSignature>, total: number): Excused {
  const causes = causesIn(history as unknown as History);
  const transfers = history.byFunction("transfer");
  const { length: checked } = transfers.filter(
    (transfer) =>
      isRefusal(transfer) ||
      (transfer.input.amount > total &&
        causes({ from: transfer.invokeTime, until: transfer.completeTime }).length === 0),
  );
  return {
    guarantee: NO_OVERDRAFT,
    unit: "transfers",
    checked,
    causes:
      checked > 0 ? {} : { "none is known to have asked for more than its account held": transfers.length },
    remedy: "Run for longer, or set workloadOptions.balance lower.",
  };
}

/** Returns by how much the total is wrong; 0 if an account has no balance. */
function checkBalances(
  read: AnyRead,
  options: BankCheckerOptions,
  findings: Findings,
  tornIn: () => Torn | undefined,
): number {
  const { accounts, others = [], total, overdrafts } = options;
  const balances = balancesIn(read.output);
  const at = "revision" in read.output ? ` at revision ${read.output.revision}` : "";
  const opened = new Set([...accounts, ...others]);
  const unknown = Object.keys(balances).filter((name) => !opened.has(name));
  if (unknown.length > 0)
    findings.add(
      "unexpected account",
      "bank: no accounts but the given",
      [read.completeIndex],
      () => `${who(read)} read all accounts${at}, and found ${unknown.join(", ")}, which does not exist.`,
      { accounts: unknown },
    );
  if (accounts.length > 0 && Object.keys(balances).length === 0 && (total !== 0 || at !== "")) {
    findings.add(
      "missing account",
      "bank: accounts stay open",
      [read.completeIndex],
      () =>
        `${who(read)} read all accounts${at}, and none of the ${accounts.length} existed, though the transaction that opens them had completed before the first operation.`,
      { accounts },
    );
    return 0;
  }
  const sum = Object.values(balances).reduce<number>((all, balance) => all + (balance ?? 0), 0);
  let missing = false;
  for (const name of opened) {
    const balance = Object.hasOwn(balances, name) ? balances[name] : undefined;
    // An empty account needs no row, except in a store with revisions, where none is ever deleted.
    if (balance === undefined && ((sum === total && at === "") || others.includes(name))) continue;
    if (balance === undefined || balance === null) {
      missing = true;
      findings.add(
        "missing account",
        "bank: accounts stay open",
        [read.completeIndex],
        () =>
          balance === null
            ? `${who(read)} read all accounts${at}, and ${name} had no balance.`
            : `${who(read)} read all accounts${at}, and ${name} was not among them.`,
        { key: name, accounts: [name] },
      );
      continue;
    }
    if (balance < 0 && overdrafts !== true)
      findings.add(
        "negative balance",
        NO_OVERDRAFT,
        [read.completeIndex],
        () => `${who(read)} read ${balance} on ${name}${at}.`,
        { key: name, value: balance },
      );
  }
  if (missing || sum === total) return 0;
  const torn = at === "" ? tornIn() : undefined;
  const { from, to, amount } = torn?.transfer.input ?? {};
  const why = torn
    ? ` That fits if it saw only the ${torn.half} of the transfer of ${amount} from ${from} to ${to} by ${who(torn.transfer)}.`
    : "";
  findings.add(
    "wrong total",
    "bank: money is neither made nor lost",
    [...(torn ? [torn.transfer.invokeIndex] : []), read.completeIndex],
    () => `${who(read)} read accounts that sum up to ${sum} instead of ${total}${at}.${why}`,
    {
      value: sum,
      expected: total,
      ...(torn && { half: torn.half, amount, from, to, keys: [`${from}`, `${to}`] }),
    },
  );
  return Math.abs(sum - total);
}

/** Compares the read with the last one before it that had the right total, or else with the balances of the beginning. */
function tornBefore(
  read: AnyRead,
  history: History<BankSignature>,
  options: BankCheckerOptions,
): Torn | undefined {
  const { accounts, total } = options;
  const openingOf = openingsOf(options);
  const sumOf = (balances: Balances): number =>
    Object.values(balances).reduce<number>((sum, each) => sum + (each ?? 0), 0);
  const right = history
    .byFunction("read")
    .findLast(
      (each): each is AnyRead =>
        each.type === "ok" &&
        each.completeIndex < read.invokeIndex &&
        sumOf(balancesIn(each.output)) === total,
    );
  const baselines: Baseline[] = [
    ...(right ? [{ balances: balancesIn(right.output), read: right }] : []),
    ...(openingOf ? [{ balances: Object.fromEntries(accounts.map((name) => [name, openingOf(name)])) }] : []),
  ];
  const transfers = history.byFunction("transfer");
  return baselines.flatMap((each) => tornTransfer(transfers, each, read, balancesIn(read.output)) ?? [])[0];
}

/** What a read says of each account, with revisions or without. */
export function balancesIn(output: Snapshot | Balances): Balances {
  if (typeof output.accounts !== "object" || output.accounts === null) return output as Balances;
  return Object.fromEntries(Object.entries(output.accounts).map(([name, { balance }]) => [name, balance]));
}

/** The same revision of an account is the same account, and versions count its revisions. */
function checkAgreement(reads: readonly Read[], findings: Findings): void {
  const first = new Map<string, Map<number, Read>>();
  for (const read of reads) {
    for (const [name, account] of Object.entries(read.output.accounts)) {
      if (account.revision > read.output.revision)
        findings.add(
          "revision from the future",
          "bank: reads are snapshots",
          [read.completeIndex],
          () =>
            `${who(read)} read at revision ${read.output.revision}, but ${name} claims to have changed at ${account.revision}.`,
          { key: name, revision: read.output.revision, seenRevision: account.revision },
        );
      const revisions = first.get(name) ?? new Map<number, Read>();
      first.set(name, revisions);
      const other = revisions.get(account.revision);
      if (other === undefined) {
        revisions.set(account.revision, read);
        continue;
      }
      const before = other.output.accounts[name];
      if (before !== undefined && (before.balance !== account.balance || before.version !== account.version))
        findings.add(
          "divergent state",
          "bank: one history of revisions",
          [other.completeIndex, read.completeIndex],
          () =>
            `${name} at its revision ${account.revision} had balance ${before.balance} (version ${before.version}) for ${who(other)}, but ${account.balance} (version ${account.version}) for ${who(read)}.`,
          { key: name, revision: account.revision, value: account.balance, otherValue: before.balance },
        );
    }
  }
  for (const [name, revisions] of first) {
    let previous: { read: Read; account: Account } | undefined;
    for (const [, read] of [...revisions].sort(([a], [b]) => a - b)) {
      const account = read.output.accounts[name] as Account;
      const earlier = previous;
      if (earlier !== undefined && account.version <= earlier.account.version)
        findings.add(
          "version went back",
          "bank: one history of revisions",
          [earlier.read.completeIndex, read.completeIndex],
          () =>
            `${name} had version ${earlier.account.version} at revision ${earlier.account.revision} and version ${account.version} at the later revision ${account.revision}.`,
          { key: name, version: account.version, earlierVersion: earlier.account.version },
        );
      previous = { read, account };
    }
  }
}

/** A revision belongs to one transfer. */
function checkTransfers(transfers: readonly Transfer[], findings: Findings): void {
  const owners = new Map<number, Transfer>();
  for (const transfer of transfers) {
    const owner = owners.get(transfer.output.revision);
    if (owner === undefined) owners.set(transfer.output.revision, transfer);
    else
      findings.add(
        "shared revision",
        "bank: one history of revisions",
        [owner.completeIndex, transfer.completeIndex],
        () =>
          `The transfers by ${who(owner)} and ${who(transfer)} both claim revision ${transfer.output.revision}.`,
        { revision: transfer.output.revision },
      );
  }
}

/** Every acknowledged transfer is in each read at its revision or later, whole, and in no earlier one. */
function checkSnapshots(transfers: readonly Transfer[], reads: readonly Read[], findings: Findings): void {
  const byAccount = new Map<string, Transfer[]>();
  const inOrder = [...transfers].sort((a, b) => a.output.revision - b.output.revision);
  for (const transfer of inOrder)
    for (const name of [transfer.input.from, transfer.input.to]) listIn(byAccount, name).push(transfer);

  for (const read of reads)
    for (const [name, account] of Object.entries(read.output.accounts)) {
      const own = byAccount.get(name) ?? [];
      const last = own[lowerBound(own, ({ output }) => output.revision <= read.output.revision) - 1];
      if (last === undefined) continue;
      const { revision, balances } = last.output;
      if (account.revision < revision)
        findings.add(
          "lost update",
          "bank: reads are snapshots",
          [last.completeIndex, read.completeIndex],
          () =>
            `${who(last)} moved ${last.input.amount} from ${last.input.from} to ${last.input.to} at revision ${revision}, but ${who(read)}, reading at revision ${read.output.revision}, found ${name} unchanged since revision ${account.revision}.`,
          {
            key: name,
            revision: read.output.revision,
            seenRevision: account.revision,
            missedRevision: revision,
          },
        );
      else if (account.revision === revision && account.balance !== balances[name])
        findings.add(
          "divergent state",
          "bank: one history of revisions",
          [last.completeIndex, read.completeIndex],
          () =>
            `The transfer by ${who(last)} left ${show(balances[name] ?? null)} on ${name} at revision ${revision}, but ${who(read)} found ${account.balance} there.`,
          { key: name, revision, value: account.balance, otherValue: balances[name] },
        );
    }
}

/** The balance of an account at a revision, as the result of an operation shows it. */
interface Shown {
  readonly revision: number;
  readonly balance: number;
  readonly by: Transfer | Read;
  /** The balance before the operation, if that is a transfer. */
  readonly before?: number;
}

/** Between two responses, only the transfers of unknown outcome can change a balance. */
function checkChanges(
  history: History<BankSignature>,
  transfers: readonly Transfer[],
  reads: readonly Read[],
  options: BankCheckerOptions,
  findings: Findings,
): void {
  const openingOf = openingsOf(options);
  const byAccount = new Map<string, Shown[]>();
  for (const by of transfers) {
    const { from, to, amount } = by.input;
    for (const name of [`${from}`, `${to}`]) {
      const balance = by.output.balances[name] as number;
      const before = balance + (name === `${from}` ? amount : -amount);
      listIn(byAccount, name).push({ revision: by.output.revision, balance, before, by });
    }
  }
  for (const by of reads)
    for (const [name, { balance }] of Object.entries(by.output.accounts))
      listIn(byAccount, name).push({ revision: by.output.revision, balance, by });
  const unknown = history.byFunction("transfer").filter(({ type }) => type === "info");
  for (const [name, all] of byAccount) {
    let last: Shown | undefined;
    // The sort is stable, so a transfer stays before the reads at its revision.
    for (const next of all.sort((a, b) => a.revision - b.revision)) {
      const [earlier, from, to] = [last, last?.balance ?? openingOf?.(name), next.before ?? next.balance];
      last = next;
      if (from === undefined || from === to) continue;
      const amounts = unknown.flatMap(({ input, invokeIndex }) => {
        if (invokeIndex > next.by.completeIndex) return [];
        return `${input.from}` === name ? -input.amount : `${input.to}` === name ? input.amount : [];
      });
      if (next.revision !== earlier?.revision && isSumOfSome(amounts, to - from)) continue;
      findings.add(
        "unexplained balance",
        "bank: only transfers change a balance",
        [...(earlier ? [earlier.by.completeIndex] : []), next.by.completeIndex],
        () =>
          `${name} held ${from} ${earlier ? `at revision ${earlier.revision}` : "at the start"}, but ${who(next.by)} found ${to} there ${next.before === undefined ? "at" : "before its transfer at"} revision ${next.revision}. No transfer that may have succeeded explains the difference.`,
        { key: name, value: to, expected: from },
      );
    }
  }
}

/** What completed before an operation began is in the past of its revision. */
function checkRealTime(transfers: readonly Transfer[], reads: readonly Read[], findings: Findings): void {
  visitPrecedents<Transfer | Read>(
    [...transfers, ...reads],
    (operation) => operation.output.revision,
    (operation, earlier) => {
      const { revision } = operation.output;
      const least = earlier.output.revision + (operation.f === "transfer" ? 1 : 0);
      if (revision >= least) return;
      findings.add(
        operation.f === "read" ? "stale read" : "revision did not grow",
        "bank: linearizability",
        [earlier.completeIndex, operation.invokeIndex, operation.completeIndex],
        () =>
          `${who(earlier)} had returned revision ${earlier.output.revision} before ${who(operation)} began a ${operation.f} that returned revision ${revision}.`,
        { revision, earlierRevision: earlier.output.revision },
      );
    },
  );
}
