/** Explains an outage by what the nodes kept doing while it lasted. */
import { familyOf } from "../../../core/checker.ts";
import { groupBy } from "../../../core/history/group.ts";
import type { Nanos } from "../../../core/history/op.ts";
import { describeLivelock } from "../../../core/result/livelock/livelock.ts";
import type { MessageRecord } from "../../../core/result.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { type Gist, gistOf } from "../../../protocols/wire/gist.ts";
import { at, listed } from "../../html/format.ts";
import type { Incident, Recording } from "../incident.ts";
import { RANK, type Row } from "../row.ts";

/** Fewer repetitions also happen in a healthy failover. */
const LEAST_REPEATS = 4;
/** A shorter wait for a message or a reply also happens between healthy nodes. */
const LEAST_WAIT: Nanos = 2 * SECOND;
const MOST_ROWS = 2;
const MOST_FIELDS = 3;
/** How many one-way requests of a kind may wait for their replies. */
const MOST_OPEN = 16;
const COVERED_EVENTS: readonly string[] = ["become-candidate", "become-leader", "snapshot-sent"];

export function isOutage({ anomaly, run }: Incident<Recording>): boolean {
  return (
    run.plan?.services === undefined && ["liveness", "availability"].includes(familyOf(anomaly.guarantee))
  );
}

export function repetitionSteps(incident: Incident<Recording>): Row[] {
  if (!isOutage(incident)) return [];
  const exchanges = futileExchanges(incident);
  const rows = [
    ...restarts(incident),
    ...elections(incident),
    ...(exchanges.length > 0 ? exchanges : snapshots(incident)),
  ];
  rows.unshift(...livelock(incident, rows.length > 0));
  return (rows.length > 0 ? rows : silence(incident)).slice(0, MOST_ROWS);
}

/** The other rows say more about crashes, elections and messages, if there are any. */
function livelock({ run }: Incident<Recording>, hasOthers: boolean): Row[] {
  const [first] = run.result?.livelocks ?? [];
  if (first === undefined) return [];
  const { kind, what, node, from, until, count } = first;
  const isCovered = kind === "end" || kind === "message" || COVERED_EVENTS.includes(what);
  if (hasOthers && isCovered) return [];
  // The loop may begin long after the outage. Only an event in the trace gives the time of its first repetition.
  const start = run.trace.find(
    (each) =>
      kind === "event" &&
      each.node === node &&
      (each.detail.event ?? each.kind) === what &&
      each.time >= from &&
      each.time <= until,
  );
  return [row(`${describeLivelock(first)}.`, start?.node, start?.time ?? from, `repeats ×${count}`)];
}

function row(text: string, node: string | undefined, time: Nanos, label: string): Row {
  const marks = node === undefined ? [] : [{ node, time, kind: "other", label } as const];
  return { text, time, rank: RANK.essential, isEssential: true, marks };
}

/** The groups that have enough items, the largest first. */
function repeated<Item>(items: readonly Item[], keyOf: (item: Item) => string): [Item, ...Item[]][] {
  const groups = [...groupBy(items, keyOf).values()];
  return groups.filter(({ length }) => length >= LEAST_REPEATS).sort((a, b) => b.length - a.length);
}

function eventsOf({ run, from, until }: Incident<Recording>, name: string): Recording["trace"] {
  return run.trace.filter(
    ({ kind, time, detail }) => (kind === name || detail.event === name) && time >= from && time <= until,
  );
}

function restarts({ scene, from, until }: Incident<Recording>): Row[] {
  const ends = scene.outages.filter(
    (each) => ["crashed", "exited"].includes(each.cause) && each.from >= from && each.from <= until,
  );
  return repeated(ends, ({ node }) => node).map(({ 0: { node, from: time }, length }) =>
    row(`${node} ends by itself ${length} times.`, node, time, `ends ×${length}`),
  );
}

function elections(incident: Incident<Recording>): Row[] {
  const { scene, from, until } = incident;
  const won = scene.leaderships.filter(
    (each) => each.from > from && each.from <= until && !each.isInferred && each.isElected !== false,
  );
  if (won[0] !== undefined && won.length >= LEAST_REPEATS)
    return [
      row(`A leader is elected ${won.length} times.`, won[0].node, won[0].from, `${won.length} leaders`),
    ];
  // A store that has never named a winner with its term may win its elections in silence, and probes miss brief terms.
  const wonTerms = new Set(incident.run.trace.filter(isVictory).map(({ detail }) => detail.term));
  if (wonTerms.size === 0) return [];
  for (const { term } of scene.leaderships) wonTerms.add(term);
  // A node that is cut off stands in vain in any cluster.
  const isLed = (time: Nanos): boolean =>
    scene.leaderships.some((each) => each.from <= time && time < each.until && !isCutOff(each.node, time));
  const isCutOff = (node: string, time: Nanos): boolean =>
    scene.spans.some(
      (span) =>
        span.from <= time &&
        time <= span.until &&
        2 * span.cut.filter(([sender]) => sender === node).length >= scene.nodes.length,
    );
  const lost = eventsOf(incident, "become-candidate").filter(
    ({ node, time, detail }) => !isLed(time) && !isCutOff(node, time) && !wonTerms.has(detail.term),
  );
  const { size } = new Set(lost.map(({ detail }) => detail.term));
  const candidates = [...new Set(lost.map(({ node }) => node))].sort();
  if (lost[0] === undefined || size < LEAST_REPEATS) return [];
  const who = candidates.length > 1 ? `${listed(candidates)} stand` : `only ${candidates[0]} stands`;
  return [row(`${size} elections have no winner: ${who}.`, lost[0].node, lost[0].time, `${size} elections`)];
}

function isVictory({ kind, detail }: Recording["trace"][number]): boolean {
  const leads = [kind, detail.event].includes("become-leader") || (kind === "role" && detail.leads === true);
  return leads && Number(detail.term) > 0;
}

function snapshots(incident: Incident<Recording>): Row[] {
  return repeated(
    eventsOf(incident, "snapshot-sent"),
    ({ node, detail }) => `${node} ${detail.to} ${detail.index}`,
  ).map(({ 0: { node, time, detail }, length }) =>
    row(
      `${node} sends ${detail.index ? `the snapshot of index ${detail.index}` : "a snapshot"} again and again: ${length} times.`,
      node,
      time,
      `snapshot ×${length}`,
    ),
  );
}

interface Exchange {
  readonly message: MessageRecord;
  readonly request: Gist;
  reply?: Gist;
}

function isAnswered({ reply }: Exchange): boolean {
  return reply?.hasResult === true;
}

/**
 * The requests that arrived at a node in the whole run, since a reply may come after the outage. A one-way reply belongs
 * to the last request whose name begins its own.
 */
function exchangesOf({ run: { messages = [] }, scene: { nodes } }: Incident<Recording>): Exchange[] {
  const exchanges: Exchange[] = [];
  const open = new Map<number | string, Exchange[]>();
  for (const message of messages) {
    const { from, to, sent, arrived, decoded } = message;
    if (!nodes.includes(from) || !nodes.includes(to)) continue;
    const gist = gistOf(message);
    if (gist.isReply) {
      const exchange = open
        .get(decoded?.role === "response" ? decoded.exchange : `${to} ${from} ${gist.stem}`)
        ?.findLast((each) => Number(each.message.arrived) <= sent && !isAnswered(each));
      if (exchange !== undefined) exchange.reply = gist;
    } else if (arrived !== null && gist.name !== "") {
      const [exchange, key] = [{ message, request: gist }, `${from} ${to} ${gist.stem}`];
      exchanges.push(exchange);
      open.set(key, [...(open.get(key) ?? []).slice(-MOST_OPEN), exchange]);
      if (decoded !== undefined) open.set(decoded.exchange, [exchange]);
    }
  }
  return exchanges;
}

/** Requests that were mostly refused, or not answered although others of their kind were, and snapshots. */
function futileExchanges(incident: Incident<Recording>): Row[] {
  const { scene, from, until } = incident;
  const all = exchangesOf(incident);
  const answered = new Set(all.filter(isAnswered).map(({ request }) => request.name));
  const isFaulty = ({ message: { from: sender, to, sent } }: Exchange): boolean =>
    scene.outages.some((each) => each.node === to && each.from <= sent && sent <= each.until) ||
    scene.spans.some(
      (span) =>
        span.from <= sent && sent <= span.until && span.cut.some(([a, b]) => a === to && b === sender),
    );
  const during = all.filter(
    (each) => each.message.sent >= from && each.message.sent <= until && !isFaulty(each),
  );
  const groups = repeated(during, ({ message, request }) => `${message.from} ${message.to} ${request.name}`);
  return groups.flatMap((group) => {
    const [same] = repeated(group, (each) => `${isAnswered(each)} ${each.reply?.refusal}`);
    if (same === undefined || 2 * same.length <= group.length) return [];
    const [{ message, request, reply }] = same;
    const asked = constantsOf(same.map((each) => each.request));
    const isIgnored = !reply?.hasResult && answered.has(request.name) && until - message.sent >= LEAST_WAIT;
    const isResent = asked.some((each) => each.startsWith(`${request.snapshotIndex}=`));
    if (reply?.refusal === undefined && !isIgnored && !isResent) return [];
    const told = [reply?.refusal ?? [], constantsOf(same.map((each) => each.reply))]
      .flat()
      .filter((each) => !asked.includes(each));
    const verb = isIgnored ? "neither accepts nor refuses" : reply?.refusal ? "refuses" : "replies";
    const outcome = isIgnored || told.length > 0 ? `, and ${message.to} ${verb}${quoted(told)}` : "";
    const text = `${message.from} sends ${message.to} ${request.name}${quoted(asked)} ${same.length} times${outcome}.`;
    return row(text, message.from, message.sent, `${request.name} ×${same.length}`);
  });
}

function quoted(fields: readonly string[]): string {
  return fields.length > 0 ? ` (${fields.join(", ")})` : "";
}

/** The terms and indexes that never change. */
function constantsOf(gists: readonly (Gist | undefined)[]): string[] {
  return [...(gists.at(-1)?.positions ?? [])]
    .filter(([name, value]) => gists.every((each) => (each?.positions.get(name) ?? value) === value))
    .slice(0, MOST_FIELDS)
    .map((pair) => pair.join("="));
}

/** For most of the outage, only the messages of clients arrived, although two running nodes could reach each other. */
function silence({ run: { messages = [] }, scene, from, until }: Incident<Recording>): Row[] {
  const { nodes, outages, spans } = scene;
  const latest = (own: readonly MessageRecord[]): Nanos =>
    own.reduce((most, { arrived }) => Math.max(most, Number(arrived)), -Infinity);
  const heard = messages.filter(({ arrived }) => arrived !== null && arrived <= until);
  const last = latest(heard.filter((each) => nodes.includes(each.from) && nodes.includes(each.to)));
  const [time, middle] = [Math.max(from, last), (from + until) / 2];
  if (last === -Infinity || last >= middle || latest(heard) <= middle || until - time < LEAST_WAIT) return [];
  const covers = (period: { from: Nanos; until: Nanos }): boolean =>
    period.from <= middle && middle <= period.until;
  const running = nodes.filter((node) => !outages.some((each) => each.node === node && covers(each)));
  const cut = spans.filter(covers).flatMap((span) => span.cut);
  const reaches = (a: string, b: string): boolean => a !== b && !cut.some(([x, y]) => x === a && y === b);
  if (!running.some((a) => running.some((b) => reaches(a, b)))) return [];
  const text = `From ${at(time)} to ${at(until)}, no node hears from another, even where no fault separates them.`;
  return [row(text, undefined, time, "")];
}
