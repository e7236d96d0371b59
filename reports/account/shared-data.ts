/** Whether two calls to a store are about the same rows or keys, as far as their texts show. */

import { serviceName } from "../../core/cluster/traffic/remote-calls.ts";
import { covers, type Keys } from "../../protocols/wire/etcd/keys.ts";
import type { Step } from "../../protocols/wire/etcd/messages.ts";
import { etcdFields } from "../../protocols/wire/etcd/store.ts";
import { requestText } from "./call-texts.ts";
import type { Call } from "./calls.ts";

const TABLE = /\b(?:from|into|join|^update)\s+(?:\w+\.)?(\w+)/gi;
const ID = /\b(\w*id) ?= ?'?([\w-]+)/gi;

/** What a call is about. */
export interface Data {
  readonly store: string;
  /** Keys, or tables. */
  readonly keys: readonly Keys[];
  /** By column, the id of the rows that a statement is restricted to. */
  readonly ids: ReadonlyMap<string, string>;
}

export function dataOf({ request }: Call): Data {
  const data = { store: serviceName(request.to), keys: [], ids: new Map() };
  const [protocol, etcd] = [request.decoded?.protocol, etcdFields(request)];
  if (etcd !== undefined) return { ...data, keys: keysIn(etcd as Step) };
  if (protocol === "resp")
    return {
      ...data,
      keys: request.what
        .split(" ", 2)
        .slice(1)
        .map((key) => ({ key })),
    };
  if (protocol !== "postgres" && protocol !== "mysql") return data;
  const statement = requestText(request).toLowerCase();
  const conditions = statement.replace(/^.*?(?: where |$)/, "");
  return {
    ...data,
    keys: [...statement.matchAll(TABLE)].map(([, key = ""]) => ({ key })),
    ids: new Map([...conditions.matchAll(ID)].map(([, column = "", id = ""]) => [column, id])),
  };
}

export function isShared(a: Data, b: Data): boolean {
  return (
    a.store === b.store &&
    overlap(a.keys, b.keys) &&
    [...a.ids].every(([column, id]) => id === (b.ids.get(column) ?? id))
  );
}

export function overlap(some: readonly Keys[], others: readonly Keys[]): boolean {
  return some.some((a) => others.some((b) => covers(a, b) || covers(b, a)));
}

function keysIn(step: Step): Keys[] {
  if (step.type === "txn") return [...step.success, ...step.failure].flatMap(keysIn);
  return ["get", "put", "del"].includes(step.type) ? [step.keys] : [];
}
