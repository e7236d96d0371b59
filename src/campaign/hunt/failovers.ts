/** The trials of a system with leaders: which fault hits whom, and how long a failover takes. */
import type { ClusterEvent } from "../../../core/cluster.ts";
import { type FaultSpan, FOUND_LEADING, faultSpans } from "../../../core/history/fault-spans.ts";
import type { PlanInput } from "../../../core/plan.ts";
import type { Run } from "../../../core/runner/run.ts";
import { isInferred } from "../../../core/runner/store/leaders.ts";
import { WAITS } from "../../../core/search/waits.ts";
import { namesLeaders } from "../../../nemesis/network/partition.ts";
import { leadersOf } from "../../../reports/explain/leadership.ts";
import type { SystemDefinition } from "../../../systems/define.ts";
import { builtins } from "../../registry.ts";
import type { Space } from "./space.ts";

interface Aimed {
  /** Seconds. */
  readonly wait: number;
  readonly fault: string;
  readonly target: string;
}

/** The lengths of the partitions that are tried, until one outlasts the failover. */
const LENGTHS = WAITS.filter((wait) => wait < 100);
/** They take turns. A power loss hits all nodes, and the others a leader. */
const FAULTS = ["partition", "power", "partition", "pause", "kill"];
/** A failover is outlasted if it is over after this share of the fault. */
const IN_TIME = 3 / 4;
/** A leader that is cut off may take writes for only a second. */
const LOAD = { rate: 10, mostOperations: 400 };

/** The targets for the leader of each service of programs. Built-in systems and stores have trials of their own. */
function leadersIn(
  { system, fixed, nodes, replicas = {}, deterministic }: Space,
  hasShownOne: boolean,
): string[] {
  if (!deterministic || fixed.target !== undefined || builtins.systems.includes(system)) return [];
  // If only a log shows promotions, the target may be a random node, but the fault is still long enough.
  const hasLeader = ({ program, leads, logs }: Partial<SystemDefinition>): boolean =>
    hasShownOne || (program !== undefined && (leads ?? logs?.events?.["become-leader"]) !== undefined);
  if (system.services === undefined) return hasLeader(system) && Math.min(...nodes) > 1 ? ["leaders"] : [];
  return Object.entries(system.services).flatMap(([name, given]) => {
    const service = given as Partial<SystemDefinition>;
    const size = Math.min(...(replicas[name] ?? [fixed.services?.[name]?.replicas ?? 1]));
    return hasLeader(service) && service.admin === undefined && size > 1 ? `${name}:leaders` : [];
  });
}

export class Failovers {
  /** Whether a trial has found a leader in a store that names none. */
  hasInferredLeader = false;
  /** For each target and each length of a partition that was tried, whether one has outlasted the failover. */
  readonly #outlasts = new Map<string, boolean>();
  #turn = 0;

  absorb({ wait, fault, target }: Aimed, hasFailedOver: boolean): void {
    const key = `${target} ${wait}`;
    if (fault === "partition") this.#outlasts.set(key, hasFailedOver || this.#outlasts.get(key) === true);
  }

  /** The next of each leader's faults that `isPossible`. It has the shortest length that is not known to be too short. */
  next(space: Space, isPossible: (aimed: Aimed) => boolean): Aimed | undefined {
    const leaders = leadersIn(space, this.hasInferredLeader);
    const shortest = LENGTHS[0] as number;
    const all = FAULTS.flatMap((fault): Aimed[] =>
      fault === "power"
        ? leaders.slice(0, 1).map(() => ({ wait: shortest, fault, target: "all" }))
        : leaders.map((target) => {
            const wait = LENGTHS.find((each) => this.#outlasts.get(`${target} ${each}`) !== false);
            return { wait: wait ?? shortest, fault, target };
          }),
    ).filter(isPossible);
    return all.length === 0 ? undefined : all[this.#turn++ % all.length];
  }
}

/** Aims a plan with one fault. `margin` is the seconds of load beside the fault's. */
export function aimedAt(
  plan: PlanInput,
  { wait, target }: Omit<Aimed, "fault">,
  margin: number,
  fixed: PlanInput,
): PlanInput {
  const duration = wait + margin;
  return {
    ...plan,
    target,
    duration,
    rate: fixed.rate ?? Math.min(LOAD.rate, Math.ceil(LOAD.mostOperations / duration)),
    faultInterval: fixed.faultInterval ?? margin / 2,
    ...(namesLeaders(target) && { faultDuration: wait }),
  };
}

/** Whether another node took over from the leader `target` in good time, during the run's first fault. */
export function hasFailedOver(run: Run, target: string): boolean {
  const [span] = faultSpans(run.history);
  if (span === undefined) return false;
  const isConcerned = ({ node }: Pick<ClusterEvent, "node">): boolean =>
    target === "leaders" || node.replace(/-\d+$/, ":leaders") === target;
  const probes = run.trace.filter((event) => event.kind === FOUND_LEADING && isConcerned(event));
  const trace = probes.length > 0 ? run.trace.filter((event) => !isInferred(event)) : run.trace;
  const promotions = leadersOf({ ...run, trace }, run.history.end).filter(isConcerned);
  return (
    promotions.some(({ from, isElected }) => isElected !== false && isInTime(span, from)) ||
    new Set(probes.map(({ node }) => node)).size > 1
  );
}

function isInTime({ from, until }: FaultSpan, time: number): boolean {
  return time > from && time <= from + IN_TIME * (until - from);
}
