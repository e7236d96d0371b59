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

it("names the configurations whose TTL the server has raised", () => {
  const rated = [
    { setting: "ttl=1", raisedTtl: 8 },
    { setting: "ttl=3", raisedTtl: 8 },
    { setting: "ttl=10" },
  ];
  expect(observationsOf(rated.map((each) => ({ ...each, readings: [] })))).toEqual([
    "With ttl=1 and ttl=3, the server granted a TTL of 8 s instead of a shorter one, so the shorter TTL was not tested.",
  ]);
});
