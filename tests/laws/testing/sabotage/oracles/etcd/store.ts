/** The steps by which the oracles use the sequential model of etcd, which keeps the keys of every revision. */
import type { EtcdEntry } from "../../../../../../checkers/etcd/signature.ts";
import {
  type EtcdAnswer,
  type EtcdCall,
  type EtcdState,
  etcd,
} from "../../../../../../checkers/models/etcd.ts";
import type { History } from "../../../../../../core/history/history.ts";
import type { Json } from "../../../../../../core/history/op.ts";
import { same } from "../../parts.ts";
import { atOnce, canHappen, during, holds, type Step, type Task } from "../tasks.ts";

/** `unseen` is a revision that expiries have made, and that no response has shown yet. */
export type Store = EtcdState & { readonly unseen?: number };
export type Entry = Required<EtcdEntry>;

const model = etcd();

/** The response must have the fields of `answer`. */
export function send(f: EtcdCall["f"], value: Json, answer?: object): Step<Store> {
  return (store) => model.step(store, { f, value } as EtcdCall, answer as EtcdAnswer | undefined);
}

/** The keys at a revision, in their order. */
export function entriesOf(store: Store, revision = store.revision): Entry[] {
  return [...(store.entries[revision]?.values() ?? [])];
}

/** Writes that the history does not show bring the store to a revision. They leave the workload's keys alone. */
export function skipTo(revision: number): Step<Store> {
  return (store) => {
    if (revision <= store.revision) return revision === store.revision ? store : undefined;
    const skipped = Array(revision - store.revision).fill(store.entries[store.revision]);
    return { ...store, revision, entries: store.entries.concat(skipped) };
  };
}

/** A read that may show any earlier state. */
export function stale(read: Parameters<typeof during>[0], ...steps: Step<Store>[]): Task<Store> {
  return { ...during(read, atOnce(...steps)), after: -1 };
}

/** Whether the fields of `shown` have the same values in `actual`, for two lists of keys in any order. */
export function match(shown: readonly { readonly key: string }[], actual: readonly Entry[]): boolean {
  const isIn = ({ key, ...fields }: { readonly key: string }, entry: Entry): boolean =>
    key === entry.key && Object.entries(fields).every(([name, value]) => same(value, Object(entry)[name]));
  return shown.length === actual.length && actual.every((entry) => shown.some((each) => isIn(each, entry)));
}

/**
 * Whether the read of all keys with which several workloads end shows the last writes. It names no revision, so this
 * search ignores revisions. The scan's keys have the `prefix`, which those of the writes lack.
 */
export function keepsWrites({ client }: Pick<History, "client">, prefix = ""): boolean {
  const tasks = client.map((each) => {
    const { f, input, output } = each;
    if (f === "scan") {
      const shown = Object.entries(output ?? {}).map(([key, value]) => ({
        key: key.slice(prefix.length),
        value,
      }));
      return during(
        each,
        holds<Store>((store) => output === undefined || match(shown, entriesOf(store))),
      );
    }
    const changes: { type: string; value?: Json }[] = Object(input).changes ?? [
      { ...Object(input), type: f === "txn" ? "put" : f },
    ];
    const success = changes.map(({ type, value, ...keys }) => ({
      ...keys,
      kind: type,
      value: String(value),
    }));
    // A delete that finds nothing must not look like a read, since it may also happen later.
    const write = atOnce(send("txn", { success }), (store) => ({ ...store }));
    return /^(put|delete|txn)$/.test(f) ? during(each, write) : during<Store>(each);
  });
  const values = (store: Store): unknown => entriesOf(store).map(({ key, value }) => [key, value]);
  return canHappen(tasks, model.init, values);
}

/** Whether an empty store at the revision `first` explains the tasks. */
export function storeExplains(tasks: readonly Task<Store>[], first = 1): boolean {
  const start = { revision: first, entries: Array(first + 1).fill(new Map()), leases: [] };
  return canHappen<Store>(tasks, start, model.key);
}

/** As `storeExplains`, but faster, for steps that never read an old revision. */
export function newestExplains(tasks: readonly Task<Store>[]): boolean {
  const start = { revision: 0, entries: [new Map()], leases: [] };
  return canHappen<Store>(tasks, start, (store) => ({ ...store, entries: entriesOf(store) }));
}
