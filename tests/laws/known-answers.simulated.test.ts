/**
 * A figure equals the truth. A study measures a store whose performance is programmed, under two loads that differ in
 * their length, timeout, rate and number of clients. Both must recover the programmed values, and neither may win.
 * A unit test beside the calibrations requires one for every metric.
 */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { operationsPanel } from "../../reports/pages/figures.ts";
import { summaryOfTuning } from "../../src/campaign/tune/output.ts";
import type { Rated } from "../../src/campaign/tune/rated.ts";
import { remarksOn } from "../../src/campaign/tune/remarks.ts";
import type { StudyInput } from "../../src/campaign/tune/study.ts";
import { tune } from "../../src/campaigns.ts";
import { MeasuredRun } from "../../src/metrics/measured-run.ts";
import { measureOf } from "../../src/metrics/words.ts";
import { builtins } from "../../src/registry.ts";
import { runInMemory } from "../../src/run/stored-run.ts";
import { parsePlan } from "../../systems/plan.ts";
import { cases } from "./testing/cases.ts";
import { type Dice, forStories } from "./testing/drawing.ts";
import {
  calibrations,
  type Experiment,
  type Load,
  type Truth,
} from "./testing/known-answers/calibrations.ts";
import type { Program } from "./testing/known-answers/program.ts";
import { programmedStore } from "./testing/known-answers/programmed-store.ts";

const store = mkdtempSync(join(tmpdir(), "faultline-known-answers-"));
afterAll(() => rmSync(store, { recursive: true, force: true }));

/** A study calls a difference of 10% important, so two figures of the same truth must be closer than that. */
const TOLERANCE = 0.05;

function clientsFor({ clients = () => 12 }: Experiment, load: Load): number {
  return clients(load);
}

function drawLoad(dice: Dice, experiment: Experiment): Load {
  const { least } = experiment;
  const load = {
    duration: least.duration * dice.oneOf([1, 1, 2]),
    timeout: dice.oneOf([1, 3, 10]),
    rate: least.rate * dice.oneOf([1, 1, 3]),
  };
  return dice.oneIn(2)
    ? load
    : { ...load, concurrency: clientsFor(experiment, load) + dice.oneOf([0, 1, 40]) };
}

/** Makes a study with one configuration for each load. */
async function study(experiment: Experiment, loads: readonly Load[], fields: Partial<StudyInput>) {
  const { program, hasOwnClient, plan, rate: given } = experiment;
  const settings = loads.map(({ rate, ...load }) =>
    given === "open" ? load : { ...load, rate: given ?? rate },
  );
  const { rated } = await tune(
    {
      name: "known",
      question: "?",
      networks: ["0.01ms"],
      base: { system: "toy", ...plan },
      settings: { ...settings },
      ...fields,
    },
    { config: { systems: [programmedStore(program, hasOwnClient)] }, store, jobs: 1, onEvent() {} },
  );
  return rated.map((each, i) => ({
    ...each,
    story: JSON.stringify({ ...settings[i], ...plan, program, hasOwnClient }),
  }));
}

/** A load that overloads the store, or starves the owners of leases, measures something else or nothing. */
function isExcused({ mayOverload }: Experiment, load: Load, { readings }: Rated): boolean {
  const isStarved = readings.every(({ missing }) => missing?.["leases-lost"]?.includes("raise the rate"));
  return mayOverload?.(load) === true || isStarved;
}

function errorOf(name: string, value: number, [truth, resolution = 0]: Truth): string[] {
  const isClose = Math.abs(value - truth) <= TOLERANCE * truth + resolution;
  return isClose ? [] : [`${name} is ${value}, and not ${truth}`];
}

it.each(calibrations)("a study recovers the programmed values: $name", ({ name, metrics, draw }) =>
  forStories(cases({ quick: 2, long: 6 }), name, async (dice) => {
    const experiment = draw(dice);
    const { limit, outages = [] } = experiment;
    const loads = [drawLoad(dice, experiment), drawLoad(dice, experiment)];
    const limits = limit ? { [limit.metric]: limit.value } : {};
    for (const [i, own] of (
      await study(experiment, loads, { metrics, limits, seeds: limit ? 4 : 2 })
    ).entries()) {
      if (isExcused(experiment, loads[i], own)) continue;
      const truths = Object.entries(experiment.truths(loads[i]));
      const [[, [, resolution]]] = truths;
      const errors = [
        ...truths.flatMap(([metric, truth]) => errorOf(metric, own.figures[metric]?.value, truth)),
        ...outages.flatMap((truth, entry) =>
          ["typical", "longest"].flatMap((figure) =>
            errorOf(`the ${figure} outage of fault ${entry}`, own.outages?.[entry]?.[figure], [
              truth,
              resolution,
            ]),
          ),
        ),
        // Four seeds can show that a limit is broken, but may leave open that it is kept.
        ...(limit && (own.keepsLimits !== false) !== limit.isKept
          ? [`the limit of ${limit.value} is misjudged: ${own.reason}`]
          : []),
      ];
      expect(errors, own.story).toEqual([]);
    }
  }),
);

it("the median and the p99 latency recover the round trip of a study's network", () =>
  forStories(cases({ quick: 2, long: 6 }), "round trips", async (dice) => {
    const roundTripMs = dice.oneOf([10, 100, 200]);
    const program = { latencyMs: 5 };
    const plan = { workloadOptions: { reads: 0 } };
    const network = dice.oneIn(2)
      ? { networks: [`${roundTripMs}ms`], base: { system: "toy", faults: [], ...plan } }
      : {
          networks: ["lan"],
          base: { system: "toy", faults: [], ...plan, "network.latencyMs": roundTripMs / 2 },
        };
    const metrics = ["latency", "latency-p99"];
    const load = { duration: 5, rate: 40, timeout: 3, concurrency: 24 };
    const [{ figures }] = await study({ program } as Experiment, [load], { ...network, metrics, seeds: 2 });
    const truth = roundTripMs + program.latencyMs;
    expect(metrics.flatMap((metric) => errorOf(metric, figures[metric].value, [truth]))).toEqual([]);
  }));

it("a setting that cannot matter never wins", () =>
  forStories(cases({ quick: 2, long: 10 }), "irrelevant settings", async (dice) => {
    const { metrics, draw } = dice.oneOf(calibrations);
    const experiment = draw(dice);
    const one = drawLoad(dice, experiment);
    const setting = dice.oneOf(["duration", "timeout", "rate", "concurrency"] as const);
    const other = { ...one, [setting]: 3 * (one[setting] ?? clientsFor(experiment, one)) };
    const loads = [one, other].map((load) =>
      load.concurrency
        ? { ...load, concurrency: Math.max(load.concurrency, clientsFor(experiment, load)) }
        : load,
    );
    if (loads.some((load) => experiment.mayOverload?.(load))) return;
    const [truths, others] = loads.map(experiment.truths);
    const goals = metrics.filter((metric) => truths[metric][0] === others[metric][0]);
    const rated = await study(experiment, loads, { metrics, goal: dice.oneOf(goals), seeds: 7 });
    for (const { standing, differences = {}, reason, story } of rated) {
      const differing = goals.filter((metric) => metric in differences);
      expect([standing === "worse", differing], `${reason}: ${story}`).toEqual([false, []]);
    }
  }));

/** Makes a study of two stores, whose leaders are killed at these times. */
function studyOfStores(programs: readonly Program[], kills: readonly number[], fields: Partial<StudyInput>) {
  const systems = programs.map((program, i) => programmedStore(program, true, `toy${i}`));
  const faultSchedule = kills.map((at) => ({ at, fault: "kill", target: "leader", duration: 0.5 }));
  return tune(
    {
      name: "known",
      question: "?",
      networks: ["0.01ms"],
      base: { faultSchedule, duration: Math.max(...kills) + 1, rate: 20, timeout: 1 },
      settings: Object.fromEntries(systems.map(({ name }) => [name, { system: name }])),
      ...fields,
    },
    { config: { systems }, store, jobs: 1, onEvent() {} },
  );
}

it.each(["leader-changes", "false-elections", "failover"])(
  "a store that hides its elections neither wins nor loses by %s",
  (goal) =>
    forStories(cases({ quick: 1, long: 3 }), `hidden ${goal}`, async (dice) => {
      const program = { latencyMs: 5, failoversMs: [400], electionEveryMs: dice.oneOf([300, 700]) };
      for (const silence of ["probed", "total"] as const) {
        const conclusion = await studyOfStores([program, { ...program, silence }], [1], {
          metrics: [goal],
          goal,
        });
        // A failover needs only the leader that the fault hit.
        const expected = goal === "failover" && silence === "probed" ? /are equivalent/ : /^Undecided/;
        expect(summaryOfTuning(conclusion).headline, silence).toMatch(expected);
      }
    }),
);

it.each([
  ["latency", 150],
  ["latency-p99", 900],
  ["outage", 0.6],
])("an incident that breaks a limit on %s never keeps it, whenever it begins and ends", (metric, limit) =>
  forStories(cases({ quick: 1, long: 4 }), `incidents and ${metric}`, async (dice) => {
    // The healthy time hides the slow requests from the percentile.
    const duration = metric === "latency-p99" ? 120 : dice.oneOf([10, 20]);
    const schedules = [{ at: 0 }, { at: dice.oneOf([0, 2]), duration: 3 }];
    const flushes = [10, dice.oneOf([1_000, 1_200])];
    for (const times of schedules)
      for (const flushEveryMs of flushes) {
        const plan = { faultSchedule: [{ fault: "kill", target: "follower", ...times }] };
        const experiment = { program: { latencyMs: 5, flushEveryMs }, plan } as Experiment;
        const load = { duration: "duration" in times ? duration : 10, rate: 20, timeout: 3 };
        const fields = { metrics: [metric], limits: { [metric]: limit }, seeds: 7 };
        const [{ keepsLimits, reason, story }] = await study(experiment, [load], fields);
        expect(keepsLimits, `${reason}: ${story}`).toBe(flushEveryMs === 10);
      }
  }),
);

const LEASES = { workload: "registry", workloadOptions: { minTtl: 2, maxTtl: 2, crashes: 0, renewals: 100 } };
const WATCHES = { workload: "watch", workloadOptions: { compactions: 0, kept: 0 } };
/** By metric: a limit, and an incident that breaks it. One duplicate or wrong event breaks a guarantee. */
const INCIDENTS = {
  unserved: [25, { rejectEvery: 2 }],
  throughput: [15, { rejectEvery: 2 }],
  latency: [100, { latencyMs: 200 }],
  "watch-lag": [100, { watchLagMs: 200 }, WATCHES],
  "watch-errors": [1e5, { watchErrorEvery: 10 }, WATCHES],
  "watches-compacted": [1_500, { compactionEveryMs: 1_500 }, WATCHES],
  "leases-lost": [1_500, { leaseLossEveryMs: 1_500 }, LEASES],
  duplicates: [25, { duplicateEvery: 2 }],
} as const;

it.each(Object.entries(INCIDENTS))(
  "healthy time hides no incident from a limit on %s, even beside another goal",
  async (metric, [limit, incident, workload]) => {
    const faultSchedule = [{ at: 2, fault: "kill", target: "follower", duration: 3 }];
    const fields = {
      metrics: [metric, "leader-changes"],
      goal: "leader-changes",
      limits: { [metric]: limit },
    };
    for (const whileDown of [incident, {}]) {
      const experiment = {
        program: { latencyMs: 5, whileDown },
        hasOwnClient: metric === "duplicates",
        plan: { ...workload, faultSchedule },
      } as Experiment;
      const load = { duration: 15, rate: 20, timeout: 3 };
      const [{ standing, keepsLimits, reason }] = await study(experiment, [load], { ...fields, seeds: 6 });
      // Six runs prove a limit only with room, and a throughput of 20 has too little above 15.
      const healthy = ["best", metric === "throughput" ? undefined : true];
      if (whileDown !== incident) expect([standing, keepsLimits], reason).toEqual(healthy);
      else expect(`${standing}: ${reason}`).toMatch(/^bad: (invalid|.* during the faults)/);
    }
  },
);

it.each([1, 3, 20])(
  "a freeze that outlasts the TTL loses every lease, with a timeout of %d s",
  async (timeout) => {
    const load = { duration: 14, rate: 20, timeout, concurrency: 6 };
    const fields = { metrics: ["leases-lost"], limits: { "leases-lost": 0 }, seeds: 2 };
    const frozenFor = async (duration: number) => {
      const faultSchedule = [{ at: 2, fault: "pause", target: "all", duration }];
      const experiment = { program: { latencyMs: 5 }, plan: { ...LEASES, faultSchedule } } as Experiment;
      return (await study(experiment, [load], fields))[0];
    };
    const { readings } = await frozenFor(8);
    const counts = readings.map(({ figures: { "leases-lost": own } }) =>
      Math.round(own.value * own.exposure),
    );
    // Every second client holds a lease.
    expect(counts).toEqual([3, 3]);
    // No renewal shows what became of the leases.
    expect((await frozenFor(60)).standing).toBeOneOf(["bad", "doubtful"]);
  },
);

it("a load that is too slow to renew the leases keeps no limit on their loss", async () => {
  const experiment = { program: { latencyMs: 5 }, plan: LEASES } as Experiment;
  const fields = { metrics: ["leases-lost"], limits: { "leases-lost": 0 }, seeds: 2 };
  const loads = [{ duration: 20, rate: 3, timeout: 3, concurrency: 12 }];
  await expect(study(experiment, loads, fields)).rejects.toThrow("raise the rate");
});

it.each([0, 1])("events that never come keep no limit on the lag, with kept: %d", async (kept) => {
  const faultSchedule = [{ at: 2, fault: "kill", target: "follower" }];
  const plan = { workload: "watch", workloadOptions: { compactions: 0, kept }, faultSchedule };
  const experiment = { program: { latencyMs: 5, whileDown: { watchLagMs: 15_000 } }, plan } as Experiment;
  for (const limit of [100, 10_000]) {
    const fields = { metrics: ["watch-lag-p99"], limits: { "watch-lag-p99": limit }, seeds: 4 };
    const [{ standing, lowerBounds, reason }] = await study(
      experiment,
      [{ duration: 6, rate: 20, timeout: 3 }],
      fields,
    );
    // A watch that is closed early shows only how long it has waited.
    expect(standing, reason).toBe(limit === 100 || kept === 1 ? "bad" : "doubtful");
    if (kept === 0) expect(lowerBounds).toContain("watch-lag-p99");
  }
});

it("a failover that never ends keeps no limit on the failover", async () => {
  const program = { latencyMs: 5, failoversMs: [500], withOddSeeds: { failoversMs: [1e7] } };
  const { rated } = await studyOfStores([program], [1], { metrics: ["failover"], seeds: 4 });
  expect(rated[0].lowerBounds).toContain("failover");
  expect(rated[0].figures.failover.value).toBeGreaterThan(2);
});

it("a load just above the capacity keeps no limit on the latency, however short the run is", () =>
  forStories(cases({ quick: 2, long: 6 }), "overloads", async (dice) => {
    const program = { latencyMs: dice.oneOf([5, 20]), capacity: 100 };
    const [duration, rate] = [dice.oneOf([3, 6]), dice.oneOf([103, 110])];
    const loads = [95, rate].map((each) => ({ duration, rate: each, timeout: 3, concurrency: 90 }));
    const fields = { metrics: ["throughput", "latency"], limits: { latency: 1_000 }, seeds: 7 };
    const rated = await study({ program, hasOwnClient: true } as Experiment, loads, fields);
    expect(rated.map(({ keepsLimits }) => keepsLimits)).toEqual([true, undefined]);
    expect(rated.map(({ lowerBounds = [] }) => lowerBounds.includes("throughput"))).toEqual([true, false]);
    expect(errorOf("throughput", rated[1].figures.throughput.value, [program.capacity])).toEqual([]);
    expect(remarksOn(fields, rated, [])[0]).toContain(`With ${rated[1].setting}, the system fell behind`);
  }));

it("no load counts as a capacity if it breaks a limit", async () => {
  const experiment = { program: { latencyMs: 40 }, hasOwnClient: true, rate: "open" } as Experiment;
  const fields = { metrics: ["throughput", "latency"], limits: { latency: 20 }, seeds: 2 };
  const [{ figures }] = await study(experiment, [{ duration: 2, rate: 20, timeout: 3 }], fields);
  expect(figures.throughput.value).toBe(0);
});

it("a setting that makes a difference is not vacuous, although no event shows its mechanism", async () => {
  const faultSchedule = [{ at: 1, fault: "partition", target: "follower" }];
  const workloadOptions = { compactions: 0, kept: 1 };
  const base = { workload: "watch", workloadOptions, nodes: 3, rate: 20, duration: 6, faultSchedule };
  const vary = { "raftkv.electionTicks": [5, 30] };
  const { vacuous, answer, rated } = await tune(
    { name: "known", question: "?", base, vary, metrics: ["watch-lag-p99"], seeds: 6 },
    { store, jobs: 1, onEvent() {} },
  );
  expect(rated.flatMap(({ mechanisms }) => mechanisms).some(({ hasRun }) => hasRun)).toBe(false);
  expect(vacuous).toBeUndefined();
  expect(answer).not.toContain("not tested");
});

it("an outage that its own limit allows breaks no other limit on the requests", async () => {
  const plan = { faultSchedule: [{ at: 2, fault: "kill", target: "leader", duration: 2 }] };
  const experiment = { program: { latencyMs: 5, failoversMs: [1_500] }, plan } as Experiment;
  // The clients retry, so their requests are served late, and a limit on unserved requests does not count them.
  for (const allowance of [{ outage: 3 }, { unserved: 90 }, { outage: 3, throughput: 12 }, {}]) {
    const limits = { latency: 50, ...allowance };
    const fields = { metrics: Object.keys(limits), limits, seeds: 7 };
    const [{ keepsLimits, reason }] = await study(
      experiment,
      [{ duration: 10, rate: 20, timeout: 3 }],
      fields,
    );
    expect(keepsLimits, reason).toBe("outage" in allowance);
    expect(reason.includes("during the faults"), reason).toBe(!keepsLimits);
  }
});

it("a setting with which the cluster never starts just loses", () =>
  forStories(cases({ quick: 1, long: 3 }), "clusters that never start", async (dice) => {
    const base = { nodes: 3, rate: 5, duration: 3, faults: [], "raftkv.tickMs": 50 };
    const vary = { "raftkv.electionTicks": [dice.oneOf([3, 5]), 20] };
    const metrics = [dice.oneOf(["latency", "latency-p99"])];
    const conclusion = await tune(
      { name: "known", question: "?", networks: ["300ms"], base, vary, metrics, seeds: 2 },
      { store, jobs: 1, onEvent() {} },
    );
    expect(conclusion.rated.map(({ standing }) => standing)).toEqual(["bad", "measured"]);
    expect([conclusion.vacuous, summaryOfTuning(conclusion).exitCode]).toEqual([undefined, 0]);
    expect(conclusion.answer).not.toContain("not tested");
  }));

it("the longest outage decides as a goal, also if the means of the runs have the opposite order", () =>
  forStories(cases({ quick: 1, long: 3 }), "maxima", async (dice) => {
    const steady = { latencyMs: 5, failoversMs: [dice.oneOf([1_500, 1_700])] };
    const erratic = { latencyMs: 5, failoversMs: [400], withOddSeeds: { failoversMs: [2_200] } };
    const fields = { metrics: ["longest-outage"], goal: "longest-outage", seeds: 14 };
    const { rated } = await studyOfStores([steady, erratic], [0.5], fields);
    expect(rated.map(({ standing }) => standing)).toEqual(["best", "worse"]);
    const [low, high] = rated.map(({ figures }) => figures["longest-outage"].value);
    expect(high / low).toBeCloseTo(2_200 / steady.failoversMs[0], 0.7);
  }));

it("a store does not get a better mean outage by adding a short outage", () =>
  forStories(cases({ quick: 1, long: 3 }), "added outages", async (dice) => {
    const long = dice.oneOf([1_000, 1_300]);
    const programs = [0, dice.oneOf([400, 600])].map((ms) => ({ latencyMs: 5, failoversMs: [long, ms] }));
    const { rated } = await studyOfStores(programs, [0.5, 2.5], { metrics: ["outage"], seeds: 7 });
    const [sound, flawed] = rated.map(({ figures }) => figures.outage.value);
    expect(flawed).toBeGreaterThan(sound);
    expect(rated[1].changes).toEqual({ outage: "worse" });
  }));

it("a fault under which the service was down is never shown as harmless", () =>
  forStories(cases({ quick: 2, long: 6 }), "overlapping faults", async (dice) => {
    const [length, delay] = [dice.oneOf([2, 3]), dice.oneOf([0.5, 1.2])];
    const faultSchedule = [
      { at: 0.5, fault: "pause", target: "follower", duration: 6 },
      { at: 2, fault: "kill", target: "leader", duration: 4 },
      { at: 2 + delay, fault: "kill", target: "follower", duration: 0.3 },
    ];
    const program = { latencyMs: 5, failoversMs: [1_000 * length] };
    const experiment = { program, plan: { nodes: 7, faultSchedule } } as Experiment;
    const fields = { metrics: ["outage"], limits: { outage: 0.9 * length }, seeds: 2 };
    const [{ outages, keepsLimits }] = await study(
      experiment,
      [{ duration: 7, rate: 40, timeout: 1 }],
      fields,
    );
    expect(outages[0].longest).toBeLessThan(0.15);
    expect([
      ...errorOf("the first kill's outage", outages[1].typical, [delay, 0.1]),
      ...errorOf("the second kill's outage", outages[2].typical, [length, 0.1]),
    ]).toEqual([]);
    expect(keepsLimits).toBe(false);
  }));

it("a run's report has the latencies of a night", () =>
  forStories(cases({ quick: 2, long: 6 }), "reports", async (dice) => {
    const program = { latencyMs: dice.oneOf([5, 20]), connectMs: dice.oneOf([100, 300]) };
    const plan = {
      system: "toy",
      workloadOptions: { reads: 0 },
      duration: 3,
      rate: 30,
      concurrency: 6,
      arrivalProcess: "steady",
      network: { latencyMs: 0.005 },
    };
    const run = await runInMemory(plan, { ...builtins, systems: [programmedStore(program, true)] });
    const { value } = new MeasuredRun(run).figures(["latency-p99"]).figures["latency-p99"];
    const table = JSON.stringify(operationsPanel({ ...run, plan: parsePlan(plan) }));
    expect(errorOf("latency-p99", value, [program.latencyMs])).toEqual([]);
    expect(table).toContain(measureOf("latency-p99", value));
    expect(table).not.toMatch(/\b\d{3} ms/);
  }));
