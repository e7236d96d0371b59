/** Cases for every service of the gRPC API, and for the limits and malformed requests that random ones leave out. */
import type { Clients } from "../../../../systems/etcd/client/stubs.ts";
import { ElectionService } from "../../../../systems/etcd/protocol/generated/election.ts";
import { HealthService } from "../../../../systems/etcd/protocol/generated/health.ts";
import { LockService } from "../../../../systems/etcd/protocol/generated/lock.ts";
import {
  AlarmType,
  AuthService,
  ClusterService,
  KVService,
  LeaseService,
  MaintenanceService,
  type Member,
  type RangeRequest_SortTarget,
  type RequestOp,
  type WatchResponse,
} from "../../../../systems/etcd/protocol/generated/rpc.ts";
import { bytes } from "../outcome.ts";
import { type Cases, grant, KEY, LEASE, op, put, raiseAlarm, TTL, watch } from "./case.ts";

type Ask = (clients: Clients) => Promise<unknown>;

const MEBIBYTE = 1 << 20;
const NOBODY = 1n;
const txn = (c: Clients, ...success: RequestOp[]): Promise<unknown> => c.send(KVService.txn, { success });

/** Resolves to the revision of a put, before which the history is gone. */
async function compacted(c: Clients): Promise<bigint> {
  await put(c);
  const revision = await put(c);
  await c.send(KVService.compact, { revision, physical: true });
  return revision;
}

const store: { readonly [name: string]: Ask } = {
  "Put of 1 MiB": (c) => c.send(KVService.put, { key: KEY, value: Buffer.alloc(MEBIBYTE) }),
  "Put of 1.75 MiB": (c) => c.send(KVService.put, { key: KEY, value: Buffer.alloc(1.75 * MEBIBYTE) }),
  "Put of 3 MiB": (c) => c.send(KVService.put, { key: KEY, value: Buffer.alloc(3 * MEBIBYTE) }),
  "Range at a compacted revision": async (c) =>
    c.send(KVService.range, { key: KEY, revision: (await compacted(c)) - 1n }),
  "Range with a limit and a count": async (c) => {
    for (const key of "abc") await put(c, bytes(key));
    return c.send(KVService.range, { key: bytes("a"), rangeEnd: bytes("z"), limit: 1n });
  },
  "Compact twice": async (c) => c.send(KVService.compact, { revision: await compacted(c) }),
  "Compact at a future revision": async (c) => c.send(KVService.compact, { revision: (await put(c)) + 1n }),
  "Txn of 129 operations": (c) => txn(c, ...Array.from({ length: 129 }, () => op.range({ key: KEY }))),
  "Txn with an empty operation": (c) => txn(c, { request: undefined }),
  "Txn with a range at a negative revision": async (c) => {
    await compacted(c);
    return txn(c, op.range({ key: KEY, revision: -1n }));
  },
  "Txn that puts a key, and deletes all from it on": (c) =>
    txn(c, op.put({ key: KEY }), op.delete(KEY, bytes("\0"))),
};

const leases: { readonly [name: string]: Ask } = {
  "LeaseGrant with a TTL of 0": (c) => c.send(LeaseService.leaseGrant, { ID: LEASE }),
  "LeaseGrant with a negative id": (c) => grant(c, -LEASE),
  LeaseKeepAlive: async (c) => {
    await grant(c);
    return c.stream(LeaseService.leaseKeepAlive, [{ ID: LEASE }], () => true);
  },
  "LeaseKeepAlive of an unknown lease": (c) =>
    c.stream(LeaseService.leaseKeepAlive, [{ ID: LEASE }], () => true),
  LeaseTimeToLive: async (c) => {
    await grant(c);
    await put(c, KEY, LEASE);
    const response = await c.send(LeaseService.leaseTimeToLive, { ID: LEASE, keys: true });
    return {
      ...response,
      TTL: response.TTL > 0n && response.TTL <= TTL ? "at most the granted one" : response.TTL,
    };
  },
  "LeaseTimeToLive of an unknown lease": (c) => c.send(LeaseService.leaseTimeToLive, { ID: LEASE }),
  LeaseLeases: async (c) => {
    await grant(c);
    return c.send(LeaseService.leaseLeases);
  },
};

const eventsOf = (responses: readonly WatchResponse[]): WatchResponse["events"] =>
  responses.flatMap(({ events }) => events);
const isOver = (responses: readonly WatchResponse[]): boolean => responses.some(({ canceled }) => canceled);

const watches: { readonly [name: string]: Ask } = {
  "Watch from a negative revision": (c) => watch(c, [{ key: KEY, startRevision: -1n }]),
  "Watch of a range that ends before it begins": (c) => watch(c, [{ key: KEY, rangeEnd: bytes("a") }]),
  "Watch with an id that is taken": (c) => {
    const request = { key: KEY, watchId: 5n };
    return watch(c, [request, request], ({ length }) => length === 2);
  },
  "Watch from a compacted revision": async (c) =>
    watch(c, [{ key: KEY, startRevision: (await compacted(c)) - 1n }], isOver),
  "Watch from a delete at which the history was compacted": async (c) => {
    const startRevision = (await put(c)) + 1n;
    await c.send(KVService.deleteRange, { key: KEY });
    await c.send(KVService.compact, { revision: startRevision, physical: true });
    const last = await put(c);
    const hasLast = (responses: readonly WatchResponse[]): boolean =>
      isOver(responses) || eventsOf(responses).some(({ kv }) => kv?.modRevision === last);
    const events = eventsOf(await watch(c, [{ key: KEY, startRevision }], hasLast));
    return { events: events.map(({ type }) => (type === 0 ? "PUT" : "DELETE")).join(", ") };
  },
};

const coordination: { readonly [name: string]: Ask } = {
  "Lock and Unlock": async (c) => {
    await grant(c);
    const locked = await c.send(LockService.lock, { name: KEY, lease: LEASE });
    return [locked, await c.send(LockService.unlock, { key: locked.key })];
  },
  "Lock with an unknown lease": (c) => c.send(LockService.lock, { name: KEY, lease: LEASE }),
  "Campaign, Proclaim, Leader and Resign": async (c) => {
    await grant(c);
    const { leader } = await c.send(ElectionService.campaign, { name: KEY, lease: LEASE, value: bytes("1") });
    await c.send(ElectionService.proclaim, { leader, value: bytes("2") });
    const elected = await c.send(ElectionService.leader, { name: KEY });
    return [leader, elected, await c.send(ElectionService.resign, { leader })];
  },
  "Leader of an election without one": (c) => c.send(ElectionService.leader, { name: KEY }),
  "Proclaim without a leader key": (c) => c.send(ElectionService.proclaim),
};

/** Its id and addresses are each server's own. */
const shapeOf = ({ name, isLearner, peerURLs, clientURLs }: Member): object => ({
  name,
  isLearner,
  peerURLs: peerURLs.length,
  clientURLs: clientURLs.length,
});
/** The fields that are set; their values are sizes, indexes and hashes. */
const fieldsOf = (response: object): object => ({
  fields: Object.entries(response).flatMap(([name, value]) => (value && value.length !== 0 ? [name] : [])),
});

const operations: { readonly [name: string]: Ask } = {
  MemberList: async (c) => {
    const { header, members } = await c.send(ClusterService.memberList);
    return { header, members: members.map(shapeOf) };
  },
  "MemberAdd with a malformed URL": (c) => c.send(ClusterService.memberAdd, { peerURLs: ["no url"] }),
  "MemberRemove of an unknown member": (c) => c.send(ClusterService.memberRemove, { ID: NOBODY }),
  "MemberPromote of an unknown member": (c) => c.send(ClusterService.memberPromote, { ID: NOBODY }),
  "MoveLeader to an unknown member": (c) => c.send(MaintenanceService.moveLeader, { targetID: NOBODY }),
  Status: async (c) => fieldsOf(await c.send(MaintenanceService.status)),
  Hash: async (c) => fieldsOf(await c.send(MaintenanceService.hash)),
  HashKV: async (c) => {
    await compacted(c);
    return fieldsOf(await c.send(MaintenanceService.hashKv, { revision: await put(c) }));
  },
  "HashKV at the compact revision": async (c) =>
    fieldsOf(await c.send(MaintenanceService.hashKv, { revision: await compacted(c) })),
  Defragment: (c) => c.send(MaintenanceService.defragment),
  "Downgrade to a malformed version": (c) => c.send(MaintenanceService.downgrade, { version: "none" }),
  "Put under the alarm NOSPACE": (c) => raiseAlarm(c, AlarmType.NOSPACE).then(() => put(c)),
  "nested Txn that puts under the alarm NOSPACE": (c) =>
    raiseAlarm(c, AlarmType.NOSPACE).then(() => txn(c, op.txn(op.put({ key: KEY })))),
  "gRPC health check": (c) => c.send(HealthService.check),
};

const addRole = (c: Clients): Promise<unknown> => c.send(AuthService.roleAdd, { name: "r" });

const accounts: { readonly [name: string]: Ask } = {
  AuthStatus: async (c) => ({ enabled: (await c.send(AuthService.authStatus)).enabled }),
  "AuthEnable without the user root": (c) => c.send(AuthService.authEnable),
  "Authenticate while authentication is off": (c) => c.logIn("root", "none"),
  "UserAdd without a name": (c) => c.send(AuthService.userAdd, { password: "p" }),
  "RoleAdd without a name": (c) => c.send(AuthService.roleAdd),
  "RoleGrantPermission for an empty range": async (c) => {
    await addRole(c);
    const perm = { permType: 0, key: KEY, rangeEnd: bytes("a") } as const;
    return c.send(AuthService.roleGrantPermission, { name: "r", perm });
  },
};

/** Some versions crash on these, and have to be started again. */
const malformed: { readonly [name: string]: Ask } = {
  "RoleGrantPermission without a permission": (c) =>
    addRole(c).then(() => c.send(AuthService.roleGrantPermission, { name: "r" })),
  "Range with an unknown sort target": async (c) => {
    await put(c);
    return c.send(KVService.range, { key: KEY, sortOrder: 1, sortTarget: 9 as RangeRequest_SortTarget });
  },
};

export const apiCases: Cases = Object.fromEntries(
  Object.entries({
    ...store,
    ...leases,
    ...watches,
    ...coordination,
    ...operations,
    ...accounts,
    ...malformed,
  }).map(([name, ask]) => [name, ({ clients }) => ask(clients)]),
);
