/**
 * A figure equals the truth. A study measures a store whose performance is programmed, under two loads that differ in
 * their length, timeout, rate and number of clients. Both must recover the programmed values, and neither may win.
 * A unit test beside the calibrations requires one for every metric.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { tune } from "../../src/campaign/from-code.ts";
import type { Rated } from "../../src/campaign/tune/rating.ts";
import type { StudyInput } from "../../src/campaign/tune/study.ts";
import { cases } from "./testing/cases.ts";
import { type Dice, forStories } from "./testing/drawing.ts";
import {
  calibrations,
  type Experiment,
  type Load,
  type Truth,
} from "./testing/known-answers/calibrations.ts";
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

/** A study that cannot see an outage end has to admit that. */
function isExcused({ mayLackClients }: Experiment, load: Load, { readings }: Rated): boolean {
  const samples = readings.flatMap((reading) => Object.values(reading.samples));
  return mayLackClients?.(load) === true && samples.some(({ isRough }) => isRough);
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
    for (const [i, own] of (await study(experiment, loads, { metrics, limits, seeds: 2 })).entries()) {
      if (isExcused(experiment, loads[i], own)) continue;
      const truths = Object.entries(experiment.truths(loads[i]));
      const [[, [, resolution]]] = truths;
      const errors = [
        ...truths.flatMap(([metric, truth]) => errorOf(metric, own.figures[metric]?.value, truth)),
        ...outages.flatMap((truth, entry) =>
          ["typical", "longest"].flatMap((figure) =>
            errorOf(`the ${figure} outage of fault ${entry}`, own.outages?.[entry]?.[figure], [
              truth,
              truth && resolution,
            ]),
          ),
        ),
        // Two seeds can show that a limit is broken, but may leave open that it is kept.
        ...(limit && (own.keepsLimits !== false) !== limit.isKept
          ? [`the limit of ${limit.value} is misjudged: ${own.reason}`]
          : []),
      ];
      expect(errors, own.story).toEqual([]);
    }
  }),
);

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
    const [truths, others] = loads.map(experiment.truths);
    const goals = metrics.filter((metric) => truths[metric][0] === others[metric][0]);
    const rated = await study(experiment, loads, { metrics, goal: dice.oneOf(goals), seeds: 7 });
    for (const { standing, differences = {}, reason, story } of rated) {
      const differing = goals.filter((metric) => metric in differences);
      expect([standing === "worse", differing], `${reason}: ${story}`).toEqual([false, []]);
    }
  }));
