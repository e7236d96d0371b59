/** Every simulated scenario, in both forms: the broken one fails as its story says, the right one does not. */
import { describe, expect, it } from "vitest";
import type { FinishedRun } from "../../core/finished-run.ts";
import type { PlanInput } from "../../core/plan.ts";
import type { RunResult } from "../../core/result.ts";
import { run } from "../../core/runner/run.ts";
import type { Failure } from "../../core/shrink/failure.ts";
import { oneIn } from "../../core/testing/thorough.ts";
import { assemble } from "../run/assemble.ts";
import { resolve } from "../run/resolve.ts";
import { namedScenarios, scenarios } from "./index.ts";
import {
  departure,
  FORMS,
  formOf,
  formsOf,
  isSimulated,
  planOf,
  runForm,
  type Scenario,
} from "./scenario.ts";
import { expectFirstScreen, firstScreenOf } from "./testing/first-screen.ts";

async function simulate(
  input: PlanInput,
  messages = true,
): Promise<FinishedRun & { readonly result: RunResult }> {
  const plan = resolve(input);
  return { ...(await run(assemble(plan), { record() {}, messages })), plan, torn: false };
}

describe.each(oneIn(3, scenarios.filter(isSimulated)))("$name", (scenario) => {
  it.each(formsOf(scenario))("%s", async (form) => {
    const done = await simulate(planOf(scenario, form), form === "broken");
    const { result } = done;
    expect({ departure: departure(scenario, form, result), summary: result.summary }).toMatchObject({
      departure: 0,
    });
    if (form === "broken") expectFirstScreen(scenario.name, done);
  });
});

it.each(
  oneIn(3, [
    [
      "mirror",
      "watch-skips-compacted",
      "reset",
      0.3,
      /reset.*breaks.*resumes at revision \d+, but n\d skips/,
    ],
    ["watch", "watch-skips-compacted", "reset", 0.3, /is compacted.*skipping \d+ without a compaction error/],
    ["watch", "watch-restore-synced", "partition", 0, /partition.*in a snapshot.*skipping/],
  ]),
)(
  "a run of %s with %s shows where the server lost the event",
  async (workload, bug, fault, compactions, steps) => {
    const plan = {
      workload,
      bug,
      faults: [fault],
      workloadOptions: { compactions },
      nodes: 3,
      rate: 100,
      seed: 1,
      duration: 20,
      failFast: true,
    };
    const screen = firstScreenOf(
      await simulate(
        fault === "reset"
          ? { ...plan, faultInterval: 1 }
          : { ...plan, faultInterval: 3, raftkv: { snapshotEvery: 10, catchUpEntries: 2 } },
      ),
    );
    expect(screen).toMatch(/^Lost watch event/);
    expect(screen).toMatch(steps);
  },
);

describe.each(scenarios.filter(({ right }) => !("none" in right)))("$name", (scenario) => {
  it("differs between its forms in what they say alone", () => {
    const common = resolve({ ...scenario.plan, faults: [] });
    for (const form of FORMS)
      for (const path of Object.keys(formOf(scenario, form).settings))
        expect(common).toHaveProperty(path.split(".")[0] as string);
    expect(planOf(scenario, "broken")).not.toEqual({ ...planOf(scenario, "right"), failFast: true });
  });
});

it("have names of their own", () => {
  const names = namedScenarios.map(({ name }) => name);
  expect(new Set(names).size).toBe(names.length);
  expect(names).toEqual(expect.arrayContaining(["watch-loss", "watch-gap"]));
});

describe("the departure from a story", () => {
  const scenario = scenarios[0] as Scenario;
  const [failure] = scenario.broken.failures as [Failure];
  const result = (validity: RunResult["validity"], anomaly?: string) =>
    ({
      validity,
      vacuous: false,
      nodeEnds: [],
      verdicts:
        anomaly === undefined ? [] : [{ ...failure, validity, anomalies: [{ name: anomaly, witness: [] }] }],
    }) as unknown as RunResult;

  it("of a broken form is none if what it should show is shown", () => {
    expect(departure(scenario, "broken", result("invalid", failure.anomaly))).toBe(0);
    expect(departure(scenario, "broken", result("invalid", "something else"))).toBe(1);
    expect(departure(scenario, "broken", result("valid"))).toBe(2);
    expect(departure(scenario, "broken", result("unknown"))).toBe(2);
  });

  it.each([
    [undefined, ["valid", "invalid"], 2, 1],
    ["docker", ["valid", "unknown", "invalid"], 0, 3],
    ["processes", ["valid", "valid", "valid", "invalid"], 2, 3],
  ] as const)(
    "is that of the first run that shows something, of three on real servers: %s %j",
    async (place, runs, code, count) => {
      let attempts = 0;
      const attempt = async () => {
        const validity = runs[attempts++];
        return { result: result(validity, validity === "invalid" ? failure.anomaly : undefined) };
      };
      expect(await runForm({ ...scenario, plan: { place } }, "broken", attempt)).toMatchObject({ code });
      expect(attempts).toBe(count);
    },
  );

  it.each([
    ["broken", 0],
    ["right", 1],
  ] as const)("of a %s form that first shows something else on real servers is %i", async (form, code) => {
    const attempt = async (earlier: number) => ({
      result: earlier === 0 ? result("invalid", "something else") : result("invalid", failure.anomaly),
    });
    const run = await runForm({ ...scenario, plan: { place: "docker" } }, form, attempt);
    expect(run.code).toBe(code);
    expect(run.result).toEqual((await attempt(1 - code)).result);
  });

  it("of a right form is that of any run", () => {
    expect(departure(scenario, "right", result("valid"))).toBe(0);
    expect(departure(scenario, "right", { ...result("valid"), vacuous: true })).toBe(2);
    expect(departure(scenario, "right", result("invalid", failure.anomaly))).toBe(1);
  });
});
