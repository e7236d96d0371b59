/**
 * Finds where two runs that should be equal part ways: the first is written down whole, the second is compared with
 * it event by event. Each runs once, so that real randomness cannot move the difference between two looks at it.
 */
import type { Nanos } from "../../core/history/op.ts";
import type { Place, Watching } from "../../core/place.ts";
import { CLIENTS } from "../../core/plan/regions.ts";
import type { Machines } from "./machines.ts";
import type { World } from "./world/world.ts";

/** Makes a world, hands it to `watch` before anything happens in it, and runs it to its end. */
export type WatchedRun = (watch: (world: World) => void) => void | Promise<void>;

export interface WorldWatching extends Watching {
  /** Is shown the world before anything happens in it. */
  world?(world: World): void;
  /** Is shown the machines before any node starts. */
  machines?(machines: Machines): void;
}

/** The same simulated place, which shows each of its worlds to `watch`. */
export function watchedPlace<Api>(place: Place<Api>, watch: (world: World) => void): Place<Api> {
  const watched = (watching: Watching): WorldWatching => ({ ...watching, world: watch });
  return { ...place, boot: (plan, watching, needs) => place.boot(plan, watched(watching), needs) };
}

interface RecordedEvent {
  /** Position among the events of the run: 0, 1, 2, … A trace has the position of the event that made it. */
  readonly index: number;
  readonly time: Nanos;
  /** A host, or "from->to". */
  readonly lane: string;
  /** Kind of the event, or "trace", the kind of the trace, and its detail. */
  readonly kind: string;
}

export interface Divergence {
  /** The first event or trace that differs, in each run; undefined if that run was over. */
  readonly first: RecordedEvent | undefined;
  readonly second: RecordedEvent | undefined;
  /** What came last before, the same in both. */
  readonly before: readonly RecordedEvent[];
  /** The host that differed first: a node or `CLIENTS`. Undefined if that may have been either of two. */
  readonly side: string | undefined;
  /** In a sentence. */
  readonly description: string;
}

/** Two runs differ by their trace hashes alone. */
export class HiddenDivergence extends Error {}

/** Events that are shown before the difference. */
const CONTEXT = 5;

/**
 * Undefined if the runs are equal. Keeps one record for each event and trace of the first run: some 100 bytes, and the
 * trace's text. Rejects if the runs differ by their traces' hash alone.
 */
export async function findDivergence(first: WatchedRun, second: WatchedRun): Promise<Divergence | undefined> {
  const expected: RecordedEvent[] = [];
  const hash = await record(first, (event) => expected.push(event));
  let compared = 0;
  let divergence: Divergence | undefined;
  const diverge = (a: RecordedEvent | undefined, b: RecordedEvent | undefined) => {
    divergence ??= {
      first: a,
      second: b,
      before: expected.slice(Math.max(0, compared - CONTEXT), compared),
      side: sideOf(a, b),
      description: `${describe(a)} in one run, ${describe(b)} in the other`,
    };
  };
  const otherHash = await record(second, (event) => {
    if (divergence !== undefined) return;
    const other = expected[compared];
    if (other !== undefined && same(other, event)) compared++;
    else diverge(other, event);
  });
  if (compared < expected.length) diverge(expected[compared], undefined);
  if (divergence === undefined && hash !== otherHash)
    throw new HiddenDivergence("the runs differ, but in no recorded event");
  return divergence;
}

/** Reports every event and every trace, in order; returns the hash at the end. */
async function record(run: WatchedRun, onEvent: (event: RecordedEvent) => void): Promise<string> {
  let events = 0;
  let watched: World | undefined;
  await run((world) => {
    watched = world;
    world.witness = (node, kind, detail) => {
      // What is traced before anything has happened belongs to no event.
      const index = Math.max(0, events - 1);
      onEvent({ index, time: world.now, lane: node, kind: `trace ${kind} ${JSON.stringify(detail)}` });
    };
    world.onTrace(({ node, kind, detail }) => world.witness?.(node, kind, detail));
    world.record((time, lane, kind) => {
      onEvent({ index: events++, time, lane, kind });
    });
  });
  if (watched === undefined) throw new Error("the run did not hand over its world");
  return watched.traceHash;
}

/** The earlier of the two is what only one run has. What arrives on a link was caused by its sender. */
function sideOf(...both: readonly (RecordedEvent | undefined)[]): string | undefined {
  const events = both.filter((event) => event !== undefined);
  const [time, index] = [
    Math.min(...events.map(({ time }) => time)),
    Math.min(...events.map(({ index }) => index)),
  ];
  const [side, ...others] = events
    .filter((event) => event.time === time && event.index === index)
    .map(({ lane }) => lane.replace(/->.*/, "").replace(/^tester$/, CLIENTS));
  return others.every((other) => other === side) ? side : undefined;
}

function same(a: RecordedEvent, b: RecordedEvent): boolean {
  return a.time === b.time && a.lane === b.lane && a.kind === b.kind;
}

function describe(event: RecordedEvent | undefined): string {
  if (event === undefined) return "nothing more";
  return `event ${event.index} is ${event.kind} on ${event.lane} at ${event.time} ns`;
}
