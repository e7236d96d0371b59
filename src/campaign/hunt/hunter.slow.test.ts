/** The search against invented results: no plan is run. */

import { describe, expect, it } from "vitest";
import type { PlanInput } from "../../../core/plan.ts";
import type { SystemDefinition } from "../../../systems/define.ts";
import accounts from "../../../workloads/defined/testdata/system.ts";
import { projectOf } from "../../project/config.ts";
import { builtins, workloadsFor } from "../../registry.ts";
import { resolveNames } from "../../run/assemble.ts";
import { resolve } from "../../run/resolve.ts";
import type { Observation } from "../observation/observation.ts";
import { spaceOf, UNDECLARED } from "../space/space.ts";
import { mutations } from "../sweep/mutations.ts";
import { Hunter, type Memory } from "./hunter.ts";
import { Sizer } from "./size.ts";
import { summarize } from "./summary.ts";
import { tiny } from "./testing/tiny.ts";
import type { HuntTask } from "./trial.ts";

const spaceFor = (system: object = {}, input: PlanInput = {}) =>
  spaceOf(input, projectOf({ systems: [{ ...tiny, ...system } as SystemDefinition] }, "config"));

const valid = ({ plan }: HuntTask): Observation => ({
  validity: "valid",
  summary: "",
  counts: { operations: 10, events: 1_000, virtualSeconds: plan.duration as number },
  violations: [],
  faults: (plan.faults ?? []).map((fault) => ({ fault, starts: 1, hits: 1 })),
  successes: {},
  points: [],
  features: [1],
});
const failing = (...signatures: string[]): Partial<Observation> => ({
  validity: "invalid",
  violations: signatures.map((anomaly) => ({
    signature: anomaly,
    failure: { checker: "c", anomaly },
    summary: "",
  })),
});

function play(
  hunter: Hunter,
  count: number,
  result: (plan: PlanInput, i: number) => Partial<Observation> = () => ({}),
) {
  return Array.from({ length: count }, (_, i) => {
    const task = hunter.next();
    hunter.absorb(task, { ...valid(task), ...result(task.plan, i) });
    return task.plan;
  });
}
const share = (plans: PlanInput[], has: (plan: PlanInput) => boolean | undefined) =>
  plans.filter(has).length / plans.length;
const memoryOf = ({ ledger }: Hunter): Memory => ({ failing: ledger.failingDrafts });
const isBuffered = (plan: PlanInput) => Object(plan).tiny.buffered;

it("counts what only a script has reached", () => {
  const hunter = new Hunter(spaceFor(), 1);
  const task = hunter.next();
  const { workload } = task.draft;
  const faults = [{ fault: hunter.space.faults[0].name, starts: 1, hits: 1 }];
  hunter.countCase({ ...valid(task), workload, faults, validity: "unknown" }, "scripts");
  expect(summarize(hunter).coverage.workloads.covered).toEqual([]);
  hunter.countCase({ ...valid(task), workload, faults }, "scripts");
  expect(summarize(hunter).coverage).toMatchObject({
    workloads: { covered: [workload] },
    pairs: { covered: 1 },
  });
});

describe("the space of the built-in store", () => {
  const space = spaceOf({}, builtins);

  it("has every workload, and every fault of the simulator that is neither destructive nor excepted", () => {
    const workloads = workloadsFor(space.system).filter(({ swarm }) => swarm?.weight !== 0);
    expect(space.workloads.map(({ name }) => name)).toEqual(workloads.map(({ name }) => name));
    const { can } = resolveNames(resolve({})).faultTable();
    const excepted = space.system.swarm?.allFaultsExcept ?? [];
    expect(space.faults).toEqual(
      builtins.faults.filter(
        ({ name, destructive, isOptIn }) =>
          can.includes(name) && !destructive && !isOptIn && !excepted.includes(name),
      ),
    );
    expect(space.leftOut.filter(({ reason }) => reason === UNDECLARED)).toEqual([]);
  });

  it("gives each workload a trial before any gets a second, with faults of its own", () => {
    const plans = play(new Hunter(space, 1), space.workloads.length);
    expect(new Set(plans.map(({ workload }) => workload)).size).toBe(plans.length);
    expect(new Set(plans.map(({ faults }) => String(faults))).size).toBeGreaterThan(0.8 * plans.length);
  });
});

describe("a hunter", () => {
  it("makes the same trials from the same seed and results", () => {
    const [a, b, other] = [1, 1, 2].map((seed) => play(new Hunter(spaceFor(), seed), 10));
    expect(a).toEqual(b);
    expect(a).not.toEqual(other);
  });

  it("keeps what is set, and what the system's defaults say of its size and guarantees", () => {
    const defaults = { nodes: 1, workload: "set", workloadOptions: { consistency: "eventual" } };
    const input = { faults: ["kill", "pause"], tiny: { buffered: true }, network: { latencyMs: 3 } };
    const plans = play(new Hunter(spaceFor({ defaults }, input), 1), 20);
    for (const plan of plans) {
      expect(plan).toMatchObject({
        nodes: 1,
        workloadOptions: defaults.workloadOptions,
        tiny: input.tiny,
        network: input.network,
      });
      expect(["kill", "pause", "kill,pause"]).toContain(plan.faults?.toSorted().join());
    }
    expect(new Set(plans.map(({ workload }) => workload))).toEqual(new Set(["set", "counter"]));
  });

  it("draws a fault only for the workloads that it suits", () => {
    const swarm = {
      faults: ["kill", "pause", "power"],
      onlyFor: { kill: ["set"] },
      notFor: { power: ["set"] },
    };
    const met = play(new Hunter(spaceFor({ swarm }), 1), 30).flatMap(({ workload, faults = [] }) =>
      faults.map((fault) => `${workload} ${fault}`),
    );
    expect(new Set(met)).toEqual(new Set(["set kill", "set pause", "counter pause", "counter power"]));
  });

  it("runs short trials first and long ones later", () => {
    const plans = play(new Hunter(spaceFor(), 1), 200);
    expect(share(plans.slice(0, 15), ({ duration = 0 }) => duration > 10)).toBe(0);
    expect(share(plans.slice(100), ({ duration = 0 }) => duration >= 40)).toBeGreaterThan(0);
  });

  it("varies the draft that has reached a new feature, if a sweep is guided", () => {
    const alike = (isGuided) => {
      const hunter = new Hunter(spaceFor({}, { workload: "set" }), 1);
      if (isGuided) hunter.scheduler.strategies.set("random", mutations(hunter));
      const [first, ...rest] = play(hunter, 60, () => ({ features: [1] }));
      const settingsOf = ({ faults, network }) => JSON.stringify([faults, network]);
      return share(rest, (plan) => settingsOf(plan) === settingsOf(first));
    };
    expect(alike(true)).toBeGreaterThan(alike(false));
  });

  it("moves away from the option that leads to a known violation", () => {
    const hunter = new Hunter(spaceFor(), 1);
    const plans = play(hunter, 120, (plan) => (isBuffered(plan) ? failing("easy") : {}));
    expect(share(plans.slice(40), isBuffered)).toBeLessThan(0.25);
    expect(hunter.ledger.findings).toMatchObject([
      { signature: "easy", trials: plans.filter(isBuffered).length },
    ]);
  });

  it("joins signatures only as long as they show in the same trials", () => {
    const hunter = new Hunter(spaceFor(), 1);
    play(hunter, 2, () => failing("a", "b"));
    expect(hunter.ledger.findings).toMatchObject([{ signature: "a", also: [{ signature: "b" }], trials: 2 }]);
    play(hunter, 1, () => failing("b"));
    expect(hunter.ledger.findings).toMatchObject([
      { signature: "a", trials: 2 },
      { signature: "b", trials: 3 },
    ]);
  });

  it("repeats a remembered draft, without the choices that are no longer on offer", () => {
    const first = new Hunter(spaceFor(), 1);
    const [plan] = play(first, 1, () => failing("a"));
    expect(new Hunter(spaceFor(), 2, memoryOf(first)).next().plan).toEqual(plan);
    const draft = {
      seed: 7,
      workload: "set",
      faults: ["lying-sync", "gone", "kill"],
      choices: { nodes: 9, "tiny: option buffered": "x" },
    };
    const stale: Memory = { failing: [{ ...draft, workload: "gone" }, draft] };
    expect(new Hunter(spaceFor(), 2, stale).next().plan).toMatchObject({
      seed: 7,
      nodes: 1,
      faults: ["kill"],
      tiny: { buffered: expect.any(Boolean) },
    });
  });
});

describe("the verdict", () => {
  it("is unknown without a trial, or if no fault took effect, or one that was named", () => {
    const blunt = (names: string[]) => (plan: PlanInput) => ({
      faults: (plan.faults ?? []).map((fault) => ({
        fault,
        starts: 1,
        hits: names.includes(fault) ? 0 : 1,
      })),
    });
    const verdict = (input: PlanInput, trials: number, names: string[]) => {
      const hunter = new Hunter(spaceFor({}, input), 1);
      play(hunter, trials, blunt(names));
      return summarize(hunter).validity;
    };
    expect(verdict({}, 0, [])).toBe("unknown");
    expect(verdict({}, 6, ["kill", "pause", "power"])).toBe("unknown");
    expect(verdict({}, 6, ["kill"])).toBe("valid");
    expect(verdict({ faults: ["kill", "pause"] }, 6, ["kill"])).toBe("unknown");
  });
});

describe("the size of trials", () => {
  const { rate: _, ...defaults } = accounts.defaults ?? {};
  const project = projectOf({ systems: [{ ...accounts, defaults } as SystemDefinition] }, "config");
  const space = spaceOf({ place: "simulated", workload: "deposits", faults: ["kill", "pause"] }, project);
  const operationsOf = ({ rate = 0, duration = 0, roundsPerBoot = 1 }: PlanInput) =>
    rate * duration * roundsPerBoot;
  /** Plays a system whose boot and operations cost so many CPU-seconds. */
  function costing(boot: number, each: number, trials: number, exits = 0) {
    const hunter = new Hunter(space, 1, undefined, new Sizer());
    const plans = play(hunter, trials, (plan, i) => {
      const operations = operationsOf(plan);
      const restarts = plan.faults?.includes("kill") ? 2 : exits;
      const cost = { boot, load: operations * each + restarts * boot, end: 0, restarts, isCold: i === 0 };
      return { cost, counts: { operations, events: 1, virtualSeconds: 1 } };
    });
    return { hunter, plans };
  }

  it("starts small, and is the same on a busy machine if the system is cheap", () => {
    const { plans } = costing(0.1, 0.001, 12);
    expect(costing(0.22, 0.006, 12).plans).toEqual(plans);
    expect(operationsOf(plans[0])).toBeLessThan(10);
    expect(Math.max(...plans.map(operationsOf))).toBeGreaterThan(100);
  });

  it("stays small if operations are costly, and grows with the hunt", () => {
    const sizes = costing(0.2, 0.2, 80).plans.map(operationsOf);
    expect(Math.max(...sizes.slice(0, 10))).toBeLessThan(10);
    expect(Math.max(...sizes)).toBeGreaterThan(15);
  });

  it("has many rounds and few restarts if the boot is costly", () => {
    const plans = costing(5, 0.02, 22).plans.slice(2);
    expect(share(plans, ({ roundsPerBoot = 1 }) => roundsPerBoot > 10)).toBeGreaterThan(0.5);
    expect(share(plans, ({ faults }) => faults?.includes("kill"))).toBeLessThan(0.7);
  });

  it("has kills also if the program often exits by itself", () => {
    const { plans } = costing(5, 0.02, 12, 4);
    expect(share(plans, ({ faults }) => faults?.includes("kill"))).toBeGreaterThan(0.2);
  });

  it("is remembered for a failure, with the rounds that were run", () => {
    const { hunter } = costing(5, 0.02, 2);
    const [plan] = play(hunter, 1, () => ({ ...failing("a"), rounds: { run: 2, checked: 2 } }));
    expect(hunter.ledger.sightings.all[0].plans).toEqual([{ ...plan, roundsPerBoot: 2 }]);
    expect(new Hunter(space, 2, memoryOf(hunter), new Sizer()).next().plan).toEqual({
      ...plan,
      roundsPerBoot: 2,
    });
  });
});
