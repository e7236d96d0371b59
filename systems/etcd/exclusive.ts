/** Refuses the workloads whose model of the store does not fit etcd's settings, however etcd is configured. */

import { parseDuration } from "../../cluster/services/go-duration.ts";
import type { Plan } from "../../core/plan.ts";
import { UsageError } from "../../core/usage-error.ts";
import { MAX_REQUEST_BYTES, MAX_TXN_OPS } from "../../workloads/etcd/conformance/model/validation.ts";
import { ETCD_COMPACTION_SECONDS } from "../../workloads/etcd/watch/lapse.ts";

/** By the names of etcd's flags, without the leading dashes. */
export type Settings = { readonly [flag: string]: string | undefined };

/** The workloads whose checkers account for every revision and compaction of the store. */
const EXCLUSIVE: readonly string[] = ["api", "kv", "mirror", "quiet", "replica", "rights", "snapshot"];
/** A generous allowance for the boot, the recovery and the final reads. */
const BESIDE_LOAD_SECONDS = 180;
const DEFAULT_LIMITS = { "max-txn-ops": MAX_TXN_OPS, "max-request-bytes": MAX_REQUEST_BYTES };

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
  if (plan.workload === "api") checkLimits(plan, settings, where);
}

/** Under a lower limit, the server may refuse any request. A higher one matters only to the requests that test it. */
function checkLimits(plan: Plan, settings: Settings, where: string): void {
  const { invalid, limits } = plan.workloadOptions;
  for (const [flag, usual] of Object.entries(DEFAULT_LIMITS)) {
    const limit = Number(settings[flag] ?? usual);
    if (limit === usual) continue;
    const why = `expects etcd's default of ${usual} for --${flag}, but ${where} sets it to ${settings[flag]}`;
    if (limit < usual) refuseWorkload(plan, why);
    if (invalid !== false && limits !== false)
      throw new UsageError(`workload api ${why}; add --set workloadOptions.limits=false`);
  }
}

export function compactsByItself(settings: Settings): boolean {
  return Number.isFinite(firstCompactionSeconds(settings));
}

/** A retention without a unit counts hours, or in the mode `revision`, revisions. */
function firstCompactionSeconds(settings: Settings): number {
  const given = settings["auto-compaction-retention"] ?? "";
  const retention = (parseDuration(given.replace(/^\d+$/, "$&h")) ?? 0) / 1_000;
  if (retention === 0) return Number.POSITIVE_INFINITY;
  return settings["auto-compaction-mode"] === "revision" ? ETCD_COMPACTION_SECONDS : retention;
}
