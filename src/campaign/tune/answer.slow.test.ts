import { describe, expect, it } from "vitest";
import { historyOf } from "../../../core/timeline/testing/model-server.ts";
import { builtins } from "../../registry.ts";
import { plain } from "../output/table.ts";
import { terminalLines } from "../output/terminal.ts";
import { conclude } from "./conclusion.ts";
import { confirmed, forecastOf } from "./confirmation.ts";
import { summaryOfTuning } from "./output.ts";
import { parseStudy } from "./study.ts";
import { race } from "./testing/synthetic.ts";
import { omissionsOf } from "./unreached-limits.ts";

/** Each configuration has one of the `latencies` in every run, or a list with one for each seed. */
function concluded(fields, latencies, more = {}) {
  const study = parseStudy({ name: "s", question: "?", metrics: ["latency"], seeds: 12, ...fields }, "s");
  const measured = Object.entries(study.settings).map(([setting, paths], i) => ({
    ...{ network: "lan", setting, plan: { ...study.base, ...paths } },
    readings: Array.from({ length: study.seeds }, (_, seed) => ({
      ...{ seed, validity: "valid", summary: "", ...more },
      figures: { latency: { value: latencies[i][seed] ?? latencies[i] } },
    })),
  }));
  return conclude(study, measured);
}

const printed = (...given: Parameters<typeof concluded>): string =>
  plain(terminalLines(summaryOfTuning(concluded(...given)), { isVerbose: true, isRemote: false }));
const limits = { latency: "100ms" };
const goal = "latency";

describe("limits without a goal", () => {
  it("are the answer, with the threshold between values in any order", () => {
    const text = printed({ limits, vary: { link: ["1Gbit/s", "1Mbit/s", "5Mbit/s"] } }, [4, 900, 40]);
    expect(text).toContain("With link=1Mbit/s, the median latency is 900 ms.");
    expect(text).toContain(
      "Use link=5Mbit/s or 1Gbit/s: the median latency stays under 100 ms, but not with 1Mbit/s",
    );
    expect(text).toMatch(/5Mbit\/s +within the limits +40 ms/);
    expect(text).not.toContain("cannot answer");
  });

  it("have a threshold for each value of another setting, unless the verdict changes twice", () => {
    const { answer } = concluded({ limits, vary: { a: [3, 5], b: [1, 2, 3] } }, [1, 1, 200, 200, 1, 200]);
    expect(answer.match(/With a=\d, use.*?\./g)).toEqual([
      "With a=3, use b=2 or 1: the median latency stays under 100 ms, but not with 3.",
    ]);
  });

  it("get more seeds only where they are undecided", async () => {
    const draw = (i, _, seed) => ({ outage: [0.1, 0.35, 5][i] + (seed % 2) });
    const fields = { goal: undefined, limits: { outage: 1 } };
    const { rated } = conclude(...(await race(3, draw, fields)));
    expect(rated.map(({ keepsLimits }) => keepsLimits)).toEqual([true, true, false]);
    expect(rated[1].readings.length).toBeGreaterThan(rated[0].readings.length);
    expect(conclude(...(await race(3, draw, { ...fields, seeds: 12 }))).answer).toContain(
      "still open for c1",
    );
  });
});

describe("a CPU limit that never throttled", () => {
  const base = { faults: ["cpu-slow"], faultSchedule: [{ at: 0, fault: "cpu-slow" }] };
  function printedAfter(why: string, unseen: number): string {
    const faults = [{ fault: "cpu-slow", starts: 1, hits: 0, unseen }];
    const scope = {
      checked: [],
      notCompared: [],
      notTried: [{ what: "faultSchedule.0", why, isRequired: true }],
    };
    const history = historyOf([], () => ({}), [
      [0, "start-cpu-slow", { nodes: ["n1"], limit: 1 }],
      [5, "heal-all"],
    ]);
    const own = omissionsOf({ history, result: { faults, scope, missedSteps: [{ step: 0, why }] } }, base);
    return printed({ base, limits, goal, vary: { cpuLimit: ["500m"] } }, [5], { faults, ...own });
  }

  it("is enough", () => {
    const text = printedAfter("its cpu-slow had no effect", 0);
    expect(text).toMatch(/Cannot tell for real nodes. In the simulator, use cpuLimit=500m.*Use +--set /s);
    expect(text).toMatch(/--place docker.*never throttled/s);
    expect(text).not.toMatch(/processes|takes no time|Not tested/);
  });

  it("proves nothing without load", () => {
    expect(printedAfter("its cpu-slow overlapped no request", 1)).toContain("could not be tested");
  });
});

it.each([{ goal }, { limits }, {}])("calls no size harmless while bytes take no time, with %j", (fields) => {
  const answerWith = (base) =>
    concluded({ ...fields, base, seeds: 40, vary: { valueSize: ["1kB", "1MB"] } }, [50, 50]).answer;
  expect(answerWith({})).toMatch(
    /^In the network lan, (the simulator cannot|undecided).* set bandwidthLimit/,
  );
  for (const base of [{ faults: ["bandwidth"] }, { place: "docker" }])
    expect(answerWith(base)).not.toMatch(/cannot|undecided/);
});

it.each([
  [[0, 0]],
  [
    [
      [0, 0, 3],
      [0, 0, 1],
    ],
  ],
])("names no leader and no interval for %j", (latencies) => {
  const text = printed({ goal, seeds: 3, vary: { a: [1, 2] } }, latencies);
  expect(text).toContain("Undecided: ");
  expect(text).not.toMatch(/leads|best|% confidence interval \d/);
});

it("says how long a confirmation takes, and starts none that its budget cannot hold", async () => {
  const conclusion = concluded({ goal, base: { duration: 885 }, vary: { nodes: [3, 5] } }, [50, 90]);
  const session = { project: builtins };
  expect(forecastOf({ study: conclusion.study, budget: 600 }, "processes", session)).toContain("120 minutes");
  const whole = await confirmed(conclusion, "processes", session, 600);
  expect(whole.confirmation.answer).toMatch(/not confirmed.*--budget 120m/);
  expect(summaryOfTuning(whole).exitCode).toBe(2);
});

const briefly = (conclusion): string =>
  terminalLines(summaryOfTuning(conclusion), { isVerbose: false, isRemote: false }).map(plain).join("\n");

describe("a study without a goal or limits", () => {
  const raced = async (factor: number, noise: number, fields = {}) =>
    conclude(
      ...(await race(2, (i, random) => ({ outage: (i ? factor : 1) * (1 + noise * random.next()) }), {
        goal: undefined,
        ...fields,
      })),
    );

  it.each([
    [1.25, 0.9, "The mean outage is worse with c1 than with c0"],
    [1, 0.4, "Nothing is worse with c1 than with c0"],
    [1.1, 0.9, "Undecided, but c1 looks worse"],
  ])(
    "adds seeds within its budget, for a factor of %s and a noise of %s",
    async (factor, noise, headline) => {
      expect(briefly(await raced(factor, noise, { seeds: 7 }))).toContain("cannot rule out that c1 is");
      const conclusion = await raced(factor, noise);
      expect(briefly(conclusion)).toContain(headline);
      expect(conclusion.rated[0].readings.length).toBeGreaterThan(12);
    },
  );

  it("does not reassure about a large difference that too few seeds cannot prove", async () => {
    expect(briefly(await raced(3, 0, { seeds: 3 }))).toContain("Undecided, but c1 looks worse");
  });

  it("leads with the configuration that looks worst, and names the others", async () => {
    const draw = (i) => ({ outage: [1, 5, 15][i] });
    const answer = briefly(conclude(...(await race(3, draw, { goal: undefined, seeds: 3 }))));
    expect(answer).toContain("Undecided, but c2 looks worse");
    expect(answer).toContain("also looks worse with c1.");
  });
});

it("recommends twins, prints the ratio of the table's figures, and does not praise the loser", async () => {
  const draw = (i, _, seed) => ({
    outage: i === 0 ? 30 : seed < 7 ? 2 : 0.8,
    "leader-changes": i === 0 ? 1 : 3,
  });
  const [study, measured] = await race(3, draw);
  const conclusion = conclude(
    study,
    measured.map((each, i) => ({
      ...each,
      readings: each.readings.map((run) => ({ ...run, fingerprint: `${i > 0}` })),
    })),
  );
  expect(briefly(conclusion)).toMatch(
    /c0 +worse: 29.7× the best +30 s.*c1 +best +1.01 s.*c2 +best.*Use c1 or c2/s,
  );
  expect(briefly(conclusion) + conclusion.answer).not.toMatch(/Undecided|is better/);
});

it("withdraws a choice that real nodes rule out", () => {
  const [simulated, real] = [50, 500].map((ms) => concluded({ goal, limits, vary: { a: [1] } }, [ms]));
  const text = briefly({ ...simulated, confirmation: { place: "docker", answer: "", rated: real.rated } });
  expect(text).toContain("a=1 is best in the study, but is ruled out on docker");
  expect(text).not.toContain("To test the choice");
});

it.each([{ goal }, {}])("exits with 2 if every configuration is ruled out, with %j", (fields) => {
  const exitCode = (latencies, more?) =>
    summaryOfTuning(concluded({ ...fields, limits, vary: { a: [1, 2] } }, latencies, more)).exitCode;
  expect(exitCode([50, 300])).toBe(0);
  expect(exitCode([200, 300])).toBe(2);
  expect(exitCode([50, 60], { validity: "invalid", headline: "Lost write" })).toBe(2);
});

it.each([
  ["valid", 0],
  ["invalid", 1],
])("after a confirmation whose runs are %s, exits with %i", (validity, exitCode) => {
  const fields = { goal, vary: { a: [1, 2] } };
  const { rated } = concluded(fields, [50, 90], { validity });
  const confirmation = { place: "processes", answer: "", rated };
  expect(summaryOfTuning({ ...concluded(fields, [50, 90]), confirmation }).exitCode).toBe(exitCode);
});
