/** The client of the election workload, after etcd's client/v3/concurrency/election.go. */
import type { ElectionSignature, Leader, View } from "../../../checkers/coordination/election.ts";
import { BEHIND_ANOTHER, GAVE_UP } from "../../../checkers/coordination/overdue-holders.ts";
import type { Client } from "../../../core/client.ts";
import type { Nanos, Outcome } from "../../../core/history/op.ts";
import { attemptRead, attemptWrite, ok } from "../client/outcome.ts";
import type { KeyValue, RequestOp, WatchEvent } from "../client/request.ts";
import { guarded } from "../guarded.ts";
import { createdAt, KvClient, keysUnder, sendRead } from "../requests.ts";
import { listen } from "../watch/listening.ts";
import { abandon, abandoningIfUnknown, giveUp, grantKept } from "./kept-lease.ts";

const PREFIX = "election/";
const ALL = keysUnder(PREFIX);
/** Reads the oldest or the newest candidate. */
const BY_AGE = { kind: "range", ...ALL, sortTarget: "create", limit: 1 } as const;

interface Leadership {
  readonly lease: string;
  readonly key: string;
  readonly term: number;
}

const NOT_LEADING = { type: "fail", error: "not leading" } as const;

export class ElectionClient
  extends KvClient<{ readonly patience: Nanos; readonly clientsMove?: boolean }>
  implements Client<ElectionSignature>
{
  #leadership: Leadership | undefined;

  readonly invoke: Client<ElectionSignature>["invoke"] = {
    campaign: ({ ttl, value }) => attemptWrite(() => this.#campaign(ttl, value)),
    keepalive: async () => {
      const leadership = this.#leadership;
      if (leadership === undefined) return NOT_LEADING;
      return sendRead(this.api, { kind: "lease-keep-alive", id: leadership.lease }, ({ ttl }) => ({ ttl }));
    },
    proclaim: async ({ value, abandons }) => {
      const leadership = this.#leadership;
      if (leadership === undefined) return NOT_LEADING;
      const put = {
        kind: "put",
        key: leadership.key,
        value: String(value),
        lease: leadership.lease,
      } as const;
      const outcome = attemptWrite(async () => ok(await this.#guarded(leadership, put)));
      return abandons ? abandoningIfUnknown(this.api, leadership.lease, outcome) : outcome;
    },
    resign: async () => {
      const leadership = this.#leadership;
      this.#leadership = undefined;
      if (leadership === undefined) return NOT_LEADING;
      const outcome = attemptWrite(async () => {
        const gone = await this.#guarded(leadership, { kind: "delete-range", key: leadership.key });
        await this.api.request({ kind: "lease-revoke", id: leadership.lease }).catch(() => undefined);
        return ok(gone);
      });
      return this.options.clientsMove ? abandoningIfUnknown(this.api, leadership.lease, outcome) : outcome;
    },
    observe: () =>
      sendRead(this.api, { ...BY_AGE, sortOrder: "ascend" }, ({ kvs, header }) => ({
        revision: header.revision,
        leader: leaderOf(kvs),
      })),
    follow: ({ lifetime }, { signal }) => this.#follow(lifetime, signal),
  };

  /** One write, if the leader key is still that of the term. */
  async #guarded({ key, term }: Leadership, write: RequestOp) {
    const { succeeded, header } = await guarded(this.api, [write], [createdAt(key, term)]);
    return { accepted: succeeded, revision: header.revision };
  }

  async #campaign(ttl: number, value: number): Promise<Outcome<ElectionSignature["campaign"]["out"]>> {
    const api = this.api;
    const deadline = this.runtime.clock.monotonic() + this.options.patience;
    const lease = await grantKept(api, this.runtime, ttl);
    try {
      const key = `${PREFIX}${BigInt(lease.id).toString(16)}`;
      const put = { kind: "put", key, value: String(value), lease: lease.id } as const;
      const { header } = await guarded(api, [put], [createdAt(key, 0)]);
      const term = header.revision;
      const revision = await this.#waitForTurn(term, deadline);
      if (revision === undefined) return await giveUp(api, lease.id, GAVE_UP + BEHIND_ANOTHER);
      this.#leadership = { lease: lease.id, key, term };
      return ok({ term, revision, ttl: lease.ttl, renewed: lease.renewed });
    } catch (error) {
      if (this.options.clientsMove) await abandon(api, lease.id);
      throw error;
    } finally {
      lease.stop();
    }
  }

  /** Waits until no older candidate is left; the revision at which that was seen, or undefined if it took too long. */
  async #waitForTurn(term: number, deadline: Nanos): Promise<number | undefined> {
    for (;;) {
      const { kvs, header } = await this.api.request({
        ...BY_AGE,
        maxCreateRevision: term - 1,
        sortOrder: "descend",
      });
      const [ahead] = kvs;
      if (ahead === undefined) return header.revision;
      const left = deadline - this.runtime.clock.monotonic();
      if (left <= 0) return undefined;
      const deletion = { key: ahead.key, startRevision: header.revision + 1, filters: ["no-put"] } as const;
      await listen(this.api, deletion, { runtime: this.runtime, most: left }, (_, stop) => stop());
    }
  }

  #follow(lifetime: Nanos, signal: AbortSignal): Promise<Outcome<ElectionSignature["follow"]["out"]>> {
    return attemptRead(async () => {
      const { kvs, header } = await this.api.request({ kind: "range", ...ALL });
      const candidates = new Map(kvs.map((kv) => [kv.key, kv]));
      const views: View[] = [{ revision: header.revision, leader: leaderOf([...candidates.values()]) }];
      const span = { runtime: this.runtime, most: lifetime, signal };
      await listen(this.api, { ...ALL, startRevision: header.revision + 1 }, span, (events) => {
        for (const { type, kv } of events)
          if (type === "put") candidates.set(kv.key, kv);
          else candidates.delete(kv.key);
        const revision = (events.at(-1) as WatchEvent).kv.modRevision;
        views.push({ revision, leader: leaderOf([...candidates.values()]) });
      });
      // What comes later is no longer listened to.
      return ok([...views]);
    });
  }
}

/** The oldest candidate. */
function leaderOf(candidates: readonly KeyValue[]): Leader {
  let oldest: KeyValue | undefined;
  for (const kv of candidates)
    if (oldest === undefined || kv.createRevision < oldest.createRevision) oldest = kv;
  if (oldest === undefined) return null;
  return { term: oldest.createRevision, value: Number(oldest.value), changed: oldest.modRevision };
}
