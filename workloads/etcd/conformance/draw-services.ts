/** Requests of the services beside KV and Watch. */
import type { Random } from "../../../core/runtime/random.ts";
import type { LeaderKey, Permission, UnknownEnumRequest } from "../client/request.ts";
import type { KeyDraw } from "./draw-keys.ts";
import { EXPIRING, LEASE_IDS, LONG_TTL, MAX_TTL } from "./model/leases.ts";
import { keyOf, ownerOf } from "./model/locks.ts";
import { STRANGERS } from "./model/maintenance.ts";
import { isEmpty, type State } from "./model/state.ts";
import type { Options } from "./options.ts";
import { type ApiRequest, ROOT } from "./signature.ts";

export interface Draw {
  readonly random: Random;
  readonly options: Options;
  /** What the store is believed to hold. */
  readonly state: State;
  readonly keys: KeyDraw;
  /** The ids of members that have served a probe, and so were voters. */
  readonly members: readonly string[];
}

/** Users that send requests. Their password is the client's own business. */
export const USERS: readonly string[] = ["ann", "bob"];
/** A user that only logs in. */
const GUEST = "guest";
const PASSWORDS: readonly string[] = ["one", "two"];
const ROLES: readonly string[] = ["r", "s"];
/** In base64, as etcd has it. A server that kept it would refuse the password. */
const STRAY_HASH = "c3RyYXk=";
/** No release can be downgraded to any of them. */
const VERSIONS: readonly string[] = ["", "3", "three.four", "2.0", "3.0.0", "99.0"];

export function drawLease({ random, options, keys }: Draw): ApiRequest {
  const id = keys.lease();
  const draw = random.below(100);
  if (draw < 8 && options.expiry) return { kind: "lease-grant", id: EXPIRING, ttl: random.pick([0, 1]) };
  if (draw < 30) {
    const ttl = keys.invalid(0.1) ? MAX_TTL + 1 : random.pick([LONG_TTL, 2 * LONG_TTL, MAX_TTL]);
    return { kind: "lease-grant", id: random.pick(LEASE_IDS), ttl };
  }
  if (draw < 36) return { kind: "lease-grant", id: "0", ttl: random.pick([-1, 0, 1, 3]) };
  // It is mostly left alone, so that it does expire.
  const acted = id === EXPIRING && random.chance(0.8) ? random.pick(LEASE_IDS) : id;
  if (draw < 55) return { kind: "lease-revoke", id: keys.invalid(0.05) ? "0" : acted };
  if (draw < 67) return { kind: "lease-keep-alive", id: acted };
  return draw < 90 ? { kind: "lease-time-to-live", id, keys: random.chance(0.8) } : { kind: "lease-leases" };
}

/** A lock that is held is asked for again only with `stalls`: that call waits until it is cancelled. */
export function drawLock({ random, options, state, keys }: Draw): ApiRequest {
  const name = random.pick(["l", "l\xff"]);
  const owner = ownerOf(state, name);
  const value = random.chance(0.6) ? { value: random.pick([keys.value(), owner?.value ?? ""]) } : {};
  const draw = random.below(100);
  if (draw < 10)
    return { kind: "leader", name, ...(owner !== undefined && random.chance(0.5) && { observe: true }) };
  if (owner === undefined ? draw < 85 : draw < 15 && options.stalls)
    return { kind: "lock", name, lease: keys.lease(), ...value };
  if (owner !== undefined && draw < 30) return { kind: "lock", name, lease: owner.lease, ...value };
  const lease = owner?.lease ?? keys.lease();
  const key = owner?.key ?? keyOf({ kind: "lock", name, lease });
  // At times of a former term.
  const revision = Math.max(1, (owner?.createRevision ?? 1) - random.pick([0, 0, 0, 1]));
  const leader: LeaderKey = { name, key, lease, revision };
  return random.pick<ApiRequest>([
    { kind: "proclaim", leader, value: keys.value() },
    { kind: "resign", leader },
    { kind: "unlock", key },
  ]);
}

/** The next request on the way to a cluster with users, roles and authentication; undefined once it is there. */
export function foundingRequest({ users, roles, authEnabled }: State): ApiRequest | undefined {
  for (const name of ROLES) if (!roles.has(name)) return { kind: "role-add", name };
  for (const [i, name] of [ROOT, ...USERS].entries()) {
    const user = users.get(name);
    if (user === undefined) return addUser(name);
    if (user.roles.length === 0) return { kind: "user-grant-role", name, role: ROLES[i - 1] ?? ROOT };
  }
  return authEnabled ? undefined : { kind: "auth-enable" };
}

function addUser(name: string): ApiRequest {
  return { kind: "user-add", name, password: "", noPassword: true };
}

export function drawAuth(draw: Draw): ApiRequest {
  const { random, state, keys } = draw;
  const founding = foundingRequest(state);
  if (founding !== undefined && random.chance(0.6)) return founding;
  const bare = ROLES.find((role) => state.roles.get(role)?.length === 0);
  if (bare !== undefined && random.chance(0.5))
    return { kind: "role-grant-permission", name: bare, permission: drawPermission(draw, bare) };
  const name = keys.invalid(0.05) ? "" : random.pick(USERS);
  const role = keys.invalid(0.05) ? "" : random.pick(ROLES);
  const password = random.pick(PASSWORDS);
  const hashed = random.chance(0.3) && { hashedPassword: STRAY_HASH };
  const share = random.below(100);
  if (share < 26)
    return { kind: "role-grant-permission", name: role, permission: drawPermission(draw, role) };
  if (share < 36) {
    const { key, rangeEnd } = random.pick([drawPermission(draw, role), ...(state.roles.get(role) ?? [])]);
    return { kind: "role-revoke-permission", name: role, key, rangeEnd };
  }
  if (share < 46)
    return random.pick<ApiRequest>([
      { kind: "user-get", name },
      { kind: "role-get", name: role },
      { kind: "role-get", name: role },
      { kind: random.pick(["auth-status", "user-list", "role-list"]) },
    ]);
  if (share < 60)
    return random.pick<ApiRequest>([
      { kind: "login", name: GUEST, password },
      { kind: "login", name: GUEST, password },
      { kind: "user-add", name: GUEST, password, noPassword: random.chance(0.2), ...hashed },
      { kind: "user-change-password", name: GUEST, password, ...hashed },
      { kind: random.chance(0.5) ? "user-delete" : "user-get", name: GUEST },
    ]);
  if (share < 72) {
    const held = state.users.get(name)?.roles ?? [];
    if (held.includes(ROOT)) return { kind: "user-revoke-role", name, role: ROOT };
    if (held.length > 0 && random.chance(0.4))
      return { kind: "user-revoke-role", name, role: random.pick([role, ...held]) };
    return { kind: "user-grant-role", name, role: random.chance(0.05) ? ROOT : role };
  }
  return random.pick<ApiRequest>([
    addUser(name),
    { kind: "user-delete", name },
    { kind: "user-delete", name: ROOT },
    { kind: "user-revoke-role", name: ROOT, role: random.pick([ROOT, role]) },
    { kind: "role-add", name: role },
    { kind: "role-delete", name: random.pick([role, role, ROOT]) },
    { kind: "auth-enable" },
    { kind: "auth-disable" },
  ]);
}

/** The reads that show what a removal has left behind. A later request would soon restore what was removed. */
export function readsAfter(request: ApiRequest): readonly ApiRequest[] {
  switch (request.kind) {
    case "role-delete":
      return USERS.map((name) => ({ kind: "user-get", name }));
    case "user-delete":
    case "user-revoke-role":
      return [{ kind: "user-get", name: request.name }];
    case "role-revoke-permission":
      return [{ kind: "role-get", name: request.name }];
    default:
      return [];
  }
}

function drawPermission({ random, options, state, keys }: Draw, role: string): Permission {
  const type = random.pick(["read", "write", "readwrite"] as const);
  const { key, rangeEnd = "" } = keys.interval(0.35);
  const granted = state.roles.get(role) ?? [];
  if (granted.length > 0 && random.chance(0.2)) return { ...random.pick(granted), type };
  // By the key alone, so that it holds whatever became of earlier grants.
  const fixed = ["", "\0", "c"][((key.charCodeAt(0) || 0) + key.length) % 3] as string;
  if (options.sameStart || isEmpty({ key, rangeEnd })) return { type, key, rangeEnd };
  return { type, key, rangeEnd: isEmpty({ key, rangeEnd: fixed }) ? "" : fixed };
}

/**
 * Alarms stand for a few requests only, or little else would be served. An alarm is disarmed by its member and its type
 * together: neither 0 nor NONE stands for all.
 */
export function drawAlarm({ random, state, members }: Draw): ApiRequest {
  const raised = state.alarms.length > 0 ? random.pick(state.alarms) : undefined;
  const draw = random.below(10);
  if (raised !== undefined && draw < 7) return { kind: "alarm", action: "deactivate", ...raised };
  if (raised !== undefined && draw < 8) {
    const other = random.pick([{ member: "0" }, { alarm: "none" }, { member: "0", alarm: "none" }] as const);
    return { kind: "alarm", action: "deactivate", ...raised, ...other };
  }
  const alarm = random.pick(["nospace", "nospace", "corrupt"] as const);
  const action = random.pick(["activate", "activate", "deactivate", "get"] as const);
  const member = orMember(random.pick(STRANGERS), members, random);
  return { kind: "alarm", action, member, alarm: action === "get" && random.chance(0.5) ? "none" : alarm };
}

/** Every other time, a member that exists takes the stranger's place. */
function orMember(stranger: string, members: readonly string[], random: Random): string {
  const choice = random.fork("member");
  return members.length > 0 && choice.chance(0.5) ? choice.pick(members) : stranger;
}

/** No call changes the membership: only strangers are removed or updated, and a voter cannot be promoted. */
export function drawMaintenance({ random, keys, members }: Draw): ApiRequest {
  const id = random.pick(STRANGERS);
  const anyone = orMember(id, members, random);
  return random.pick<ApiRequest>([
    { kind: "status" },
    { kind: "hash" },
    { kind: "hash-kv", revision: Math.max(0, keys.revision()) },
    { kind: "hash-kv", revision: Math.max(0, keys.revision()) },
    { kind: "defragment" },
    {
      kind: "downgrade",
      action: random.pick(["validate", "enable", "cancel"] as const),
      version: random.pick(VERSIONS),
    },
    { kind: "snapshot", ...(random.chance(0.7) && { chunks: 1 }) },
    { kind: "member-list", linearizable: random.chance(0.5) },
    { kind: "move-leader", id: anyone },
    random.pick<ApiRequest>([
      { kind: "member-remove", id },
      { kind: "member-promote", id: anyone },
    ]),
    { kind: "member-update", id, peerUrl: "http://127.0.0.1:1" },
  ]);
}

type Field = UnknownEnumRequest["field"];
const HARMLESS: readonly Field[] = ["sort-order", "compare-result", "compare-target", "downgrade-action"];
const FATAL: readonly Field[] = ["sort-target", "alarm-action", "alarm-type"];

export function drawUnknownEnum({ random, options }: Draw): ApiRequest {
  return { kind: "unknown-enum", field: random.pick(options.fatal ? [...HARMLESS, ...FATAL] : HARMLESS) };
}
