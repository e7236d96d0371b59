/** Completes a user's partial plan into the full plan of a run. */

import { withServices } from "../../cluster/services/settings.ts";
import type { Fault } from "../../core/fault.ts";
import { settingsOf } from "../../core/plan/hints.ts";
import { merged, type Settings } from "../../core/plan/layers.ts";
import { type Plan, PlanFields, type PlanInput } from "../../core/plan.ts";
import { PLAYED, playedFaults } from "../../core/script/play.ts";
import { optionsOf } from "../../core/system.ts";
import type { SystemDefinition } from "../../systems/define.ts";
import { parsePlan } from "../../systems/plan.ts";
import { drawSwarm, type SwarmOptions } from "../../systems/swarm.ts";
import {
  builtins,
  clientOf,
  isNative,
  type Registry,
  systemOf,
  workloadOf,
  workloadsFor,
} from "../registry.ts";
import { declarePlan } from "../store/masks.ts";
import { restored } from "../store/secrets/references.ts";
import { type Resolved, resolveNames, testOf } from "./assemble.ts";
import { withScheduledFaults } from "./fault-schedule.ts";
import { withSupervised } from "./supervised.ts";

/** Services recover in a second or two, and each of their operations costs more than one of a store. */
const SERVICE_DEFAULTS: PlanInput = { duration: 20, faultInterval: 2 };
const SERVICE_FAULTS: readonly string[] = ["kill", "pause", "partition", "lost-reply", "slowdown"];

/**
 * `input`, and for a system that is not native what it leaves open: the system's defaults, else the first backend that runs it, a
 * workload that it has a client for, and those of the usual faults that can be injected there. Throws UsageError.
 */
export function withDefaults(stated: PlanInput, registry: Registry): PlanInput {
  return withDefaultsOf(systemOf(stated, registry), stated, registry);
}

function withDefaultsOf(system: SystemDefinition, stored: PlanInput, registry: Registry): PlanInput {
  declarePlan(stored);
  const stated = restored(stored);
  const place = placeIn(stated, registry);
  const named = withScheduledFaults(stated, defaultsUnder(stated, system));
  const input = registry.backends.find(({ name }) => name === place)?.complete?.(named, system) ?? named;
  if (isNative(system)) return withSupervised(withServices(input, system), system, registry.faults);
  const given: PlanInput = {
    place,
    workload: workloadsFor(system, registry).find(({ name }) => name !== "none")?.name,
    ...withOwnDefaults(input, system),
    system: system.name,
  };
  const sized = withServices(given, system);
  if (input.concurrency === undefined && system.threadsPerNode !== undefined && sized.nodes !== undefined)
    sized.concurrency = system.threadsPerNode * sized.nodes;
  const asked = withSupervised(sized, system, registry.faults);
  // The faults that a system declares for swarms take precedence over those of its default run.
  const declared = system.swarm?.faults ?? system.swarm?.allFaultsExcept;
  if (asked.swarm === true && declared !== undefined) return { ...asked, faults: input.faults };
  if (asked.faults !== undefined || asked.swarm === true) return asked;
  const plan = parsePlan({ ...asked, faults: [] });
  const { can } = resolveNames(plan, registry).faultTable();
  const fitting = registry.faults.filter(
    ({ name, leastNodes }) => can.includes(name) && leastNodes <= plan.nodes,
  );
  const usual = system.services === undefined ? parsePlan({}).faults : SERVICE_FAULTS;
  return { ...asked, faults: usual.filter((name) => fitting.some((fault) => fault.name === name)) };
}

/** The backend that a plan names, or else that of its system; undefined if the registry lacks that system. */
export function placeIn({ place, system: name }: PlanInput, registry: Registry): string | undefined {
  const system = registry.systems.find((each) => each.name === (name ?? each.name));
  if (system !== undefined && isNative(system)) return place ?? "simulated";
  return place ?? (system && defaultPlace(system, registry));
}

/** Its own choice, or the first backend that can run the system and is not optional for it. */
export function defaultPlace(system: SystemDefinition, { backends }: Registry): string | undefined {
  return (
    system.defaults?.place ??
    backends.find((backend) => backend.runs(system) && backend.isOptional?.(system) !== true)?.name
  );
}

/** What all seeds of a partial plan have in common. Its workload and faults may be yet to be drawn. */
export interface Frame extends Pick<Resolved, "plan" | "registry" | "system"> {
  /** The fields that the user or the system has set. */
  readonly input: PlanInput;
}

/** Throws UsageError. */
export function frameOf(stated: PlanInput, registry: Registry): Frame {
  const system = systemOf(stated, registry);
  const input = withDefaultsOf(system, stated, registry);
  return { input, plan: parsePlan(input), registry, system };
}

/** The plan that is run and stored: nothing is left to a default. Throws UsageError. */
export function resolve(input: PlanInput, registry = builtins, drawing: SwarmOptions = {}): Plan {
  const { system, input: asked, plan: framed } = frameOf(input, registry);
  const injectable = (): readonly Fault[] => {
    const { rows } = resolveNames({ ...framed, faults: [] }, registry).faultTable({ thorough: true });
    return rows.flatMap(({ general, lack }) => (lack === undefined ? [general] : []));
  };
  const drawn = framed.swarm && drawSwarm(asked, system, { injectable, ...drawing });
  const plan = drawn ? parsePlan(withSupervised(drawn, system, registry.faults)) : framed;
  if (isNative(system)) {
    const defaults = system.workloadDefaults?.(plan.workload, optionsOf(system, plan));
    return defaults ? { ...plan, workloadOptions: { ...defaults, ...plan.workloadOptions } } : plan;
  }
  const [workload, options] = [workloadOf(plan, registry), optionsOf(system, plan)];
  const workloadOptions = merged(
    { ...system.workloadDefaults?.(workload.name, options) },
    plan.workloadOptions,
  );
  // With these and the client's kind, the run can be checked where the system's code is missing.
  return { ...plan, workloadOptions, client: clientOf(workload), [system.name]: options };
}

/** The plan that is run, with what its names stand for. Throws UsageError. */
export function resolveAll(input: PlanInput, registry = builtins): Resolved {
  return { ...resolveNames(resolve(input, registry), registry), asked: { settings: chosenIn({ ...input }) } };
}

/** The fields that every complete plan has. */
const FILLED_IN: readonly string[] = Object.keys(PlanFields.parse({ system: "" }));

/** No settings for a complete plan, such as a copy of a stored plan, which has fields that nobody has chosen. */
export function chosenIn(settings: Settings): Settings {
  return FILLED_IN.every((field) => field in settings) ? {} : settings;
}

/** Throws UsageError if the settings cannot be run, whatever a seed draws. */
export function requireRunnable(input: PlanInput, registry = builtins): void {
  const frame = { ...input, faults: input.faults ?? playedFaults(input) ?? [] };
  // A seed that draws a fault also draws the options that it needs.
  const drawn = resolve({ ...frame, seed: 0 }, registry, { allFaults: true });
  const options = { [drawn.system]: settingsOf(drawn, drawn.system) };
  testOf(resolveAll({ ...frame, ...options, swarm: false }, registry));
}

/** The `base` of a suite or study, with the system that it is about: the one `named`, its own, or the project's first. */
export function withSystem<Base extends object>(
  base: Base,
  named: string | undefined,
  registry: Registry,
): Base {
  const implied = systemOf({}, registry);
  if (named !== undefined) return { ...base, system: named };
  return implied === systemOf({}, builtins) ? base : { system: implied.name, ...base };
}

/** Groups of settings are merged field by field. */
export function withOwnDefaults(input: PlanInput, system: SystemDefinition): PlanInput {
  return merged(defaultsUnder(input, system), input);
}

/** The defaults that apply to `input`. The workload's options go with the workload they were written for. */
function defaultsUnder(input: PlanInput, { defaults = {}, services }: SystemDefinition): PlanInput {
  const all: PlanInput = { ...(services && SERVICE_DEFAULTS), ...defaults };
  if (input.workload !== undefined && input.workload !== (defaults.workload ?? input.workload))
    delete all.workloadOptions;
  const others = PLAYED.filter((field) => input[field] === undefined);
  if (others.length < PLAYED.length) for (const field of others) delete all[field];
  return all;
}
