/** What a command is about to do to attached clusters, for the user to confirm. */
import { CLEANUP, filled, lineOf, scopeOf } from "../../cluster/attached/commands.ts";
import { describeSet, type StatefulSet } from "../../cluster/attached/kubernetes/stateful-set.ts";
import { layoutOf } from "../../cluster/attached/layout.ts";
import { Redactor } from "../../cluster/attached/secrets.ts";
import { shown } from "../../cluster/attached/targets.ts";
import type { PlanInput } from "../../core/plan.ts";
import { UsageError } from "../../core/usage-error.ts";
import { ownRequestsOf } from "../../systems/requests.ts";
import { COMMANDS, LINK_FAULTS, REQUEST_FAULTS } from "../attached/allowed.ts";
import { ATTACHED } from "../attached/backend.ts";
import { attachedIn } from "../project/attached.ts";
import type { Registry } from "../registry.ts";
import { type Resolved, testOf } from "../run/assemble.ts";
import { placeIn, resolveAll } from "../run/resolve.ts";

/** Lines without secrets; none if no plan injects a fault into an attached cluster. */
export function intentions(inputs: readonly PlanInput[], registry: Registry): string[] {
  const all = inputs
    .filter((input) => placeIn(input, registry) === ATTACHED)
    .flatMap((input) => runnable(input, registry))
    .filter(({ plan }) => plan.faults.length > 0);
  return [...new Set(all.map(({ system }) => system))].flatMap((system) =>
    linesOf(all.filter((each) => each.system === system)),
  );
}

/** The user is not asked to confirm a plan that will be refused. */
function runnable(input: PlanInput, registry: Registry): Resolved[] {
  try {
    const resolved = resolveAll(input, registry);
    testOf(resolved);
    return [resolved];
  } catch (error) {
    if (error instanceof UsageError) return [];
    throw error;
  }
}

function linesOfPods({ agent, risks }: StatefulSet, faults: readonly string[]): string[] {
  const deletes = faults.some((name) =>
    COMMANDS.get(name)?.some((each) => each === "kill" || each === "stop"),
  );
  return [
    ...(agent === undefined
      ? []
      : [
          `It runs the agent ${agent.image} in namespace ${agent.namespace}, with the powers of root on the pods' machines.`,
        ]),
    ...(deletes
      ? [
          "It deletes pods, which bypasses any PodDisruptionBudget, and the StatefulSet replaces them.",
          ...risks,
        ]
      : []),
  ];
}

function linesOf(all: readonly Resolved[]): string[] {
  const { plan: first, system, registry } = all[0] as Resolved;
  const plans = all.map(({ plan }) => plan);
  const faults = [...new Set(plans.flatMap((plan) => plan.faults))];
  const attached = attachedIn(registry).clusterOf(system, faults);
  const { targets, variables } = layoutOf(first, system, attached);
  const set = attached.kubernetes;
  const redactor = new Redactor(attached.secrets);
  const namespace = `${attached.prefix}…`;
  const commands = Object.entries(attached.commands).flatMap(([name, command]) => {
    if (command === undefined) return [];
    const nodes = name === CLEANUP || scopeOf(command) === "cluster" ? [undefined] : [...variables.values()];
    return nodes.map((node) => {
      const label = node === undefined ? name : `${name} ${node.node}`;
      return `  ${`${label}:`.padEnd(14)} ${redactor.text(lineOf(filled(command, namespace, node)))}`;
    });
  });
  const links = faults.filter((name) => LINK_FAULTS.includes(name));
  const aims = [...new Set(plans.map(({ target }) => target))];
  return [
    `Faultline will inject ${faults.join(", ")} into ${system.name}${aims.includes(undefined) ? "" : ` (target ${aims.join(", ")})`} at:`,
    ...(set === undefined ? [] : [`  ${describeSet(set)}`]),
    ...[...targets].map(([node, target], i) => `  ${node}  ${set ? `pod ${set.pods[i]}` : shown(target)}`),
    ...(set === undefined ? [] : linesOfPods(set, faults)),
    ...(commands.length > 0
      ? ["It may run these commands, also for several nodes at once:", ...commands]
      : []),
    ...(faults.some((name) => [...REQUEST_FAULTS, ...ownRequestsOf(system)].includes(name))
      ? ["It sends the requests of the system's admin, and numbers the members in the order above."]
      : []),
    ...(faults.includes("membership")
      ? ["It removes members and adds them again. A removed node has to keep running, with its data."]
      : []),
    ...(links.length > 0 ? [`Only its own connections are affected by ${links.join(", ")}.`] : []),
    ...(system.tenancy
      ? [`It writes ${system.tenancy.holds} whose names begin with ${namespace}, and removes them.`]
      : []),
  ];
}
