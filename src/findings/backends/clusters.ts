/** A pass on one attached cluster says nothing about another, so a folder of results holds the findings of only one. */
import { describeSet } from "../../../cluster/attached/kubernetes/stateful-set.ts";
import { authorityOf } from "../../../cluster/attached/targets.ts";
import { unlessThrown } from "../../../core/attempt.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { ATTACHED } from "../../attached/backend.ts";
import { attachedIn } from "../../project/attached.ts";
import { type Registry, systemOf } from "../../registry.ts";
import { readBugs } from "../set/bug-set.ts";

/** The StatefulSet or the endpoints that the project attaches to, if it names any. */
export function clustersOf(system: string, backend: string, project: Registry): [string[]] | undefined {
  if (backend !== ATTACHED) return undefined;
  const cluster = unlessThrown(() => attachedIn(project).clusterOf(systemOf({ system }, project), []));
  if (cluster?.kubernetes !== undefined) return [[describeSet(cluster.kubernetes)]];
  return cluster && [cluster.targets.map((target) => authorityOf(target) + target.path)];
}

/** Call it before the system is tested on an attached cluster. A cluster stays the same if members join or leave. */
export function requireSameCluster(system: string, store: string, project: Registry): void {
  const [present] = clustersOf(system, ATTACHED, project) ?? [];
  for (const { record } of present ? readBugs(store).bugs : []) {
    const names = record.system === system ? record.clusters?.flat() : undefined;
    if (names?.every((name) => !present?.includes(name)))
      throw new UsageError(
        `${store} has the finding ${record.id} of another cluster (${names.join(", ")}); give each cluster its own folder with --store. If that cluster is gone, retire the finding`,
      );
  }
}
