/**
 * One client's connection to a node: its requests, and what its watches are owed by the node's own store. Counted in
 * the node's ticks, and only while the client reads, these rules hold under every fault.
 */
import type { WatchResponse } from "../../../../workloads/etcd/client/api.ts";
import type { Revision, WatchCreateRequest } from "../../../../workloads/etcd/client/request.ts";
import { contains, upperBound } from "../../kv/interval.ts";
import type { SessionObserver } from "../../node/observer.ts";
import type { ClientMessage, ServerMessage } from "../../node/protocol.ts";
import { PROGRESS_TICKS } from "../../node/server.ts";
import type { Pending, RequestRules } from "./requests.ts";
import { type Context, SAMPLE, type Subject } from "./subject.ts";

/** Ticks within which a watch gets what it is owed. */
const PROMPT = 2 * SAMPLE;

interface Watch {
  readonly request: WatchCreateRequest;
  /** The first revision that has been neither delivered nor found to hold nothing for it. */
  next: Revision;
  /** What it is owed, and since which tick. */
  owed: { readonly what: string; readonly tick: number } | undefined;
  /** Whether that is the confirmation of its creation or cancellation. */
  confirming: boolean;
  /** It asked for a revision that was compacted already. */
  readonly compacted: boolean;
  heard: number;
}

export class SessionRules implements SessionObserver {
  readonly watches = new Map<number, Watch>();
  open = true;
  readonly #context: Context;
  readonly #subject: Subject;
  readonly #requests: RequestRules;
  readonly #connection: { readonly buffered: number };
  readonly #pending = new Map<number, Pending>();
  /** The last tick at which the client was behind in reading: its watches may be paused until the next sample. */
  #clogged = Number.NEGATIVE_INFINITY;
  #mayBePaused = false;
  /** The client has said that it does not read. */
  #stalled = false;
  /** The tick of the oldest request for progress that has to be answered. */
  #asked: number | undefined;

  constructor(
    context: Context,
    subject: Subject,
    requests: RequestRules,
    connection: { readonly buffered: number },
  ) {
    this.#context = context;
    this.#subject = subject;
    this.#requests = requests;
    this.#connection = connection;
  }

  received(message: ClientMessage): void {
    const { ticks, node } = this.#subject;
    if (message.kind === "request" || message.kind === "member")
      this.#pending.set(message.id, this.#requests.arrived(message));
    else if (message.kind === "give-up") {
      const pending = this.#pending.get(message.id);
      if (pending !== undefined) this.#requests.abandoned(pending);
    } else if (message.kind === "watch") {
      const { request } = message;
      const next = request.startRevision || node.store.revision + 1;
      const owed = { what: "the confirmation of its creation", tick: ticks };
      this.watches.set(message.id, {
        request,
        next,
        owed,
        confirming: true,
        compacted: next < node.store.compactRevision,
        heard: ticks,
      });
    } else if (message.kind === "watch-cancel") {
      const watch = this.watches.get(message.id);
      if (watch === undefined) return;
      watch.owed = { what: "the confirmation of its cancellation", tick: ticks };
      watch.confirming = true;
    } else if (message.kind === "watch-stall") {
      this.#stalled = message.stalled;
      this.#mayBePaused = true;
      this.#clogged = ticks;
      this.#asked = undefined;
    } else if (message.kind === "watch-progress" && !this.#mayBePaused) {
      const watches = message.ids.map((id) => this.watches.get(id));
      if (watches.length > 0 && watches.every((watch) => watch !== undefined && this.#hasBegun(watch)))
        this.#asked ??= ticks;
    }
  }

  sent(message: ServerMessage): void {
    if (message.kind === "watch-response") {
      this.#responded(message.id, message.response);
      return;
    }
    const pending = this.#pending.get(message.id);
    if (pending === undefined) return;
    this.#pending.delete(message.id);
    this.#requests.answered(pending, message);
  }

  closed(): void {
    this.open = false;
    this.watches.clear();
    for (const pending of this.#pending.values()) this.#requests.abandoned(pending);
  }

  sample(): void {
    if (this.watches.size === 0) return;
    const { name, ticks } = this.#subject;
    this.#mayBePaused = this.#stalled || this.#connection.buffered > 0;
    if (this.#mayBePaused) this.#clogged = ticks;
    if (this.#asked !== undefined && ticks - this.#asked > PROMPT)
      this.#context.report(
        "missing progress notification",
        `${name} has not responded to a watch's request for progress for ${ticks - this.#asked} ticks, although the client reads.`,
      );
    for (const watch of this.watches.values()) this.#check(watch);
  }

  #responded(id: number, { kind, events, header, requested }: WatchResponse): void {
    const watch = this.watches.get(id);
    if (watch === undefined) return;
    const { ticks } = this.#subject;
    if (this.#connection.buffered > 0) {
      this.#clogged = ticks;
      this.#mayBePaused = true;
    }
    if (requested || kind === "canceled") this.#asked = undefined;
    if (kind === "canceled") this.watches.delete(id);
    if (kind === "created") watch.confirming = watch.compacted;
    if (!watch.confirming) watch.owed = undefined;
    else if (kind === "created") watch.owed = { what: "its cancellation for compaction", tick: ticks };
    watch.heard = ticks;
    const reached = kind === "progress" ? header.revision : (events.at(-1)?.kv.modRevision ?? 0);
    watch.next = Math.max(watch.next, reached + 1);
  }

  #check(watch: Watch): void {
    const { name, ticks } = this.#subject;
    const { report } = this.#context;
    const { request } = watch;
    watch.owed ??= this.#findOwed(watch);
    if (watch.owed !== undefined && ticks - Math.max(watch.owed.tick, this.#clogged) > PROMPT)
      report(
        "stalled watch",
        `${name} has withheld from a watch of ${JSON.stringify(request.key)} ${watch.owed.what} for ${ticks - watch.owed.tick} ticks, although the client reads.`,
      );
    if (request.progressNotify !== true) return;
    if (!this.#hasBegun(watch)) watch.heard = ticks;
    if (ticks - Math.max(watch.heard, this.#clogged) > 2 * PROGRESS_TICKS + PROMPT)
      report(
        "missing progress notification",
        `${name} has sent a watch of ${JSON.stringify(request.key)} nothing for ${ticks - watch.heard} ticks; it requested progress notifications, which are due every ${PROGRESS_TICKS}.`,
      );
  }

  #findOwed(watch: Watch): Watch["owed"] {
    const { node, ticks: tick } = this.#subject;
    const { store } = node;
    const { key, rangeEnd, filters = [] } = watch.request;
    const end = upperBound(rangeEnd);
    for (
      watch.next = Math.max(watch.next, store.compactRevision, 1);
      watch.next <= store.revision;
      watch.next++
    )
      for (const { type, kv } of store.changes(watch.next, watch.next)[0] ?? [])
        if (contains(key === "" ? "\0" : key, end, kv.key) && !filters.includes(`no-${type}`))
          return { what: `the ${type} of revision ${watch.next}`, tick };
    return undefined;
  }

  #hasBegun({ request }: Watch): boolean {
    return (request.startRevision ?? 0) <= this.#subject.node.store.revision + 1;
  }
}
