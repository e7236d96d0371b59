/**
 * Chooses the services that the simulator runs as Linux programs although it has a faster way. The choice is written
 * into the plan, so it stays when the shrinker removes its reason.
 */

import { providedAbilities } from "../../cluster/services/admin/provided.ts";
import { servicesOf } from "../../cluster/services/services.ts";
import { simulatedBackend } from "../../cluster/simulator/backend.ts";
import { LOCKSTEP_LACKS } from "../../cluster/simulator/lockstep/check.ts";
import { hasOnlyNodePrograms } from "../../cluster/simulator/programs/launch.ts";
import type { Fault } from "../../core/fault.ts";
import type { PlanInput } from "../../core/plan.ts";
import { restartsByPowerLoss } from "../../core/script/play.ts";
import type { SystemDefinition } from "../../systems/define.ts";
import { parsePlan } from "../../systems/plan.ts";

export function withSupervised(
  input: PlanInput,
  system: SystemDefinition,
  faults: readonly Fault[],
): PlanInput {
  if (
    (input.place ?? "simulated") !== "simulated" ||
    input.linuxPrograms !== undefined ||
    simulatedBackend.runs(system)
  )
    return input;
  const needs = faults.flatMap((fault) => (input.faults?.includes(fault.name) ? fault.needs : []));
  if (restartsByPowerLoss(input)) needs.push("power");
  const needsDisk = needs.some((ability) => ability in LOCKSTEP_LACKS);
  if (system.services === undefined) {
    const hasVersions = (input.upgrade ?? input.nodeVersions) !== undefined;
    const isNeeded = hasVersions || (needsDisk && system.lockstep !== undefined);
    return isNeeded && system.program !== undefined ? { ...input, linuxPrograms: [system.name] } : input;
  }
  const [target] = input.target?.split(":") ?? [];
  const supervised = servicesOf(system, parsePlan(input))
    .filter((service) => {
      const { name, definition, standIn, plan, abilities } = service;
      const isFaster = standIn !== undefined || definition.lockstep !== undefined;
      if (isFaster && (plan.upgrade ?? plan.nodeVersions) !== undefined) return true;
      if (standIn === undefined) return needsDisk && name === target && definition.lockstep;
      const own = providedAbilities(system.services?.[name] ?? {}, plan);
      if (own.some((ability) => needs.includes(ability) && !abilities?.includes(ability))) return true;
      // A stand-in lets a system run on any machine, which one with Linux programs does not anyway.
      return !hasOnlyNodePrograms(system);
    })
    .map(({ name }) => name)
    .filter((name) => "program" in Object(system.services?.[name]));
  return supervised.length === 0 ? input : { ...input, linuxPrograms: supervised };
}
