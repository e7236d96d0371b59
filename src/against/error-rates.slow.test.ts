/** A quick version of `npm run bench -- error-rates`, for the kind of figure that misleads a plain t-test most. */
import { describe, expect, it } from "vitest";
import { DECIDERS, KINDS, QUESTIONS, questionsFor, shareOf } from "./testing/error-rates.ts";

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
