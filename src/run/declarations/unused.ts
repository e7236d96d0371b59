/** Finds what a definition declares and nothing will ever call. Released definitions have such fields, and still run. */

import { FAILOVER_MS } from "../../../cluster/services/admin/nodes.ts";
import { simulatedBackend } from "../../../cluster/simulator/backend.ts";
import { hasOnlyNodePrograms } from "../../../cluster/simulator/programs/launch.ts";
import { isObject } from "../../../core/history/json.ts";
import { suggestion } from "../../../core/plan/names.ts";
import type { Plan } from "../../../core/plan.ts";
import { methodsOf, publicMethodsOf } from "../../../core/runtime/methods.ts";
import type { Omission } from "../../../core/scope.ts";
import { optionsOf } from "../../../core/system.ts";
import type { SystemDefinition } from "../../../systems/define.ts";
import { ADMIN_HOOKS, entryFor, type Group, OF_SYSTEM } from "../../../systems/hooks/catalogue.ts";
import { knownMethods, requiredMethods } from "../../../workloads/clients.ts";
import { attachedIn } from "../../project/attached.ts";
import { clientOf, type Registry } from "../../registry.ts";

const UNKNOWN = "Faultline knows no such name";
/** An object with more unknown methods than this is a library's. */
const MOST_UNKNOWN_METHODS = 6;
/** The only hooks of `admin` that are sent to a cluster which Faultline has not started. */
const WHEN_ATTACHED: readonly string[] = ["snapshot", "transfer", "add", "remove", "compact", "defragment"];

export function unusedIn(system: SystemDefinition, plan: Plan, registry: Registry): Omission[] {
  const hasPods = plan.place === "attached" && attachedIn(registry).hasPods(system);
  const ofServices = Object.entries(system.services ?? {}).flatMap(([name, service]) =>
    // A built-in service declares more than most systems use.
    service.options === undefined ? idleHooks(service, `services.${name}.`, plan, hasPods) : [],
  );
  return [
    ...unknownFields(system, OF_SYSTEM, ""),
    ...unknownClients(system, registry),
    // The same holds for a system that is made from a built-in one.
    ...(system.tenancy === undefined ? idleHooks(system, "", plan, hasPods) : []),
    ...ofServices,
    ...idleFailover(system, plan),
  ];
}

/** Guests without `admin` get the time for a recovery that the default of `failoverMs` gives. */
function idleFailover(system: SystemDefinition, plan: Plan): Omission[] {
  const { failoverMs, services, admin, program } = system;
  const isPlain = (services ?? admin ?? plan.linuxPrograms) === undefined && program !== undefined;
  if (plan.place !== simulatedBackend.name || failoverMs === undefined || !isPlain) return [];
  return failoverMs.call(system, optionsOf(system, plan), plan) > FAILOVER_MS && hasOnlyNodePrograms(system)
    ? [{ what: "failoverMs", why: "the simulator gives Node programs 60 s to recover" }]
    : [];
}

function unknownFields(definition: unknown, group: Group, prefix: string): Omission[] {
  if (!isObject(definition)) return [];
  const known = Object.keys(group).filter((field) => field !== "*");
  const helpers = methodsOf(definition).filter((name) => !publicMethodsOf(definition).includes(name));
  const isInstance = Object.getPrototypeOf(definition) !== Object.prototype;
  return Object.entries(definition).flatMap(([field, value]): Omission[] => {
    const entry = entryFor(group, field, value);
    if (typeof entry === "object") return unknownFields(value, entry, `${prefix}${field}.`);
    if (value === undefined || known.includes(field) || helpers.includes(field) || isInstance) return [];
    // Any function of `admin` is a request, and any field of `logs.events` an event.
    if (entry !== undefined && (typeof value === "function" || known.length === 0)) return [];
    const detail = suggestion(field, known);
    // Data of the user's own is no hook, unless its name is a typo.
    const hasCode = [value, ...Object.values(Object(value))].some((each) => typeof each === "function");
    return hasCode || isTypo(detail) ? [{ what: prefix + field, why: UNKNOWN, detail }] : [];
  });
}

function isTypo(hint: string): boolean {
  return hint.endsWith("?");
}

function unknownClients({ clients }: SystemDefinition, { workloads }: Registry): Omission[] {
  const asked = new Set(workloads.filter(({ connect }) => connect === undefined).map(clientOf));
  const usual = Object.keys(requiredMethods);
  return Object.entries(clients).flatMap(([kind, open]) =>
    open === undefined || asked.has(kind) || usual.includes(kind)
      ? []
      : {
          what: `clients.${kind}`,
          why: "no workload uses this kind of client",
          detail: suggestion(kind, usual),
        },
  );
}

/** The known hooks that this backend does not call, or that lack another hook. `prefix` is empty for a system. */
function idleHooks(
  definition: Pick<SystemDefinition, "admin" | "logs" | "node" | "simulation">,
  prefix: string,
  { place }: Plan,
  hasPods: boolean,
): Omission[] {
  const admin: { readonly [hook: string]: unknown } = Object(definition.admin);
  const groups = ["members", "quota", "backup"].filter((name) => isObject(admin[name]));
  const hooks = [...ADMIN_HOOKS.filter((name) => admin[name] !== undefined), ...groups];
  const isModel = place === simulatedBackend.name && simulatedBackend.runs(definition as SystemDefinition);
  const onBackend = isModel
    ? "the simulator does not use that for a model that `node` or `simulation` defines; test a `program`, or remove the field"
    : `backend ${place} does not use that for a cluster that it has not started; choose another backend with --place`;
  const whyIdle = (hook: string): string | undefined => {
    if (place === "attached") return prefix === "" && WHEN_ATTACHED.includes(hook) ? undefined : onBackend;
    if (isModel) return hook === "compact" || hook === "defragment" ? undefined : onBackend;
    if (hook === "state" && prefix !== "") return "only the nodes of a system without services are compared";
    if (hook === "keys" && prefix === "") return "only the keys of a service are compared";
    if (["add", "remove", "transfer"].includes(hook) && groups.includes("members"))
      return "admin.members takes its place";
    if (hook === "add" && !admin.remove) return "it needs admin.remove";
    if (hook === "keptEntries" && !admin.progress) return "it needs admin.progress";
    if (hook === "progress" && !admin.keptEntries && !admin.backup)
      return "it needs admin.keptEntries or admin.backup";
    const lacksPart = hook === "backup" && !(admin.progress && admin.members);
    return lacksPart ? "it needs admin.progress and admin.members" : undefined;
  };
  const idleLogs = hasPods
    ? (["fatal", "role", "events"] as const).flatMap((name) =>
        definition.logs?.[name] ? `logs.${name}` : [],
      )
    : ["logs"];
  return [
    ...hooks.flatMap((hook) => {
      const why = whyIdle(hook);
      return why === undefined ? [] : { what: `${prefix}admin.${hook}`, why };
    }),
    ...(definition.logs && (isModel || place === "attached") ? idleLogs : []).map((field) => ({
      what: prefix + field,
      why: onBackend,
    })),
  ];
}

/**
 * The methods of a client that no built-in workload calls. A method is a helper if the client calls it itself, or if it
 * serves another of the system's `kinds`. Of a class or a library's object, only an apparent typo is named.
 */
export function unusedMethods(client: object, kind: string, kinds: readonly string[]): Omission[] {
  const known = knownMethods(kind);
  const all = methodsOf(client);
  const sources = new Map(all.map((name) => [name, String(Reflect.get(client, name))]));
  const isCalled = (name: string): boolean =>
    [...sources].some(
      ([other, source]) => other !== name && source.replaceAll(/\bhttp\.\w+/g, "").includes(`${name}(`),
    );
  const unknown = publicMethodsOf(client).filter((name) => !kinds.flatMap(knownMethods).includes(name));
  if (unknown.length > MOST_UNKNOWN_METHODS) return [];
  const isPlain = Object.getPrototypeOf(client) === Object.prototype;
  const lacking = known.filter((name) => !all.includes(name));
  return unknown
    .filter((name) => !isCalled(name) && (isPlain || isTypo(suggestion(name, lacking))))
    .map((name) => ({
      what: `clients.${kind}.${name}`,
      why: "no workload calls this method",
      detail: `a ${kind} client has ${known.join(", ")}`,
    }));
}
