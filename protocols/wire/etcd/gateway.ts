/** The calls of etcd's JSON gateway, read from the text of their records as the same data as those of gRPC. */
import { unlessThrown } from "../../../core/attempt.ts";
import type { Json } from "../../../core/history/op.ts";
import type { MessageRecord } from "../../../core/result.ts";
import { etcdMessage } from "./messages.ts";
import { etcdFields, type Recorded } from "./store.ts";

const ROUTE = /^POST \/v3(?:alpha|beta)?\/kv\/(\w+)$/;
const METHODS: ReadonlyMap<string | undefined, string> = new Map([
  ["range", "Range"],
  ["put", "Put"],
  ["deleterange", "DeleteRange"],
  ["txn", "Txn"],
]);

/** The record with its `fields`, if it is a request or a reply of the gateway's key-value API whose body was kept whole. */
export function withGatewayFields(message: MessageRecord): Recorded {
  const { decoded, what, whole = what } = message;
  const method = METHODS.get(ROUTE.exec(decoded?.operation ?? "")?.[1]);
  if (method === undefined || decoded?.isError || etcdFields(message)) return message as Recorded;
  // The gateway also accepts the names of fields in camel case.
  const body = whole
    .slice(whole.indexOf("{"), whole.lastIndexOf("}") + 1)
    .replace(/"\w+"(?=\s?:)/g, (name) => name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`));
  const side = decoded?.role === "request" ? "client" : "server";
  const fields = unlessThrown(() =>
    etcdMessage(`/etcdserverpb.KV/${method}`, side, 0, () => JSON.parse(body) as Json),
  );
  return (fields ? { ...message, fields } : message) as Recorded;
}
