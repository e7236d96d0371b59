import { expect, it } from "vitest";
import { withStudyLoad } from "../campaign/study-load.ts";
import { builtins } from "../registry.ts";
import { runInMemory } from "../run/stored-run.ts";
import { MeasuredRun } from "./measured-run.ts";
import { outagesOfFaults, secondsOf } from "./outages.ts";

/** A run with the kill of the leader, and another kill that comes before the election. */
async function twoKills(nodes: number, second = 1.6): Promise<MeasuredRun> {
  const faultSchedule = [
    { at: 1, fault: "kill", target: "leader", duration: 5 },
    { at: second, fault: "kill", target: "follower", duration: 4.4 },
  ];
  const plan = { workload: "set", nodes, rate: 20, duration: 7, seed: 1, faultSchedule };
  return new MeasuredRun(await runInMemory(withStudyLoad(plan, ["outage"], builtins), builtins));
}

it("an outage under two kills belongs to the kill that took the majority away, and is no failover", async () => {
  const measured = await twoKills(3);
  const [first, second] = outagesOfFaults(measured).map(secondsOf);
  expect(first).toBeCloseTo(0.6, 0);
  expect(second).toBeGreaterThan(4.4);
  expect(measured.sample("failover")).toBeUndefined();
});

it("a second kill does not cut a failover short", async () => {
  const measured = await twoKills(5);
  expect(measured.sample("failover")).toEqual(measured.sample("longest-outage"));
  expect(measured.sample("failover").value).toBeGreaterThan(0.7);
});

it("an outage under two simultaneous kills belongs to both", async () => {
  const [first, second] = outagesOfFaults(await twoKills(5, 1)).map(secondsOf);
  expect(first).toBeGreaterThan(0.6);
  expect(second).toBe(first);
});

it("a run without probes has no outage, and says why", async () => {
  const measured = new MeasuredRun(await runInMemory({ nodes: 3, duration: 1, faults: [] }, builtins));
  expect(measured.run.history.columns.probes).toBeUndefined();
  expect(measured.figures(["longest-outage"])).toEqual({
    figures: {},
    missing: { "longest-outage": expect.stringContaining("probeInterval") },
  });
});

it("an outage that ends with the load loses no request that a retry would serve", async () => {
  const faultSchedule = [
    { at: 1, fault: "pause", target: "leader", duration: 1 },
    { at: 4, fault: "kill", target: "leader" },
  ];
  const steady = { network: { latencyMs: 0.25, steady: true }, disk: { steady: true } };
  const plan = { workload: "set", nodes: 3, rate: 20, duration: 6, seed: 1, faultSchedule, ...steady };
  const loaded = withStudyLoad({ ...plan, raftkv: { electionTicks: 15 } }, ["outage", "unserved"], builtins);
  const measured = new MeasuredRun(await runInMemory(loaded, builtins));
  expect(measured.sample("longest-outage").value).toBeCloseTo(1.9, 1);
  expect(measured.sample("unserved").value).toBe(0);
});
