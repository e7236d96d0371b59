/**
 * Variations of a script with one thing simplified. Shrinking tries them last, and they show which details a failure
 * depends on.
 */

import { fields } from "../../../core/history/fault-spans.ts";
import type { Json } from "../../../core/history/op.ts";
import { settingsOf } from "../../../core/plan/hints.ts";
import { withFewerNodes } from "../../../core/plan/regions.ts";
import { withReplicas } from "../../../core/plan/services.ts";
import type { Plan, ScriptedCall } from "../../../core/plan.ts";
import type { ShrinkHints } from "../../../core/workload.ts";
import type { PlanSpace } from "./plan-space.ts";

export interface Variation {
  readonly plan: Plan;
  /** In words: "network.loss at its default, 0, instead of 0.05"; of a call, see `Simpler`. */
  readonly change: string | undefined;
  /** The place in the script of the call that was changed, if it was one. */
  readonly call?: number;
}

/** The script's times depend on these settings, so a run that passes with other values says nothing about the failure. */
const TIMING: readonly string[] = ["network.latencyMs", "disk.syncMs"];
/** How many of a fault's hits of each kind are tried alone. */
const MOST_HITS = 8;

/**
 * Three nodes, one replica of each service, each setting of network and disk and each of `options` back at its default, then each call simpler in
 * each way. No plan is a variation of its variations.
 */
export function variations(
  plan: Plan,
  { simpler }: ShrinkHints,
  space: PlanSpace,
  options: readonly string[],
): readonly Variation[] {
  const { script = [] } = plan;
  const timing = [...TIMING, ...(space.hints.timing ?? []).map((name) => `${space.group}.${name}`)];
  const groups = [
    ["network", Object.keys(plan.network)],
    ["disk", Object.keys(plan.disk)],
    [space.group, options],
  ] as const;
  const settings = groups.flatMap(([group, names]) =>
    space.changed(plan, names, group).map((name) => ({
      plan: space.reset(plan, [name], group),
      change: timing.includes(`${group}.${name}`)
        ? undefined
        : `${group}.${name} at its default, ${shown(settingsOf(space.defaults, group)[name])}, instead of ${shown(settingsOf(plan, group)[name])}`,
    })),
  );
  const clocks = Object.entries(plan.simulatedClock ?? {}).map(([name, value], _, all) => ({
    plan: { ...plan, simulatedClock: Object.fromEntries(all.filter(([other]) => other !== name)) },
    change: `simulatedClock.${name} at its default, instead of ${shown(value)}`,
  }));
  const calls = script.flatMap((call, i) =>
    [...(simpler?.(call) ?? []), ...earlierHits(call)].map(({ change, value }) => ({
      plan: { ...plan, script: script.with(i, { ...call, value }) },
      change,
      call: i,
    })),
  );
  const few = withFewerNodes(plan, 3);
  const smaller = few === plan ? [] : [{ plan: few, change: `${few.nodes} nodes instead of ${plan.nodes}` }];
  const single = Object.entries(plan.services ?? {}).flatMap(([service, { replicas = 1 }]) =>
    replicas > 1
      ? { plan: withReplicas(plan, service, 1), change: `1 replica of ${service} instead of ${replicas}` }
      : [],
  );
  return [...smaller, ...single, ...settings, ...clocks, ...calls];
}

/**
 * Variations in which a fault that counts requests or replies has one hit, or an earlier one, so that fewer calls must
 * precede it.
 */
function earlierHits({
  thread,
  value,
}: ScriptedCall): { readonly change: undefined; readonly value: Json }[] {
  const given = fields(value);
  const hits = thread === undefined && Array.isArray(given.nth) ? given.nth.map(Number) : [];
  const earlier = Array.from({ length: Math.min(hits[0] ?? 1, MOST_HITS) - 1 }, (_, i) => i + 1);
  const single = hits.length > 1 ? hits.slice(0, MOST_HITS) : [];
  return [...earlier, ...single].map((nth) => ({ change: undefined, value: { ...given, nth: [nth] } }));
}

function shown(value: unknown): string {
  return typeof value === "string" ? value : (JSON.stringify(value) ?? "none");
}
