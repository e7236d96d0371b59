/** Moves money between accounts in transactions; the total must not change. */

import { z } from "zod";
import { transferDurability } from "../../checkers/durability/transfers.ts";
import { overlap, requiring } from "../../checkers/preconditions.ts";
import { type BankSignature, bankChecker, NOT_ENOUGH_MONEY } from "../../checkers/transactions/bank.ts";
import { DefiniteError } from "../../core/client.ts";
import { lift } from "../../core/generator/combinators.ts";
import type { Operation } from "../../core/history/history.ts";
import type { Call } from "../../core/history/op.ts";
import { int, share } from "../../core/plan/bounds.ts";
import type { WorkloadFactory, WorkloadOptions } from "../../core/workload.ts";
import { integerOrNull, show, wrongResult } from "../client-errors.ts";
import { type ClientWorkload, overClient } from "../client-workload.ts";
import type { BankClient } from "../clients.ts";
import type { SystemConnection } from "../connection.ts";
import { finalReads } from "../final-reads.ts";
import { natural, whole } from "../functions.ts";
import { briefPatienceOf, settleOption } from "../generic/consistency.ts";
import { parseOptions } from "../options.ts";
import { comparing } from "../read-back.ts";
import { repeatOptions, withRequestIds } from "../repeats/workload.ts";

const Options = z.strictObject({
  accounts: int(2, 1_000).default(8).describe("number of accounts"),
  balance: int(1, 1_000_000).default(100).describe("initial balance of each account"),
  maxTransfer: int(1, 1_000_000).default(5).describe("greatest amount of a transfer"),
  reads: share.default(0.4).describe("share of the operations that read all accounts"),
});

/** The share of the transfers that try an overdraft. */
const OVERDRAFTS = 0.05;
/**
 * The share of the transfers that move most of a balance, so that two at once would overdraw it. They keep to the first two
 * accounts, since such transfers seldom overlap otherwise, and since they let an account explain any refusal.
 */
const LARGE = 0.2;

const READ: Call<BankSignature> = { f: "read", value: null };

const isTransfer = ({ f }: Operation): boolean => f === "transfer";
const PRECONDITIONS = [
  overlap("the isolation of concurrent transfers", "no two transfers overlapped", isTransfer),
  overlap(
    "whether a read can see half of a transfer",
    "no read overlapped a transfer",
    ({ f, type }) => f === "read" && type === "ok",
    isTransfer,
    "raise --concurrency, --rate or workloadOptions.reads",
  ),
];

export const genericBank: WorkloadFactory<SystemConnection<BankClient>> = {
  name: "bank",
  summary: "moves money between accounts in transactions: the total stays, no balance goes negative",
  client: "bank",
  probe: (connection) => connection.probe((client) => client.read([accountName(0)])),
  swarm: { options: { accounts: [2, 8], maxTransfer: [5, 100] } },
  create(run) {
    const { repeats, repeatWithinMs, settleMs, ...own } = parseOptions(
      "bank",
      Options.extend({ settleMs: settleOption, ...repeatOptions }),
      run.options,
    );
    const { accounts, balance, ...load } = loadOf(own, true);
    const durable = transferDurability(accounts, balance, briefPatienceOf(run, settleMs));
    const workload: ClientWorkload<BankSignature, BankClient> = {
      ...load,
      ...comparing(
        {
          replicas: durable.replicas,
          written: () => [],
          stale: (history) => (durable.isStale(history) ? [""] : []),
        },
        () => finalReads(READ),
        [...load.checkers, durable],
      ),
      probes: () => [
        {
          f: "transfer",
          isRead: false,
          draw: (serial) => ({
            value: {
              from: accountName(serial % accounts.length),
              to: accountName((serial + 1) % accounts.length),
              amount: 1,
            },
          }),
        },
        { f: "read", isRead: true },
      ],
      setup: (client) => client.setup([...accounts], balance),
      handlers: (connection) => ({
        transfer: ({ from, to, amount }) =>
          connection.write(async (client) => {
            if ((await client.transfer(from, to, amount)) === false)
              throw new DefiniteError(NOT_ENOUGH_MONEY);
            return null;
          }),
        read: () => connection.read(async (client) => balancesIn(await client.read([...accounts]), accounts)),
      }),
    };
    return overClient(withRequestIds(workload, run, { repeats, repeatWithinMs, positions: { transfer: 3 } }));
  },
};

interface BankLoad
  extends Pick<
    ClientWorkload<BankSignature, unknown>,
    "name" | "functions" | "generator" | "final" | "checkers"
  > {
  readonly accounts: readonly string[];
  /** The balance of each account at the start. */
  readonly balance: number;
}

/** The whole workload except its client, which must itself refuse an overdraft. Throws UsageError. */
export function bankLoad(options: WorkloadOptions["options"]): BankLoad {
  return loadOf(parseOptions("bank", Options, options), false);
}

/** If the store `isGuarded`, it must refuse an overdraft, so some transfers ask for more than their account holds. */
function loadOf(
  { accounts: count, balance, maxTransfer, reads }: z.infer<typeof Options>,
  isGuarded: boolean,
): BankLoad {
  const total = count * balance;
  const accounts = Array.from({ length: count }, (_, i) => accountName(i));
  return {
    accounts,
    balance,
    name: "bank",
    functions: () => ({
      transfer: {
        argument: z
          .strictObject({ from: z.enum(accounts), to: z.enum(accounts), amount: natural.min(1) })
          .refine(({ from, to }) => from !== to, "from and to must differ"),
        draw: () => ({ from: accountName(0), to: accountName(1), amount: 1 }),
      },
      read: {
        isRead: true,
        result: z.partialRecord(z.enum(accounts), whole),
        resultOf: (output) =>
          Object.fromEntries(
            Object.entries(output.accounts ?? output).map(([name, each]) => [
              name,
              Object(each).balance ?? each,
            ]),
          ),
      },
    }),
    generator: lift<BankSignature>(({ random }) => {
      const draw = random.fork("bank");
      if (draw.chance(reads)) return READ;
      const from = draw.below(count);
      const to = (from + draw.between(1, count - 1)) % count;
      const usual = draw.between(1, maxTransfer);
      if (isGuarded && draw.chance(OVERDRAFTS)) return transfer(from, to, total + 1);
      if (isGuarded && draw.chance(LARGE))
        return transfer(from % 2, 1 - (from % 2), draw.between(Math.ceil(0.75 * balance), balance));
      return transfer(from, to, usual);
    }),
    final: finalReads(READ),
    checkers: [requiring(bankChecker({ accounts, total, balance, isGuarded }), ...PRECONDITIONS)],
  };
}

function transfer(from: number, to: number, amount: number): Call<BankSignature> {
  return { f: "transfer", value: { from: accountName(from), to: accountName(to), amount } };
}

function accountName(index: number): string {
  return `a${index}`;
}

/** An account that is missing or null is the system's doing, and left to the checker. */
function balancesIn(
  result: unknown,
  accounts: readonly string[],
): { readonly [account: string]: number | null } {
  const expected = `an object of integers by account, such as { "${accountName(0)}": 100 }`;
  if (typeof result !== "object" || result === null || Array.isArray(result))
    throw wrongResult("read", show(result), expected);
  const balances: { [account: string]: number | null } = {};
  for (const [name, balance] of result instanceof Map ? result : Object.entries(result)) {
    if (!accounts.includes(name)) throw wrongResult("read", `${show(name)} as an account`, expected);
    if (!integerOrNull.matches(balance)) throw wrongResult("read", `${show(balance)} for ${name}`, expected);
    balances[name] = balance;
  }
  return balances;
}
