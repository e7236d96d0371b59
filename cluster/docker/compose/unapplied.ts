/** The keys of services that a run does not apply, for the scope of its verdict. */
import { isObject } from "../../../core/history/json.ts";
import type { Omission } from "../../../core/scope.ts";
import type { Service } from "../service.ts";
import type { ComposeService } from "./fields.ts";
import { Unapplied } from "./values.ts";

export interface UnappliedKey extends Omission {
  /** Such as "healthcheck.interval". */
  readonly key: string;
}

export interface Declaration {
  readonly name: string;
  readonly declared: ComposeService;
  /** What has become of it. */
  readonly service: Service;
  /** Whether only faults start it again. */
  readonly isUnsupervised: boolean;
}

const ONE_NETWORK = new Unapplied("all services share one network, so each reaches every other");
const NOT_RUN = new Unapplied("Faultline runs a health check only while another service waits for it");
const WRITABLE = new Unapplied("a run copies files into containers and volumes, so these stay writable");
const NO_GATEWAY = new Unapplied("containers cannot reach the machine of their daemon");
const NOT_RESTARTED = new Unapplied("only faults restart a node", true);

/** One omission for each key, which names the services that have the key. */
export function unappliedKeys(all: readonly Declaration[]): UnappliedKey[] {
  const keys = new Map<string, { readonly reason: Unapplied; readonly names: Set<string> }>();
  for (const each of all)
    for (const [key, reason] of marksIn({ ...each.declared, ...depending(each, all) }, []))
      keys.set(key, { reason, names: (keys.get(key)?.names ?? new Set<string>()).add(each.name) });
  return [...keys].map(([key, { reason, names }]) => ({
    key,
    what: `the key \`${key}\` of ${[...names].join(", ")}`,
    why: reason.why,
    ...(reason.isRoutine && { isRoutine: true }),
  }));
}

/** The keys for which the rest of the file decides whether they apply. */
function depending(
  { name, declared, service, isUnsupervised }: Declaration,
  all: readonly Declaration[],
): object {
  const { read_only, volumes, healthcheck, extra_hosts, deploy } = declared;
  const own = networksOf(declared);
  const isApart = all.some((other) => !networksOf(other.declared).some((each) => own.includes(each)));
  const isAwaited = all.some((other) => other.declared.depends_on[name]?.condition === "service_healthy");
  const isChecked = healthcheck !== undefined && service.healthcheck?.[0] !== "NONE";
  return {
    ...(isApart && Object.keys(declared.networks).length > 0 && { networks: ONE_NETWORK }),
    ...(isChecked && !isAwaited && { healthcheck: NOT_RUN }),
    ...(read_only && !service.settings.HostConfig?.ReadonlyRootfs && { read_only: WRITABLE }),
    ...(volumes.some((volume) => volume.read_only) && { "volumes.read_only": WRITABLE }),
    ...(extra_hosts.length > (service.extraHosts?.length ?? 0) && { "extra_hosts.host-gateway": NO_GATEWAY }),
    ...(isUnsupervised &&
      service.restarts && { [deploy?.restart_policy ? "deploy.restart_policy" : "restart"]: NOT_RESTARTED }),
  };
}

function networksOf({ networks }: ComposeService): string[] {
  const names = Object.keys(networks);
  return names.length === 0 ? ["default"] : names;
}

function marksIn(value: unknown, path: readonly string[]): (readonly [key: string, reason: Unapplied])[] {
  if (value instanceof Unapplied) return [[path.join("."), value]];
  if (Array.isArray(value)) return value.flatMap((item) => marksIn(item, path));
  return isObject(value) ? Object.entries(value).flatMap(([key, each]) => marksIn(each, [...path, key])) : [];
}
