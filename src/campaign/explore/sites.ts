/** Learns from the wire which calls the programs make by themselves: at a start, in a poll, a keep-alive or a timer. */

import { z } from "zod";
import { kindOfCall, serviceName } from "../../../core/cluster/traffic/remote-calls.ts";
import { groupBy } from "../../../core/history/group.ts";
import { type Attempts, type Course, type LoggedCall, RESTART } from "../../../core/plan/case.ts";
import { CLIENTS } from "../../../core/plan/regions.ts";
import { MILLISECOND } from "../../../core/runtime/runtime.ts";
import { Call, callOf, ENDS_TRANSACTION, type Exchange, exchangesIn, Idle, shapeOf } from "./profile.ts";

/** The first of the calls that have the same request and the same reply, but for their numbers. */
export const Site = z
  .object({
    ...Call.unwrap().shape,
    /** It tells requests apart, and `signature` also their replies. */
    name: z.string(),
    signature: z.string(),
    /** When it was sent, since the step began. */
    atMs: z.number(),
    /** The longest time between two such requests of its node; 0 if there was one. */
    periodMs: z.number(),
    /** If a case lets `leadMs` pass first, the call has the position `request` or `reply` among those that follow. */
    leadMs: z.number(),
  })
  .readonly();
export type Site = z.infer<typeof Site>;

export const Sites = z
  .object({
    all: z.array(Site).readonly(),
    /** The simulator's events in the run. */
    events: z.number(),
    /** The calls of background work before any operation. */
    idle: Idle.exactOptional(),
  })
  .readonly();
export type Sites = z.infer<typeof Sites>;

/** A case that waits for a timer arms its fault so long before the call. */
export const MARGIN_MS = 5_000;
/** More sites of one kind differ only in their data. */
const MOST_SIGNATURES = 12;

/** Of a course whose step is a restart, or background work. */
export function sitesIn({ calls, during, settled }: Course): Site[] {
  const { f, value, time: began } = ((during[0] as Attempts)[0] as Attempts[number]).invocation;
  const isOwn = ({ first: { from, to, time, isRoutine } }: Exchange): boolean =>
    from !== CLIENTS &&
    serviceName(from) !== serviceName(to) &&
    time < settled &&
    (f === RESTART ? from === value : !isRoutine);
  const own = exchangesIn(calls).filter(isOwn);
  const named = withNames(own);
  const byName = groupBy(named, ({ exchange, name }) => `${exchange.first.from} ${name}`);
  const firsts = [...groupBy(named, ({ signature }) => signature).values()].flatMap((same) =>
    same.slice(0, 1),
  );
  // A call that has no reply yet shows nothing new.
  const answered = new Set(firsts.flatMap(({ exchange, name }) => (exchange.reply ? name : [])));
  const distinct = firsts.filter(({ exchange, name }) => exchange.reply || !answered.has(name));
  const kept = [...groupBy(distinct, ({ exchange }) => kindOfCall(exchange.first)).values()].flatMap((same) =>
    same.slice(0, MOST_SIGNATURES),
  );
  return firsts
    .filter((each) => kept.includes(each))
    .map(({ exchange, name, signature }) => {
      const { first, request, reply } = exchange;
      const atMs = Math.floor((first.time - began) / MILLISECOND);
      const leadMs = f === RESTART || atMs < 2 * MARGIN_MS ? 0 : atMs - MARGIN_MS;
      const nthOf = (message: LoggedCall | undefined): number | undefined =>
        message && message.nth - countBefore(calls, message, began + leadMs * MILLISECOND);
      const times = byName.get(`${first.from} ${name}`)?.map((each) => each.exchange.first.time) ?? [];
      const longest = times.reduce((most, time, i) => Math.max(most, time - (times[i - 1] ?? time)), 0);
      const call = callOf(exchange, own, Number.POSITIVE_INFINITY);
      return {
        ...call,
        request: call.request && nthOf(request),
        reply: call.reply && nthOf(reply),
        name,
        signature,
        atMs,
        periodMs: Math.ceil(longest / MILLISECOND),
        leadMs,
      };
    });
}

/** The end of a transaction is as new as the statement before it. */
function withNames(
  exchanges: readonly Exchange[],
): { exchange: Exchange; name: string; signature: string }[] {
  const latest = new Map<string, { readonly name: string; readonly signature: string }>();
  return exchanges.map((exchange) => {
    const { first, request, reply } = exchange;
    const link = `${first.from} ${first.to}`;
    const earlier = ENDS_TRANSACTION.test(first.operation) ? latest.get(link) : undefined;
    const own = `${kindOfCall(first)}\n${first.isRoutine ? "" : shapeOf(request)}`;
    const name = `${earlier?.name ?? ""}${own}`;
    const signature = `${earlier?.signature ?? ""}${own}\n${first.isRoutine ? "" : shapeOf(reply)}`;
    if (earlier === undefined) latest.set(link, { name, signature });
    return { exchange, name, signature };
  });
}

function countBefore(calls: readonly LoggedCall[], message: LoggedCall, time: number): number {
  const kind = kindOfCall(message);
  return (
    calls.findLast((each) => each.time < time && each.turn === message.turn && kindOfCall(each) === kind)
      ?.nth ?? 0
  );
}
