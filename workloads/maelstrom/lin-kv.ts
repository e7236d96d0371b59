/** Reads, writes and compare-and-sets of integer keys, each of which must be linearizable. */

import { z } from "zod";
import { map } from "../../core/generator/combinators.ts";
import { onEachReplica } from "../final-reads.ts";
import {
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
} from "../generic/register-load.ts";
import { readingBack } from "../read-back.ts";
import {
  acknowledged,
  field,
  KEY_DOES_NOT_EXIST,
  type MaelstromClient,
  PRECONDITION_FAILED,
  readOnly,
} from "./client.ts";
import { ATTEMPTS, type Load, maelstromWorkload } from "./workload.ts";

export const linKv = maelstromWorkload(
  {
    name: "lin-kv",
    summary: "reads, writes and compare-and-sets of single keys are linearizable",
    standIns: registerStandIns,
  },
  registerOptions,
  (options, run): Load<RegisterSignature> => {
    requireWeight(options);
    const [linearizable, durable] = registerCheckers();
    return {
      // A cas cannot create a key. Where no value is known, it expects one that is never written.
      functions: () =>
        registerFunctions(z.json(), z.string().regex(/^r(0|[1-9]\d*)$/, "expected r and a number")),
      generator: map(
        (call) => (call.f === "cas" ? { ...call, value: [call.value[0] ?? 0, call.value[1]] } : call),
        registerLoad(options, run),
      ),
      readBack: readingBack(durable, (keys) => onEachReplica(run.nodes.length, readsOf(keys), ATTEMPTS)),
      prober: { probes: registerProbes.map((probe) => ({ ...probe, spareKey: SPARE_KEY })) },
      checkers: [linearizable, durable],
      handlers,
    };
  },
);

/** The history's key "r7" is 7 for the node. */
const numberOf = (key = "r0"): number => Number(key.slice(1));

/** That a key is missing or different is an observation, which has to be linearizable too. */
function handlers(client: MaelstromClient): ReturnType<Load<RegisterSignature>["handlers"]> {
  return {
    async read(_, { key }) {
      const response = await readOnly(
        client.request({ type: "read", key: numberOf(key) }, (reply) => field(reply, "value")),
      );
      return response.code === KEY_DOES_NOT_EXIST ? { type: "ok", value: null } : response;
    },
    write: (value, { key }) => client.request({ type: "write", key: numberOf(key), value }, acknowledged),
    async cas([from, to], { key }) {
      const response = await client.request({ type: "cas", key: numberOf(key), from, to }, () => true);
      const differs = response.code === KEY_DOES_NOT_EXIST || response.code === PRECONDITION_FAILED;
      return differs ? { type: "ok", value: false } : response;
    },
  };
}
