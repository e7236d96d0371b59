/** A cluster's abilities, as faults use them. */
import type { Abilities, Ability, Cluster, Disks, Links } from "../cluster.ts";

/** An ability that a fault `needs`. A plan is refused if its backend lacks that, so this throws only for a defect. */
export function abilityOf<Name extends Ability>(
  { can }: Pick<Cluster<unknown>, "can">,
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

/**
 * Returns the {@link Links} of a cluster, for a fault that needs the ability `links`. It throws if the backend lacks
 * that.
 *
 * @example
 * declare const cluster: Cluster<unknown>;
 * const handle = await linksOf(cluster).inject([["n1", "n2"]], { cut: true });
 */
export function linksOf(cluster: Pick<Cluster<unknown>, "can">): Links {
  return abilityOf(cluster, "links");
}

/**
 * Returns the {@link Disks} of a cluster, for a fault that needs the ability `disks`. It throws if the backend lacks
 * that.
 *
 * @example
 * declare const cluster: Cluster<unknown>;
 * await disksOf(cluster).inject("n1", { kind: "full" });
 */
export function disksOf(cluster: Cluster<unknown>): Disks {
  return abilityOf(cluster, "disks");
}
