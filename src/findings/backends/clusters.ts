/** Which attached clusters have shown a finding. A pass on another cluster says nothing about those. */
import { describeSet } from "../../../cluster/attached/kubernetes/stateful-set.ts";
import { authorityOf } from "../../../cluster/attached/targets.ts";
import { unlessThrown } from "../../../core/attempt.ts";
import { ATTACHED } from "../../attached/backend.ts";
import { attachedIn } from "../../project/attached.ts";
import { type Registry, systemOf } from "../../registry.ts";
import type { FindingRecord } from "../records.ts";

type Found = Pick<FindingRecord, "system" | "backend" | "clusters">;

/** A cluster that gets new addresses every night would otherwise fill the record. */
const MOST_CLUSTERS = 10;

/** The clusters of a finding that the present one has just shown, the latest first. */
export function clustersAfter(found: Found, project: Registry): FindingRecord["clusters"] {
  const present = presentCluster(found, project);
  if (present === undefined) return found.clusters;
  const others = (found.clusters ?? []).filter((each) => !isSame(each, present));
  return [present, ...others].slice(0, MOST_CLUSTERS);
}

/** Why passes on the attached cluster do not count, if only other clusters have shown the finding. */
export function whyOtherCluster(found: Found, project: Registry): string | undefined {
  const { clusters = [] } = found;
  const present = clusters.length > 0 ? presentCluster(found, project) : undefined;
  if (present === undefined || clusters.some((each) => isSame(each, present))) return undefined;
  return `the bug was found on another cluster (${clusters[0]?.join(", ")}), so passing runs on this one (${present.join(", ")}) do not prove a fix`;
}

/** The StatefulSet or the endpoints that the project attaches to, if it names any. */
function presentCluster({ system, backend }: Found, project: Registry): string[] | undefined {
  if (backend !== ATTACHED) return undefined;
  const cluster = unlessThrown(() => attachedIn(project).clusterOf(systemOf({ system }, project), []));
  if (cluster?.kubernetes !== undefined) return [describeSet(cluster.kubernetes)];
  return cluster?.targets.map((target) => authorityOf(target) + target.path);
}

/** A cluster stays the same if members join or leave. */
function isSame(one: readonly string[], other: readonly string[]): boolean {
  return one.some((name) => other.includes(name));
}
