/** Refuses a fault of dependencies that can never take effect in the system, however long the run. */
import { type Service, servicesOf } from "../../../cluster/services/services.ts";
import type { PlanInput } from "../../../core/plan.ts";
import { UsageError } from "../../../core/usage-error.ts";
import type { Registry } from "../../registry.ts";
import { frameOf } from "../resolve.ts";

/** The faults that hit the calls from one service to another. */
const BETWEEN_SERVICES = [
  "error-reply",
  "split-reply",
  "cut-reply",
  "idle-drop",
  "demote",
  "slow-commit",
  "watch-outage",
];
/** The built-in servers that have no standby. A program of the project's own may be any server. */
const NO_STANDBY = ["effects", "etcd", "raftkv", "zookeeper"];

/**
 * Throws UsageError if `asked` names a fault that the system has no dependency for. It is for what a user asks: a hunt
 * may have drawn such a fault, and its stored plan still has to run.
 */
export function requireDependencies(asked: PlanInput, registry: Registry): void {
  const [first] = (asked.faults ?? []).filter((fault) => BETWEEN_SERVICES.includes(fault));
  if (first === undefined) return;
  const { plan, system } = frameOf(asked, registry);
  const services = servicesOf(system, plan);
  if (system.services === undefined ? plan.nodes < 2 : services.length < 2)
    throw new UsageError(
      `fault ${first} hits the calls from one service to another, and system ${system.name} has only one; leave the fault out`,
    );
  if (!plan.faults.includes("demote")) return;
  const [named = ""] = plan.target?.split(":") ?? [];
  const aimed = services.find(({ name, nodes }) => name === named || nodes.includes(named));
  const mayBeDatabase = ({ name, isEntry }: Pick<Service, "name" | "isEntry">): boolean =>
    !NO_STANDBY.includes((system.services?.[name] ?? system).name ?? "") &&
    (!isEntry || services.length === 1 || services.some(({ dependsOn }) => dependsOn.includes(name)));
  if ((aimed === undefined ? services : [aimed]).some(mayBeDatabase)) return;
  const lack =
    aimed === undefined
      ? `system ${system.name} has none; leave the fault out`
      : `its target ${aimed.name} is none of them; name another`;
  throw new UsageError(`fault demote needs connections to PostgreSQL, MariaDB or Redis, and ${lack}`);
}
