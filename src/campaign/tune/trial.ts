/** A trial of a study: one run, or one for each step of load if the study looks for a capacity. */

import { z } from "zod";
import { unlessThrown } from "../../../core/attempt.ts";
import type { PlanInput } from "../../../core/plan.ts";
import { unlessCutInVain } from "../../../core/result/cut-short.ts";
import { faultCountOf } from "../../../core/result.ts";
import type { Run } from "../../../core/runner/run.ts";
import { mergeScopes } from "../../../core/scope.ts";
import { storyOf } from "../../../reports/explain/story.ts";
import { parsePlan } from "../../../systems/plan.ts";
import { measure } from "../../decide/measurement.ts";
import { locationOf } from "../../findings/sightings.ts";
import { MeasuredRun } from "../../metrics/measured-run.ts";
import { unservedAmong } from "../../metrics/served.ts";
import { COMPARED, isThroughput, metricOf, withKinds } from "../../metrics/table.ts";
import { explainerOf, isDeterministic, type Registry, systemOf } from "../../registry.ts";
import { runInMemory, type StoredRun } from "../../run/stored-run.ts";
import { watchEventLoop } from "../executor/event-loop.ts";
import type { TrialContext, TrialKind } from "../executor/executor.ts";
import { scopeOfTrial } from "../scope.ts";
import { stepBeforeViolation } from "./causes/clock-steps.ts";
import { serverLimitOf } from "./causes/server-limits.ts";
import { fingerprintOf, joinFingerprints } from "./effect.ts";
import { withLeaderChanges } from "./figures.ts";
import { duringFaults, incidentOf } from "./incident.ts";
import { findCapacity, type Step } from "./load/capacity.ts";
import { errorsOf } from "./load/errors.ts";
import { asCapacities } from "./load/keeping-up.ts";
import { type Curve, curvesOf, hasSchedule, loadFiguresOf } from "./load/profile.ts";
import { raisedTtlIn } from "./load/raised-ttl.ts";
import { exercisesIn, mergeExercises } from "./mechanisms.ts";
import { outagesOfRun } from "./outages.ts";
import type { Reading } from "./reading.ts";
import { serverOf } from "./server.ts";
import { isRepeatable } from "./study.ts";
import { withoutFigures } from "./unfinished.ts";
import { omissionsOf } from "./unreached-limits.ts";
import { givenUpBy } from "./weakenings.ts";

const CapacityTask = z.object({
  limits: z.record(z.string(), z.number()),
  /** The study's margin of equivalence, in percent. */
  margin: z.number(),
  hasFixedClients: z.boolean(),
});

export interface TuneTask {
  readonly plan: PlanInput;
  readonly seed: number;
  /** The faults that are part of the network conditions. */
  readonly networkFaults: readonly string[];
  /** Names of the metrics. */
  readonly wanted: readonly string[];
  /** Whether to store the run if it is invalid. */
  readonly keep?: boolean | undefined;
  /** Whether to store the run whatever its verdict, as an example of its configuration, unless the run is long. */
  readonly isExample?: boolean | undefined;
  /** If set, the throughput is the capacity within these limits. */
  readonly capacity?: z.infer<typeof CapacityTask> | undefined;
}

export const tuneTrial: TrialKind<TuneTask, Reading> = {
  name: "tune",
  task: (plan) =>
    z.object({
      plan,
      seed: z.number(),
      networkFaults: z.array(z.string()),
      wanted: z.array(z.string()),
      keep: z.boolean().optional(),
      isExample: z.boolean().optional(),
      capacity: CapacityTask.optional(),
    }),
  isSerial: ({ plan }) => !isDeterministic(plan),
  async run(task, context) {
    const first = await stepOf(task, context);
    return task.capacity === undefined ? first.reading : withCapacity(first, task, task.capacity, context);
  },
};

/** A longer run has a report of many megabytes. A load without a limit on its rate counts with the rate `unlimited`. */
const MOST_OF_EXAMPLE = { seconds: 120, requests: 10_000, unlimited: 5_000 };

interface MeasuredStep extends Step {
  readonly reading: Reading;
  /** In milliseconds. */
  readonly p99: number | undefined;
  readonly hasFaults: boolean;
}

/** The other metrics are those of the first step, at which all configurations have the same load. */
async function withCapacity(
  first: MeasuredStep,
  task: TuneTask,
  { margin, hasFixedClients }: z.infer<typeof CapacityTask>,
  context: TrialContext,
): Promise<Reading> {
  const { best, steps, ceiling } = await findCapacity(first, (load) => stepOf(task, context, load), {
    precision: margin / 200,
    hasFaults: first.hasFaults,
    isReal: !isDeterministic(task.plan),
    hasFixedClients,
  });
  const broken = steps.find(({ reading }) => reading.validity === "invalid");
  const { stored: _, serverLimit: __, ...unstored } = first.reading;
  const withThroughputs = <Part extends Pick<Reading, "figures">>(part: Part, ofBest: Part): Part => {
    const throughputs = Object.entries(ofBest.figures)
      .filter(([metric]) => isThroughput(metric))
      .map(([metric, { value }]) => [
        metric,
        { value: best.keepsLimits ? value : 0, ...(ceiling && { isUnfinished: true }) },
      ]);
    return { ...part, figures: { ...part.figures, ...Object.fromEntries(throughputs) } };
  };
  const [incident, incidentOfBest] = [first.reading.duringFaults, best.reading.duringFaults];
  const byLoad = (y: (step: MeasuredStep) => number | undefined): Curve =>
    steps.flatMap((step): Curve => (y(step) === undefined ? [] : [[step.load.rate, y(step) as number]]));
  const fingerprints = steps.flatMap(({ reading }) => reading.fingerprint ?? []);
  return {
    ...(broken ? { ...unstored, ...verdictOf(broken.reading) } : first.reading),
    figures: withThroughputs(first.reading, best.reading).figures,
    ...(incident &&
      incidentOfBest && {
        duringFaults: {
          all: withThroughputs(incident.all, incidentOfBest.all),
          outsideOutages: withThroughputs(incident.outsideOutages, incidentOfBest.outsideOutages),
          ...(incident.outsideFailovers &&
            incidentOfBest.outsideFailovers && {
              outsideFailovers: withThroughputs(incident.outsideFailovers, incidentOfBest.outsideFailovers),
            }),
        },
      }),
    scope: mergeScopes(steps.map(({ reading }) => scopeOfTrial(reading))),
    curves: {
      ...first.reading.curves,
      servedByLoad: byLoad(({ throughput }) => throughput),
      latencyByLoad: byLoad(({ p99 }) => p99),
    },
    mechanisms: mergeExercises(steps.flatMap(({ reading }) => reading.mechanisms ?? [])),
    capacity: { load: (broken ?? best).load, ceiling },
    ...(fingerprints.length > 0 && { fingerprint: joinFingerprints(fingerprints) }),
  };
}

function verdictOf({ validity, summary, headline, stored, serverLimit }: Reading): Partial<Reading> {
  return {
    validity,
    summary,
    ...(serverLimit && { serverLimit }),
    ...(headline && { headline }),
    ...(stored && { stored }),
  };
}

/** Makes one run. With a `load` in place of the plan's own, it is stored only for a violation. */
async function stepOf(task: TuneTask, context: TrialContext, load?: Step["load"]): Promise<MeasuredStep> {
  const { seed, networkFaults, wanted, keep = false, isExample = false, capacity } = task;
  const input = {
    ...task.plan,
    ...load,
    ...(networkFaults.length > 0 && { networkFaults: [...networkFaults] }),
    seed,
  };
  const plan = parsePlan(input);
  const requests = (plan.rate || MOST_OF_EXAMPLE.unlimited) * plan.duration;
  const isShort = plan.duration <= MOST_OF_EXAMPLE.seconds && requests <= MOST_OF_EXAMPLE.requests;
  const isShown = load === undefined && (!isRepeatable(input) || (isExample && isShort));
  const isReal = !isDeterministic(input);
  const busy = isReal ? watchEventLoop() : undefined;
  const isKept = ({ result }: Run): boolean => {
    busy?.stop();
    return isShown || (result.validity === "invalid" && (keep || !isRepeatable(input)));
  };
  const { run, stored } = await (isReal || isShown ? recorded : unrecorded)(input, isKept, context).finally(
    () => busy?.stop(),
  );
  const { validity, summary, assertions, outOfMemory } = run.result;
  const hasFaults = plan.faults.some((fault) => !networkFaults.includes(fault));
  const measured = new MeasuredRun(run);
  // A comparison of two studies checks some metrics whatever the studies have asked for.
  const always = withLeaderChanges(COMPARED.map(({ name }) => name));
  const all = measure(measured, [...withKinds(wanted, measured.kinds), ...always, "watches-compacted"]);
  const figures = asCapacities(all.figures, measured);
  const missing = Object.entries(all.missing ?? {}).filter(([metric]) => wanted.includes(metric));
  const headline = stored && headlineOf(stored, context.project);
  const serverLimit = serverLimitOf(run);
  const reading: Reading = {
    seed,
    ...(isExample && {
      server: serverOf(plan, context.project),
      givenUp: givenUpBy(plan, context.project),
    }),
    figures,
    ...(missing.length > 0 && { missing: Object.fromEntries(missing) }),
    ...("outage" in figures && { outages: outagesOfRun(measured, plan) }),
    validity,
    summary,
    ...(headline && { headline: `${headline}${stepBeforeViolation(run)}` }),
    ...(serverLimit && { serverLimit }),
    ...(stored && { stored: locationOf(stored) }),
    ...omissionsOf(run, plan),
    ...raisedTtlIn(run.history, plan),
    ...(assertions && { assertions }),
    faults: run.result.faults.map(faultCountOf),
    load: loadFiguresOf(measured, run.heldBack ?? 0),
    ...(all.histograms && { histograms: all.histograms }),
    ...(hasSchedule(plan) && { duringFaults: incidentOf(measured, wanted) }),
    errors: errorsOf(unservedAmong(measured.requests), run.history),
    curves: curvesOf(measured, plan),
    mechanisms: exercisesIn(measured, plan, systemOf(plan, context.project)),
    ...(!isReal && { fingerprint: fingerprintOf(run) }),
  };
  const { throughput, "latency-p99": p99 } = measured.figures(["throughput", "latency-p99"]).figures;
  const sent = measured.requests.filter(({ outcome }) => outcome !== "unsent");
  const served = sent.filter(({ outcome }) => outcome === "served");
  const responseTimes = served.reduce((sum, { sent: from = 0, end = 0 }) => sum + end - from, 0);
  const limits = capacity?.limits ?? {};
  const ceilings = {
    violation: validity === "invalid",
    size: outOfMemory !== undefined,
    tester: (busy?.seconds() ?? 0) > plan.duration / 2,
  };
  return {
    reading: run.result.cutShort ? withoutFigures(reading) : reading,
    load: { rate: plan.rate, duration: plan.duration, concurrency: plan.concurrency },
    throughput: throughput?.value ?? 0,
    p99: p99?.value,
    rejected: (sent.length - served.length) / Math.max(1, sent.length),
    responseTime: responseTimes / Math.max(1, served.length),
    keepsLimits: Object.entries(limits).every(([metric, limit]) =>
      [figures[metric], duringFaults({ limits }, metric, reading).figures[metric]].every(
        // A limit on the throughput is a minimum, which a higher load may still reach.
        (sample) =>
          sample === undefined ||
          metricOf(metric).better === "more" ||
          (sample.value <= limit && !sample.isUnfinished),
      ),
    ),
    ceiling: (["violation", "size", "tester"] as const).find((name) => ceilings[name]),
    hasFaults,
  };
}

type Runner = (
  plan: PlanInput,
  isKept: (run: Run) => boolean,
  context: TrialContext,
) => Promise<{ readonly run: Run; readonly stored: StoredRun | undefined }>;

/** A simulated run is made again to be stored, since recording the messages of every run costs more. */
const unrecorded: Runner = async (plan, isKept, { project, cutoff, keep }) => {
  const run = unlessCutInVain(await runInMemory(plan, project, undefined, { cutoff }));
  return { run, stored: isKept(run) ? await keep(plan, run) : undefined };
};

/** A real run cannot be repeated, so it is always recorded. That also gives all runs the same overhead. */
const recorded: Runner = async (plan, isKept, { keepIf }) => {
  const runs: Run[] = [];
  const stored = await keepIf(plan, (run) => {
    runs.push(run);
    return isKept(run);
  });
  return { run: runs[0] as Run, stored };
};

/** A headline quotes values of the history, so they are masked as in the report. */
function headlineOf({ directory, plan, result }: StoredRun, project: Registry): string | undefined {
  if (result.validity !== "invalid") return undefined;
  return unlessThrown(() => storyOf(directory.readMasked(), explainerOf(plan, project)))?.headline;
}
