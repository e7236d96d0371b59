/** The field `services` of a plan: for each service, its replicas and its own options. */

import { merged } from "../../core/plan/layers.ts";
import { suggestion } from "../../core/plan/names.ts";
import { nodesOf } from "../../core/plan/services.ts";
import type { Plan, PlanInput } from "../../core/plan.ts";
import { parseOptions } from "../../core/system.ts";
import { UsageError } from "../../core/usage-error.ts";
import type { ServiceBase, SystemOfServices } from "./definition.ts";

/** Each node takes one address of a /24 network, or two without root. */
export const MOST_NODES = 64;

/** `input` with all settings of the system's services, and the number of nodes that follows. Throws UsageError. */
export function withServices<Input extends PlanInput>(input: Input, system: SystemOfServices): Input {
  const { services: declared, name } = system;
  const given = input.services ?? {};
  const names = Object.keys(declared ?? {});
  const unknown = Object.keys(given).find((each) => !names.includes(each));
  if (unknown !== undefined)
    throw new UsageError(
      `services: system ${name} has no service ${unknown}; ${declared === undefined ? "it is one service, so use --nodes" : suggestion(unknown, names)}`,
    );
  if (declared === undefined) return input;
  const services = Object.fromEntries(
    Object.entries(declared).map(([each, service]) => [each, settingsOf(each, service, given[each])]),
  );
  const nodes = nodesOf({ nodes: 0, services }).length;
  if (nodes > MOST_NODES)
    throw new UsageError(`services: ${nodes} replicas in all are too many; the limit is ${MOST_NODES}`);
  // A stored plan has both `nodes` and replicas, and changing its replicas must not need a second flag.
  const isWhole = names.every((each) => given[each]?.replicas !== undefined);
  if (input.nodes !== undefined && input.nodes !== nodes && !isWhole)
    throw new UsageError(
      `nodes: system ${name} is made of services; say which one to resize, as in --set ${names.find((each) => declared[each]?.replicas !== undefined) ?? names.at(-1)}.replicas=${input.nodes}`,
    );
  const [versioned, other] = names.filter((each) => declared[each]?.versions !== undefined);
  const service = input.upgrade?.service ?? (other === undefined ? versioned : undefined);
  return {
    ...input,
    services,
    nodes,
    ...(input.upgrade && service && { upgrade: { ...input.upgrade, service } }),
  };
}

type Settings = NonNullable<Plan["services"]>[string];

function settingsOf(
  name: string,
  service: ServiceBase,
  given: NonNullable<PlanInput["services"]>[string] = {},
): Settings {
  const { replicas = service.replicas ?? 1, ...options } = given;
  const parsed = parseOptions(
    name,
    service.options,
    merged<object>(service.settings ?? {}, options),
    "services",
  );
  // Through JSON, as a stored plan would be: an option that is undefined is left out.
  return { replicas, ...JSON.parse(JSON.stringify(parsed)) };
}
