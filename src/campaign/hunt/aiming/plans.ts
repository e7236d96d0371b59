/** Makes the plan of an aimed trial. The plan follows from the trial's draft, so that a later hunt can repeat the trial. */
import { settingsOf } from "../../../../core/plan/hints.ts";
import type { PlanInput } from "../../../../core/plan.ts";
import { seededRandom } from "../../../../core/runtime/random.ts";
import { playedFaults } from "../../../../core/script/play.ts";
import { optionsOf } from "../../../../core/system.ts";
import { durationFor } from "../../../search/dense/outages.ts";
import { drawPlan } from "../../space/draw.ts";
import { applies, type Space, type WorkloadChoice, whyRefused } from "../../space/space.ts";
import { type Parent, WeightedChooser } from "../chooser.ts";
import { declaredFailover, expectedFailover, madeDense } from "../dense.ts";
import type { Aim, Draft } from "../draft.ts";
import { choiceKey } from "../strategies/avoiding.ts";
import type { Trial, Turn } from "../strategies/strategy.ts";
import { joinedScripts } from "./scripts.ts";

/** The operations per second of a workload's successive trials. Leases get old under a slow load, and a fast load has races. */
const RATES = { dense: [80, 30, 200], brief: [120], calm: [400], busy: [400] };
/** For how many outages a load has room. */
const OUTAGES = { dense: 11, brief: 2 };
/** The seconds of a load without faults grow with the weight of its workload. */
const CALM = { least: 3, perWeight: 1.5 };
/** The seconds of the load on one key. */
const BUSY = 4;
/** Seconds. Even a store that fails over slowly gets several trials in a few minutes. */
const LONGEST_LOAD = 25;
/** The choices that waste the least time. A client whose request hangs tests nothing, and a run ends by outwaiting its leases. */
const PREFERRED: Preferred = { concurrency: [10, 20], "lease.maxTtl": [2, 5], "registry.maxTtl": [2] };
type Preferred = { readonly [label: string]: readonly unknown[] };
const TURNS_WITH_ALL_OPERATIONS = 4;
/** How long a script waits for service that the store does not owe, in failovers. */
const OUTAGE_WAIT = 3;
/** The system's options are varied so many times, by drawing this share of them again. */
const CLIMB = { steps: 30, change: 0.3 };

/** The smallest cluster that can fail over, since each node costs real CPU time. */
export function sizeOf({ nodes }: Space): number {
  return Math.min(...nodes.filter((count) => count > 2), Math.max(...nodes));
}

/** Draws the choices that the draft lacks. Undefined if no such plan can be run. */
export function aimedTrial(space: Space, draft: Draft, { weight }: Pick<Turn, "weight">): Trial | undefined {
  const { aim, seed } = draft;
  const workload = space.workloads.find(({ name }) => name === draft.workload);
  if (aim === undefined || workload === undefined) return undefined;
  const nodes = aim.kind === "calm" ? Math.min(...space.nodes) : sizeOf(space);
  const boots = aim.kind === "scripts" ? joinedScripts(space, workload.name, nodes, aim.hasLeader) : [];
  const script = boots[aim.turn % boots.length];
  const faults = (playedFaults({ script }) ?? draft.faults).flatMap((name) =>
    space.faults.filter((fault) => fault.name === name && applies(space, fault, workload.name)),
  );
  const preferred: Preferred = {
    ...PREFERRED,
    ...(aim.kind === "busy" && { [`${workload.name}.keys`]: [1] }),
    timeout: aim.kind === "calm" || aim.kind === "busy" || aim.isPatient ? [5] : [1],
  };
  const choiceWeight = (label: string, value: unknown): number =>
    preferred[label]?.includes(value) === false ? 0 : (weight?.(choiceKey(label, value)) ?? 1);
  const preferences = { faults, faultWeight: () => 1, choiceWeight, calm: true, longest: 0 };
  const draw = (step: number, parent: Parent) => {
    const { pick, choices } = new WeightedChooser(preferences, seededRandom(seed).fork(step), parent);
    const chooser = { pick, faults: () => faults, longest: 0 };
    const plan = drawPlan({ ...space, nodes: [nodes] }, varied(workload, aim), seed, chooser);
    return { plan, draft: { ...draft, choices }, slowness: slownessOf(space, plan, aim) };
  };
  const draws = [draw(0, { draft, change: 0 })];
  // A recalled draft has made its choices.
  for (let step = 1; step < CLIMB.steps && Object.keys(draft.choices).length === 0; step++) {
    draws.push(draw(step, { draft: (draws[0] as Trial).draft, change: CLIMB.change }));
    draws.sort((a, b) => a.slowness - b.slowness);
  }
  for (const { plan: drawn, draft } of draws) {
    const failover = expectedFailover(space, drawn, aim.failoverRatio);
    const own = script
      ? scripted(space, drawn, script, failover)
      : loaded(space, drawn, workload, aim, failover);
    const plan = { failFast: true, ...own };
    if (whyRefused(space, plan) === undefined) return { plan, draft };
  }
  return undefined;
}

/** A drawn option may switch operations off. A hunt that has so few trials does not draw such values at first. */
function varied(workload: WorkloadChoice, { kind, turn }: Aim): WorkloadChoice {
  if (kind === "scripts") return { ...workload, options: {} };
  if (turn >= TURNS_WITH_ALL_OPERATIONS) return workload;
  const options = Object.entries(workload.options).map(([name, values]) => [
    name,
    values.filter((value) => value !== 0 && typeof value !== "boolean"),
  ]);
  return { ...workload, options: Object.fromEntries(options) };
}

/**
 * Low for options with which the system fails over soon, and soon does its rare work, such as snapshots. Frequent snapshots
 * hide mistakes in the repair of a log, so scripts and every second dense trial do not seek them. A machine that is
 * too slow already gets any options.
 */
function slownessOf(space: Space, plan: PlanInput, { kind, turn, isPatient }: Aim): number {
  if (isPatient) return 0;
  const isEager = kind === "brief" || (kind === "dense" && turn % 2 === 0);
  const { least, eager } = (isEager && space.system.shrinking) || {};
  const options = Object(optionsOf(space.system, plan));
  const distances = Object.entries({ ...least, ...eager }).map(
    ([name, value]) => Math.abs(Math.log((1 + Number(options[name])) / (1 + Number(value)))) || 0,
  );
  const distance = distances.reduce((sum, each) => sum + each / distances.length, 0);
  return 5 * Math.log(declaredFailover(space, plan)) + distance;
}

function scripted(
  { fixed }: Space,
  drawn: PlanInput,
  script: PlanInput["script"],
  failover: number,
): PlanInput {
  const { rate: _, duration: __, faultInterval: ___, maxOvertime: ____, ...plan } = drawn;
  return {
    scriptTiming: "exact",
    outageWait: Math.ceil(OUTAGE_WAIT * failover),
    ...plan,
    // A request to a leader that is cut off should still wait when that leader comes back.
    timeout: fixed.timeout ?? (plan.timeout ?? 0) + Math.ceil(failover),
    script,
  };
}

function loaded(
  space: Space,
  drawn: PlanInput,
  { weight }: WorkloadChoice,
  aim: Aim,
  failover: number,
): PlanInput {
  const kind = aim.kind === "scripts" ? "dense" : aim.kind;
  const rate = RATES[kind][aim.turn % RATES[kind].length];
  const seconds = (outages: number): number => durationFor(outages, failover, space.fixed.faultDuration);
  const [least, wanted] =
    kind === "calm" || kind === "busy"
      ? [CALM.least, kind === "busy" ? BUSY : CALM.perWeight * weight]
      : [seconds(1), seconds(OUTAGES[kind])];
  const duration = Math.max(least, Math.min(wanted, LONGEST_LOAD));
  const leader = aim.hasLeader ? "leader" : "leaders";
  // Drawn options may throttle a fast load, or answer its reads without a round trip.
  const options = kind === "busy" && { [space.system.name]: settingsOf(space.fixed, space.system.name) };
  const hasSlowLink = (kind === "busy" || kind === "dense") && mayDelay(space);
  return madeDense(space, { ...drawn, ...options }, { duration, rate }, { failover, leader, hasSlowLink });
}

/** Whether a link may be slow for a whole load, which the user's limits on faults would forbid. */
function mayDelay({ faults, fixed }: Space): boolean {
  const isLimited = (fixed.target ?? fixed.faultDuration ?? fixed.maxFaultDuration) !== undefined;
  return !isLimited && faults.some(({ name }) => name === "delay");
}
