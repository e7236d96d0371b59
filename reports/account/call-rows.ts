/** The rows of the calls that bear on a finding. */

import { groupBy } from "../../core/history/group.ts";
import type { Operation } from "../../core/history/history.ts";
import type { Nanos } from "../../core/history/op.ts";
import { CLIENTS } from "../../core/plan/regions.ts";
import type { MessageRecord } from "../../core/result.ts";
import { RANK, type Row } from "../explain/row.ts";
import { clipped } from "../explain/values.ts";
import { lasting } from "../html/format.ts";
import { replyText, requestText } from "./call-texts.ts";
import { BEGINS, type Call, isStreamed, isWrite, ownerOf, READS } from "./calls.ts";
import { type Focus, isFor } from "./focus.ts";
import { dataOf, isShared } from "./shared-data.ts";

/** A worker's call that has the same reply more often is a poll. */
const POLLS = 3;
/** Of the writes that touch an operation's data and belong to none, and of such reads. */
const MOST_MEDDLING = 2;
const PROMPTLY: Nanos = 300e3;
const LONG_AFTER: Nanos = 10e9;
const REPLY_LENGTH = 36;
const ERROR_LENGTH = 64;

/** Other rows stand for the `shown` requests. If those are `leading`, only faults, errors and the culprit add to them. */
export function callRows(focus: Focus, shown: ReadonlySet<MessageRecord>, leading: boolean): Row[] {
  const { calls, hits, operations, isSmall } = focus;
  const counts = new Map<string, number>();
  for (const key of calls.map(wholeText)) counts.set(key, (counts.get(key) ?? 0) + 1);
  const isPoll = (call: Call): boolean => (counts.get(wholeText(call)) ?? 0) > POLLS;
  const alike = groupBy(calls, ({ request }) => request.what);
  // Its replies may differ, if only in a time or a revision.
  const isRepeatedRead = (call: Call): boolean =>
    !isWrite(call) && Number(alike.get(call.request.what)?.length) > POLLS;
  // Of the calls that an operation's timer repeats after its end, such as renewals, the first and the last are enough.
  const isAmidRepetitions = (call: Call, { completeTime }: Operation): boolean => {
    if (call.request.sent <= completeTime || !isPoll(call)) return false;
    const later = (alike.get(call.request.what) ?? []).filter(
      ({ request: { sent } }) => sent > completeTime && sent <= focus.until,
    );
    return call !== later[0] && call !== later.at(-1);
  };
  const fronts = new Set([...focus.incident.run.history.columns.nodes].map(serviceOf));
  const start = operations[0]?.invokeTime ?? Infinity;
  // A service that does not recover may fail only its probes, which are no operations.
  const refused = calls.findLast(
    ({ request: { from, sent }, replies: [reply] }) =>
      focus.isBroken &&
      from !== CLIENTS &&
      reply?.decoded?.isError &&
      sent >= focus.incident.from &&
      sent <= focus.until,
  );
  const rankOf = (call: Call): number | undefined => {
    const {
      request,
      operation,
      replies: [reply],
    } = call;
    if (hits.includes(call) || call === refused) return RANK.essential;
    if (
      request.from === CLIENTS ||
      isStreamed(call) ||
      request.decoded?.isRoutine ||
      (reply ?? request).sent < start
    )
      return undefined;
    const own = BEGINS.test(request.what) ? RANK.context : READS.test(request.what) ? RANK.read : RANK.write;
    if (operation !== undefined) {
      if (!operations.includes(operation)) return undefined;
      // A call that had yet to arrive cannot have changed the data that the culprit saw.
      if (operation !== focus.culprit && !call.fate && (request.arrived ?? 0) > focus.until) return undefined;
      if (reply?.decoded?.isError) return RANK.result;
      if (focus.polls.includes(operation) || isAmidRepetitions(call, operation)) return RANK.detail;
      if (!focus.involved.includes(operation))
        return operation === focus.culprit ? RANK.context : RANK.detail;
      return hits.some((hit) => hit.request.what === request.what) ? RANK.result : own;
    }
    // It serves a check of readiness, or a probe.
    if (typeof request.serves === "number" && !focus.isForOperation(request.serves)) return undefined;
    if (isFor(operations, call)) return isPoll(call) || !isFor(focus.involved, call) ? RANK.detail : own;
    // The replicas of a dependency, such as etcd, probe each other all the time.
    if (serviceOf(request.from) === serviceOf(request.to) && !fronts.has(serviceOf(request.to)))
      return undefined;
    return isSmall && !isPoll(call) && !isRepeatedRead(call) && call.replies.length > 0 && !isEmpty(call)
      ? Math.max(own, RANK.read)
      : undefined;
  };
  const meddling = meddlingIn(focus, start, isPoll);
  const remembered = rememberedRead(focus);
  return calls.flatMap((call) => {
    if (call.request.sent > focus.until || shown.has(call.request)) return [];
    if (call === remembered) {
      const row = rowOf(call, Math.min(RANK.read, rankOf(call) ?? RANK.read), focus);
      return { ...row, text: `to ${call.request.to}: ${row.text}` };
    }
    const ranks = [rankOf(call), meddling.get(call)].filter((each) => each !== undefined);
    if (ranks.length === 0) return [];
    const rank = Math.min(...ranks);
    const isCulprit = call.operation !== undefined && call.operation === focus.culprit;
    const row =
      !leading || call.hitBy
        ? timed(rowOf(call, rank, focus), call, focus)
        : rowOf(call, rank <= RANK.result ? RANK.context : isCulprit ? RANK.read : RANK.detail, focus);
    return isCulprit && isReadOfReplica(call, focus)
      ? { ...row, text: `to ${call.request.to}: ${row.text}` }
      : row;
  });
}

/** Whether another member of the same database could have answered the read. */
function isReadOfReplica({ request: { to, what, decoded } }: Call, { incident }: Focus): boolean {
  const hasPeers = incident.scene.nodes.some((node) => node !== to && serviceOf(node) === serviceOf(to));
  return hasPeers && READS.test(what) && decoded?.protocol !== "http" && decoded?.protocol !== "grpc";
}

/** If a node gave the wrong result without asking anybody, the last HTTP read that it had made in the background. */
function rememberedRead({ calls, culprit, isBroken }: Focus): Call | undefined {
  const asked = calls.find(
    ({ request, replies }) =>
      request.from === CLIENTS && culprit && replies.at(-1)?.arrived === culprit.completeTime,
  )?.request;
  if (asked === undefined || isBroken) return undefined;
  const made = calls.filter(
    ({ request }) => request.from === asked.to && serviceOf(request.to) !== serviceOf(asked.to),
  );
  if (
    made.some(({ request, operation }) => operation === culprit || request.serves === asked.decoded?.exchange)
  )
    return undefined;
  return made.findLast(
    ({ request: { decoded, what, serves }, operation, replies: [reply] }) =>
      decoded?.protocol === "http" &&
      what.startsWith("GET ") &&
      operation === undefined &&
      typeof serves !== "number" &&
      !reply?.decoded?.isError &&
      (reply?.arrived ?? Infinity) <= (asked.arrived ?? 0),
  );
}

/**
 * The ranks of the last calls that are tied to no operation, and touch the rows or keys of one in the account. Work in the
 * background may be the culprit, so even a poll counts if it writes.
 */
function meddlingIn(
  { calls, operations, culprit, until }: Focus,
  start: Nanos,
  isPoll: (call: Call) => boolean,
): Map<Call, number> {
  const made = calls.filter(
    ({ request }) =>
      request.from !== CLIENTS && request.decoded && !request.decoded.isRoutine && request.sent <= until,
  );
  const own = made.filter(({ operation }) => operation && operations.includes(operation));
  const data = own.map((call) => [call, dataOf(call)] as const);
  // What comes after the culprit's last call cannot have changed its result.
  const end = own.findLast(({ operation }) => operation === culprit)?.request.sent ?? until;
  const last = (rank: number, isWanted: (call: Call) => boolean): (readonly [Call, number])[] => {
    const found = new Map<string, Call>();
    for (const call of made.toReversed()) {
      const { sent, serves } = call.request;
      if (found.size === MOST_MEDDLING || sent < start) break;
      if (sent > end || ownerOf(call) || typeof serves === "number" || isStreamed(call) || isEmpty(call))
        continue;
      if (!isWanted(call) || found.has(wholeText(call))) continue;
      const its = dataOf(call);
      if (data.some(([other, theirs]) => other !== call && isShared(its, theirs)))
        found.set(wholeText(call), call);
    }
    return [...found.values()].map((call) => [call, rank]);
  };
  return new Map([
    ...last(RANK.write, isWrite),
    ...last(RANK.read, (call) => !isWrite(call) && !isPoll(call)),
  ]);
}

/** A call that comes long after the last operation says so, since only a timer explains it. */
function timed(row: Row, { request: { sent, serves }, operation }: Call, { operations, nameOf }: Focus): Row {
  const last = operations.findLast(({ invokeTime }) => invokeTime <= sent);
  if (operation || typeof serves === "number" || !last || sent - last.completeTime < LONG_AFTER) return row;
  const when = `${lasting(sent - last.completeTime)} after ${nameOf(last)}`;
  return { ...row, outcome: [row.outcome, when].filter(Boolean).join("; ") };
}

function serviceOf(node: string): string {
  return node.replace(/\d+$/, "");
}

function wholeText({ request, replies }: Call): string {
  return [request, ...replies].map(({ what }) => what).join(" ");
}

function isEmpty({ replies }: Call): boolean {
  return replies.every(({ what }) => /^(?:\(?(?:nil|null)\)?|\[\]|(?:SELECT|UPDATE|DELETE) 0)$/.test(what));
}

export function rowOf(call: Call, rank: number, focus: Focus): Row {
  const { request, replies, fate } = call;
  const operation = ownerOf(call);
  const reply = replies.map((each) => replyText(each, request)).join(" | ");
  const isHit = focus.hits.includes(call);
  return {
    time: request.sent,
    order: orderOf(call, focus),
    rank,
    node: request.from,
    exchange: request.decoded?.exchange,
    who: operation === undefined ? request.from : focus.nameOf(operation),
    text: requestText(request),
    sites: focus.sitesOf(request.site),
    outcome: [clipped(reply, replies[0]?.decoded?.isError ? ERROR_LENGTH : REPLY_LENGTH), fate]
      .filter(Boolean)
      .join("; "),
    role: isHit ? "fault" : undefined,
  };
}

/**
 * When it arrived, or was answered if it had to wait, as for a lock; but before the end of a caller that died meanwhile.
 * A write whose commit was held stands before the calls that have overtaken it.
 */
function orderOf({ request, replies: [reply], held = 0 }: Call, { incident }: Focus): Nanos {
  const end = incident.scene.outages.find(({ node, from }) => node === request.from && from >= request.sent);
  // The end of a held request arrives only with its commit.
  const arrived = held > 0 ? request.sent : (request.arrived ?? request.sent);
  const done = reply === undefined ? arrived : reply.sent - held;
  return Math.min(done > arrived + PROMPTLY ? done : arrived, end?.from ?? Infinity);
}
