/** The calls of etcd in the words of etcdctl. A prefix ends in `*`. */
import type { MessageRecord } from "../../../core/result.ts";
import { isOneKey, type Keys } from "../../../protocols/wire/etcd/keys.ts";
import type { EtcdMessage, Result, Step, Txn } from "../../../protocols/wire/etcd/messages.ts";
import { etcdFields } from "../../../protocols/wire/etcd/store.ts";
import { counted } from "../../html/format.ts";

/** The ids of a cluster's leases begin alike. */
const LEASE_DIGITS = 6;

export function keysText({ key, isPrefix, end }: Keys): string {
  return isPrefix ? `${key}*` : end === undefined ? key : `${key} to ${end || "the end"}`;
}

export function leaseText(id: string): string {
  return `lease ${id.length > LEASE_DIGITS ? "…" : ""}${id.slice(-LEASE_DIGITS)}`;
}

/** Undefined unless it is a request of etcd's API. */
export function etcdRequestText(request: MessageRecord): string | undefined {
  const message = etcdFields(request);
  switch (message?.type) {
    case "get":
    case "put":
    case "del":
    case "txn":
      return stepText(message);
    case "watch": {
      const { keys, start, omits = [] } = message;
      const from = start === undefined ? "now on" : `revision ${start}`;
      return `watch ${keysText(keys)} from ${from}${omits.map((kind) => `, without ${kind}`).join("")}`;
    }
    case "unwatch":
      return "cancel a watch";
    case "compact":
      return `compact ${message.revision}`;
    case "grant":
      return `grant a lease for ${message.ttl} s`;
    case "renew":
    case "revoke":
      return `${message.type} ${leaseText(message.lease)}`;
    default:
      return undefined;
  }
}

function stepText(step: Step): string {
  if (step.type === "txn") return txnText(step);
  const text = `${step.type} ${keysText(step.keys)}`;
  if (step.type === "put")
    return `${text} "${step.value}"${step.lease ? ` with ${leaseText(step.lease)}` : ""}`;
  if (step.type === "del") return text;
  const { revision, limit, isSerializable } = step;
  return [
    revision ? `${text} at revision ${revision}` : text,
    limit && `limit ${limit}`,
    isSerializable && "serializable",
  ]
    .filter(Boolean)
    .join(", ");
}

function txnText({ comparisons, success, failure }: Txn): string {
  const conditions = comparisons.map(
    ({ target, keys, relation, operand }) =>
      `${target}(${keysText(keys)}) ${relation} ${JSON.stringify(operand)}`,
  );
  const parts = {
    if: conditions.join(" and "),
    [conditions.length > 0 ? "then" : ""]: success.map(stepText).join(", "),
    else: failure.map(stepText).join(", "),
  };
  const words = Object.entries(parts).filter(([, text]) => text !== "");
  return ["txn", ...words.flat().filter(Boolean)].join(" ");
}

/** Undefined unless it is a reply of etcd's API. An error stays as it is. */
export function etcdReplyText(reply: MessageRecord, request: MessageRecord): string | undefined {
  const [message, asked] = [etcdFields(reply), etcdFields(request)];
  switch (message?.type) {
    case "found":
      return foundText(message, asked);
    case "written":
      return asked?.type === "put" ? `revision ${message.revision}` : "done";
    case "deleted":
      return message.count === 0
        ? "no keys"
        : `${counted(message.count, "key")}, revision ${message.revision}`;
    case "decided":
      return message.succeeded ? `succeeded, revision ${message.revision}` : "the comparison failed";
    case "lease":
      if (message.ttl === 0) return "the lease is not found";
      return asked?.type === "grant" ? leaseText(message.lease) : `TTL ${message.ttl} s`;
    case "watched":
      if (message.isCancelled) return "cancelled";
      return message.isCreated
        ? "created"
        : `revision ${message.events.at(-1)?.revision ?? message.revision}`;
    default:
      return undefined;
  }
}

function foundText({ count, versions, revision }: Result & { type: "found" }, asked?: EtcdMessage): string {
  const [only] = versions;
  if (asked?.type === "get" && isOneKey(asked.keys))
    return only ? `"${only.value}", mod_revision ${only.revision}` : count === 0 ? "no keys" : "1 key";
  return `${count === 0 ? "no keys" : counted(count, "key")}, revision ${revision}`;
}
