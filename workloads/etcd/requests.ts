/** What the clients of the workloads on etcd's API have in common: operations of one request, and guards. */
import type { Json, Outcome } from "../../core/history/op.ts";
import type { Runtime } from "../../core/runtime/runtime.ts";
import type { Answer, KvApi, KvRequest, KvResponse } from "./client/api.ts";
import { attemptRead, attemptWrite, ok } from "./client/outcome.ts";
import type { Compare, RequestOp, Revision, TxnRequest } from "./client/request.ts";
import type { Guard } from "./guarded.ts";

/** A client that keeps something between its operations. */
export abstract class KvClient<Options = null> {
  protected readonly api: KvApi;
  protected readonly runtime: Runtime;
  protected readonly options: Options;

  constructor(api: KvApi, runtime: Runtime, options: Options) {
    this.api = api;
    this.runtime = runtime;
    this.options = options;
  }

  close(): void {
    this.api.close();
  }
}

/** An operation that is one request, which may change the store. */
export function sendWrite<R extends KvRequest, Out extends Json>(
  api: KvApi,
  request: R,
  resultOf: (response: KvResponse<R["kind"]>) => Out,
): Promise<Outcome<Out>> {
  return attemptWrite(async () => ok(resultOf(await api.request(request))));
}

/** An operation that is one request, which changes nothing. */
export function sendRead<R extends KvRequest, Out extends Json>(
  api: KvApi,
  request: R,
  resultOf: (response: KvResponse<R["kind"]>) => Out,
): Promise<Outcome<Out>> {
  return attemptRead(async () => ok(resultOf(await api.request(request))));
}

export function revisionOf({ header }: Answer<unknown>): { readonly revision: Revision } {
  return { revision: header.revision };
}

/** Makes `success` if all of `guards` hold, and otherwise nothing. */
export function txn(success: readonly RequestOp[], guards: readonly Compare[] = []): TxnRequest {
  return { kind: "txn", compare: guards, success, failure: [] };
}

/** That a key has not changed since it was read: 0 if it had no value. */
export function unchanged(key: string, modRevision: Revision): Guard {
  return { key, target: "mod", result: "equal", operand: modRevision };
}

/** That a key is still the one that was created at this revision: 0 if it must not exist. */
export function createdAt(key: string, revision: Revision): Guard {
  return { key, target: "create", result: "equal", operand: revision };
}

/** All keys that start with `prefix`, which ends with a slash: "0" is the character after it. */
export function keysUnder(prefix: string): { readonly key: string; readonly rangeEnd: string } {
  return { key: prefix, rangeEnd: `${prefix.slice(0, -1)}0` };
}
