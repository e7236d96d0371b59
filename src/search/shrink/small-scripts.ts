/** Small scripts as plans, which the shrinker tries in place of a failing run. */

import { withFewerNodes } from "../../../core/plan/regions.ts";
import { CONCLUDE, type Plan } from "../../../core/plan.ts";
import { whyBeyondLimits } from "../../../core/script/limits.ts";
import { scripted } from "../../../core/script/recorded.ts";
import type { Step } from "../../../core/script/steps.ts";
import { type Operations, underWorkload } from "../scripts/operations.ts";
import { outage, type Round, restart } from "../scripts/rounds.ts";
import { ScriptWriter } from "../scripts/writer.ts";

/** What is known of a store and its workload. */
export interface StoreStyle {
  readonly hasLeader: boolean;
  /** Whether the others may be expected to serve while one node is away. */
  readonly failsOver: boolean;
  /** Undefined if the plan cannot be assembled. */
  readonly operations: Operations | undefined;
  /** The operator's requests that a script may make. */
  readonly requests: readonly string[];
}

/**
 * The rounds in the order in which the shrinker prefers them. A reader understands a kill most easily. The search lists
 * fewer, since it only has to show a bug, while a finding should hit no more nodes and links than its bug needs.
 */
const ROUNDS: readonly Round[] = [
  outage("kill", "leader"),
  outage("kill", "follower"),
  restart("kill", "all"),
  ...["leader", "follower", "follower|leader"].map((target) => outage("partition", target)),
  outage("pause", "leader"),
  ...["all", "followers", "leader", "follower"].map((target) => restart("power", target)),
];
const ROUNDS_OF_REQUESTS = [outage("partition", "follower"), restart("power", "all"), restart("kill", "all")];

/** The scripts with at most one of the plan's faults, on three nodes with its settings. The first has no fault. */
export function smallScripts(plan: Plan, style: StoreStyle): Plan[] {
  const writer = writerOf(plan, style);
  const operations = [undefined, ...(style.operations?.further ?? [])];
  const scripts = operations.flatMap((operation): Step[][] => [
    [{ f: "write" }, ...(operation === undefined ? [] : [{ f: operation }]), { f: "read", on: "all" }],
    ...ROUNDS.flatMap((round) => writer.briefly({ ...round, operation })),
    ...style.requests.map((request) => writer.ofRequest(request, operation)),
  ]);
  return plansOf(scripts, plan, style);
}

/** An operator's request while a node is away, or just before all nodes restart. */
export function requestScripts(plan: Plan, style: StoreStyle): Plan[] {
  const writer = writerOf(plan, style, false);
  const scripts = [undefined, ...(style.operations?.further ?? [])].flatMap((operation) =>
    style.requests.flatMap((request) =>
      ROUNDS_OF_REQUESTS.map((round) => writer.ofRound({ ...round, operation, request })),
    ),
  );
  return plansOf(scripts, plan, style);
}

/** The faults of the small scripts, each followed by two failovers. The nodes that were hit then belong to a bare majority. */
export function failoverScripts(plan: Plan, style: StoreStyle): Plan[] {
  if (plan.nodes < 3 || !style.failsOver) return [];
  const writer = writerOf(plan, style);
  return plansOf(
    ROUNDS.map((round) => writer.ofRound(round)),
    plan,
    style,
  );
}

/** The same faults after or during so many writes. */
export function longScripts(plan: Plan, writes: number, style: StoreStyle): Plan[] {
  const writer = writerOf(plan, style);
  const canLag = plan.nodes > 2 && style.failsOver;
  const suitable = ROUNDS.filter(({ target, lasts }) => !lasts || (target === "follower" && canLag));
  return plansOf(
    suitable.map((round) => writer.withManyWrites(round, writes)),
    plan,
    style,
  );
}

function writerOf(plan: Plan, { hasLeader, failsOver }: StoreStyle, hasEnding = true): ScriptWriter {
  const { nodes } = withFewerNodes(plan, 3);
  return new ScriptWriter({
    nodes,
    hasLeader,
    failsOver: failsOver && nodes > 2,
    readsFollowers: true,
    hasEnding,
  });
}

/** A script that only runs the random load is no smaller than a short run, so only single calls are tried. */
function plansOf(scripts: readonly Step[][], given: Plan, { operations, hasLeader }: StoreStyle): Plan[] {
  const plan = withFewerNodes(given, 3);
  if (operations?.single === undefined || plan.services !== undefined || plan.nodes < 2) return [];
  return scripts.flatMap((steps, i) => {
    if (whyBeyondLimits(steps, plan) !== undefined) return [];
    return {
      ...playing(plan, underWorkload(steps, operations, hasLeader)),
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
