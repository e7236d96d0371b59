import { describe, expect, it } from "vitest";
import type { PlanInput } from "../../../core/plan.ts";
import { ExecutorError, OutOfTime } from "../executor/executor.ts";
import { Lanes } from "../executor/lanes.ts";
import { renderJUnit } from "../output/junit.ts";
import { plain as plainText } from "../output/table.ts";
import { terminalLines } from "../output/terminal.ts";
import { summaryOfSuite } from "./output.ts";
import { type Hands, schedule } from "./scheduler.ts";
import { type Cell, shardOf } from "./suite.ts";
import { canonical, summarize } from "./summary.ts";
import type { Attempt, Trial } from "./trial.ts";

const cell = (id: string, seeds: number, plan: PlanInput = {}): Cell => ({
  id,
  matrix: "m",
  plan: { ...plan, workload: id },
  seeds: { first: 0, length: seeds },
  reruns: 2,
  known: [],
});

const found = (anomaly: string) => ({ checker: "linearizable", anomaly, summary: anomaly });
const attempt = (validity: Attempt["validity"], anomaly = "stale read", traceHash = "1"): Attempt => ({
  validity,
  summary: validity,
  counts: { operations: 10, events: 100, virtualSeconds: 5 },
  faults: [{ fault: "kill", starts: 1, hits: 2 }],
  traceHash,
  failures: validity === "invalid" ? anomaly.split(" + ").map(found) : [],
  figures: { latency: 2 },
});

/** Trials are instant; every one takes 10 ms of the suite's clock. */
class Bench implements Hands {
  readonly trials: Trial[] = [];
  readonly simulated: string[] = [];
  readonly performed: string[] = [];
  outcome: (plan: PlanInput, performed: number) => Attempt = () => attempt("valid");
  #elapsed = 0;

  async simulate(plan: PlanInput): Promise<Attempt> {
    this.simulated.push(`${plan.workload} ${plan.seed}`);
    return this.outcome(plan, 0);
  }

  async perform(plan: PlanInput) {
    const name = `${plan.workload} ${plan.seed}`;
    this.performed.push(name);
    return { ...this.outcome(plan, this.performed.length), run: `store/${name}`, repeat: `repeat ${name}` };
  }

  record(trial: Trial): void {
    this.#elapsed += 10;
    this.trials.push(trial);
  }

  elapsed(): number {
    return this.#elapsed;
  }
}

const jobs = (count: number, machines = 1) => ({ count, machines });

function conduct(cells: readonly Cell[], done: readonly Trial[], hands: Hands, { executor, budget }) {
  const next = schedule(cells, done, hands, executor);
  return new Lanes(executor.count).saturate(async () => {
    const trial = hands.elapsed() < budget ? next() : undefined;
    await trial;
    return trial !== undefined;
  });
}

const all = { executor: jobs(1), budget: Number.POSITIVE_INFINITY };

describe("the trials of a suite", () => {
  it("store one passing run of each cell, however many shards there are, and run nothing twice", async () => {
    const bench = new Bench();
    const hands = Object.assign(bench, { simulateAndKeep: (plan: PlanInput) => bench.perform(plan) });
    for (const index of [1, 2])
      await conduct(shardOf([cell("a", 3), cell("b", 3)], { index, count: 2 }), [], hands, all);
    expect(bench.trials.flatMap(({ run }) => run ?? [])).toEqual(["store/a 0", "store/b 0"]);
    expect(bench.simulated).toHaveLength(4);
  });

  it("go round the cells seed by seed, so that a short budget has seen all of them", async () => {
    const bench = new Bench();
    await conduct([cell("a", 3), cell("b", 2)], [], bench, { executor: jobs(1), budget: 35 });
    expect(bench.simulated).toEqual(["a 0", "b 0", "a 1", "b 1"]);
    expect(bench.trials.map(({ elapsed }) => elapsed)).toEqual([0, 10, 20, 30]);
  });

  it("go on where they were interrupted, to the same end", async () => {
    const cells = [cell("a", 3), cell("b", 2), { ...cell("c", 1), impossible: "no Docker" }];
    const fail = ({ workload, seed }: PlanInput) =>
      attempt(workload === "a" && seed !== 1 ? "invalid" : "valid");
    const whole = new Bench();
    whole.outcome = fail;
    await conduct(cells, [], whole, all);
    const first = new Bench();
    first.outcome = fail;
    await conduct(cells, [], first, { executor: jobs(1), budget: 15 });
    expect(first.trials).toHaveLength(2);
    const second = new Bench();
    second.outcome = fail;
    await conduct(cells, first.trials, second, all);
    const plain = (trials: readonly Trial[]) => trials.map(({ elapsed: _, began: _1, ...trial }) => trial);
    expect(plain([...first.trials, ...second.trials])).toEqual(plain(whole.trials));
  });

  it("share the jobs, of which real clusters have one at a time", async () => {
    const bench = new Bench();
    let simulated = 0;
    let performed = 0;
    const seen: string[] = [];
    const moment = () => new Promise((resolve) => setTimeout(resolve, 1));
    bench.simulate = async () => {
      simulated++;
      seen.push(`${simulated} ${performed}`);
      await moment();
      simulated--;
      return attempt("valid");
    };
    const perform = bench.perform.bind(bench);
    bench.perform = async (plan) => {
      performed++;
      seen.push(`${simulated} ${performed}`);
      await moment();
      performed--;
      return perform(plan);
    };
    const cells = [cell("a", 3), cell("real", 3, { place: "processes" }), cell("b", 3), cell("c", 3)];
    await conduct(cells, [], bench, { ...all, executor: jobs(3) });
    expect(seen).toContain("2 1");
    expect(seen).toContain("3 0");
    for (const together of seen) expect(["1 0", "2 0", "3 0", "0 1", "1 1", "2 1"]).toContain(together);
    expect(bench.trials).toHaveLength(12);
  });
});

describe("a failing trial", () => {
  it("of the simulator is run again and kept, once for each kind of failure in a cell", async () => {
    const bench = new Bench();
    bench.outcome = ({ seed }) => attempt("invalid", seed === 2 ? "stale read + lost update" : "stale read");
    await conduct([cell("a", 4)], [], bench, all);
    expect(bench.performed).toEqual(["a 0", "a 2"]);
    expect(bench.trials.map(({ run, failed }) => [run, failed])).toEqual([
      ["store/a 0", { times: 2, of: 2 }],
      [undefined, undefined],
      ["store/a 2", { times: 2, of: 2 }],
      [undefined, undefined],
    ]);
  });

  it("that is another run when repeated accuses the harness, not the system", async () => {
    const bench = new Bench();
    bench.outcome = (_, performed) => attempt("invalid", "stale read", String(performed));
    await conduct([cell("a", 1)], [], bench, all);
    expect(bench.trials).toMatchObject([
      { status: "broken", summary: "two runs of one plan differ; the second is in store/a 0" },
    ]);
  });

  it("on a real cluster is tried again, and what came of that is counted", async () => {
    const bench = new Bench();
    bench.outcome = (_, performed) => attempt(performed === 2 ? "valid" : "invalid");
    await conduct([cell("a", 1, { place: "processes" })], [], bench, all);
    expect(bench.performed).toHaveLength(3);
    expect(bench.trials).toMatchObject([
      // A kill during a rerun must not lose the failure.
      { status: "invalid", failed: { times: 1, of: 1 } },
      { status: "invalid", failed: { times: 1, of: 2 } },
      { status: "invalid", failed: { times: 2, of: 3 }, run: "store/a 0" },
    ]);
  });

  it("on a real cluster has what its reruns found, too", async () => {
    const bench = new Bench();
    bench.outcome = (_, performed) => attempt("invalid", performed === 2 ? "lost update" : "stale read");
    await conduct([cell("a", 1, { place: "processes" })], [], bench, all);
    expect(bench.trials.at(-1)?.failures).toEqual([
      found("stale read"),
      { ...found("lost update"), run: "store/a 0" },
    ]);
  });

  it("in which the harness broke is kept apart, and ends nothing", async () => {
    const bench = new Bench();
    bench.outcome = ({ seed }) => {
      if (seed === 0) throw new Error("seed 0", { cause: new Error("out of files") });
      return attempt("valid");
    };
    await conduct([cell("a", 2)], [], bench, all);
    expect(bench.trials).toMatchObject([
      { status: "broken", summary: "seed 0: out of files" },
      { status: "valid", faults: [{ fault: "kill", starts: 1, hits: 2 }] },
    ]);
    const resumed = new Bench();
    await conduct([cell("a", 2)], bench.trials, resumed, all);
    expect(resumed.trials).toMatchObject([{ seed: 0, status: "valid" }]);
  });
});

describe("a suite on several machines", () => {
  it("deals every trial to exactly one shard, in like shares", async () => {
    const cells = [cell("a", 7), cell("b", 1), cell("c", 1), cell("d", 3)];
    const run = async (part: readonly Cell[]) => {
      const bench = new Bench();
      await conduct(part, [], bench, all);
      return bench.simulated;
    };
    const parts = await Promise.all([1, 2, 3].map((index) => run(shardOf(cells, { index, count: 3 }))));
    expect(parts.flat().sort()).toEqual((await run(cells)).sort());
    expect(parts.map(({ length }) => length)).toEqual([4, 4, 4]);
  });

  it("shows the failure with the lowest seed, even if it ends last", async () => {
    const cells = [cell("a", 3)];
    const bench = new Bench();
    bench.simulate = async ({ seed }) => {
      if (seed === 0) await new Promise(setImmediate);
      return attempt("invalid");
    };
    bench.outcome = () => attempt("invalid");
    await conduct(cells, [], bench, { ...all, executor: jobs(3) });
    expect(canonical(cells, bench.trials).map(({ run }) => run)).toEqual(["store/a 0", undefined, undefined]);
  });

  it("runs one real cluster for each machine", async () => {
    let [running, most] = [0, 0];
    const bench = new Bench();
    const performElsewhere = async (plan: PlanInput) => {
      most = Math.max(most, ++running);
      await new Promise(setImmediate);
      running--;
      return bench.perform(plan);
    };
    await conduct([cell("a", 9, { place: "processes" })], [], Object.assign(bench, { performElsewhere }), {
      ...all,
      executor: jobs(8, 3),
    });
    expect([most, bench.trials.length]).toEqual([3, 9]);
  });

  it("leaves a trial due when the queue is lost", async () => {
    const bench = new Bench();
    bench.simulate = () => Promise.reject(new ExecutorError("gone"));
    await expect(conduct([cell("a", 1)], [], bench, all)).rejects.toThrow("gone");
    expect(bench.trials).toEqual([]);
  });
});

it("gives a hunt most trials of each round but the first, with the plans that it draws, and tells it their results", async () => {
  const plans: PlanInput[] = [];
  const absorbed: unknown[] = [];
  const observation = { ...attempt("valid"), features: [7] };
  const hands: Hands = {
    simulate: async (plan) => {
      plans.push(plan);
      return observation;
    },
    perform: () => Promise.reject(new Error("nothing fails")),
    hunt: () => ({
      turn: (_, run) => run({ plan: { workload: "drawn" }, draft: {} }),
      hunter: { absorb: (_, result) => absorbed.push(result) },
    }),
    record: () => {},
    elapsed: () => 0,
  };
  const executor = jobs(1);
  await conduct([{ ...cell("h", 150), hunt: true }, cell("a", 2)], [], hands, { executor, budget: 1 });
  expect(plans.flatMap(({ workload }, i) => (workload === "drawn" ? [] : [i]))).toEqual([1, 102]);
  expect(absorbed).toEqual(Array(150).fill(observation));
});

it("keeps real clusters that fill the budget running beside a hunt", async () => {
  const bench = new Bench();
  const cells = [{ ...cell("hunt", Infinity), hunt: true }, cell("real", Infinity, { place: "processes" })];
  await conduct(cells, [], bench, { executor: jobs(2), budget: 600 });
  expect(Math.min(bench.performed.length, bench.simulated.length)).toBeGreaterThan(10);
});

it("gives real clusters half the time of a single job, and each of their cells an equal part", async () => {
  const [bench, used] = [new Bench(), { simulated: 0, short: 0, long: 0 }];
  bench.elapsed = () => used.simulated + used.short + used.long;
  bench.outcome = ({ workload }) => {
    used[workload] += { simulated: 10, short: 30, long: 200 }[workload];
    return attempt("valid");
  };
  const real = ["short", "long"].map((id) => cell(id, Infinity, { place: "docker" }));
  await conduct([cell("simulated", Infinity), ...real], [], bench, { executor: jobs(1), budget: 10_000 });
  expect(Object.values(used).map((each) => each / 10_000)).toEqual(
    [0.5, 0.25, 0.25].map((share) => expect.closeTo(share, 1)),
  );
});

it.each([
  ["unknown valid", "valid", "passed"],
  ["vacuous valid", "valid", "passed"],
  ["unknown unknown", "unknown", "was inconclusive too"],
  ["vacuous vacuous", "unknown", "was inconclusive too"],
  ["unknown cut", "unknown", "did not finish"],
  ["unknown invalid valid valid", "invalid", "failed"],
  ["invalid unknown valid", "invalid", undefined],
])("a real trial with the runs %s makes the night %s", async (runs, state, second) => {
  const [bench, left] = [new Bench(), runs.split(" ")];
  bench.outcome = () => {
    const next = left.shift();
    if (next === "cut") throw new OutOfTime();
    if (next !== "vacuous") return attempt(next);
    return { ...attempt("valid"), faults: [{ fault: "kill", starts: 1, hits: 0 }] };
  };
  const cells = [cell("a", 1, { place: "docker" })];
  await conduct(cells, [], bench, all);
  expect(bench.performed).toHaveLength(runs.split(" ").length);
  const night = summarize({ name: "night" }, cells, bench.trials, "2030-01-01T00:00:00Z");
  expect(night.state).toBe(state);
  const summary = summaryOfSuite(night, "");
  for (const text of [renderJUnit(summary), plainText(terminalLines(summary, {}))])
    expect(/ran once more, and the second run (.*?)\./.exec(text)?.[1]).toBe(second);
});
