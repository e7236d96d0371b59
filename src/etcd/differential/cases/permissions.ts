/** Who may do what: each request by a client without a token, and by a user who lacks the permission for its key. */
import type { Clients } from "../../../../systems/etcd/client/stubs.ts";
import { LockService } from "../../../../systems/etcd/protocol/generated/lock.ts";
import {
  AlarmRequest_AlarmAction,
  AlarmType,
  AuthService,
  ClusterService,
  KVService,
  LeaseService,
  MaintenanceService,
  type WatchCreateRequest,
} from "../../../../systems/etcd/protocol/generated/rpc.ts";
import { bytes } from "../outcome.ts";
import { FOUNDING, PASSWORDS } from "../random/guarded-requests.ts";
import type { Server } from "../server.ts";
import { type Cases, grant, KEY, LEASE, op, put, watch } from "./case.ts";

/** The user ann may read and write from "a" to "z". This key hangs on a lease. */
export const SECRET = bytes("~secret");

/** Switches authentication on, and logs in root and ann. */
export async function guard(c: Clients): Promise<void> {
  await grant(c);
  await put(c, SECRET, LEASE);
  for (const ask of FOUNDING) await ask(c.auth);
  for (const user of ["root", "ann"]) await c.logIn(user, PASSWORDS[0]);
}

async function watching(
  c: Clients,
  request: Partial<WatchCreateRequest>,
  user: string,
): Promise<string | undefined> {
  const [first] = await watch(c, [request], undefined, user);
  return first?.canceled ? `canceled: ${first.cancelReason}` : undefined;
}

/** One that resolves to a text was refused in these words. */
const REQUESTS: { readonly [name: string]: (c: Clients, user: string) => Promise<unknown> } = {
  Range: (c, user) => c.send(KVService.range, { key: SECRET }, user),
  Put: (c, user) => put(c, SECRET, 0n, user),
  "nested Txn": (c, user) => c.send(KVService.txn, { success: [op.txn(op.range({ key: SECRET }))] }, user),
  "Txn that puts with another's lease": (c, user) =>
    c.send(KVService.txn, { success: [op.put({ key: KEY, lease: LEASE })] }, user),
  Compact: async (c, user) => c.send(KVService.compact, { revision: await put(c, KEY, 0n, "root") }, user),
  Watch: (c, user) => watching(c, { key: SECRET }, user),
  "Watch of all keys from a permitted one on": (c, user) =>
    watching(c, { key: KEY, rangeEnd: bytes("\0") }, user),
  LeaseGrant: (c, user) => grant(c, LEASE + 1n, user),
  LeaseRevoke: (c, user) => c.send(LeaseService.leaseRevoke, { ID: LEASE }, user),
  LeaseKeepAlive: (c, user) => c.stream(LeaseService.leaseKeepAlive, [{ ID: LEASE }], () => true, user),
  "LeaseTimeToLive with keys": (c, user) =>
    c.send(LeaseService.leaseTimeToLive, { ID: LEASE, keys: true }, user),
  LeaseLeases: (c, user) => c.send(LeaseService.leaseLeases, {}, user),
  Lock: (c, user) => c.send(LockService.lock, { name: SECRET, lease: LEASE }, user),
  MemberList: (c, user) => c.send(ClusterService.memberList, {}, user),
  MemberRemove: (c, user) => c.send(ClusterService.memberRemove, { ID: 1n }, user),
  MoveLeader: async (c, user) => {
    const { leader } = await c.send(MaintenanceService.status, {}, "root");
    return c.send(MaintenanceService.moveLeader, { targetID: leader }, user);
  },
  Status: (c, user) => c.send(MaintenanceService.status, {}, user),
  HashKV: (c, user) => c.send(MaintenanceService.hashKv, {}, user),
  Defragment: (c, user) => c.send(MaintenanceService.defragment, {}, user),
  Snapshot: (c, user) => c.stream(MaintenanceService.snapshot, [{}], () => true, user),
  "listing alarms": (c, user) => c.send(MaintenanceService.alarm, {}, user),
  "raising an alarm": (c, user) => {
    const request = { action: AlarmRequest_AlarmAction.ACTIVATE, memberID: 1n, alarm: AlarmType.NOSPACE };
    return c.send(MaintenanceService.alarm, request, user);
  },
  UserList: (c, user) => c.send(AuthService.userList, {}, user),
  "UserGet of the user": (c, user) => c.send(AuthService.userGet, { name: "ann" }, user),
  "RoleGet of the user's role": (c, user) => c.send(AuthService.roleGet, { role: "r" }, user),
  UserChangePassword: (c, user) =>
    c.send(AuthService.userChangePassword, { name: "ann", password: "x" }, user),
  AuthDisable: (c, user) => c.send(AuthService.authDisable, {}, user),
};

const CALLERS = { "": "without a token", ann: "by a user without the permission" };

const TOKENS: { readonly [name: string]: (c: Clients) => Promise<unknown> } = {
  "login with a wrong password": (c) => c.logIn("ann", "wrong"),
  "login of a user without a password": async (c) => {
    await c.send(AuthService.userAdd, { name: "bob", options: { noPassword: true } }, "root");
    return c.logIn("bob", "");
  },
  "login after a password was set for a user without one": async (c) => {
    await c.send(AuthService.userAdd, { name: "bob", options: { noPassword: true } }, "root");
    await c.send(AuthService.userChangePassword, { name: "bob", password: "new" }, "root");
    return c.logIn("bob", "new");
  },
  "Range with a malformed token": (c) => {
    c.tokens.set("ann", "malformed");
    return c.send(KVService.range, { key: KEY }, "ann");
  },
  "Range with the token of a deleted user": async (c) => {
    await c.send(AuthService.userDelete, { name: "ann" }, "root");
    return c.send(KVService.range, { key: KEY }, "ann");
  },
  "UserDelete of root": (c) => c.send(AuthService.userDelete, { name: "root" }, "root"),
};

/** Of a request that is served, only that counts: other cases compare responses. */
async function decision(response: Promise<unknown>): Promise<string> {
  const value = await response;
  return typeof value === "string" ? value : "allowed";
}

export const permissionCases: Cases = Object.fromEntries(
  Object.entries(REQUESTS).flatMap(([request, ask]) =>
    Object.entries(CALLERS).map(([user, caller]) => [
      `${request} ${caller}`,
      ({ clients }: Server) => decision(ask(clients, user)),
    ]),
  ),
);

export const tokenCases: Cases = Object.fromEntries(
  Object.entries(TOKENS).map(([name, ask]) => [
    name,
    ({ clients }) => decision(guard(clients).then(() => ask(clients))),
  ]),
);
