/** A quick version of `npm run bench -- error-rates`, for the kind of figure that misleads a plain t-test most. */
import { describe, expect, it } from "vitest";
import { DECIDERS, KINDS, QUESTIONS, shareOf } from "./testing/error-rates.ts";

describe.each(Object.entries(DECIDERS))("%s, if a tenth of the runs are six times slower", (_, decide) => {
  // Of 30 experiments with a true error rate of 3%, more than four go wrong less than once in 500 times.
  it.each(Object.entries(QUESTIONS))("%s", async (_, question) => {
    const share = await shareOf(decide, question, KINDS["a tenth six times slower"], 30);
    const [least, most] = question.required;
    expect(Math.max(least - share, share - most)).toBeLessThan(3.4 / 30);
  });
});
