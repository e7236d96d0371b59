/** The client of the watch workload: writes, and watches that are written down response by response. */

import type {
  Change,
  ObservedEvent,
  ObservedResponse,
  ObservedVersion,
  WatchRequest,
  WatchSignature,
} from "../../../checkers/watch/signature.ts";
import type { Client } from "../../../core/client.ts";
import type { Nanos, Outcome } from "../../../core/history/op.ts";
import type { Runtime, Timer } from "../../../core/runtime/runtime.ts";
import type { KvApi, Watch, WatchResponse } from "../client/api.ts";
import { ok } from "../client/outcome.ts";
import type { KeyValue, RequestOp, WatchEvent } from "../client/request.ts";
import { KvClient, revisionOf, sendRead, sendWrite, txn } from "../requests.ts";

type WatchIn = WatchSignature["watch"]["in"];
type WatchOut = WatchSignature["watch"]["out"];

/** Why a watch has ended, if the store cancelled it without giving a reason. */
export const COMPACTED = "compacted";

/** What a client records beyond the usual: when the store ends a watch, and the lease of each event. */
type Notes = { readonly clientsMove?: boolean; readonly hasLeases?: boolean };

export class WatchClient extends KvClient<Notes | null> implements Client<WatchSignature> {
  /** Watches of the operation under way, or kept open by the last one. */
  #open: readonly RecordedWatch[] = [];
  /** What they were asked for, as JSON. */
  #asked = "";

  readonly invoke: Client<WatchSignature>["invoke"] = {
    put: ({ key, value }) => sendWrite(this.api, { kind: "put", key, value }, revisionOf),
    delete: ({ key, end }) =>
      sendWrite(
        this.api,
        { kind: "delete-range", key, rangeEnd: end, prevKv: true },
        ({ header, prevKvs }) => ({
          revision: header.revision,
          deleted: prevKvs.map((kv) => kv.key),
        }),
      ),
    txn: async ({ changes }) =>
      sendWrite(this.api, txn(changes.map(operation)), ({ header, responses }) => ({
        revision: header.revision,
        deleted: responses.flatMap((each) =>
          each.kind === "delete-range" ? each.prevKvs.map((kv) => kv.key) : [],
        ),
      })),
    compact: ({ revision }) => sendWrite(this.api, { kind: "compact", revision }, () => ({ revision })),
    read: () => sendRead(this.api, { kind: "range", key: "\0", rangeEnd: "\0", countOnly: true }, revisionOf),
    watch: (request, { signal }) => this.#watch(request, signal),
  };

  override close(): void {
    this.stop();
    super.close();
  }

  #watch(request: WatchIn, signal: AbortSignal): Promise<Outcome<WatchOut>> {
    const asked = JSON.stringify(request.watches);
    if (!request.continues) {
      this.stop();
      this.#asked = asked;
      this.#open = request.watches.map(() => new RecordedWatch(this.runtime, this.options ?? {}));
    } else if (this.#open.length === 0 || asked !== this.#asked) {
      // A script may have lost the operation that opened them, and kept one that opened others.
      this.stop();
      return Promise.resolve({ type: "fail", error: "no watch is open" });
    }
    return new Promise((resolve) => {
      const abort = (): void => recording.end();
      const recording = new Recording(this.runtime, this.#open, request, (outcome) => {
        signal.removeEventListener("abort", abort);
        if (!request.keep) this.stop();
        resolve(outcome);
      });
      signal.addEventListener("abort", abort);
      // They may have got there since the last operation, or have broken, so that their client wants to resume them.
      if (request.continues && (request.until > 0 || this.options?.clientsMove)) recording.check();
      if (request.continues) return;
      for (const [i, watch] of this.#open.entries()) watch.open(this.api, request.watches[i] as WatchRequest);
    });
  }

  /** Ends the watches, and leaves the connection open. */
  stop(): void {
    for (const watch of this.#open) watch.stop();
    this.#open = [];
  }
}

function operation(change: Change): RequestOp {
  return change.type === "put"
    ? { kind: "put", key: change.key, value: change.value }
    : { kind: "delete-range", key: change.key, prevKv: true };
}

/** One operation: listens to its watches until its time is over or there is nothing left to wait for. */
class Recording {
  readonly #began: Nanos;
  readonly #watches: readonly RecordedWatch[];
  readonly #request: WatchIn;
  readonly #resolve: (outcome: Outcome<WatchOut>) => void;
  readonly #timers: Timer[] = [];
  #ended = false;

  constructor(
    runtime: Runtime,
    watches: readonly RecordedWatch[],
    request: WatchIn,
    resolve: (outcome: Outcome<WatchOut>) => void,
  ) {
    this.#began = runtime.clock.monotonic();
    this.#watches = watches;
    this.#request = request;
    this.#resolve = resolve;
    this.#timers.push(runtime.timer(request.lifetime, () => this.end()));
    for (const at of request.ask)
      this.#timers.push(
        runtime.timer(at, () => {
          for (const watch of watches) watch.askForProgress();
        }),
      );
    for (const watch of watches) watch.changed = () => this.check();
  }

  check(): void {
    const { until } = this.#request;
    const done = (watch: RecordedWatch) => watch.ended !== "" || (until > 0 && watch.reached >= until);
    if (this.#watches.every(done)) this.end();
  }

  end(): void {
    if (this.#ended) return;
    this.#ended = true;
    for (const timer of this.#timers) timer.cancel();
    const watches = this.#watches.map((watch) => ({
      responses: watch.take(this.#began),
      ended: watch.ended,
      ...(watch.endedAt !== undefined && { endedAt: watch.endedAt - this.#began }),
    }));
    const silent = watches.every(({ responses }) => responses.length === 0);
    // What was open before has been heard of; a watch that was never answered was never made.
    this.#resolve(
      silent && !this.#request.continues
        ? { type: "fail", error: watches[0]?.ended || "no response" }
        : ok({ watches }),
    );
  }
}

class RecordedWatch {
  readonly #runtime: Runtime;
  /** Not yet taken, with the time of arrival. */
  #responses: { readonly time: Nanos; readonly response: WatchResponse }[] = [];
  #watch: Watch | undefined;
  /** All changes up to this revision have been delivered. */
  reached = 0;
  /** Why it ended; "" while it has not. */
  ended = "";
  /** When the other side ended it, if its client wants to know. */
  endedAt: Nanos | undefined;
  readonly #notes: Notes;
  /** Called after each response and at the end. */
  changed: () => void = () => undefined;

  constructor(runtime: Runtime, notes: Notes) {
    this.#runtime = runtime;
    this.#notes = notes;
  }

  open(api: KvApi, request: WatchRequest): void {
    this.#watch = api.watch(
      {
        key: request.key,
        rangeEnd: request.end,
        startRevision: request.start,
        prevKv: request.previous,
        progressNotify: request.progress,
        fragment: request.fragment,
        filters: request.filters,
      },
      {
        response: (response) => this.#hear(response),
        ended: (reason) => this.#end(reason),
      },
    );
  }

  askForProgress(): void {
    if (this.ended === "") this.#watch?.requestProgress();
  }

  /** What arrived since the last time, by its time since `began`. */
  take(began: Nanos): readonly ObservedResponse[] {
    const taken = this.#responses;
    this.#responses = [];
    return taken.map(({ time, response }) => observe(response, time - began, this.#notes));
  }

  /** Ends it from this side. */
  stop(): void {
    if (this.ended !== "") return;
    this.ended = "stopped";
    this.#watch?.cancel();
  }

  #hear(response: WatchResponse): void {
    if (this.ended !== "") return;
    this.#responses.push({ time: this.#runtime.clock.monotonic(), response });
    const last = response.events.at(-1)?.kv.modRevision ?? 0;
    if (response.kind === "progress") this.reached = Math.max(this.reached, response.header.revision);
    if (response.kind === "events" && !response.fragment) this.reached = Math.max(this.reached, last);
    if (response.kind === "canceled") this.#end(response.cancelReason || COMPACTED);
    else this.changed();
  }

  #end(reason: string): void {
    if (this.ended !== "") return;
    this.ended = reason || "ended";
    if (this.#notes.clientsMove) this.endedAt = this.#runtime.clock.monotonic();
    this.changed();
  }
}

function observe(response: WatchResponse, at: Nanos, notes: Notes): ObservedResponse {
  return {
    kind: response.kind,
    at,
    revision: response.header.revision,
    events: response.events.map((event) => observeEvent(event, notes)),
    fragment: response.fragment,
    compactRevision: response.compactRevision,
  };
}

function observeEvent({ type, kv, prevKv }: WatchEvent, notes: Notes): ObservedEvent {
  const event = { type, key: kv.key, ...observeVersion(kv, notes) };
  return prevKv === undefined ? event : { ...event, previous: observeVersion(prevKv, notes) };
}

function observeVersion(kv: KeyValue, { hasLeases }: Notes): ObservedVersion {
  const seen = { value: kv.value, created: kv.createRevision, revision: kv.modRevision, version: kv.version };
  return hasLeases ? { ...seen, lease: kv.lease === "0" ? "" : kv.lease } : seen;
}
