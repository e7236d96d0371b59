/** The names that a user gave the nodes of a cluster: those of its Compose services, or its programs' aliases. */
import { servicesOf } from "../../cluster/services/services.ts";
import { unlessThrown } from "../../core/attempt.ts";
import type { Plan } from "../../core/plan.ts";
import type { RunResult } from "../../core/result.ts";
import type { SystemDefinition } from "../../systems/define.ts";
import { withPrograms } from "../backends/laid-out.ts";

/** Undefined unless each node has one of its own. */
export function nodeNamesOf(system: SystemDefinition, plan: Plan): RunResult["nodeNames"] {
  if (system.services !== undefined || plan.place === "attached") return undefined;
  const nodes = [...(unlessThrown(() => servicesOf(withPrograms(system), plan)[0]?.layout?.()) ?? [])];
  const names = nodes.flatMap(([node, { aliases }]) => {
    const isOwn = (alias: string): boolean =>
      !/^(n\d+|clients|tester)$/.test(alias) &&
      nodes.every(([other, its]) => other === node || !its.aliases.includes(alias));
    return aliases
      .filter(isOwn)
      .slice(0, 1)
      .map((alias) => [node, alias]);
  });
  return names.length > 0 && names.length === nodes.length ? Object.fromEntries(names) : undefined;
}
