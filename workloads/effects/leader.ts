/** One leader at a time. The system's leaders call the effects service by themselves; clients only read its record. */
import { z } from "zod";
import { isLedAfterHealing, termsIn, vacancyIn } from "../../checkers/effects/leaderless.ts";
import { LONGEST_VACANCY, oneLeaderWith } from "../../checkers/effects/one-leader.ts";
import { repeat } from "../../core/generator/combinators.ts";
import { delay } from "../../core/generator/timing.ts";
import type { History } from "../../core/history/history.ts";
import type { Nanos } from "../../core/history/op.ts";
import { LONGEST_BACKOFF } from "../../core/runner/patience.ts";
import { MILLISECOND, SECOND } from "../../core/runtime/runtime.ts";
import type { ServiceContext } from "../../core/system.ts";
import type { WorkloadFactory } from "../../core/workload.ts";
import { OWN_CLIENT } from "../clients.ts";
import { connection } from "../connection.ts";
import { Wait } from "../defined/parse.ts";
import { finalRead, settled } from "../final-reads.ts";
import { PLAIN_READ } from "../functions.ts";
import { boundOf, FAILOVER_ROUND_TRIPS, parseOptions } from "../options.ts";
import { effectsUrl } from "./record.ts";
import { selectedEffects, selectionOptions } from "./selection.ts";
import { termsOf } from "./terms.ts";

const Options = z.strictObject({
  withinMs: Wait.default(LONGEST_VACANCY / MILLISECOND).describe(
    "how long there may be no effect of a leader while there is no fault",
  ),
  ...selectionOptions,
});
const OBSERVE = { f: "observe", value: null };

export const leader: WorkloadFactory<ServiceContext> = {
  name: "leader",
  summary: "reads the effects of leaders: no two terms overlap, and a leader is elected",
  client: OWN_CLIENT,
  connect: (context) => context,
  create(run) {
    const options = parseOptions("leader", Options, run.options);
    const within = boundOf(run, options, "withinMs", FAILOVER_ROUND_TRIPS);
    return {
      name: "leader",
      functions: () => ({ observe: PLAIN_READ }),
      generator: delay(SECOND, repeat(OBSERVE)),
      final: finalRead(OBSERVE),
      readBack: (history, pass) =>
        awaitsLeader(history, within) ? settled(pauseMs(pass, within), finalRead(OBSERVE)) : undefined,
      settlesWithin: within,
      onlyObserves: true,
      checkers: [oneLeaderWith(within, run.services)],
      setup: async ({ services }) => void effectsUrl(services, options.effects || undefined),
      open(context) {
        const reader = connection({ kind: "leader", methods: [], factory: () => ({}), setUp: true }, context);
        const observe = () => reader.read(async () => termsOf(await selectedEffects(context, options)));
        return { invoke: { observe }, close: () => reader.close() };
      },
    };
  },
};

/** The record is read until it shows a leader or a violation, unless it cannot be read or has never shown a leader. */
function awaitsLeader(history: History, within: Nanos): boolean {
  const last = history.client.at(-1);
  const healed = history.nemesis.findLast(({ f }) => f === "heal-all")?.time ?? 0;
  return (
    last?.type === "ok" &&
    termsIn(last).some(({ after }) => after > 0) &&
    last.invokeTime - healed < 2 * within + LONGEST_BACKOFF &&
    isLedAfterHealing(history) === false &&
    vacancyIn(history, within) === undefined
  );
}

/** The pauses grow, since every read is a line of the history. */
function pauseMs(pass: number, within: Nanos): number {
  return Math.min(500 * (pass + 1) * (pass + 1), Math.max(500, within / MILLISECOND / 6));
}
