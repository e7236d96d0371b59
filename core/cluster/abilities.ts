/**
 * A cluster's abilities, as faults use them. The links and disks of a backend that was written against version 0.1 have
 * only the method `spoil`, so that method stays required, and this file translates between it and `inject`.
 */
import type { Abilities, Ability, Cluster, Disks, Links } from "../cluster.ts";

/** An ability that a fault `needs`. A plan is refused if its backend lacks that, so this throws only for a defect. */
export function abilityOf<Name extends Ability>(
  { can }: Cluster<unknown>,
  name: Name,
): NonNullable<Abilities[Name]> {
  const ability = can[name];
  if (ability === undefined) throw new Error(`this backend lacks the ability ${name}`);
  return ability;
}

/** `abilities` with those that are a part of another. */
export function withImplied(abilities: Iterable<Ability>): Set<Ability> {
  const all = new Set(abilities);
  return all.has("members") ? all.add("memberChanges").add("transfers") : all;
}

/** The result of {@link linksOf}. */
export type LinkControl = Required<Pick<Links, "inject">> & Omit<Links, "inject" | "spoil">;
/** The result of {@link disksOf}. */
export type DiskControl = Required<Pick<Disks, "inject">> & Omit<Disks, "inject" | "spoil">;

/** Adds the deprecated name of `inject`, which a backend has to offer. */
export function withAlias<Control extends LinkControl | DiskControl>(
  control: Control,
): Control & { readonly spoil: Control["inject"] } {
  return Object.assign(control, { spoil: control.inject });
}

/**
 * Returns the {@link Links} of a cluster, for a fault that needs the ability `links`. It throws if the backend lacks
 * that.
 *
 * @example
 * declare const cluster: Cluster<unknown>;
 * const handle = await linksOf(cluster).inject([["n1", "n2"]], { cut: true });
 */
export function linksOf({ can: { links } }: Pick<Cluster<unknown>, "can">): LinkControl {
  if (links === undefined) throw new Error("this backend cannot inject network faults");
  return {
    onlyClients: links.onlyClients ?? false,
    inject: (pairs, fault) => links.spoil(pairs, fault),
    reset: (a, b) => links.reset(a, b),
    resetClients: (node) => links.resetClients(node),
  };
}

/**
 * Returns the {@link Disks} of a cluster, for a fault that needs the ability `disks`. It throws if the backend lacks
 * that.
 *
 * @example
 * declare const cluster: Cluster<unknown>;
 * await disksOf(cluster).inject("n1", { kind: "full" });
 */
export function disksOf({ can: { disks } }: Cluster<unknown>): DiskControl {
  if (disks === undefined) throw new Error("this backend cannot inject disk faults");
  return { inject: (node, fault) => disks.spoil(node, fault), heal: (node, only) => disks.heal(node, only) };
}
