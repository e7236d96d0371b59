/** Every simulated scenario, in both forms: the broken one fails as its story says, the right one does not. */
import { describe, expect, it } from "vitest";
import type { PlanInput } from "../../core/plan.ts";
import type { FinishedRun } from "../../core/result/finished-run.ts";
import type { RunResult } from "../../core/result.ts";
import { run } from "../../core/runner/run.ts";
import { oneIn } from "../../core/testing/thorough.ts";
import { lostWritesOf } from "../../reports/explain/lost-writes.ts";
import { lostWritesSection } from "../../reports/pages/lost-writes.ts";
import { assemble } from "../run/assemble.ts";
import { resolve } from "../run/resolve.ts";
import { namedScenarios, parseBuiltin, scenarios } from "./builtin/index.ts";
import { departure } from "./runner.ts";
import { FORMS, formOf, formsOf, planOf } from "./scenario.ts";
import { expectFirstScreen, firstScreenOf } from "./testing/first-screen.ts";

async function simulate(
  input: PlanInput,
  messages = true,
): Promise<FinishedRun & { readonly result: RunResult }> {
  const plan = resolve(input);
  return { ...(await run(assemble(plan), { record() {}, messages })), plan, torn: false };
}

const simulated = scenarios.filter(({ place }) => place === undefined).map(parseBuiltin);

describe.each(oneIn(3, simulated))("$name", (scenario) => {
  it.each(formsOf(scenario))("%s", async (form) => {
    const done = await simulate(planOf(scenario, form), form === "broken");
    const { result } = done;
    expect({ departure: departure(scenario, form, done), summary: result.summary }).toMatchObject({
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

it.each([
  [[5e8], /from revision 4\..*n3 delivers progress/],
  [[], /from revision 4, and gets no event in 1.0 s.*A final read repeats the watch/],
])("a lost event is shown by the script's own watch, which asks for progress at %j", async (ask, steps) => {
  const key = "watch/a";
  const watches = [
    {
      key: "watch/",
      end: "watch0",
      start: 4,
      previous: false,
      progress: false,
      fragment: false,
      filters: [],
    },
  ];
  const script = [
    { f: "put", value: { key, value: "1" } },
    { f: "put", value: { key: "watch/b", value: "2" } },
    { f: "delete", value: { key, end: "" } },
    { f: "compact", value: { revision: 4 } },
    { wait: 1 },
    { f: "watch", on: "n3", value: { watches, lifetime: 1e9, ask, until: 0, continues: false, keep: false } },
  ];
  const plan = { workload: "watch", bug: "compaction-drops-tombstone", nodes: 3, seed: 1, script };
  expect(firstScreenOf(await simulate(plan))).toMatch(steps);
});

it.each(oneIn(3, [3, 2, 5, 4, 6, 7, 8, 9]))(
  "split-brain of %i nodes heals, and lists the lost writes",
  async (nodes) => {
    const scenario = simulated.find(({ name }) => name === "split-brain");
    const done = await simulate({ ...planOf(scenario, "broken"), nodes }, false);
    expect(done.result.verdicts.find(({ checker }) => checker === "liveness").validity).toBe("valid");
    const { client } = done.history;
    const empty = new Set(
      client.flatMap(({ f, key, output }) => (f === "read" && output?.value === null ? key : [])),
    );
    const gone = client.filter(({ f, type, key }) => f === "write" && type === "ok" && empty.has(key));
    expect(gone.length).toBeGreaterThan(5);
    expect(lostWritesOf(done).writes.map(({ operation }) => operation)).toEqual(gone);
    expect(lostWritesSection(done).text.match(/data-select/g)).toHaveLength(gone.length);
  },
);

describe.each(scenarios.map(parseBuiltin).filter(({ right }) => !right.none))("$name", (scenario) => {
  it("differs between its forms in what they say alone", () => {
    const common = resolve({ ...scenario.settings, faults: [] });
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
