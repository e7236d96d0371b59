/** A script with one thing plainer: what shrinking tries last, and what tells which details a failure depends on. */

import { parsePlan } from "../../systems/plan.ts";
import type { Plan } from "../plan.ts";
import type { ShrinkHints } from "../workload.ts";

export interface Variation {
  readonly plan: Plan;
  /** In words: "raftkv.preVote at its default, true, instead of false"; of a call, see `Simpler`. */
  readonly change: string | undefined;
  /** The place in the script of the call that was changed, if it was one. */
  readonly call?: number;
}

const defaults = parsePlan({});
/** The times of a script were made for these: that it passes with others says nothing of its failure. */
const TIMING: ReadonlySet<string> = new Set([
  "tickMs",
  "electionTicks",
  "heartbeatTicks",
  "latencyMs",
  "syncMs",
]);

/** Three nodes, each setting back at its default, then each call simpler in each way. No plan is a variation of its variations. */
export function variations(plan: Plan, { simpler }: ShrinkHints): readonly Variation[] {
  const { script = [] } = plan;
  const settings = (["network", "disk", "raftkv"] as const).flatMap((part) => {
    const own = new Map(Object.entries(plan[part]));
    return Object.entries(defaults[part])
      .filter(([name, usual]) => own.get(name) !== usual)
      .map(([name, usual]) => ({
        plan: { ...plan, [part]: { ...plan[part], [name]: usual } },
        change: TIMING.has(name)
          ? undefined
          : `${part}.${name} at its default, ${usual}, instead of ${own.get(name)}`,
      }));
  });
  const calls = script.flatMap((call, i) =>
    (simpler?.(call) ?? []).map(({ change, value }) => ({
      plan: { ...plan, script: script.with(i, { ...call, value }) },
      change,
      call: i,
    })),
  );
  const smaller =
    plan.nodes > 3 ? [{ plan: { ...plan, nodes: 3 }, change: `3 nodes instead of ${plan.nodes}` }] : [];
  return [...smaller, ...settings, ...calls];
}
