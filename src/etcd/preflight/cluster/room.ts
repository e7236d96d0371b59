/** Whether the cluster can take a preflight's writes. A database that reaches its quota stops all writes to the cluster. */
import { distinct, size } from "../figures.ts";
import type { Missing } from "../finding.ts";
import type { PreflightOptions } from "../options.ts";
import { gauge } from "./metrics.ts";
import { type Cluster, leftOut, type Node, statusOf } from "./survey.ts";

/** From this share of the quota on, `health` warns and nothing is written. */
export const QUOTA_WARN = 0.8;
/** Many times what a preflight writes. Deleting its keys frees nothing until the next compaction. */
const LEAST_FREE_BYTES = 4 << 20;

export interface Space {
  readonly name: string;
  readonly alarms: readonly string[];
  readonly dbBytes: number;
  /** Infinite if the member has none; undefined if it is not known. */
  readonly quotaBytes: number | undefined;
}

/** Asks the members again. Undefined if there is ample room. Throws ApiError. */
export async function findLackOfRoom(
  cluster: Cluster,
  options: PreflightOptions,
): Promise<Missing | undefined> {
  // Each member has its own file and quota, and one that is full raises the alarm for all.
  const absent = leftOut(cluster, cluster.nodes, "voters only");
  if (absent !== undefined)
    return { ...absent, missing: `writes need room on every member; ${absent.missing}` };
  const spaces = cluster.nodes.map(async (node) => {
    const { alarms, dbBytes } = await statusOf(node.connection);
    return { name: node.name, alarms, dbBytes, quotaBytes: lowestQuota(node, options.quotaBytes) };
  });
  return lackOfRoom(await Promise.all(spaces));
}

export function lackOfRoom(spaces: readonly Space[]): Missing | undefined {
  const alarms = distinct(spaces.flatMap((space) => space.alarms));
  if (alarms.length > 0)
    return {
      missing: `nothing is written while the alarm ${alarms.join(", ")} is active`,
      remedy: "clear the cause, and run etcdctl alarm disarm",
    };
  for (const { name, dbBytes, quotaBytes } of spaces) {
    if (quotaBytes === undefined)
      return {
        missing: `nothing is written, since ${name} does not show its quota`,
        remedy: "give --quota-backend-bytes",
      };
    if (dbBytes >= QUOTA_WARN * quotaBytes || quotaBytes - dbBytes < LEAST_FREE_BYTES)
      return {
        missing: `nothing is written, since ${name} has little room: ${size(dbBytes)} of ${size(quotaBytes)} are used`,
        remedy: `compact and defragment, or raise the quota, until under ${100 * QUOTA_WARN}% are used and ${size(LEAST_FREE_BYTES)} are free`,
      };
  }
  return undefined;
}

/** A flag cannot make room that the member says it lacks. */
function lowestQuota({ status, metrics }: Node, given: number | undefined): number | undefined {
  const shown = status.quotaBytes || gauge(metrics, "etcd_server_quota_backend_bytes");
  if (shown === undefined) return given;
  const unlimited = Number.POSITIVE_INFINITY;
  return Math.min(shown > 0 ? shown : unlimited, given ?? unlimited);
}
