/** For each metric, a program of the store under which the metric's true value is known. */
import type { Json } from "../../../../core/history/op.ts";
import { sumOf } from "../../../../core/statistics.ts";
import type { Dice } from "../drawing.ts";
import type { Program } from "./program.ts";

/** The settings that must not change a figure. Without a `concurrency`, the study chooses the number of clients. */
export interface Load {
  readonly duration: number;
  readonly timeout: number;
  readonly rate: number;
  readonly concurrency?: number;
}

/** The true value, and the error that cannot be avoided because requests and events are discrete. */
export type Truth = readonly [value: number, resolution?: number];

export interface Experiment<Metric extends string = string> {
  readonly program: Program;
  readonly hasOwnClient?: boolean;
  readonly plan?: { readonly [setting: string]: Json };
  /** The shortest load that gives each metric enough events, in seconds, and the lowest rate. */
  readonly least: Pick<Load, "duration" | "rate">;
  /** The clients that a load needs so that they are not its bottleneck; 12 by default. */
  clients?(load: Load): number;
  /** Whether the load queues for about as long as its timeout. Its throughput is then below the capacity. */
  mayOverload?(load: Load): boolean;
  /** Replaces the load's rate: the study raises an "open" rate itself, and 0 is as fast as possible. */
  readonly rate?: "open" | 0;
  truths(load: Load): { readonly [metric in Metric]: Truth };
  /** For each entry of the schedule, its outage in seconds. */
  readonly outages?: readonly number[];
  /** A limit of the study, and whether the store keeps it. */
  readonly limit?: { readonly metric: string; readonly value: number; readonly isKept: boolean };
}

export interface Calibration {
  readonly name: string;
  readonly metrics: readonly string[];
  draw(dice: Dice): Experiment;
}

function calibration<const Metric extends string>(
  name: string,
  metrics: readonly Metric[],
  draw: (dice: Dice) => Experiment<NoInfer<Metric>>,
): Calibration {
  return { name, metrics, draw };
}

const PROBE_INTERVAL = 0.1;

function connections(dice: Dice): Required<Pick<Program, "latencyMs" | "connectMs">> {
  return { latencyMs: dice.oneOf([5, 20, 40]), connectMs: dice.oneOf([0, 30, 100]) };
}

/** The other two nodes serve throughout, so a dead follower changes no true value. */
function follower(dice: Dice, duration: number): { readonly [setting: string]: Json } {
  return dice.oneIn(5) ? {} : { faultSchedule: [{ at: 1, fault: "kill", target: "follower", duration }] };
}

/** An event that occurs at these intervals, if at all. One more or less may fall into the time that was observed. */
function perHour(everyMs: number | undefined, seconds: number): Truth {
  return everyMs === undefined ? [0] : [3_600_000 / everyMs, 3_600 / seconds];
}

interface Deaths extends Omit<Experiment, "truths"> {
  /** The programmed outages, their mean over all faults, and their median, in seconds. */
  readonly lengths: readonly number[];
  readonly mean: number;
  readonly median: number;
  readonly resolution: number;
}

/** Leaders die, and so do followers, which interrupts nothing. */
function deaths(dice: Dice): Deaths {
  const { lengths, median } = dice.oneOf([
    { lengths: [1.5], median: 1.5 },
    { lengths: [1, 2], median: 1.5 },
    { lengths: [1, 2.5, 1.2], median: 1.2 },
  ]);
  const harmless = Array<number>(dice.oneOf([0, 1, 1, 2, 2])).fill(0);
  const outages = dice.oneIn(2) ? [...harmless, ...lengths] : [...lengths, ...harmless];
  let end = 0.5;
  const faultSchedule = outages.map((length) => {
    const at = end;
    end += length + 1;
    return { at, fault: "kill", target: length > 0 ? "leader" : "follower", duration: length + 0.5 };
  });
  const program = {
    ...connections(dice),
    failoversMs: lengths.map((length) => 1_000 * length),
    withoutLeader: dice.oneOf(["refuses", "holds", "drops"] as const),
  };
  const isListedBackwards = dice.oneIn(3);
  return {
    program,
    hasOwnClient: dice.oneIn(2),
    plan: { faultSchedule: isListedBackwards ? faultSchedule.toReversed() : faultSchedule },
    outages: isListedBackwards ? outages.toReversed() : outages,
    // The planned load may end during the last outage.
    least: { duration: dice.oneIn(2) ? end : (faultSchedule.at(-1)?.at ?? 0) + 0.5, rate: 20 },
    lengths,
    mean: sumOf(lengths) / outages.length,
    median,
    // The probe that ends an outage may need a new connection.
    resolution: PROBE_INTERVAL + (program.latencyMs + program.connectMs) / 1_000,
  };
}

export const calibrations: readonly Calibration[] = [
  calibration("a healthy store", ["latency", "latency-p99", "unserved", "throughput"], (dice) => {
    const program = {
      ...connections(dice),
      ...(dice.oneIn(2) && { stallEvery: dice.oneOf([10, 25]), stallMs: dice.oneOf([60, 120]) }),
      ...(dice.oneIn(3) && { rejectEvery: dice.oneOf([7, 13]) }),
    };
    const { latencyMs, stallMs = 0, rejectEvery = Infinity } = program;
    const hasOwnClient = dice.oneIn(2);
    return {
      program,
      hasOwnClient,
      plan: program.rejectEvery ? { "workloadOptions.reads": 0 } : {},
      least: { duration: 2, rate: 20 },
      truths: ({ rate, duration, timeout }) => ({
        latency: [latencyMs],
        // A refusal has no latency. An own client reports it as an error, and such a request is slower than any other.
        "latency-p99": [program.rejectEvery && hasOwnClient ? 1_000 * timeout : latencyMs + stallMs],
        unserved: [100 / rejectEvery, rejectEvery === Infinity ? 0 : 100 / (rate * duration)],
        throughput: [rate * (1 - 1 / rejectEvery)],
      }),
    };
  }),

  calibration("a store with a capacity", ["throughput"], (dice) => {
    const capacity = dice.oneOf([30, 70, 150]);
    return {
      program: { ...connections(dice), capacity },
      hasOwnClient: true,
      least: { duration: 2, rate: 20 },
      rate: "open",
      truths: () => ({ throughput: [capacity] }),
    };
  }),

  calibration("clients that never pause", ["throughput"], (dice) => {
    const capacity = dice.oneOf([30, 70]);
    return {
      program: { ...connections(dice), capacity },
      // The clients of a paused node wait for their timeout, and the other clients keep the store busy.
      plan: { faultSchedule: [{ at: 2, fault: "pause", target: "follower" }] },
      least: { duration: 3, rate: 20 },
      rate: 0,
      mayOverload: ({ concurrency = 10, timeout }) => concurrency / capacity > 0.7 * timeout,
      // The paused node never sends the responses that its clients are waiting for.
      truths: ({ concurrency = 10, duration }) => ({ throughput: [capacity, concurrency / 3 / duration] }),
    };
  }),

  calibration("deaths of nodes", ["outage", "longest-outage", "failover", "leader-changes"], (dice) => {
    const { lengths, mean, median, resolution, ...experiment } = deaths(dice);
    const longest = Math.max(...lengths);
    const isKept = dice.oneIn(3);
    return {
      ...experiment,
      limit: { metric: "outage", value: longest * (isKept ? 1.3 : 0.9), isKept },
      truths: () => ({
        outage: [mean, resolution],
        "longest-outage": [longest, resolution],
        failover: [median, resolution],
        "leader-changes": [lengths.length],
      }),
    };
  }),

  calibration("deaths of nodes, with a limit on the mean", ["mean-outage"], (dice) => {
    const { lengths: _, median: __, mean, resolution, ...experiment } = deaths(dice);
    return {
      ...experiment,
      limit: { metric: "mean-outage", value: 1.3 * mean, isKept: true },
      truths: () => ({ "mean-outage": [mean, resolution] }),
    };
  }),

  calibration("a brief outage of a slow store", ["outage", "longest-outage"], (dice) => {
    const length = dice.oneOf([0, 0.5, 0.5, 1, 1]);
    const program = {
      latencyMs: dice.oneOf([300, 600]),
      failoversMs: [1_000 * length],
      withoutLeader: dice.oneOf(["holds", "holds", "refuses"] as const),
    };
    const target = length > 0 ? "leader" : "follower";
    return {
      program,
      hasOwnClient: true,
      plan: { "workloadOptions.reads": 0, faultSchedule: [{ at: 2, fault: "kill", target, duration: 2 }] },
      least: { duration: 5, rate: 20 },
      clients: ({ rate }) => 3 * rate,
      truths: () => ({ outage: [length, PROBE_INTERVAL], "longest-outage": [length, PROBE_INTERVAL] }),
    };
  }),

  calibration("an outage in every second run", ["outage", "longest-outage"], (dice) => {
    const length = dice.oneOf([1, 2]);
    const program = { latencyMs: 5, failoversMs: [0], withOddSeeds: { failoversMs: [1_000 * length] } };
    return {
      program,
      plan: { faultSchedule: [{ at: 0.5, fault: "kill", target: "leader", duration: length + 0.5 }] },
      least: { duration: 2, rate: 20 },
      truths: () => ({ outage: [length / 2, PROBE_INTERVAL], "longest-outage": [length, PROBE_INTERVAL] }),
    };
  }),

  calibration("a slow restart", ["recovery", "longest-outage"], (dice) => {
    const restartMs = dice.oneOf([1_000, 2_500]);
    return {
      program: { ...connections(dice), restartMs },
      hasOwnClient: dice.oneIn(2),
      plan: { faultSchedule: [{ at: 0.5, fault: "kill", target: "follower", duration: 1 }] },
      least: { duration: 2, rate: 20 },
      truths: () => ({
        recovery: [restartMs / 1_000, PROBE_INTERVAL],
        "longest-outage": [0, PROBE_INTERVAL],
      }),
    };
  }),

  calibration("a slow restart under sessions", ["recovery"], (dice) => {
    const restartMs = dice.oneOf([0, 1_000, 2_500]);
    const program = { ...connections(dice), restartMs };
    // A probe may have to connect again.
    const resolution = PROBE_INTERVAL + (program.connectMs + program.latencyMs) / 1_000;
    return {
      program,
      plan: {
        workload: dice.oneOf(["lock", "election", "registry", "watch"]),
        ...(dice.oneIn(4) && { clientFailover: false }),
        faultSchedule: [{ at: 0.5, fault: "kill", target: dice.oneOf(["leader", "follower"]), duration: 1 }],
      },
      least: { duration: 2, rate: 10 },
      truths: () => ({ recovery: [restartMs / 1_000, resolution] }),
    };
  }),

  calibration("needless elections and suspicions", ["false-elections", "false-detections"], (dice) => {
    const [electionEveryMs, suspicionEveryMs] = [
      dice.oneOf([undefined, 700, 3_000]),
      dice.oneOf([400, 2_000]),
    ];
    const plan = follower(dice, 1);
    // The time of a fault and the 20 seconds after it are not observed.
    const excused = "faultSchedule" in plan ? 21 : 0;
    return {
      program: { ...connections(dice), ...(electionEveryMs && { electionEveryMs }), suspicionEveryMs },
      plan,
      least: { duration: 20 + excused, rate: 1 },
      truths: ({ duration }) => ({
        "false-elections": perHour(electionEveryMs, duration - excused),
        "false-detections": perHour(suspicionEveryMs, duration - excused),
      }),
    };
  }),

  calibration("increments that are applied twice", ["duplicates"], (dice) => {
    const duplicateEvery = dice.oneOf([undefined, 4, 10]);
    return {
      program: { ...connections(dice), ...(duplicateEvery && { duplicateEvery }) },
      hasOwnClient: true,
      plan: { "workloadOptions.most": 1, ...follower(dice, 1) },
      least: { duration: 3, rate: 20 },
      truths: ({ rate, duration }) => ({
        duplicates: duplicateEvery ? [100 / duplicateEvery, 200 / (rate * duration)] : [0],
      }),
    };
  }),

  calibration("lost leases", ["leases-lost"], (dice) => {
    const leaseLossEveryMs = dice.oneOf([undefined, undefined, 1_500]);
    const workloadOptions = { minTtl: 2, maxTtl: 2, crashes: 0, renewals: 100 };
    return {
      program: { ...connections(dice), ...(leaseLossEveryMs && { leaseLossEveryMs }) },
      plan: { workload: "registry", workloadOptions, ...follower(dice, 4) },
      least: { duration: 8, rate: 20 },
      truths: ({ duration }) => ({ "leases-lost": perHour(leaseLossEveryMs, duration) }),
    };
  }),

  calibration("leases that expire late", ["lease-overstay"], (dice) => {
    const overstayMs = dice.oneOf([0, 1_000, 3_000]);
    const workloadOptions = { minTtl: 1, maxTtl: 1, crashes: 1, renewals: 1 };
    return {
      program: { ...connections(dice), overstayMs, withOddSeeds: dice.oneIn(2) ? { overstayMs: 0 } : {} },
      plan: { workload: "registry", workloadOptions, ...follower(dice, 2) },
      least: { duration: 7, rate: 20 },
      truths: () => ({ "lease-overstay": [overstayMs / 1_000, overstayMs && 0.1] }),
    };
  }),

  calibration("late watch events", ["watch-lag", "watch-lag-p99"], (dice) => {
    const watchLagMs = dice.oneOf([10, 50, 200]);
    const slowWatchMs = watchLagMs + dice.oneOf([0, 100]);
    const program = { ...connections(dice), watchLagMs, slowWatchEvery: 15, slowWatchMs };
    const faults = follower(dice, 1);
    // A watcher that moves may have to connect again before it gets its backlog.
    const moveMs = "faultSchedule" in faults ? program.connectMs + program.latencyMs : 0;
    return {
      program,
      plan: { workload: "watch", ...faults },
      least: { duration: 3, rate: 20 },
      truths: () => ({ "watch-lag": [watchLagMs], "watch-lag-p99": [slowWatchMs, moveMs] }),
    };
  }),

  calibration("late events in every second run", ["watch-lag-p99"], (dice) => {
    const watchLagMs = dice.oneOf([100, 200]);
    return {
      program: { ...connections(dice), watchLagMs: 10, withOddSeeds: { watchLagMs } },
      plan: { workload: "watch" },
      least: { duration: 2, rate: 20 },
      truths: () => ({ "watch-lag-p99": [watchLagMs] }),
    };
  }),

  calibration("wrong watch events", ["watch-errors"], (dice) => {
    const watchErrorEvery = dice.oneOf([undefined, 10, 20]);
    const watchError = dice.oneOf(["missing", "repeated"] as const);
    const delivered = (watchErrorEvery ?? Infinity) + (watchError === "missing" ? -1 : 1);
    return {
      program: { ...connections(dice), ...(watchErrorEvery && { watchErrorEvery, watchError }) },
      plan: { workload: "watch", ...follower(dice, 1) },
      least: { duration: 3, rate: 20 },
      truths: () => ({ "watch-errors": [1e6 / delivered, 1e6 / delivered / 10] }),
    };
  }),

  calibration("watches that compactions end", ["watches-compacted"], (dice) => {
    const compactionEveryMs = dice.oneOf([undefined, 1_000, 2_000]);
    return {
      program: { ...connections(dice), ...(compactionEveryMs && { compactionEveryMs }) },
      plan: { workload: "watch", workloadOptions: { compactions: 0, kept: 0 }, ...follower(dice, 1) },
      least: { duration: 7, rate: 20 },
      truths: ({ duration }) => ({ "watches-compacted": perHour(compactionEveryMs, duration) }),
    };
  }),
];
