/** One leader at a time. The system's leaders call the effects service by themselves; clients only read its record. */
import { z } from "zod";
import { oneLeader, type Term } from "../../checkers/effects/one-leader.ts";
import { repeat } from "../../core/generator/combinators.ts";
import { delay } from "../../core/generator/timing.ts";
import { fields } from "../../core/history/fault-spans.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import type { ServiceContext } from "../../core/system.ts";
import type { WorkloadFactory } from "../../core/workload.ts";
import { isInteger } from "../client-errors.ts";
import { OWN_CLIENT } from "../clients.ts";
import { connection } from "../connection.ts";
import { finalRead } from "../final-reads.ts";
import { PLAIN_READ } from "../functions.ts";
import { parseOptions } from "../options.ts";
import { type Effect, effectsUrl } from "./record.ts";
import { selectedEffects, selectionOptions } from "./selection.ts";

const Options = z.strictObject(selectionOptions);
const OBSERVE = { f: "observe", value: null };

export const leader: WorkloadFactory<ServiceContext> = {
  name: "leader",
  summary: "reads the effects of leaders: no two terms overlap",
  client: OWN_CLIENT,
  connect: (context) => context,
  create(run) {
    const options = parseOptions("leader", Options, run.options);
    return {
      name: "leader",
      functions: () => ({ observe: PLAIN_READ }),
      generator: delay(SECOND, repeat(OBSERVE)),
      final: finalRead(OBSERVE),
      checkers: [oneLeader],
      setup: async ({ services }) => void effectsUrl(services, options.effects || undefined),
      open(context) {
        const reader = connection({ kind: "leader", methods: [], factory: () => ({}), setUp: true }, context);
        const observe = () => reader.read(async () => termsOf(await selectedEffects(context, options)));
        return { invoke: { observe }, close: () => reader.close() };
      },
    };
  },
};

function termsOf(effects: readonly Effect[]): Term[] {
  const terms = new Map<string, Term>();
  for (const { id, body } of effects) {
    const { term = null, after } = fields(body);
    if (term === null) continue;
    const known = terms.get(JSON.stringify(term)) ?? { term, first: id, after: 0 };
    // Only an effect that came earlier can have been seen.
    const seen = isInteger(after) && after < id ? after : 0;
    terms.set(JSON.stringify(term), { ...known, after: Math.max(known.after, seen) });
  }
  return [...terms.values()];
}
