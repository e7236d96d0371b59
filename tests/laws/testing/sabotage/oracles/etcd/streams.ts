/** What a watch may deliver, given the log of all changes. */
import type {
  ObservedEvent,
  WatchOperation,
  WatchRequest,
  WatchSignature,
} from "../../../../../../checkers/watch/signature.ts";
import { History, type Operation } from "../../../../../../core/history/history.ts";
import type { Json, Op } from "../../../../../../core/history/op.ts";
import { seededRandom } from "../../../../../../core/runtime/random.ts";
import { SECOND } from "../../../../../../core/runtime/runtime.ts";
import { same } from "../../parts.ts";
import { during, holds, type Task } from "../tasks.ts";
import { type Entry, entriesOf, type Store } from "./store.ts";

type Watching = History<WatchSignature>;

/** One watch, with what it has received by the end of one look. */
export interface Stream {
  readonly request: WatchRequest;
  readonly looks: readonly WatchOperation[];
  readonly responses: WatchOperation["output"]["watches"][number]["responses"];
  /** Whether this is its last look, although its client has kept it open or waits for a revision. */
  readonly isAwaited: boolean;
}

export function streamsOf(history: Watching): Stream[] {
  const series = new Map<unknown, WatchOperation[]>();
  return history.byFunction("watch").flatMap((look) => {
    if (look.type !== "ok") return [];
    const { watches, continues, keep, until } = look.input;
    const looks = [...((continues && series.get(look.process)) || []), look];
    series.set(look.process, looks);
    const next = history.client.find(
      ({ f, type, process, invokeIndex }) =>
        process === look.process && invokeIndex > look.invokeIndex && (f === "watch" || type === "info"),
    );
    const goesOn = next !== undefined && (next.f !== "watch" || next.input.continues) && keep;
    return watches.map((request, nth) => ({
      request,
      looks,
      responses: looks.flatMap(({ output }) => output.watches[nth]?.responses ?? []),
      isAwaited: look.output.watches[nth]?.ended === "" && !goesOn && (until > 0 || keep),
    }));
  });
}

/** The first revision that a watch owes. */
export function startOf({ request, responses }: Stream): number {
  const created = responses.find(({ kind }) => kind === "created");
  return request.start || (created ? created.revision + 1 : (responses[0]?.events[0]?.revision ?? Infinity));
}

/** The revision up to which a watch claims to have delivered every change. */
export function reachedBy({ responses }: Pick<Stream, "responses">): number {
  const claims = responses.map(({ kind, revision, events }) =>
    kind === "progress" ? revision : (events.at(-1)?.revision ?? 0),
  );
  return Math.max(0, ...claims);
}

/** A fault that ends a process may break a connection unnoticed, which explains a watch that stays silent. */
export function mayBeCutOff(
  { nemesis }: Pick<History, "nemesis">,
  opening: { readonly invokeIndex: number },
): boolean {
  return nemesis.some(({ f, index }) => f === "start-kill" && index > opening.invokeIndex);
}

/** The clients of the `looks` look again for two minutes, and get the same `result` each time. */
export function lookingOn(
  history: History,
  looks: readonly Operation[],
  again: (look: Operation) => readonly [input: Json, result: Json],
): History {
  const movedOn = (event: Op): boolean =>
    looks.some(({ process, completeIndex }) => process === event.process && completeIndex < event.index);
  const events = history.events.map((event): object =>
    movedOn(event) ? { ...event, process: event.process + 1_000 } : event,
  );
  for (let pass = 1; pass <= 12; pass++)
    for (const look of looks)
      for (const [i, value] of again(look).entries()) {
        const time = history.end + pass * 10 * SECOND;
        events.push({
          ...history.events[look.invokeIndex],
          index: events.length,
          time,
          type: ["invoke", "ok"][i],
          value,
        });
      }
  return new History(events as Op[]);
}

const SILENCE = 120 * SECOND;
const CANCELED = {
  kind: "canceled",
  at: SILENCE,
  revision: 0,
  events: [],
  fragment: false,
  compactRevision: 0,
};
/** The ways in which a watch can end after a silence, such that the history has the time. */
const ENDINGS: readonly object[] = [
  { ended: "stopped" },
  { ended: "connection reset", endedAt: SILENCE },
  { ended: "no leader", responses: [CANCELED] },
];

/** The watches that are still awaited stay silent. They are left open, or end in a way that the history draws. */
export function stayingSilent(history: History): History {
  const awaited = streamsOf(history as unknown as Watching).filter(({ isAwaited }) => isAwaited);
  const lasts = new Map(
    awaited.toReversed().map(({ looks }) => [looks[0]?.process, looks.at(-1) as Operation]),
  );
  const looks = [...lasts.values()];
  const ending = seededRandom(JSON.stringify(history.events).length).pick([undefined, ...ENDINGS]);
  const polled = lookingOn(history, looks, (look) => {
    const { input, output } = look as WatchOperation;
    // `dueFrom` counts from the invocation, so a later look must not repeat it.
    const watches = output.watches.map(({ dueFrom, ...each }) => ({ ...each, responses: [] }));
    return [{ ...input, continues: true, keep: true }, { watches }];
  });
  if (ending === undefined) return polled;
  // The first look of each client lasts for the whole silence, so that no earlier look shows it.
  const { length } = history.events;
  const first = polled.events.slice(length, length + 2 * looks.length);
  const completions = first
    .filter(({ type }) => type === "ok")
    .map((event) => {
      const { watches } = event.value as unknown as WatchOperation["output"];
      const value = { watches: watches.map((each) => (each.ended === "" ? { ...each, ...ending } : each)) };
      return { ...event, time: event.time + SILENCE, value };
    });
  const invocations = first.filter(({ type }) => type === "invoke");
  const events = [...polled.events.slice(0, length), ...invocations, ...completions];
  return new History(events.map((event, index) => ({ ...event, index }) as Op));
}

/** The client continues only watches that are open, reports each of them, and gives events only to responses of that kind. */
export function areRecordable(history: Watching): boolean {
  const followsLook = ({ process, invokeIndex }: Operation): boolean =>
    history.byFunction("watch").findLast((each) => each.process === process && each.invokeIndex < invokeIndex)
      ?.type === "ok";
  if (
    history
      .byFunction("watch")
      .some((look) => look.type === "ok" && look.input.continues && !followsLook(look))
  )
    return false;
  if (
    streamsOf(history).some(({ responses }) => responses.some(({ kind }, i) => kind === "created" && i > 0))
  )
    return false;
  return history
    .byFunction("watch")
    .every(
      ({ input, output }) =>
        output === undefined ||
        (output.watches.length === input.watches.length &&
          output.watches.every(({ responses, ended }) =>
            responses.every(
              ({ kind, events }, i) =>
                (kind === "events") === events.length > 0 &&
                (kind !== "canceled" || (i === responses.length - 1 && ended !== "")),
            ),
          )),
    );
}

/** The changes that a request selects, by revision and key. */
function changesFor({ key, end, filters }: WatchRequest, store: Store): ObservedEvent[] {
  const versionOf = ({ value, createRevision, modRevision, version, lease }: Entry) => ({
    value: String(value),
    created: createRevision,
    revision: modRevision,
    version,
    lease,
  });
  const changes = store.entries.flatMap((now, revision) => {
    const old = store.entries[revision - 1];
    const puts = entriesOf(store, revision).filter(({ modRevision }) => modRevision === revision);
    const gone = entriesOf(store, revision - 1).filter((entry) => !now.has(entry.key));
    return [...puts, ...gone].map((entry): ObservedEvent => {
      const previous = old?.get(entry.key);
      const type = now.has(entry.key) ? "put" : "delete";
      return {
        type,
        key: entry.key,
        ...versionOf(entry),
        revision,
        ...(previous && { previous: versionOf(previous) }),
      };
    });
  });
  const isSelected = (name: string): boolean =>
    end === "" ? name === key : key <= name && (name < end || end === "\0");
  return changes.filter((each) => isSelected(each.key) && !filters.includes(`no-${each.type}`));
}

/** `compacted` is the greatest revision that may have been compacted. */
function isFaithful(stream: Stream, store: Store, compacted: number): boolean {
  const { request, responses } = stream;
  const start = startOf(stream);
  const owed = changesFor(request, store).filter(({ revision }) => revision >= start);
  const isDelivery = (event: ObservedEvent, { previous, ...change }: ObservedEvent): boolean =>
    (
      [
        "type",
        "key",
        "revision",
        ...(change.type === "put" ? (["value", "created", "version"] as const) : []),
      ] as const
    ).every((field) => event[field] === change[field]) &&
    // Only the workload `kv` records leases.
    (change.type !== "put" || (event.lease ?? change.lease) === change.lease) &&
    (same(
      event.previous && { ...event.previous, lease: event.previous.lease ?? previous?.lease },
      request.previous ? previous : undefined,
    ) ||
      (!event.previous && change.revision <= compacted));
  return responses.every(({ kind, revision, events, fragment, compactRevision }, i) => {
    const before = reachedBy({ responses: responses.slice(0, i) });
    const reached = reachedBy({ responses: responses.slice(0, i + 1) });
    if (kind === "canceled")
      return (
        compactRevision === 0 || (Math.max(start, before) < compactRevision && compactRevision <= compacted)
      );
    if (kind === "progress" && revision < Math.max(before, start - 1)) return false;
    if (
      kind === "events" &&
      fragment &&
      responses[i + 1] !== undefined &&
      responses[i + 1]?.kind !== "events"
    )
      return false;
    // Small values are never split into fragments, and the events of one revision have no order.
    const due = owed.filter((change) => before < change.revision && change.revision <= reached);
    return (
      events.length === due.length &&
      due.every(
        (change, j) =>
          events[j]?.revision === change.revision && events.some((event) => isDelivery(event, change)),
      )
    );
  });
}

/** A watch stays silent for ever if its client still waits for a revision, or for a write that was acknowledged. */
function isSilent(stream: Stream, store: Store, history: Watching): boolean {
  const [opening, last] = [stream.looks[0], stream.looks.at(-1)] as [WatchOperation, WatchOperation];
  if (!stream.isAwaited || mayBeCutOff(history, opening)) return false;
  const writes = history.client.filter(
    ({ f, completeIndex }) => f !== "compact" && completeIndex < last.invokeIndex,
  );
  return changesFor(stream.request, store).some(
    ({ revision }) =>
      revision >= startOf(stream) &&
      revision > reachedBy(stream) &&
      writes.some(
        ({ f, output }) => ["put", "delete", "txn"].includes(f) && Object(output).revision === revision,
      ),
  );
}

/** Every watch is compared with the log at some time of each of its looks. `compactions` are their revisions. */
export function watchTasks(history: Watching, compactions: readonly number[]): Task<Store>[] {
  const compacted = Math.max(0, ...compactions);
  return streamsOf(history).map((stream) =>
    during(
      stream.looks.at(-1) as WatchOperation,
      holds((store) => isFaithful(stream, store, compacted) && !isSilent(stream, store, history)),
    ),
  );
}
