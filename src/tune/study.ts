/** A study: which settings to hold against each other, in which networks, and what is wanted of them. */

import { z } from "zod";
import { combinations, type PlanInput, parse, suggestion, UsageError } from "../../core/plan.ts";
import { parsePlan } from "../../systems/plan.ts";
import { isDeterministic } from "../registry.ts";
import { requireFewCells } from "../settings/limits.ts";
import { type Complete, planOf } from "../settings/spellings.ts";
import { metrics } from "./metrics.ts";

/** A network to try settings in: what it adds to a plan. */
interface Network {
  readonly name: string;
  readonly summary: string;
  readonly network: NonNullable<PlanInput["network"]>;
  /** Faults that are the weather of this network, not blows to the cluster. */
  readonly weather: readonly string[];
}

/** By the time of a round trip, which is twice the latency one way. */
export const networks: readonly Network[] = [
  { name: "lan", summary: "0.5 ms round trip", network: { latencyMs: 0.25 }, weather: [] },
  { name: "10ms", summary: "members in one region", network: { latencyMs: 5 }, weather: [] },
  { name: "100ms", summary: "across a continent", network: { latencyMs: 50 }, weather: [] },
  { name: "300ms", summary: "around the world", network: { latencyMs: 150 }, weather: [] },
  {
    name: "lossy",
    summary: "10 ms round trip, and one packet of fifty gets lost",
    network: { latencyMs: 5, loss: 0.02 },
    weather: [],
  },
  {
    name: "flapping",
    summary: "10 ms round trip, and links that come and go",
    network: { latencyMs: 5 },
    weather: ["flapping"],
  },
];

const named = (kind: string, items: readonly { readonly name: string }[]) => {
  const names = items.map(({ name }) => name);
  return z.string().refine((name) => names.includes(name), {
    error: ({ input }) => `there is no ${kind} ${JSON.stringify(input)}; ${suggestion(String(input), names)}`,
  });
};
const metric = named("metric", metrics);
/** By path, such as raftkv.preVote, what is set. */
const settings = z.record(z.string(), z.json());

export const Study = z.strictObject({
  name: z.string().regex(/^[A-Za-z0-9][\w.-]*$/, "is no name; use letters, digits, dots and dashes"),
  question: z.string().min(1),
  /** Settings of the plan that all runs share. */
  base: settings.default({}),
  networks: z.array(named("network", networks)).min(1).default(["lan"]),
  /** What is held against each other: by its name, by path, what it sets. */
  settings: z.record(z.string(), settings).default({}),
  /** By path of a setting, the values it takes: every combination is held against the others, too. */
  vary: z.record(z.string(), z.array(z.json()).min(1)).default({}),
  metrics: z.array(metric).min(1),
  /** By metric, how much is too much; of what is better if more, how little is too little. */
  limits: z.record(metric, z.number()).default({}),
  /** The metric to choose by among the settings that keep the limits; without it the study only describes. */
  goal: metric.optional(),
  /** Runs of each setting in each network: the same seeds for all. */
  seeds: z.number().int().min(2).max(10_000).default(12),
  first: z.number().int().min(0).max(Number.MAX_SAFE_INTEGER).default(0),
});
export type Study = z.infer<typeof Study>;
export type StudyInput = z.input<typeof Study>;

/** One setting in one network. */
export interface Candidate {
  readonly network: string;
  readonly setting: string;
  readonly plan: PlanInput;
  readonly weather: readonly string[];
}

/** Throws UsageError that begins with `source`. */
export function parseStudy(value: unknown, source: string): Study {
  const study = parse(Study, value, source);
  const { limits, goal } = study;
  const used = [...Object.keys(limits), ...(goal === undefined ? [] : [goal])];
  const { base, vary, networks: where } = study;
  const listed = Object.values(study.settings).map((paths) => ({ shared: [base, paths], vary: { where } }));
  const varied = Object.keys(vary).length === 0 ? [] : [{ shared: base, vary: { ...vary, "": where } }];
  requireFewCells([...listed, ...varied], source);
  const grid = combinations(study.vary).filter(({ name }) => name !== "");
  const all = { ...study.settings, ...Object.fromEntries(grid.map((each) => [each.name, each.settings])) };
  if (Object.keys(all).length === 0)
    throw new UsageError(`${source}: settings: is empty; name some, or let "vary" combine them`);
  return { ...study, settings: all, metrics: [...new Set([...study.metrics, ...used])] };
}

/** Network by network. Throws UsageError that names the setting if its plan is none, or `require` says so. */
export function candidatesOf(
  study: Study,
  require: (plan: PlanInput) => void,
  complete: Complete = (plan) => plan,
): readonly Candidate[] {
  return study.networks.flatMap((name) => {
    const { network, weather } = networks.find((each) => each.name === name) as Network;
    return Object.entries(study.settings).map(([setting, paths]): Candidate => {
      const source = `${study.name}, ${setting}`;
      let plan = planOf([{ network }, study.base, paths], source, complete);
      if ("seed" in plan) throw new UsageError(`${source}: seed: a study sets it; use "first" and "seeds"`);
      parsePlan(plan, source);
      try {
        const { network: _, ...real } = plan;
        const isSimulated = isDeterministic(complete({ ...real, faults: [] }));
        if (!isSimulated && name !== "lan")
          throw new UsageError(
            `networks: ${name} is simulated; a real cluster has the network of this machine, lan`,
          );
        const whole = complete(isSimulated ? plan : real);
        plan = { ...whole, faults: [...new Set([...parsePlan(whole).faults, ...weather])] };
        require(plan);
      } catch (error) {
        throw error instanceof UsageError ? new UsageError(`${source}: ${error.message}`) : error;
      }
      return { network: name, setting, plan, weather };
    });
  });
}
