/** Watches that take over from each other, so that nothing of the log of changes is missed. */
import { openWatches } from "../../../checkers/watch/checker.ts";
import type { ObservedResponse, WatchRequest, WatchSignature } from "../../../checkers/watch/signature.ts";
import type { OpGenerator } from "../../../core/generator/generator.ts";
import type { History } from "../../../core/history/history.ts";
import type { Call, Nanos, Op, Process, Signature } from "../../../core/history/op.ts";
import { MILLISECOND } from "../../../core/runtime/runtime.ts";
import type { ReadBack } from "../../../core/workload.ts";
import { isAwaited, isUndecided, LOOK, oneEach } from "../../awaited-watches.ts";
import { inStages } from "../../read-back.ts";
import { stateful } from "../../stateful.ts";

/** What watches, among other things. */
type Watching = Signature & Pick<WatchSignature, "watch">;
type Keys = Pick<WatchRequest, "key" | "end">;

function watching<S extends Watching>(
  keys: Keys,
  start: number,
  lifetime: Nanos,
  until: number,
  firstAsk = 0,
): Call<S> {
  const request: WatchRequest = {
    ...keys,
    start,
    previous: true,
    progress: true,
    fragment: false,
    filters: [],
  };
  const ask = Array.from({ length: 8 - firstAsk }, (_, i) => Math.floor(((firstAsk + i) * lifetime) / 8));
  const value = { watches: [request], lifetime, ask, until, continues: false, keep: false };
  return { f: "watch", value } as Call<Watching> as Call<S>;
}

/** The responses that a watch received; undefined if the event is not the completion of a watch. */
function responsesOf({ f, type, value }: Op): readonly ObservedResponse[] | undefined {
  if (f !== "watch" || type !== "ok") return undefined;
  return (value as WatchSignature["watch"]["out"]).watches[0]?.responses;
}

/** The revision to go on from, so that nothing is missed. */
export function resumption(start: number, responses: readonly ObservedResponse[]): number {
  let next = start;
  for (const { kind, revision, events, fragment, compactRevision } of responses) {
    if (kind === "created" && next === 0) next = revision + 1;
    // In the middle of a revision, resume at its start.
    else if (kind === "events") next = Math.max(next, (events.at(-1)?.revision ?? 0) + (fragment ? 0 : 1));
    else if (kind === "progress") next = Math.max(next, revision + 1);
    else if (kind === "canceled" && compactRevision > 0) next = compactRevision;
  }
  return next;
}

/**
 * Every change of these keys while it happens: one watch after another, each from where those before it have come to.
 */
export function follow<S extends Watching>(keys: Keys, lifetime: Nanos): OpGenerator<S> {
  return stateful<S, number>(1, {
    draw: (start) => ({ call: watching<S>(keys, start, lifetime, 0), memory: start }),
    learn: (start, event) => Math.max(start, resumption(1, responsesOf(event) ?? [])),
  });
}

/** What is done at the end: read the head, then follow all that is left of the history up to it. */
type Last = { readonly head: number; readonly start: number; readonly attempts: number };

const FINAL_LIFETIME = 4_000 * MILLISECOND;
const FINAL_ATTEMPTS = 10;
/**
 * The eighth of its lifetime at which the watch after a script first requests progress, if it still lacks an event. A
 * request during the catch-up provokes etcd#15220, and a script should provoke only what its steps ask for.
 */
const LATE_ASK = 6;

/** `read` tells the store's revision, and `start` is the first revision to follow. */
export function followAll<S extends Watching>(
  keys: Keys,
  read: Call<S>,
  isScripted: boolean,
  start = 1,
): OpGenerator<S> {
  return stateful<S, Last>(
    { head: 0, start, attempts: 0 },
    {
      draw(last) {
        if (last.start === 0 || last.attempts === FINAL_ATTEMPTS) return undefined;
        const call =
          last.head === 0
            ? read
            : watching<S>(keys, last.start, FINAL_LIFETIME, last.head, isScripted ? LATE_ASK : 0);
        return { call, memory: { ...last, attempts: last.attempts + 1 } };
      },
      learn(last, event) {
        if (event.type !== "ok") return last;
        if (event.f === read.f)
          return { ...last, head: (event.value as { readonly revision: number }).revision };
        const end = responsesOf(event)?.at(-1);
        // Compacted meanwhile: again from there. Otherwise it is done.
        return { ...last, start: end?.kind === "canceled" ? end.compactRevision : 0 };
      },
    },
  );
}

/** Gives the history as the checker of watches reads it. */
type Translation<S extends Signature> = (history: History<S>) => History<WatchSignature>;

function lastLooks(history: History<Signature>) {
  const looks = (history as unknown as History<WatchSignature>).byFunction("watch");
  return new Map(looks.map((look) => [look.process, look]));
}

/** Listens to the watches that are still open and lack a write, until they have delivered it or have stalled. */
export function awaitOpen<S extends Watching>(
  translated: Translation<S> = (history) => history as unknown as History<WatchSignature>,
): ReadBack<S> {
  return (history, pass) => {
    const looks = lastLooks(history as unknown as History);
    if (![...looks.values()].some(({ input }) => input.keep)) return undefined;
    const standings = openWatches(translated(history));
    if (!isUndecided(standings, pass)) return undefined;
    // Most watches have their events by now, and only have to report them.
    const lifetime = pass === 0 ? 0 : LOOK;
    return oneEach<S>((process) => {
      const { input } = (isAwaited(standings.get(process)) && looks.get(process)) || {};
      return (
        input &&
        ({ f: "watch", value: { ...input, lifetime, ask: [], continues: true } } as Call<Watching> as Call<S>)
      );
    });
  };
}

/** After `followAll`: opens again each watch that has not reached its revision, and waits for it. */
export function awaitUnfinished<S extends Watching>(translated?: Translation<S>): ReadBack<S> {
  const reopen: ReadBack<S> = (history, pass) => {
    const unfinished = [...lastLooks(history as unknown as History).values()].filter(({ input, output }) => {
      const [watch] = output?.watches ?? [];
      return input.until > 0 && watch?.ended === "" && resumption(1, watch.responses) <= input.until;
    });
    if (pass > 0 || unfinished.length === 0) return undefined;
    return oneEach<S>((process) => {
      const input = unfinished.find((look) => look.process === process)?.input;
      return input && ({ f: "watch", value: { ...input, keep: true } } as Call<Watching> as Call<S>);
    });
  };
  // A slow store may also take that long to say that the watch's start is compacted.
  const resume: ReadBack<S> = (history, pass) => {
    const calls = new Map<Process, Call<S>>();
    for (const [process, { input, output }] of lastLooks(history as unknown as History)) {
      const start = output?.watches[0]?.responses.at(-1)?.compactRevision ?? 0;
      if (!input.keep || start === 0 || start > input.until) continue;
      const watches = input.watches.map((request) => ({ ...request, start }));
      const value = { ...input, watches, lifetime: LOOK, continues: false };
      calls.set(process, { f: "watch", value } as Call<Watching> as Call<S>);
    }
    return pass > 0 || calls.size === 0 ? undefined : oneEach<S>((process) => calls.get(process));
  };
  return inStages(reopen, awaitOpen(translated), resume, awaitOpen(translated));
}
