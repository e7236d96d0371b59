/** What the clients of the `watch` workload do: each writes, and keeps one watch open. */
import { openWatches } from "../../../checkers/watch/checker.ts";
import type { WatchRequest, WatchSignature } from "../../../checkers/watch/signature.ts";
import { phases } from "../../../core/generator/combinators.ts";
import type { OpGenerator } from "../../../core/generator/generator.ts";
import { onThreads } from "../../../core/generator/threads.ts";
import type { History } from "../../../core/history/history.ts";
import type { Call, Nanos, Op, Process, Thread } from "../../../core/history/op.ts";
import { MILLISECOND, SECOND } from "../../../core/runtime/runtime.ts";
import type { ReadBack } from "../../../core/workload.ts";
import { isAwaited, isUndecided, LOOK, oneEach } from "../../awaited-watches.ts";
import { inOnePass, inStages } from "../../read-back.ts";
import { stateful } from "../../stateful.ts";

type Watched = WatchSignature["watch"]["out"]["watches"][number];

/** The part of {@link WatchSignature} that a small client can serve. */
export type Signature = {
  put: WatchSignature["put"];
  watch: {
    in: WatchSignature["watch"]["in"];
    /** `reached` is the revision of its last event. */
    out: { readonly watches: readonly [Watched & { readonly reached: number; readonly canResume: boolean }] };
  };
};

export interface Shape {
  readonly keys: readonly string[];
  readonly reconnects: number;
  /** How long a watch may stay silent. */
  readonly settle: Nanos;
  /** One thread of each node makes the final writes. */
  readonly writers: number;
  /** Whether the writes to one key may overlap. */
  overlaps(): boolean;
}

type Write = { readonly key: string; readonly value: number };

interface Open {
  readonly request: WatchRequest;
  readonly reached: number;
  readonly canResume: boolean;
  /** The last revision among the acknowledged writes to its key that began while it was open; 0 if there is none. */
  readonly due: number;
  /** The value of the first write that could begin after it was opened. */
  readonly firstValue: number;
  /** Whether its last look brought no event, although it lacked a write. */
  readonly isSilent: boolean;
}

/** What the history has shown so far. */
interface Known {
  readonly next: number;
  /** By process: its write in progress, its watch, and whether its last write was acknowledged. */
  readonly writing: { readonly [process: Process]: Write | undefined };
  readonly open: { readonly [process: Process]: Open | undefined };
  readonly isServed: { readonly [process: Process]: boolean | undefined };
  /** By key, where the last watch that can be resumed has ended. Any client may go on from there, on its own node. */
  readonly ended: { readonly [key: string]: number | undefined };
}

const NOTHING: Known = { next: 1, writing: {}, open: {}, isServed: {}, ended: {} };
/** The values of probes lie above those of the load. */
export const PROBE_VALUES = 1_000_000_000;
/** A new watch is observed for this long, so that a refusal fails its operation. */
export const OPENING: Nanos = 100 * MILLISECOND;
/** In the end, how long a watch gets to be in place, or to deliver a burst before it is waited for. */
const GRACE: Nanos = SECOND;
/**
 * The final writes of one node to one key, and how many failures end them. Writes that take longer than `within` are no
 * burst any more, and more of them would only prolong the run.
 */
const BURST = { writes: 10, within: SECOND, failures: 3 };

export function load({ keys, reconnects, overlaps }: Shape): OpGenerator<Signature> {
  return stateful<Signature, Known>(NOTHING, {
    draw(memory, thread, random, context) {
      const process = context.process(thread);
      const busy = overlaps() ? [] : Object.values(memory.writing).map((write) => write?.key);
      // Most writes go to one key, since only events in quick succession overtake each other.
      const key = random.chance(0.5) ? (keys[0] as string) : random.pick(keys);
      const own = memory.open[process];
      // A client without a watch soon opens one, since its node may be the only one that serves.
      const share = memory.isServed[process] === false ? 0.2 : own ? 0.8 : 0.4;
      if (!busy.includes(key) && random.chance(share))
        return {
          call: { f: "put", value: { key, value: String(memory.next) } },
          memory: {
            ...memory,
            next: memory.next + 1,
            writing: { ...memory.writing, [process]: { key, value: memory.next } },
          },
        };
      const after = random.chance(0.8) ? memory.ended[key] : undefined;
      // A silent watch stays open, since closing it would hide that it has stalled.
      const call = own
        ? continued(own, { keep: !random.chance(reconnects) || own.isSilent })
        : opened(key, after, OPENING);
      return { call, memory };
    },
    learn,
  });
}

/**
 * Only a later event or a long silence shows that an event was lost. So the watches that have outlived the faults get a
 * burst of writes, and then another after they have been opened again. They have to deliver both bursts to the end.
 */
export function ending(shape: Shape): ReadBack<Signature> {
  const keyOf = (thread: Thread): string => shape.keys[thread % shape.keys.length] as string;
  const knownIn = (history: History<Signature>): Known => history.events.reduce(learn, NOTHING);
  const byEach = (
    call: (own: Open | undefined, thread: Thread, known: Known) => Call<Signature> | undefined,
  ) =>
    inOnePass<Signature>((history) => {
      const known = knownIn(history);
      return oneEach((process, thread) => call(known.open[process], thread, known));
    });
  const write = inOnePass<Signature>((history) => bursts(shape, knownIn(history).next, BURST.writes));
  const collect = byEach((own) => own && continued(own, { lifetime: GRACE }));
  const resume = byEach((own, thread, { open, ended }) => {
    const isEachWatched = shape.keys.every((key) =>
      Object.values(open).some((each) => each?.request.key === key),
    );
    const key = own && isEachWatched ? own.request.key : keyOf(thread);
    return opened(key, own?.canResume && own.request.key === key ? own.reached : ended[key], GRACE);
  });
  // A store may refuse a cursor that has become too old.
  const reopen = byEach((own, thread) => (own ? undefined : opened(keyOf(thread), undefined, GRACE)));
  const awaitRest: ReadBack<Signature> = (history, pass) => {
    const standings = openWatches(history as unknown as History<WatchSignature>, shape.settle);
    if (!isUndecided(standings, pass, shape.settle)) return undefined;
    const { open, next } = knownIn(history);
    const looks = oneEach<Signature>((process) => {
      const own = isAwaited(standings.get(process)) ? open[process] : undefined;
      return own && continued(own, { lifetime: LOOK, until: own.due });
    });
    // A watch that may have begun after the burst must deliver only later writes.
    return [...standings.values()].includes("unproven") ? phases(bursts(shape, next, 1), looks) : looks;
  };
  // A last look records in the history how far each watch had to get, unless a fault excuses that watch.
  const conclude = inOnePass<Signature>((history) => {
    const standings = openWatches(history as unknown as History<WatchSignature>, shape.settle);
    const { open } = knownIn(history);
    return oneEach((process) => {
      const [own, standing] = [open[process], standings.get(process)];
      if (own === undefined || standing === "excused") return undefined;
      return continued(own, { until: standing === "current" ? Math.min(own.due, own.reached) : own.due });
    });
  });
  const burst = [write, collect, awaitRest, conclude];
  return inStages(...burst, resume, reopen, ...burst);
}

/** Through one node after another, since any may be the only one that takes writes. */
function bursts({ keys, writers }: Shape, first: number, perKey: number): OpGenerator<Signature> {
  const writes = perKey * keys.length;
  const burst = (writer: Thread): OpGenerator<Signature> =>
    stateful<Signature, { readonly next: number; readonly began: Nanos; readonly failures: number }>(
      { next: 0, began: 0, failures: 0 },
      {
        draw({ next, began, failures }, _thread, _random, { time }) {
          const nth = time - began > BURST.within ? perKey * Math.ceil(next / perKey) : next;
          if (nth === writes || failures === BURST.failures) return undefined;
          const key = keys[Math.floor(nth / perKey)] as string;
          const value = String(first + writer * writes + nth);
          const memory = { next: nth + 1, began: nth % perKey === 0 ? time : began, failures };
          return { call: { f: "put", value: { key, value } }, memory };
        },
        learn: (memory, { f, type }) =>
          f === "put" && (type === "fail" || type === "info")
            ? { ...memory, failures: memory.failures + 1 }
            : memory,
      },
    );
  return phases(
    ...Array.from({ length: writers }, (_, writer) =>
      onThreads((thread) => thread === writer, burst(writer)),
    ),
  );
}

export function opened(key: string, after: number | undefined, lifetime: Nanos): Call<Signature> {
  const start = after === undefined ? 0 : after + 1;
  const request = { key, end: "", start, previous: false, progress: false, fragment: false, filters: [] };
  return {
    f: "watch",
    value: { watches: [request], lifetime, ask: [], until: 0, continues: false, keep: true },
  };
}

function continued({ request }: Open, { lifetime = 0, until = 0, keep = true }): Call<Signature> {
  return { f: "watch", value: { watches: [request], lifetime, ask: [], until, continues: true, keep } };
}

function learn(known: Known, event: Op<Signature>): Known {
  const { process } = event;
  if (event.f === "put") {
    if (event.type === "invoke") {
      const value = Number(event.value.value);
      const next = value >= known.next && value < PROBE_VALUES ? value + 1 : known.next;
      return { ...known, next, writing: { ...known.writing, [process]: { key: event.value.key, value } } };
    }
    const { [process]: write, ...writing } = known.writing;
    const after = { ...known, writing, isServed: { ...known.isServed, [process]: event.type === "ok" } };
    if (event.type === "ok" && write) return withDue(after, write, event.value.revision);
    // The process has crashed, and its watch with it.
    return event.type === "info" ? closed(after, process) : after;
  }
  if (event.f !== "watch") return known;
  const own = known.open[process];
  if (event.type === "invoke") {
    const [request] = event.value.watches;
    if (request === undefined) return known;
    const open =
      event.value.continues && own
        ? own
        : { request, reached: 0, canResume: false, due: 0, firstValue: known.next, isSilent: false };
    const before = event.value.continues ? known : closed(known, process);
    return { ...before, open: { ...before.open, [process]: open } };
  }
  if (event.type !== "ok" || own === undefined) return closed(known, process);
  const [{ reached, canResume, ended }] = event.value.watches;
  const isSilent = reached === own.reached && reached < own.due;
  const after = { ...known, open: { ...known.open, [process]: { ...own, reached, canResume, isSilent } } };
  return ended === "" ? after : closed(after, process);
}

function withDue(known: Known, { key, value }: Write, revision: number): Known {
  const open = Object.entries(known.open).map(([process, own]) => [
    process,
    own?.request.key === key && value >= own.firstValue ? { ...own, due: Math.max(own.due, revision) } : own,
  ]);
  return { ...known, open: Object.fromEntries(open) };
}

function closed(known: Known, process: Process): Known {
  const { [process]: own, ...open } = known.open;
  return {
    ...known,
    open,
    ended: own?.canResume ? { ...known.ended, [own.request.key]: own.reached } : known.ended,
  };
}
