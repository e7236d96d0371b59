/** The keys, leases and watches of the programmed store. */
import type { Nanos } from "../../../../core/history/op.ts";
import { MILLISECOND, type Runtime, SECOND, type Timer } from "../../../../core/runtime/runtime.ts";
import type { Command } from "../../../../systems/raftkv/kv/command.ts";
import { Store } from "../../../../systems/raftkv/kv/store.ts";
import { WatchHub, type WatchOutput } from "../../../../systems/raftkv/kv/watch.ts";
import type { ClientMessage, ServerMessage } from "../../../../systems/raftkv/node/protocol.ts";
import type { KvRequest } from "../../../../workloads/etcd/client/api.ts";
import type { LeaseId, ResponseHeader, WatchEvent } from "../../../../workloads/etcd/client/request.ts";
import { isNth, type Program } from "./program.ts";

/** A put to this key adds to the key's value. */
export const COUNTER = "sum";

type Send = (delay: Nanos, message: ServerMessage) => void;

interface Watcher {
  /** The client's own number for the watch. */
  readonly id: number;
  readonly send: Send;
  /** When its latest response leaves. No later response may overtake that one. */
  lastAt: Nanos;
}

export class ProgrammedData {
  readonly #runtime: Runtime;
  readonly #current: () => Program;
  readonly #term: () => number;
  readonly #store = new Store({ bug: "" });
  readonly #hub = new WatchHub(this.#store, { bug: "", maxEventsPerResponse: 1_000 });
  readonly #watchers = new Map<number, Watcher>();
  /** The time of each revision. */
  readonly #committedAt: Nanos[] = [];
  readonly #expiries = new Map<LeaseId, Timer>();
  readonly #counts = { leases: 0, leaseLossEveryMs: 0, compactionEveryMs: 0, increments: 0, events: 0 };

  constructor(runtime: Runtime, program: () => Program, term: () => number) {
    this.#runtime = runtime;
    this.#current = program;
    this.#term = term;
  }

  get #program(): Program {
    return this.#current();
  }

  respond(id: number, request: KvRequest): ServerMessage {
    const response = this.#execute(request);
    return (
      response.kind === "error"
        ? { kind: "error", id, error: response }
        : { kind: "response", id, header: this.#header(), response }
    ) as ServerMessage;
  }

  /** The watches of one connection. */
  watchesOf(send: Send): { receive(message: ClientMessage): void; close(): void } {
    const numbers = new Map<number, number>();
    const receive = (message: ClientMessage): void => {
      if (message.kind === "watch") {
        const number = this.#hub.create(message.request);
        numbers.set(message.id, number);
        this.#watchers.set(number, { id: message.id, send, lastAt: 0 });
        const { rangeEnd, startRevision = 0 } = message.request;
        const isAtHead = startRevision === 0 || startRevision >= this.#store.revision;
        if (rangeEnd !== undefined && isAtHead && this.#isDue("compactionEveryMs"))
          this.#endAsCompacted(number);
      } else if (message.kind === "watch-cancel") this.#hub.cancel(numbers.get(message.id) ?? 0);
      else if (message.kind === "watch-progress")
        this.#hub.requestProgress(message.ids.flatMap((id) => numbers.get(id) ?? []));
      this.#deliver();
    };
    return { receive, close: () => numbers.forEach((number) => void this.#hub.drop(number)) };
  }

  #header(revision = this.#store.revision): ResponseHeader {
    return { clusterId: "1", memberId: "1", revision, raftTerm: this.#term() };
  }

  #execute(request: KvRequest): { readonly kind: string; readonly [field: string]: unknown } {
    switch (request.kind) {
      case "status":
        return { kind: "status", leader: "1", learner: false, raftIndex: 1, raftAppliedIndex: 1, alarms: [] };
      case "range":
        return this.#store.range(request);
      case "lease-grant": {
        const id = String(++this.#counts.leases);
        const response = this.#apply({ ...request, id });
        this.#renew(id);
        return response;
      }
      case "lease-keep-alive": {
        if (this.#store.lease(request.id) !== undefined && this.#isDue("leaseLossEveryMs"))
          this.#apply({ kind: "lease-revoke", id: request.id });
        return { ...request, ttl: this.#renew(request.id) };
      }
      case "put": {
        if (request.key !== COUNTER) return this.#apply(request);
        const times = isNth(++this.#counts.increments, this.#program.duplicateEvery) ? 2 : 1;
        const sum = Number(this.#store.contents()[0]?.value ?? 0) + times * Number(request.value);
        return this.#apply({ ...request, value: String(sum) });
      }
      default:
        return this.#apply(request as Command);
    }
  }

  #apply(command: Command): { readonly kind: string } {
    const applied = this.#store.apply(command);
    this.#committedAt[applied.revision] ??= this.#runtime.clock.monotonic();
    this.#hub.notify(applied);
    this.#deliver();
    return applied.response;
  }

  /** Returns the TTL, or 0 if the lease is gone. */
  #renew(id: LeaseId): number {
    const { ttl = 0 } = this.#store.lease(id) ?? {};
    const life = ttl * SECOND + (this.#program.overstayMs ?? 0) * MILLISECOND;
    this.#expiries.get(id)?.cancel();
    if (ttl > 0)
      this.#expiries.set(
        id,
        this.#runtime.timer(life, () => this.#apply({ kind: "lease-revoke", id })),
      );
    return ttl;
  }

  /** Whether the event that has these intervals is overdue. If so, it counts as having occurred. */
  #isDue(interval: "leaseLossEveryMs" | "compactionEveryMs"): boolean {
    const next = (this.#counts[interval] + 1) * (this.#program[interval] ?? Infinity) * MILLISECOND;
    const isDue = this.#runtime.clock.monotonic() >= next;
    if (isDue) this.#counts[interval]++;
    return isDue;
  }

  #endAsCompacted(id: number): void {
    const [created] = this.#hub.drain() as [WatchOutput];
    this.#hub.drop(id);
    const response = {
      ...created.response,
      kind: "canceled",
      compactRevision: this.#store.revision,
    } as const;
    this.#deliver([created, { id, response }]);
  }

  #deliver(outputs: readonly WatchOutput[] = this.#hub.drain()): void {
    const now = this.#runtime.clock.monotonic();
    const latency = this.#program.latencyMs * MILLISECOND;
    for (const { id, response } of outputs) {
      const { revision, ...rest } = response;
      const watcher = this.#watchers.get(id) as Watcher;
      const events = response.events.flatMap((event) => this.#withErrors(event));
      if (response.kind === "events" && events.length === 0) continue;
      watcher.lastAt = Math.max(
        watcher.lastAt,
        now + latency,
        ...events.map((event) => this.#dueAt(event) + latency),
      );
      watcher.send(watcher.lastAt - now, {
        kind: "watch-response",
        id: watcher.id,
        response: { ...rest, events, header: this.#header(revision) },
      });
    }
  }

  #dueAt({ kv: { modRevision } }: WatchEvent): Nanos {
    const { watchLagMs = 0, slowWatchEvery, slowWatchMs = 0 } = this.#program;
    const lag = isNth(modRevision, slowWatchEvery) ? slowWatchMs : watchLagMs;
    return (this.#committedAt[modRevision] as Nanos) + lag * MILLISECOND;
  }

  #withErrors(event: WatchEvent): WatchEvent[] {
    const { watchErrorEvery, watchError } = this.#program;
    if (!isNth(++this.#counts.events, watchErrorEvery)) return [event];
    return watchError === "repeated" ? [event, event] : [];
  }
}
