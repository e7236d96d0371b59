import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { draws } from "../core/testing/thorough.ts";
import { resolvePlan } from "./plan.ts";

describe("a swarm", () => {
  it("draws the same plan from the same seed, and others from others", () => {
    const draw = (seed: number) => resolvePlan({ swarm: true, seed });
    expect(draw(3)).toEqual(draw(3));
    expect(
      new Set(Array.from({ length: 50 }, (_, seed) => JSON.stringify({ ...draw(seed), seed: 0 }))).size,
    ).toBeGreaterThan(40);
  });

  it("draws other faults for each workload", () => {
    const mixes = ["register", "kv", "watch", "set", "bank"].map((workload) =>
      resolvePlan({ swarm: true, seed: 1, workload }).faults.join(),
    );
    expect(new Set(mixes).size).toBe(mixes.length);
  });

  it("keeps what was set", async () => {
    await fc.assert(
      fc.property(fc.nat(), fc.integer({ min: 1, max: 9 }), fc.boolean(), (seed, nodes, preVote) => {
        const plan = resolvePlan({
          swarm: true,
          seed,
          nodes,
          raftkv: { preVote },
          network: { latencyMs: 3 },
        });
        expect(plan.nodes).toBe(nodes);
        expect(plan.raftkv.preVote).toBe(preVote);
        expect(plan.network.latencyMs).toBe(3);
      }),
      { seed: 1, numRuns: 100 },
    );
  });

  it.each([
    { timeout: 0.1 },
    { network: { latencyMs: 200 } },
    { network: { loss: 0.1 } },
    { disk: { syncMs: 300 } },
    { raftkv: { tickMs: 2 } },
    { raftkv: { electionTicks: 2 } },
    { raftkv: { requestTimeoutMs: 50 } },
  ])("draws timeouts, a network and a disk that fit each other and %j", (fixed) => {
    for (let seed = 0; seed < 20; seed++) {
      const { timeout, network, disk, raftkv } = resolvePlan({ swarm: true, seed, ...fixed });
      for (const ms of [raftkv.tickMs * raftkv.electionTicks, raftkv.requestTimeoutMs])
        expect(ms).toBeGreaterThan(Math.max(15 * network.latencyMs, 5 * disk.syncMs));
      expect(timeout * 1_000).toBeGreaterThan(Math.max(50 * network.latencyMs, 25 * disk.syncMs));
      if (network.loss > 0) expect(timeout).toBe(Math.max(5, timeout));
    }
  });

  it("draws no fault that cannot take effect, unless nothing else was asked for", () => {
    const drawn = (workload: string, faults?: string[]) =>
      new Set(
        Array.from({ length: draws(200) }, (_, seed) => seed).flatMap(
          (seed) => resolvePlan({ swarm: true, seed, workload, ...(faults && { faults }) }).faults,
        ),
      );
    expect(drawn("lock")).toContain("lease-hunt");
    expect(drawn("register")).not.toContain("lease-hunt");
    expect([...drawn("register", ["lease-hunt"])]).toEqual(["lease-hunt"]);
  });

  it("gives a concrete plan, which stands for itself", async () => {
    await fc.assert(
      fc.property(fc.nat(), (seed) => {
        const plan = resolvePlan({ swarm: true, seed });
        expect(plan.swarm).toBe(false);
        expect(resolvePlan(plan)).toEqual(plan);
      }),
      { seed: 1, numRuns: 50 },
    );
  });

  it("draws some of the allowed faults, never none and never others", () => {
    const faults = ["partition", "kill", "pause"];
    const seen = new Set<string>();
    for (let seed = 0; seed < 200; seed++) {
      const drawn = resolvePlan({ swarm: true, seed, faults }).faults;
      expect(drawn.length).toBeGreaterThan(0);
      expect(faults).toEqual(expect.arrayContaining(drawn));
      seen.add(drawn.join());
    }
    expect(seen.size).toBe(7);
    expect(resolvePlan({ swarm: true, seed: 1, faults: [] }).faults).toEqual([]);
  });

  it("cuts no log short while a snapshot in small pieces is on a slow way", () => {
    let small = 0;
    for (let seed = 0; seed < draws(500); seed++) {
      const { raftkv, network } = resolvePlan({ swarm: true, seed });
      if (raftkv.snapshotChunkBytes > 64) continue;
      small++;
      const quick = network.loss === 0 && network.latencyMs <= 1;
      expect(quick || raftkv.snapshotEvery > 20 || raftkv.catchUpEntries === 200).toBe(true);
    }
    expect(small).toBeGreaterThan(draws(50));
  });

  it("reads by the leader's lease only where a lease can be relied on", () => {
    const plans = Array.from({ length: draws(300) }, (_, seed) => resolvePlan({ swarm: true, seed }));
    const leased = plans.filter(({ raftkv }) => raftkv.readMode === "lease");
    expect(leased.length).toBeGreaterThan(draws(20));
    for (const { raftkv, faults } of leased)
      expect({ checked: raftkv.checkQuorum, clocks: faults.includes("clock") }).toEqual({
        checked: true,
        clocks: false,
      });
    const unchecked = { swarm: true, raftkv: { checkQuorum: false } };
    for (let seed = 0; seed < 100; seed++)
      expect(resolvePlan({ ...unchecked, seed }).raftkv.readMode).toBe("safe");
  });

  it("leaves elections time for several round trips", () => {
    for (let seed = 0; seed < draws(300); seed++) {
      const { raftkv, network } = resolvePlan({ swarm: true, seed });
      expect(raftkv.tickMs * raftkv.electionTicks).toBeGreaterThanOrEqual(10 * network.latencyMs);
    }
  });
});
