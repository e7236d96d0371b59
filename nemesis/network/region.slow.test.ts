/** Regions in the simulator: their delays, their faults, and the searches that draw and shrink plans with them. */
import { describe, expect, it } from "vitest";
import { fields } from "../../core/history/fault-spans.ts";
import type { PlanInput } from "../../core/plan.ts";
import { type Run, run } from "../../core/runner/run.ts";
import { MILLISECOND } from "../../core/runtime/runtime.ts";
import { UsageError } from "../../core/usage-error.ts";
import { spaceOf } from "../../src/campaign/space/space.ts";
import { builtins } from "../../src/registry.ts";
import { assemble } from "../../src/run/assemble.ts";
import { FaultTable } from "../../src/run/fault-table.ts";
import { requireFaults } from "../../src/run/guards.ts";
import { resolve } from "../../src/run/resolve.ts";

const roundTripMs = { us: { eu: 80, ap: 200 }, eu: { ap: 300 } };
const regions = { nodes: ["us", "eu", "ap"], roundTripMs };
const play = (plan: PlanInput, messages = false) =>
  run(assemble(resolve({ nodes: 3, rate: 20, duration: 20, seed: 1, ...plan })), { record() {}, messages });
const evidence = ({ history }: Run, f: string) =>
  fields(history.nemesis.find((event) => event.f === f && event.type === "ok")?.value ?? null);
const failures = ({ result }: Run) =>
  result.verdicts.flatMap(({ checker, anomalies }) => anomalies.map(({ name }) => `${checker}: ${name}`));

it("delays each link by half its round trip, adds a delay fault to that, and keeps it after every heal", async () => {
  const script = [
    { at: 5, f: "start-delay", value: { target: "all", delayMs: 20, jitterMs: 0 } },
    { at: 7, f: "heal-all", value: null },
    { at: 10, thread: 1, f: "read", key: "r0", value: null },
    { at: 12, f: "idle", value: null },
  ];
  const plan = {
    regions: { ...regions, clients: ["us"] },
    network: { latencyMs: 0 },
    faults: ["delay"],
    script,
  };
  const { messages, history } = await play(plan, true);
  const [start = 0, heal = 0] = history.nemesis
    .filter(({ type }) => type === "invoke")
    .map(({ time }) => time);
  const times = (a: string, b: string, since: number, until: number) => {
    const sent = messages.filter(
      ({ from, to, sent, arrived }) =>
        [from, to].sort().join() === `${a},${b}` && sent > since && arrived !== null && arrived < until,
    );
    return Math.min(...sent.map(({ sent, arrived }) => Math.round((Number(arrived) - sent) / MILLISECOND)));
  };
  // The leader speaks to both others, whoever it is.
  const toN3 = (since: number, until: number) =>
    Math.min(times("n1", "n3", since, until), times("n2", "n3", since, until) - 50);
  expect([toN3(0, start), toN3(start, heal), toN3(heal, Infinity)]).toEqual([100, 120, 100]);
  expect(times("clients", "n2", heal, Infinity)).toBe(40);
});

describe.each(["region-outage", "region-partition"])("%s", (fault) => {
  const script = (target: string) => [
    { at: 0, f: `start-${fault}`, value: { target } },
    ...Array.from({ length: 60 }, (_, i) => ({
      at: 5 + i / 3,
      thread: i % 3,
      f: "write",
      key: "r0",
      value: i,
    })),
    { at: 26, f: `heal-${fault}`, value: null },
  ];
  const plan = { faults: [fault], concurrency: 3, timeout: 2, availability: { outage: 10 } };

  it("shows that a quorum is in one region, and passes one that is spread", async () => {
    const lopsided = await play({
      ...plan,
      script: script("us"),
      regions: { nodes: ["us", "us", "eu"], clients: ["eu"], roundTripMs },
    });
    expect(evidence(lopsided, `start-${fault}`)).toMatchObject({ region: "us", nodes: ["n1", "n2"] });
    expect(failures(lopsided)).toContain("availability: long outage");
    const spread = await play({ ...plan, script: script("us"), regions: { ...regions, clients: ["eu"] } });
    expect(spread.result).toMatchObject({ validity: "valid", vacuous: false });
  });

  it("passes a clean store, with drawn targets and a full recovery", async () => {
    const { result } = await play({ faults: [fault], faultInterval: 5, nodes: 5, regions });
    expect(result).toMatchObject({ validity: "valid", vacuous: false });
  });

  it("is refused without regions", () => {
    expect(() => assemble(resolve({ faults: [fault] }))).toThrow(
      /needs regions, and the plan has none; add --set/,
    );
  });
});

it("a partition between two regions shows a quorum of half the nodes as split brain", async () => {
  const plan = {
    nodes: 4,
    regions: { nodes: ["us", "eu"], roundTripMs },
    faults: ["region-partition"],
    workloadOptions: { keys: 1 },
  };
  const planted = await play({ ...plan, bug: "quorum-half", target: "eu", failFast: true });
  expect(planted.result.validity).toBe("invalid");
  expect(evidence(planted, "start-region-partition")).toMatchObject({
    nodes: ["n2", "n4"],
    cut: expect.arrayContaining(["n1>n2", "n4>n3"]),
    withoutClients: [],
  });
  expect((await play({ ...plan, target: "eu" })).result.validity).toBe("valid");
});

it("a region is a target of other faults", async () => {
  const killed = await play({ nodes: 5, regions, faults: ["kill"], target: "eu", duration: 5 });
  expect(evidence(killed, "start-kill").nodes).toEqual(["n2", "n5"]);
});

it.each<[PlanInput, RegExp]>([
  [{ nodes: 2 }, /needs 3 nodes to reach all its regions.*--nodes 3/],
  [{ timeout: 0.5 }, /timeout: 0.5 s is too short .* 0.6 s .*--timeout 2s/],
  [{ regions: { nodes: ["all", "eu"], roundTripMs: 1 } }, /all is the name of a node or a target/],
  [
    { raftkv: { tickMs: 30 } },
    /election timeout of 300 ms keeps no leader .*Ticks to 100, .* raftkv.tickMs=300/,
  ],
  [{ raftkv: { requestTimeoutMs: 500 } }, /requestTimeoutMs: 500 is too short/],
  [{ target: "uk" }, /target uk is unknown/],
])("refuses %j", (plan, message) => {
  const attempt = () => assemble(resolve({ regions, ...plan }));
  expect(attempt).toThrow(UsageError);
  expect(attempt).toThrow(message);
});

it("a backend that cannot delay refuses regions", () => {
  const { plan, place } = assemble(resolve({ regions }));
  const plain = { ...place, name: "plain", abilities: () => new Set([]), lacks: () => "run it with sudo" };
  expect(() => requireFaults([], plan, new FaultTable(plan, plain, []))).toThrow(
    "regions: backend plain cannot delay packets here; run it with sudo",
  );
});

describe("searches", () => {
  const late = { nodes: ["us", "us", "eu", "eu", "ap"], roundTripMs };

  it("a swarm draws the faults of regions, and sizes and timeouts that fit them", () => {
    const plans = Array.from({ length: 60 }, (_, seed) => resolve({ swarm: true, seed, regions: late }));
    for (const plan of plans) assemble(plan);
    expect(new Set(plans.map(({ nodes }) => nodes))).toEqual(new Set([5, 7]));
    expect(plans.flatMap(({ faults }) => faults)).toEqual(
      expect.arrayContaining(["region-outage", "region-partition"]),
    );
    expect(Math.min(...plans.map(({ raftkv }) => raftkv.tickMs))).toBeGreaterThanOrEqual(300);
  });

  it.each([
    ["registry", 8, 300],
    ["sequential", 124, 600],
    ["register", 700, 2_000],
  ])("a clean store passes %s with seed %i, %i ms apart", async (workload, seed, ms) => {
    const far = { nodes: regions.nodes, roundTripMs: { us: { eu: ms / 3, ap: ms }, eu: { ap: 0.8 * ms } } };
    const { result } = await play({ swarm: true, workload, seed, regions: far, rate: 10, duration: 15 });
    expect(result.validity, result.summary).not.toBe("invalid");
    expect(result.verdicts).toContainEqual(
      expect.objectContaining({ checker: "liveness", validity: "valid" }),
    );
  });

  it("a hunt draws them too, in clusters that have room", () => {
    const space = spaceOf({ regions: late, workload: "register" }, builtins);
    expect(new Set(space.nodes)).toEqual(new Set([5, 7]));
    expect(space.leftOut.filter(({ name }) => name.startsWith("region-"))).toEqual([]);
  });
});
