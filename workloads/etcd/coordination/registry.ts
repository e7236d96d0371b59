/**
 * Half of the threads are instances of a service: they register under a lease, renew it for a while, then leave in
 * order or without a word. The others discover them: by lists, and by following the changes with a watch.
 */

import { z } from "zod";
import {
  type EntryChange,
  type RegistrySignature,
  registryChecker,
} from "../../../checkers/coordination/registry.ts";
import { revisionDurability } from "../../../checkers/durability/revisions.ts";
import type { Client } from "../../../core/client.ts";
import { phases } from "../../../core/generator/combinators.ts";
import { eachThread } from "../../../core/generator/threads.ts";
import type { Nanos, Outcome } from "../../../core/history/op.ts";
import { int, share } from "../../../core/plan/bounds.ts";
import { MILLISECOND, SECOND } from "../../../core/runtime/runtime.ts";
import type { WorkloadFactory } from "../../../core/workload.ts";
import { finalReads, inTurn } from "../../final-reads.ts";
import { boundOf, FAILOVER_ROUND_TRIPS, parseOptions } from "../../options.ts";
import { type Behaviour, stateful } from "../../stateful.ts";
import type { KvApi } from "../client/api.ts";
import { attemptRead, attemptWrite, ok } from "../client/outcome.ts";
import * as shared from "../options.ts";
import { KvClient, keysUnder, revisionOf, sendRead, sendWrite } from "../requests.ts";
import { listen } from "../watch/listening.ts";
import { type Follows, withWatchProbe } from "../watch/probe.ts";
import { registryFunctions } from "./functions.ts";
import { untilExpired } from "./granted-ttls.ts";

const Options = z
  .strictObject({
    minTtl: int(1, 3_600).default(1).describe("shortest TTL, in seconds"),
    maxTtl: int(1, 3_600).default(5).describe("longest TTL, in seconds"),
    renewals: int(0, 1_000).default(6).describe("most renewals of one entry"),
    crashes: share.default(0.5).describe("share of the instances that crash without deregistering"),
    leased: z
      .boolean()
      .default(true)
      .describe("entries have leases; otherwise they stay until they are deleted"),
    maxLifetimeMs: shared.maxLifetimeMs,
    clockSlackMs: shared.clockSlackMs,
    expirySlackMs: shared.expirySlackMs,
  })
  .refine(({ minTtl, maxTtl }) => minTtl <= maxTtl, { path: ["minTtl"], message: "is greater than maxTtl" });
type Options = z.infer<typeof Options>;

const PREFIX = "registry/";
const ALL = keysUnder(PREFIX);

/** What one thread is about to do. Its ids are its own number plus multiples of the concurrency. */
type Instance = {
  readonly made: number;
  /** Renewals left; undefined for who has no entry. */
  readonly left: number | undefined;
  /** Not before. */
  readonly due: Nanos;
};

const FOLLOWS: Follows<RegistrySignature> = {
  hasHeard: ({ changes }) => changes.length > 0,
  isChange: ({ f }) => f === "register",
};

export const registry: WorkloadFactory<KvApi> = {
  name: "registry",
  summary:
    "registers instances of a service under leases and discovers them: live instances stay listed, and expired ones do not",
  hasSessions: true,
  swarm: { options: { maxTtl: [2, 5], renewals: [1, 6] } },
  create(run) {
    const { options, concurrency, clientsMove = false } = run;
    const parsed = parseOptions("registry", Options, options);
    const clockSlack = Math.round(parsed.clockSlackMs * MILLISECOND);
    const expirySlack = boundOf(run, parsed, "expirySlackMs", FAILOVER_ROUND_TRIPS);
    const idle: Instance = { made: 0, left: undefined, due: 0 };
    const entries = new Map<number, Entry>();
    const ttls = new Set<number>();
    return withWatchProbe(FOLLOWS, {
      name: "registry",
      waits: ["follow"],
      functions: registryFunctions,
      generator: eachThread(
        stateful<RegistrySignature, Instance>(idle, traffic(parsed, concurrency, clientsMove)),
      ),
      final: phases<RegistrySignature>(
        // Once the leases have expired, a loss no longer shows.
        inTurn([{ f: "list", value: { settled: false } }]),
        untilExpired(ttls, parsed.maxTtl, expirySlack + clockSlack),
        finalReads({ f: "list", value: { settled: true } }),
      ),
      checkers: [
        registryChecker({ clockSlack, expirySlack, firstRevision: 1 }),
        revisionDurability("register", "list"),
      ],
      open: (api, _process, runtime) => new RegistryClient(api, runtime, { ...parsed, entries, ttls }),
    });
  },
};

/** How long an instance waits before it repeats a renewal that has failed. */
const RETRY: Nanos = 50 * MILLISECOND;

/** If `clientsMove`, an instance renews as etcd's client does: three times per TTL, and again after every failure. */
function traffic(
  options: Options,
  concurrency: number,
  clientsMove: boolean,
): Behaviour<RegistrySignature, Instance> {
  const { minTtl, maxTtl, crashes, leased, maxLifetimeMs } = options;
  const renewals = leased ? options.renewals : 0;
  return {
    draw(instance, thread, random, { time }) {
      if (time < instance.due) return { until: instance.due };
      const { made, left } = instance;
      const serves = concurrency === 1 ? random.chance(0.5) : thread % 2 === 0;
      if (!serves && left === undefined) {
        if (random.chance(0.6)) return { call: { f: "list", value: { settled: false } }, memory: instance };
        const lifetime = Math.round(random.next() * maxLifetimeMs * MILLISECOND);
        return { call: { f: "follow", value: { lifetime } }, memory: instance };
      }
      // Who crashed comes back as another instance.
      if (left === undefined || (left === 0 && random.chance(crashes))) {
        const value = { id: thread + made * concurrency, ttl: random.between(minTtl, maxTtl) };
        const memory = { ...instance, made: made + 1, left: random.between(0, renewals) };
        return { call: { f: "register", value }, memory };
      }
      const value = clientsMove ? { id: thread + (made - 1) * concurrency } : null;
      if (left === 0) return { call: { f: "deregister", value }, memory: { ...instance, left: undefined } };
      return { call: { f: "keepalive", value }, memory: { ...instance, left: left - 1 } };
    },
    learn(instance, event, { time, random }) {
      if (event.type === "invoke") return instance;
      if (clientsMove && event.f === "keepalive" && event.type !== "ok")
        return { ...instance, left: (instance.left ?? 0) + 1, due: time + RETRY };
      const failed = event.type === "info" || (event.f === "register" && event.type === "fail");
      // Who learns that its entry has expired comes back as another instance, too.
      const expired = event.f === "keepalive" && event.type === "ok" && event.value.ttl <= 0;
      if (failed || expired) return { ...instance, left: undefined };
      if (instance.left === undefined) return instance;
      if (clientsMove) return { ...instance, due: time + Math.round((minTtl * SECOND) / 3) };
      return { ...instance, due: time + random.fork("pause").below(minTtl * 0.6 * SECOND) };
    },
  };
}

interface Entry {
  readonly key: string;
  readonly lease: string | undefined;
}

/** `entries` are those of all clients of the run, by their ids, and `ttls` are the TTLs that they were granted. */
type ClientOptions = Options & { readonly entries: Map<number, Entry>; readonly ttls: Set<number> };

class RegistryClient extends KvClient<ClientOptions> implements Client<RegistrySignature> {
  #entry: Entry | undefined;

  readonly invoke: Client<RegistrySignature>["invoke"] = {
    register: ({ id, ttl: asked }) => {
      this.#entry = undefined;
      const key = PREFIX + id;
      return attemptWrite(async () => {
        const { id: lease, ttl } = this.options.leased
          ? await this.api.request({ kind: "lease-grant", id: "0", ttl: asked })
          : { id: undefined, ttl: asked };
        this.options.ttls.add(ttl);
        const hung = lease === undefined ? {} : { lease };
        const { header } = await this.api.request({ kind: "put", key, value: "", ...hung });
        this.#entry = { key, lease };
        this.options.entries.set(id, this.#entry);
        return ok({ revision: header.revision, ttl, term: header.raftTerm });
      });
    },
    // Renewing is no read: an answer that got lost may have prolonged the lease.
    keepalive: async (named) => {
      const lease = (named ? this.options.entries.get(named.id) : this.#entry)?.lease;
      if (lease === undefined) return NOT_REGISTERED;
      return sendWrite(this.api, { kind: "lease-keep-alive", id: lease }, ({ ttl }) => ({ ttl }));
    },
    deregister: async (named) => {
      const entry = named ? this.options.entries.get(named.id) : this.#entry;
      this.#entry = undefined;
      if (entry === undefined) return NOT_REGISTERED;
      const { key, lease: id } = entry;
      return sendWrite(
        this.api,
        id === undefined ? { kind: "delete-range", key } : { kind: "lease-revoke", id },
        revisionOf,
      );
    },
    list: () =>
      sendRead(this.api, { kind: "range", ...ALL }, ({ kvs, header }) => ({
        revision: header.revision,
        term: header.raftTerm,
        ids: kvs.map(({ key }) => idOf(key)),
      })),
    follow: ({ lifetime }, { signal }) => this.#follow(lifetime, signal),
  };

  #follow(lifetime: Nanos, signal: AbortSignal): Promise<Outcome<RegistrySignature["follow"]["out"]>> {
    return attemptRead(async () => {
      const { kvs, header } = await this.api.request({ kind: "range", ...ALL });
      const { revision } = header;
      const changes: EntryChange[] = [];
      const span = { runtime: this.runtime, most: lifetime, signal };
      await listen(this.api, { ...ALL, startRevision: revision + 1 }, span, (events) => {
        for (const { type, kv } of events)
          changes.push({ revision: kv.modRevision, id: idOf(kv.key), present: type === "put" });
      });
      // What comes later is no longer listened to.
      const heard = [...changes];
      const reached = heard.at(-1)?.revision ?? revision;
      return ok({ revision, ids: kvs.map(({ key }) => idOf(key)), changes: heard, reached });
    });
  }
}

function idOf(key: string): number {
  return Number(key.slice(PREFIX.length));
}

const NOT_REGISTERED = { type: "fail", error: "not registered" } as const;
