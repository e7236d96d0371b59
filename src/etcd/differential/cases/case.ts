/** A case is a few requests to an empty server. It returns only what two servers of one version have in common. */
import { type Clients, message } from "../../../../systems/etcd/client/stubs.ts";
import * as pb from "../../../../systems/etcd/protocol/generated/rpc.ts";
import type { Area } from "../difference.ts";
import { bytes } from "../outcome.ts";
import type { Server } from "../server.ts";

/** By name. A case that rejects with gRPC's error has that for its outcome. */
export type Cases = { readonly [name: string]: (server: Server) => Promise<unknown> };

export interface Suite {
  readonly cases: Cases;
  /** By default the outcomes decide whether a difference is one of responses or of errors. */
  readonly area?: Area;
  /** Comes before each case. Those of such a suite change nothing if they are refused, so it need not be repeated then. */
  setUp?(clients: Clients): Promise<void>;
}

export const KEY = bytes("k");
export const LEASE = 7n;
export const TTL = 1_000n;

/** Resolves to the revision. */
export async function put(clients: Clients, key: Buffer = KEY, lease = 0n, user = ""): Promise<bigint> {
  const { header } = await clients.send(pb.KVService.put, { key, value: bytes("v"), lease }, user);
  return header?.revision ?? 0n;
}

export function grant(clients: Clients, ID: bigint = LEASE, user = ""): Promise<pb.LeaseGrantResponse> {
  return clients.send(pb.LeaseService.leaseGrant, { ID, TTL }, user);
}

/** The operations of a transaction. */
export const op = {
  put: (fields: Partial<pb.PutRequest>): pb.RequestOp => ({
    request: { $case: "requestPut", requestPut: message(pb.PutRequest, fields) },
  }),
  range: (fields: Partial<pb.RangeRequest>): pb.RequestOp => ({
    request: { $case: "requestRange", requestRange: message(pb.RangeRequest, fields) },
  }),
  delete: (key: Buffer, rangeEnd: Buffer): pb.RequestOp => ({
    request: { $case: "requestDeleteRange", requestDeleteRange: { key, rangeEnd, prevKv: false } },
  }),
  txn: (...success: pb.RequestOp[]): pb.RequestOp => ({
    request: { $case: "requestTxn", requestTxn: { compare: [], success, failure: [] } },
  }),
};

/** Creates watches on one stream, and gives its responses until they are `enough`; by default the first. */
export function watch(
  clients: Clients,
  watches: readonly Partial<pb.WatchCreateRequest>[],
  enough: (responses: readonly pb.WatchResponse[]) => boolean = () => true,
  user = "",
): Promise<pb.WatchResponse[]> {
  const requests = watches.map((fields): pb.WatchRequest => {
    const createRequest = message(pb.WatchCreateRequest, fields);
    return { requestUnion: { $case: "createRequest", createRequest } };
  });
  return clients.stream(pb.WatchService.watch, requests, enough, user);
}

export async function raiseAlarm(clients: Clients, alarm: pb.AlarmType, user = ""): Promise<void> {
  const { header } = await clients.send(pb.KVService.range, { key: KEY }, user);
  const action = pb.AlarmRequest_AlarmAction.ACTIVATE;
  await clients.send(pb.MaintenanceService.alarm, { action, memberID: header?.memberId ?? 0n, alarm }, user);
}
