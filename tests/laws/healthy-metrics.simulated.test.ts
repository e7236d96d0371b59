/**
 * Law: a metric describes the store, and not the workload. On a healthy store, no built-in workload makes any metric look
 * bad, whatever it waits for. A slower network still raises the latencies, and an outage still shows.
 */

import { describe, expect, it } from "vitest";
import { request, serve } from "../../cluster/simulator/models/rpc.ts";
import type { PlanInput } from "../../core/plan.ts";
import { withStudyLoad } from "../../src/campaign/study-load.ts";
import { asCapacities } from "../../src/campaign/tune/load/keeping-up.ts";
import { loadFiguresOf } from "../../src/campaign/tune/load/profile.ts";
import { MeasuredRun } from "../../src/metrics/measured-run.ts";
import { metrics, withKinds } from "../../src/metrics/table.ts";
import { builtins, workloadsFor } from "../../src/registry.ts";
import { runInMemory } from "../../src/run/stored-run.ts";
import { defineSystem } from "../../systems/define.ts";

const [DURATION, RATE, TIMEOUT] = [6, 20, 5];
const NAMES = metrics.map(({ name }) => name);

/** A store for the generic workloads whose requests may find a lock taken or a queue empty. */
const plain = defineSystem({
  name: "plain",
  defaults: { nodes: 1 },
  node(runtime) {
    const queue: number[] = [];
    let isHeld = false;
    serve(runtime, {
      acquire() {
        const wasFree = !isHeld;
        isHeld = true;
        return wasFree;
      },
      release() {
        isHeld = false;
      },
      enqueue: (element: number) => void queue.push(element),
      dequeue: () => queue.shift() ?? null,
    });
  },
  clients: {
    lock: (node) => ({ acquire: () => request(node, "acquire"), release: () => request(node, "release") }),
    queue: (node) => ({
      enqueue: (element) => request(node, "enqueue", element),
      dequeue: () => request(node, "dequeue"),
    }),
  },
});
const registry = { ...builtins, systems: [...builtins.systems, plain] };

/** The first sends nothing, and the second does not run in the simulator. */
const UNFIT = ["none", "lapse"];
const SIMULATED = ["raftkv", "circuit-breaker", "config-cache", "failure-detector", "plain"];
const subjects = registry.systems
  .filter(({ name }) => SIMULATED.includes(name))
  .flatMap((system) =>
    workloadsFor(system, registry)
      .filter(({ name }) => !UNFIT.includes(name))
      .map((each) => ({ system: system.name, workload: each.name })),
  );

/** The functions that the manual does not call requests. */
const WAITS: { readonly [subject: string]: readonly string[] } = {
  "raftkv kv": ["watch"],
  "raftkv watch": ["watch"],
  "raftkv mirror": ["look"],
  "raftkv lock": ["acquire", "increment"],
  "raftkv election": ["campaign", "follow"],
  "raftkv registry": ["follow"],
  "raftkv config": ["follow"],
  "raftkv quiet": ["poll", "replay", "notify", "handover"],
};
/** Even a healthy store refuses a request whose permissions have just changed. A lost race is no refusal. */
const CONFLICT = /revision of auth store is old/;
const RACE = /changed meanwhile|took the element first/;
/** A request of the Raft KV takes three round trips, and some operations make several requests in a row. */
const MOST_ROUND_TRIPS = { latency: 12, "latency-p99": 25 };
/** Stores look for expired leases about twice a second, and a single node gets a probe every 0.1 s. */
const MOST = { "watch-lag": 4, "watch-lag-p99": 4, "lease-overstay": 0.6, "longest-outage": 0.15 };

async function measure(given: PlanInput, latencyMs: number, wanted = ["latency", "recovery"]) {
  const base = { seed: 1, duration: DURATION, rate: RATE, timeout: TIMEOUT, faults: [] };
  const steady = { network: { latencyMs, steady: true }, disk: { steady: true } };
  const run = await runInMemory(withStudyLoad({ ...base, ...steady, ...given }, wanted, registry), registry);
  expect(run.result.validity, run.result.summary).not.toBe("invalid");
  const study = new MeasuredRun(run);
  return { study, figures: study.figures(withKinds(NAMES, study.kinds)).figures };
}

describe.each(subjects)("$workload on $system", ({ system, workload }) => {
  const waits = WAITS[`${system} ${workload}`] ?? [];

  it("has plausible metrics, and latencies that follow the network", async () => {
    const { study, figures } = await measure({ system, workload }, 2);
    const asked = study.operations.filter(
      ({ f, error }) => !waits.includes(f) && error !== "cancelled by the client",
    );
    const conflicts = asked.filter(({ error = "" }) => CONFLICT.test(error)).length;
    const races = asked.filter(({ error = "" }) => RACE.test(error)).length;
    const { unserved, throughput, latency, "latency-p99": _, ...others } = figures;
    expect(unserved.value).toBeCloseTo((100 * conflicts) / (asked.length - races), 1);
    expect(Math.abs(throughput.value * DURATION - (asked.length - conflicts - races))).toBeLessThanOrEqual(3);
    expect(latency.value).toBeGreaterThanOrEqual(4);
    for (const [name, most] of Object.entries(MOST_ROUND_TRIPS))
      expect(figures[name].value, name).toBeLessThan(4 * most);
    for (const [name, { value }] of Object.entries(others).filter(([name]) => !name.includes(".")))
      expect(value, name).toBeLessThanOrEqual(MOST[name] ?? 0);
    expect(study.run.result.waits ?? []).toEqual(waits);
    expect(Object.keys(figures).filter((name) => waits.includes(name.split(".")[1]))).toEqual([]);

    const slow = await measure({ system, workload, duration: DURATION / 2 }, 8);
    for (const name of Object.keys(slow.figures).filter(
      (each) => each.startsWith("latency.") && each in figures,
    ))
      expect(slow.figures[name].value, name).toBeGreaterThan(figures[name].value + 2 * (8 - 2));
  });

  if (waits.length === 0) return;
  it("shows a store that hangs", async () => {
    const faultSchedule = [{ at: 1, fault: "pause", target: "all", duration: 4 }];
    const { study, figures } = await measure({ system, workload, faults: ["pause"], faultSchedule }, 2);
    expect(figures.outage.value).toBeCloseTo(4, 0);
    // The latency may hide the stall, since clients that wait send nothing, so a study has to warn of that.
    expect(loadFiguresOf(study, 0).isOpenLoop).toBe(false);
  });
});

it.each(["lock", "election"])(
  "%s has no outage and no slow requests if a follower dies",
  async (workload) => {
    const faultSchedule = [{ at: 3, fault: "kill", target: "follower", duration: 3 }];
    const plan = { workload, seed: 5, nodes: 3, concurrency: 160, faults: ["kill"], faultSchedule };
    const { figures } = await measure({ ...plan, availability: { outage: 0.5 } }, 0.25);
    expect(figures.latency.value).toBeLessThan(100);
    expect(figures["longest-outage"].value).toBeLessThan(0.1);
  },
);

it("a lost leader that no election replaces has a failover as long as its fault", async () => {
  const faultSchedule = [{ at: 2, fault: "one-way", target: "leader", duration: 3 }];
  const plan = { nodes: 3, rate: 10, raftkv: { checkQuorum: false }, faults: ["one-way"], faultSchedule };
  const { figures } = await measure(plan, 0.25);
  expect(figures["leader-changes"].value).toBe(0);
  expect(figures.failover).toEqual({ value: expect.closeTo(3.1, 0) });
});

it("a lost race is neither retried nor a success", async () => {
  const plan = { workload: "bank", workloadOptions: { accounts: 2 }, nodes: 3, rate: 100, duration: 1 };
  const { study, figures } = await measure(plan, 5);
  const transfers = study.operations.filter(({ f }) => f === "transfer");
  const races = transfers.filter(({ error = "" }) => RACE.test(error)).length;
  expect(races).toBeGreaterThan(0.2 * transfers.length);
  expect([study.requests.some(({ isRetried }) => isRetried), figures.unserved.value]).toEqual([false, 0]);
  expect(figures["throughput.transfer"].value).toBeLessThanOrEqual(transfers.length - races);
});

it.each([
  ["disk-full", "all", undefined],
  ["loss", "all", { loss: 1 }],
  ["slowdown", "all", { delayMs: 3_000 }],
  ["slowdown", "leader", { delayMs: 3_000 }],
])("an outage under %s of %s is no failover", async (fault, target, value) => {
  const faultSchedule = [{ at: 1, fault, target, duration: 3, ...(value && { value }) }];
  const { figures } = await measure(
    { nodes: 3, rate: 10, concurrency: 45, faults: [fault], faultSchedule },
    0.25,
  );
  expect(figures.failover).toBeUndefined();
});

it("a node that holds its requests until after the heal has not recovered at once", async () => {
  const faultSchedule = [{ at: 3, fault: "partition", target: "follower", duration: 2 }];
  const plan = { nodes: 3, rate: 10, concurrency: 60, faults: ["partition"], faultSchedule, duration: 9 };
  const { figures } = await measure(plan, 150);
  // The node needs a round trip to the leader before it can respond.
  expect(figures.recovery.value).toBeGreaterThan(0.3);
});

it("a leader that a client has asked for is no false election", async () => {
  const { figures } = await measure({ workload: "api", nodes: 3, rate: 0, duration: 4 }, 5, ["latency"]);
  expect([figures["leader-changes"].value, figures["false-elections"].value]).toEqual([1, 0]);
});

it.each(["lock", "mirror"])("%s without a rate serves all requests", async (workload) => {
  const { study, figures } = await measure({ workload, rate: 0, duration: 2 }, 5);
  expect(figures.unserved.value).toBe(0);
  // Clients that wait on purpose set the pace, so the throughput is no capacity.
  expect(asCapacities(figures, study).throughput.isUnfinished).toBe(true);
});
