/** What the clients of the `watch` workload do: each writes, and keeps one watch open. */
import type { WatchRequest, WatchSignature } from "../../../checkers/watch/signature.ts";
import { phases } from "../../../core/generator/combinators.ts";
import type { OpGenerator } from "../../../core/generator/generator.ts";
import { eachThread, onThreads } from "../../../core/generator/threads.ts";
import type { History } from "../../../core/history/history.ts";
import type { Call, Nanos, Op, Process, Thread } from "../../../core/history/op.ts";
import { MILLISECOND, SECOND } from "../../../core/runtime/runtime.ts";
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
  /** How long an event may take once the faults are healed. */
  readonly settle: Nanos;
  /** One thread of each node makes the final writes. */
  readonly writers: number;
  /** Whether the writes to one key may overlap. */
  overlaps(): boolean;
}

interface Open {
  readonly request: WatchRequest;
  readonly reached: number;
  readonly canResume: boolean;
}

/** What the history has shown so far. */
interface Known {
  readonly next: number;
  /** By process: the key that it is writing, its watch, and whether its last write was acknowledged. */
  readonly writing: { readonly [process: Process]: string | undefined };
  readonly open: { readonly [process: Process]: Open | undefined };
  readonly isServed: { readonly [process: Process]: boolean | undefined };
  /** By key, where the last watch that can be resumed has ended. Any client may go on from there, on its own node. */
  readonly ended: { readonly [key: string]: number | undefined };
}

const NOTHING: Known = { next: 1, writing: {}, open: {}, isServed: {}, ended: {} };
/** The values of probes lie above those of the load. */
export const PROBE_VALUES = 1_000_000_000;
/** A new watch is observed for this long, so that a refusal fails its operation. */
const OPENING: Nanos = 100 * MILLISECOND;
/** In the end, how long a watch gets to be in place, or to deliver a burst before it is waited for. */
export const GRACE: Nanos = SECOND;
/** The final writes of one node to one key, and how many failures end them. */
const BURST = { writes: 10, failures: 3 };

export function load({ keys, reconnects, overlaps }: Shape): OpGenerator<Signature> {
  return stateful<Signature, Known>(NOTHING, {
    draw(memory, thread, random, context) {
      const process = context.process(thread);
      const busy = overlaps() ? [] : Object.values(memory.writing);
      // Most writes go to one key, since only events in quick succession overtake each other.
      const key = random.chance(0.5) ? (keys[0] as string) : random.pick(keys);
      const own = memory.open[process];
      // A client without a watch soon opens one, since its node may be the only one that serves.
      const share = memory.isServed[process] === false ? 0.2 : own ? 0.8 : 0.4;
      if (!busy.includes(key) && random.chance(share))
        return {
          call: { f: "put", value: { key, value: String(memory.next) } },
          memory: { ...memory, next: memory.next + 1, writing: { ...memory.writing, [process]: key } },
        };
      const after = random.chance(0.8) ? memory.ended[key] : undefined;
      const call = own ? continued(own, { keep: !random.chance(reconnects) }) : opened(key, after, OPENING);
      return { call, memory };
    },
    learn,
  });
}

/**
 * Only a later event shows that one was lost. So the watches that have outlived the faults get a burst of writes, and
 * then another after they have been opened again, which they have to deliver to the end.
 */
export function ending(
  shape: Shape,
  history: History<Signature>,
  pass: number,
): OpGenerator<Signature> | undefined {
  const known = history.events.reduce(learn, NOTHING);
  const keyOf = (thread: Thread): string => shape.keys[thread % shape.keys.length] as string;
  const byEach = (call: (own: Open | undefined, thread: Thread) => Call<Signature> | undefined) =>
    eachThread(
      stateful<Signature, boolean>(false, {
        draw(isDone, thread, _random, context) {
          const drawn = isDone ? undefined : call(known.open[context.process(thread)], thread);
          return drawn && { call: drawn, memory: true };
        },
      }),
    );
  const write = () => bursts(shape, known.next);
  const collect = () => byEach((own) => own && continued(own, { lifetime: GRACE }));
  const resume = () =>
    byEach((own, thread) => {
      const key = own?.request.key ?? keyOf(thread);
      return opened(key, own?.canResume ? own.reached : known.ended[key], GRACE);
    });
  // A store may refuse a cursor that has become too old.
  const reopen = () => byEach((own, thread) => (own ? undefined : opened(keyOf(thread), undefined, GRACE)));
  const awaitRest = () =>
    byEach((own) => {
      const until = own ? lastBurstTo(own.request.key, history) : 0;
      return own && own.reached < until
        ? continued(own, { lifetime: shape.settle, until, keep: false })
        : undefined;
    });
  return [write, collect, resume, reopen, write, collect, awaitRest][pass]?.();
}

/** Whether a watch that has outlived the faults lacks the end of the first burst, when it is about to be opened again. */
export function hasSilentWatch(history: History<Signature>, pass: number): boolean {
  if (pass !== 2) return false;
  const { open } = history.events.reduce(learn, NOTHING);
  return Object.values(open).some((own) => own && own.reached < lastBurstTo(own.request.key, history));
}

/** The last revision that was written to a key since the last watch was opened; 0 if there is none. */
function lastBurstTo(key: string, history: History<Signature>): number {
  const since = history.byFunction("watch").findLast(({ input }) => !input.continues)?.invokeIndex ?? 0;
  const last = history
    .byFunction("put")
    .findLast(({ type, input, invokeIndex }) => type === "ok" && input.key === key && invokeIndex > since);
  return last?.output?.revision ?? 0;
}

/** Through one node after another, since any may be the only one that takes writes. */
function bursts({ keys, writers }: Shape, first: number): OpGenerator<Signature> {
  const writes = BURST.writes * keys.length;
  const burst = (writer: Thread): OpGenerator<Signature> =>
    stateful<Signature, { readonly sent: number; readonly failures: number }>(
      { sent: 0, failures: 0 },
      {
        draw({ sent, failures }) {
          if (sent === writes || failures === BURST.failures) return undefined;
          const key = keys[Math.floor(sent / BURST.writes)] as string;
          const value = String(first + writer * writes + sent);
          return { call: { f: "put", value: { key, value } }, memory: { sent: sent + 1, failures } };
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

function opened(key: string, after: number | undefined, lifetime: Nanos): Call<Signature> {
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
      return value >= known.next && value < PROBE_VALUES ? { ...known, next: value + 1 } : known;
    }
    const { [process]: _, ...writing } = known.writing;
    const after = { ...known, writing, isServed: { ...known.isServed, [process]: event.type === "ok" } };
    // The process has crashed, and its watch with it.
    return event.type === "info" ? closed(after, process) : after;
  }
  if (event.f !== "watch") return known;
  const own = known.open[process];
  if (event.type === "invoke") {
    const [request] = event.value.watches;
    if (request === undefined) return known;
    const open = event.value.continues && own ? own : { request, reached: 0, canResume: false };
    const before = event.value.continues ? known : closed(known, process);
    return { ...before, open: { ...before.open, [process]: open } };
  }
  if (event.type !== "ok" || own === undefined) return closed(known, process);
  const [{ reached, canResume, ended }] = event.value.watches;
  const after = { ...known, open: { ...known.open, [process]: { ...own, reached, canResume } } };
  return ended === "" ? after : closed(after, process);
}

function closed(known: Known, process: Process): Known {
  const { [process]: own, ...open } = known.open;
  return {
    ...known,
    open,
    ended: own?.canResume ? { ...known.ended, [own.request.key]: own.reached } : known.ended,
  };
}
