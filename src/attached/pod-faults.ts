/** The built-in faults that the setting `kubernetes` injects. They bring their own evidence, unlike a user's commands. */
import type { StatefulSet } from "../../cluster/attached/kubernetes/stateful-set.ts";
import type { Admin } from "../../cluster/attached/operator.ts";
import type { Fault } from "../../core/fault.ts";
import { COMMANDS, LINK_FAULTS, lackOfRequests, REQUEST_FAULTS } from "./allowed.ts";

export const USUAL = ["kill", "stop", "pause", "partition", "clock"];

export function isPodFault(name: string): boolean {
  return actionsOf(name).length > 0;
}

/** The faults of a run that names none. */
export function usualPodFaults(set: StatefulSet): string[] {
  return USUAL.filter(
    (name) => obstacleTo(name, set) === undefined && (name !== "partition" || set.pods.length > 1),
  );
}

/** The fault, or the reason why it is refused. It is undefined for a fault that every attached cluster has in the same way. */
export function onPods(fault: Fault, set: StatefulSet, admin: Admin | undefined): Fault | string | undefined {
  const { name, needs } = fault;
  if (isPodFault(name))
    return (
      obstacleTo(name, set) ??
      (REQUEST_FAULTS.includes(name) ? lackOfRequests(fault, admin) : undefined) ??
      fault
    );
  const isGeneral =
    [...LINK_FAULTS, ...REQUEST_FAULTS].includes(name) ||
    needs.includes("commands") ||
    needs.includes("requests");
  return isGeneral
    ? undefined
    : "Faultline only kills, stops, pauses and partitions pods, and skews their clocks";
}

function actionsOf(name: string): readonly string[] {
  return name === "clock" ? [name] : (COMMANDS.get(name) ?? []);
}

/** Why a fault of pods cannot hit this StatefulSet, if it cannot. */
export function obstacleTo(
  name: string,
  { agent, hasHostNetwork, pendingUpdate }: StatefulSet,
): string | undefined {
  const actions = actionsOf(name);
  if (agent === undefined && actions.some((action) => action !== "stop"))
    return "it needs the agent; add agent: { image } to the setting kubernetes (see docs/guides/kubernetes.md)";
  if (actions.includes("kill") || actions.includes("stop")) return pendingUpdate;
  return hasHostNetwork && actions.includes("partition")
    ? "the pods have hostNetwork, so a partition would cut off their whole machines"
    : undefined;
}
