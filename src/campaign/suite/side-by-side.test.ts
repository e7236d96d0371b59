import { availableParallelism } from "node:os";
import { expect, it } from "vitest";
import { jobsOf } from "./side-by-side.ts";

const cell = (plan: object) => ({
  plan: { place: "docker", rate: 20, ...plan },
  seeds: { first: 0, length: 1 },
});
const session = { sources: {} };

it("a suite of containers gets a job for each trial, and begins with one more cluster than there are cores", () => {
  const cells = [cell({}), cell({})];
  expect(jobsOf({}, cells, session)).toEqual({ jobs: 2, fewestJobs: availableParallelism() + 1 });
  expect(jobsOf({}, cells, { ...session, jobs: 1 }).jobs).toBe(1);
});

it.each([
  [{ maxSlowdown: { outage: 20 } }, {}],
  [{}, { rate: 0 }],
  [{}, { place: "processes" }],
])("a suite with %j and a test with %j begins with one cluster", (suite, plan) => {
  expect(jobsOf(suite, [cell({}), cell(plan)], session)).toEqual({ fewestJobs: 1 });
});
