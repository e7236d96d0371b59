/** How a script may call the functions of the workload `api`. Requests may be invalid, but have the right types. */
import { z } from "zod";
import type { FunctionForm, Functions } from "../../../core/script/functions.ts";
import { PLAIN_READ } from "../../functions.ts";
import type { ApiCall, ApiRequest, ApiSignature } from "./signature.ts";

const [text, flag] = [z.string(), z.boolean()];
const number = z.number().refine(Number.isInteger, "expected a whole number");

function optional(type: z.ZodType, ...names: readonly string[]): z.ZodRawShape {
  return Object.fromEntries(names.map((name) => [name, type.optional()]));
}

function requestSchema(): z.ZodType {
  const of = (kinds: ApiRequest["kind"] | ApiRequest["kind"][], ...shapes: z.ZodRawShape[]): z.ZodObject =>
    z.strictObject(Object.assign({ kind: z.enum([kinds].flat()) }, ...shapes));
  const id = text.regex(/^(0|-?[1-9]\d*)$/, 'expected an id, such as "7"');
  const keys = { key: text, rangeEnd: text.optional() };
  const compared = { ...keys, result: z.enum(["equal", "greater", "less", "not-equal"]) };
  const comparison = z.discriminatedUnion("target", [
    z.strictObject({ ...compared, target: z.enum(["version", "create", "mod"]), operand: number }),
    z.strictObject({ ...compared, target: z.literal("value"), operand: text }),
    z.strictObject({ ...compared, target: z.literal("lease"), operand: id }),
  ]);
  const branch: z.ZodType = z.lazy(() => z.array(z.discriminatedUnion("kind", operations)));
  const operations = [
    of(
      "range",
      keys,
      optional(number, "limit", "revision", "minModRevision", "maxModRevision"),
      optional(number, "minCreateRevision", "maxCreateRevision"),
      optional(flag, "serializable", "keysOnly", "countOnly"),
      optional(z.enum(["none", "ascend", "descend"]), "sortOrder"),
      optional(z.enum(["key", "version", "create", "mod", "value"]), "sortTarget"),
    ),
    of(
      "put",
      { key: text, value: text, lease: id.optional() },
      optional(flag, "prevKv", "ignoreValue", "ignoreLease"),
    ),
    of("delete-range", keys, optional(flag, "prevKv")),
    of("txn", { compare: z.array(comparison), success: branch, failure: branch }),
  ] as const;
  const leader = z.strictObject({ name: text, key: text, revision: number, lease: id });
  const permission = z.strictObject({
    type: z.enum(["read", "write", "readwrite"]),
    key: text,
    rangeEnd: text,
  });
  const password = { name: text, password: text, hashedPassword: text.optional() };
  return z.discriminatedUnion("kind", [
    ...operations,
    of("compact", { revision: number }, optional(flag, "physical")),
    of("lease-grant", { id, ttl: number }),
    of(["lease-revoke", "lease-keep-alive", "member-remove", "member-promote", "move-leader"], { id }),
    of("lease-time-to-live", { id }, optional(flag, "keys")),
    of("lock", { name: text, lease: id }, optional(text, "value")),
    of("unlock", { key: text }),
    of("proclaim", { leader, value: text }),
    of("resign", { leader }),
    of("leader", { name: text }, optional(flag, "observe")),
    of("member-list", { linearizable: flag }),
    of("member-update", { id, peerUrl: text }),
    of("alarm", {
      action: z.enum(["get", "activate", "deactivate"]),
      member: id,
      alarm: z.enum(["nospace", "corrupt", "none"]),
    }),
    of("downgrade", { action: z.enum(["validate", "enable", "cancel"]), version: text }),
    of("unknown-enum", {
      field: text.regex(
        /^(sort-(order|target)|compare-(result|target)|alarm-(action|type)|downgrade-action)$/,
      ),
    }),
    of("user-add", password, { noPassword: flag }),
    of("user-change-password", password),
    of("login", { name: text, password: text }),
    of(["user-delete", "user-get", "role-add", "role-delete", "role-get"], { name: text }),
    of(["user-grant-role", "user-revoke-role"], { name: text, role: text }),
    of("role-grant-permission", { name: text, permission }),
    of("role-revoke-permission", { name: text, key: text, rangeEnd: text }),
    of(["auth-enable", "auth-disable", "auth-status", "user-list", "role-list"]),
    of(["lease-leases", "status", "defragment", "hash"]),
    of("snapshot", optional(number, "chunks")),
    of("hash-kv", optional(number, "revision")),
  ]);
}

export function apiFunctions(): Functions<ApiSignature> {
  const user = text.optional();
  const argument = z.strictObject({ request: requestSchema(), user, cancelMs: z.number().min(0).optional() });
  const like = (request: ApiRequest): FunctionForm<ApiCall> => ({ argument, example: { request } });
  const watch = z.strictObject({
    key: text,
    rangeEnd: text.optional(),
    ...optional(number, "startRevision", "watchId"),
    ...optional(flag, "progressNotify", "prevKv", "fragment"),
    filters: z.array(z.enum(["no-put", "no-delete"])).optional(),
  });
  return {
    "open-watches": {
      argument: z.strictObject({ watches: z.array(watch), user, stalled: flag.optional() }),
      example: { watches: [{ key: "a" }] },
    },
    kv: like({ kind: "put", key: "a", value: "1" }),
    lease: like({ kind: "lease-grant", id: "7", ttl: 600 }),
    lock: like({ kind: "lock", name: "lock", lease: "7" }),
    election: like({ kind: "leader", name: "election" }),
    auth: like({ kind: "role-add", name: "reader" }),
    cluster: like({ kind: "member-list", linearizable: true }),
    maintenance: like({ kind: "status" }),
    "close-watches": {},
    probe: PLAIN_READ,
  };
}
