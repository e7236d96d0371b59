/** A verdict goes by what a fault declares and records. So renaming every fault of a run changes no verdict and no scope. */
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { viewOf } from "../../core/cluster/views.ts";
import type { Fault } from "../../core/fault.ts";
import type { OpGenerator } from "../../core/generator/generator.ts";
import { causesIn } from "../../core/history/causes.ts";
import { faultCompactions } from "../../core/history/fault-compactions.ts";
import type { PlanInput } from "../../core/plan.ts";
import type { Run } from "../../core/runner/run.ts";
import { seededRandom } from "../../core/runtime/random.ts";
import { faultsInForce } from "../../core/timeline/in-force.ts";
import { traitsOf } from "../../src/findings/traits.ts";
import { runInMemory } from "../../src/run/stored-run.ts";
import { cases } from "./testing/cases.ts";
import { IDLE_STORE, project, RELAYS } from "./testing/toy-systems.ts";

const FAULTS = [
  ...["kill", "stop", "power", "pause", "partition", "flapping", "one-way", "restart", "leader-hunt"],
  ...["clock", "delay", "reset", "disk-error", "membership", "transfer", "compact", "snapshot", "loss"],
];
const WORKLOADS = ["register", "lease", "watch", "lock", "queue", "set", "registry", "election"];

/** The same fault under the name `name`. Its schedule draws the same numbers under any name. */
function renamed(fault: Fault, name: string, seed: number): Fault {
  const outer = (f: string) => f.replace(/-.*/, (rest) => (rest === `-${fault.name}` ? `-${name}` : rest));
  const inner = (f: string) => f.replace(/-.*/, (rest) => (rest === `-${name}` ? `-${fault.name}` : rest));
  const translated = (generator: OpGenerator): OpGenerator => ({
    due: generator.due,
    next(context) {
      const step = generator.next(context);
      if (step.kind === "done") return step;
      const rest = translated(step.rest);
      return step.kind === "op"
        ? { ...step, rest, call: { ...step.call, f: outer(step.call.f) } }
        : { ...step, rest };
    },
    update: (context, event) => translated(generator.update(context, { ...event, f: inner(event.f) })),
  });
  return {
    ...fault,
    name,
    schedule: (options) =>
      translated(fault.schedule({ ...options, random: seededRandom(seed).fork(fault.name) })),
    open(cluster, runtime, calls) {
      const trace = (kind: string, detail = {}) =>
        runtime.trace(kind, { ...detail, ...("fault" in detail && { fault: name }) });
      const injector = fault.open(cluster, viewOf(runtime, { trace }), calls);
      const invoke = injector.invoke.bind(injector);
      return Object.assign(injector, { invoke: (f, value) => invoke(inner(f), value) });
    },
  };
}

/** What the run concludes, with the prefix of the new names removed. */
function conclusionOf({ result, history, trace }: Run): unknown {
  const { validity, vacuous, verdicts, scope, faults, longestOutage } = result;
  // A correct store needs few excuses, so the law also compares what any checker would be told about the faults.
  const spans = [...faultsInForce({ history, trace }), ...causesIn(history)({ from: 0, until: history.end })];
  const causes = spans.map(({ from, until, effect, needs, isGraceful }) => ({
    from,
    until,
    effect,
    needs,
    isGraceful,
  }));
  const compactions = faultCompactions(history);
  const conclusion = { validity, vacuous, verdicts, scope, faults, longestOutage, causes, compactions };
  return JSON.parse(JSON.stringify(conclusion).replaceAll("my-own-", ""));
}

async function runWith(prefix: string, plan: PlanInput & { faults: string[]; seed: number }) {
  const faults = project.faults.map((fault) =>
    plan.faults.includes(fault.name) ? renamed(fault, prefix + fault.name, plan.seed) : fault,
  );
  const names = plan.faults.map((name) => prefix + name);
  return runInMemory({ system: "raftkv", ...plan, faults: names }, { ...project, faults });
}

it("renaming every fault of a run changes no verdict and no scope", async () => {
  await fc.assert(
    fc.property(fc.noShrink(fc.nat(1_000_000)), async (seed) => {
      const random = seededRandom(seed);
      const all = random.shuffle(FAULTS);
      for (const workload of random.shuffle(WORKLOADS).slice(0, all.length / 3)) {
        const availability = { outage: 2, recovery: 3 };
        const load = { nodes: 3, concurrency: 6, rate: 15, duration: 8, faultInterval: 2 };
        const plan = { ...load, workload, availability, seed, faults: all.splice(0, 3) };
        expect(conclusionOf(await runWith("my-own-", plan)), JSON.stringify(plan)).toEqual(
          conclusionOf(await runWith("", plan)),
        );
      }
    }),
    { numRuns: cases({ quick: 1, long: 10 }) },
  );
});

it.each<[string[], PlanInput]>([
  [["stop", "compact", "clock"], { workload: "watch", nodes: 3 }],
  [["power", "flapping", "membership"], { workload: "register", nodes: 3 }],
  [["pause", "partition", "compact-kill"], { workload: "watch", nodes: 3 }],
  [["at-call", "stop"], RELAYS],
  [["upgrade", "stop", "quota", "restore"], IDLE_STORE],
])("renaming %j changes neither their times nor the traits of a finding", async (faults, subject) => {
  const plan = { ...subject, faults, seed: 1, concurrency: 3, rate: 15, duration: 8, faultInterval: 2 };
  const [own, builtin] = [await runWith("my-own-", plan), await runWith("", plan)];
  expect(builtin.result.faults.filter(({ hits }) => hits === 0)).toEqual([]);
  expect(conclusionOf(own)).toEqual(conclusionOf(builtin));
  const { aliases, ...traits } = traitsOf(own);
  // These faults declare no kind, so each is a kind of its own, beside what the trace shows.
  const ofNoKind = ["at-call", "upgrade"].flatMap((name) => [`my-own-${name}`, name]);
  const known = (all: readonly string[]) => all.filter((trait) => !ofNoKind.includes(trait));
  expect(known(traits.faults)).toEqual(known(traitsOf(builtin).faults));
  expect([...aliases, ...traits.faults]).toEqual(
    expect.arrayContaining(faults.map((name) => `my-own-${name}`)),
  );
});
