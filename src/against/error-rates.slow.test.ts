/** A quick version of `npm run bench -- error-rates`, for the kind of figure that misleads a plain t-test most. */
import { describe, expect, it } from "vitest";
import {
  DECIDERS,
  KINDS,
  QUESTIONS,
  questionsFor,
  REPEATED_LOOKS,
  shareOf,
  studyOfLimit,
} from "./testing/error-rates.ts";

describe.each(Object.entries(DECIDERS))("%s, if a tenth of the runs are six times slower", (name, decide) => {
  // Of 30 experiments with a true error rate of 3%, more than four go wrong less than once in 500 times.
  it.each(questionsFor(name))("%s", async (_, question) => {
    const share = await shareOf(decide, question, KINDS["a tenth six times slower"], 30);
    const [least, most] = question.required;
    expect(Math.max(least - share, share - most)).toBeLessThan(3.4 / 30);
  });
});

it("a night seldom passes a log-normal slowdown that is just over its limit", async () => {
  // Of 200 nights with a true rate of 4.5%, more than 17 pass less than once in 200 times.
  const share = await shareOf(DECIDERS.night, QUESTIONS["just over it, not worse"], KINDS["log-normal"], 200);
  expect(share).toBeLessThan(17.5 / 200);
});

describe("with repeated looks", () => {
  const justOver = QUESTIONS["just over it, not worse"];
  const onRealNodes = REPEATED_LOOKS["night on real nodes"];

  it("a study seldom passes a limit on a maximum that a tenth of the runs exceed", async () => {
    const draw = (random) => random.next() / 0.9;
    const share = await shareOf(studyOfLimit("longest-outage"), justOver, draw, 300);
    expect(share).toBeLessThan(0.06);
  });

  it.each(["log-normal", "a tenth six times slower"])(
    "a night on real nodes seldom passes a slowdown that is just over its limit: %s",
    async (kind) => {
      // Of 100 nights with a true rate of 4%, more than nine pass less than once in 100 times.
      expect(await shareOf(onRealNodes, justOver, KINDS[kind], 100)).toBeLessThan(0.095);
    },
  );

  it("a study with twelve fixed seeds seldom passes a mean that a slow tenth puts over its limit", async () => {
    const study = studyOfLimit("mean-outage", { seeds: 12 });
    expect(await shareOf(study, justOver, KINDS["a tenth six times slower"], 50)).toBeLessThan(0.05);
  });

  it("a night on real nodes keeps a distant limit with few runs", async () => {
    let runs = 0;
    const outages = (seed: number) => {
      runs = Math.max(runs, seed + 1);
      return [1 + (seed % 3) / 20, 1 + (seed % 4) / 30] as const;
    };
    expect(await onRealNodes(outages, 100)).toBe("not worse");
    expect(runs).toBeLessThanOrEqual(10);
  });

  it("a night on real nodes passes equal code whose runs differ by up to 30%", async () => {
    const equal = { ...QUESTIONS["equal means, not worse"], limit: justOver.limit };
    const share = await shareOf(onRealNodes, equal, (random) => 0.7 + 0.6 * random.next(), 50);
    expect(share).toBeGreaterThan(0.95);
  });
});
