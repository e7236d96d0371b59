/** Compares one completed operation with one state of the model, and names what is wrong with it. */
import type { ResponseOp, WatchCreateRequest, WatchEvent } from "../client/request.ts";
import { difference, show } from "./difference.ts";
import * as error from "./model/errors.ts";
import { keyOf, type LockRequest, ownerOf } from "./model/locks.ts";
import { expectationOf } from "./model/model.ts";
import { Permissions } from "./model/permissions.ts";
import { keysOf, type State } from "./model/state.ts";
import { eventsOwed, intervalOf, isInvalid, startOf } from "./model/watches.ts";
import {
  type ApiRequest,
  mayWrite,
  NOBODY,
  type Refusal,
  type Reply,
  type Served,
  serviceOf,
  type Transcript,
} from "./signature.ts";

export interface Mismatch {
  /** The anomaly. Each kind of mistake has its own, so that a hunt tells bugs apart. */
  readonly name: string;
  readonly detail: string;
}

export interface Comparison {
  readonly mismatch?: Mismatch;
  /** The state to go on from. Missing after a mismatch that leaves the server's state unknown. */
  readonly after?: State;
}

export interface Circumstances {
  readonly user: string;
  /** A fault may have compacted the store. */
  readonly faulty: boolean;
}

const WRONG_HEADER = "wrong header revision";

function found(name: string, detail: string, after?: State): Comparison {
  return { mismatch: { name, detail }, ...(after && { after }) };
}

/** Whether the header of the response has the revision at which the request took effect. */
export function reportsRevision(request: ApiRequest): boolean {
  if (request.kind === "lock" || request.kind === "leader") return false;
  if (request.kind === "lease-grant" || request.kind === "lease-revoke") return true;
  return ["kv", "lock", "election"].includes(serviceOf(request));
}

export function compareReply(
  state: State,
  request: ApiRequest,
  reply: Reply,
  circumstances: Circumstances,
): Comparison {
  if ("error" in reply) return compareRefusal(state, request, reply, circumstances);
  const { errors, after, response } = expectationOf(state, request, circumstances.user, reply.response);
  const { revision } = after.head;
  const wrongRevision = reportsRevision(request) && reply.revision !== revision;
  const wrong = wrongRevision
    ? `the header's revision is ${reply.revision}, expected ${revision}`
    : Object.keys({ ...response, ...(request.kind === "put" && reply.response) })
        .map((field) => difference(reply.response[field], response[field], field))
        .find((words) => words !== undefined);
  const [refusal] = errors.required;
  if (refusal !== undefined) {
    const { mismatch } = accepted(state, request, circumstances.user, errors.required);
    // The model cannot hold an alarm of a type that does not exist.
    const isKnown = wrong === undefined && refusal !== error.UNKNOWN_ALARM_TYPE;
    return { ...(mismatch && { mismatch }), ...(isKnown && { after }) };
  }
  if (wrong === undefined) {
    const inner = wrongInnerRevision(reply.response as ResponseOp, state.head.revision, revision);
    return inner === undefined ? { after } : found(WRONG_HEADER, inner, after);
  }
  if (wrongRevision && reply.revision < revision && !mayWrite(request))
    return found("stale response", wrong, state);
  if (wrongRevision) return found("wrong revision", wrong);
  if (request.kind === "hash-kv") return found("stale hash", wrong, after);
  if (serviceOf(request) === "kv") {
    const [actual, expected] = [reply.response, response].map((one) =>
      withoutKeysOnlyLeases(request, one as ResponseOp),
    );
    if (difference(actual, expected, "") === undefined)
      return found("wrong lease in keys-only range", wrong, after);
  }
  return wrongResponse(request, wrong);
}

/**
 * The header of an operation in a transaction has the transaction's revision from the first change on. Until then, etcd
 * gives the revision before the transaction. It documents neither, so a header may also be empty.
 */
function wrongInnerRevision(txn: ResponseOp, before: number, after: number): string | undefined {
  if (txn.kind !== "txn") return undefined;
  const flat = (op: ResponseOp): ResponseOp[] => (op.kind === "txn" ? op.responses.flatMap(flat) : [op]);
  let least = before;
  for (const [i, op] of flat(txn).entries()) {
    if (op.kind === "put" || (op.kind === "delete-range" && op.deleted > 0)) least = after;
    const revision = txn.revisions?.[i] ?? 0;
    if (revision !== 0 && revision !== least && revision !== after)
      return `the header of response ${i + 1} in the transaction (${op.kind}) has revision ${revision}, expected ${least}`;
  }
  return undefined;
}

/** The response without the leases in its ranges of keys only, as etcd 3.7 gives it (etcd-io/etcd#22209). */
function withoutKeysOnlyLeases(request: ApiRequest | undefined, response: ResponseOp): ResponseOp {
  if (request?.kind === "range" && request.keysOnly === true && response.kind === "range")
    return { ...response, kvs: response.kvs.map((kv) => ({ ...kv, lease: "0" })) };
  if (request?.kind !== "txn" || response.kind !== "txn") return response;
  const branch = response.succeeded ? request.success : request.failure;
  return {
    kind: "txn",
    succeeded: response.succeeded,
    responses: response.responses.map((one, i) => withoutKeysOnlyLeases(branch[i], one)),
  };
}

function wrongResponse(request: ApiRequest, detail: string): Comparison {
  switch (serviceOf(request)) {
    case "kv":
      return found("wrong key-value response", detail);
    case "lease":
      return found("wrong lease response", detail);
    case "auth":
      return found("wrong auth response", detail);
    case "lock":
    case "election":
      return found("wrong lock owner", detail);
    default:
      return found("wrong maintenance response", detail);
  }
}

function compareRefusal(
  state: State,
  request: ApiRequest,
  reply: Refusal,
  { user, faulty }: Circumstances,
): Comparison {
  const { errors } = expectationOf(state, request, user);
  errors.allow(faulty && namesRevision(request), error.COMPACTED);
  const detail = `it was refused with "${reply.error}"`;
  if (errors.has(reply.error)) {
    const code = error.codeOf(reply.error);
    // The lock and election services pass on the message alone.
    const recoded = reply.code === "UNKNOWN" && ["lock", "election"].includes(serviceOf(request));
    if (reply.code === code || recoded) return { after: state };
    return found("wrong error code", `${detail} and code ${reply.code}, expected ${code}`, state);
  }
  // The server raised it by itself, so the model's alarms are wrong from here on.
  if (reply.error === error.CORRUPT || reply.error === error.NO_SPACE)
    return found("valid request refused", `${detail}, and no client has activated that alarm`);
  if (errors.required.length > 0)
    return found("wrong error", `${detail}, expected "${errors.required[0]}"`, state);
  if (reply.error === error.DENIED) return found("permitted request denied", detail, state);
  if (reply.error === error.COMPACTED || reply.error === error.FUTURE_REVISION)
    return found(
      "available revision refused",
      `${detail}; revisions ${state.compacted || 1} to ${state.head.revision} exist`,
      state,
    );
  return found("valid request refused", detail, state);
}

function namesRevision(request: ApiRequest): boolean {
  if (request.kind === "txn") return [...request.success, ...request.failure].some(namesRevision);
  return "revision" in request && (request.revision ?? 0) > 0;
}

/** A request was served that had to be refused with one of `errors`. */
export function accepted(
  state: State,
  request: ApiRequest,
  user: string,
  errors: readonly string[],
): Comparison {
  const detail = `it was served, expected "${errors[0]}"`;
  if (errors.includes(error.DUPLICATE_KEY))
    return found("duplicate key accepted", `it was served, expected "${error.DUPLICATE_KEY}"`);
  switch (errors[0]) {
    case error.DENIED:
      return bypass(state, request, user, detail);
    case error.NO_SPACE:
    case error.CORRUPT:
      return errors[0] === error.NO_SPACE &&
        request.kind === "txn" &&
        !refusedFlat(state, request, user, error.NO_SPACE)
        ? found("alarm ignored by nested transaction", detail)
        : found("alarm ignored", detail);
    case error.COMPACTED:
    case error.FUTURE_REVISION:
      return found("unavailable revision served", detail);
    case error.INVALID_SORT:
      return found("invalid sort option accepted", detail);
    case error.INVALID_MANAGEMENT:
      if (request.kind === "role-grant-permission") return found("empty permission range accepted", detail);
  }
  return found("invalid request accepted", detail);
}

function bypass(state: State, request: ApiRequest, user: string, detail: string): Comparison {
  const service = serviceOf(request);
  // An alarm lifts all checks of a transaction, also in releases that have fixed the next two bugs.
  if (request.kind === "txn" && state.alarms.length > 0)
    return found("permission bypass under alarm", detail);
  if (request.kind === "txn" && !refusedFlat(state, request, user, error.DENIED))
    return found("permission bypass in nested transaction", detail);
  if (request.kind === "txn" && !refusedFlat(state, withPlainPuts(request), user, error.DENIED))
    return found("permission bypass by put in transaction", detail);
  if (request.kind === "compact" || service === "maintenance" || service === "cluster")
    return found("permission bypass by maintenance request", detail);
  // To revoke a lease that has keys is to delete them, which every release of etcd checks.
  const deletes = request.kind === "lease-revoke" && keysOf(state, request.id).length > 0;
  if (service === "lease" && !deletes)
    return user === NOBODY || state.users.has(user)
      ? found("permission bypass by lease request", detail)
      : found("permission bypass by deleted user", detail);
  return state.alarms.length > 0
    ? found("permission bypass under alarm", detail)
    : found("permission bypass", detail);
}

type Txn = Extract<ApiRequest, { readonly kind: "txn" }>;

/** Whether the transaction gets the error without its nested ones too. */
function refusedFlat(state: State, txn: Txn, user: string, refusal: string): boolean {
  const flat = (ops: Txn["success"]) => ops.filter(({ kind }) => kind !== "txn");
  const outer = { ...txn, success: flat(txn.success), failure: flat(txn.failure) };
  return expectationOf(state, outer, user).errors.required.includes(refusal);
}

function withPlainPuts(txn: Txn): Txn {
  const plain = (ops: Txn["success"]) =>
    ops.map((op) => (op.kind === "put" ? { ...op, lease: "0", prevKv: false } : op));
  return { ...txn, success: plain(txn.success), failure: plain(txn.failure) };
}

/** The second half of a lock or a campaign that was won. */
export function compareOwner(state: State, request: LockRequest, { response }: Served): Comparison {
  const owner = ownerOf(state, request.name);
  const wrong =
    difference(keyOf(request), owner?.key, "the winner's key") ??
    difference(response.key, owner?.key, "key") ??
    difference(response.revision, owner?.createRevision, "revision");
  return wrong === undefined ? { after: state } : found("wrong lock owner", wrong);
}

/** A watch, and why it was not created. */
export type Creation = { readonly request: WatchCreateRequest; readonly refusal: string | null };

/** `earlier`: those before it on its stream. */
export function compareCreation(
  state: State,
  { request, refusal }: Creation,
  earlier: readonly Creation[],
  user: string,
): Comparison {
  const errors = new error.Errors();
  new Permissions(state, user, errors).need("read", intervalOf(request));
  const watch = `the watch ${show(request)}`;
  const namesakes = earlier.filter((other) => request.watchId && other.request.watchId === request.watchId);
  if (refusal === null && namesakes.some((other) => other.refusal === null))
    return found("invalid watch accepted", `${watch} was created, although its id was in use`, state);
  if (namesakes.length > 0 && refusal?.endsWith(error.DUPLICATE_WATCH)) return { after: state };
  if (refusal === null)
    return errors.required.length === 0
      ? { after: state }
      : found("permission bypass by watch", `${watch} was created, expected "${error.DENIED}"`, state);
  if (errors.has(error.DENIED) || isInvalid(request)) return { after: state };
  return found("valid watch canceled", `${watch} was refused with "${refusal}"`, state);
}

/** A watch may end early, but until then it delivers all that it is owed, in order, and nothing else. */
export function compareTranscript(state: State, transcript: Transcript, faulty: boolean): Comparison {
  const { request, responses } = transcript;
  const start = startOf(transcript);
  const watch = `the watch ${show(request)}, created at revision ${transcript.created},`;
  if (isInvalid(request))
    return responses.every(({ kind }) => kind === "canceled")
      ? { after: state }
      : found("invalid watch accepted", `${watch} was served`, state);
  const compacted = faulty ? state.head.revision : state.compacted;
  const owed = eventsOwed(state.head, transcript);
  let next = 0;
  for (const [i, { kind, revision, events, compactRevision, fragment, requested }] of responses.entries()) {
    const unasked = fragment
      ? request.fragment !== true
      : kind === "progress" && !requested && request.progressNotify !== true;
    if (unasked)
      return found(
        "wrong watch event",
        `${watch} got a ${fragment ? "fragment" : "progress notification"} without asking`,
        state,
      );
    if (kind !== "events" && responses[i - 1]?.fragment === true)
      return found("wrong watch event", `${watch} got a fragment that nothing completed`, state);
    for (const event of events) {
      const expected = owed[next++];
      const isIt = ({ kv }: WatchEvent): boolean =>
        kv.key === event.kv.key && kv.modRevision === event.kv.modRevision;
      if (expected !== undefined && !isIt(expected) && owed.slice(next).some(isIt))
        return found("missing watch event", `${watch} skipped ${show(expected)}`, state);
      const wrong = difference(event, expected && asDelivered(expected, event, request, compacted), "event");
      if (wrong !== undefined) return found("wrong watch event", `in ${watch} ${wrong}`, state);
    }
    const waiting = owed[next];
    if (kind === "progress" && waiting !== undefined && waiting.kv.modRevision <= revision)
      return found(
        "progress ahead of events",
        `${watch} reported revision ${revision} without ${show(waiting)}`,
        state,
      );
    if (kind === "canceled" && !(start < compactRevision && compactRevision <= compacted))
      return found(
        "valid watch canceled",
        `${watch} was canceled with compact revision ${compactRevision}`,
        state,
      );
  }
  const header = wrongWatchHeader(transcript, state.head.revision);
  return header === undefined ? { after: state } : found(WRONG_HEADER, `${watch} ${header}`, state);
}

/** A header has a revision that the store has reached, and that may be ahead of the events in its response. */
function wrongWatchHeader({ created, responses }: Transcript, head: number): string | undefined {
  for (const { revision, events } of [{ revision: created, events: [] }, ...responses]) {
    const last = events.at(-1)?.kv.modRevision ?? 0;
    if (revision < last) return `got the event of revision ${last} under a header with revision ${revision}`;
    if (revision > head)
      return `got a header with revision ${revision}, but the store was at revision ${head}`;
  }
  return undefined;
}

/** The previous value is gone once it is compacted. Releases differ in it for a key that one revision changes twice. */
function asDelivered(
  { prevKv, ...event }: WatchEvent,
  seen: WatchEvent,
  request: WatchCreateRequest,
  compacted: number,
): WatchEvent {
  if (request.prevKv !== true || prevKv === undefined) return event;
  const { modRevision } = event.kv;
  if (prevKv.modRevision === modRevision) return { ...event, ...(seen.prevKv && { prevKv: seen.prevKv }) };
  return seen.prevKv === undefined && modRevision <= compacted ? event : { ...event, prevKv };
}
