/** Generates identifiers, no two of which may be equal. */

import { z } from "zod";
import { type UniqueIdsSignature, uniqueIds } from "../../checkers/collections/unique-ids.ts";
import { lift } from "../../core/generator/combinators.ts";
import type { WorkloadFactory, WorkloadOptions } from "../../core/workload.ts";
import { type Expected, isInteger, returned } from "../client-errors.ts";
import { type ClientWorkload, overClient } from "../client-workload.ts";
import type { UniqueIdsClient } from "../clients.ts";
import type { SystemConnection } from "../connection.ts";
import { finalReads } from "../final-reads.ts";
import { parseOptions } from "../options.ts";
import { inOnePass } from "../read-back.ts";

/** Larger numbers are rounded, so that different identifiers would look equal. */
const identifier: Expected<number | string> = {
  description: "a string, or an integer of at most 53 bits",
  matches: (value) => typeof value === "string" || isInteger(value),
};

const GENERATE = { f: "generate", value: null } as const;

export const genericUniqueIds: WorkloadFactory<SystemConnection<UniqueIdsClient>> = {
  name: "unique-ids",
  summary: "generates identifiers: no two are equal",
  client: "unique-ids",
  // An identifier that the history lacks is like one whose response was lost.
  probe: (connection) => connection.probe((client) => client.generate()),
  create: ({ options }) => overClient(uniqueIdsWorkload(options)),
};

export function uniqueIdsWorkload(
  options: WorkloadOptions["options"],
): ClientWorkload<UniqueIdsSignature, UniqueIdsClient> {
  parseOptions("unique-ids", z.strictObject({}), options);
  return {
    name: "unique-ids",
    functions: () => ({ generate: {} }),
    generator: lift(() => GENERATE),
    // A generator that has lost its state shows that in its next identifiers.
    readBack: inOnePass(() => finalReads(GENERATE)),
    probes: () => [{ f: "generate", isRead: false, isUnconditional: true }],
    checkers: [uniqueIds],
    setup: (client) => client.setup?.(),
    handlers: (connection) => ({
      generate: () =>
        connection.write(async (client) => returned("generate", await client.generate(), identifier)),
    }),
  };
}
