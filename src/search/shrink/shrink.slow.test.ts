import { describe, expect, it } from "vitest";
import { History } from "../../../core/history/history.ts";
import type { Call } from "../../../core/history/op.ts";
import type { Plan } from "../../../core/plan.ts";
import { anomaliesOf, failureOf, isUnasked, shows } from "../../../core/result/failure.ts";
import type { Run } from "../../../core/runner/run.ts";
import { seededRandom } from "../../../core/runtime/random.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { sizeOf } from "../../../core/script/play.ts";
import { portable, scripted, scriptOf } from "../../../core/script/recorded.ts";
import { oneIn, systemTest } from "../../../core/testing/thorough.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { parsePlan, resolvePlan } from "../../../systems/plan.ts";
import { raftkv } from "../../../systems/raftkv/system.ts";
import { workloads } from "../../../workloads/index.ts";
import { PlanSpace } from "./plan-space.ts";
import { play, shrink, within } from "./testing/shrinking.ts";
import { variations } from "./variations.ts";

describe("a script", () => {
  it.each(oneIn(3, ["register", "lock", "watch"]))("of a %s run is the same run again", async (workload) => {
    const plan = resolvePlan({ workload, duration: 6, faultInterval: 2, nodes: 3, seed: 3 });
    const first = await play(plan);
    const script = [...scriptOf(first.history, plan.concurrency, Infinity)];
    expect(sizeOf({ script }).faults).toBeGreaterThan(0);
    const again = await play({ ...plan, script });
    // What a script does at the moment at which something ends may come before that end, as when recovery begins.
    const { recovery = 0 } = first.result.phases;
    const load = ({ history }: Run) => history.events.filter(({ time }) => time < recovery);
    expect(load(first).length).toBeGreaterThan(100);
    expect(load(again)).toEqual(load(first));
    expect(again.result.validity).toBe(first.result.validity);
  });

  // Shrinking takes out what a generator takes for granted: that something was written, enrolled or backed up before.
  it.each(
    oneIn(
      6,
      workloads.map(({ name }) => name),
    ),
  )("of a %s run is passed by a clean cluster, whatever is left of it", async (workload) => {
    const plan = resolvePlan({ workload, duration: 4, rate: 20, faultInterval: 2, nodes: 3, seed: 1 });
    const script = scriptOf((await play(plan)).history, plan.concurrency, Infinity);
    const random = seededRandom(1);
    for (const share of [0.8, 0.4, 0.2, 0.1]) {
      const part = script.filter(() => random.chance(share)).map((call) => ({ ...call, at: call.at / 4 }));
      const { result } = await play({ ...plan, script: part });
      expect(result.validity, result.summary).not.toBe("invalid");
    }
  });

  systemTest.each(workloads.filter((each) => each.simpler ?? each.portable))(
    "of a $name run is passed by a clean cluster, however simple it is made, and that comes to an end",
    async (workload) => {
      const drawn = resolvePlan({
        workload: workload.name,
        duration: 2,
        rate: 30,
        faults: [],
        nodes: 3,
        seed: 1,
      });
      const { history } = await play(drawn);
      const whole = scripted(drawn, scriptOf(history, drawn.concurrency, Infinity));
      const random = seededRandom(1);
      let plan = portable(whole, history, workload);
      for (let step = 0; ; step++) {
        const simpler = variations(plan, workload, new PlanSpace(plan, raftkv), Object.keys(plan.raftkv));
        if (step % 10 === 0) {
          const { result } = await play({ ...plan, seed: step });
          expect(result.validity, result.summary).not.toBe("invalid");
        }
        if (simpler.length === 0) break;
        ({ plan } = random.pick(simpler));
      }
      expect(plan.script).not.toEqual(whole.script);
    },
  );

  it.each(
    oneIn(
      3,
      workloads.filter((each) => each.standIns),
    ),
  )(
    "of a $name run is passed by a clean cluster with stand-ins for its calls",
    async ({ name, simpler, standIns }) => {
      const drawn = resolvePlan({ workload: name, duration: 10, faults: [], nodes: 3, seed: 1 });
      const whole = scriptOf((await play(drawn)).history, drawn.concurrency, Infinity);
      // A txn has one only once it has been made simpler.
      const standIn = ({ f, value }: Call): Call | undefined => {
        const [next] = simpler?.({ f, value }) ?? [];
        return standIns?.({ f, value }).at(-1) ?? (next && standIn({ f, value: next.value }));
      };
      const plain = whole.map((call) =>
        call.thread === undefined ? call : { ...call, ...standIn({ f: call.f, value: call.value }) },
      );
      expect(plain).not.toEqual(whole);
      const { result } = await play(scripted(drawn, plain));
      expect(result.validity, result.summary).toBe("valid");
    },
  );

  it("names what it cannot do", async () => {
    const withCall = (call: object) =>
      resolvePlan({ faults: ["kill"], script: [{ at: 1, f: "read", ...call }] as never });
    const complaint = (call: object) =>
      play(withCall(call)).then(
        () => "none",
        (error: unknown) => (error instanceof UsageError ? error.message : error),
      );
    expect(await complaint({ thread: 10 })).toMatch(
      "script.0: thread 10 does not exist; with a concurrency of 10 the last is 9",
    );
    expect(await complaint({ f: "start-kil" })).toMatch(/no function start-kil; did you mean start-kill\?/);
    expect(await complaint({ thread: 0, f: "raed" })).toMatch(/no function raed; did you mean read\?/);
    expect(await complaint({ f: "start-kill", value: { after: "become-leader" } })).toBe(
      "script.0.value.after: names no event; write { event: become-leader }",
    );
    expect(await complaint({ f: "start-kill", value: { after: { event: "become-lader" } } })).toBe(
      "script.0.value.after: there is no event become-lader; did you mean become-leader?",
    );
  });
});

describe("shrink", () => {
  const start = resolvePlan({ faults: ["kill"], nodes: 5 });
  /** Runs that break what `broken` says, as "checker: anomaly". */
  const failing = (broken: (plan: Plan) => readonly string[]) => {
    let runs = 0;
    const run = async (plan: Plan): Promise<Run> => {
      runs++;
      const verdicts = broken(plan).map((told) => {
        const [checker, name] = told.split(": ");
        const guarantee = checker === "liveness" ? "liveness" : "linearizability";
        return { checker, validity: "invalid", anomalies: [{ name, witness: [0], guarantee }] };
      });
      return {
        result: { verdicts, nodeEnds: [], phases: {}, counts: { events: 1_000 } },
        history: new History([]),
        trace: [],
      } as unknown as Run;
    };
    return { run, spent: () => runs / 1_000 };
  };

  it("takes one broken rule of raft for another, and for nothing else", async () => {
    const shrunk = (broken: string) => {
      const { run, spent } = failing(({ nodes }) => [nodes > 3 ? "raft-invariants: vote-kept" : broken]);
      return shrink(start, { run, spent });
    };
    const other = { checker: "raft-invariants", anomaly: "election-safety" };
    expect(await shrunk("raft-invariants: election-safety")).toMatchObject({
      plan: { nodes: 3 },
      failure: other,
    });
    expect((await shrunk("register: stale read")).plan.nodes).toBe(5);
  });

  it("takes a broken rule of raft for the reason why a cluster did not go on", async () => {
    const { run, spent } = failing(({ nodes }) => [
      nodes > 3 ? "liveness: no progress" : "raft-invariants: vote-kept",
    ]);
    const { plan, failure } = await shrink(start, { run, spent });
    expect(plan.nodes).toBe(3);
    expect(failure.checker).toBe("raft-invariants");
  });

  it("keeps what clients saw, even if no script shows that", async () => {
    const inside = "raft-invariants: vote-kept";
    const { run } = failing(({ script }) =>
      script === undefined ? ["register: stale read", inside] : [inside],
    );
    const { plan, failure } = await shrink(start, { run, spent: () => 0 });
    expect(plan.script).toBeUndefined();
    expect(failure.checker).toBe("register");
  });

  it.each([
    ["keeps the name of a failure, although fewer nodes show another", (plan: Plan) => plan.nodes === 5, 5],
    ["gives up the name of a failure that no script has", (plan: Plan) => plan === start, 3],
  ])("%s", async (_, isSplit, nodes) => {
    const { run } = failing(() => ["register: stale read"]);
    const nameOf = (plan: Plan): string => (isSplit(plan) ? "Split brain" : "Stale read");
    const { plan } = await shrink(start, { run, spent: () => 0, nameOf });
    expect(plan).toMatchObject({ nodes, script: [] });
  });

  it("does not go on from a script that fails without the planted bug, too", async () => {
    const script = [1, 2, 3].map((value) => ({ at: value, thread: 0, f: "write", value }));
    const { run, spent } = failing(({ bug, script = [] }) => {
      const isShort = script.length < 3;
      return bug !== "" || isShort ? ["register: stale read"] : [];
    });
    const { plan } = await shrink({ ...start, bug: "vote-twice", script }, { run, spent });
    expect(plan.script).toHaveLength(3);
  });

  it.each([
    ["raft-invariants: vote-kept", true],
    ["raft-invariants: election-safety", false],
    ["register: stale read", false],
  ])("takes a guess only if it shows the same failure: %s", async (ofGuess, isTaken) => {
    const guess = { ...start, faults: [], script: [], scriptSteps: [{ until: "leader" }] };
    const runs = failing(({ scriptSteps }) => [scriptSteps ? ofGuess : "raft-invariants: vote-kept"]);
    const { plan, byRoles } = await shrink(start, { ...runs, guesses: [guess] });
    expect(byRoles !== undefined).toBe(isTaken);
    expect(plan.scriptSteps !== undefined).toBe(isTaken);
  });

  it("stops costly runs once they gain nothing, whatever its budget", async () => {
    const script = Array.from({ length: 8 }, (_, value) => ({ at: value, thread: 0, f: "write", value }));
    const { run } = failing((plan) => (plan.script?.length === 8 ? ["register: stale read"] : []));
    expect(
      (await shrink({ ...start, script }, { run, spent: () => 0, costly: true })).runs,
    ).toBeLessThanOrEqual(50);
  });

  it("begins no run for which its budget would not last", async () => {
    const script = Array.from({ length: 20 }, (_, value) => ({ at: value, thread: 0, f: "write", value }));
    const { run, spent } = failing((plan) => (plan.script?.length === 20 ? ["register: stale read"] : []));
    const costly = () => 300 * spent();
    expect((await shrink({ ...start, script }, { run, spent: costly })).isCutShort).toBe(true);
    expect(costly()).toBeCloseTo(0.9);
    expect((await shrink({ ...start, script }, { run, spent: () => 0 })).isCutShort).toBe(false);
  });

  systemTest("keeps the failure and little else", async () => {
    const plan = resolvePlan({ bug: "quorum-half", nodes: 5, duration: 20, rate: 20, seed: 5 });
    const before = await play(plan);
    const shrunk = await shrink(plan, within(300));
    expect(shrunk.failure).toEqual(failureOf(before.result));
    const { result } = await play(shrunk.plan);
    expect(shows(result, shrunk.failure)).toBe(true);
    expect(shrunk.plan.nodes).toBe(3);
    const { faults, operations } = sizeOf(shrunk.plan);
    expect(shrunk.plan.script).toBeDefined();
    expect(faults + operations).toBeLessThanOrEqual(8);
  });

  it.each([
    ["the first, where a short run breaks it", "linearizable: lost update", true],
    ["the first, where a short run breaks only another promise", "linearizable: stale read", false],
    ["the first, where another checker finds another anomaly", "revisions: wrong revision", false],
    ["the same anomaly that another checker found", "revisions: lost update", true],
  ])("keeps to %s", async (_, simple, isTaken) => {
    const all = [
      "linearizable: lost update",
      "linearizable: stale read",
      "raft-invariants: log-matching",
      "revisions: wrong revision",
      "revisions: lost update",
      "liveness: no recovery",
    ];
    const shrunk = await shrink(
      start,
      failing((plan) => (plan === start ? all : [simple, "liveness: no recovery"])),
    );
    expect(`${shrunk.failure.checker}: ${shrunk.failure.anomaly}`).toBe(isTaken ? simple : all[0]);
    if (isTaken) expect(shrunk.plan).toMatchObject({ nodes: 3, faults: [] });
  });

  it("prefers what clients saw to what shows more often inside the cluster", async () => {
    const [inside, seen] = ["raft-invariants: log-matching", "linearizable: stale read"];
    const rare = ({ seed }: Plan) => (seed % 50 === 0 ? [inside, seen] : [inside]);
    const { failure } = await shrink(
      { ...start, seed: 7 },
      failing((plan) => (plan.seed === 7 ? [seen, inside] : rare(plan))),
    );
    expect(failure.checker).toBe("linearizable");
  });

  it("goes back to a short run that it had passed over, if an outage cannot be made small", async () => {
    const [inside, seen] = ["raft-invariants: log-matching", "liveness: no progress"];
    const { run } = failing((plan) => {
      if (plan === start) return [seen];
      // Later rounds search other seeds, and only the first of all has a script that fails.
      if (plan.seed === start.seed && plan.disk.syncMs > start.disk.syncMs) return [inside];
      return plan.seed === start.seed + 100 && plan.script === undefined ? [seen] : [];
    });
    const { plan } = await shrink(start, { run, spent: () => 0 });
    expect(plan.script).toEqual([]);
  });

  it("does not take a cluster that fails to recover for what else it broke", async () => {
    const { plan } = await shrink(
      start,
      failing((plan) => [...(plan === start ? ["linearizable: stale read"] : []), "liveness: no recovery"]),
    );
    expect(plan).toBe(start);
  });

  systemTest("gives the size of the whole run if there was no time for a script", async () => {
    const plan = resolvePlan({ bug: "quorum-half", nodes: 5, duration: 20, rate: 20, seed: 5 });
    const { size } = await shrink(plan, within(1));
    expect(size.operations).toBe((await play(plan)).history.client.length);
  });

  systemTest("gives a failing plan whenever it is stopped", async () => {
    const plan = resolvePlan({ bug: "quorum-half", nodes: 5, duration: 20, rate: 20, seed: 5 });
    for (const count of [1, 5]) {
      const { plan: smaller, failure } = await shrink(plan, within(count));
      expect(shows((await play(smaller)).result, failure)).toBe(true);
    }
  });

  /** Fails as long as nothing is left out. */
  const brittle = async ({ script = [] }: Plan): Promise<Run> => {
    const heard = (kind: string, time: number) => ({ kind, time: time * SECOND, node: "n1", detail: {} });
    const anomalies = script.length < 2 ? [] : [{ name: "stale read", guarantee: "g", witness: [] }];
    const verdicts = [{ checker: "register", validity: "invalid", anomalies }];
    const trace = [heard("phase-load", 0), heard("become-leader", 0.9), heard("snapshot-sent", 1.02)];
    return {
      result: { verdicts, nodeEnds: [], phases: { load: 0 }, counts: { events: 1_000 } },
      trace,
      history: new History([]),
    } as unknown as Run;
  };
  const shrunkScript = async (value: object) => {
    const start = { at: 1.05, f: "start-kill", value: value as never };
    const script = [{ at: 1, thread: 0, f: "write", value: 1 }, start];
    const { plan } = await shrink(resolvePlan({ faults: ["kill"], script }), {
      run: brittle,
      spent: () => 0,
    });
    return plan.script;
  };

  it("keeps the order of times where a fault begins to wait earlier", async () => {
    expect(await shrunkScript({ target: "one" })).toEqual([
      { at: 0, f: "start-kill", value: { target: "one", after: { event: "snapshot-sent", node: "n1" } } },
      { at: 0, thread: 0, f: "write", value: 1 },
    ]);
  });

  it("leaves a fault the moment it waits for", async () => {
    const value = { target: "one", after: { event: "become-leader" } };
    expect(await shrunkScript(value)).toContainEqual(expect.objectContaining({ f: "start-kill", value }));
  });

  it("has nothing to do for a run that holds", async () => {
    const plan = resolvePlan({ nodes: 3, duration: 5, faults: [] });
    await expect(shrink(plan, { run: play, spent: () => 0 })).rejects.toThrow(UsageError);
  });
});

systemTest("does not take an operation that failed by itself for one that was not served", async () => {
  const heal = { at: 0, f: "heal-all", value: null };
  // A call has to keep failing for the whole bound.
  const late = (...calls) => [
    heal,
    ...[100, 200].flatMap((at) => calls.map((call) => ({ at, thread: 0, ...call }))),
  ];
  const release = { f: "release", value: null };
  const stalled = { checker: "liveness", anomaly: "no progress" };
  const alone = await play(parsePlan({ workload: "lock", faults: [], script: late(release) }));
  const slow = await play(
    parsePlan({ faults: [], timeout: 0.001, script: late({ f: "write", value: 1, key: "r0" }) }),
  );
  expect([alone, slow].map(({ result }) => shows(result, stalled))).toEqual([true, true]);
  expect([alone, slow].map((each) => isUnasked(each, stalled))).toEqual([true, false]);

  const script = late(release, { f: "acquire", value: { ttl: 2 } });
  const both = parsePlan({ workload: "lock", faults: [], timeout: 0.001, script });
  const { plan } = await shrink(both, within(150));
  expect(plan.script?.map(({ f }) => f)).toContain("acquire");
});

it("claims no lost element that the original run has not proved", async () => {
  const load = { workload: "set", nodes: 3, concurrency: 3, rate: 10, duration: 8, faultInterval: 1 };
  const plan = resolvePlan({
    ...load,
    bug: "follower-reads-locally",
    faults: ["partition"],
    failFast: true,
    seed: 6,
  });
  const anomaliesIn = async (each: Plan) => anomaliesOf((await play(each)).result, "set");
  expect(await anomaliesIn(plan)).toMatchObject([{ name: "lost element", facts: { mayReturn: true } }]);
  const small = await shrink(plan, { ...within(60), costly: true });
  expect(small.size.operations).toBeLessThan(10);
  expect(await anomaliesIn(small.plan)).toMatchObject([{ name: "stale read" }]);
});

it("shrinks the outage of slow elections to steps that quick elections pass", async () => {
  const plan = resolvePlan({
    ...{ nodes: 3, duration: 20, rate: 20, concurrency: 60, seed: 1, availability: { outage: 3 } },
    ...{ faults: ["partition"], target: "isolate-leader", faultInterval: 10, faultDuration: 7 },
    raftkv: { electionTicks: 40 },
  });
  const { plan: small, failure } = await shrink(plan, within(150));
  expect(failure.anomaly).toBe("long outage");
  const fixed = await play({ ...small, raftkv: { ...small.raftkv, electionTicks: 5 } });
  expect(fixed.result.validity).not.toBe("invalid");
});

it("a script that heals a quorum twice leaves no node cut off", async () => {
  const healCore = { at: 2, f: "heal-core", value: null };
  const script = [healCore, { ...healCore, at: 3 }, { at: 4, f: "heal-all", value: null }];
  const { result } = await play({ ...resolvePlan({ nodes: 3, seed: 1, faults: ["kill"] }), script });
  expect(result.verdicts.find(({ checker }) => checker === "liveness")?.anomalies).toEqual([]);
});
