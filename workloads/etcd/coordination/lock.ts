/**
 * Clients take turns with a lock that hangs on a lease, and count under it.
 *
 * A holder renews its lease at irregular times and sometimes sleeps longer than it lives, as a paused client
 * would; what may go wrong then, and what may not, is for the checker to tell.
 */

import { z } from "zod";
import {
  type LockSignature,
  mutualExclusionChecker,
  UNCONFIRMED,
} from "../../../checkers/coordination/mutual-exclusion.ts";
import { AT_HEAD, BEHIND, BEHIND_ANOTHER, GAVE_UP } from "../../../checkers/coordination/overdue-holders.ts";
import { requiring, rival } from "../../../checkers/preconditions.ts";
import type { Client } from "../../../core/client.ts";
import { concurrencyLimit, phases, repeat, untilOk } from "../../../core/generator/combinators.ts";
import type { OpGenerator } from "../../../core/generator/generator.ts";
import { eachThread } from "../../../core/generator/threads.ts";
import { delay, sleep, timeLimit } from "../../../core/generator/timing.ts";
import type { History } from "../../../core/history/history.ts";
import type { Call, Nanos, Outcome, Process } from "../../../core/history/op.ts";
import { int, share } from "../../../core/plan/bounds.ts";
import { MILLISECOND, SECOND } from "../../../core/runtime/runtime.ts";
import { wait } from "../../../core/runtime/wait.ts";
import { untyped, type WorkloadFactory } from "../../../core/workload.ts";
import { oneEach } from "../../awaited-watches.ts";
import { finalReads } from "../../final-reads.ts";
import { boundOf, FAILOVER_ROUND_TRIPS, parseOptions } from "../../options.ts";
import { inOnePass, inStages } from "../../read-back.ts";
import { type Behaviour, stateful } from "../../stateful.ts";
import { beforeWriting } from "../client/adapter.ts";
import { ApiError, type KvApi } from "../client/api.ts";
import { attemptRead, attemptWrite, ok } from "../client/outcome.ts";
import type { Revision } from "../client/request.ts";
import { patience } from "../client/wait-limit.ts";
import { guarded } from "../guarded.ts";
import * as shared from "../options.ts";
import { createdAt, KvClient, keysUnder, sendRead } from "../requests.ts";
import { lockFunctions } from "./functions.ts";
import { abandon, abandoningIfUnknown, giveUp, grantKept } from "./kept-lease.ts";
import { thinning } from "./thinning.ts";

const Options = z.strictObject({
  ...shared.waitingOptions,
  steps: int(1, 1_000).default(4).describe("most increments and renewals of one hold"),
  pauses: share
    .default(0.05)
    .describe("share of the increments in which the holder pauses between read and write, for up to a TTL"),
  guard: z
    .enum(["fence", "check", "none"])
    .default("fence")
    .describe(
      "how the holder's write is guarded: by the fencing token, by a read before it, or not at all; only `fence` is safe",
    ),
  leased: z
    .boolean()
    .default(true)
    .describe("the lock has a lease; otherwise it stays until its holder deletes it"),
  clockSlackMs: shared.clockSlackMs,
  expirySlackMs: shared.expirySlackMs,
});

type Options = z.infer<typeof Options>;

const LOCK = "lock/name";
const HEAD_OF_LINE = {
  kind: "range",
  ...keysUnder(`${LOCK}/`),
  sortTarget: "create",
  sortOrder: "ascend",
  limit: 1,
} as const;
/** After this share of its patience, a client looks at the head of the line, so that it can say why it gives up. */
const LOOK_AFTER = 0.9;
/** The ownership key of a lock without a lease. */
const OWNER = "lock/owner";
/** How often a client looks whether that key is gone. */
const POLL: Nanos = 100 * MILLISECOND;
const COUNTER = "lock/counter";
const READ: Call<LockSignature> = { f: "read", value: null };
const RELEASE: Call<LockSignature> = { f: "release", value: null };
/** How long each of the last tries waits at least, as far as the timeout lets it. */
const FINAL_PATIENCE_MS = 3_000;
/** How long one client tries to get the lock in the end: longer than a cluster may take to recover. */
const BLOCKED: Nanos = 120 * SECOND;

/** What one thread is about to do. */
type Turn =
  | { readonly holding: false }
  | { readonly holding: true; readonly left: number /** Not before. */; readonly due: Nanos };

export const lock: WorkloadFactory<KvApi> = {
  name: "lock",
  summary:
    "takes a lock that has a lease: one client holds it at a time, fencing tokens increase, and no update is lost",
  hasSessions: true,
  swarm: {
    weight: 3,
    options: {
      ttl: [1, 2, 2, 5],
      patienceMs: [200, 3_000, 3_000],
      steps: [1, 4, 10],
      pauses: [0, 0.05, 0.3],
    },
  },
  create(run) {
    const { options, timeout, clientsMove = false } = run;
    const parsed = parseOptions("lock", Options, options);
    const { ttl } = parsed;
    const clockSlack = Math.round(parsed.clockSlackMs * MILLISECOND);
    const expirySlack = boundOf(run, parsed, "expirySlackMs", FAILOVER_ROUND_TRIPS);
    // Whoever gives up within a few round trips would blame the cluster for his own haste.
    const patient = parsed.patienceMs < FINAL_PATIENCE_MS && { patienceMs: FINAL_PATIENCE_MS };
    const acquire: Call<LockSignature> = { f: "acquire", value: { ttl, ...patient } };
    return untyped<LockSignature, KvApi>({
      name: "lock",
      waits: ["acquire", "increment"],
      functions: lockFunctions,
      generator: thinning(
        { f: "acquire", patient: acquire },
        eachThread(stateful<LockSignature, Turn>({ holding: false }, turns(parsed, clientsMove))),
      ),
      // Whatever became of its owners, somebody can have the lock again, and let go of it.
      readBack: inStages<LockSignature>(
        inOnePass((history) =>
          phases(
            releases(history),
            sleep(ttl * SECOND),
            concurrencyLimit(1, untilOk(timeLimit(BLOCKED, delay(SECOND, repeat(acquire))))),
          ),
        ),
        inOnePass((history) => phases(releases(history), finalReads(READ))),
      ),
      checkers: [
        requiring(
          mutualExclusionChecker({ clockSlack, expirySlack }),
          rival("mutual exclusion", "acquire", "release"),
        ),
      ],
      open: (api, _process, runtime) =>
        new LockClient(api, runtime, {
          ...parsed,
          clientsMove,
          patience: (ms = parsed.patienceMs) => patience(ms, timeout),
        }),
    });
  },
};

/** Each client that still takes itself for a holder releases the lock. The others have nothing to release. */
function releases(history: History<LockSignature>): OpGenerator<LockSignature> {
  const holders = new Set<Process>();
  for (const each of history.client)
    if (each.f === "release") holders.delete(each.process);
    else if (each.f === "acquire" && each.type === "ok" && each.output.fence > 0) holders.add(each.process);
  return oneEach((process) => (holders.has(process) ? RELEASE : undefined));
}

function turns(
  { ttl, steps, pauses, leased }: Options,
  clientsMove: boolean,
): Behaviour<LockSignature, Turn> {
  return {
    draw(turn, _thread, random, { time }) {
      if (!turn.holding) return { call: { f: "acquire", value: { ttl } }, memory: turn };
      if (time < turn.due) return { until: turn.due };
      if (turn.left === 0) return { call: RELEASE, memory: { holding: false } };
      const memory = { ...turn, left: turn.left - 1 };
      if (leased && random.chance(0.5)) return { call: { f: "keepalive", value: null }, memory };
      const think = random.chance(pauses) ? random.below(ttl * SECOND) : random.below(50 * MILLISECOND);
      return { call: { f: "increment", value: { think, ...(clientsMove && { abandons: true }) } }, memory };
    },
    learn(turn, event, { time, random }) {
      if (event.type === "invoke") return turn;
      if (event.type === "info") return { holding: false };
      const draw = random.fork("pause");
      // Mostly well inside the lease; now and then past its end.
      const pause = draw.chance(0.03) ? 2 * ttl * SECOND : 100 * MILLISECOND;
      const due = time + draw.below(pause);
      if (event.f === "acquire" && event.type === "ok")
        return { holding: true, left: draw.between(1, steps), due };
      return turn.holding ? { ...turn, due } : turn;
    },
  };
}

interface Held {
  /** Undefined for a lock without one. */
  readonly lease: string | undefined;
  readonly ownership: string;
  readonly fence: number;
}

class LockClient
  extends KvClient<Options & { readonly clientsMove: boolean; patience(ms?: number): Nanos }>
  implements Client<LockSignature>
{
  #held: Held | undefined;
  #closed = false;

  readonly invoke: Client<LockSignature>["invoke"] = {
    acquire: ({ ttl, patienceMs }) => {
      const limit = this.options.patience(patienceMs);
      return attemptWrite(() => (this.options.leased ? this.#acquire(ttl, limit) : this.#seize(ttl, limit)));
    },
    keepalive: async () => {
      const lease = this.#held?.lease;
      if (lease === undefined) return NOT_HOLDING;
      return sendRead(this.api, { kind: "lease-keep-alive", id: lease }, ({ ttl }) => ({ ttl }));
    },
    increment: ({ think, abandons }) => {
      const outcome = attemptWrite(() => this.#increment(think));
      return abandons ? abandoningIfUnknown(this.api, this.#held?.lease, outcome) : outcome;
    },
    release: async () => {
      const held = this.#held;
      this.#held = undefined;
      if (held === undefined) return NOT_HOLDING;
      const outcome = attemptWrite(async () => {
        await this.#release(held);
        return ok(null);
      });
      const { lease } = held;
      if (this.options.clientsMove && lease !== undefined && (await outcome).type !== "ok")
        await abandon(this.api, lease);
      return outcome;
    },
    read: () => attemptRead(async () => ok(await this.#count())),
  };

  override close(): void {
    this.#closed = true;
    super.close();
  }

  async #acquire(ttl: number, limit: Nanos): Promise<Outcome<LockSignature["acquire"]["out"]>> {
    const api = this.api;
    const lease = await grantKept(api, this.runtime, ttl);
    try {
      const given = await this.#waitForLock(lease.id, limit);
      if (typeof given === "string") return await giveUp(api, lease.id, given);
      const { key: ownership, revision } = given;
      const fence = await this.#fenceOf(ownership, revision);
      if (typeof fence === "string") {
        if (this.options.clientsMove) await abandon(api, lease.id);
        return { type: "info", error: `${UNCONFIRMED}: ${fence}` };
      }
      if (fence > 0) this.#held = { lease: lease.id, ownership, fence };
      return ok({ lease: lease.id, ownership, fence, ttl: lease.ttl, renewed: lease.renewed });
    } catch (error) {
      if (this.options.clientsMove) await abandon(api, lease.id);
      throw error;
    } finally {
      lease.stop();
    }
  }

  /**
   * The create revision that the ownership key had when the lock was given, 0 if the key was gone by then, or the reason
   * why that is unknown. A key that is gone now may have expired since the grant, so the revision of the grant decides.
   */
  async #fenceOf(key: string, granted: Revision): Promise<number | string> {
    try {
      const [present] = (await this.api.request({ kind: "range", key })).kvs;
      if (present !== undefined) return present.createRevision;
      if (granted <= 0) return "the key is gone, and the response names no revision";
      const [past] = (await this.api.request({ kind: "range", key, revision: granted })).kvs;
      return past?.createRevision ?? 0;
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      return `${error.code}: ${error.message}`;
    }
  }

  /** Puts the ownership key as soon as there is none: whoever does so has the lock, for as long as it likes. */
  async #seize(ttl: number, limit: Nanos): Promise<Outcome<LockSignature["acquire"]["out"]>> {
    const { monotonic } = this.runtime.clock;
    for (const deadline = monotonic() + limit; monotonic() < deadline; await wait(this.runtime, POLL)) {
      const put = { kind: "put", key: OWNER, value: "" } as const;
      const { succeeded, header } = await guarded(this.api, [put], [createdAt(OWNER, 0)]);
      if (!succeeded) continue;
      this.#held = { lease: undefined, ownership: OWNER, fence: header.revision };
      return ok({ lease: "0", ownership: OWNER, fence: header.revision, ttl, renewed: 0 });
    }
    return { type: "fail", error: GAVE_UP + BEHIND_ANOTHER };
  }

  async #release({ lease, ownership: key, fence }: Held): Promise<void> {
    if (lease === undefined) {
      await guarded(this.api, [{ kind: "delete-range", key }], [createdAt(key, fence)]);
    } else {
      await this.api.request({ kind: "unlock", key });
      await this.api.request({ kind: "lease-revoke", id: lease });
    }
  }

  /** The ownership key, and when the lock was given; or the error, once patience has run out. */
  #waitForLock(
    lease: string,
    limit: Nanos,
  ): Promise<{ readonly key: string; readonly revision: Revision } | string> {
    return new Promise((resolve, reject) => {
      let where = "";
      const look = this.runtime.timer(Math.round(LOOK_AFTER * limit), () => {
        this.api.request(HEAD_OF_LINE).then(
          ({ kvs: [head] }) => {
            if (head !== undefined) where = head.lease === lease ? AT_HEAD : BEHIND + head.lease;
          },
          () => undefined,
        );
      });
      const patience = this.runtime.timer(limit, () => resolve(GAVE_UP + where));
      const stop = (): void => {
        look.cancel();
        patience.cancel();
      };
      this.api.request({ kind: "lock", name: LOCK, lease }).then(
        ({ key, header }) => {
          stop();
          resolve({ key, revision: header.revision });
        },
        (error: unknown) => {
          stop();
          reject(error);
        },
      );
    });
  }

  async #increment(think: Nanos): Promise<Outcome<LockSignature["increment"]["out"]>> {
    const held = this.#held;
    if (held === undefined) return NOT_HOLDING;
    const before = await beforeWriting(this.#count());
    if (this.options.guard === "check") {
      const { kvs, header } = await beforeWriting(this.api.request({ kind: "range", key: held.ownership }));
      if (kvs[0]?.createRevision !== held.fence)
        return ok({ before, written: false, revision: header.revision });
    }
    await wait(this.runtime, think);
    if (this.#closed) return { type: "fail", error: "closed before writing" };
    const guards = this.options.guard === "fence" ? [createdAt(held.ownership, held.fence)] : [];
    const { succeeded, header } = await guarded(
      this.api,
      [{ kind: "put", key: COUNTER, value: String(before + 1) }],
      guards,
    );
    return ok({ before, written: succeeded, revision: header.revision });
  }

  async #count(): Promise<number> {
    const { kvs } = await this.api.request({ kind: "range", key: COUNTER });
    return Number(kvs[0]?.value ?? 0);
  }
}

const NOT_HOLDING = { type: "fail", error: "not holding the lock" } as const;
