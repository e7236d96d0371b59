/** Whether a plan has probes, which calls they are, and how often they are sent. */
import type { Fault } from "../../core/fault.ts";
import type { Signature } from "../../core/history/op.ts";
import { isProbed } from "../../core/plan/measured.ts";
import type { Plan } from "../../core/plan.ts";
import { isOpenLoop } from "../../core/runner/arrivals.ts";
import type { ProberSetup } from "../../core/runner/interfaces.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { playOf } from "../../core/script/play.ts";
import { UsageError } from "../../core/usage-error.ts";
import type { Probe, ProberCalls, Workload, WorkloadFactory } from "../../core/workload.ts";
import type { SystemDefinition } from "../../systems/define.ts";
import { etcdProbes } from "../../workloads/etcd/client/probes.ts";
import { clientOf } from "../registry.ts";

const USUAL_INTERVAL = 0.1;
/** A SQL client needs a connection for each probe that hangs, and a stock database takes only about 100 connections. */
const MOST_HANGING_PER_KIND = 10;
/** Probes that only confirm faults have at least this interval, and take at most this share of the plan's rate. */
const CONFIRMING = { interval: 0.5, share: 1 / 2 };
/** A write and a read. */
const MOST_KINDS = 2;

/** In seconds, if the plan has probes. */
export function probeIntervalOf({ probeInterval, timeout }: Plan, { clients }: SystemDefinition): number {
  const least = "transaction" in clients ? timeout / MOST_HANGING_PER_KIND : 0;
  return probeInterval ?? Math.max(USUAL_INTERVAL, least);
}

/** Throws UsageError for a limit, in seconds, that the gaps between the probes of a healthy system could break. */
export function requireResolution(name: string, limit: number | undefined, interval: number): void {
  if (limit !== undefined && limit < 2 * interval)
    throw new UsageError(
      `${name}: the limit of ${limit} s is below twice the ${interval} s between two probes; raise the limit, or lower probeInterval`,
    );
}

/** Undefined if the workload declares no probes. They may be known only after its setup. */
export function probeCallsOf(
  workload: Workload<Signature, unknown>,
  factory: WorkloadFactory<unknown>,
): Pick<ProberSetup, "probes" | "open"> | undefined {
  if (workload.onlyObserves) return undefined;
  const declared = workload.probes ?? (workload.singleCalls && (() => workload.singleCalls ?? []));
  const isOfEtcd = clientOf(factory) === "etcd" && workload.probes === undefined;
  const own = workload.prober ?? (isOfEtcd ? (etcdProbes as ProberCalls<unknown>) : undefined);
  if (own !== undefined) return { ...own, probes: () => writeAndRead(own.probes) };
  return declared && { probes: () => writeAndRead(declared()) };
}

function writeAndRead(probes: readonly Probe[]): Probe[] {
  return [false, true].flatMap((isRead) => probes.find((probe) => probe.isRead === isRead) ?? []);
}

/**
 * The probes of a plan that has asked for none, if one of its faults needs them. They go to somebody's real cluster, so they
 * stay within the plan's rate. A steady load needs that whole rate, and probes end with a run's first round, so such plans
 * get none.
 */
export function confirmingProberOf(
  plan: Plan,
  system: SystemDefinition,
  calls: ReturnType<typeof probeCallsOf>,
  { faults, nodes }: { readonly faults: readonly Fault[]; readonly nodes: number },
): ProberSetup | undefined {
  if (calls === undefined || !faults.some(({ isConfirmedByProbes }) => isConfirmedByProbes)) return undefined;
  if (isOpenLoop(plan) || (plan.roundsPerBoot ?? 1) > 1) return undefined;
  const withinRate = plan.rate === 0 ? 0 : (MOST_KINDS * nodes) / (CONFIRMING.share * plan.rate);
  const interval = Math.max(CONFIRMING.interval, probeIntervalOf(plan, system), withinRate);
  // A script may expect exact results, so no probe may change its data.
  const mayWrite = playOf(plan).kind === "load" || calls.open !== undefined;
  return {
    ...calls,
    probes: () =>
      calls.probes().filter(({ isRead, spareKey }) => mayWrite || isRead || spareKey !== undefined),
    interval: Math.round(interval * SECOND),
    awaitsRecovery: false,
    networkFaults: plan.networkFaults ?? [],
    onlyConfirms: true,
  };
}

/** Undefined if the plan does not ask for probes. Throws UsageError. */
export function proberOf(
  plan: Plan,
  system: SystemDefinition,
  factory: WorkloadFactory<unknown>,
  workload: Workload<Signature, unknown>,
): ProberSetup | undefined {
  if (!isProbed(plan)) return undefined;
  const { outage, recovery, awaits } = plan.availability;
  const isLimited = (outage ?? recovery) !== undefined;
  const field = isLimited || plan.probeInterval === undefined ? "availability" : "probeInterval";
  const calls = probeCallsOf(workload, factory);
  if (calls === undefined)
    throw new UsageError(
      workload.onlyObserves
        ? `${field}: the clients of workload ${plan.workload} send no requests to your system, so they see no outage; leave it out, and set workloadOptions.withinMs`
        : `${field}: outages are measured with probes, and workload ${plan.workload} declares none; declare probes in the workload, or choose another workload`,
    );
  const interval = probeIntervalOf(plan, system);
  requireResolution("availability.outage", outage, interval);
  requireResolution("availability.recovery", recovery, interval);
  return {
    ...calls,
    interval: Math.round(interval * SECOND),
    awaitsRecovery: awaits !== "outage" || recovery !== undefined,
    networkFaults: plan.networkFaults ?? [],
  };
}
