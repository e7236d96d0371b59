/** The trials of services with leaders: which fault hits whom, and how long a failover takes. */

import { WAITS } from "../../../../core/cluster/waits.ts";
import type { ClusterEvent } from "../../../../core/cluster.ts";
import { type FaultSpan, FOUND_LEADING, faultSpans } from "../../../../core/history/fault-spans.ts";
import type { Run } from "../../../../core/runner/run.ts";
import { leadersOf } from "../../../../reports/explain/leadership.ts";
import type { SystemDefinition } from "../../../../systems/define.ts";
import type { Space } from "../../space/space.ts";
import type { Hunter } from "../hunter.ts";
import { drawOutlasting, mayOutlast, type Outlasting } from "./outlasting.ts";
import type { Strategy } from "./strategy.ts";

/** The lengths of the partitions that are tried, until one outlasts the failover. */
const LENGTHS = WAITS.filter((wait) => wait < 100);
/** They take turns. A power loss hits all nodes, and the others a leader. */
const FAULTS = ["partition", "power", "partition", "pause", "kill"];
/** A failover is outlasted if it is over after this share of the fault. */
const IN_TIME = 3 / 4;

/** The targets for the leader of each service of programs. */
export function leadersIn({ system, fixed, replicas = {} }: Space): string[] {
  if (system.services === undefined) return [];
  // If only a log shows promotions, the target may be a random node, but the fault is still long enough.
  const hasLeader = ({ program, leads, logs }: Partial<SystemDefinition>): boolean =>
    program !== undefined && (leads ?? logs?.events?.["become-leader"]) !== undefined;
  return Object.entries(system.services).flatMap(([name, given]) => {
    const service = given as Partial<SystemDefinition>;
    const size = Math.min(...(replicas[name] ?? [fixed.services?.[name]?.replicas ?? 1]));
    return hasLeader(service) && service.admin === undefined && size > 1 ? `${name}:leaders` : [];
  });
}

/** Takes each leader's faults in turn. Each has the shortest length that is not known to be too short. */
export function failovers(hunter: Hunter): Strategy {
  const { space, outlaster } = hunter;
  /** For each target and each length of a partition that was tried, whether one has outlasted the failover. */
  const outlasts = new Map<string, boolean>();
  let taken = 0;
  const choose = (isPossible: (aimed: Outlasting) => boolean): Outlasting | undefined => {
    const leaders = leadersIn(space);
    const all = FAULTS.flatMap((fault) =>
      (fault === "power" ? leaders.slice(0, 1).map(() => "all") : leaders).map((target) => {
        const wait = LENGTHS.find((each) => outlasts.get(`${target} ${each}`) !== false);
        return { wait: wait ?? (LENGTHS[0] as number), fault, target };
      }),
    ).filter(isPossible);
    return all.length === 0 ? undefined : all[taken++ % all.length];
  };
  return {
    applies: () => space.fixed.target === undefined && mayOutlast(space, "failover"),
    propose: (turn, work) =>
      drawOutlasting(hunter, turn, (isAllowed) =>
        choose((each) => isAllowed(each.fault) && outlaster.affords(each, work)),
      ),
    absorb({ task: { draft }, seen }) {
      const key = `${draft.target} ${draft.outlasts}`;
      if (seen && draft.target !== undefined && draft.faults[0] === "partition")
        outlasts.set(key, seen.hasFailedOver === true || outlasts.get(key) === true);
    },
  };
}

/** Whether another node took over from the leader `target` in good time, during the run's first fault. */
export function hasFailedOver(run: Run, target: string): boolean {
  const [span] = faultSpans(run.history);
  if (span === undefined) return false;
  const isConcerned = ({ node }: Pick<ClusterEvent, "node">): boolean =>
    node.replace(/-\d+$/, ":leaders") === target;
  const probes = run.trace.filter((event) => event.kind === FOUND_LEADING && isConcerned(event));
  const promotions = leadersOf(run, run.history.end).filter(isConcerned);
  return (
    promotions.some(({ from, isElected }) => isElected !== false && isInTime(span, from)) ||
    new Set(probes.map(({ node }) => node)).size > 1
  );
}

function isInTime({ from, until }: FaultSpan, time: number): boolean {
  return time > from && time <= from + IN_TIME * (until - from);
}
