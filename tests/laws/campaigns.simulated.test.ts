/** A campaign says at least what its runs say. */
import { fileURLToPath } from "node:url";
import * as fc from "fast-check";
import { expect, it } from "vitest";
import type { PlanInput } from "../../core/plan.ts";
import { exitCode } from "../../core/result.ts";
import { figuresOfRun } from "../../src/campaign/suite/figures.ts";
import { projectOf } from "../../src/project/config.ts";
import { runInMemory } from "../../src/run/stored-run.ts";
import { defineSystem } from "../../systems/define.ts";
import { cases } from "./testing/cases.ts";
import { expectAgreement, lacksScheduledFault } from "./testing/same-plan.ts";
import { toyStore } from "./testing/toy-store.ts";

const mostly = <T>(usual: T, ...others: T[]): fc.Arbitrary<T> =>
  fc.oneof({ arbitrary: fc.constant(usual), weight: 3 }, fc.constantFrom(...others));
const FAULTS = ["pause", "clock"];

const entry = (at: number) =>
  fc.record({
    at: fc.constant(at),
    fault: fc.constantFrom(...FAULTS),
    duration: mostly(0.25, 0.02, 2),
    target: fc.constantFrom("n1", "leaders"),
    optional: mostly(false, true),
  });
/** A plan has one of these, since several would hide each other. */
const obstacle = fc.constantFrom<object>(
  {},
  { faults: FAULTS },
  { faults: [] },
  { duration: 0.5 },
  { availability: { outage: 0.1 }, probeInterval: 0.05 },
  { faultSchedule: undefined },
  { faults: [], script: [{ f: "add" }, { f: "read", key: "ignored" }] },
);
const variant = fc
  .tuple(fc.oneof(fc.tuple(entry(0.6)), fc.tuple(entry(0.1), entry(0.6))), obstacle)
  .map(([faultSchedule, more]) => ({ faultSchedule, ...more }));
const toyCase = fc.record({
  shared: fc.record({
    faults: mostly<string[] | undefined>(undefined, ["pause"], ["clock"]),
    workload: fc.constantFrom("counter", "set"),
    arrivalProcess: fc.constantFrom("steady", "random"),
    faultInterval: fc.constant(0.3),
  }),
  variants: fc.array(variant, { minLength: 1, maxLength: 2 }),
  remarks: fc.subarray(["it syncs more often than it does in production"]),
  leaderlessSeed: fc.constantFrom(0, 1, 2),
  // What the store does with each seed.
  behaviours: mostly<object[]>([], [{}, { isWrong: true }], [{ isWrong: true }], [{}, { ms: 40 }]),
});

it("gives the verdicts, omissions and figures of its runs, whatever the plan skips", async () => {
  const codes = new Set<number>();
  await fc.assert(
    fc.property(toyCase, async (drawn) => {
      const { shared, variants, remarks, behaviours, leaderlessSeed } = JSON.parse(JSON.stringify(drawn));
      let hasLeader = true;
      const toy = toyStore(({ seed }) => {
        hasLeader = seed !== leaderlessSeed;
        return behaviours[seed] ?? {};
      });
      const system = { ...toy, leads: async () => hasLeader, remarks: () => remarks };
      for (const { plan, runs } of await expectAgreement(system, shared, variants))
        for (const run of runs) {
          codes.add(exitCode(run.result));
          if (lacksScheduledFault(plan, run)) expect(exitCode(run.result)).not.toBe(0);
          for (const remark of remarks) expect(run.result.remarks).toContain(`toy: ${remark}`);
        }
    }),
    { numRuns: cases({ quick: 20, long: 80 }), endOnFailure: true },
  );
  expect(codes).toEqual(new Set([0, 1, 2]));
});

/** Three real programs, of which the second has these habits in the runs of `seeds`. */
function copies(habits: readonly string[], seeds: readonly number[]) {
  return defineSystem({
    name: "copies",
    defaults: { place: "simulated", nodes: 3, workload: "register", duration: 1, rate: 30 },
    quorum: "majority",
    ports: [4100, 4200],
    failoverMs: () => 10,
    program: ({ id, nodes, plan }) => ({
      command: ["node", fileURLToPath(new URL("testdata/copies.mjs", import.meta.url))],
      env: {
        ID: id,
        FIRST: nodes[0]?.address ?? "",
        HABITS: id === 2 && seeds.includes(plan.seed) ? habits.join() : "",
      },
    }),
    admin: { state: ({ http }) => http.post("/", { f: "state" }) },
    clients: {
      register: ({ http }) => ({
        read: async (key) => (await http.post<{ value: number }>("/", { f: "read", key })).value,
        write: (key, value) => http.post("/", { f: "write", key, value }),
      }),
    },
  });
}

const DISTURBED: PlanInput = {
  arrivalProcess: "random",
  essentialNodes: ["n1", "n2", "n3"],
  faultSchedule: [{ at: 0, fault: "pause", target: "n3", duration: 0.2 }],
};

it("gives what the simulator and the last stages of its runs have left out", async () => {
  const flaw = fc.constantFrom("stuck", "lockless", "late");
  await fc.assert(
    fc.property(flaw, fc.constantFrom(0, 1), async (flaw, seed) => {
      // Only valid runs have figures that the brake could distort.
      const habits = flaw === "late" ? ["nice", "chatty", flaw] : ["nice", flaw];
      const [part] = await expectAgreement(copies(habits, [seed]), DISTURBED, [{}]);
      const { validity, scope } = part?.runs[seed]?.result ?? {};
      expect(validity).toBe(flaw === "late" ? "valid" : "unknown");
      const omitted = scope?.notTried.map(({ what }) => what);
      expect(omitted).toEqual(expect.arrayContaining(["os.setPriority", "serving without n2"]));
    }),
    { examples: [["late", 0]], numRuns: cases({ quick: 2, long: 6 }), endOnFailure: true },
  );
});

it("brakes only a load that is not measured, and says so", async () => {
  const project = projectOf({ systems: [copies(["chatty"], [0])] }, "law");
  const play = (more: PlanInput) =>
    runInMemory({ system: "copies", seed: 0, ...DISTURBED, ...more }, project);
  const [plain, limited] = [await play({}), await play({ availability: { recovery: 5 } })];
  expect(plain.result.scope?.notTried).toContainEqual(
    expect.objectContaining({ what: "full speed between n1 and n2" }),
  );
  const [braked, free] = [plain, limited].map((run) => figuresOfRun(run).figures["latency-p99"]);
  expect(braked).toBeGreaterThan(5 * Number(free));
});
