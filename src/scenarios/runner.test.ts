import { describe, expect, it } from "vitest";
import { History } from "../../core/history/history.ts";
import type { PlanInput } from "../../core/plan.ts";
import type { Run } from "../../core/runner/run.ts";
import { UsageError } from "../../core/usage-error.ts";
import { parseBuiltin } from "./builtin/index.ts";
import { runForm } from "./runner.ts";
import { type FormName, type NamedScenario, parseScenario } from "./scenario.ts";

/** "valid", "unknown", "vacuous", or the name of an anomaly. */
function runWith(kind: string): Run {
  const validity = { valid: "valid", vacuous: "valid", unknown: "unknown" }[kind] ?? "invalid";
  const anomalies = validity === "invalid" ? [{ name: kind, witness: [], explanation: kind }] : [];
  const verdicts = [{ checker: "linearizable", validity, anomalies }];
  const faults = [{ starts: 1 }];
  const result = { validity, vacuous: kind === "vacuous", summary: kind, nodeEnds: [], verdicts, faults };
  return { result, history: new History([]) } as unknown as Run;
}

/** The last of `kinds` repeats. */
async function play(file: object, form: FormName, kinds: readonly string[], most?: number) {
  const plans: PlanInput[] = [];
  const fields = { anomaly: "linearizable: stale read", seed: 5, ...file };
  const scenario = "name" in file ? parseBuiltin(fields as NamedScenario) : parseScenario(fields, "a.yaml");
  const run = async (plan: PlanInput) => runWith(kinds[plans.push(plan) - 1] ?? (kinds.at(-1) as string));
  const outcome = await runForm(scenario, form, scenario.settings, { run, most });
  return { ...outcome, shown: outcome.run.result.summary, seeds: plans.map(({ seed }) => seed) };
}

describe("a regression test", () => {
  const sure = { failed: "20 of 20" };

  it.each([
    [sure, 10],
    [{ failed: "5 of 20" }, 51],
    [{}, 66],
    [{ broken: {} }, 66],
  ])("with %j passes after %i seeds, of which its own is the first", async (file, runs) => {
    const { code, seeds } = await play(file, "right", ["valid"]);
    expect([code, seeds[0], seeds.length, new Set(seeds).size]).toEqual([0, 5, runs, runs]);
  });

  it.each(["stale read", "lost write"])("fails at the first run with a %s", async (anomaly) => {
    const outcome = await play(sure, "right", ["valid", "unknown", anomaly, "valid"]);
    expect(outcome).toMatchObject({ code: 1, shown: anomaly, plan: { seed: 7 }, seeds: [5, 6, 7] });
  });

  it.each(["vacuous", "unknown"])("counts no run that is %s", async (kind) => {
    expect(await play(sure, "right", ["valid", kind])).toMatchObject({ code: 2, shown: kind });
    const late = await play(sure, "right", [kind, kind, "valid"]);
    expect([late.code, late.shown, late.seeds.length]).toEqual([0, "valid", 12]);
  });

  it("cannot tell from too few runs", async () => {
    expect(await play(sure, "right", ["valid"], 9)).toMatchObject({ code: 2, presence: { counted: 9 } });
    expect(await play(sure, "right", ["valid"], 10)).toMatchObject({ code: 0 });
  });

  it("rejects if its plan cannot be run", async () => {
    const run = () => Promise.reject(new UsageError("no such backend"));
    const scenario = parseScenario({ nodes: 3 }, "a.yaml");
    await expect(runForm(scenario, "right", {}, { run })).rejects.toThrow("no such backend");
  });
});

it.each([
  [["valid", "lost write", "stale read"], 0, "stale read"],
  [["lost write", "valid"], 1, "lost write"],
  [["valid"], 2, "valid"],
])("a broken form whose runs are %j, ends with %i", async (kinds, code, shown) => {
  expect(await play({ broken: {}, failed: "20 of 20" }, "broken", kinds)).toMatchObject({ code, shown });
});

describe("a built-in scenario", () => {
  it.each([
    ["broken", undefined, ["stale read"], 0, [5]],
    ["broken", undefined, ["lost write"], 1, [5]],
    ["broken", undefined, ["valid", "stale read"], 2, [5]],
    ["broken", "docker", ["valid", "unknown", "stale read"], 0, [5, 5, 5]],
    ["broken", "docker", ["lost write", "stale read"], 0, [5, 5]],
    ["broken", "processes", ["valid", "valid", "valid", "stale read"], 2, [5, 5, 5]],
    ["right", undefined, ["valid"], 0, [5]],
    ["right", undefined, ["vacuous"], 2, [5]],
    ["right", "docker", ["lost write", "valid"], 1, [5]],
  ] as const)("of a %s form on %s with the runs %j ends with %i", async (form, place, kinds, code, seeds) => {
    expect(await play({ name: "a", broken: {}, place }, form, kinds)).toMatchObject({ code, seeds });
  });
});

it.each([["stale read"], [undefined]])(
  "a broken form whose anomaly is %s takes a stale read",
  async (anomaly) => {
    expect(await play({ broken: {}, anomaly }, "broken", ["stale read"])).toMatchObject({ code: 0 });
  },
);

describe("the timings of a scenario", () => {
  const pause = { fault: "pause", target: "n1" };
  /** A run fails if `length` finds a pause of over 4 s in its script. */
  async function watched(file, length) {
    const scenario = parseScenario({ failed: "20 of 20", ...file }, "a.yaml");
    const lengths = new Set();
    const run = async ({ script }) =>
      lengths.add(length(script)) && runWith(length(script) > 4.000001 ? "crash" : "valid");
    return { ...(await runForm(scenario, "right", scenario.settings, { run })), lengths };
  }

  it.each([
    ["a duration", [{ ...pause, duration: 3 }, { wait: 4 }], ([a]) => a.duration],
    ["waits and a heal", [pause, { wait: 1 }, { wait: 2 }, { heal: "all" }], ([, a, b]) => a.wait + b.wait],
    ["the last wait", [pause, { wait: 3 }], ([, a]) => a.wait],
    ["a condition", [pause, { until: "leader" }, { wait: 2 }], ([, , a]) => 2 + a.wait],
    [
      "steps at times",
      [
        { ...pause, at: 1 },
        { heal: "pause", at: 4 },
      ],
      ([a, b]) => b.at - a.at,
    ],
    [
      "calls",
      [
        { at: 1, f: "start-pause" },
        { at: 4, f: "heal-pause" },
      ],
      ([a, b]) => b.at - a.at,
    ],
  ])("vary only if it asks, and within its limit, if a fault ends by %s", async (_, script, length) => {
    expect(await watched({ script }, length)).toMatchObject({ code: 0, lengths: new Set([length(script)]) });
    const limited = await watched({ script, varyTimings: true, maxFaultDuration: 4 }, length);
    expect([limited.code, limited.lengths.size > 3]).toEqual([0, true]);
    const free = await watched({ script, varyTimings: true }, length);
    expect(free.code).toBe(1);
    expect(free.variation).toMatch(/^seed \d, script\.\d\.\w+ [\d.]+ \(not \d\)/);
  });
});
