/** A study: which configurations to compare, in which networks, and by what. */

import { z } from "zod";
import { int } from "../../../core/plan/bounds.ts";
import { suggestion } from "../../../core/plan/names.ts";
import { RegionOptions } from "../../../core/plan/regions.ts";
import { combinations, type PlanInput, parse } from "../../../core/plan.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { parsePlan } from "../../../systems/plan.ts";
import { LOOKS } from "../../decide/race.ts";
import { MARGIN } from "../../metrics/metric.ts";
import { findMetric, isThroughput, metricOf, metrics } from "../../metrics/table.ts";
import { isDeterministic } from "../../registry.ts";
import { requireFewCells } from "../../settings/limits.ts";
import { FolderName } from "../../settings/names.ts";
import { type Complete, planOf } from "../../settings/spellings.ts";
import { type Network, networksOf, steadied, uniformRegions } from "./networks.ts";
import { limitOf } from "./units.ts";

const metricNames = metrics.map(({ name }) => name);
const ofRequests = metrics.flatMap(({ name, ofRequests }) => (ofRequests ? name : []));
const metric = z.string().refine((name) => findMetric(name) !== undefined, {
  error: ({ input }) => {
    const ofKind = `only ${ofRequests.join(", ")} take the name of an operation, as in latency.read`;
    const remedy = String(input).includes(".") ? ofKind : suggestion(String(input), metricNames);
    return `there is no metric ${JSON.stringify(input)}; ${remedy}`;
  },
});
/** By path, such as raftkv.preVote, what is set. */
const settings = z.record(z.string(), z.json());

export const Study = z.strictObject({
  name: FolderName.describe(
    "the study's name, which also names its folder; it may have spaces and letters of any language",
  ),
  question: z.string().min(1).describe("what the study should answer; the output repeats it"),
  base: settings.default({}).describe("plan settings that all runs share"),
  networks: z
    .array(z.string())
    .min(1)
    .optional()
    .describe("round trips such as `40ms`, or built-in networks; `lan` if there are no `regions` either"),
  regions: z
    .record(z.string().min(1), RegionOptions)
    .optional()
    .describe("more networks: for each name, the `regions` of a plan"),
  settings: z
    .record(z.string(), settings)
    .default({})
    .describe("the configurations: for each name, plan settings"),
  vary: z
    .record(z.string(), z.array(z.json()).min(1))
    .default({})
    .describe(
      "for each setting, by a path such as `disk.syncMs` or `faultSchedule.0.duration`, the values that it takes; every combination is a configuration",
    ),
  metrics: z
    .array(metric)
    .min(1)
    .describe("what to measure; a name such as `latency.read` is for one kind of operation"),
  limits: z
    .record(metric, z.union([z.number(), z.string()]))
    .default({})
    .describe("the maximum of a metric, or its minimum if more is better, such as `50ms` or `20%`"),
  goal: metric
    .optional()
    .describe(
      "the metric that ranks the configurations within the limits; without it, the study says which configurations keep the limits",
    ),
  margin: z
    .number()
    .positive()
    .default(MARGIN.simulated)
    .describe(
      "configurations are equivalent if their goals are shown to differ by less than this, in percent",
    ),
  seeds: int(2, 10_000)
    .default(12)
    .describe("runs of each configuration in each network; leave it out to let the study decide, up to 640"),
  addsSeeds: z
    .boolean()
    .optional()
    .describe(
      "whether the study drops clear losers, and runs the others with more than `seeds` seeds until it has an answer; by default, if it has something to decide, and no `seeds`",
    ),
  first: int(0, Number.MAX_SAFE_INTEGER).default(0).describe("the first seed"),
});
export type Study = Omit<z.infer<typeof Study>, "networks" | "limits"> & {
  readonly networks: readonly string[];
  limits: Record<string, number>;
};
/** A study as an object, with the fields of a study file. */
export type StudyInput = z.input<typeof Study>;

/** One setting in one network. */
export interface Candidate {
  readonly network: string;
  readonly setting: string;
  readonly plan: PlanInput;
  readonly networkFaults: readonly string[];
  /** Set if the study asks about throughput and leaves the rate open, so that its load is raised in steps. */
  readonly ramp?: { readonly hasFixedClients: boolean };
}

/** Whether a line of flags makes the same run again. A study stores all other runs. */
export function isRepeatable(plan: PlanInput): boolean {
  return isDeterministic(plan) && plan.script === undefined;
}

/** Throws UsageError that begins with `source`. */
export function parseStudy(value: unknown, source: string): Study {
  const given = parse(Study, value, source);
  const limits = Object.fromEntries(
    Object.entries(given.limits).map(([name, limit]) => [name, limitOf(name, limit, source)]),
  );
  const isComparison =
    Object.keys(given.settings).length +
      Math.max(0, ...Object.values(given.vary).map(({ length }) => length)) >
    1;
  const decides = given.goal !== undefined || Object.keys(limits).length > 0 || isComparison;
  const { goal, addsSeeds = decides && (value as StudyInput).seeds === undefined } = given;
  if (addsSeeds && !decides)
    throw new UsageError(
      `${source}: addsSeeds: a study of one configuration has nothing to decide; give it limits, or another configuration`,
    );
  const seeds = addsSeeds ? ((value as StudyInput).seeds ?? LOOKS[0]) : given.seeds;
  const study = {
    ...given,
    limits,
    seeds,
    ...(addsSeeds && { addsSeeds }),
    networks: networkNames(given, source),
  };
  const used = [...Object.keys(limits), ...(goal === undefined ? [] : [goal])];
  const { base, vary, networks: where } = study;
  const listed = Object.values(study.settings).map((paths) => ({ shared: [base, paths], vary: { where } }));
  const varied = Object.keys(vary).length === 0 ? [] : [{ shared: base, vary: { ...vary, "": where } }];
  requireFewCells([...listed, ...varied], source, "configurations");
  const grid = combinations(study.vary).filter(({ name }) => name !== "");
  const all = { ...study.settings, ...Object.fromEntries(grid.map((each) => [each.name, each.settings])) };
  if (Object.keys(all).length === 0)
    throw new UsageError(`${source}: settings: is empty; name the configurations to compare, or give "vary"`);
  return { ...study, settings: all, metrics: [...new Set([...study.metrics, ...used])] };
}

function networkNames({ networks: listed, regions = {} }: z.infer<typeof Study>, source: string): string[] {
  const own = Object.keys(regions);
  const known = networksOf({ regions, networks: listed }).map(({ name }) => name);
  const taken = own.find((name) => known.indexOf(name) !== known.lastIndexOf(name));
  if (taken !== undefined)
    throw new UsageError(`${source}: regions.${taken}: a built-in network has this name; choose another`);
  for (const [i, name] of (listed ?? []).entries())
    if (!known.includes(name))
      throw new UsageError(
        `${source}: networks.${i}: there is no network ${JSON.stringify(name)}; ${/^\d/.test(name) ? "write a round trip such as 40ms" : suggestion(name, known)}`,
      );
  const names = [...new Set([...(listed ?? []), ...own])];
  return names.length > 0 ? names : ["lan"];
}

/** Real nodes get the round trip of a network through regions, which the study's author has never written. */
function inTermsOf(network: string, refusal: string): string {
  return refusal
    .replace(/^regions: (?=backend )/, `networks: ${network}: `)
    .replace("leave regions out", "use the network lan")
    .replace("for these regions", `for the network ${network}`);
}

/** Network by network. Throws UsageError that names the configuration if its plan is invalid, or `require` refuses it. */
export function candidatesOf(
  study: Study,
  require: (plan: PlanInput) => void,
  complete: Complete = (plan) => plan,
): readonly Candidate[] {
  return study.networks.flatMap((name) => {
    const {
      settings: shared,
      networkFaults,
      realRoundTripMs,
    } = networksOf(study).find((each) => each.name === name) as Network;
    return Object.entries(study.settings).map(([setting, paths]): Candidate => {
      const source = `${study.name}, ${setting}`;
      let plan = planOf([shared, study.base, paths], source, complete);
      if ("seed" in plan) throw new UsageError(`${source}: seed: a study sets it; use "first" and "seeds"`);
      parsePlan(plan, source);
      const [isRateOpen, hasFixedClients] = [
        (plan.rate ?? plan.script) === undefined,
        plan.concurrency !== undefined,
      ];
      // A network with faults of its own is the subject of its study, which the default faults would drown.
      const isLeftAlone =
        networkFaults.length > 0 &&
        !study.metrics.some((each) => metricOf(each).obstacle?.({ hasFaults: false }));
      if (isLeftAlone && (plan.faults ?? plan.faultSchedule ?? plan.script ?? plan.scriptSteps) === undefined)
        plan = { ...plan, faults: [] };
      let isImitated = false;
      try {
        const { network: _, ...real } = plan;
        const isSimulated = isDeterministic(complete({ ...real, faults: [] }));
        if (
          !isSimulated &&
          shared.network !== undefined &&
          (realRoundTripMs === undefined || (realRoundTripMs && real.regions))
        )
          throw new UsageError(
            `networks: ${name} is simulated; on a real cluster use ${real.regions ? "lan, since the plan's regions set the round trips" : "lan or a round trip such as 10ms"}, or simulate the study and add --confirm ${real.place ?? "processes"}`,
          );
        if (!isSimulated && realRoundTripMs) {
          real.regions = uniformRegions(parsePlan(complete(real)).nodes, realRoundTripMs);
          isImitated = true;
        }
        const whole = complete(isSimulated ? plan : real);
        plan = { ...whole, faults: [...new Set([...parsePlan(whole).faults, ...networkFaults])] };
        require(plan);
      } catch (error) {
        if (!(error instanceof UsageError)) throw error;
        throw new UsageError(`${source}: ${isImitated ? inTermsOf(name, error.message) : error.message}`);
      }
      // An attached cluster may serve others, whom an overload would hit too.
      const isRamped = isRateOpen && study.metrics.some(isThroughput) && plan.place !== "attached";
      return {
        network: name,
        setting,
        plan: steadied(plan, name, planOf([study.base, paths], source)),
        networkFaults,
        ...(isRamped && { ramp: { hasFixedClients } }),
      };
    });
  });
}

/** The plans as they are written, since completing a plan would pass it to its system's code. */
export function plansOf(study: Study): readonly PlanInput[] {
  return Object.values(study.settings).map((paths) => planOf([study.base, paths], study.name));
}
