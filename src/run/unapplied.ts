/**
 * The settings of a plan that Faultline cannot apply to an attached cluster, whose servers it does not start. Every command
 * asks here: it warns of such a setting, each run has the setting in its scope, and no study or suite may vary it.
 */
import { isDeepStrictEqual } from "node:util";
import { withServices } from "../../cluster/services/settings.ts";
import { flattened, type Settings, settingAt } from "../../core/plan/layers.ts";
import { type Plan, type PlanInput, statedSteps } from "../../core/plan.ts";
import type { Omission } from "../../core/scope.ts";
import { playOf } from "../../core/script/play.ts";
import { optionsOf } from "../../core/system.ts";
import { UsageError } from "../../core/usage-error.ts";
import type { SystemDefinition } from "../../systems/define.ts";
import { parsePlan } from "../../systems/plan.ts";
import { ATTACHED } from "../attached/backend.ts";
import { attachedIn } from "../project/attached.ts";
import type { Registry } from "../registry.ts";

/** A setting without an effect. */
export interface Unapplied {
  /** The words that follow the name of the setting. */
  readonly complaint: string;
  /** The reason, as an omission has it. */
  readonly why: string;
  readonly remedy: string;
}

/** What a user has asked for, as far as a complete plan does not show it. */
export interface Asked {
  /** The settings as they were written, which may be at their defaults. */
  readonly settings?: Settings;
  /** The name of the scenario whose bug the plan lacks, since the bug would be in the servers. */
  readonly unplanted?: string | undefined;
}

const OF_SERVERS: Unapplied = {
  complaint: "does not reach the servers of an attached cluster",
  why: "Faultline does not configure the servers of an attached cluster",
  remedy: "leave it out and configure the servers yourself, or use --place processes or --place docker",
};
const OF_STOPS: Unapplied = {
  complaint: "does not keep a stopped pod down, since its replacement starts at once without the agent",
  why: "without the agent, the replacement of a stopped pod starts at once",
  remedy: "add agent: { image } to the setting kubernetes (see docs/guides/kubernetes.md)",
};

/** The groups of settings that describe the machines on which Faultline starts nodes. */
const OF_MACHINES: readonly string[] = ["docker", "ssh"];
/** Kubernetes takes about so many seconds to replace a pod. */
const REPLACEMENT = 2;

/** Whether the setting at this path is a planted bug of a built-in system, or an option that its clients do not use. */
export function configuresServers(path: string, { name, tenancy }: SystemDefinition): boolean {
  const [field, option] = path.split(".");
  if (tenancy === undefined) return false;
  return (
    field === "bug" || (field === name && option !== undefined && !tenancy.clientOptions.includes(option))
  );
}

/** Why the setting at this path has no effect, if the plan is for an attached cluster. Throws UsageError. */
export function whyUnapplied(
  path: string,
  plan: PlanInput,
  system: SystemDefinition,
  registry: Registry,
): Unapplied | undefined {
  if (plan.place !== ATTACHED) return undefined;
  const [group = "", , option] = path.split(".");
  // The endpoints of a service say how many replicas it has.
  const isCounted = (): boolean =>
    option === "replicas" && settingAt(attachedIn(registry).complete?.({}, system) ?? {}, path) !== undefined;
  const isOfService = group === "services" && !isCounted();
  if (isOfService || OF_MACHINES.includes(group) || configuresServers(path, system)) return OF_SERVERS;
  return lengthsOfStops(plan).has(path) && lacksAgent(system, registry) ? OF_STOPS : undefined;
}

/**
 * The omissions of a run: the settings that its user has written, and those that differ from the system's defaults.
 * Throws UsageError if the plan could not pass without such a setting.
 */
export function unappliedIn(
  plan: Plan,
  system: SystemDefinition,
  registry: Registry,
  { settings = {}, unplanted }: Asked = {},
): Omission[] {
  if (plan.place !== ATTACHED) return [];
  requireShortStops(plan, system, registry);
  const { defaults = {} } = system;
  const own = withServices({ ...defaults, system: system.name }, system);
  const usual = { ...parsePlan(own), [system.name]: optionsOf(system, defaults) };
  // A campaign has merged the system's own defaults into the settings.
  const isWritten = (path: string): boolean =>
    settingAt(settings, path) !== undefined && settingAt(own, path) === undefined;
  const groups = [system.name, "services", ...OF_MACHINES];
  const changed = Object.keys(
    flattened(Object.fromEntries(groups.map((group) => [group, settingAt(plan, group)]))),
  ).filter((path) => isWritten(path) || !isDeepStrictEqual(settingAt(plan, path), settingAt(usual, path)));
  const stated = [...lengthsOfStops(plan)].flatMap(([path, value]) => (value === undefined ? [] : path));
  const omissions = [...changed, ...stated].flatMap((path): Omission | Omission[] => {
    const { why, complaint } = whyUnapplied(path, plan, system, registry) ?? {};
    return why ? { what: `the setting ${path}`, why, remark: `The setting ${path} ${complaint}.` } : [];
  });
  if (unplanted === undefined) return omissions;
  const remark = `The bug of scenario ${unplanted} was not planted, so this run has tested the servers as they are.`;
  return [{ what: `the bug of scenario ${unplanted}`, why: OF_SERVERS.why, remark }, ...omissions];
}

/** A run has to inject each fault of its schedule as it is written, unless the fault is optional. */
function requireShortStops(plan: Plan, system: SystemDefinition, registry: Registry): void {
  if (playOf(plan).kind !== "load") return;
  for (const { path: entry, step } of statedSteps(plan)) {
    const { fault, duration, optional } = step;
    const path = duration === undefined ? "faultDuration" : `${entry}.duration`;
    const isLong = fault === "stop" && !optional && (duration ?? plan.faultDuration ?? 0) > REPLACEMENT;
    if (isLong && plan.faults.includes(fault) && lacksAgent(system, registry))
      throw new UsageError(
        `${path} ${OF_STOPS.complaint}; give the stop at most ${REPLACEMENT} s, or ${OF_STOPS.remedy}`,
      );
  }
}

/** The settings that would say how long a stopped node stays down, by their paths. */
function lengthsOfStops(plan: PlanInput): ReadonlyMap<string, unknown> {
  const lengths = new Map<string, unknown>();
  if (plan.faults?.includes("stop")) lengths.set("faultDuration", plan.faultDuration);
  for (const { path, step } of statedSteps(plan as Plan)) {
    const field = step.fault === "stop" ? "duration" : step.fault === "rolling-restart" && "value.downMs";
    if (field) lengths.set(`${path}.${field}`, settingAt(step, field));
  }
  return lengths;
}

function lacksAgent(system: SystemDefinition, registry: Registry): boolean {
  const backend = attachedIn(registry);
  return backend.hasPods(system) && backend.clusterOf(system, ["stop"]).kubernetes?.agent === undefined;
}
