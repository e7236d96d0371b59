/** The viewer's messages and file operations, each with its operation and its lines of source. */
import { lowerBound } from "../../checkers/bisect.ts";
import type { CallSite } from "../../core/cluster/call-site.ts";
import { groupBy } from "../../core/history/group.ts";
import type { Nanos } from "../../core/history/op.ts";
import type { MessageRecord } from "../../core/result.ts";
import { callsOf, ownerOf } from "../account/calls.ts";
import { isMessageOf } from "../explain/explainer.ts";
import { lasting, micros, where } from "../html/format.ts";
import { shortened, visible } from "../html/html.ts";
import type { ViewerInput } from "./data.ts";
import { nearest, type Stretch } from "./moments.ts";
import type { OperationsData } from "./operations.ts";
import type { Relevance } from "./relevance.ts";
import type { Row } from "./rows.ts";

export interface Traffic {
  readonly rows: readonly Row[];
  /** "file:line", and the text of the line. */
  readonly sites: readonly (readonly [place: string, text: string])[];
  /** How many messages are left out. */
  readonly omitted: number;
  /** When others than routine ones are, and how many. */
  readonly gaps: readonly Omit<OperationsData["gaps"][number], "ended">[];
}

/** Messages in the file. Those between the replicas of a store are many, and say less one by one. */
const MOST = { decoded: 20_000, other: 6_000 };
/** A routine message is left out before others that are so many times further from all stretches. */
const ROUTINE_DISTANCE = 20;
const LONGEST = 400;
/** A message that took longer was held up by a fault. */
const SLOW: Nanos = 100e6;

export function trafficOf(input: ViewerInput, stretches: readonly Stretch[], relevance: Relevance): Traffic {
  const { run, style } = input;
  const most = run.messages.some(({ decoded }) => decoded !== undefined) ? MOST.decoded : MOST.other;
  const weight = (message: MessageRecord): number => (relevance.isRoutine(message) ? ROUTINE_DISTANCE : 1);
  const messages = nearest(run.messages, most, stretches, ({ sent }) => sent, weight);
  const numbers = new Map<string, number>();
  const sites: [string, string][] = [];
  const sitesOf = (site: CallSite | undefined): number[] | undefined =>
    site &&
    [site, ...(site.callers ?? [])].map(({ file, line, text }) => {
      const place = visible(`${shortened(file, LONGEST)}:${line}`);
      if (!numbers.has(place)) numbers.set(place, sites.push([place, visible(shortened(text, LONGEST))]) - 1);
      return numbers.get(place) as number;
    });
  const owners = ownersOf(input, messages);
  const kinds = style?.kinds?.slice(0, 2) ?? [];
  const sent = messages.map((message): Row => {
    const colour = kinds.findIndex(({ types, pattern }) => isMessageOf(message, types, pattern));
    const { fate, ...owner } = owners.get(message) ?? {};
    return {
      ...rowOf(message, relevance, fate),
      ...owner,
      colour: colour < 0 ? undefined : colour,
      sites: sitesOf(message.site),
    };
  });
  const files = nearest(run.files ?? [], most, stretches, ({ time }) => time);
  const written = files.map(({ time, node, call, path, from, site }): Row => {
    const text = `${call} ${from === undefined ? "" : `${from} → `}${path}`;
    const rank = relevance.isRelated({ from: node, to: node, what: text, sent: time, arrived: time }) ? 2 : 1;
    return { kind: "file", time: micros(time), text, rank, from: node, sites: sitesOf(site) };
  });
  // The viewer keeps the order of the rows within one microsecond.
  const times = [
    ...messages.map((each) => each.sent),
    // A synchronous call takes no time, so it shares its instant with the reply that follows it.
    ...files.map(({ time, isAfterMessage }) => (isAfterMessage ? time : time - 0.5)),
  ];
  const rows = [...sent, ...written].map((row, i) => ({ row, time: times[i] as Nanos }));
  return {
    rows: rows.sort((a, b) => a.time - b.time).map(({ row }) => row),
    sites,
    omitted: run.messages.length - messages.length,
    gaps: gapsIn(run.messages, new Set(messages), relevance),
  };
}

function gapsIn(
  all: readonly MessageRecord[],
  kept: ReadonlySet<MessageRecord>,
  relevance: Relevance,
): Traffic["gaps"] {
  if (kept.size === all.length) return [];
  const gaps: { from: number; until: number; count: number }[] = [];
  let open: (typeof gaps)[number] | undefined;
  for (const message of all.filter((each) => !relevance.isRoutine(each)).sort((a, b) => a.sent - b.sent)) {
    const time = micros(message.sent);
    if (kept.has(message)) open = undefined;
    else if (open !== undefined) Object.assign(open, { until: time, count: open.count + 1 });
    else {
      open = { from: time, until: time, count: 1 };
      gaps.push(open);
    }
  }
  return gaps;
}

/** What a message belongs to, and what a fault did to its call. */
type Owner = Pick<Row, "kind" | "event" | "exchange"> & { readonly fate?: string | undefined };

/** Exchanges that no decoder has numbered get negative numbers. */
function ownersOf(
  { run, scene }: ViewerInput,
  kept: readonly MessageRecord[],
): Map<MessageRecord, Partial<Owner>> {
  const owners = new Map<MessageRecord, Partial<Owner>>();
  const calls = kept.some(({ connection }) => connection !== undefined) ? callsOf(run, scene) : [];
  for (const [i, call] of calls.entries()) {
    const { request, replies, fate } = call;
    const owner = { event: ownerOf(call)?.invokeIndex, exchange: request.decoded?.exchange ?? -1 - i };
    owners.set(request, { ...owner, kind: "request", fate });
    for (const reply of replies) owners.set(reply, { ...owner, kind: "response" });
  }
  const ofClients = kept.filter((message) => message.process !== undefined && !owners.has(message));
  const byProcess = groupBy(ofClients.length === 0 ? [] : run.history.client, ({ process }) => process);
  for (const message of ofClients) {
    const own = byProcess.get(message.process as number) ?? [];
    const time = message.asked ?? message.sent;
    const operation = own[lowerBound(own, ({ invokeTime }) => invokeTime <= time) - 1];
    if (operation !== undefined && time <= operation.completeTime)
      owners.set(message, { event: operation.invokeIndex });
  }
  return owners;
}

function rowOf(message: MessageRecord, relevance: Relevance, fate: string | undefined): Row {
  const { from, to, what, whole, sent, arrived, decoded, connection, serves, waitsAt, isHeld } = message;
  // A FIN also fails to arrive if the other end has closed already.
  const isLost = arrived === null && !isHeld && what !== "FIN";
  const way = isLost
    ? "lost"
    : isHeld
      ? "still held when the run ended"
      : arrived !== null && arrived - sent > SLOW && `arrived ${lasting(arrived - sent)} later`;
  const notes = [
    fate || way || (relevance.unanswered.has(message) && "no response arrived"),
    waitsAt && visible(`still waits at ${where(waitsAt)}`),
  ].filter((note) => typeof note === "string");
  return {
    kind: decoded?.role ?? "message",
    time: micros(sent),
    took: arrived === null ? undefined : micros(arrived) - micros(sent),
    text: whole ?? what,
    rank: relevance.isRelated(message) ? 2 : relevance.isRoutine(message) ? 0 : 1,
    from,
    to,
    isLost: isLost || undefined,
    isHeld,
    isError: decoded?.isError,
    connection,
    exchange: decoded?.exchange,
    serves: serves ?? undefined,
    notes: notes.length === 0 ? undefined : notes,
  };
}
