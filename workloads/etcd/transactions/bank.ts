/** Moves money between accounts in transactions guarded by modification revisions; the total must not change. */
import type { Account, BankSignature } from "../../../checkers/transactions/bank.ts";
import type { Outcome } from "../../../core/history/op.ts";
import { untyped, type WorkloadFactory } from "../../../core/workload.ts";
import { bankLoad, genericBank } from "../../transactions/bank.ts";
import { beforeWriting } from "../client/adapter.ts";
import type { KvApi } from "../client/api.ts";
import { attemptRead, attemptWrite, ok } from "../client/outcome.ts";
import type { KeyValue, RequestOp } from "../client/request.ts";
import { guarded } from "../guarded.ts";
import { txn, unchanged } from "../requests.ts";

const PREFIX = "bank/";

export const bank: WorkloadFactory<KvApi> = {
  name: "bank",
  summary: genericBank.summary,
  swarm: { weight: 0.5, options: { accounts: [2, 8] } },
  create({ options }) {
    const { accounts, balance, ...load } = bankLoad(options);
    return untyped<BankSignature, KvApi>({
      ...load,
      async setup(api) {
        const isNew = { target: "version", result: "equal", operand: 0 } as const;
        const guards = accounts.map((name) => ({ key: PREFIX + name, ...isNew }));
        const puts = accounts.map((name) => put(name, balance));
        await api.request(txn(puts, guards));
      },
      open: (api) => ({
        invoke: {
          transfer: ({ from, to, amount }) => attemptWrite(() => transfer(api, from, to, amount)),
          read: () =>
            attemptRead(async () => {
              const { revision, found } = await readAccounts(api, accounts);
              const read: { [name: string]: Account } = {};
              for (const [name, kv] of found)
                read[name] = { balance: Number(kv.value), revision: kv.modRevision, version: kv.version };
              return ok({ revision, accounts: read });
            }),
        },
        close: () => api.close(),
      }),
    });
  },
};

function put(name: string, balance: number): RequestOp {
  return { kind: "put", key: PREFIX + name, value: String(balance) };
}

/** The accounts that exist, as of one revision. */
async function readAccounts(
  api: KvApi,
  names: readonly string[],
): Promise<{ readonly revision: number; readonly found: ReadonlyMap<string, KeyValue> }> {
  const { responses, header } = await api.request(
    txn(names.map((name) => ({ kind: "range", key: PREFIX + name }))),
  );
  const found = new Map<string, KeyValue>();
  for (const response of responses)
    if (response.kind === "range") for (const kv of response.kvs) found.set(kv.key.slice(PREFIX.length), kv);
  return { revision: header.revision, found };
}

/** A definite failure if the money is not there or an account changed meanwhile. */
async function transfer(
  api: KvApi,
  from: string,
  to: string,
  amount: number,
): Promise<Outcome<BankSignature["transfer"]["out"]>> {
  const { found } = await beforeWriting(readAccounts(api, [from, to]));
  const [source, target] = found.values();
  if (source === undefined || target === undefined) return { type: "fail", error: "an account is missing" };
  const balances = { [from]: Number(source.value) - amount, [to]: Number(target.value) + amount };
  if ((balances[from] as number) < 0) return { type: "fail", error: "not enough money" };
  const puts = [from, to].map((name) => put(name, balances[name] as number));
  const guards = [source, target].map(({ key, modRevision }) => unchanged(key, modRevision));
  const { succeeded, header } = await guarded(api, puts, guards);
  if (!succeeded) return { type: "fail", error: "an account changed meanwhile" };
  return ok({ revision: header.revision, balances });
}
