/**
 * The smallest scripts by roles, which show most bugs of a replicated store. The shrinker tries them in place of a failing
 * run, and a finding is gone only if those with its faults pass.
 */
import { CONCLUDE, type Plan } from "../plan.ts";
import { withFewerNodes } from "../regions.ts";
import type { Step } from "../script/steps.ts";
import { scripted } from "./script.ts";

/** What is known of a store. Both hold unless they are false. */
export interface StoreStyle {
  readonly hasLeader?: boolean;
  /** Whether the others serve while one node is away. */
  readonly failsOver?: boolean;
}

/** The faults of the scripts, in the order in which the shrinker prefers them. */
const HITS: readonly Step[] = [
  { fault: "kill", target: "leader", as: "old" },
  { fault: "kill", target: "follower", as: "behind" },
  { fault: "kill", target: "all", duration: 0, as: "restarted" },
  { fault: "partition", target: "leader", as: "old" },
  { fault: "partition", target: "follower", as: "behind" },
  { fault: "partition", target: "follower|leader", as: "behind" },
  { fault: "pause", target: "leader", as: "old" },
  ...["all", "followers", "leader"].map((target) => ({
    fault: "power",
    target,
    duration: 0,
    as: "restarted",
  })),
];
/** The roles that a plan's `target` covers. Any other target names nodes, services or regions, and covers no role. */
const ROLES_OF_TARGET: ReadonlyMap<string, readonly string[]> = new Map([
  ["leaders", ["leader"]],
  ["followers", ["follower", "followers"]],
  ["one", ["leader", "follower"]],
  ["minority", ["leader", "follower"]],
]);
/** The writes to a leader that is away. They outnumber those of its successors, so that its log is the longer one. */
const STRANDED_WRITES = 16;

/** The scripts with at most one of the plan's faults, on three nodes with its settings. The first has no fault. */
export function smallScripts(plan: Plan, style: StoreStyle = {}): Plan[] {
  const failsOver = plan.nodes > 2 && style.failsOver !== false;
  const ofHit = (hit: Step): Step[][] => {
    const opening = [{ f: "write" }, hit];
    if (hit.duration !== undefined) return [[...opening, { f: "read" }, { f: "read", on: hit.as }]];
    const where = failsOver ? {} : { on: "rest" };
    const missed = [
      ...opening,
      // Code often has one path for a key that it knows, and one for a new key.
      { f: "write", ...where },
      { f: "write", key: "r1", ...where },
      { f: "read", on: hit.as },
      { heal: hit.as },
      { f: "read", on: hit.as },
    ];
    // The first reads of a successor are stale only until it has written.
    const hasSuccessor = failsOver && hit.target === "leader" && hit.fault !== "pause";
    return hasSuccessor ? [missed, [...opening, { f: "read" }]] : [missed];
  };
  return plansOf([[{ f: "write" }, { f: "read", on: "all" }], ...HITS.flatMap(ofHit)], plan, style);
}

/** The same faults, each followed by two failovers. The nodes that were hit then belong to a bare majority. */
export function failoverScripts(plan: Plan, style: StoreStyle = {}): Plan[] {
  if (plan.nodes < 3 || style.failsOver === false || style.hasLeader === false) return [];
  const failover = (as: string, heal: string | undefined): Step[] => [
    { f: "write" },
    { fault: "partition", target: "leader", as },
    { heal },
    { f: "read" },
    { f: "read", on: "rest" },
  ];
  const ofHit = (hit: Step): Step[] => [
    { f: "write" },
    hit,
    ...(hit.as === "old" && hit.fault !== "kill"
      ? [{ f: "write", key: "r1", on: "old", times: STRANDED_WRITES }]
      : []),
    ...failover("next", hit.as),
    ...failover("last", "next"),
  ];
  return plansOf(HITS.map(ofHit), plan, style);
}

/** The same faults after or during many writes, for a failure that needs a snapshot or a long log. */
export function longScripts(plan: Plan, writes: number, style: StoreStyle = {}): Plan[] {
  const many: Step = { f: "write", key: "r1", times: writes };
  const ofHit = (hit: Step): Step[] => [
    { f: "write" },
    ...(hit.duration === undefined ? [hit, many, { heal: hit.as }] : [many, hit]),
    { f: "read" },
    { f: "read", on: hit.as },
  ];
  const hits = HITS.filter(({ target, duration }) =>
    duration === undefined ? target === "follower" && plan.nodes > 2 && style.failsOver !== false : true,
  );
  return plansOf(hits.map(ofHit), plan, style);
}

function plansOf(scripts: readonly Step[][], given: Plan, { hasLeader }: StoreStyle): Plan[] {
  const plan = withFewerNodes(given, 3);
  if (plan.workload !== "register" || plan.services !== undefined || plan.nodes < 2) return [];
  return scripts.flatMap((steps, i) => {
    if (!steps.every((step) => isAllowed(step, plan))) return [];
    return {
      ...playing(plan, hasLeader === false ? steps.map(withNodes) : steps),
      seed: (plan.seed + i) % Number.MAX_SAFE_INTEGER,
    };
  });
}

/** The plan with these steps in place of its load or script. It has no last stage, whose faults no step would name. */
export function playing(plan: Plan, steps: readonly Step[]): Plan {
  const { future: _, branches: __, ...rest } = scripted(plan, [{ at: 0, f: CONCLUDE, value: null }]);
  return {
    ...rest,
    scriptSteps: [...steps],
    faults: [...new Set(steps.flatMap(({ fault }) => fault ?? []))],
    duration: plan.duration,
    concurrency: Math.max(plan.concurrency, plan.nodes),
    availability: { ...plan.availability, minority: false },
  };
}

function withNodes(step: Step): Step {
  const target = step.target?.replace("leader", "n1").replace(/followers?/, "n2");
  return target === undefined ? step : { ...step, target };
}

/** A plan that limits its faults may describe a store that survives no others. */
function isAllowed({ fault, target: role = "" }: Step, { faults, target, maxFaultDuration }: Plan): boolean {
  if (fault === undefined) return true;
  const isCovered = target === undefined || target === "all" || ROLES_OF_TARGET.get(target)?.includes(role);
  return faults.includes(fault) && isCovered === true && maxFaultDuration === undefined;
}
