import { expect, it } from "vitest";
import { builtins } from "../../registry.ts";
import { resolve } from "../../run/resolve.ts";
import { campaignLine, runTime } from "./progress.ts";

const plan = resolve({ duration: 60 }, builtins);

it.each([
  ["random load", plan, 15, "15.0 s of 60 s virtual (25 %)"],
  ["the recovery after it", plan, 61, "61.0 s virtual"],
  ["a script", { ...plan, script: [], scriptSteps: [] }, 15, "15.0 s virtual"],
  ["several rounds", { ...plan, roundsPerBoot: 3 }, 15, "15.0 s virtual"],
])("gives the length of a run only if it is known: %s", (_, given, seconds, line) => {
  expect(runTime(given, seconds)).toBe(line);
});

it.each([
  [{ done: 3, planned: 8, secondsLeft: 15 }, "3 of 8 trials  0 invalid  9 s"],
  [{ done: 3, budget: 60 }, "3 trials  0 invalid  9 s (budget: 60 s)"],
  [{ done: 0, planned: 1, cases: 37, budget: 7_200 }, "37 cases  0 invalid  9 s (budget: 7200 s)"],
])("counts either trials or cases, and estimates nothing: %j", (progress, line) => {
  const rest = { planned: undefined, invalid: 0, broken: 0, seconds: 9, secondsLeft: undefined };
  expect(campaignLine({ ...rest, ...progress })).toBe(line);
});
