/** Studies of a queue with a fixed service time, whose true latencies and capacity can be calculated. */
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { z } from "zod";
import { request, serve } from "../../../../cluster/simulator/models/rpc.ts";
import { DefiniteError } from "../../../../core/client.ts";
import { MILLISECOND } from "../../../../core/runtime/runtime.ts";
import { defineSystem } from "../../../../systems/define.ts";
import { tune } from "../../../campaigns.ts";
import { summaryOfTuning } from "../output.ts";

const model = defineSystem({
  name: "model",
  options: z.object({
    /** A node serves one request at a time. */
    serviceMs: z.number().default(1),
    /** Then the response is delayed, which holds up no other request. */
    delayMs: z.number().default(20),
    /** A node refuses every so many requests at once. */
    refusesEvery: z.number().default(0),
    /** A node refuses a request while it has so many. */
    mostQueued: z.number().default(1e9),
    unused: z.number().default(0),
  }),
  defaults: { nodes: 1, workload: "unique-ids", faults: [] },
  node(runtime, { options, nodes, peers }) {
    const name = nodes.find((node) => !peers.includes(node));
    const sleep = (ms) => new Promise((resolve) => runtime.timer(ms * MILLISECOND, resolve));
    let [queue, count, queued] = [Promise.resolve(), 0, 0];
    serve(runtime, {
      async generate() {
        const id = `${name} ${++count}`;
        if (count % options.refusesEvery === 0 || queued >= options.mostQueued) return null;
        queued++;
        queue = queue.then(() => sleep(options.serviceMs));
        await queue;
        queued--;
        await sleep(options.delayMs);
        return id;
      },
    });
  },
  clients: {
    "unique-ids": (node) => ({
      generate: async () => (await request(node, "generate")) ?? Promise.reject(new DefiniteError("busy")),
    }),
  },
});

const store = mkdtempSync(join(tmpdir(), "faultline-model-"));
afterAll(() => rmSync(store, { recursive: true, force: true }));

const study = (fields) =>
  tune(
    { name: "m", question: "?", settings: { a: {} }, seeds: 2, ...fields },
    { store, config: { systems: [model] }, onEvent() {} },
  );
const freeze = (at, duration, target = "all") => ({
  faultSchedule: [{ at, fault: "pause", target, duration }],
});

function expectWithinTenPercent({ value }, truth) {
  expect(value / truth).toBeGreaterThan(0.9);
  expect(value / truth).toBeLessThan(1.1);
}

describe("latency", () => {
  // A request that is due t seconds into a freeze of F seconds waits F - (1 - rate * service) * t.
  it.each([
    ["without a freeze", { duration: 3 }, 21.5, 22],
    ["with a short freeze", { duration: 12, ...freeze(3, 3) }, 21.5, 3_000 - 0.9 * 120],
    [
      "with a freeze for most of the time",
      { duration: 6, ...freeze(1, 4) },
      4_000 - 0.9 * 3_000,
      4_000 - 0.9 * 60,
    ],
    // A third of the requests go to the frozen node, although the few clients of the others are free.
    [
      "with one frozen node",
      { duration: 12, nodes: 3, concurrency: 9, clientFailover: false, ...freeze(3, 3, "n1") },
      21.5,
      2_700,
    ],
  ])("%s", async (_, base, median, p99) => {
    const { rated } = await study({ base: { rate: 100, ...base }, metrics: ["latency", "latency-p99"] });
    expectWithinTenPercent(rated[0].figures.latency, median);
    expectWithinTenPercent(rated[0].figures["latency-p99"], p99);
    expect(rated[0].figures["latency.generate"]).toEqual(rated[0].figures.latency);
  });

  it("does not recommend a configuration that is fast because it rejects requests", async () => {
    const { rated } = await study({
      base: { rate: 50, duration: 2 },
      settings: { slow: { "model.delayMs": 200 }, refusing: { "model.refusesEvery": 10 } },
      metrics: ["latency-p99", "unserved"],
      goal: "latency-p99",
      seeds: 7,
    });
    expect(rated.map(({ standing }) => standing)).toEqual(["best", "worse"]);
    expect(rated[1].figures.unserved.value).toBe(10);
    expect(rated[1].lowerBounds).toContain("latency-p99");
  });

  it("counts the requests that were never sent, since a freeze outlasted their timeout", async () => {
    const base = { rate: 50, duration: 10, timeout: 1, concurrency: 2, ...freeze(2, 5) };
    const { rated } = await study({ base, metrics: ["unserved", "latency-p99"] });
    expectWithinTenPercent(rated[0].figures.unserved, 40);
    expectWithinTenPercent(rated[0].figures["latency-p99"], 1_000);
    expect(rated[0].lowerBounds).toContain("latency-p99");
  });
});

it.each(["kill", "pause"])(
  "clients move on after a %s of their node, unless they are pinned",
  async (fault) => {
    const { rated, answer } = await study({
      base: { nodes: 3, rate: 30, duration: 8, timeout: 1, faultSchedule: [{ at: 1, fault, target: "n1" }] },
      settings: { moving: {}, few: { concurrency: 6 }, pinned: { clientFailover: false } },
      metrics: ["unserved", "latency-p99"],
    });
    for (const { figures } of rated.slice(0, 2)) {
      expect(figures.unserved.value).toBe(0);
      expect(figures["latency-p99"].value).toBeLessThan(300);
    }
    expect(rated[2].figures.unserved.value).toBeGreaterThan(20);
    expect(answer).toMatch(new RegExp(`Faults injected: ${fault} .*commonest error .* with pinned`));
  },
);

describe("capacity", () => {
  it.each([
    ["of a fast system", { "model.serviceMs": 1 }, {}, 1_000],
    ["of a system with long responses", { "model.serviceMs": 4, "model.delayMs": 300 }, {}, 250],
    ["below the first step", { "model.serviceMs": 100, duration: 12 }, {}, 10],
    ["of a system that sheds load", { "model.serviceMs": 38, "model.mostQueued": 1 }, {}, 26],
    ["within a limit", { "model.serviceMs": 5 }, { "latency-p99": 100 }, 200],
    ["with a freeze for a quarter of the time", { "model.serviceMs": 5, ...freeze(2, 1.5) }, {}, 150],
  ])("%s", async (_, base, limits, truth) => {
    const { rated } = await study({ base: { duration: 6, ...base }, metrics: ["throughput"], limits });
    expectWithinTenPercent(rated[0].figures.throughput, truth);
    expect(rated[0].lowerBounds ?? []).not.toContain("throughput");
  });

  it("says how short its steps were, unless they had the whole duration", async () => {
    const remarksWith = async (base) => (await study({ base, metrics: ["throughput"] })).remarks.join();
    expect(await remarksWith({ duration: 20, "model.serviceMs": 5 })).toContain("miss rare work");
    expect(await remarksWith({ duration: 2, "model.serviceMs": 20 })).not.toContain("miss rare work");
  });

  it("is only a lower bound if the system never fell behind", async () => {
    const base = { duration: 1, "model.serviceMs": 0, "model.delayMs": 400 };
    const { rated, remarks } = await study({ base, metrics: ["throughput"] });
    expect(rated[0].lowerBounds).toContain("throughput");
    expect(remarks.join()).toContain("higher than was measured");
  });

  it("is not measured at a fixed rate, at which configurations that keep up are not equivalent", async () => {
    const conclusion = await study({
      ...{ base: { rate: 20, duration: 2 }, settings: {}, vary: { "model.serviceMs": [1, 10] } },
      ...{ metrics: ["throughput"], goal: "throughput", seeds: 7 },
    });
    expect(conclusion.rated.map(({ standing }) => standing)).toEqual(["best", "undecided"]);
    expect(conclusion.answer).toContain("measured only the offered load");
    expect(conclusion.beyondSimulator.reason).toContain("computing takes no time");
  });
});

it("is vacuous if one of two settings has no effect, and draws both", async () => {
  const conclusion = await study({
    ...{ base: { rate: 20, duration: 2 }, settings: {}, metrics: ["latency"], goal: "latency" },
    vary: { "model.delayMs": [10, 50], "model.unused": [1, 2] },
  });
  expect(conclusion.vacuous).toEqual({ settings: ["model.unused"] });
  expect(conclusion.rated.map(({ standing }) => standing)).not.toContain("best");
  expect(summaryOfTuning(conclusion).exitCode).toBe(2);
  expect(readFileSync(conclusion.page, "utf8")).toMatch(/for each pair of values.*Latency by percentile/s);
});

it("refuses a metric of an operation that the workload lacks, before any run", async () => {
  const endless = { base: { duration: 1_000_000 }, metrics: ["latency"], limits: { "latency-p99.read": 5 } };
  await expect(study(endless)).rejects.toThrow(/has no operation read; its operations are generate/);
});
