/** Learns from the wire which calls an operation makes, also later through a worker. */

import { z } from "zod";
import { lastOf, resultOf } from "../../../checkers/serial/results.ts";
import { leavesOf } from "../../../checkers/serial/values.ts";
import { kindOfCall, serviceName } from "../../../core/cluster/traffic/remote-calls.ts";
import { groupBy } from "../../../core/history/group.ts";
import type { Attempts, Course, LoggedCall } from "../../../core/plan/case.ts";
import { CallFault } from "../../../core/plan/case.ts";
import { CLIENTS } from "../../../core/plan/regions.ts";
import { hashLabel } from "../../../core/runtime/random.ts";
import { MILLISECOND } from "../../../core/runtime/runtime.ts";

export const Call = z
  .object({
    ...CallFault.pick({ from: true, to: true, operation: true }).shape,
    /** The `nth` of its request and of its reply. A blocking call may have been sent before the operation. */
    request: z.number().optional(),
    reply: z.number().optional(),
    /** Whether its protocol has it for setting a connection up or keeping it alive. */
    isRoutine: z.boolean().default(false),
    /** False if its first word says that it changes nothing. That only orders the work. */
    mayWrite: z.boolean(),
    /** Whether it was sent while an earlier one had no reply yet. */
    overlaps: z.boolean(),
    /** Whether it ended after the response. */
    isLate: z.boolean(),
    errors: z.array(z.string()).readonly(),
  })
  .readonly();
export type Call = z.infer<typeof Call>;

/** The longest timer that the programs have set, and the longest expiry that their calls name; rounded up. */
export const Clocks = z
  .object({
    hasWatches: z.boolean().exactOptional(),
    hasLonger: z.boolean().exactOptional(),
    timerMs: z.number(),
    leaseMs: z.number(),
  })
  .readonly();
export type Clocks = z.infer<typeof Clocks>;

export const Profile = z
  .object({
    calls: z.array(Call).readonly(),
    /** The kinds of the calls in its time that get no fault, by the reason. */
    skipped: z
      .object({
        loop: z.array(z.string()).readonly(),
        setup: z.array(z.string()).readonly(),
        replication: z.array(z.string()).readonly(),
      })
      .readonly()
      .default({ loop: [], setup: [], replication: [] }),
    /** The services that it calls in a protocol that is not decoded. */
    opaque: z.array(z.string()).readonly().default([]),
    /** Whether a call seems to have changed something. */
    hasWritten: z.boolean().default(false),
    /** Whether it succeeds, or fails, the second time too. */
    isRepeatable: z.boolean().default(false),
    /** The client's own requests. */
    requests: z.array(Call).readonly(),
    /** How long after the response its last call may end; 0 if all ended before. */
    lagMs: z.number(),
    /** What holds if its last calls are left out, which are slow polls that only read the new state. */
    unpolled: z
      .object({
        calls: z.array(Call).readonly(),
        /** How long after the response its last call may end; 0 if all ended before. */
        lagMs: z.number(),
      })
      .readonly()
      .exactOptional(),
    /** A hash of the results of its first round of reads. */
    readings: z.number().exactOptional(),
    /** The way through the code of the operation, and of each one `after` it. */
    paths: z.array(z.string()).readonly(),
    /** An item for each word of its calls that changes with every repetition, as a counter does. */
    changing: z.array(z.string()).readonly().exactOptional(),
    error: z.string().optional(),
    clocks: Clocks.exactOptional(),
  })
  .readonly();
export type Profile = z.infer<typeof Profile>;

/** The calls that a system makes without any operation, such as polls, each with the milliseconds between two. */
export const Idle = z.record(z.string(), z.number()).readonly();
export type Idle = z.infer<typeof Idle>;

export interface Exchange {
  readonly first: LoggedCall;
  readonly request: LoggedCall | undefined;
  readonly reply: LoggedCall | undefined;
}

/** Of a loop, only the first turns are explored. */
export const MOST_OF_A_KIND = 3;
/** A field with more words than this in one run holds data, and not an outcome. */
const MOST_WORDS = 6;
/** A value counts as changing if so many repetitions in a row differ in it. */
const COMPARED = 3;
/** It costs less to wait for a quicker poll than to find out whether that matters. */
const SLOW_POLL_MS = 10_000;
const READS =
  /^(?:(?:select|show|begin|start transaction|rollback|savepoint)\b(?!.*(?:advisory|nextval|notify))|(?:[HM]?GET|HMGET|HGETALL|HEAD|H?EXISTS|P?TTL|[LXZ](?:REV)?RANGE\w*|[HLX]LEN|LINDEX|[SZ]CARD|ZSCORE|SMEMBERS|SISMEMBER|KEYS|[HSZ]?SCAN|(?:UN)?WATCH|MULTI)\b|KV\/Range)/i;
export const ENDS_TRANSACTION = /^(?:commit|end|exec)\b/i;
const WORDS = /^[\p{L} _-]{1,40}$/u;
const EMPTY = /^(?:[A-Z]+(?: 0)+|\(nil\)|\[\]|0)$/;

export function idleIn({ calls }: Course, windowMs: number): Idle {
  const all = groupBy(exchangesIn(calls.filter(({ isRoutine }) => !isRoutine)), signatureOf);
  return Object.fromEntries(
    [...all].map(([signature, { length }]) => [signature, Math.round(windowMs / length)]),
  );
}

/** The kinds of call that the services make on their own, before the final reads. */
export function pollsIn({ calls, settled }: Course): string[] {
  const own = calls.filter(({ from, time, isRoutine }) => from !== CLIENTS && time < settled && !isRoutine);
  return [...new Set(own.map(kindOfCall))];
}

export function profileOf(course: Course, idle: Idle): Profile {
  const { calls, during, after, settled } = course;
  const exchanges = exchangesIn(calls);
  const attempts = during[0] as Attempts;
  const completion = lastOf(attempts);
  const window = exchanges.filter(({ first }) => first.time < settled);
  const isReplication = ({ first: { from, to, protocol } }: Exchange): boolean =>
    serviceName(from) === serviceName(to) &&
    protocol !== "http" &&
    serviceName(from) !== serviceName(completion.node ?? "");
  const made = ownAmong(window, attempts, idle);
  // The first repetition may have to connect again, since it comes after a long wait.
  const warm = exchanges.filter(({ first }) => first.time >= (after[1]?.[0]?.invocation.time ?? Infinity));
  const setup = setupAmong(made, window, warm, attempts);
  const own = made.filter((each) => !setup.includes(each) && !isReplication(each));
  const kinds = [...groupBy(own, ({ first }) => kindOfCall(first)).values()];
  const kept = own.filter((each) => kinds.some((same) => same.slice(0, MOST_OF_A_KIND).includes(each)));
  const workOf = (some: readonly Exchange[]): Pick<Profile, "calls" | "lagMs"> => ({
    calls: kept.filter((each) => some.includes(each)).map((each) => callOf(each, kept, completion.time)),
    lagMs: lagOf(some, completion.time, idle),
  });
  const isPoll = (each: Exchange): boolean =>
    endOf(each) > completion.time && !mayWrite(each.first) && periodOf(each, idle) > 0;
  const [whole, unpolled] = [
    workOf(own),
    workOf(own.slice(0, own.findLastIndex((each) => !isPoll(each)) + 1)),
  ];
  const results = course.reads[0]?.map((each) => resultOf(lastOf(each))) ?? [];
  const words = wordsIn(course);
  return {
    ...whole,
    ...(whole.lagMs - unpolled.lagMs >= SLOW_POLL_MS && { unpolled }),
    ...(results.length > 0 && { readings: hashLabel(0, JSON.stringify(results)) }),
    skipped: {
      loop: kindsOf(own.filter((each) => !kept.includes(each))),
      setup: kindsOf(setup),
      replication: kindsOf(made.filter(isReplication)),
    },
    opaque: [
      ...new Set(kept.flatMap(({ first }) => (first.protocol === "tcp" ? serviceName(first.to) : []))),
    ],
    hasWritten: own.some(
      ({ first, reply }) =>
        mayWrite(first) && !ENDS_TRANSACTION.test(first.operation) && !EMPTY.test(reply?.text ?? ""),
    ),
    isRepeatable: after.slice(0, 1).every((next) => lastOf(next).type === completion.type),
    requests: window
      .filter((each) => each.first.from === CLIENTS && isWithin(each, attempts))
      .map((each) => callOf(each, [], completion.time)),
    paths: [attempts, ...after].map((step, i) => pathOf(step, exchanges, idle, words[i] ?? [])),
    changing: changingIn(after.slice(0, COMPARED).map((step) => exchangesOf(step, exchanges, idle))),
    error: completion.type === "ok" ? undefined : completion.error,
  };
}

function lagOf(own: readonly Exchange[], responded: number, idle: Idle): number {
  // A poll that returns the new state goes on for ever, and is no work of the operation.
  const late = [...groupBy(own, signatureOf).values()]
    .flatMap((same) => (same.length > MOST_OF_A_KIND ? same.slice(0, 1) : same))
    .filter((each) => endOf(each) > responded);
  return Math.ceil(
    Math.max(0, ...late.map((each) => (endOf(each) - responded) / MILLISECOND + periodOf(each, idle))),
  );
}

export function exchangesIn(calls: readonly LoggedCall[]): Exchange[] {
  return [...groupBy(calls, ({ exchange }) => String(exchange)).values()].map((all) => ({
    first: all[0] as LoggedCall,
    request: all.find(({ turn }) => turn === "request"),
    reply: all.find(({ turn }) => turn === "reply"),
  }));
}

/** A poll belongs to the operation when it gets another reply than usual, and so does the commit that follows. */
function ownAmong(exchanges: readonly Exchange[], attempts: Attempts, idle: Idle): Exchange[] {
  const working = new Set<string>();
  const node = attempts[0]?.invocation.node;
  return exchanges.filter((each) => {
    const { from, to, operation, isRoutine } = each.first;
    if (from === CLIENTS) return false;
    const link = `${from} ${to}`;
    const isUsual = each.reply === undefined ? periodOf(each, idle) > 0 : signatureOf(each) in idle;
    const isOwn = !isUsual || (from === node && isWithin(each, attempts));
    if (ENDS_TRANSACTION.test(operation)) return working.delete(link) || isOwn;
    if (isOwn && !isRoutine) working.add(link);
    return isOwn;
  });
}

/**
 * The calls such as a login or a PING that serve the connection, and not the operation. The evidence is that `warm`
 * repetitions make the next call without them, or that they come after the response, and not right before its work.
 */
function setupAmong(
  own: readonly Exchange[],
  all: readonly Exchange[],
  warm: readonly Exchange[],
  attempts: Attempts,
): Exchange[] {
  const repeated = new Set(kindsOf(warm));
  return own.filter((each) => {
    const { from, to, isRoutine } = each.first;
    if (!isRoutine) return false;
    const work = all
      .slice(all.indexOf(each) + 1)
      .filter(({ first }) => first.from === from && !first.isRoutine);
    if (!isWithin(each, attempts) && !own.includes(work[0] as Exchange)) return true;
    const next = work.find(({ first }) => first.to === to);
    return (
      next !== undefined && repeated.has(kindOfCall(next.first)) && !repeated.has(kindOfCall(each.first))
    );
  });
}

function kindsOf(exchanges: readonly Exchange[]): string[] {
  return [...new Set(exchanges.map(({ first }) => kindOfCall(first)))];
}

function mayWrite({ operation, isRoutine }: LoggedCall): boolean {
  return !isRoutine && !READS.test(operation);
}

export function callOf(exchange: Exchange, all: readonly Exchange[], responded: number): Call {
  const { first, request, reply } = exchange;
  const { operation, errors } = first;
  const earlier = all.slice(0, all.indexOf(exchange)).filter((each) => each.first.from === first.from);
  // The commands of a pipeline leave together and are answered together, so a fault hits them all.
  const isPipelined = (turn: "request" | "reply"): boolean =>
    all.slice(all.indexOf(exchange) + 1).some(
      (each) =>
        each.first.to === first.to &&
        each.first.from === first.from &&
        first.protocol === "resp" &&
        // A blocked command on another connection is answered together with the write that wakes it.
        each.request?.time === request?.time &&
        each[turn]?.time === exchange[turn]?.time,
    );
  return {
    from: serviceName(first.from),
    to: serviceName(first.to),
    operation,
    request: isPipelined("request") ? undefined : request?.nth,
    reply: isPipelined("reply") ? undefined : reply?.nth,
    isRoutine: first.isRoutine,
    mayWrite: mayWrite(first),
    isLate: endOf(exchange) > responded,
    overlaps: earlier.some((each) => endOf(each) > first.time),
    errors,
  };
}

/** For each step of a write, the words of its result that may name an outcome: neither arguments, nor ever new ones. */
function wordsIn({ before, during, after }: Course): string[][] {
  const steps = [...during.slice(0, 1), ...after];
  const sent = new Set(
    [...before, ...steps]
      .flat()
      .flatMap(({ invocation }) => leavesOf(invocation.value).map(([, leaf]) => leaf)),
  );
  const words = steps.map((step) => {
    const { type, value } = lastOf(step);
    return leavesOf(type === "ok" ? value : 0).filter(
      ([name, leaf]) =>
        (leaf === null && name === "") || (typeof leaf === "string" && WORDS.test(leaf) && !sent.has(leaf)),
    );
  });
  const byField = groupBy(words.flat(), ([name]) => name);
  const isData = (name: string): boolean => new Set(byField.get(name)?.map(String)).size > MOST_WORDS;
  // A read is repeated too seldom to tell, and returns the state rather than an outcome.
  return steps.length <= MOST_WORDS
    ? []
    : words.map((all) => all.filter(([name]) => !isData(name)).map(String));
}

/** The calls that the serving program makes for a step. */
function exchangesOf(attempts: Attempts, exchanges: readonly Exchange[], idle: Idle): Exchange[] {
  const { node } = lastOf(attempts);
  return exchanges.filter(
    (each) =>
      !each.first.isRoutine &&
      each.first.from === node &&
      isWithin(each, attempts) &&
      !(signatureOf(each) in idle),
  );
}

/** The words are counted, since an argument of several words shifts their positions. */
function changingIn(steps: readonly (readonly Exchange[])[]): string[] {
  const texts = steps.map((step) =>
    groupBy(
      step.flatMap(({ request, reply }) => [request ?? [], reply ?? []].flat()),
      (call) => `${kindOfCall(call)} ${call.turn}`,
    ),
  );
  return [...(texts[COMPARED - 1]?.keys() ?? [])].flatMap((kind) => {
    const all = texts.map((step) => step.get(kind)?.flatMap(({ text }) => text.split(/[\s,]+/)) ?? []);
    return (all[0] ?? [])
      .filter((_, place) => all.every((words, i) => words[place] !== all[i - 1]?.[place]))
      .map((_, nth) => `${kind} ${nth}`);
  });
}

function pathOf(
  attempts: Attempts,
  exchanges: readonly Exchange[],
  idle: Idle,
  words: readonly string[],
): string {
  const completion = lastOf(attempts);
  const calls = exchangesOf(attempts, exchanges, idle).map(
    ({ first, reply }) => `${kindOfCall(first)}${EMPTY.test(reply?.text ?? "") ? ": nothing" : ""}`,
  );
  const result = resultOf(completion);
  const flags = completion.type === "ok" ? leavesOf(result).filter(([, value]) => value === false) : [result];
  return [...new Set([...calls, ...flags.map(String), ...words])].sort().join("\n");
}

function signatureOf({ first, reply }: Exchange): string {
  return `${kindOfCall(first)}\n${shapeOf(reply)}`;
}

/** Its text without the words that have a digit. */
export function shapeOf(message: LoggedCall | undefined): string {
  return message?.text.replace(/[\w.:+-]*[1-9][\w.:+-]*/g, "#") ?? "";
}

/** The time between two polls of this kind; 0 if it is no poll, or one that returns as soon as there is work. */
function periodOf({ first, request }: Exchange, idle: Idle): number {
  const periods = Object.entries(idle).filter(([signature]) =>
    signature.startsWith(`${kindOfCall(first)}\n`),
  );
  return request === undefined || periods.length === 0 ? 0 : Math.min(...periods.map(([, period]) => period));
}

function isWithin({ first: { time } }: Exchange, attempts: Attempts): boolean {
  return time >= (attempts[0]?.invocation.time ?? 0) && time <= lastOf(attempts).time;
}

function endOf({ first, reply = first }: Exchange): number {
  return reply.time;
}
