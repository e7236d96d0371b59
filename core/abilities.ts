/**
 * A cluster's links and disks, as faults use them. A backend that was written against version 0.1 has only the method
 * `spoil`, so that method stays required, and this file translates between it and `inject`.
 */
import type { Cluster, Disks, Links } from "./cluster.ts";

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
export function linksOf({ can: { links } }: Cluster<unknown>): LinkControl {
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
  return { inject: (node, fault) => disks.spoil(node, fault), heal: (node) => disks.heal(node) };
}
