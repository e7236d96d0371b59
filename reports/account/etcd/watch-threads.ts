/** The watches that a node opened on the same keys, one after the other, and the changes that none of them received. */

import type { Nanos, NodeId } from "../../../core/history/op.ts";
import { CLIENTS } from "../../../core/plan/regions.ts";
import { covers } from "../../../protocols/wire/etcd/keys.ts";
import { type Change, isRead, type Read, type Recorded } from "../../../protocols/wire/etcd/store.ts";
import { notReceived, startOf, type Watch, watchesIn } from "../../../protocols/wire/etcd/watches.ts";
import { counted, lasting } from "../../html/format.ts";
import type { Diagnosis, Period } from "../background.ts";
import { IN_FLIGHT } from "../calls.ts";
import type { Difference, Staleness } from "./difference.ts";
import { keysText } from "./texts.ts";
import {
  arrival,
  isUndisturbed,
  PARTS,
  type Source,
  sentence,
  startedAt,
  type Thread,
  type Told,
} from "./thread.ts";
import { watchersIn } from "./watchers.ts";

const MOST_EVENTS = 2;
/** A lock may open a watch for each request. Those of a cache are among the first or the last of a run. */
const MOST_THREADS = 200;

interface Facts {
  readonly watches: readonly Watch[];
  /** The reads with which the node loaded the keys. */
  readonly loads: readonly Read[];
  /** The change that it missed, and how many others. */
  readonly missed: Change | undefined;
  readonly others: number;
  /** Whether nothing has made up for it. */
  readonly isLasting: boolean;
  /** The watch that begins after that change, and the read before the change that this watch goes on from. */
  readonly skipping: Watch | undefined;
  readonly gapAfter: Read | undefined;
  /** The first call on a new connection, if that of the last watch is no longer used. */
  readonly reconnected: Recorded | undefined;
  /** How that change shows in the wrong result, and when its key was changed last. */
  readonly stale: { readonly how: Staleness; readonly since: Nanos } | undefined;
}

/** Only a stale replica has a difference. */
export function watchThreads(
  source: Source,
  changes: readonly Change[],
  isFollowed: (node: NodeId) => boolean,
  differenceOn: (node: NodeId) => Difference | undefined,
): Thread[] {
  const { focus } = source;
  const { until } = focus;
  const watchers = watchersIn(watchesIn(source.messages, until), ({ from, sent }) =>
    startedAt(focus, from, sent),
  ).filter(({ watches }) => watches.every(({ request: { from } }) => from !== CLIENTS && isFollowed(from)));
  const settled = changes.filter(({ time }) => time + IN_FLIGHT < until);
  const followed = watchers.toSpliced(MOST_THREADS / 2, watchers.length - MOST_THREADS);
  return followed.map(({ watches, isOthers }) => {
    const { request, asked } = watches[0] as Watch;
    const started = startedAt(focus, request.from, until);
    // What an earlier process missed is in no copy.
    const last = watches.at(-1) as Watch;
    const isAlive = last.request.sent > started;
    const difference = isAlive ? differenceOn(request.from) : undefined;
    const reads = loadsOf(watches, source).filter(({ request }) => !isOthers(request));
    const loads = difference ? withoutVain(reads, last, settled, difference) : reads;
    const { all, lasting } = missedBy(watches, loads, settled);
    const loaded = loads.find(({ time }) => time > started)?.time ?? started;
    const overlooked = all.filter(({ isDelete, time }) => isDelete && time > loaded);
    const blamed = difference && blame(difference, settled, lasting, overlooked);
    // A node that loads its keys again may still overlook one that is gone.
    const missed = blamed?.change ?? lasting[0] ?? all.findLast(({ isDelete }) => isDelete) ?? all.at(-1);
    const isLasting = missed !== undefined && lasting.includes(missed);
    const others = isLasting ? lasting.length - 1 - lasting.indexOf(missed) : 0;
    const facts = {
      watches,
      loads,
      missed,
      others,
      isLasting,
      stale: blamed,
      reconnected: isLasting && isAlive ? reconnection(last, source) : undefined,
      ...gapOf(missed, watches, loads),
    };
    // A gap that the node has made up for is not why its result is wrong.
    const isMadeUp = difference !== undefined && !blamed && !isLasting && missed !== undefined;
    const isTroubled =
      watches.some(isAhead) || (!isMadeUp && (missed !== undefined || watches.some(isFailed)));
    return {
      kind: "watch",
      node: request.from,
      // A watch may be of fewer keys than it should.
      keys: [asked.keys, ...loads.slice(-1).map(({ step }) => step.keys)],
      names: lasting.map(({ keys }) => keys.key),
      trouble: isLasting || blamed ? "lasting" : isTroubled ? "passing" : "none",
      period: periodOf(facts, until),
      diagnosis: diagnosisOf(facts, until),
      // A watch without a known end may have been cancelled unseen by a part of the program that is done.
      evidence: 2 * (blamed?.keys ?? 0) + Number(!isLasting || Boolean(facts.skipping ?? last.end)),
      rows: () => (isTroubled ? troubleRows(facts, source) : eventRows(facts, source)),
    };
  });
}

/** The reads since the `last` watch began served something else, if the result lacks a write that they found. */
function withoutVain(reads: Read[], last: Watch, changes: readonly Change[], difference: Difference): Read[] {
  const found = reads.at(-1)?.result.revision ?? 0;
  const isVain = [...latestOf(changes)].some(
    (change) =>
      !change.isDelete &&
      Number(change.revision) <= found &&
      covers(last.asked.keys, change.keys) &&
      difference.without(change),
  );
  return isVain ? reads.filter(({ time }) => time <= last.request.sent) : reads;
}

/** The last change of each key. */
function latestOf(changes: readonly Change[]): Set<Change> {
  return new Set(new Map(changes.map((change) => [change.keys.key, change])).values());
}

/** The first change that a watcher missed of a key that its node is wrong about, and how many such keys it has. */
function blame(
  difference: Difference,
  changes: readonly Change[],
  lasting: readonly Change[],
  overlooked: readonly Change[],
): (Facts["stale"] & { readonly change: Change; readonly keys: number }) | undefined {
  const latest = latestOf(changes);
  const isLatest = (change: Change): boolean => latest.has(change);
  // The result has a change that this watcher missed, so it is not made from this watcher's copy.
  if (lasting.some((change) => isLatest(change) && difference.has(change))) return undefined;
  const wrong = [...new Set([...lasting, ...overlooked])].filter(isLatest).flatMap((last) => {
    const how = difference.without(last);
    return how === undefined ? [] : { last, how };
  });
  if (wrong[0] === undefined) return undefined;
  const { last, how } = wrong[0];
  const change = lasting.find(({ keys }) => keys.key === last.keys.key) ?? last;
  return { change, how, since: last.time, keys: wrong.length };
}

function reconnection({ request, end }: Watch, { messages }: Source): Recorded | undefined {
  // A client of the JSON gateway opens other connections while its watch keeps one busy.
  if (end !== undefined || request.decoded?.protocol !== "grpc") return undefined;
  const used = messages.findLast(({ connection }) => connection === request.connection)?.sent ?? 0;
  return messages.find(
    ({ from, to, sent, connection }) =>
      from === request.from &&
      to === request.to &&
      sent > used &&
      Number(connection) > Number(request.connection),
  );
}

function gapOf(
  missed: Change | undefined,
  watches: readonly Watch[],
  loads: readonly Read[],
): Pick<Facts, "skipping" | "gapAfter"> {
  // A request may be sent before the change, and arrive after it.
  const skipping = watches.find(
    (watch) =>
      (watch.request.arrived ?? watch.request.sent) + IN_FLIGHT > Number(missed?.time) &&
      Number(startOf(watch)) > Number(missed?.revision),
  );
  const load = skipping && loads.findLast(({ time }) => time <= skipping.request.sent);
  const isDirect =
    load !== undefined &&
    load.result.revision < Number(missed?.revision) &&
    watches.find(({ request }) => request.sent >= load.time) === skipping;
  return { skipping, gapAfter: isDirect ? load : undefined };
}

function periodOf(facts: Facts, until: Nanos): Period {
  const { watches, loads, missed, skipping, gapAfter } = facts;
  const began = troubleBegan(facts);
  if (gapAfter && skipping) {
    const from = gapAfter.request.sent;
    return { from, noticeable: from, until: Math.max(began, skipping.request.sent) };
  }
  const first = Math.max(
    0,
    watches.findLastIndex(({ request }) => request.sent <= began),
  );
  const { end } = watches.slice(first).find((watch) => watch.end && watch !== skipping) ?? {};
  const noticeable = Math.min(missed ? began : Infinity, end?.time ?? began);
  // The store may cancel a watch at once for what happened before it was resumed.
  const heard = watches.flatMap((watch) => [
    ...(watch.end?.compacted ? [] : [watch.request.sent]),
    ...watch.events.map(({ time }) => time),
  ]);
  return {
    from: heard.findLast((time) => time <= noticeable) ?? loads[0]?.time ?? began,
    noticeable,
    until: skipping?.request.sent ?? end?.time ?? (missed ? began : until),
    told: end?.by === "store" ? [end.time] : [],
    isToldFirst: end?.by === "store",
  };
}

function diagnosisOf(
  { watches, missed, isLasting, skipping, stale, reconnected }: Facts,
  until: Nanos,
): Diagnosis | undefined {
  if (missed === undefined || stale === undefined) return undefined;
  const { request, end } = watches.at(-1) as Watch;
  const [key, age] = [keysText(missed.keys), lasting(until - stale.since)];
  const state = {
    lacking: `lacks ${key}, ${age} after it was written`,
    outdated: `has an old ${key}, ${age} after it was overwritten`,
    leftover: `has ${key}, ${age} after it was deleted`,
  }[stale.how];
  const ofLast = end || reconnected ? "Dead watch" : "Silent watch";
  const title = !isLasting ? "Missed deletion" : skipping ? "Gap in a watch" : ofLast;
  return { title, clause: `${request.from} still ${state}` };
}

/** A read that serves a client is no load, unless a watch goes on from it, or its line also runs in the background. */
function loadsOf(watches: readonly Watch[], { accesses, focus }: Source): Read[] {
  const { request, asked } = watches[0] as Watch;
  const reads = accesses
    .filter(isRead)
    .filter(
      ({ request: { from }, step, reply }) =>
        from === request.from && reply?.arrived && covers(step.keys, asked.keys),
    );
  if (reads.length === 0) return [];
  const served = focus.incident.run.history.client.filter(({ node }) => node === request.from);
  const first = reads.findLast(({ time }) => time <= request.sent);
  let [next, busyUntil] = [0, -1];
  const certain = reads.filter((read) => {
    for (; Number(served[next]?.invokeTime) <= read.time; next++)
      busyUntil = Math.max(busyUntil, Number(served[next]?.completeTime));
    return read === first || read.time > busyUntil;
  });
  const lineOf = ({ request }: Read): string | undefined => JSON.stringify(request.site);
  const lines = new Set(certain.flatMap((read) => lineOf(read) ?? []));
  const resumed = watches.map(({ request: { sent }, asked: { start } }) =>
    reads.findLast(
      ({ time, result, request, reply }) =>
        time <= sent &&
        Number(reply?.arrived) + IN_FLIGHT > sent &&
        (start === undefined ? request.site === undefined : result.revision + 1 === start),
    ),
  );
  const loads = new Set([...certain, ...resumed]);
  return reads.filter((read) => loads.has(read) || lines.has(lineOf(read) ?? ""));
}

/** A miss is `lasting` unless a later load or a later event of its key has made up for it. */
function missedBy(
  watches: readonly Watch[],
  loads: readonly Read[],
  changes: readonly Change[],
): Record<"all" | "lasting", Change[]> {
  const first = watches[0] as Watch;
  const load = loads.findLast(({ time }) => time <= first.request.sent);
  const start = load ? load.result.revision + 1 : (startOf(first) ?? Infinity);
  const begun = load?.time ?? first.request.sent;
  // A store that is restored from a backup uses revisions again.
  const isAfter = ({ revision, request, time }: Change, least: number, since: Nanos): boolean =>
    revision === undefined ? time > since : revision >= least || Number(request?.sent) > since + IN_FLIGHT;
  const all = notReceived(watches, changes).filter((change) => isAfter(change, start, begun));
  const latest = new Map(watches.flatMap(({ events }) => events.map((event) => [event.key, event] as const)));
  const reload = loads.at(-1);
  const lasting = all.filter((change) => {
    const event = latest.get(change.keys.key);
    const isSuperseded =
      event !== undefined && event.time > change.time && !(event.revision < Number(change.revision));
    return !isSuperseded && (!reload || isAfter(change, reload.result.revision + 1, reload.time));
  });
  return { all, lasting };
}

/** When the change was made that it missed; or else when its last watch that failed was opened. */
function troubleBegan({ watches, missed }: Facts): Nanos {
  return missed?.time ?? watches.findLast(isFailed)?.request.sent ?? 0;
}

/** Whether the store cancelled it, or was behind its first revision. */
function isFailed(watch: Watch): boolean {
  return watch.end?.by === "store" || isAhead(watch);
}

function isAhead({ asked, createdAt }: Watch): boolean {
  return Number(asked.start) > Number(createdAt) + 1;
}

function troubleRows(facts: Facts, source: Source): Told[] {
  const { watches, loads, missed, skipping, gapAfter, reconnected } = facts;
  const time = troubleBegan(facts);
  const before = gapAfter ? undefined : watches.findLast(({ request }) => request.sent <= time);
  const after = watches.filter(({ request }) => request.sent > time);
  const cancelled = after.find(({ end }) => end?.by === "store");
  const reload = loads.find((read) => read.time > time);
  // Once the change is passed over, later watches do not matter.
  const sequel = skipping
    ? [Number(cancelled?.request.sent) < skipping.request.sent ? cancelled : undefined, skipping]
    : [cancelled ?? after[0], watches.at(-1)];
  const shown = [...new Set([before, ...sequel])].filter((watch) => watch !== undefined);
  const load = gapAfter ?? loads.findLast((read) => read.time <= time);
  return [
    load ? source.rowOf(load.request, before ? PARTS.aside : PARTS.support) : [],
    reload ? source.rowOf(reload.request, PARTS.support) : [],
    shown.flatMap((watch) => [
      ...(watch === before ? openingRows(watch, watches, source) : [watchRow(watch, source)]),
      ...endRows(watch, watch === watches.at(-1), source),
    ]),
    reconnected && !skipping
      ? sentence(
          reconnected.from,
          reconnected.sent,
          `has a new connection to ${reconnected.to}, and does not open the watch again`,
          PARTS.core,
        )
      : [],
    missed?.request ? source.rowOf(missed.request, PARTS.support) : [],
    missed ? missedRow(missed, facts, reload, source) : [],
  ].flat();
}

/** The client resumes a watch by itself after a broken connection, so only an earlier one may have a line. */
function openingRows(watch: Watch, all: readonly Watch[], source: Source): Told[] {
  const earlier = all.slice(0, all.indexOf(watch) + 1);
  const since = earlier.slice(earlier.findLastIndex(({ request }) => request.site));
  const opener = since[0] as Watch;
  if (opener.request.to !== watch.request.to || isFailed(watch))
    return [...new Set([opener, watch])].map((each) => watchRow(each, source));
  return [watchRow({ ...opener, events: since.flatMap(({ events }) => events) }, source)];
}

function watchRow(watch: Watch, source: Source): Told {
  const { request, createdAt, events } = watch;
  const last = events.at(-1);
  const state =
    createdAt === undefined
      ? "is not created"
      : isAhead(watch)
        ? `the store is only at revision ${createdAt}`
        : last === undefined
          ? "no events"
          : `${counted(events.length, "event")}, until revision ${last.revision}`;
  const { role, outcome, ...row } = source.rowOf(request, PARTS.support);
  if (role !== undefined) return { ...row, role, outcome: outcome ?? "" };
  return { ...row, order: request.sent, text: row.text + source.memberOf(request), outcome: state };
}

function endRows(watch: Watch, isLast: boolean, { focus }: Source): Told[] {
  const { end, request, asked, events } = watch;
  if (end === undefined) return [];
  const needed = events.length > 0 ? Number(events.at(-1)?.revision) + 1 : startOf(watch);
  const reason = end.compacted
    ? `revision ${needed} is compacted (the oldest is ${end.compacted})`
    : end.reason;
  const name = `the watch of ${keysText(asked.keys)}`;
  const text =
    end.by === "watcher" ? `cancels ${name}` : `${name} is cancelled${reason ? `: ${reason}` : ""}`;
  const isFinal = isLast && isUndisturbed(focus, focus.until, focus.until);
  return [
    (end.by === "watcher" ? sentence : arrival)(
      request.from,
      end.time,
      `${text}${isFinal ? "; it is not opened again" : ""}`,
      PARTS.core,
    ),
  ];
}

function missedRow(
  missed: Change,
  { watches, isLasting, others, skipping, gapAfter, stale, reconnected }: Facts,
  reload: Read | undefined,
  { focus, memberOf }: Source,
): Told {
  const { from: node } = (watches[0] as Watch).request;
  const what = `${missed.isDelete ? "del" : "put"} ${keysText(missed.keys)}`;
  const change =
    missed.revision === undefined ? `the end of a lease (${what})` : `revision ${missed.revision} (${what})`;
  const more = others > 0 ? ` and ${counted(others, "later change")}` : "";
  if (stale && !isLasting && reload) {
    const text = `gets no event for ${change}; this read no longer finds the key`;
    return sentence(node, reload.time + 1, text, PARTS.core);
  }
  if (skipping !== undefined) {
    const begins = `begins at revision ${startOf(skipping)}`;
    const why = gapAfter
      ? `the read was at revision ${gapAfter.result.revision}, and the watch ${begins}`
      : `the new watch ${begins}`;

    const text = isLasting ? `misses ${change}${more}` : `gets no event for ${change}`;
    return {
      ...sentence(node, skipping.request.sent, `${text}: ${why}`, PARTS.core),
      order: Math.max(skipping.request.sent, missed.time) + 1,
    };
  }
  if (!isLasting) return sentence(node, missed.time + IN_FLIGHT, `gets no event for ${change}`, PARTS.core);
  const { request, end } = watches.at(-1) as Watch;
  const member = !end && !reconnected && request.sent < missed.time ? memberOf(request) : "";
  const text = `after ${lasting(focus.until - missed.time)}, it has not received ${change}${more}${member && `; its watch has stayed${member}`}`;
  return sentence(node, (focus.culprit?.invokeTime ?? focus.until) - 1, text, PARTS.core);
}

/** All arrived, so a wrong copy is the node's own doing. */
function eventRows({ watches, loads }: Facts, source: Source): Told[] {
  const watch = watches.at(-1) as Watch;
  const load = loads.at(-1);
  return [
    ...(load ? [source.rowOf(load.request, PARTS.aside)] : []),
    watchRow(watch, source),
    ...endRows(watch, true, source),
    ...batchesOf(watch)
      .slice(-MOST_EVENTS)
      .map((events) => eventRow(watch.request, events, PARTS.support)),
  ];
}

/** The events that arrived together. */
function batchesOf({ events }: Watch): Watch["events"][] {
  const batches = new Map<Nanos, Watch["events"]>();
  for (const event of events) if (!batches.get(event.time)?.push(event)) batches.set(event.time, [event]);
  return [...batches.values()];
}

export function eventRow({ from }: Recorded, events: Watch["events"], rank: number): Told {
  const texts = events.map(
    ({ isDelete, key, revision }) => `${isDelete ? "del" : "put"} ${key} (revision ${revision})`,
  );
  const text = `its watch receives ${events.length > 1 ? `${events.length} events at once: ` : ""}${texts.join(", ")}`;
  return arrival(from, events[0]?.time ?? 0, text, rank);
}
