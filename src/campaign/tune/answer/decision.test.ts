import { describe, expect, it } from "vitest";
import { widthOf } from "../../../../reports/html/width.ts";
import { etcd } from "../../../../systems/etcd/system.ts";
import { parsePlan } from "../../../../systems/plan.ts";
import { builtins } from "../../../registry.ts";
import { plain } from "../../output/table.ts";
import { terminalLines } from "../../output/terminal.ts";
import { conclude } from "../conclusion.ts";
import { summaryOfTuning } from "../output.ts";
import { serverOf } from "../server.ts";
import { candidatesOf, parseStudy } from "../study.ts";
import { givenUpBy } from "../weakenings.ts";
import { decide } from "./decision.ts";

/** Each configuration has one of the `values` in every metric and run. `more` adds fields to a run. */
function concluded(fields, values, more = (_plan, _seed) => ({})) {
  const study = parseStudy({ name: "s", question: "?", metrics: ["outage"], seeds: 40, ...fields }, "s");
  const measured = candidatesOf(study, () => {}).map((candidate, i) => ({
    ...candidate,
    readings: Array.from({ length: study.seeds }, (_, seed) => {
      const value = values[i][seed % values[i].length] ?? values[i];
      const figures = Object.fromEntries(study.metrics.map((metric) => [metric, { value, exposure: 1 }]));
      return { seed, validity: "valid", summary: "", figures, ...more(candidate.plan, seed) };
    }),
  }));
  return conclude(study, measured);
}

const lines = (conclusion, isVerbose = false): string[] =>
  terminalLines(summaryOfTuning(conclusion), { isVerbose }).map(plain);
const printed = (...given: Parameters<typeof concluded>): string => lines(concluded(...given)).join("\n");
const whole = (...given: Parameters<typeof concluded>): string => lines(concluded(...given), true).join("\n");

const [goal, limits] = ["outage", { outage: 2 }];
const vary = { timeout: ["2s", "500ms", "1s"] };
const slowDisk = (latencyMs: number) => [{ at: 0, fault: "disk-slow", value: { latencyMs } }];

it.each([
  ["winner", { goal }, [3, 1, 5], ["500ms"]],
  ["tie", { goal }, [1, 1.01, 5], ["2s", "500ms"]],
  ["undecided", { goal, seeds: 2 }, [3, 1, 5], []],
  ["none", { goal, limits }, [3, 4, 5], []],
  ["threshold", { limits }, [3, 1, 1], []],
  ["limits", { limits }, [1, 1, 3], []],
  ["baseline", {}, [3, 1, 5], []],
])("decides for %s", (kind, fields, values, chosen) => {
  const { study, rated } = concluded({ vary, ...fields }, values);
  const decision = decide(study, rated);
  expect(decision.kind).toBe(kind);
  expect(decision.chosen?.map(({ setting }) => setting) ?? []).toEqual(
    chosen.map((each) => `timeout=${each}`),
  );
});

it("says in an undecided headline that the faster configuration may break a limit", () => {
  const fields = { vary: { timeout: [1, 2] }, goal, limits: { "leader-changes": 1.3 }, seeds: 4 };
  const text = printed(fields, [0, 0], ({ timeout }, seed) => ({
    figures: {
      outage: { value: timeout + seed / 100 },
      "leader-changes": { value: timeout === 1 ? 1 + (seed % 2) : 1 },
    },
  }));
  expect(text).toMatch(/Undecided: .*, which may break the limit on leader-changes$/m);
});

it("recommends nothing if real nodes contradict the order", () => {
  const confirmation = { place: "docker", answer: "", rated: [], contradicted: ["lan"] };
  const text = lines({ ...concluded({ vary, goal }, [3, 1, 5]), confirmation }).join("\n");
  expect(text).toContain("Undecided: ");
  expect(text).not.toMatch(/--set|best/);
});

it("advises more runs only together with a budget that covers them", () => {
  const advice = (more) => lines({ ...concluded({ vary, goal, seeds: 2 }, [3, 1, 5]), ...more }).join("\n");
  const times = [0, 1, 2].map(() => ({ seconds: 2 }));
  const [, trials, minutes] = /--trials (\d+) --budget (\d+)m/.exec(advice({ times }));
  expect(60 * minutes).toBeGreaterThan(3 * trials);
  expect(advice({ times, outOfTime: { done: 6, needed: 9, secondsPerRun: 1 } })).not.toContain("--trials");
});

it("advises no fault, even if the study has only one value of it", () => {
  const fields = { base: { faultSchedule: slowDisk(1) }, vary: { "faultSchedule.0.value.latencyMs": [10] } };
  expect(printed({ ...fields, limits }, [1])).not.toMatch(/Use |--set/);
});

it("names a delay once", () => {
  const base = { faultSchedule: [{ at: 0, fault: "delay", value: { delayMs: 1 } }] };
  const fields = { base, vary: { "faultSchedule.0.value.delayMs": [20, 200] }, limits };
  expect(printed(fields, [1, 3])).toContain("at a delay of 20 ms");
});

it("says in the headline what the advised configuration gives up", () => {
  const fields = { vary: { "raftkv.readMode": ["safe", "lease"] }, goal };
  const conclusion = concluded(fields, [3, 1], (plan) => ({ givenUp: givenUpBy(parsePlan(plan), builtins) }));
  expect(summaryOfTuning(conclusion).headline).toMatch(/^Use \S*lease: .*lease gives up linearizability$/);
});

it("does not take a limit above 0 for a limit of 0", () => {
  const text = printed({ vary, metrics: ["unserved"], limits: { unserved: 1 }, seeds: 3 }, [0, 0, 0]);
  expect(text).toContain("within the limit of 1 %, but 3 runs do not prove that");
  expect(text).not.toContain("rules out");
});

it("counts the runs that ended too late to be compared", () => {
  const text = lines({ ...concluded({ vary, goal }, [3, 1, 5]), spareRuns: 2 }).join("\n");
  expect(text).toContain("122 simulated (120 compared, all valid)");
});

describe("a study of a condition", () => {
  const byPath = {
    base: { faultSchedule: slowDisk(1) },
    vary: { "faultSchedule.0.value.latencyMs": [200, 10] },
  };
  const byName = {
    settings: { slow: { faultSchedule: slowDisk(200) }, fast: { faultSchedule: slowDisk(10) } },
  };
  const pauses = {
    base: { faultSchedule: [{ at: 0, fault: "pause" }] },
    vary: { "faultSchedule.0.duration": [3, "500ms"] },
  };

  it.each([
    [byPath, "at a disk latency of 10 ms, but not at 200 ms"],
    [byName, "at a disk latency of 10 ms, but not at 200 ms"],
    [pauses, "at a pause duration of 0.5 s, but not at 3 s"],
    [
      { vary: { bandwidthLimit: ["1Mbit/s", "1Gbit/s"] } },
      "at a bandwidth limit of 1Gbit/s, but not at 1Mbit/s",
    ],
  ])("has a threshold as its answer, for %j", (fields, words) => {
    expect(printed({ ...fields, limits }, [3, 1])).toContain(`The mean outage stays under 2 s ${words}`);
  });

  it.each([
    { goal },
    { limits },
    { goal, limits },
    { goal: "latency", limits },
    { goal, networks: ["lan", "10ms"] },
  ])("never advises the reader to apply a fault, with %j", (question) => {
    for (const fields of [byPath, byName, { vary: { faults: [["kill"], []] } }]) {
      const conclusion = concluded({ ...fields, ...question }, [300, 1, 300, 1]);
      expect([...lines(conclusion), conclusion.answer].join("\n")).not.toMatch(/\buse\b|--set/i);
    }
  });
});

it("gives the choice in the server's own terms", () => {
  const withServer = (plan) => ({ server: serverOf(parsePlan(plan), builtins) });
  const ofRaft = printed(
    { goal, base: { "raftkv.tickMs": 50 }, vary: { "raftkv.electionTicks": [30, 40] } },
    [1, 3],
    withServer,
  );
  expect(ofRaft).toMatch(/Use +an election timeout of 1.5 s; in tests, add --set raftkv.electionTicks=30$/m);
  const base = { system: etcd.name, place: "docker", "etcd.image": "etcd:v3.5.17" };
  expect(whole({ goal, base, vary: { "etcd.electionMs": [1500, 3000] } }, [1, 3], withServer)).toMatch(
    /Run etcd with --election-timeout=1500\.\n.*etcd 3\.5\.17.*Use +--election-timeout=1500; in tests/s,
  );
});

it("shows the outage of each fault, two groups of runs, and how rare a missed event is", () => {
  const base = {
    faultSchedule: [1, 4].map((at) => ({ at, fault: "kill", target: at > 1 ? "leader" : "follower" })),
  };
  const outages = ({ nodes }, seed) => ({
    outages: [0.03, nodes === 5 ? 9 : seed === 0 ? 2.5 : 1.5].map((seconds, entry) => ({
      fault: "kill",
      entry,
      seconds,
    })),
  });
  const text = whole({ goal, base, vary: { nodes: [3, 5] } }, [[1, 1, 1, 4], 9], outages);
  expect(text).toMatch(
    /of a follower at 1 s +Kill of the leader at 4 s\n +nodes=3 +0.03 s \(0.03 s\) +1.5 s \(2.5 s\)/,
  );
  expect(text).toContain("the outage after the kill of the leader has a median of 1.5 s (longest: 2.5 s)");
  expect(text).toContain("two groups: the mean outage is about 1 s in 30 runs and about 4 s in 10 runs");
  expect(text).toMatch(/40 seeds can miss an event that hits up to \d+%/);
});

it("fits a table of many metrics into 100 columns, with counts beside the rates", () => {
  const metrics = [
    "outage",
    "leases-lost",
    "false-elections",
    "leader-changes",
    "latency-p99",
    "watch-errors",
  ];
  const all = lines(concluded({ goal, metrics, vary }, [3, 1, 5]));
  const table = all.slice(0, all.lastIndexOf(""));
  expect(Math.max(...table.map(widthOf))).toBeLessThanOrEqual(100);
  expect(table.filter((line) => line.startsWith("  500ms")).join()).toMatch(
    /best +1 s +40 in 40 runs \(1\/h\).*, {2}500ms .*40 in 40 million events +40$/,
  );
});

it("speaks only of values that were tested", () => {
  expect(printed({ vary, limits }, [3, 1, 1])).toContain("Use timeout=1s or 500ms: ");
  expect(printed({ vary, limits }, [3, 1, 3])).toContain("Use timeout=500ms: ");
  expect(printed({ vary: { rate: [10, 20, 30] }, limits }, [1, 1, 3])).toContain(
    "at a rate of 10 requests a second to 20",
  );
});

it.each([{ goal }, { limits }])(
  "recommends nothing if only one configuration could run, with %j",
  (question) => {
    const { study, rated } = concluded({ vary: { nodes: [3] }, ...question }, [1]);
    const conclusion = conclude(study, rated, false, undefined, undefined, [
      { setting: "nodes=0", reason: "no" },
    ]);
    expect(summaryOfTuning(conclusion)).toMatchObject({
      exitCode: 2,
      headline: expect.stringMatching(/^No answer/),
    });
    expect([...lines(conclusion), conclusion.answer].join("\n")).not.toMatch(/\buse\b|--set|best/i);
  },
);

it("names the value to replace before it sends the reader to real nodes", () => {
  const setting = "raftkv.snapshotEvery";
  const fields = { goal: "latency", metrics: ["latency"], vary: { [setting]: [10, 1e5] } };
  const conclusion = concluded(fields, [2, 2], ({ raftkv }) => ({
    mechanisms: [{ setting, mechanism: "snapshots", hasRun: raftkv.snapshotEvery === 10 }],
  }));
  const text = lines({ ...conclusion, beyondSimulator: { reason: "", command: "COMMAND" } }).join("\n");
  expect(text).toMatch(/To get an answer, replace snapshotEvery=100000 with .* real nodes: COMMAND/);
});

it("translates a configuration that the headline names", () => {
  const withServer = (plan) => ({ server: serverOf(parsePlan(plan), builtins) });
  const text = printed(
    { goal, seeds: 2, vary: { "raftkv.electionTicks": [10, 20, 100] } },
    [5, 2, 1],
    withServer,
  );
  expect(text).toMatch(/Undecided: .*electionTicks=100.*\n.*electionTicks=100 means/);
});

describe("configurations with different guarantees", () => {
  const checking = (namesOf) => (plan) => ({
    scope: {
      checked: namesOf(plan).map((each) => ({ kind: "checker", count: 1, ...each })),
      notCompared: [],
      notTried: [],
    },
  });
  const [linearizable, durability] = [{ what: "linearizable" }, { what: "durability" }];
  const declared = (plan) => ({ givenUp: givenUpBy(parsePlan(plan), builtins) });
  const two = { goal, vary: { timeout: [1, 2] } };

  it("says what serializable reads give up, although their runs were valid", () => {
    const reads = { "workloadOptions.consistency": ["linearizable", "serializable"] };
    const text = whole({ goal, base: { workload: "register" }, vary: reads }, [3, 1], (plan) => ({
      ...checking(() => [linearizable, durability])(plan),
      ...declared(plan),
    }));
    expect(text).toMatch(/Checked +durability\./);
    expect(text).toContain("consistency=serializable gives up linearizability");
    expect(text).not.toContain("consistency=linearizable gives up");
  });

  it("says nothing of a loss that the base gives to every configuration", () => {
    const base = { workload: "register", "raftkv.readMode": "lease" };
    const text = whole({ ...two, base }, [3, 1], (plan) => ({
      ...checking(() => [linearizable])(plan),
      ...declared(plan),
    }));
    expect(text).not.toContain("gives up");
  });

  it("lists as checked only what every configuration was checked for", () => {
    const text = whole(
      two,
      [3, 1],
      checking(({ timeout }) => (timeout === 1 ? [linearizable, durability] : [durability])),
    );
    expect(text).toContain("timeout=2 was not checked for linearizability");
    expect(text).toMatch(/Checked +durability\./);
  });

  it("names the level that each configuration was checked for", () => {
    const level = ({ timeout }) => [
      durability,
      { what: "list-append", guarantees: [timeout === 1 ? "serializability" : "read committed"] },
    ];
    const text = whole(two, [3, 1], checking(level));
    expect(text).toContain("timeout=2 was checked for read committed in place of serializability");
    expect(text).toMatch(/Checked +durability\./);
  });
});

it("does not call configurations equivalent if one of them fails many more requests", () => {
  const load = {
    rate: 1,
    clients: 1,
    timeout: 1,
    requests: 9,
    isOpenLoop: true,
    rejected: 0,
    waited: 0,
    heldBack: 0,
  };
  const failing = (lost) =>
    printed({ goal, vary: { timeout: [1, 2] } }, [1, 1], ({ timeout }) => ({
      load: { ...load, lost: timeout === 1 ? lost : 0 },
    }));
  expect(failing(0.15)).toContain(
    "less than 10%, but 15% of the requests failed or timed out with timeout=1",
  );
  expect(failing(0.001)).toContain("The configurations are equivalent");
});

it("advises one budget if the time ran out", () => {
  const conclusion = concluded({ goal, vary, seeds: 2 }, [3, 1, 5]);
  const times = conclusion.rated.map(({ setting, network }) => ({ setting, network, seconds: 100 }));
  const budgets = (more) =>
    lines({ ...conclusion, times, ...more })
      .join(" ")
      .match(/--budget \d/g);
  expect(budgets({})).toHaveLength(1);
  expect(budgets({ outOfTime: { done: 6, needed: 24, secondsPerRun: 50 } })).toHaveLength(1);
});

it("does not call the load unsteady because a configuration never started its load", () => {
  const load = { rate: 1, clients: 1, timeout: 1, lost: 0, rejected: 0, waited: 0 };
  const having = (requests) =>
    printed({ goal, vary, metrics: ["latency"] }, [1, 2, 3], ({ timeout }) => ({
      load: { ...load, heldBack: 0, isOpenLoop: timeout !== 2, requests: timeout === 2 ? requests : 9 },
    }));
  expect(having(9)).toContain("steady rate");
  expect(having(0)).not.toContain("steady rate");
});

describe("figures that may mislead", () => {
  const two = { vary: { timeout: [1, 2] } };
  /** The runs of the first and of the second configuration have these figures. */
  const having = (fields, first, second) =>
    concluded({ ...two, ...fields }, [1, 1], ({ timeout }, seed) => ({
      figures: Object.fromEntries(
        Object.entries((timeout === 1 ? first : second)(seed)).map(([metric, value]) => [
          metric,
          typeof value === "number" ? { value } : value,
        ]),
      ),
    }));

  it("gives a limit without data its reason and a remedy", () => {
    const none = () => ({ outage: 1 });
    expect(having({ limits: { "false-elections": 0 } }, none, none).answer).toMatch(
      /no data for false-elections, which needs .*time before the faults.*leader-changes/,
    );
  });

  it.each([
    [{}, "worse"],
    [{ isUnfinished: true }, undefined],
  ])("calls a lower throughput with %j: %s", (flags, verdict) => {
    const { rated } = having(
      { goal, metrics: ["throughput"] },
      () => ({ outage: 1, throughput: 900 }),
      () => ({ outage: 2, throughput: { value: 100, ...flags } }),
    );
    expect(rated[1].differences.throughput).toBe(verdict);
  });

  it.each([
    [[100, 400], true],
    [[100, 102], false],
  ])("says that the clients may be the limit if four times the clients get %j: %s", (values, isSaid) => {
    const fields = { metrics: ["throughput"], base: { rate: 0 }, vary: { concurrency: [2, 8] } };
    const shares = { lost: 0, rejected: 0, waited: 0, heldBack: 0 };
    const text = printed(fields, values, ({ concurrency }) => ({
      load: { ...shares, rate: 0, clients: concurrency, timeout: 1, requests: 9, isOpenLoop: false },
    }));
    expect(text.includes("the number of clients may limit the throughput")).toBe(isSaid);
  });

  it("warns of a short latency in the headline, although another metric comes first", () => {
    const metrics = ["outage", "latency-p99"];
    const usual = () => ({ outage: 2, "latency-p99": 10 });
    const reason = (other) =>
      having({ metrics }, usual, () => ({ ...usual(), ...other })).beyondSimulator?.reason;
    expect(reason({ "latency-p99": 13 })).toContain("At a latency-p99 of 10 ms");
    expect(reason({ outage: 4 })).toBeUndefined();
  });

  it.each([
    [{ goal: "recovery" }, [0.08, 0.2], true],
    [{ goal: "recovery" }, [2, 3], false],
    [{ limits: { recovery: 0.2 } }, [0.08, 3], true],
    [{ limits: { recovery: 5 } }, [0.08, 3], false],
  ])("warns of a short recovery with %j and %j: %s", (fields, values, isSaid) => {
    expect(
      printed({ ...two, ...fields }, values).includes("a recovery of 0.08 s may take several times"),
    ).toBe(isSaid);
  });
});
