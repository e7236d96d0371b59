import { describe, expect, it } from "vitest";
import { HIDDEN_LEADERS } from "../../checkers/effects/unobserved.ts";
import { History } from "../../core/history/history.ts";
import { seededRandom } from "../../core/runtime/random.ts";
import { UsageError } from "../../core/usage-error.ts";
import { scriptLines } from "./gone-words.ts";
import { evidenceOf, presenceAfter, presenceOf, rateOf } from "./presence.ts";
import { passesNeeded } from "./reproducer.ts";
import { variationOf } from "./timings.ts";
import { evidenceInWords } from "./words.ts";

const RESULTS = {
  pass: { validity: "valid", vacuous: false, verdicts: [] },
  bug: { validity: "invalid", summary: "the bug" },
  hidden: { validity: "valid", verdicts: [{ notCompared: [{ what: HIDDEN_LEADERS }] }] },
  other: { validity: "invalid", summary: "another bug" },
  vacuous: { validity: "valid", vacuous: true, faults: [{ starts: 1 }] },
  faultless: { validity: "valid", vacuous: true, faults: [{ starts: 0 }] },
  unknown: { validity: "unknown", summary: "nothing was read" },
};
const history = new History([]);
const labOf = (outcome, more = {}) => ({
  run: async (plan) => ({ result: RESULTS[outcome(plan)], history }),
  shows: ({ result }) => result.summary === "the bug",
  ...more,
});
const often = { plan: { seed: 0 }, failed: 19, runs: 20 };
const rare = { plan: { seed: 0, workload: "set" }, failed: 2, runs: 20 };

it("needs more passes for a rarer failure, and for a rate from fewer runs", () => {
  const needed = (failed, runs) => passesNeeded({ failed, runs });
  expect([needed(20, 20), needed(1, 1), needed(5, 20), needed(0, 0)]).toEqual([10, 22, 51, 66]);
  expect(needed(1, 4)).toBeGreaterThan(needed(25, 100));
});

it("is gone after the passes that its rate needs", async () => {
  const lab = labOf(() => "pass");
  expect(await presenceOf([often, rare], lab)).toMatchObject({ state: "gone", runs: 10, counted: 10 });
  expect(await presenceOf([rare], lab)).toMatchObject({ state: "gone", counted: passesNeeded(rare) });
});

it("is there after one failure", async () => {
  const lab = labOf(({ seed }) => (seed === 7 ? "bug" : "pass"));
  expect(await presenceOf([often], lab)).toMatchObject({ state: "there", runs: 8, failing: { seed: 7 } });
});

it.each([
  ["hidden", /could have missed a second leader/],
  ["other", /fails in another way: another bug/],
  ["vacuous", /has no effect any more/],
  ["faultless", /give it faults: \[\]/],
  ["unknown", /gives no verdict/],
])("counts no run that is %s, and goes on with the next reproducer", async (outcome, why) => {
  const lab = labOf(({ workload }) => (workload === "set" ? "pass" : outcome));
  expect(await presenceOf([often], lab)).toMatchObject({
    state: "unknown",
    counted: 0,
    why: expect.stringMatching(why),
  });
  expect(await presenceOf([often, rare], lab)).toMatchObject({
    state: "gone",
    rate: { failed: rare.failed, runs: rare.runs },
  });
});

it("says that another plan ran, only if the first one has decided nothing", async () => {
  const wordsAfter = async (outcome) => {
    const lab = labOf(({ workload }) => (workload === "set" ? "pass" : outcome));
    const presence = await presenceOf([often, rare], lab);
    return [evidenceInWords(evidenceOf(presence)), scriptLines(presence).join()];
  };
  expect(await wordsAfter("vacuous")).toEqual([
    expect.stringMatching(
      /^its shortest steps decide nothing any more \(.*fault.*\), .* 0 of \d+ runs fail; .*2 of 20/,
    ),
    expect.stringMatching(/2 of 20,Warning,the bug's shortest steps decide nothing any more \(.*fault.*\)/),
  ]);
  expect((await wordsAfter("pass")).join(" ")).not.toContain("shortest");
});

it.each([
  ["DELETE /kv/x: 404", "unknown"],
  ["DELETE /kv/x: 503", "gone"],
])("a script whose only delete gets %s is %s", async (error, state) => {
  const call = { process: 0, f: "delete", value: null };
  const history = new History([
    { ...call, index: 0, time: 0, type: "invoke" },
    { ...call, index: 1, time: 1, type: "fail", error },
  ]);
  const lab = labOf(undefined, { run: async () => ({ result: RESULTS.pass, history }) });
  expect(await presenceOf([often], lab)).toMatchObject({ state });
});

it("cannot tell if its plan cannot be run, or a limit comes first", async () => {
  const refusing = labOf(() => {
    throw new UsageError("n1 did not start");
  });
  expect(await presenceOf([often], refusing)).toMatchObject({
    state: "unknown",
    why: expect.stringContaining("n1"),
  });
  let runs = 0;
  const limited = labOf(() => "pass", { limit: () => (++runs > 9 ? "enough" : undefined) });
  expect(await presenceOf([often, rare], limited)).toMatchObject({
    state: "unknown",
    counted: 9,
    why: "enough",
  });
});

it.each([
  ["pass", { state: "unknown", counted: 0, why: expect.stringContaining("takes a request id") }],
  ["bug", { state: "there" }],
])("after a script that is refused, takes only a failure from the next reproducer: %s", async (next, is) => {
  const lab = labOf(({ workload }) => {
    if (workload === "set") return next;
    throw new UsageError("script: repeat requires that the client's add takes a request id");
  });
  expect(await presenceOf([often, rare], lab)).toMatchObject(is);
});

it("goes on with the next reproducer if only a variation of a passing script is refused", async () => {
  const lab = labOf(({ workload, seed }) => {
    if (workload === "set" || seed === 0) return "pass";
    throw new UsageError("the timing does not fit");
  });
  expect(await presenceOf([often, rare], lab)).toMatchObject({ state: "gone", isFallback: true });
});

it("blames no limit if none of its runs could count", async () => {
  let runs = 0;
  const lab = labOf(() => "vacuous", { limit: () => (++runs > 2 ? "enough" : undefined) });
  expect((await presenceOf([often], lab)).why).toContain("no effect");
});

it("counts no run that has not checked the broken rule of Raft", async () => {
  const lab = labOf(() => "pass", { signatures: ["raft-invariants: double vote"] });
  expect(await presenceOf([often], lab)).toMatchObject({ state: "unknown", counted: 0 });
});

it("adds the passes that other runs have made", async () => {
  const earlier = { ...often, passes: 8 };
  expect(
    await presenceOf(
      [earlier],
      labOf(() => "pass"),
    ),
  ).toMatchObject({ state: "gone", runs: 2 });
  expect([9, 10].map((passes) => presenceAfter([often], passes).state)).toEqual(["unknown", "gone"]);
});

it("makes do with fewer passes when the time is up, but not with none", async () => {
  const late = (outcome) =>
    presenceOf(
      [rare],
      labOf(() => outcome, { isTimeUp: () => true }),
    );
  expect(await late("pass")).toMatchObject({ state: "gone", counted: 1 });
  expect(await late("vacuous")).toMatchObject({ state: "unknown", counted: 0 });
});

it.each([0.15, 0.6])("seldom calls a bug gone that fails in a share of %d", async (share) => {
  const random = seededRandom(1);
  const lab = labOf(() => (random.below(1_000) < 1_000 * share ? "bug" : "pass"));
  let missed = 0;
  for (let i = 0; i < 300; i++) {
    const rate = await rateOf(often.plan, lab, 8, 200);
    if ((await presenceOf([{ ...often, ...rate }], lab)).state === "gone") missed++;
  }
  expect(missed).toBeLessThanOrEqual(1);
});

describe("a variation", () => {
  const all = (plan) => Array.from({ length: 12 }, (_, i) => variationOf(plan, i + 1));
  const range = (numbers) => [Math.min(...numbers), Math.max(...numbers)];

  it("stretches the waits of calls both ways, but not a race or the boot", () => {
    const plan = { seed: 5, script: [1, 2, 2.01].map((at) => ({ at, f: "read", thread: 0 })) };
    expect(variationOf(plan, 0)).toBe(plan);
    const times = all(plan).map(({ script }) => script.map(({ at }) => at));
    const [shortest, longest] = range(times.map(([a, b]) => b - a));
    expect([shortest < 0.5, longest > 2]).toEqual([true, true]);
    for (const [a, b, c] of times) expect([a >= 1, (c - b).toFixed(3)]).toEqual([true, "0.010"]);
    expect(new Set(all(plan).map(({ seed }) => seed)).size).toBe(12);
  });

  it("heals what a script leaves broken, once its last operation has timed out", () => {
    const calls = ["start-kill", "start-partition", "heal-kill"].map((f, at) => ({ at, f }));
    const script = [...calls, { at: 3, f: "start-order", thread: 0 }];
    for (const varied of all({ script, timeout: 5 })) {
      expect(varied.script.slice(4)).toEqual([{ at: varied.script[3].at + 5, f: "heal-partition" }]);
      expect(varied.duration).toBeGreaterThan(varied.script[4].at);
    }
    expect(variationOf({ script: [...calls, { at: 3, f: "conclude" }] }, 1).script).toHaveLength(4);
  });

  it("stretches the waits of steps, unless the plan has a bound in seconds", () => {
    const plan = { script: [{ fault: "kill", duration: 0 }, { wait: 5 }] };
    expect(new Set(all(plan).map(({ script }) => script[1].wait)).size).toBe(12);
    expect(all(plan).every(({ script }) => script[0].duration === 0)).toBe(true);
    for (const { script } of all({ ...plan, availability: { outage: 6 } })) expect(script).toBe(plan.script);
  });

  it("only lengthens the faults of a case", () => {
    const fault = { action: "pause", from: "api", to: "db", operation: "GET", forMs: 1_000 };
    const [shortest, longest] = range(
      all({ script: [], exploredCase: { faults: [fault] } }).map((each) => each.exploredCase.faults[0].forMs),
    );
    expect([shortest >= 1_000, longest > 2_000]).toEqual([true, true]);
  });
});

describe("a case", () => {
  const fault = { action: "late-reply", from: "api", to: "db", operation: "GET", nth: 1 };
  const reproducer = { plan: { script: [], exploredCase: { faults: [fault] } }, failed: 8, runs: 8 };
  /** `made` are the calls of the service, such as "GET 2", and a fault at `wrong` shows the bug. */
  function presenceWith(made: string[], wrong?: string) {
    const calls = made.map((each) => {
      const [operation, nth] = each.split(" ");
      return { from: "api", to: "db", turn: "reply", time: 0, operation, nth: Number(nth) };
    });
    const run = async ({ exploredCase }) => {
      const aim = `${exploredCase.faults[0].operation} ${exploredCase.faults[0].nth}`;
      const result = RESULTS[aim === wrong ? "bug" : made.includes(aim) ? "pass" : "vacuous"];
      return { result, history, course: { calls, settled: 1 } };
    };
    return presenceOf([reproducer], labOf(String, { run }));
  }

  it("is there if its moment has moved behind other calls, or to another kind of call", async () => {
    const gets = ["GET 1", "GET 2", "GET 3", "GET 4"];
    expect(await presenceWith(["PING 1", ...gets], "GET 4")).toMatchObject({ state: "there", runs: 4 });
    expect(await presenceWith([...gets, "MGET 1"], "MGET 1")).toMatchObject({ state: "there", runs: 5 });
  });

  it("is gone only after a pass at each other call too", async () => {
    expect(await presenceWith(["GET 1", "SET 1", "SET 2"])).toMatchObject({ state: "gone", counted: 12 });
  });

  it("is gone after a fix that has replaced its call, but not if no call is left", async () => {
    expect(await presenceWith(["INCR 1"])).toMatchObject({ state: "gone", counted: 11 });
    expect(await presenceWith([])).toMatchObject({ state: "unknown", counted: 0 });
  });
});
