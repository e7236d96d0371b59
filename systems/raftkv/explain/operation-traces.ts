/** What became of operations inside the cluster: which entries of the log they were, and who had come how far. */

import type { FinishedRun } from "../../../core/finished-run.ts";
import type { Operation } from "../../../core/history/history.ts";
import type { Nanos, NodeId } from "../../../core/history/op.ts";
import type { Reign } from "../../../reports/explain/leadership.ts";
import type { Deed, Scene } from "../../../reports/explain/scene.ts";
import { askedFor } from "../../../reports/explain/violation.ts";
import { article, at, capital, counted, listed, whose } from "../../../reports/html/format.ts";
import { Exchanges } from "./exchanges.ts";

type Event = FinishedRun["trace"][number];

/** An entry that carried out what an operation had asked for. */
export interface Entry {
  readonly index: number;
  readonly term: number;
  /** When the request was sent that became this entry: an operation may take several. */
  readonly asked: Nanos;
  /** Undefined if it was carried out as asked. */
  readonly refused: string | undefined;
  /** Whether the conditions held on which it was to do something, if there were any. */
  readonly held: boolean | undefined;
  /** The revision that it made, if it changed anything. */
  readonly made: number | undefined;
  /** By node, when it first carried it out. */
  readonly by: ReadonlyMap<NodeId, Nanos>;
}

/** Only the simulator sees inside: of other runs nothing is known. */
export class Journeys {
  /** By process, in the order of time. */
  readonly #asked = new Map<number, Event[]>();
  readonly #byNode = new Map<NodeId, Event[]>();

  constructor({ trace }: Pick<FinishedRun, "trace">) {
    for (const event of trace) {
      const { kind, node, detail } = event;
      if (kind === "carried-out" || kind === "restored" || kind === "process-started")
        push(this.#byNode, node, event);
      if (kind === "carried-out" && typeof detail.process === "number")
        push(this.#asked, detail.process, event);
    }
  }

  /** In the order of the log; none if it was no write, or if nobody carried it out. */
  entriesOf({ process, invokeTime, completeTime }: Operation): readonly Entry[] {
    const entries = new Map<string, Entry & { readonly by: Map<NodeId, Nanos> }>();
    for (const { time, node, detail } of this.#asked.get(process) ?? []) {
      const asked = Number(detail.asked);
      // The next operation may begin in the moment in which this one ends.
      if (asked < invokeTime || (asked >= completeTime && asked > invokeTime)) continue;
      const { index, term } = detail;
      const place = `${index} ${term}`;
      const entry = entries.get(place) ?? {
        index: Number(index),
        term: Number(term),
        asked,
        refused: typeof detail.refused === "string" ? detail.refused : undefined,
        held: typeof detail.held === "boolean" ? detail.held : undefined,
        made: detail.changed === undefined ? undefined : Number(detail.revision),
        by: new Map(),
      };
      entries.set(place, entry);
      if (!entry.by.has(node)) entry.by.set(node, time);
    }
    return [...entries.values()].sort((a, b) => a.index - b.index);
  }

  /** The entries that one request of an operation became, if it was carried out more than once; else none. */
  repeated(operation: Operation): readonly Entry[] {
    const effective = this.entriesOf(operation).filter(({ refused }) => refused === undefined);
    const first = effective.find(({ index, asked }) =>
      effective.some((other) => other.asked === asked && other.index > index),
    );
    return effective.filter(({ asked }) => asked === first?.asked);
  }

  /**
   * Up to which entry a node had carried out everything when it gave an answer; undefined if that is not known. What it
   * did in the same instant came after an answer of an earlier revision.
   */
  reached(node: NodeId, time: Nanos, answer?: string): number | undefined {
    const revision = Number(/: revision (\d+)$/.exec(answer ?? "")?.[1] ?? Infinity);
    const last = (this.#byNode.get(node) ?? []).findLast(
      (event) => event.time < time || (event.time === time && Number(event.detail.revision ?? 0) <= revision),
    );
    // A restarted node goes on from a snapshot that it does not tell of.
    return last === undefined || last.kind === "process-started" ? undefined : Number(last.detail.index);
  }

  /**
   * What a node carried out in the very moment in which it gave an answer of that kind, if that was one entry, or one
   * with the revision of the answer. Those of which it is known who had asked for them count only if `owned`.
   */
  doneAt(node: NodeId, time: Nanos, answer: string | undefined, owned: boolean): Event["detail"] | undefined {
    const done = (this.#byNode.get(node) ?? []).filter(
      (event) =>
        event.time === time &&
        (owned || event.detail.process === undefined) &&
        answer?.startsWith(`${String(event.detail.did).replace(/^(user|role|auth)-.*/, "auth")}: `),
    );
    const fitting =
      done.length > 1 ? done.filter(({ detail }) => answer?.endsWith(`: revision ${detail.revision}`)) : done;
    return fitting.length === 1 ? fitting[0]?.detail : undefined;
  }

  /** What a node carried out in the place of an entry, if that was another one. */
  insteadOf({ index, term }: Entry, node: NodeId): Event | undefined {
    return this.#byNode
      .get(node)
      ?.find(({ kind, detail }) => kind === "carried-out" && detail.index === index && detail.term !== term);
  }
}

function push<K>(lists: Map<K, Event[]>, key: K, event: Event): void {
  const list = lists.get(key);
  if (list === undefined) lists.set(key, [event]);
  else list.push(event);
}

/** Who answered an operation, and with what: a node may have had to ask the leader. */
export interface Reply {
  readonly node: NodeId | undefined;
  readonly time: Nanos;
  /** "range: revision 4" */
  readonly what: string | undefined;
}

/** Where an operation is in the log, or how far the node was that answered it. */
export interface Place {
  /** Its own entries, in order. */
  readonly entries: readonly number[];
  readonly isRefused: boolean;
  readonly node: NodeId;
  readonly reached: number | undefined;
}

/** Undefined if nothing is known of it. */
export function placeInLog(
  journeys: Journeys,
  operation: Operation,
  { node = "", time, what }: Reply,
): Place | undefined {
  const known = journeys.entriesOf(operation);
  const reached = journeys.reached(node, time, what);
  if (known.length > 0) {
    const isRefused = known.some(({ refused }) => refused !== undefined);
    return { entries: known.map(({ index }) => index), isRefused, node, reached };
  }
  if (operation.type !== "ok") return undefined;
  const own = journeys.doneAt(node, time, what, false);
  if (own === undefined && reached === undefined) return undefined;
  return { entries: own === undefined ? [] : [Number(own.index)], isRefused: false, node, reached };
}

/** For a table. */
export function placeWords({ entries, isRefused, node, reached }: Place): string {
  if (entries.length === 0) return `${node} was at entry ${reached}`;
  return `${entries.map((index) => `entry ${index}`).join("; ")}${isRefused ? ", refused" : ""}`;
}

/** What had been confirmed before an operation began, and lies beyond what its node had carried out. */
function missed(
  operation: Operation,
  reached: number,
  witness: readonly Operation[],
  placeOf: (operation: Operation) => Place | undefined,
): { readonly operation: Operation; readonly entry: number } | undefined {
  return witness
    .filter(({ type, completeIndex }) => type === "ok" && completeIndex < operation.invokeIndex)
    .map((earlier) => ({ operation: earlier, entry: placeOf(earlier)?.entries.at(-1) ?? 0 }))
    .findLast(({ entry }) => entry > reached);
}

/** That a node answered without having carried out what others had been told was done before it was asked. */
export function tellLag(
  late: readonly Operation[],
  witness: readonly Operation[],
  placeOf: (operation: Operation) => Place | undefined,
  mayBeOld: (operation: Operation) => boolean,
  why: (node: NodeId, entry: number) => readonly string[] = () => [],
): string[] {
  return late.flatMap((operation) => {
    const place = placeOf(operation);
    const { node, reached } = place ?? {};
    if (operation.type !== "ok" || place?.entries.length !== 0 || reached === undefined) return [];
    const missing = missed(operation, reached, witness, placeOf);
    return missing === undefined
      ? []
      : [
          `When ${node} ${mayBeOld(operation) ? "gave the answer" : `answered ${whose(operation)}`}, it had carried out the log up to entry ${reached} only${mayBeOld(operation) ? ", as it may for a serializable request" : ""}; ${whose(missing.operation)} is entry ${missing.entry}.`,
          ...why(place.node, missing.entry),
        ].join(" ");
  });
}

/** That one request became several entries, and how. */
export function tellJourney(
  { messages, plan }: Pick<FinishedRun, "messages" | "plan">,
  journeys: Journeys,
  operation: Operation,
  { reigns }: Pick<Scene, "reigns">,
): Deed[] {
  const done = journeys.repeated(operation);
  const [first, second] = done;
  if (first === undefined || second === undefined) return [];
  const sent = new Exchanges({ messages }).requestsOf(operation).filter((each) => each.sent >= first.asked);
  // Then its node did nothing twice.
  const isSentAgain = sent.filter(({ what }) => what === sent[0]?.what).length > 1;
  const cause = isSentAgain
    ? " Each request that its client had sent became one of them."
    : twice(messages, reigns, operation, canDouble(plan)) || proposed(reigns, operation, first);
  const effect =
    first.held === true && second.held === false
      ? ` Entry ${first.index} found its conditions to hold, and took effect; after that, entry ${second.index} found that they hold no more.`
      : first.made === undefined || second.made === undefined
        ? ""
        : ` Entry ${first.index} made revision ${first.made}, and entry ${second.index} revision ${second.made}.`;
  return [
    {
      time: Math.min(...second.by.values()),
      sentence: `${capital(whose(operation))} became ${counted(done.length, "entry", "entries")} of the log, ${listed(done.map(({ index }) => String(index)))}: it was carried out more than once.${cause}${effect}`,
    },
  ];
}

/**
 * That a node took a request before it had carried out what others had been told was done: rights, say, have to be looked at
 * when the request is carried out.
 */
export function tellHaste(
  exchanges: Exchanges,
  journeys: Journeys,
  operation: Operation,
  others: readonly Operation[],
  placeOf: (operation: Operation) => Place | undefined,
): string[] {
  const { node = "" } = operation;
  const answer = exchanges.lastAnswerTo(operation);
  const taken = answer && exchanges.requestOf(answer)?.arrived;
  const reached = typeof taken === "number" ? journeys.reached(node, taken) : undefined;
  if (reached === undefined || placeOf(operation)?.entries.length === 0) return [];
  const missing = missed(operation, reached, others, placeOf);
  return missing === undefined
    ? []
    : [
        `${node} had taken ${whose(operation)} at ${at(Number(taken))}, when it had carried out the log up to entry ${reached} only, and not yet ${whose(missing.operation)}, entry ${missing.entry}. In the log it came after that, as entry ${placeOf(operation)?.entries.at(-1)}, and there it had to be refused: its answer fits the rights that ${node} knew when it arrived, not those at its place in the log.`,
      ];
}

/** What nodes did at one place of the log, if not all did the same. */
export interface Split {
  readonly index: number;
  /** When that was first so. */
  readonly time: Nanos;
  /** When the last of the nodes that are named had come to that entry. */
  readonly by: Nanos;
  /** "n1 and n2 carried out a put of term 2; n3 refused it". */
  readonly what: string;
}

/** By time. Each node counts with what it did at its first try. */
export function splits({ trace, history }: Pick<FinishedRun, "trace" | "history">): readonly Split[] {
  /** By place in the log, who had asked for an entry: a node that was restarted may not know. */
  const asked = new Map<string, Event["detail"]>();
  /** By index: who came to which outcome. */
  const entries = new Map<number, Map<string, Outcome>>();
  /** Since when a node has had its store from a snapshot: then it differs from others in that, too. */
  const rebuilt = new Map<NodeId, Nanos>();
  const seen = new Set<string>();
  /** Nodes with the terms that they led. */
  const leaders = new Set<string>();
  const found: { readonly index: number; readonly time: Nanos; readonly outcomes: Map<string, Outcome> }[] =
    [];
  for (const { kind, node, time, detail } of trace) {
    if ((kind === "installed" || (kind === "recovered" && Number(detail.snapshot) > 1)) && !rebuilt.has(node))
      rebuilt.set(node, time);
    if (kind === "become-leader") leaders.add(`${node} ${detail.term}`);
    if (kind !== "carried-out") continue;
    const index = Number(detail.index);
    if (detail.process !== undefined && !asked.has(placeOf(detail))) asked.set(placeOf(detail), detail);
    if (seen.has(`${node} ${index}`)) continue;
    seen.add(`${node} ${index}`);
    const outcomes = entries.get(index) ?? new Map<string, Outcome>();
    entries.set(index, outcomes);
    const what = outcomeOf(detail, undefined);
    const outcome = outcomes.get(what) ?? { detail, nodes: [], by: time };
    if (outcomes.size === 1 && !outcomes.has(what)) found.push({ index, time, outcomes });
    outcomes.set(what, outcome);
    outcome.nodes.push(node);
    outcome.by = time;
  }
  return found.map(({ index, time, outcomes }) => {
    const told = [...outcomes.values()].map(({ detail, nodes }) => {
      const request = detail.asked === undefined ? asked.get(placeOf(detail)) : detail;
      // Two leaders of one term may have put different entries there.
      const isOwn = request?.process !== undefined && request.did === detail.did;
      const who = isOwn ? askedFor(history, request.process, request.asked) : undefined;
      const name =
        who === undefined && isOwn
          ? `process ${String(request.process)}'s ${String(request.did)}`
          : who && whose(who);
      const words = `${listed(nodes.sort())} ${outcomeOf(detail, name)}`;
      return { words, nodes, name, asked: request?.of, term: detail.term };
    });
    const alone = told.find(({ nodes, asked: node }) => nodes.length === 1 && nodes[0] === node);
    const who =
      alone?.name !== undefined &&
      !(Number(rebuilt.get(String(alone.asked))) <= time) &&
      told.length === 2 &&
      told.every(({ name }) => name === alone.name)
        ? `. It is the same entry for all; ${String(alone.asked)} differs from the others in being the node that the client had asked${leaders.has(`${alone.asked} ${alone.term}`) ? " (and the leader)" : ""}`
        : "";
    const by = Math.max(...[...outcomes.values()].map((outcome) => outcome.by));
    return { index, time, by, what: `${told.map(({ words }) => words).join("; ")}${who}` };
  });
}

interface Outcome {
  readonly detail: Event["detail"];
  readonly nodes: NodeId[];
  by: Nanos;
}

/** Whether it ends a lease, and no operation had asked for that: mostly the tester, who sees whether a node serves. */
function isProbe({ did, process }: Event["detail"]): boolean {
  return did === "lease-revoke" && process === undefined;
}

function placeOf({ index, term }: Event["detail"]): string {
  return `${index} ${term}`;
}

function outcomeOf(detail: Event["detail"], name: string | undefined): string {
  const { refused, gave, did, held, term } = detail;
  if (isProbe(detail)) return `had a lease-revoke there, an entry of term ${term}`;
  const what =
    did === "nothing"
      ? `the empty entry with which the leader of term ${term} began`
      : `${name ?? article(String(did))}, an entry of term ${term}`;
  if (typeof refused === "string") return `refused ${what} (${refused})`;
  if (typeof held === "boolean")
    return `carried out ${what}, and found its conditions ${held ? "" : "not "}to hold`;
  return typeof gave === "string" ? `gave out ${gave}` : `carried out ${what}`;
}

/** What came of the write with which a workload prepares the store; it is in no history. */
export function tellPreparation({ trace }: Pick<FinishedRun, "trace">): Deed[] {
  const begun = trace.findIndex(({ kind }) => kind === "phase-load");
  const before = trace.slice(0, Math.max(0, begun)).filter(({ kind }) => kind === "carried-out");
  const last = before.findLast(({ detail }) => detail.asked !== undefined && detail.did === "txn");
  if (last === undefined) return [];
  const { of, asked, index, revision, held } = last.detail;
  const earlier = before.findLast(
    ({ node, detail }) => node === last.node && Number(detail.index) < Number(index) && "revision" in detail,
  );
  const judged = held === false ? ", where its conditions were found not to hold" : "";
  const isEmpty = held === false && revision === 1;
  const effect =
    earlier?.detail.revision === revision
      ? `; it changed nothing: the store stayed at revision ${revision}`
      : "";
  const wrong = isEmpty
    ? " But a store at revision 1 is empty, so they should have held: conditions have to be judged by the state before the transaction. No other request had put an account, so the only state in which one exists is that after this transaction's own puts: the outcome fits conditions that were judged after the puts."
    : "";
  return [
    {
      time: last.time,
      sentence: `Before the first operation ${String(of)} had been sent the transaction that opens the accounts if there are none, at ${at(Number(asked))}. It became entry ${String(index)}${judged}${effect}.${wrong}`,
    },
  ];
}

/** That a node became the leader to whom it would have passed an operation on. */
function proposed(reigns: readonly Reign[], { node, invokeTime }: Operation, { term }: Entry): string {
  const reign = reigns.find((each) => each.node === node && each.term === term && each.from > invokeTime);
  return reign === undefined
    ? ""
    : ` Its client had sent it once. ${node} had taken it as a follower, and it was still waiting there when ${node} took office itself, at ${at(reign.from)}. Then ${node} put it into its log twice. A request that has waited for a leader is to be proposed once: the news that the leader has changed must not make a node propose it again.`;
}

/** Whether the network may deliver a message twice; streams never do. */
function canDouble({ faults, network, raftkv }: FinishedRun["plan"]): boolean {
  return raftkv.peerTransport === "datagram" && (network.duplicate > 0 || faults.includes("duplicate"));
}

/** Whether the leader was given twice what the node had to pass on to it, and by whom. */
function twice(
  messages: FinishedRun["messages"],
  reigns: readonly Reign[],
  { node, invokeTime, completeTime }: Operation,
  isByNetwork: boolean,
): string {
  const proposals = messages.filter(
    ({ from, what, sent, arrived }) =>
      from === node &&
      what.startsWith("propose ") &&
      sent >= invokeTime &&
      sent <= completeTime &&
      arrived !== null,
  );
  const copies = proposals.filter(
    ({ to, sent }) => proposals.filter((other) => other.to === to && other.sent === sent).length > 1,
  );
  const [first, second] = copies;
  // Of several that came twice, nobody could say which was this one.
  if (first === undefined || second === undefined || copies.length > 2) return "";
  if (!isByNetwork) {
    const reign = reigns.findLast((each) => each.node === first.to && each.from <= first.sent);
    const isUponWord = messages.some(
      ({ from, to, arrived }) => from === first.to && to === node && arrived === first.sent,
    );
    const wait =
      reign === undefined || reign.from < invokeTime
        ? isUponWord
          ? `. It had held it while it knew of no leader, and in that moment heard that ${first.to} leads: news of a leader must not make a node propose again what it has passed on`
          : ""
        : `, as it learnt of the new leader, which ${first.to} had become at ${at(reign.from)}: a proposal that was passed on once must not be proposed again`;
    return ` ${node} had passed it on to ${first.to} twice in one moment, at ${at(first.sent)}${wait}.`;
  }
  return ` ${node} had passed it on to ${first.to} once, at ${at(first.sent)}, as a datagram, but the network delivered that twice, at ${[...new Set(copies.map(({ arrived }) => at(Number(arrived))))].join(" and at ")}: a proposal has to go by a way that delivers at most once, also where other messages do not.`;
}

/**
 * Entries that a node carried out again after a restart, otherwise than before: what it had started from was not what it had
 * been. The first of a kind that matters, or else the first.
 */
export function tellReplay(
  { trace }: Pick<FinishedRun, "trace">,
  until: Nanos,
  matters: (event: Event) => boolean,
): Deed[] {
  const first = new Map<string, Event>();
  const found: { readonly before: Event; readonly event: Event }[] = [];
  for (const event of trace) {
    const { kind, node, time, detail } = event;
    if (kind !== "carried-out" || time > until) continue;
    const place = `${node} ${placeOf(detail)}`;
    const before = first.get(place);
    if (before === undefined) first.set(place, event);
    else if (effectOf(before) !== effectOf(event)) found.push({ before, event });
  }
  const chosen =
    found.find(({ event }) => matters(event)) ?? found.find(({ event }) => !isProbe(event.detail));
  if (chosen === undefined) return [];
  const { before, event } = chosen;
  const { index, did, term } = event.detail;
  const nodes = new Set(
    found.filter(({ event: other }) => other.detail.index === index).map(({ event: other }) => other.node),
  );
  return [
    {
      time: event.time,
      sentence: `${listed([...nodes].sort())} carried out entry ${String(index)}, ${article(String(did))} of term ${String(term)}, again after a restart, and ${nodes.size > 1 ? "each " : ""}${effectOf(event)}; the first time, at ${at(before.time)}, ${before.node} ${event.detail.refused !== undefined && before.detail.refused === undefined ? "had accepted it" : effectOf(before)}.`,
    },
  ];
}

function effectOf({ detail: { refused, revision, held } }: Event): string {
  if (typeof refused === "string") return `refused it (${refused})`;
  const judged = typeof held === "boolean" ? `found its conditions ${held ? "" : "not "}to hold and ` : "";
  return `${judged}was at revision ${String(revision)} after it`;
}
