/**
 * Which faults can run here: for each fault, its form in a plan's cluster, or the reason why not. Only this table asks
 * the backend, so that runs, campaigns and `doctor` agree.
 */
import { withImplied } from "../../core/cluster/abilities.ts";
import type { Ability } from "../../core/cluster.ts";
import type { Fault } from "../../core/fault.ts";
import type { Place } from "../../core/place.ts";
import { nodesOf, providedBy, type ServiceNodes, servicesFor } from "../../core/plan/services.ts";
import type { Plan } from "../../core/plan.ts";
import { formForServices } from "../../nemesis/dependency/store.ts";
import { hostsOf, serviceNamedBy } from "../../nemesis/dependency/within.ts";
import { withoutMembers } from "../../nemesis/disk/storage.ts";
import { targets } from "../../nemesis/targets.ts";

/** Why the faults of regions cannot be injected into any other plan. */
export const NO_REGIONS = "only in plans with regions";

const NOT_DURABLE = "the system says durable: false";
const OF_STORAGE: readonly Ability[] = ["processes", "power", "disks", "quotas", "upgrades", "backups"];
/** This fault pauses or isolates a leader, so it can declare no single effect. */
const DEPOSE = "depose";

function needsDurability({ name, effect, needs }: Fault): boolean {
  return effect !== "paused" && name !== DEPOSE && needs.some((ability) => OF_STORAGE.includes(ability));
}

export interface FaultRow {
  readonly name: string;
  /** The fault on this backend, whatever the cluster's size and the target. Searches draw those, so they go by this. */
  readonly general: Fault;
  /** What is missing at any size and target, with its remedy. It is "" if the backend has the fault on no machine. */
  readonly lack: string | undefined;
  /** The fault as this plan runs it. */
  readonly form: Fault;
  /** The whole message that refuses the fault in this plan; undefined if it can run. */
  readonly refusal: string | undefined;
}

interface Obstacle {
  readonly lack: string;
  readonly refusal: string;
}

export class FaultTable {
  readonly rows: readonly FaultRow[];
  /** The plan's services, with what each of them lacks on this backend. */
  readonly services: readonly ServiceNodes[];
  readonly #plan: Plan;
  readonly #isDurable: boolean;
  readonly #place: Place<unknown>;
  readonly #abilities: ReadonlySet<Ability>;
  readonly #lacks = new Map<Ability, string>([["regions", NO_REGIONS]]);

  /** Throws UsageError if the backend cannot run the plan at all. */
  constructor(
    plan: Plan,
    place: Place<unknown>,
    faults: readonly Fault[],
    services: readonly ServiceNodes[] = [{ name: plan.system, nodes: nodesOf(plan), dependsOn: [] }],
    isDurable = true,
  ) {
    this.#isDurable = isDurable;
    this.#plan = plan;
    this.#place = place;
    this.#abilities = withImplied(place.abilities(plan));
    this.services = place.services?.(plan) ?? services;
    this.rows = faults.map((fault) => this.#rowOf(fault));
  }

  /** The names of the faults for which nothing is missing. */
  get can(): readonly string[] {
    return this.rows.flatMap(({ name, lack }) => (lack === undefined ? [name] : []));
  }

  /** The names of the others, grouped by their `lack`. */
  get cannot(): ReadonlyMap<string, readonly string[]> {
    const groups = new Map<string, string[]>();
    for (const { name, lack } of this.rows)
      if (lack !== undefined) groups.set(lack, [...(groups.get(lack) ?? []), name]);
    return groups;
  }

  /** The message that refuses the plan's regions; undefined if it has none, or if they can run. */
  get refusalOfRegions(): string | undefined {
    if (this.#plan.regions === undefined || this.#abilities.has("regions")) return undefined;
    const why = this.#lackOf("packets") || "leave regions out, or use --place simulated";
    return `regions: backend ${this.#place.name} cannot delay packets here; ${why}`;
  }

  #rowOf(fault: Fault): FaultRow {
    const simple = withoutMembers(fault);
    const fullest = this.#abilities.has("members") ? fault : simple;
    const [general, lacking] = this.#onBackend(fullest);
    const [own, obstacle] =
      fullest === simple || this.#hasNodesFor(fault) ? [general, lacking] : this.#onBackend(simple);
    const form = this.#plan.services === undefined ? own : formForServices(own);
    const refusal = obstacle?.refusal ?? this.#whyRuledOut(form);
    return { name: fault.name, general, lack: lacking?.lack, form, refusal };
  }

  /** The row of a fault that has to run as it is given. */
  rowAsGiven(form: Fault): FaultRow {
    const row = this.#rowOf(form);
    return { ...row, form, refusal: row.refusal ?? this.#whyRuledOut(form) };
  }

  /** The services that a target can name. */
  get namedServices(): readonly ServiceNodes[] {
    return this.#plan.services === undefined ? [] : this.services;
  }

  #lackOf(ability: Ability): string {
    const lack = this.#lacks.get(ability) ?? this.#place.lacks?.(ability) ?? "";
    this.#lacks.set(ability, lack);
    return lack;
  }

  #onBackend(fault: Fault): readonly [Fault, Obstacle | undefined] {
    const form = this.#place.adapt?.(fault) ?? fault;
    return typeof form === "string"
      ? [fault, { lack: "", refusal: `backend ${this.#place.name} refuses fault ${fault.name}: ${form}` }]
      : [form, this.#obstacleTo(form)];
  }

  #obstacleTo(fault: Fault): Obstacle | undefined {
    const { name, needs, awaits } = fault;
    const { name: backend, events } = this.#place;
    const { system, regions } = this.#plan;
    const missing = needs.filter((ability) => !this.#abilities.has(ability));
    const reasons = [...new Set(missing.map((ability) => this.#lackOf(ability)))];
    // If the backend never has one of the abilities, no remedy for the others helps.
    const lack = reasons.includes("") ? "" : reasons.join("; ");
    const because = (why: string): Obstacle => ({ lack, refusal: `fault ${name} ${why}` });
    if (needs.includes("regions") && regions === undefined)
      return because(
        "needs regions, and the plan has none; add --set regions.nodes=us,eu,ap --set regions.roundTripMs=100 (see docs/guides/upgrades.md)",
      );
    if (awaits !== undefined && events !== undefined && !awaits.some((event) => events.includes(event)))
      return because(
        `waits for ${awaits.join(" or ")}, which system ${system} does not report on backend ${backend}; give a pattern for it in logs.events, or use call-hunt or ack-hunt, which need none`,
      );
    if (missing.length === 0 && !this.#isDurable && needsDurability(fault))
      return {
        lack: NOT_DURABLE,
        refusal: `fault ${name} restarts nodes or hits their disks, and ${NOT_DURABLE}; leave the fault out, or remove that line`,
      };
    if (missing.length === 0) return undefined;
    const remedy =
      lack === ""
        ? "leave the fault out (npx faultline doctor --all lists the faults of each backend)"
        : `${lack}; or leave the fault out`;
    return because(
      `needs ${missing.join(" and ")}, which backend ${backend} does not have for ${system}; ${remedy}`,
    );
  }

  /** A fault that stays within a service needs its nodes there, and in the target's service if that names any. */
  #hasNodesFor(fault: Fault): boolean {
    const { target } = this.#plan;
    const services = this.namedServices;
    if (providedBy(services, fault.needs).length === 0) return this.#plan.nodes >= fault.leastNodes;
    const targeted = serviceNamedBy(target, services);
    return hostsOf(fault, services).some((host) => host === (targeted ?? host));
  }

  /** Why the cluster's size or the target rules the fault out. */
  #whyRuledOut(fault: Fault): string | undefined {
    const { target } = this.#plan;
    const { name, needs, leastNodes } = fault;
    const services = this.namedServices;
    const able = servicesFor(needs, services) ?? [];
    const targeted = serviceNamedBy(target, services);
    const [own] = providedBy(services, needs);
    const cannotHit = (service: ServiceNodes): string => {
      const why = able.includes(service)
        ? `it needs at least ${leastNodes} replicas; add --set ${service.name}.replicas=${leastNodes}`
        : (needs.flatMap((ability) => service.lacks?.[ability] ?? [])[0] ?? `it lacks the ability ${own}`);
      return `fault ${name} cannot hit service ${service.name}: ${why}`;
    };
    if (!this.#hasNodesFor(fault))
      return own === undefined
        ? `fault ${name} needs at least ${leastNodes} nodes, the plan has ${this.#plan.nodes}`
        : cannotHit(targeted ?? (services.find(({ abilities }) => abilities?.includes(own)) as ServiceNodes));
    if (own !== undefined) return undefined;
    const mayHitAny = able.length === 0 || targets.some((general) => general === target?.split(":")[0]);
    const victim = services.find((service) => !able.includes(service) && (mayHitAny || service === targeted));
    return victim && cannotHit(victim);
  }
}
