/** Whether the mechanisms behind a system's options ran in a run, and what to change in a study if they did not. */
import { z } from "zod";
import type { ObservedResponse, WatchSignature } from "../../../checkers/watch/signature.ts";
import { TRACE_DROPPED } from "../../../cluster/simulator/trace-limit.ts";
import type { ClusterEvent } from "../../../core/cluster.ts";
import { MECHANISM_NAMES, type MechanismName, mechanismsOf } from "../../../core/plan/mechanisms.ts";
import type { Plan } from "../../../core/plan.ts";
import { MILLISECOND } from "../../../core/runtime/runtime.ts";
import { optionsOf } from "../../../core/system.ts";
import { lacksSpace } from "../../../core/timeline/symptoms.ts";
import type { SystemDefinition } from "../../../systems/define.ts";
import { sizesOf } from "../../../workloads/data/index.ts";
import { batchLimitOf, exceedsBatch } from "../../metrics/compaction-batches.ts";
import { GRANTING } from "../../metrics/leases.ts";
import type { MeasuredRun } from "../../metrics/measured-run.ts";
import { isDeterministic } from "../../registry.ts";

/** Whether the mechanism of one setting ran. */
export const Exercise = z
  .object({ setting: z.string(), mechanism: z.enum(MECHANISM_NAMES), hasRun: z.boolean() })
  .readonly();
export type Exercise = z.infer<typeof Exercise>;

interface Mechanism {
  /** The clause that says that it did not run. */
  readonly absence: string;
  /** How to make it run, as an imperative sentence. */
  readonly remedy: string;
  /** The events of nodes under load, of which any shows that it ran. */
  readonly events?: readonly string[];
  /** What else must hold; undefined if the run cannot show that. `value` is that of the setting, among these `options`. */
  shows?(run: MeasuredRun, value: unknown, options: unknown, plan: Plan): boolean | undefined;
  /** Set if it runs sooner or later with every value, so that a value which a short run does not reach looks too good. */
  readonly isPeriodic?: boolean;
  /** The metrics that count it. To a study that asks only for those, its absence is an answer. */
  readonly countedBy?: readonly string[];
}

const NEVER_MISSED = { absence: "", remedy: "" };
const ELECTION = {
  absence: "no election happened",
  events: ["become-leader", "become-candidate", "quorum-lost"],
  countedBy: ["false-elections", "leader-changes"],
};
const KILL_LEADERS = "Kill the leader, with faults: [kill] and target: leaders";
const MORE_WRITES = "Compare values that the writes of one run exceed, or raise the duration or the rate";

/** No flag of etcd changes this interval. */
const ETCD_CHECKPOINT_MS = 300_000;

export const MECHANISMS: { readonly [name in MechanismName]: Mechanism } = {
  timers: NEVER_MISSED,
  // It may have run, so the study is not vacuous. Nothing shows that it has, so it proves no equivalence.
  unknown: NEVER_MISSED,
  elections: { ...ELECTION, remedy: KILL_LEADERS },
  campaigns: {
    ...ELECTION,
    events: [...ELECTION.events, "become-pre-candidate"],
    remedy: "Cut a node off for longer than the election timeout, with faults: [partition]",
  },
  snapshots: {
    absence: "no snapshot was taken",
    remedy: MORE_WRITES,
    events: ["snapshot-begun", "snapshot-saved"],
    isPeriodic: true,
  },
  "snapshot transfers": {
    absence: "no follower needed a snapshot",
    remedy:
      "Keep a follower down while the others take a snapshot: add the fault kill, and take snapshots more often",
    events: ["snapshot-sent"],
  },
  "log segments": {
    absence: "no segment of the log was filled",
    remedy: MORE_WRITES,
    events: ["segment-cut"],
    isPeriodic: true,
  },
  compactions: {
    absence: "no compaction was seen to need a second batch",
    remedy:
      "Use a workload that compacts, such as kv or watch, and a compactionBatchLimit below the number of writes between two compactions",
    events: ["compaction-begun", "compaction-finished"],
    shows: (run, _, options, plan) =>
      run.run.trace.some((event) => nameOf(event) === "auto-compaction-begun")
        ? undefined
        : exceedsBatch(run.operations, batchLimitOf(options), sizesOf(plan).keys),
    isPeriodic: true,
  },
  "automatic compactions": {
    absence: "no automatic compaction ran",
    remedy: "Compare shorter periods, or run for longer than the period",
    events: ["auto-compaction-begun"],
    isPeriodic: true,
  },
  quota: {
    absence: "the store never reached its quota",
    remedy: "Compare smaller quotas, or raise valueSize, the duration or the rate",
    shows: ({ operations }) => operations.some(({ error = "" }) => lacksSpace(error)),
  },
  "refused proposals": {
    absence: "no node refused a proposal",
    remedy: "Compare smaller values, or raise the rate",
    events: ["proposal-dropped"],
  },
  "full watch responses": {
    absence: "no response of a watch was full",
    remedy: "Use the workload watch, and compare smaller values",
    shows: (run, most) =>
      someWatch(run, (responses) => responses.some(({ events }) => events.length >= Number(most))),
  },
  "progress notifications": {
    absence: "no watch got a periodic progress notification",
    remedy: "Use the workload watch, and compare intervals of about a second",
    shows: (run, ms) =>
      Number(ms) * MILLISECOND <= run.until &&
      someWatch(
        run,
        (responses, requested) => responses.filter(({ kind }) => kind === "progress").length > requested,
      ),
    isPeriodic: true,
  },
  "slow watchers": {
    absence: "no watcher fell behind",
    remedy: "Use the workload watch with a higher rate, or compare smaller values",
    events: ["watch-paused"],
  },
  "inherited leases": {
    absence: "no new leader took over a lease that had a checkpoint",
    remedy: `${KILL_LEADERS}, under the workload lease or registry. Make the duration and workloadOptions.minTtl longer than the interval of checkpoints, which is five minutes by default`,
    events: ["become-leader"],
    shows: (run, _, options) =>
      outlastsInterval(run, Object(options).leaseCheckpointMs ?? ETCD_CHECKPOINT_MS),
  },
  "periodic work": {
    absence: "the load ended before the first interval had passed",
    remedy: "Compare shorter intervals, or raise the duration",
    shows: ({ until }, ms) => typeof ms === "number" && ms * MILLISECOND <= until,
    isPeriodic: true,
  },
};

/** Undefined if only a client's cache has watched, since the history does not have the responses of such a watch. */
function someWatch(
  { operations }: MeasuredRun,
  test: (responses: readonly ObservedResponse[], progressRequests: number) => boolean,
): boolean | undefined {
  const isShown = operations.some(
    ({ f, input, output }) =>
      f === "watch" &&
      (output as Partial<WatchSignature["watch"]["out"]> | undefined)?.watches?.some(({ responses }) =>
        test(responses, Object(input).ask?.length ?? 0),
      ),
  );
  return isShown || (operations.some(({ f }) => f === "follow" || f === "look") ? undefined : false);
}

/** A leader checkpoints a lease only after the interval, and only if the lease has a longer TTL. */
function outlastsInterval({ operations, until }: MeasuredRun, ms: number): boolean {
  return operations.some(
    ({ f, type, input, output, completeTime }) =>
      GRANTING.includes(f) &&
      type === "ok" &&
      1_000 * (Object(output).ttl ?? Object(input).ttl ?? Infinity) >= ms &&
      completeTime + ms * MILLISECOND < until,
  );
}

/** Leaves out each mechanism of which the run's backend shows no event, since its absence would prove nothing. */
export function exercisesIn(measured: MeasuredRun, plan: Plan, system: SystemDefinition): Exercise[] {
  const options = optionsOf(system, plan);
  const declared = mechanismsOf(system.options, options);
  const { trace } = measured.run;
  const simulated = (isDeterministic(plan) && system.simulation?.events) || [];
  const isBlind = plan.place === "attached" || trace[0]?.kind === TRACE_DROPPED;
  // A log that has shown no event at all, not even the first election, may be set to a level that hides them.
  const isLogging = trace.some(({ kind }) => kind === "logged");
  const visible = new Set([
    ...Object.keys((isLogging && system.logs?.events) || {}),
    ...simulated.flatMap(({ name, frequent }) => (frequent ? [] : name)),
  ]);
  // The first election belongs to the boot, but a snapshot of the initial data still shortens a restart.
  // If the load never began, the setting may be what has kept the boot from ending.
  const until = measured.run.result.phases.load === undefined ? Infinity : measured.until;
  const seen = (isPeriodic: boolean): Set<string> =>
    new Set(trace.filter(({ time }) => time < until && (isPeriodic || time >= measured.from)).map(nameOf));
  const [underLoad, sinceBoot] = declared.length > 0 ? [seen(false), seen(true)] : [];
  return declared.flatMap(({ option, value, mechanism }) => {
    const { events, shows, isPeriodic } = MECHANISMS[mechanism];
    if (events && (isBlind || !events.some((kind) => visible.has(kind)))) return [];
    const hasEvent = events?.some((kind) => (isPeriodic ? sinceBoot : underLoad)?.has(kind)) ?? true;
    const hasRun = hasEvent && (shows === undefined || shows(measured, value, options, plan));
    return hasRun === undefined ? [] : { setting: `${system.name}.${option}`, mechanism, hasRun };
  });
}

/** One entry for each setting and mechanism, which has run if it ran in any of the runs. */
export function mergeExercises(all: readonly Exercise[]): Exercise[] {
  const merged = new Map<string, Exercise>();
  for (const each of all) {
    const key = `${each.setting} ${each.mechanism}`;
    if (!merged.get(key)?.hasRun) merged.set(key, each);
  }
  return [...merged.values()];
}

/** The trace has the events in a program's log under one kind. */
function nameOf({ kind, detail }: ClusterEvent): string {
  return kind === "logged" ? String(detail.event) : kind;
}
