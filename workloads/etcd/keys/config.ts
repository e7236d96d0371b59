/** Updates a configuration of several parts while others read and follow it: nobody ever holds a mix of versions. */
import { z } from "zod";
import { type ConfigSignature, configChecker, type Part } from "../../../checkers/coordination/config.ts";
import type { Client } from "../../../core/client.ts";
import type { Call, Nanos, Outcome } from "../../../core/history/op.ts";
import { int, share } from "../../../core/plan/bounds.ts";
import { MILLISECOND } from "../../../core/runtime/runtime.ts";
import type { WorkloadFactory } from "../../../core/workload.ts";
import { finalReads } from "../../final-reads.ts";
import { natural, PLAIN_READ } from "../../functions.ts";
import { parseOptions } from "../../options.ts";
import { stateful } from "../../stateful.ts";
import { beforeWriting } from "../client/adapter.ts";
import type { KvApi } from "../client/api.ts";
import { attemptRead, attemptWrite, ok } from "../client/outcome.ts";
import type { KeyValue } from "../client/request.ts";
import { followForm } from "../coordination/functions.ts";
import { guarded } from "../guarded.ts";
import * as shared from "../options.ts";
import { KvClient, keysUnder, unchanged } from "../requests.ts";
import { listen } from "../watch/listening.ts";
import { type Follows, withWatchProbe } from "../watch/probe.ts";

const Options = z.strictObject({
  parts: int(1, 50).default(5).describe("keys of the configuration"),
  updates: share.default(0.3).describe("share of the operations that update"),
  follows: share.default(0.2).describe("share of the operations that watch the changes"),
  atomic: z.boolean().default(true).describe("an update is one transaction; otherwise one put for each part"),
  maxLifetimeMs: shared.maxLifetimeMs,
});

const PREFIX = "config/";
const ALL = keysUnder(PREFIX);
const READ: Call<ConfigSignature> = { f: "read", value: null };
const MISSING: Part = { version: 0, token: -1 };

const FOLLOWS: Follows<ConfigSignature> = {
  hasHeard: (views) => views.length > 1,
  isChange: ({ f }) => f === "update",
};

export const config: WorkloadFactory<KvApi> = {
  name: "config",
  summary: "updates a configuration of several keys: no read mixes two versions",
  swarm: { weight: 0.5, options: { parts: [2, 5, 20] } },
  create({ options }) {
    const { parts, updates, follows, atomic, maxLifetimeMs } = parseOptions("config", Options, options);
    const keys = Array.from({ length: parts }, (_, i) => PREFIX + String(i).padStart(2, "0"));
    return withWatchProbe(FOLLOWS, {
      name: "config",
      waits: ["follow"],
      functions: () => ({
        update: {
          argument: z.strictObject({ token: natural }),
          draw: (token) => ({ token }),
          unique: ({ token }) => [token],
        },
        read: PLAIN_READ,
        follow: followForm(),
      }),
      generator: stateful<ConfigSignature, number>(0, {
        draw(next, _thread, random) {
          if (random.chance(updates))
            return { call: { f: "update", value: { token: next } }, memory: next + 1 };
          if (!random.chance(follows / Math.max(follows, 1 - updates))) return { call: READ, memory: next };
          const lifetime = Math.round(random.next() * maxLifetimeMs * MILLISECOND);
          return { call: { f: "follow", value: { lifetime } }, memory: next };
        },
      }),
      final: finalReads(READ),
      checkers: [configChecker],
      open: (api, _process, runtime) => new ConfigClient(api, runtime, { parts: keys, atomic }),
    });
  },
};

class ConfigClient
  extends KvClient<{ readonly parts: readonly string[]; readonly atomic: boolean }>
  implements Client<ConfigSignature>
{
  readonly invoke: Client<ConfigSignature>["invoke"] = {
    update: ({ token }) => attemptWrite(() => this.#update(token)),
    read: () => attemptRead(async () => ok(this.#view((await this.#look()).held))),
    follow: ({ lifetime }, { signal }) => this.#follow(lifetime, signal),
  };

  async #look(): Promise<{ readonly revision: number; readonly held: Map<string, KeyValue> }> {
    const { kvs, header } = await this.api.request({ kind: "range", ...ALL });
    return { revision: header.revision, held: new Map(kvs.map((kv) => [kv.key, kv])) };
  }

  #view(held: ReadonlyMap<string, KeyValue>): Part[] {
    return this.options.parts.map((part) => {
      const kv = held.get(part);
      return kv === undefined ? MISSING : (JSON.parse(kv.value) as Part);
    });
  }

  /** A definite failure if the configuration changed between the read and the write. */
  async #update(token: number): Promise<Outcome<{ readonly version: number }>> {
    const key = this.options.parts[0] as string;
    const before = (await beforeWriting(this.#look())).held.get(key);
    const version = (before === undefined ? MISSING : (JSON.parse(before.value) as Part)).version + 1;
    const value = JSON.stringify({ version, token } satisfies Part);
    const puts = this.options.parts.map((part) => ({ kind: "put", key: part, value }) as const);
    const guard = unchanged(key, before?.modRevision ?? 0);
    const { succeeded } = await guarded(this.api, this.options.atomic ? puts : puts.slice(0, 1), [guard]);
    if (!succeeded) return { type: "fail", error: "the configuration changed meanwhile" };
    if (this.options.atomic) return ok({ version });
    const rest = await attemptWrite(async () => {
      for (const put of puts.slice(1)) await this.api.request(put);
      return ok({ version });
    });
    // Some of it took effect, whatever became of the rest.
    return rest.type === "fail" ? { type: "info", error: rest.error } : rest;
  }

  #follow(lifetime: Nanos, signal: AbortSignal): Promise<Outcome<ConfigSignature["follow"]["out"]>> {
    return attemptRead(async () => {
      const { held, revision } = await this.#look();
      const views = [this.#view(held)];
      const span = { runtime: this.runtime, most: lifetime, signal };
      await listen(this.api, { ...ALL, startRevision: revision + 1 }, span, (events) => {
        for (const { type, kv } of events) if (type === "put") held.set(kv.key, kv);
        views.push(this.#view(held));
      });
      // What comes later is no longer listened to.
      return ok([...views]);
    });
  }
}
