/** Everything that a plan can name, as one value: what is built in, and what a project adds. */

import { quote } from "shlex";
import type { Backend } from "../core/backend.ts";
import type { Checker } from "../core/checker.ts";
import type { Fault } from "../core/fault.ts";
import { lookUp, suggestion } from "../core/plan/names.ts";
import type { Plan } from "../core/plan.ts";
import { InvalidSetting, UsageError } from "../core/usage-error.ts";
import type { WorkloadFactory } from "../core/workload.ts";
import { faults } from "../nemesis/index.ts";
import type { Explainer } from "../reports/explain/explainer.ts";
import type { SystemDefinition } from "../systems/define.ts";
import { etcd } from "../systems/etcd/system.ts";
import { mariadb } from "../systems/mariadb/system.ts";
import { patterns } from "../systems/patterns/index.ts";
import { postgres } from "../systems/postgres/system.ts";
import { raftkv } from "../systems/raftkv/system.ts";
import { redis } from "../systems/redis/system.ts";
import { withOwnRequests } from "../systems/requests.ts";
import { zookeeper } from "../systems/zookeeper/system.ts";
import { zookeeperWorkloads } from "../systems/zookeeper/workloads/index.ts";
import { connector, OWN_CLIENT } from "../workloads/clients.ts";
import type { ClientObserver } from "../workloads/connection.ts";
import {
  genericWorkloads,
  replaceableWorkloads,
  serverWorkloads,
  workloadAliases,
  workloads,
} from "../workloads/index.ts";
import { maelstromWorkloads } from "../workloads/maelstrom/index.ts";
import { backends } from "./backends.ts";

export interface Registry {
  /** The first is tested unless a plan names another. */
  readonly systems: readonly SystemDefinition[];
  readonly workloads: readonly WorkloadFactory<unknown>[];
  readonly faults: readonly Fault[];
  readonly checkers: readonly ProjectChecker[];
  readonly backends: readonly Backend<SystemDefinition>[];
  /**
   * Resolves to the same registry on new copies of its modules, or to a remark on why there can be none.
   *
   * @hidden
   */
  reload?(isSimulated: boolean): Promise<Registry | string>;
}

/** A checker that runs beside those of the workload. */
export interface ProjectChecker extends Checker {
  /** Names of the workloads whose runs it checks; all if left out. */
  readonly workloads?: readonly string[];
}

export const builtins: Registry = {
  systems: [raftkv, etcd, redis, zookeeper, postgres, mariadb, ...patterns],
  workloads: [
    ...workloads,
    ...serverWorkloads,
    ...genericWorkloads,
    ...maelstromWorkloads,
    ...zookeeperWorkloads,
  ],
  faults,
  checkers: [],
  backends,
};

/**
 * Whether plans have a field for the system's options, and their defaults are its own. Every other system, built in or
 * not, brings its defaults with it, and a project may have one of the same name.
 */
export function isNative(system: SystemDefinition): boolean {
  return system === raftkv || system === etcd;
}

/** The system of this name, or the default one. Throws UsageError. */
export function systemOf(
  { system, maelstrom }: { readonly system?: string | undefined; readonly maelstrom?: unknown },
  registry = builtins,
): SystemDefinition {
  if (system === undefined) return registry.systems[0] as SystemDefinition;
  const found = registry.systems.find(({ name }) => name === system);
  if (found !== undefined) return found;
  if (system === "maelstrom") {
    const { program } = Object(maelstrom) as { readonly program?: unknown };
    const flag = `--system ${quote(`maelstrom:${typeof program === "string" ? program : "./PROGRAM"}`)}`;
    throw new UsageError(
      `system maelstrom needs its program, which a plan never starts by itself; add ${flag}`,
    );
  }
  const hint = suggestion(
    system,
    registry.systems.map(({ name }) => name),
  );
  const remedy = hint.endsWith("?")
    ? ""
    : ". Register yours in faultline.config.ts, or name its file: --system ./FILE";
  throw new InvalidSetting(`system ${system} is unknown; ${hint}${remedy}`);
}

/** Only a loaded system has an explainer. A stored run of any other system gets the generic report. */
export function explainerOf({ system }: Pick<Plan, "system">, registry = builtins): Explainer | undefined {
  return registry.systems.find(({ name }) => name === system)?.explain;
}

/** The faults that a plan of this system can name: those of the registry, and the system's own requests. */
export function faultsFor(system: SystemDefinition, registry = builtins): readonly Fault[] {
  return withOwnRequests(registry.faults, system);
}

/** The kind of client that a workload needs. */
export function clientOf({ client }: { readonly client?: string | undefined }): string {
  return client ?? "etcd";
}

/** How a workload gets its client of a system; undefined if the system has none for it. */
export function connectorOf(
  system: SystemDefinition,
  workload: WorkloadFactory<unknown>,
  observer?: ClientObserver,
): ReturnType<typeof connector> {
  if (workload.connect !== undefined) {
    const openEtcd = connector(system.clients, "etcd");
    return (context) => workload.connect?.(context, openEtcd);
  }
  const isTaken = replaceableWorkloads.some((each) => each !== workload && each.client === workload.client);
  return connector(system.clients, clientOf(workload), isTaken, observer);
}

/** The workloads that a plan of this system can name: its own first, and none that only another system has. */
function workloadsKnown(
  system: SystemDefinition | undefined,
  registry: Registry,
): WorkloadFactory<unknown>[] {
  const others = system === undefined ? [] : registry.systems.flatMap(({ workloads = [] }) => workloads);
  return [
    ...(system?.workloads ?? []),
    ...registry.workloads.filter((workload) => !others.includes(workload)),
  ];
}

/**
 * The workloads that a system has a client for, one of each name. One that brings its own client could run on any
 * system, so it counts only as the system's default, or if both are the project's. In a project without systems, it can
 * only be meant for the built-in stores with etcd's API.
 */
export function workloadsFor(system: SystemDefinition, registry = builtins): WorkloadFactory<unknown>[] {
  const isTested = isNative(system)
    ? registry.systems.every((each) => builtins.systems.includes(each))
    : !builtins.systems.includes(system);
  const isMeant = (workload: WorkloadFactory<unknown>): boolean =>
    system.defaults?.workload === workload.name || (isTested && !builtins.workloads.includes(workload));
  const able = workloadsKnown(system, registry).filter((workload) =>
    workload.connect === undefined ? connectorOf(system, workload) : isMeant(workload),
  );
  return able.filter((workload) => able.find(({ name }) => name === workload.name) === workload);
}

/** The name that an alias stands for, unless a project has a workload of that name. */
export function workloadName(name: string, registry = builtins): string {
  const taken = registry.workloads.some((workload) => workload.name === name);
  return taken ? name : (workloadAliases.get(name) ?? name);
}

/** Needs no code of the system if the plan names its client, as every stored one of a user's system does. Throws UsageError. */
export function workloadOf(
  plan: Pick<Plan, "system" | "workload" | "client">,
  registry = builtins,
): WorkloadFactory<unknown> {
  const loaded = registry.systems.find(({ name }) => name === plan.system);
  const known = workloadsKnown(loaded, registry);
  if (
    loaded === undefined &&
    plan.client === OWN_CLIENT &&
    !known.some((each) => each.name === plan.workload && each.connect)
  )
    throw new UsageError(
      `workload ${plan.workload} and its checks are defined with system ${plan.system}; name its file: --system ./FILE`,
    );
  const { name } = lookUp("workload", workloadName(plan.workload, registry), known);
  const variants = known.filter((workload) => workload.name === name);
  const wanted = [...new Set(variants.map(clientOf))].join(" or ");
  if (plan.client !== undefined) {
    const named = variants.find((workload) => clientOf(workload) === plan.client);
    if (named !== undefined) return named;
    throw new UsageError(`client: workload ${name} does not use ${plan.client}, but ${wanted}`);
  }
  const system = systemOf(plan, registry);
  const able = workloadsFor(system, registry);
  const found = variants.find((workload) => connectorOf(system, workload));
  const hidden = variants.find(
    (each) => each !== found && each.connect && !builtins.workloads.includes(each),
  );
  if (found !== undefined && hidden !== undefined && clientOf(found) === "etcd")
    throw new UsageError(
      `workload ${name}: system ${system.name} has a built-in workload of that name; rename yours`,
    );
  if (found !== undefined) return found;
  throw new UsageError(
    `workload ${name} needs the client ${wanted}, which system ${system.name} lacks; add it to its clients${wanted === "etcd" ? " (with ...etcdClients(), if it speaks etcd's API)" : ""}, or choose among ${able.map((workload) => workload.name).join(", ")}`,
  );
}

/** Whether runs of this plan repeat byte for byte. */
export function isDeterministic({ place }: { readonly place?: string | undefined }): boolean {
  return (backends.find(({ name }) => name === place) ?? backends[0])?.deterministic === true;
}
