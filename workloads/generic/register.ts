/** Registers: read, write and compare-and-set of single keys, each of which must be linearizable. */

import { z } from "zod";
import type { Json } from "../../core/history/op.ts";
import { UsageError } from "../../core/usage-error.ts";
import type { WorkloadFactory } from "../../core/workload.ts";
import { boolean, integerOrNull, returned } from "../client-errors.ts";
import { completed, overClient } from "../client-workload.ts";
import type { RegisterClient } from "../clients.ts";
import type { SystemConnection } from "../connection.ts";
import { deferred } from "../deferred.ts";
import { FINAL_ATTEMPTS, onEachReplica } from "../final-reads.ts";
import { parseOptions } from "../options.ts";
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
} from "./register-load.ts";
import { withStaleReads } from "./register-stale.ts";

const Options = z.strictObject({
  ...registerOptions,
  consistency: z
    .enum(["linearizable", "sequential", "eventual"])
    .default("linearizable")
    .describe(
      "with `eventual`, reads may be stale until 30 s after the faults; with `sequential` too, but no client goes back in time",
    ),
});

export const genericRegister: WorkloadFactory<SystemConnection<RegisterClient>> = {
  name: "register",
  summary: "reads, writes and compare-and-sets of single keys are linearizable",
  client: "register",
  standIns: registerStandIns,
  probe: (connection) => connection.probe((client) => client.read(FIRST_KEY)),
  swarm: { options: { keys: [1, 3] } },
  create(run) {
    const { options, nodes } = run;
    const asked = parseOptions("register", Options, options);
    requireWeight(asked);
    let load = asked;
    const used = new Set<string>();
    const keyOf = (key = FIRST_KEY): string => {
      used.add(key);
      return key;
    };
    // The clients of a script do not pause, so a follower would refuse all attempts within a few milliseconds.
    const refusals = run.isScripted ? 2 : FINAL_ATTEMPTS;
    const readAll = (keys: readonly Json[]) =>
      onEachReplica<RegisterSignature>(nodes.length, readsOf(keys), FINAL_ATTEMPTS, refusals);
    return overClient<RegisterSignature, RegisterClient>({
      name: "register",
      hasStatelessClients: true,
      functions: registerFunctions,
      generator: deferred(() => registerLoad(load, run)),
      ...(asked.consistency === "linearizable"
        ? { final: deferred(() => readAll([...used])), checkers: registerCheckers() }
        : withStaleReads(asked.consistency, readAll)),
      probes() {
        // A store with one register may ignore keys.
        const hasOneKey = load.keys === 1 && (load.opsPerKey === Infinity || "opsPerKey" in options);
        const aside = hasOneKey ? { overwrites: true } : { spareKey: SPARE_KEY };
        return registerProbes.filter(({ f }) => load[f] > 0).map((probe) => ({ ...probe, ...aside }));
      },
      setup(client) {
        if (client.cas === undefined && options.cas !== undefined && asked.cas > 0)
          throw new UsageError("the option cas requires a method cas, which it does not have");
        load = fitted(asked, client);
        requireWeight(load);
        return client.setup?.();
      },
      handlers: (connection) => ({
        read: (_, { key }) =>
          connection.read(async (client) => returned("read", await client.read(keyOf(key)), integerOrNull)),
        write: (value, { key }) => connection.write((client) => completed(client.write(keyOf(key), value))),
        cas: ([from, to], { key }) =>
          connection.write(async (client) =>
            returned("cas", await client.cas?.(keyOf(key), from, to), boolean),
          ),
      }),
    });
  },
};

/** Asks of a client only what it can do. */
function fitted(options: z.infer<typeof Options>, client: RegisterClient): z.infer<typeof Options> {
  const singleKey = client.singleKey ?? client.read.length === 0;
  return {
    ...options,
    ...(client.cas === undefined && { cas: 0 }),
    ...(singleKey && { keys: 1, opsPerKey: Number.POSITIVE_INFINITY }),
  };
}
