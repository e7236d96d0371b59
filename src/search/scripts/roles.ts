/** Puts the names of nodes in place of roles, for stores whose nodes the roles do not tell apart. */
import type { Random } from "../../../core/runtime/random.ts";
import type { Step } from "../../../core/script/steps.ts";

/**
 * The steps for a store without a leader. The node at the index `first` stands for the leader, and after each lasting
 * fault on that role the next node takes its place.
 */
export function withoutRoles(steps: readonly Step[], nodes: number, first = 0): Step[] {
  let turn = first;
  const named = (text: string): string => {
    const [leader, ...followers] = Array.from({ length: nodes }, (_, i) => `n${((turn + i) % nodes) + 1}`);
    const roles = text.replace("followers", followers.join(",")).replace("leader", leader as string);
    return roles.replace(/follower/g, () => followers.shift() as string);
  };
  return steps.map(({ target, on, ...step }) => {
    const own = { ...step, ...(target && { target: named(target) }), ...(on && { on: named(on) }) };
    if (step.as && target?.startsWith("leader")) turn++;
    return own;
  });
}

/**
 * The steps with a random node wherever a fault hits one follower. The role always means the same node at first, but in
 * a store with a controller the nodes that do not lead have different tasks.
 */
export function withAnyNodes(steps: readonly Step[], nodes: number, random: Random): Step[] {
  return steps.map((step) =>
    step.target === "follower" ? { ...step, target: `n${random.between(1, nodes)}` } : step,
  );
}
