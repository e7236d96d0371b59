/** Grants, renews, revokes and abandons leases with keys attached, and looks which keys and leases are left. */

import { z } from "zod";
import { type LeaseSignature, leaseChecker } from "../../../checkers/coordination/lease.ts";
import { revisionsToRecall } from "../../../checkers/coordination/lease-recalls.ts";
import { revisionDurability } from "../../../checkers/durability/revisions.ts";
import { phases } from "../../../core/generator/combinators.ts";
import { fields } from "../../../core/history/fault-spans.ts";
import type { History, Operation } from "../../../core/history/history.ts";
import type { Call, Json } from "../../../core/history/op.ts";
import { int } from "../../../core/plan/bounds.ts";
import { MILLISECOND } from "../../../core/runtime/runtime.ts";
import { untyped, type WorkloadFactory } from "../../../core/workload.ts";
import { finalReads, inTurn } from "../../final-reads.ts";
import { boundOf, FAILOVER_ROUND_TRIPS, parseOptions } from "../../options.ts";
import { inOnePass } from "../../read-back.ts";
import { type Behaviour, stateful } from "../../stateful.ts";
import { ApiError, type KvApi } from "../client/api.ts";
import { attemptRead, ok } from "../client/outcome.ts";
import * as shared from "../options.ts";
import { keysUnder, revisionOf, sendRead, sendWrite } from "../requests.ts";
import { leaseFunctions } from "./functions.ts";
import { untilExpired } from "./granted-ttls.ts";

const Options = z
  .strictObject({
    minTtl: int(1, 3_600).default(1).describe("shortest TTL, in seconds"),
    maxTtl: int(1, 3_600).default(12).describe("longest TTL, in seconds"),
    pool: int(1, 1_000).default(12).describe("leases in use at a time"),
    clockSlackMs: shared.clockSlackMs,
    expirySlackMs: shared.expirySlackMs,
  })
  .refine(({ minTtl, maxTtl }) => minTtl <= maxTtl, { path: ["minTtl"], message: "is greater than maxTtl" });

const PREFIX = "lease/";
const ALL = keysUnder(PREFIX);

type Memory = {
  /** Number of the next key. */
  readonly next: number;
  /** Leases in use. */
  readonly leases: readonly string[];
  /** The one granted last. */
  readonly newest: string;
  /** The leases whose last renewal has failed, and is to be repeated. */
  readonly unrenewed: readonly string[];
};

export const lease: WorkloadFactory<KvApi> = {
  name: "lease",
  summary: "leases last for their TTL, expire soon after, and delete their keys",
  portable: withChosenIds,
  hasSessions: true,
  swarm: { weight: 5, options: { maxTtl: [2, 5, 12], pool: [2, 12] } },
  create(run) {
    const parsed = parseOptions("lease", Options, run.options);
    const { minTtl, maxTtl, pool, clockSlackMs } = parsed;
    const clockSlack = Math.round(clockSlackMs * MILLISECOND);
    const expirySlack = boundOf(run, parsed, "expirySlackMs", FAILOVER_ROUND_TRIPS);
    const ttls = new Set<number>();
    return untyped<LeaseSignature, KvApi>({
      name: "lease",
      functions: () => leaseFunctions(PREFIX),
      generator: stateful<LeaseSignature, Memory>(
        { next: 0, leases: [], newest: "", unrenewed: [] },
        traffic(minTtl, maxTtl, pool, run.clientsMove === true),
      ),
      final: phases<LeaseSignature>(
        // Once the leases have expired, a loss no longer shows.
        inTurn([{ f: "read", value: { settled: false } }]),
        untilExpired(ttls, maxTtl, expirySlack + clockSlack),
        finalReads({ f: "read", value: { settled: true } }),
      ),
      readBack: inOnePass((history) => inTurn(lastLooks(history))),
      checkers: [
        leaseChecker({ clockSlack, expirySlack, firstRevision: 1 }),
        revisionDurability("put", "read"),
      ],
      open: (api) => ({
        invoke: {
          grant: ({ ttl, lease: id = "0" }) =>
            sendWrite(api, { kind: "lease-grant", id, ttl }, (granted) => {
              ttls.add(granted.ttl);
              return { lease: granted.id, ttl: granted.ttl };
            }),
          // Renewing is no read: an answer that got lost may have prolonged the lease.
          keepalive: ({ lease: id }) =>
            sendWrite(api, { kind: "lease-keep-alive", id }, ({ ttl }) => ({ ttl })),
          inspect: ({ lease: id }) =>
            sendRead(api, { kind: "lease-time-to-live", id, keys: true }, ({ ttl, keys }) => ({ ttl, keys })),
          revoke: ({ lease: id }) => sendWrite(api, { kind: "lease-revoke", id }, revisionOf),
          put: ({ lease: id, key }) =>
            sendWrite(api, { kind: "put", key, value: id, lease: id }, ({ header }) => ({
              revision: header.revision,
              term: header.raftTerm,
            })),
          read: () =>
            sendRead(api, { kind: "range", ...ALL }, ({ kvs, header }) => ({
              revision: header.revision,
              term: header.raftTerm,
              leases: Object.fromEntries(kvs.map((kv) => [kv.key, kv.lease])),
            })),
          recall: ({ revision }) =>
            attemptRead(async () => {
              const past = await api.request({ kind: "range", ...ALL, revision }).catch(unlessOutOfRange);
              return ok({ keys: past?.kvs.map(({ key }) => key) ?? null });
            }),
        },
        close: () => api.close(),
      }),
    });
  },
};

/** The most leases without keys, and the most past revisions, that are read in the end. */
const LAST_LOOKS = 30;

/** The final reads show neither a lease without keys, nor whether the keys of a lease went together. */
function lastLooks(history: History<LeaseSignature>): Call<LeaseSignature>[] {
  const shown = new Set<string>();
  for (const each of history.client)
    if (each.type === "ok" && (each.f === "put" || each.f === "revoke")) shown.add(each.input.lease);
  const granted = history.byFunction("grant").flatMap(({ output }) => output ?? []);
  const bare = granted.filter(({ lease }) => !shown.has(lease));
  return [
    ...bare.slice(0, LAST_LOOKS).map(({ lease }) => ({ f: "inspect" as const, value: { lease } })),
    ...revisionsToRecall(history, LAST_LOOKS).map((revision) => ({
      f: "recall" as const,
      value: { revision },
    })),
  ];
}

/** A store may have compacted a past revision, or keep none. */
function unlessOutOfRange(error: unknown): undefined {
  if (!(error instanceof ApiError && ["OUT_OF_RANGE", "UNIMPLEMENTED"].includes(error.code))) throw error;
}

function traffic(
  minTtl: number,
  maxTtl: number,
  pool: number,
  clientsMove: boolean,
): Behaviour<LeaseSignature, Memory> {
  return {
    draw(memory, _thread, random) {
      const { leases, next } = memory;
      const [due, ...unrenewed] = memory.unrenewed;
      if (due !== undefined)
        return { call: { f: "keepalive", value: { lease: due } }, memory: { ...memory, unrenewed } };
      const draw = random.below(100);
      if (leases.length === 0 || draw < 8)
        return { call: { f: "grant", value: { ttl: random.between(minTtl, maxTtl) } }, memory };
      const id = random.pick(leases);
      if (draw < 38)
        return {
          call: { f: "put", value: { lease: id, key: PREFIX + next } },
          memory: { ...memory, next: next + 1 },
        };
      if (draw < 68) return { call: { f: "keepalive", value: { lease: id } }, memory };
      if (draw < 75) return { call: { f: "inspect", value: { lease: id } }, memory };
      // Clients so slow that most leases end by themselves shall revoke living ones, too.
      if (draw < 80)
        return { call: { f: "revoke", value: { lease: random.chance(0.3) ? id : memory.newest } }, memory };
      return { call: { f: "read", value: { settled: false } }, memory };
    },
    // A new lease pushes out any other: some stay in use for long. So do dead ones, which must stay dead.
    learn(memory, event, { random }) {
      if (clientsMove && event.f === "keepalive" && (event.type === "fail" || event.type === "info"))
        return { ...memory, unrenewed: [...new Set([...memory.unrenewed, event.value.lease])] };
      if (event.f !== "grant" || event.type !== "ok") return memory;
      const { leases } = memory;
      const { lease: newest } = event.value;
      if (leases.length < pool) return { ...memory, newest, leases: [...leases, newest] };
      return { ...memory, newest, leases: leases.with(random.fork("pushed out").below(pool), newest) };
    },
  };
}

/** Long enough to be taken for no other number in an explanation. */
const FIRST_CHOSEN = 7_000_001;

/** Grants ask for an id, and others name that: what a member draws is another with each seed, and after each grant less. */
function withChosenIds({ client }: History): (operation: Operation) => Json {
  if (client.some(({ f, input }) => f === "grant" && "lease" in fields(input))) return ({ input }) => input;
  const idOf = ({ f, input, output }: Operation) => fields((f === "grant" ? output : input) ?? null).lease;
  const granted = client.filter(({ f, type }) => f === "grant" && type === "ok");
  const chosen = new Map(granted.map((grant, i) => [idOf(grant), String(FIRST_CHOSEN + i)]));
  return (operation) => {
    const id = chosen.get(idOf(operation));
    return id === undefined ? operation.input : { ...fields(operation.input), lease: id };
  };
}
