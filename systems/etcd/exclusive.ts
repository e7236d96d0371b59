/** Refuses the workloads that account for every change of the store if something else changes it, however etcd is configured. */
import type { Plan } from "../../core/plan.ts";
import { UsageError } from "../../core/usage-error.ts";
import { ETCD_COMPACTION_SECONDS } from "../../workloads/etcd/watch/lapse.ts";

/** By the names of etcd's flags, without the leading dashes. */
export type Settings = { readonly [flag: string]: string | undefined };

/** The workloads whose checkers account for every revision and compaction of the store. */
const EXCLUSIVE: readonly string[] = ["api", "kv", "mirror", "quiet", "replica", "rights", "snapshot"];
/** A generous allowance for the boot, the recovery and the final reads. */
const BESIDE_LOAD_SECONDS = 180;
const UNIT_SECONDS: { readonly [unit: string]: number } = { ms: 0.001, s: 1, m: 60, h: 3_600 };

export function refuseWorkload({ workload }: Plan, why: string): never {
  throw new UsageError(
    `workload ${workload} ${why}; choose another workload, such as register, watch or lease`,
  );
}

/** `where` names the settings for the user, and `otherIntrusion` says what else changes the store. Throws UsageError. */
export function checkExclusive(
  plan: Plan,
  settings: Settings,
  where: string,
  otherIntrusion?: () => string | undefined,
): void {
  // The plan of a built-in system names no client.
  const { client = "etcd" } = plan;
  if (client !== "etcd" || !EXCLUSIVE.includes(plan.workload)) return;
  const intrusion =
    firstCompactionSeconds(settings) < plan.duration + BESIDE_LOAD_SECONDS
      ? `the auto-compaction of ${where} may run during the test`
      : otherIntrusion?.();
  if (intrusion !== undefined)
    refuseWorkload(plan, `needs a new store that nothing else changes, but ${intrusion}`);
}

export function compactsByItself(settings: Settings): boolean {
  return Number.isFinite(firstCompactionSeconds(settings));
}

/** A retention without a unit counts hours, or in the mode `revision`, revisions. */
function firstCompactionSeconds(settings: Settings): number {
  const parts = [...(settings["auto-compaction-retention"] ?? "").matchAll(/([\d.]+)(ms|s|m|h)?/g)];
  const retention = parts.reduce(
    (sum, [, count, unit = "h"]) => sum + Number(count) * (UNIT_SECONDS[unit] ?? 0),
    0,
  );
  if (retention === 0) return Number.POSITIVE_INFINITY;
  return settings["auto-compaction-mode"] === "revision" ? ETCD_COMPACTION_SECONDS : retention;
}
