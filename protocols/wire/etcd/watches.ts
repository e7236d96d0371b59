/** The watches in the messages of one etcd: what each asked for, what it received, and how it ended. */
import type { Nanos } from "../../../core/history/op.ts";
import { covers } from "./keys.ts";
import type { Version, WatchRequest } from "./messages.ts";
import type { Change, Recorded } from "./store.ts";

export interface Watch {
  readonly request: Recorded;
  readonly asked: WatchRequest;
  /** The store's revision when it created the watch. */
  createdAt?: number;
  /** Those that arrived. */
  readonly events: (Version & { readonly time: Nanos })[];
  /** A connection that breaks leaves no message, so a watch without an end need not be open. */
  end?: WatchEnd;
}

interface WatchEnd {
  /** When the watcher ended it, or learned that the store had. */
  readonly time: Nanos;
  readonly by: "watcher" | "store";
  readonly reason?: string | undefined;
  /** The oldest revision that the store still had. */
  readonly compacted?: number | undefined;
}

/** The store creates the watches of a stream in the order of their requests, and numbers them. */
interface Stream {
  readonly pending: Watch[];
  readonly created: Map<number, Watch>;
}

/** `messages` are in the order in which they were sent. What arrives after `until` is ignored. */
export function watchesIn(messages: readonly Recorded[], until: Nanos): Watch[] {
  const watches: Watch[] = [];
  const streams = new Map<string, Stream>();
  for (const message of messages) {
    const { fields, connection, sent, arrived, decoded } = message;
    if (fields?.stream === undefined) continue;
    const name = `${connection} ${fields.stream}`;
    const { pending, created } = streams.get(name) ?? { pending: [], created: new Map<number, Watch>() };
    streams.set(name, { pending, created });
    const by = decoded?.role === "response" ? "store" : "watcher";
    const time = by === "store" ? (arrived ?? Infinity) : sent;
    if (time > until) continue;
    const end = (watch: Watch | undefined, details: Partial<WatchEnd> = {}): void => {
      if (watch !== undefined) watch.end ??= { time, by, ...details };
    };
    if (fields.type === "watch") {
      const watch = { request: message, asked: fields, events: [] };
      watches.push(watch);
      pending.push(watch);
    } else if (fields.type === "unwatch") end(created.get(fields.id));
    else if (fields.type === "closed")
      for (const watch of [...pending, ...created.values()])
        end(watch, by === "store" ? { reason: fields.reason } : {});
    else if (fields.type === "watched") {
      const { id, revision, isCreated, isCancelled, reason, compacted } = fields;
      const watch = isCreated ? pending.shift() : created.get(id);
      if (watch === undefined) continue;
      if (isCreated && !isCancelled) created.set(id, Object.assign(watch, { createdAt: revision }));
      if (watch.end === undefined) for (const event of fields.events) watch.events.push({ ...event, time });
      if (isCancelled || compacted !== undefined) end(watch, { reason, compacted });
    }
  }
  return watches;
}

/** The first revision that it reports; undefined if that was left to a store that did not reply. */
export function startOf({ asked, createdAt }: Watch): number | undefined {
  return asked.start ?? (createdAt === undefined ? undefined : createdAt + 1);
}

/** Those of the `changes` that none of the `watches` received, although the last of them asks for such events. */
export function notReceived(watches: readonly Watch[], changes: readonly Change[]): Change[] {
  const { asked } = watches.at(-1) as Watch;
  const events = watches.flatMap((watch) => watch.events);
  const byRevision = new Map<number | undefined, Watch["events"]>();
  for (const event of events)
    if (!byRevision.get(event.revision)?.push(event)) byRevision.set(event.revision, [event]);
  return changes.filter(({ keys, isDelete, revision, request }) => {
    if (!covers(asked.keys, keys) || asked.omits?.includes(isDelete ? "del" : "put")) return false;
    // A store that is restored from a backup uses revisions again.
    return !byRevision
      .get(revision)
      ?.some(({ key, time }) => covers(keys, { key }) && time >= (request?.sent ?? 0));
  });
}
