/** Which abilities a definition provides by its admin operations and its events, as a system or as a service. */
import { withImplied } from "../../../core/cluster/abilities.ts";
import type { Ability } from "../../../core/cluster.ts";
import type { Plan } from "../../../core/plan.ts";
import type { AdminOperations, RealSystem } from "../program.ts";

type Definition = Pick<RealSystem, "admin" | "logs" | "clientEvents" | "services">;

const GROUPS: readonly string[] = ["members", "quota", "backup"];

/** The operations that each ability needs. */
export const NEEDS: readonly (readonly [Ability, readonly (keyof AdminOperations)[]])[] = [
  ["admin", ["compact"]],
  ["backups", ["backup", "members", "progress"]],
  ["keys", ["keys"]],
  ["logs", ["keptEntries", "progress"]],
  ["maintenance", ["defragment"]],
  ["members", ["members"]],
  ["quotas", ["quota"]],
  ["snapshots", ["snapshot"]],
  // Every node boots as a member, so none can be added unless one has been removed.
  ["memberChanges", ["remove"]],
  ["transfers", ["transfer"]],
];

/** What a system of programs has to declare for one of an operator's requests; undefined for any other ability. */
export function undeclared(ability: Ability): string | undefined {
  if (!["snapshots", "memberChanges", "transfers"].includes(ability)) return undefined;
  const names = NEEDS.flatMap(([each, operations]) => (each === ability ? `admin.${operations[0]}` : []));
  return `the system has to declare ${names.join(" or ")}`;
}

export function providedAbilities(definition: Definition, plan: Plan): Ability[] {
  const { admin = {} } = definition;
  // A function in the place of a group is an operator's own request.
  const has = (name: keyof AdminOperations): boolean =>
    admin[name] !== undefined && !(GROUPS.includes(name) && typeof admin[name] === "function");
  const met = NEEDS.filter(([, operations]) => operations.every(has));
  const events: Ability[] = eventsOf(definition).length > 0 ? ["events"] : [];
  const upgrades: Ability[] = plan.upgrade === undefined ? [] : ["upgrades"];
  return [...events, ...upgrades, ...withImplied(met.map(([ability]) => ability))];
}

/** The kinds of events that a system and its services declare for their programs. */
export function eventsOf({ logs, clientEvents = [], services = {} }: Definition): string[] {
  const ofServices = Object.values(services).flatMap(eventsOf);
  return [...new Set([...Object.keys(logs?.events ?? {}), ...clientEvents, ...ofServices])];
}
