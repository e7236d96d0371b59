/** A verdict goes by what a fault declares and records. So renaming every fault of a run changes no verdict and no scope. */
import fc from "fast-check";
import { expect, it } from "vitest";
import type { Fault } from "../../core/fault.ts";
import type { OpGenerator } from "../../core/generator/generator.ts";
import { causesIn } from "../../core/history/causes.ts";
import type { PlanInput } from "../../core/plan.ts";
import type { Run } from "../../core/runner/run.ts";
import { seededRandom } from "../../core/runtime/random.ts";
import { faultsInForce } from "../../core/timeline/in-force.ts";
import { projectOf } from "../../src/project/config.ts";
import { runInMemory } from "../../src/run/stored-run.ts";
import { cases } from "./testing/cases.ts";

const project = projectOf({}, "config");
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
    open(...parts) {
      const injector = fault.open(...parts);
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
  const causes = spans.map(({ from, until, effect, needs }) => ({ from, until, effect, needs }));
  const conclusion = { validity, vacuous, verdicts, scope, faults, longestOutage, causes };
  return JSON.parse(JSON.stringify(conclusion).replaceAll("my-own-", ""));
}

async function conclusionWith(prefix: string, plan: PlanInput & { faults: string[]; seed: number }) {
  const faults = project.faults.map((fault) =>
    plan.faults.includes(fault.name) ? renamed(fault, prefix + fault.name, plan.seed) : fault,
  );
  const names = plan.faults.map((name) => prefix + name);
  return conclusionOf(await runInMemory({ ...plan, faults: names }, { ...project, faults }));
}

it("renaming every fault of a run changes no verdict and no scope", async () => {
  await fc.assert(
    fc.asyncProperty(fc.noShrink(fc.nat(1_000_000)), async (seed) => {
      const random = seededRandom(seed);
      const all = random.shuffle(FAULTS);
      for (const workload of random.shuffle(WORKLOADS).slice(0, all.length / 3)) {
        const availability = { outage: 2, recovery: 3 };
        const load = { nodes: 3, concurrency: 6, rate: 15, duration: 8, faultInterval: 2 };
        const plan = { ...load, workload, availability, seed, faults: all.splice(0, 3) };
        expect(await conclusionWith("my-own-", plan), JSON.stringify(plan)).toEqual(
          await conclusionWith("", plan),
        );
      }
    }),
    { numRuns: cases({ quick: 1, long: 10 }) },
  );
});
