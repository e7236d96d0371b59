/** Validates the steps of a script or a schedule before anything boots. */
import { takesShape } from "../../../core/fault.ts";
import { lookUp, suggestion } from "../../../core/plan/names.ts";
import { type Plan, statedSteps } from "../../../core/plan.ts";
import { ROLES, wordsOf } from "../../../core/script/steps.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { faults as builtins } from "../../../nemesis/index.ts";
import { fieldsOfFault } from "../../../nemesis/values.ts";
import type { FaultTable } from "../fault-table.ts";

/** The other targets that may stand beside a role. */
const GROUPS: readonly string[] = ["leaders", "followers", "all"];

/** `requireTarget` validates a target that has no role and no name. Throws UsageError. */
export function requireSteps(plan: Plan, table: FaultTable, requireTarget: (target: string) => void): void {
  const nodes = table.services.flatMap((service) => service.nodes);
  const reserved = [...ROLES, ...GROUPS, ...nodes, "any"];
  const names: string[] = [];
  const healable = ["all"];
  const requireRoles = (text: string): void => {
    const known = [...ROLES, ...GROUPS, ...names, ...nodes];
    const unknown = wordsOf(text).find((word) => !known.includes(word));
    if (unknown !== undefined)
      throw new UsageError(`no role, name or node is called "${unknown}"; ${suggestion(unknown, known)}`);
    const needed = 1 + wordsOf(text).filter((word) => word === "follower").length;
    if (needed > nodes.length)
      throw new UsageError(
        `${text} names more followers than the cluster has; name fewer, or set nodes to ${needed}`,
      );
  };
  const requireFault = (fault: string, target: string | undefined): void => {
    const { form } = lookUp("fault", fault, table.rows);
    if (plan.script !== undefined && !plan.faults.includes(fault))
      throw new UsageError(`fault ${fault} is not among the plan's faults; add it, or leave faults out`);
    if (target === undefined) return;
    const words = wordsOf(target);
    const hasRole = words.some((word) => ROLES.includes(word) || names.includes(word));
    const twice = words.find((word, i) => word !== "follower" && words.indexOf(word) < i);
    if (twice !== undefined && target.split("|").filter((side) => side.trim() === twice).length > 1)
      throw new UsageError(`${target} has ${twice} on two sides; name other nodes on one`);
    const isCut = takesShape(form.effect);
    if (hasRole || words.every((word) => nodes.includes(word))) requireRoles(target);
    else requireTarget(target);
    if (hasRole && target.includes("|") && !isCut)
      throw new UsageError(
        `${target} is a partition, and fault ${fault} takes nodes; separate them by commas`,
      );
    const takesNodes =
      form.needs.includes("requests") ||
      builtins.every(({ name }) => name !== fault) ||
      fieldsOfFault(fault).includes("target");
    if (hasRole && !isCut && !takesNodes)
      throw new UsageError(`fault ${fault} takes no target; leave it out`);
  };
  const stranger = plan.essentialNodes?.find((node) => !nodes.includes(node));
  if (stranger !== undefined)
    throw new UsageError(`essentialNodes: no node is called "${stranger}"; ${suggestion(stranger, nodes)}`);
  for (const { path, step } of statedSteps(plan)) {
    const { fault, target, on = "any", heal, as } = step;
    try {
      if (fault !== undefined) requireFault(fault, target);
      if (on !== "any") requireRoles(on);
      if (heal !== undefined && !healable.includes(heal))
        throw new UsageError(`no earlier fault is called ${heal}; ${suggestion(heal, healable)}`);
      if (as !== undefined && reserved.includes(as))
        throw new UsageError(`${as} is a role or a node already; choose another name`);
    } catch (error) {
      throw error instanceof UsageError ? new UsageError(`${path}: ${error.message}`) : error;
    }
    if (as !== undefined) names.push(as);
    if (fault !== undefined) healable.push(fault, as ?? fault);
  }
}
