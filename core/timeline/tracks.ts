/**
 * For each kind of operation, when its requests were served and which were not. It reads the history's columns, and
 * makes objects only of the requests that were not served.
 */
import { type Columns, NONE } from "../history/columns.ts";
import { listIn } from "../history/group.ts";
import type { History } from "../history/history.ts";
import type { Nanos, NodeId } from "../history/op.ts";
import { lowerMedian } from "../statistics.ts";
import { HANG, patienceFor, STALL } from "./hang.ts";
import { Moments, type Period, periodAt } from "./periods.ts";
import { type Symptom, symptomOf } from "./symptoms.ts";

/** A request of the load that did not succeed, or did so late. */
export interface Miss {
  /** Its row in the history's columns. */
  readonly row: number;
  /** The node that its client asked; empty if the history names none. */
  readonly node: NodeId;
  readonly symptom: Symptom;
  /** Empty if it succeeded in the end, or never completed. */
  readonly error: string;
  readonly sent: Nanos;
  /** The node had stopped serving by this time. */
  readonly seen: Nanos;
  /** The node did not serve yet at this time. A request that times out may have been lost as soon as it was sent. */
  readonly proven: Nanos;
  /** When its client stopped waiting. */
  readonly ended: Nanos;
}

/** The requests of one kind of operation. */
export interface Track {
  readonly f: string;
  /** Its median latency without faults. */
  readonly latency: Nanos;
  /** When its requests succeeded, also after the load. */
  readonly succeeded: Moments;
  /** When they succeeded, or were refused for what they asked. */
  readonly served: Moments;
  /** The same for each node that was asked. */
  readonly servedBy: ReadonlyMap<NodeId, Moments>;
  /** Whether all nodes that the load asked have served it side by side, so that no node refuses it because of a role. */
  readonly isServedByAll: boolean;
  /** In the order of `seen`. */
  readonly misses: readonly Miss[];
}

/** The time between two successes, with the requests that were not served in it. */
export interface Gap extends Period {
  readonly misses: [Miss, ...Miss[]];
}

/** A request that is served takes up to so many times the median latency. */
export const JITTER = 2;
const LATENCY_SAMPLES = { least: 10, most: 1_000 };
/** So many successes in a row do not happen by chance in a store whose nodes refuse what they do not own. */
const SIDE_BY_SIDE = 12;

/** The `prompt` kinds never wait on purpose. */
export function tracksOf(
  history: History,
  load: readonly Period[],
  calm: readonly Period[],
  prompt: readonly string[] = [],
): Track[] {
  const { columns } = history;
  const rowsByKind = columns.functions.map((): number[] => []);
  for (const row of history.rows) rowsByKind[columns.f[row] as number]?.push(row);
  const kinds = rowsByKind.filter(({ length }) => length > 0);
  const latencies = kinds.map((rows) => {
    const usual = usualLatency(columns, rows, load, calm);
    const f = columns.functions[columns.f[rows[0] as number] as number] as string;
    if (usual === undefined || usual <= HANG.least || !prompt.includes(f)) return usual;
    // If most requests fall into stalls, their median is the length of a stall, and would hide them all.
    const others = outsideStalls(columns, rows);
    const well = others.length >= LATENCY_SAMPLES.least ? usualLatency(columns, others, load, calm) : usual;
    return well !== undefined && usual > patienceFor(well) ? well : usual;
  });
  const ofOthers = lowerMedian(latencies.flatMap((usual) => usual ?? [])) || 0;
  return kinds.map((rows, i) => trackOf(history, rows, load, latencies[i] ?? ofOthers));
}

function trackOf(history: History, rows: readonly number[], load: readonly Period[], latency: Nanos): Track {
  const { columns } = history;
  const { invokeTime, completeTime, completeIndex, type } = columns;
  const [slack, patience] = [JITTER * latency, patienceFor(latency)];
  const symptomAt = symptomsOf(columns);
  const [served, misses] = [[] as Nanos[], [] as Miss[]];
  const servedBy = new Map<NodeId, Nanos[]>();
  const turns = new Turns();
  for (const row of rows) {
    const node = columns.nodes[columns.invokeNode[row] as number] ?? "";
    const isOk = type[row] === 0;
    const isOpen = completeIndex[row] === NONE;
    const sent = invokeTime[row] as Nanos;
    const ended = isOpen ? history.end : (completeTime[row] as Nanos);
    const own = listIn(servedBy, node);
    if (isOk) {
      served.push(ended);
      own.push(ended);
    }
    if (periodAt(load, sent) === undefined) continue;
    turns.note(node, isOk);
    // In a run that was cut short, an open request may only be waiting its turn, as for a lock.
    if (isOpen && columns.unfinished) continue;
    if ((isOk || isOpen) && ended - sent <= patience) continue;
    const symptom = isOk ? "held" : isOpen ? "silent" : symptomAt(row);
    if (symptom === undefined) continue;
    const error = isOk || isOpen ? "" : (columns.errors[columns.error[row] as number] ?? "");
    const seen = Math.min(ended, sent + slack);
    misses.push({
      row,
      node,
      symptom,
      error,
      sent,
      seen,
      proven: isOk ? ended - slack : sent,
      ended,
    });
  }
  const succeeded = new Moments(served);
  const first = rows[0] as number;
  return {
    f: columns.functions[columns.f[first] as number] as string,
    latency,
    succeeded,
    served: succeeded,
    servedBy: new Map([...servedBy].map(([node, times]) => [node, new Moments(times)])),
    isServedByAll: turns.hasHadAll,
    misses: misses.sort((a, b) => a.seen - b.seen),
  };
}

/** Looks for a long row of successes in which every node takes part. */
class Turns {
  readonly #asked = new Set<NodeId>();
  readonly #inRow = new Set<NodeId>();
  #length = 0;
  #mostInRow = 0;

  note(node: NodeId, isOk: boolean): void {
    this.#asked.add(node);
    if (!isOk && this.#length > 0) this.#inRow.clear();
    this.#length = isOk ? this.#length + 1 : 0;
    if (isOk) this.#inRow.add(node);
    if (this.#length >= SIDE_BY_SIDE) this.#mostInRow = Math.max(this.#mostInRow, this.#inRow.size);
  }

  get hasHadAll(): boolean {
    return this.#asked.size === 1 || this.#mostInRow === this.#asked.size;
  }
}

/** If faults were always in force, their requests have to do. A few of those may all have hung, so they say nothing. */
function usualLatency(
  { type, invokeTime, completeTime }: Columns,
  rows: readonly number[],
  load: readonly Period[],
  calm: readonly Period[],
): Nanos | undefined {
  const successes = rows.filter((row) => type[row] === 0);
  const step = Math.ceil(successes.length / LATENCY_SAMPLES.most);
  const sample = successes.filter((row, i) => i % step === 0 && periodAt(load, invokeTime[row] as Nanos));
  const undisturbed = sample.filter(
    (row) => (periodAt(calm, invokeTime[row] as Nanos)?.until ?? -1) >= (completeTime[row] as Nanos),
  );
  const sorted = (some: readonly number[]): Nanos[] =>
    some.map((row) => (completeTime[row] as Nanos) - (invokeTime[row] as Nanos)).sort((a, b) => a - b);
  const candidates = [undisturbed, sample.length >= LATENCY_SAMPLES.least ? sample : []].filter(
    ({ length }) => length > 0,
  );
  if (candidates.length === 0) return undefined;
  return Math.min(...candidates.map((some) => lowerMedian(sorted(some))));
}

/** The successes that were not sent in a stall, or in the time between the last success and that stall. */
function outsideStalls({ type, invokeTime, completeTime }: Columns, rows: readonly number[]): number[] {
  const successes = rows.filter((row) => type[row] === 0);
  const served = new Moments(successes.map((row) => completeTime[row] as Nanos));
  const nextSuccess = (row: number): Nanos => served.gapAt(invokeTime[row] as Nanos).until;
  const stalled = successes.filter(
    (row) => Math.min(nextSuccess(row), completeTime[row] as Nanos) - (invokeTime[row] as Nanos) > STALL,
  );
  const ends = new Set(stalled.map(nextSuccess));
  return successes.filter((row) => !ends.has(nextSuccess(row)));
}

/** The symptom of a row that has failed. Each text is classified only once. */
function symptomsOf({ type, error, errors }: Columns): (row: number) => Symptom | undefined {
  const known = new Map<number, Symptom | undefined>();
  return (row) => {
    const isDefinite = type[row] === 1;
    const key = 2 * (error[row] as number) + Number(isDefinite);
    if (!known.has(key))
      known.set(key, symptomOf(isDefinite ? "fail" : "info", errors[error[row] as number] ?? ""));
    return known.get(key);
  };
}

/** The gaps in which no node served the kind, although some node was asked. */
export function gapsOf({ served, misses }: Pick<Track, "served" | "misses">): Gap[] {
  const gaps: Gap[] = [];
  for (const miss of misses) {
    const last = gaps.at(-1);
    if (last !== undefined && miss.seen < last.until) last.misses.push(miss);
    else gaps.push(gapWith(served, miss));
  }
  return gaps;
}

/** The gaps of each node by itself, in the order of their first misses. Other nodes may have served meanwhile. */
export function nodeGapsOf({ servedBy, misses }: Pick<Track, "servedBy" | "misses">): Gap[] {
  const gaps: Gap[] = [];
  const latest = new Map<NodeId, Gap>();
  for (const miss of misses) {
    const last = latest.get(miss.node);
    if (last !== undefined && miss.seen < last.until) last.misses.push(miss);
    else {
      const gap = gapWith(servedBy.get(miss.node) as Moments, miss);
      latest.set(miss.node, gap);
      gaps.push(gap);
    }
  }
  return gaps;
}

function gapWith(served: Moments, miss: Miss): Gap {
  const { from, until } = served.gapAt(miss.seen);
  return { from, until, misses: [miss] };
}

/** The latest of one of the times of these requests. */
export function latestOf(misses: readonly Miss[], time: "sent" | "proven" | "ended"): Nanos {
  return misses.reduce((latest, miss) => Math.max(latest, miss[time]), -Infinity);
}

/** Whether any of these kinds was served between the two times. */
export function isAnyServed(tracks: readonly Track[], from: Nanos, until: Nanos): boolean {
  return tracks.some(({ served }) => served.gapAt(from).until < until);
}

/** An error without its numbers, which often name a key or a node. */
export function patternOf(error: string): string {
  return error.replace(/\d+/g, "#");
}

/** The first line of the most frequent error. A node's own response says more than a lost connection, so it is preferred. */
export function commonestErrorOf(misses: readonly Miss[]): string | undefined {
  const weights = new Map<string, number>();
  let commonest: string | undefined;
  let most = 0;
  for (const { error, symptom } of misses) {
    if (error === "") continue;
    const pattern = patternOf(error);
    const weight = (weights.get(pattern) ?? 0) + (symptom === "unavailable" ? 3 : 1);
    weights.set(pattern, weight);
    if (weight > most) [commonest, most] = [error, weight];
  }
  return commonest?.split("\n", 1)[0];
}
