/** Plans as users write them: the common fields, the options of the built-in systems, and those of the system named. */

import { z } from "zod";
import { withImplied } from "../core/cluster/abilities.ts";
import type { Fault } from "../core/fault.ts";
import { PlanFields, type PlanInput, type Plan as PlanValue } from "../core/plan.ts";
import { parsePlanWith } from "../core/script/play.ts";
import { faults } from "../nemesis/index.ts";
import { EtcdOptions } from "./etcd/options.ts";
import { RaftKvOptions } from "./raftkv/options.ts";
import { swarm } from "./raftkv/search.ts";
import { simulated } from "./raftkv/simulated/place.ts";
import { drawSwarm } from "./swarm.ts";

export const Plan = PlanFields.extend({
  system: PlanFields.shape.system.default("raftkv"),
  nodes: z.number().int().min(1).max(9).default(5),
  raftkv: RaftKvOptions.prefault({}),
  etcd: EtcdOptions.prefault({}),
});
export type Plan = PlanValue;

/** Plans of raftkv and etcd have the options of both, since one plan may be run on either. Other plans get neither. */
const BUILTIN_OPTIONS: readonly string[] = ["raftkv", "etcd"];

const anyOptions = z.record(z.string(), z.json()).optional();

/**
 * Validates a plan and fills in its defaults. It throws a {@link UsageError} that names every wrong field. The options
 * of a user's system are only checked when the plan is run, so a stored plan opens without that system's code.
 *
 * @example
 * const plan = parsePlan(JSON.parse('{ "workload": "set", "nodes": 3 }'));
 */
export function parsePlan(given: unknown, source = "plan"): Plan {
  const { system, services } = Object(given) as { readonly [field: string]: unknown };
  const name = typeof system === "string" ? system : "raftkv";
  // Maelstrom's nodes need no addresses, and its tests have dozens of them. Services have a limit of their own.
  const schema = schemaFor(name, name === "maelstrom" || services !== undefined);
  const plan = parsePlanWith(schema, given, source) as Plan;
  if (name in Plan.shape) return plan;
  const isUnasked = (field: string): boolean =>
    BUILTIN_OPTIONS.includes(field) && Object(given)[field] === undefined;
  return Object.fromEntries(Object.entries(plan).filter(([field]) => !isUnasked(field))) as Plan;
}

/** zod compiles each new schema, which costs far more than parsing a plan. */
const schemas = new Map<string, z.ZodType>();

function schemaFor(system: string, hasManyNodes: boolean): z.ZodType {
  if (system in Plan.shape && !hasManyNodes) return Plan;
  const key = `${hasManyNodes} ${system}`;
  const { nodes } = (hasManyNodes ? PlanFields : Plan).shape;
  const schema =
    schemas.get(key) ?? Plan.extend({ nodes, ...(!(system in Plan.shape) && { [system]: anyOptions }) });
  schemas.set(key, schema);
  return schema;
}

/**
 * Completes a plan for `raftkv`. The given fields are kept. The others are drawn from the seed if `swarm` is on, and
 * otherwise get their defaults.
 *
 * @example
 * const plan = resolvePlan({ swarm: true, seed: 7 });
 */
export function resolvePlan(input: PlanInput): Plan {
  const framed = parsePlan(input);
  return framed.swarm ? parsePlan(drawSwarm(input, { name: "raftkv", swarm }, { injectable })) : framed;
}

function injectable(plan: Plan): readonly Fault[] {
  const able = withImplied(simulated.abilities(plan));
  return faults.filter(({ needs }) => needs.every((ability) => able.has(ability)));
}
