/** Every fault against a simulated cluster: it takes effect, it is healed, and what a cluster must survive it survives. */
import { describe, expect, it } from "vitest";
import type { Ability } from "../core/cluster.ts";
import type { Plan, PlanInput } from "../core/plan.ts";
import { exitCode, type RunResult } from "../core/result.ts";
import { run } from "../core/runner/run.ts";
import { mergeScopes } from "../core/scope.ts";
import { draws, oneIn, systemTest } from "../core/testing/thorough.ts";
import { assemble, resolveNames } from "../src/run/assemble.ts";
import { resolvePlan } from "../systems/plan.ts";
import { swarm } from "../systems/raftkv/search.ts";
import { faults } from "./index.ts";
import { spanFault } from "./spans.ts";

/** What makes a fault possible to see where the default plan would hide it. */
const settings: { readonly [fault: string]: Partial<Plan["raftkv"]> & { readonly workload?: string } } = {
  duplicate: { peerTransport: "datagram" },
  reorder: { peerTransport: "datagram" },
  outrun: { snapshotEvery: 20, catchUpEntries: 10 },
  "snapshot-hunt": { snapshotEvery: 20 },
  "lease-hunt": { workload: "lease" },
  "compaction-hunt": { workload: "watch" },
  "watch-hunt": { workload: "watch" },
};

/** Faults that wait for elections or changes need another that brings them about. */
const companions: { readonly [fault: string]: readonly string[] } = {
  "event-hunt": ["transfer"],
  "leader-hunt": ["kill"],
  "commit-hunt": ["kill"],
  "voter-restart": ["kill"],
  "truncation-hunt": ["depose"],
  "member-hunt": ["membership"],
};

/** Beyond what raft is meant to survive: here a violation is a success of the checkers. */
const beyond: ReadonlySet<string> = new Set(
  faults.filter(({ destructive }) => destructive).map(({ name }) => name),
);

/** What no simulated member needs; `cluster/real/place.real.test.ts` has it hit real ones. */
const elsewhere: ReadonlySet<string> = new Set([
  "defragment",
  "defragment-hunt",
  "quota",
  "restore",
  "upgrade",
]);

async function play(fault: string, seed: number): Promise<RunResult> {
  const { workload = "register", ...raftkv } = settings[fault] ?? {};
  const plan = resolvePlan({
    workload,
    faults: [fault, ...(companions[fault] ?? [])],
    faultInterval: 4,
    nodes: 3,
    duration: 25,
    rate: fault in settings ? 20 : draws(20),
    seed,
    raftkv,
  });
  const { result } = await run(assemble(plan), { record: () => {}, messages: false });
  return result;
}

// network/region.slow.test.ts tests the faults of regions. Traffic faults need services, and stalls need programs.
const ordinary = faults.filter(
  ({ name, needs }) =>
    !elsewhere.has(name) && !needs.some((each) => ["regions", "traffic", "stalls"].includes(each)),
);

describe.each(oneIn(2, ordinary).map(({ name }) => name))("%s", (name) => {
  it("takes effect and is healed", async () => {
    // Triggered faults wait for their moment, which may not come in one short run.
    const results: RunResult[] = [];
    for (let seed = 1; seed <= 6; seed++) {
      results.push(await play(name, seed));
      if ((results.at(-1)?.faults[0]?.hits ?? 0) > 0) break;
    }
    expect(results.at(-1)?.faults[0]).toMatchObject({ fault: name });
    expect(results.at(-1)?.faults[0]?.hits).toBeGreaterThan(0);
    if (!beyond.has(name)) expect(results.map(({ validity }) => validity)).not.toContain("invalid");
  });
});

it("counts a slow disk that has spared every sync by chance, and says that no sync was slow", async () => {
  const resultWith = async (probability: number): Promise<RunResult> => {
    const value = { latencyMs: 100, probability };
    const faultSchedule = [{ at: 1, fault: "disk-slow", target: "all", duration: 2, value }];
    const plan = resolvePlan({
      nodes: 3,
      duration: 4,
      rate: 10,
      seed: 1,
      faults: ["disk-slow"],
      faultSchedule,
    });
    return (await run(assemble(plan), { record: () => {}, messages: false })).result;
  };
  const [never, spared, slowed] = [await resultWith(0), await resultWith(1e-9), await resultWith(0.5)];
  const saysSo = (...results: RunResult[]): boolean =>
    mergeScopes(results.map(({ scope }) => scope)).notTried.some(({ what }) => what === "a slow sync");
  expect([never, spared, slowed].map(exitCode)).toEqual([2, 0, 0]);
  expect([saysSo(spared), saysSo(spared, spared)]).toEqual([true, true]);
  expect([saysSo(slowed), saysSo(spared, slowed)]).toEqual([false, false]);
});

systemTest.each<[fault: string, bug: string, plan: PlanInput]>([
  ["depose", "read-without-quorum", {}],
  ["member-hunt", "vote-not-persisted", { faults: ["membership"], seed: 15 }],
  ["compaction-hunt", "watch-skips-compacted", { workload: "watch", workloadOptions: { compactions: 0 } }],
  ["watch-hunt", "progress-ahead", { workload: "watch" }],
])(
  "%s shows %s, which the same runs do not without it",
  async (fault, bug, { faults = [], seed: first = 0, ...given }) => {
    const validities = async (plan: { readonly bug?: string; readonly faults: string[] }) => {
      const found: string[] = [];
      for (let seed = first; seed < first + 3; seed++) {
        const base = { nodes: 3, duration: 20, rate: 20, faultInterval: 5, swarm: true, seed };
        const test = assemble({ ...resolvePlan({ ...base, ...given, ...plan }), faults: plan.faults });
        found.push((await run(test, { record: () => {}, messages: false })).result.validity);
      }
      return found;
    };
    expect(await validities({ bug, faults: [...faults, fault] })).toContain("invalid");
    expect(await validities({ bug, faults })).not.toContain("invalid");
    expect(await validities({ faults: [...faults, fault] })).not.toContain("invalid");
  },
);

describe("a leader that is made deaf while it hands over", () => {
  const handover = (deaf: boolean, bug: string) => {
    const reads = [0, 1, 2].map((thread) => ({ at: 3.3, thread, f: "read", key: "r0", value: null }));
    const writes = [3, 4, 5].map((thread) => ({ at: 3.1, thread, f: "write", key: "r0", value: thread }));
    const script = [{ at: 3, f: "start-transfer-cut", value: { whom: "leader", deaf } }, ...writes, ...reads];
    const raftkv = { readMode: "lease" } as const;
    const plan = { nodes: 3, concurrency: 6, seed: 1, faults: ["transfer-cut"], raftkv, bug, script };
    return run(assemble(resolvePlan(plan)), { record: () => {}, messages: false });
  };

  it("is succeeded while its lease lasts, and must not answer by that", async () => {
    const { result } = await handover(true, "lease-survives-transfer");
    expect(result.verdicts).toContainEqual(
      expect.objectContaining({ checker: "linearizable", validity: "invalid" }),
    );
    expect((await handover(true, "")).result.validity).toBe("valid");
  });

  it("stays leader for that long if nobody hears it either", async () => {
    expect((await handover(false, "lease-survives-transfer")).result.validity).toBe("valid");
  });
});

it("a swarm draws every fault that the simulator has, but those that it excepts and those beyond what raft can survive", () => {
  const plans = Array.from({ length: 150 }, (_, seed) =>
    resolvePlan({ swarm: true, seed, workload: "lease" }),
  );
  const { can } = resolveNames(resolvePlan({})).faultTable();
  expect([...beyond]).toEqual(["lying-sync", "truncate", "disk-loss"]);
  expect(new Set(plans.flatMap((plan) => plan.faults))).toEqual(
    new Set(
      can.filter(
        (name) =>
          !beyond.has(name) &&
          ![...swarm.allFaultsExcept, "bandwidth", "cpu-slow", "slow-commit", "watch-outage"].includes(name),
      ),
    ),
  );
});

it("faults have names and colours of their own", () => {
  expect(new Set(faults.map(({ name }) => name)).size).toBe(faults.length);
  expect(new Set(faults.map(({ colour }) => colour)).size).toBe(faults.length);
});

describe("a start that waits for a moment", () => {
  const scripted = (after: object) =>
    run(
      assemble(
        resolvePlan({
          nodes: 3,
          seed: 1,
          faults: ["kill", "pause"],
          script: [
            { at: 1, f: "start-kill", value: { target: "leaders" } },
            { at: 1.1, f: "start-pause", value: { target: "one", after } as never },
            { at: 1.2, f: "heal-pause", value: null },
          ],
        }),
      ),
      { record: () => {}, messages: false },
    );

  it("begins when a member says so", async () => {
    const { trace, result } = await scripted({ event: "become-leader" });
    const killed = trace.find(({ kind }) => kind === "fault-start")?.time ?? 0;
    const elected = trace.find(({ kind, time }) => kind === "become-leader" && time > killed);
    const paused = trace.filter(({ kind }) => kind === "fault-start")[1];
    expect(paused).toMatchObject({ time: elected?.time, detail: { fault: "pause" } });
    expect(result.faults[1]).toMatchObject({ fault: "pause", hits: 1 });
  });

  it("begins when a client's call of some function is acknowledged", async () => {
    const script = [
      {
        at: 3,
        f: "start-pause",
        value: { target: "one", after: { event: "call-acknowledged", f: "write" } },
      },
      { at: 3.1, thread: 0, f: "read", key: "r0", value: null },
      { at: 3.5, thread: 0, f: "write", key: "r0", value: 1 },
      { at: 4, f: "heal-pause", value: null },
    ];
    const test = assemble(resolvePlan({ nodes: 3, seed: 1, faults: ["pause"], script }));
    const { history } = await run(test, { record: () => {}, messages: false });
    const done = history.events.filter(({ type }) => type === "ok");
    expect(done.map(({ f }) => f)).toEqual(["read", "write", "start-pause", "heal-pause"]);
    expect(done[2]?.time).toBe(done[1]?.time);
  });

  it("says that it never came", async () => {
    const { history } = await scripted({ event: "lease-expired", node: "n3" });
    expect(history.nemesis.find(({ type, f }) => type === "info" && f === "start-pause")).toMatchObject({
      error: "n3 did not report lease-expired within 60 seconds",
    });
  });
});

it("a hunt whose prey never shows up proves nothing, and is not blunt", async () => {
  const script = [
    { at: 1, f: "start-leader-hunt", value: { chance: 1, holdMs: 100, lagMs: 0 } },
    { at: 2, f: "heal-leader-hunt", value: null },
    { at: 3, f: "start-pause", value: { target: "one" } },
    { at: 4, f: "heal-pause", value: null },
  ];
  const hunted = async (faults: string[]) => {
    const calls = script.filter(({ f }) => faults.some((fault) => f.endsWith(fault)));
    const plan = resolvePlan({ nodes: 3, seed: 1, faults, script: calls });
    return (await run(assemble(plan), { record: () => {}, messages: false })).result;
  };
  expect(await hunted(["leader-hunt"])).toMatchObject({ vacuous: true, faults: [{ starts: 0, hits: 0 }] });
  expect(await hunted(["leader-hunt", "pause"])).toMatchObject({ vacuous: true, missedSteps: [{ step: 0 }] });
});

systemTest("checkers know that a fault compacts by what it does, not by its name", async () => {
  const plan = {
    workload: "watch",
    workloadOptions: { compactions: 0 },
    nodes: 3,
    duration: 10,
    faultInterval: 1,
  };
  const verdictOf = async (name: string, needs: Ability[]) => {
    const fault = spanFault({
      ...{ name, needs, summary: "", colour: "", draw: () => ({}) },
      async begin({ can }) {
        await can.admin?.compact(0);
        return { evidence: {}, heal: async () => ({ evidence: {}, hits: 1 }) };
      },
    });
    const test = { ...assemble(resolvePlan({ ...plan, faults: [] })), faults: [fault] };
    return (await run(test, { record: () => {}, messages: false })).result;
  };
  expect((await verdictOf("janitor", ["admin"])).validity).toBe("valid");
  // To a checker, a compaction that nobody announced is one that the store made up.
  expect((await verdictOf("compact-in-secret", [])).validity).toBe("invalid");
});

it.each([
  [["restart"], false],
  [["restart", "power"], true],
])("with the faults %j, a random restart cuts the power: %s", async (faults, cuts) => {
  const plan = resolvePlan({ faults, faultInterval: 1, nodes: 3, duration: 20, rate: 5, seed: 1 });
  const { history } = await run(assemble(plan), { record: () => {}, messages: false });
  const restarts = history.nemesis.filter(({ f, type }) => f === "start-restart" && type === "ok");
  expect(restarts.some(({ value }) => value.power)).toBe(cuts);
});
