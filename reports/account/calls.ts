/** The calls that services made, from a run's messages: each with its reply, its fate and its operation. */
import type { CallSite } from "../../core/cluster/call-site.ts";
import type { Fields } from "../../core/history/fault-spans.ts";
import type { Operation } from "../../core/history/history.ts";
import type { Nanos } from "../../core/history/op.ts";
import { CLIENTS } from "../../core/plan/regions.ts";
import type { MessageRecord } from "../../core/result.ts";
import type { Recording } from "../explain/incident.ts";
import type { Scene } from "../explain/scene.ts";
import { idsIn, isAbout } from "../explain/subject.ts";
import { lasting } from "../html/format.ts";

export interface Call {
  readonly request: MessageRecord;
  readonly replies: MessageRecord[];
  /** The client's operation for which it may have been made. It helps to choose calls, and is shown only if `isTied`. */
  operation?: Operation | undefined;
  /** Whether more than its time shows that it was made for a request. */
  isTied?: boolean;
  /** What a fault did to it. */
  fate?: string | undefined;
  /** The fault that says that it hit this call. */
  hitBy?: string;
  /** For how long at most its write was done but not yet committed, because of a fault. */
  held?: Nanos;
}

/** A message is late if it takes this long, and this many times as long as most. */
const LATE = { least: 100e6, factor: 10 };
/** An earlier call without a reply was waiting by design, as a blocking pop does. */
export const IN_FLIGHT: Nanos = 100e6;

export const BEGINS =
  /^(?:begin|start transaction|set (?:local|transaction|session|names|autocommit)|savepoint|multi)\b/i;
export const READS = /^(?:select|[hm]?get\w*|exists|[lz]range|lindex|sismember|smembers|ping|KV\/Range)\b/i;

const CLOSED = "the connection is closed in place of the reply";

/** The requests of clients too, in the order in which they were sent. */
export function callsOf(run: Recording, scene: Scene): Call[] {
  const messages = (run.messages ?? []).toSorted((a, b) => a.sent - b.sent);
  const calls = paired(messages, new Set(run.history.columns.nodes));
  findOperations(calls, run.history.client);
  for (const transaction of transactionsIn(calls)) shareOperation(transaction);
  if (scene.spans.length === 0) return calls;
  const transits = messages.map(transitOf).sort((a, b) => a - b);
  const late = Math.max(LATE.least, LATE.factor * (transits[transits.length >> 1] ?? 0));
  for (const call of calls) call.fate = fateOf(call, scene, late);
  for (const { kind, time, detail } of run.trace) {
    if (kind === "fault-connection") {
      const waiting = hitAt(
        time,
        detail,
        calls.filter(({ replies }) => replies.length === 0),
      );
      if (waiting !== undefined) waiting.fate ??= "gets no reply";
    }
    const hit = kind === "fault-call" ? hitAt(time, detail, calls) : undefined;
    if (hit === undefined) continue;
    hit.hitBy = String(detail.fault);
    // The trace has whole milliseconds.
    if (typeof detail.heldMs === "number") hit.held = (detail.heldMs + 1) * 1e6;
    hit.fate =
      (detail.action === "slow-commit" ? slowCommit(hit, detail, calls) : injected(hit, detail)) ?? hit.fate;
  }
  return calls;
}

/** In a protocol that is not understood, requests come from the user's code or from the `fronts` that clients call. */
function paired(messages: readonly MessageRecord[], fronts: ReadonlySet<string>): Call[] {
  const calls: Call[] = [];
  const open = new Map<string, Call>();
  const ofGrpc = new Set(
    messages.flatMap(({ decoded, connection }) => (decoded?.protocol === "grpc" ? connection : [])),
  );
  for (const message of messages) {
    const { decoded, connection, from, to, site, what } = message;
    // HTTP/2 and TLS have messages that belong to no call, such as pings and handshakes.
    if (connection === undefined || (!decoded && (ofGrpc.has(connection) || what.startsWith("TLS "))))
      continue;
    const key = `${connection} ${decoded?.exchange}`;
    const call = open.get(key);
    const isReply = decoded ? decoded.role === "response" : call?.request.to === from;
    if (isReply) call?.replies.push(message);
    else if (decoded !== undefined || ((site !== undefined || fronts.has(from)) && to !== CLIENTS)) {
      const made = { request: message, replies: [] };
      calls.push(made);
      open.set(key, made);
    }
  }
  return calls;
}

function findOperations(calls: readonly Call[], operations: readonly Operation[]): void {
  const byExchange = new Map<number | undefined, Call>();
  const answers = new Set(
    calls.map(({ request, replies }) => request.from === CLIENTS && replies.at(-1)?.arrived),
  );
  const byConnection = new Map<number | undefined, Call>();
  const latest = new Map<Operation | undefined, Call>();
  const isUnasked = unaskedAmong(calls, operations);
  const ofHandlers = new Set(
    calls.flatMap(({ request }) =>
      request.site && typeof request.serves === "number" ? kindOf(request) : [],
    ),
  );
  let running: Operation[] = [];
  let next = 0;
  for (const call of calls) {
    const { from, to, sent, serves, isAsked, decoded, what, connection } = call.request;
    const previous = byConnection.get(connection);
    byConnection.set(connection, call);
    byExchange.set(decoded?.exchange, call);
    while ((operations[next]?.invokeTime ?? Infinity) <= sent) running.push(operations[next++] as Operation);
    running = running.filter(({ completeTime }) => completeTime >= sent);
    if (isStreamed(call)) continue;
    if (serves !== undefined) {
      const served = serves === null ? undefined : byExchange.get(serves);
      Object.assign(call, { operation: served?.operation, isTied: served?.isTied });
      continue;
    }
    if (!isAsked && isUnasked(call)) continue;
    call.isTied = from === CLIENTS || isAsked || ofHandlers.has(kindOf(call.request));
    // An operation that was redirected has sent its first request to another node than the one that served it.
    const own = running.filter(({ node, askedNode }) =>
      from === CLIENTS ? node === to || askedNode === to : node === from,
    );
    const named = own.filter((each) => mentionsIdOf([each], what));
    // An operation ends at the instant of its response, if it gets one.
    const answered = own.filter(({ completeTime }) => completeTime === call.replies.at(-1)?.arrived);
    const unanswered = own.filter(({ completeTime }) => !answers.has(completeTime));
    const ending = own.filter((each) => each === previous?.operation && /^(?:commit|rollback)\b/i.test(what));
    // One that has waited for a reply since before another began is held up, as in a race.
    const unheld = own.filter((each) => {
      const { request, replies } = latest.get(each) ?? {};
      const waits = Number(replies?.at(-1)?.arrived) > sent;
      return !(waits && own.some(({ invokeTime }) => invokeTime > Number(request?.sent)));
    });
    // An operation that has ended with the response to another request cannot have waited for this response.
    const waiting = own.filter(
      ({ completeTime }) => !answers.has(completeTime) || !(completeTime < Number(call.replies[0]?.arrived)),
    );
    const clues = from === CLIENTS ? [answered, waiting, named, unanswered] : [own, named, ending, unheld];
    call.operation = clues.find(({ length }) => length === 1)?.[0];
    if (from !== CLIENTS) latest.set(call.operation, call);
  }
}

/**
 * Whether a call comes from work in the background: one of its kind is also made while its node has no request, or its
 * outermost line made calls so before the first operation.
 */
function unaskedAmong(calls: readonly Call[], operations: readonly Operation[]): (call: Call) => boolean {
  const idle = idleAmong(calls, operations).filter(
    ({ from, serves, isAsked }) => from !== CLIENTS && serves === undefined && !isAsked,
  );
  const polls = new Set(idle.map(kindOf));
  const early = idle.filter(({ sent }) => sent < (operations[0]?.invokeTime ?? 0));
  const lines = new Set(early.flatMap(({ site }) => site?.callers?.map(lineOf) ?? []));
  return ({ request }) =>
    polls.has(kindOf(request)) ||
    request.site?.callers?.slice(-1).some((root) => lines.has(lineOf(root))) === true;
}

/** The requests whose sender had no operation, and owed no response. */
function idleAmong(calls: readonly Call[], operations: readonly Operation[]): MessageRecord[] {
  const busyUntil = new Map<string | undefined, Nanos>();
  const busy = (node: string | undefined, until = Infinity): void =>
    void busyUntil.set(node, Math.max(until, busyUntil.get(node) ?? 0));
  let next = 0;
  return calls.flatMap(({ request, replies }) => {
    for (; (operations[next]?.invokeTime ?? Infinity) <= request.sent; next++)
      busy(operations[next]?.node, operations[next]?.completeTime);
    busy(request.to, replies.at(-1)?.sent);
    return request.sent > (busyUntil.get(request.from) ?? 0) ? request : [];
  });
}

/** Equal for the calls that the same lines make; without lines, for those that say the same. */
function kindOf({ site, decoded, what }: MessageRecord): string {
  return JSON.stringify(site ? [decoded?.operation, site] : what);
}

function lineOf({ file, line }: CallSite): string {
  return `${file}:${line}`;
}

function transactionsIn(calls: readonly Call[]): Call[][] {
  const all: Call[][] = [];
  const open = new Map<number | undefined, Call[]>();
  for (const call of calls) {
    const { what, connection } = call.request;
    if (/^(?:begin|start transaction)\b/i.test(what)) {
      const transaction: Call[] = [];
      all.push(transaction);
      open.set(connection, transaction);
    }
    open.get(connection)?.push(call);
    if (/^(?:commit|end|rollback(?! to))\b/i.test(what)) open.delete(connection);
  }
  return all;
}

/** Where two operations overlap, a call belongs to the one that made the rest of its transaction. */
function shareOperation(transaction: readonly Call[]): void {
  const [only, other] = new Set(transaction.flatMap(({ operation }) => operation ?? []));
  if (only === undefined || other !== undefined) return;
  if (transaction.some(({ request: { sent } }) => sent < only.invokeTime || sent > only.completeTime)) return;
  const isTied = transaction.some((call) => call.isTied);
  for (const call of transaction)
    if (call.request.serves === undefined) Object.assign(call, { operation: only, isTied });
}

/** The operation that a report may name for the call. */
export function ownerOf({ operation, isTied }: Call): Operation | undefined {
  return isTied ? operation : undefined;
}

/** Whether it is one of many on a lasting stream, such as a renewal. The rows of its protocol sum those up. */
export function isStreamed({ request }: Call): boolean {
  return request.fields?.stream !== undefined;
}

export function isWrite({ request: { what, decoded } }: Call): boolean {
  return decoded !== undefined && !decoded.isRoutine && !BEGINS.test(what) && !READS.test(what);
}

export function mentionsIdOf(operations: readonly Operation[], text: string): boolean {
  const ids = idsIn(operations);
  return ids !== undefined && isAbout(ids, text);
}

function transitOf({ sent, arrived }: MessageRecord): Nanos {
  return (arrived ?? sent) - sent;
}

function fateOf(call: Call, { spans, outages }: Scene, late: Nanos): string | undefined {
  const { request, replies } = call;
  const reply = replies.at(-1);
  if ((reply?.arrived ?? Infinity) < (spans[0]?.from ?? 0)) return undefined;
  const active = spans.filter(({ from, until }) => from <= (reply ?? request).sent && until >= request.sent);
  const lost =
    active.length === 1 && active[0]?.fault === "corrupt"
      ? "is corrupted, and the connection breaks"
      : "is lost";
  if (request.isHeld || reply?.isHeld) return `the ${request.isHeld ? "request" : "reply"} is held up`;
  if (request.arrived === null) return `the request ${lost}`;
  if (transitOf(request) > late) return `arrives ${lasting(transitOf(request))} late`;
  if (reply?.arrived === null) return `the reply ${lost}`;
  if (reply !== undefined) return transitOf(reply) > late ? lateReply(reply) : undefined;
  const ends = outages.filter(({ node }) => node === request.from || node === request.to);
  const isCut = [...spans, ...ends].some(
    ({ from }) => from >= request.sent && from <= request.sent + IN_FLIGHT,
  );
  return isCut || call.operation !== undefined ? "arrives, but gets no reply" : undefined;
}

function lateReply(reply: MessageRecord): string {
  return `the reply is ${lasting(transitOf(reply))} late`;
}

/** A fault is traced when the request or the reply is written. */
function hitAt(time: Nanos, { from, to, operation }: Fields, calls: readonly Call[]): Call | undefined {
  const earlier = calls.filter(
    ({ request }) => request.from === from && request.to === to && request.sent <= time,
  );
  const alike = earlier.filter(({ request }) => request.decoded?.operation === operation);
  const fitting = alike.length > 0 ? alike : earlier;
  return (
    fitting.find(({ request, replies }) => [request, ...replies].some(({ sent }) => sent === time)) ??
    fitting.at(-1)
  );
}

/** A bare COMMIT says nothing of what was held, so the last write of its connection is named. */
function slowCommit({ request }: Call, { heldMs }: Fields, calls: readonly Call[]): string {
  const time = lasting(Number(heldMs) * 1e6);
  if (!/^(?:commit|end)\b/i.test(request.what)) return `is held for ${time} before its commit`;
  const write = calls.findLast(
    (each) =>
      each.request.connection === request.connection && each.request.sent < request.sent && isWrite(each),
  );
  return `is held for ${time}${write ? `, after ${write.request.what}` : ""}`;
}

/** What a fault says that it did, where the messages do not show it. A kill or a pause has its own row. */
function injected(
  { request, replies: [reply] }: Call,
  { action, byte, applied }: Fields,
): string | undefined {
  const where = typeof byte === "number" ? ` after byte ${byte}` : "";
  switch (action) {
    case "error":
      if (applied === undefined) return "an injected error";
      return `an injected error: the call was ${applied ? "applied" : "not applied"}`;
    case "split":
      return `the reply is split${where}`;
    case "cut":
      return byte === 0 ? CLOSED : `the reply is cut off${where}`;
    case "closed-reply":
      return CLOSED;
    case "lost-reply":
      return "the reply is lost";
    case "late-reply":
      return reply?.arrived ? lateReply(reply) : "the reply comes too late";
    case "late-request":
      return request.arrived ? `arrives ${lasting(transitOf(request))} late` : "the request is held up";
    case "kill":
    case "pause":
      return "";
    default:
      return undefined;
  }
}

/**
 * Chooses for a line the one caller that says most: a wrapper is usually in another file than its user. A caller that
 * serves several functions, such as a router, says nothing.
 */
export function callerChooser(calls: readonly Call[]): (site: CallSite | undefined) => CallSite[] {
  const functions = new Map<string, Set<string>>();
  for (const { request, operation } of calls)
    for (const name of request.site?.callers?.map(lineOf) ?? [])
      if (operation) functions.set(name, (functions.get(name) ?? new Set<string>()).add(operation.f));
  return (site) => {
    if (site === undefined) return [];
    const callers = (site.callers ?? []).filter((each) => (functions.get(lineOf(each))?.size ?? 0) < 2);
    const caller = callers.find(({ file }) => file !== site.file) ?? callers[0];
    return caller === undefined ? [site] : [site, caller];
  };
}
