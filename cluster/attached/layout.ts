/** Maps the endpoints to the nodes of a plan. */
import type { NodeId } from "../../core/history/op.ts";
import { suggestion } from "../../core/plan/names.ts";
import { withReplicas } from "../../core/plan/services.ts";
import type { Plan, PlanInput } from "../../core/plan.ts";
import { completePlan } from "../../core/system.ts";
import { UsageError } from "../../core/usage-error.ts";
import { entryOf, type Service, servicesOf } from "../services/services.ts";
import { withServices } from "../services/settings.ts";
import { type Attached, variablesOf } from "./attachment.ts";
import type { NodeVariables } from "./commands.ts";
import type { AttachedSystem } from "./definition.ts";
import type { Target } from "./targets.ts";

export interface Layout {
  /** The services that have endpoints. The others are left alone. */
  readonly services: readonly Service<AttachedSystem>[];
  readonly targets: ReadonlyMap<NodeId, Target>;
  readonly variables: ReadonlyMap<NodeId, NodeVariables>;
}

/** `input` with as many nodes as there are endpoints. Throws UsageError if it names another number. */
export function sized(
  input: PlanInput,
  system: AttachedSystem,
  { targets, kubernetes }: Attached,
): PlanInput {
  if (system.services === undefined) {
    if (kubernetes !== undefined && (input.nodes ?? targets.length) !== targets.length)
      throw new UsageError(
        `nodes: the plan says ${input.nodes}, but StatefulSet ${kubernetes.name} has replicas: ${targets.length}; leave it out, or scale the StatefulSet`,
      );
    requireCount("nodes", input.nodes, targets);
    return { ...input, nodes: targets.length };
  }
  const services = servicesOf(system, completePlan(withServices({}, system), system));
  return [...byService(services, targets)].reduce((plan, [{ name }, own]) => {
    requireCount(`${name}.replicas`, input.services?.[name]?.replicas, own);
    return { ...withReplicas(plan, name, own.length), nodes: input.nodes };
  }, input);
}

/** Throws UsageError. */
export function layoutOf(plan: Plan, system: AttachedSystem, attached: Attached): Layout {
  const all = servicesOf(system, plan);
  const groups = byService(all, attached.targets);
  const entry = entryOf(all).name;
  if (![...groups.keys()].some(({ isEntry }) => isEntry))
    throw new UsageError(`the clients connect to service ${entry}, which has no endpoint; add ${entry}=URL`);
  const nodes = [...groups].flatMap(([service, own]) => {
    requireCount("nodes", service.nodes.length, own);
    return own.map((target, index) => ({ node: service.nodes[index] as NodeId, target, index }));
  });
  return {
    // No proxy stands between two services, so no fault may aim there.
    services: [...groups.keys()].map((service) => ({ ...service, dependsOn: [] })),
    targets: new Map(nodes.map(({ node, target }) => [node, target])),
    variables: new Map(nodes.map(({ node, target, index }) => [node, variablesOf(node, target, index)])),
  };
}

/** In a system of services, an endpoint's name is its service. One without a name is of the clients' service. */
function byService<Each extends Service>(
  services: readonly Each[],
  targets: readonly Target[],
): ReadonlyMap<Each, readonly Target[]> {
  const [first] = services as [Each];
  if (first.plan.services === undefined) return new Map([[first, targets]]);
  const names = services.map(({ name }) => name);
  const stray = targets.find(({ name }) => name !== undefined && !names.includes(name))?.name;
  if (stray !== undefined)
    throw new UsageError(`endpoint ${stray} names no service; ${suggestion(stray, names)}`);
  const own = (service: Each): Target[] =>
    targets.filter(({ name }) => (name === undefined ? service.isEntry : name === service.name));
  return new Map(services.flatMap((service) => (own(service).length > 0 ? [[service, own(service)]] : [])));
}

function requireCount(field: string, asked: number | undefined, { length }: readonly Target[]): void {
  if (asked !== undefined && asked !== length)
    throw new UsageError(
      `${field}: the plan says ${asked}, but the number of endpoints is ${length}; leave it out`,
    );
}
