/** Registers: read, write, compare-and-set and delete of single keys, each of which must be linearizable. */

import { z } from "zod";
import type { InvokeContext } from "../../core/client.ts";
import type { Json } from "../../core/history/op.ts";
import { UsageError } from "../../core/usage-error.ts";
import type { WorkloadFactory } from "../../core/workload.ts";
import { boolean, integerOrNull, returned } from "../client-errors.ts";
import { type ClientWorkload, completed, lacking, overClient } from "../client-workload.ts";
import type { RegisterClient } from "../clients.ts";
import type { SystemConnection } from "../connection.ts";
import { deferred } from "../deferred.ts";
import { FINAL_ATTEMPTS, onEachReplica } from "../final-reads.ts";
import { word } from "../functions.ts";
import { parseOptions } from "../options.ts";
import { repeatOptions, withRequestIds } from "../repeats/workload.ts";
import { patienceOf, settleOption } from "./consistency.ts";
import {
  FIRST_KEY,
  type RegisterSignature,
  readsOf,
  registerCheckers,
  registerFunctions,
  registerLoad,
  registerOptions,
  registerProbes,
  registerStandIns,
  requireWeight,
  SPARE_KEY,
  weight,
} from "./register-load.ts";
import { withStaleReads } from "./register-stale.ts";

const Options = z.strictObject({
  ...registerOptions,
  delete: weight.default(1).describe("weight of deletes, if the client can delete"),
  consistency: z
    .enum(["linearizable", "sequential", "eventual"])
    .default("linearizable")
    .describe(
      "with `eventual`, reads may be stale, but the replicas must converge; with `sequential` too, but no client goes back in time",
    ),
  settleMs: settleOption,
  ...repeatOptions,
});

export const genericRegister: WorkloadFactory<SystemConnection<RegisterClient>> = {
  name: "register",
  summary: "reads, writes and compare-and-sets of single keys are linearizable",
  client: "register",
  standIns: registerStandIns,
  probe: (connection) => connection.probe((client) => client.read(FIRST_KEY)),
  swarm: {
    options: { keys: [1, 3] },
    // A delete has the weight 1. The next write hides what a fault did to a key, unless writes are rare or the key is retired.
    mixes: [
      { read: 2, write: 1, cas: 0 },
      { read: 6, write: 1, cas: 0, keys: 4 },
      { read: 2, write: 1, cas: 0, keys: 8 },
      { read: 1, write: 1, cas: 0, keys: 3, opsPerKey: 10 },
      { keys: 2, opsPerKey: 15 },
    ],
  },
  create(run) {
    const { options, nodes } = run;
    const asked = parseOptions("register", Options, options);
    requireWeight(asked);
    let load = asked;
    let able = { cas: true, delete: true, hasKeys: true };
    const used = new Set<string>();
    const keyOf = (key = FIRST_KEY): string => {
      used.add(key);
      return key;
    };
    // The clients of a script by roles do not pause, so a follower would refuse all attempts within milliseconds.
    const refusals = run.isScriptedByRoles ? 2 : FINAL_ATTEMPTS;
    const readAll = (keys: readonly Json[]) =>
      onEachReplica<RegisterSignature>(nodes.length, readsOf(keys), FINAL_ATTEMPTS, refusals);
    const workload: ClientWorkload<RegisterSignature, RegisterClient> = {
      name: "register",
      hasStatelessClients: true,
      functions: () => ({ ...registerFunctions(), delete: { key: FIRST_KEY, keys: word } }),
      generator: deferred(() => registerLoad(load, run)),
      ...(asked.consistency === "linearizable"
        ? { final: deferred(() => readAll([...used])), checkers: registerCheckers() }
        : withStaleReads(asked.consistency, patienceOf(run, asked.settleMs), readAll)),
      probes() {
        // A store with one register may ignore keys.
        const hasOneKey = load.keys === 1 && (load.opsPerKey === Infinity || "opsPerKey" in options);
        const aside = hasOneKey ? { overwrites: true } : { spareKey: SPARE_KEY };
        return registerProbes.filter(({ f }) => load[f] > 0).map((probe) => ({ ...probe, ...aside }));
      },
      setup(client) {
        for (const f of ["cas", "delete"] as const)
          if (client[f] === undefined && options[f] !== undefined && asked[f] > 0)
            throw new UsageError(`the option ${f} requires a method ${f}, which it does not have`);
        able = {
          cas: client.cas !== undefined,
          delete: client.delete !== undefined,
          hasKeys: hasKeys(client),
        };
        load = fitted(asked, client);
        requireWeight(load);
        return client.setup?.();
      },
      // A store with one register ignores keys, so all calls must name the same.
      bind: (call) =>
        call.f === "delete" && call.isStep && !able.hasKeys ? { ...call, key: FIRST_KEY } : call,
      handlers: (connection) => ({
        read: (_, { key }) =>
          connection.read(async (client) => returned("read", await client.read(keyOf(key)), integerOrNull)),
        write: (value, { key }) => connection.write((client) => completed(client.write(keyOf(key), value))),
        async cas([from, to], { key }) {
          if (!able.cas) throw lacking("cas");
          return connection.write(async (client) =>
            returned("cas", await client.cas?.(keyOf(key), from, to), boolean),
          );
        },
        async delete(_: null, { key }: InvokeContext) {
          if (!able.delete) throw lacking("delete");
          return connection.write((client) => completed(client.delete?.(keyOf(key))));
        },
      }),
    };
    const positions = { write: 2, delete: 1, cas: 3 };
    return overClient(withRequestIds(workload, run, { ...asked, positions, unrepeated: ["cas"] }));
  },
};

/** Asks of a client only what it can do. */
function fitted(options: z.infer<typeof Options>, client: RegisterClient): z.infer<typeof Options> {
  return {
    ...options,
    ...(client.cas === undefined && { cas: 0 }),
    ...(client.delete === undefined && { delete: 0 }),
    ...(!hasKeys(client) && { keys: 1, opsPerKey: Number.POSITIVE_INFINITY }),
  };
}

export function hasKeys(client: RegisterClient): boolean {
  return !(client.singleKey ?? client.read.length === 0);
}
