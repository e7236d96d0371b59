import { expect, it } from "vitest";
import { observationsOf } from "./remarks.ts";

it("takes the share of the commonest error only from the runs that the budget has not cut", () => {
  const rated = {
    setting: "a",
    commonestError: { error: "full", requests: 41 },
    load: { requests: 100 },
    readings: [{ seed: 0 }, { seed: 1, isLate: true }],
  };
  expect(observationsOf([rated])).toEqual([
    'The commonest error was "full", for 41% of the requests with a.',
  ]);
});
