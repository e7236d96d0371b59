import { describe, expect, it } from "vitest";
import { MeasuredRun } from "../../src/metrics/measured-run.ts";
import { builtins } from "../../src/registry.ts";
import { runInMemory } from "../../src/run/stored-run.ts";

const STEADY = { nodes: 3, rate: 20, duration: 10, arrivalProcess: "steady", clientFailover: true };
const run = (plan) => runInMemory({ ...STEADY, ...plan }, builtins);
const metric = (finished, name) => new MeasuredRun(finished).figures([name]).figures[name].value;
const hit = (fault, target) => [{ at: 2, fault, target, duration: 7 }];

describe("a holder of a lease", () => {
  const holding = (ttl, plan) =>
    run({
      workload: "registry",
      workloadOptions: { minTtl: ttl, maxTtl: ttl, crashes: 0, renewals: 1_000 },
      ...plan,
    });

  it("loses it to a dead follower only if it stays with that follower", async () => {
    const faultSchedule = hit("kill", "follower");
    expect(metric(await holding(2, { faultSchedule }), "leases-lost")).toBe(0);
    const pinned = await holding(2, { faultSchedule, clientFailover: false });
    expect(metric(pinned, "leases-lost")).toBeGreaterThan(0);
  });

  it.each(["partition", "pause"])("goes on renewing it at another member under a %s", async (fault) => {
    const finished = await holding(5, { faultSchedule: hit(fault, "n1") });
    const renewals = finished.history.client.filter(({ f, input }) => f === "keepalive" && input.id === 0);
    const moved = renewals.filter(({ type, node }) => type === "ok" && node !== "n1");
    expect(finished.result.validity).toBe("valid");
    expect(moved.length).toBeGreaterThan(0);
    expect(moved.every(({ output }) => output.ttl === 5)).toBe(true);
    expect(metric(finished, "leases-lost")).toBe(0);
  });
});

it("a watcher resumes at its revision on another member, and its own member serves the final reads", async () => {
  const { history, result } = await run({
    workload: "watch",
    workloadOptions: { kept: 1, compactions: 0 },
    concurrency: 6,
    faultSchedule: hit("kill", "n1"),
  });
  const own = history.client.filter(({ process }) => process % 6 === 3);
  const at = own.findIndex(({ input }) => input?.resumes !== undefined);
  const heard = own
    .slice(0, at)
    .flatMap(({ output }) => output.watches[0].responses.flatMap(({ events }) => events));
  expect(result.validity).toBe("valid");
  expect([own[at - 1].node, own[at].node, own.at(-1).node]).toEqual(["n1", "n2", "n1"]);
  expect(own[at].input.watches[0].start).toBeGreaterThan(heard.at(-1)?.revision ?? 0);
});

it.each(["registry", "lease", "lock", "election", "watch", "mirror"])(
  "clients of %s that move raise no false alarm",
  async (workload) => {
    for (const [seed, fault] of ["kill", "partition", "pause"].entries()) {
      const { result } = await run({ workload, seed, faults: [fault], faultInterval: 3 });
      expect(result.validity, result.summary).toBe("valid");
    }
  },
);

it("no request of a steady load waits for a handshake, however many clients there are", async () => {
  const median = async (concurrency) => {
    const plan = { workload: "counter", duration: 3, faults: [], network: { latencyMs: 20 }, concurrency };
    return metric(await run(plan), "latency");
  };
  // A handshake would add a round trip of 40 ms to every request of the 90 clients.
  expect(Math.abs((await median(90)) - (await median(12)))).toBeLessThan(20);
});
