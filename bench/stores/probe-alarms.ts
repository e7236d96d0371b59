/**
 * The verdicts of random runs with probes on a store without a mistake. It prints the plan of each that is not valid.
 *
 *   npm run bench -- probe-alarms raftkv|etcd [RUNS] [SEED]
 *
 * The workloads take turns, and the limits are so wide that a correct store keeps them. etcd is the one at ETCD_NEW or on
 * the PATH, in the simulator.
 */
import type { PlanInput } from "../../core/plan.ts";
import { builtins, systemOf, workloadsFor } from "../../src/registry.ts";
import { runInMemory } from "../../src/run/stored-run.ts";

const STORES: { readonly [store: string]: PlanInput } = {
  raftkv: { system: "raftkv" },
  etcd: { system: "etcd", etcd: { binary: process.env.ETCD_NEW ?? "etcd" } },
};
const FAULTS = [["kill"], ["pause"], ["partition"], ["kill", "pause", "partition"], ["power", "partition"]];
/** The first has no client, and the second does not run in the simulator. */
const UNFIT = ["none", "lapse"];
/** It finds the bugs that etcd is known to have. */
const UNFIT_FOR_ETCD = "api";

const [name = "", runs = "300", first = "0"] = process.argv.slice(2);
const store = STORES[name];
if (store === undefined) throw new Error(`name one of ${Object.keys(STORES).join(", ")}`);
const workloads = workloadsFor(systemOf(store, builtins), builtins).filter(
  (each) => !UNFIT.includes(each.name) && !(name === "etcd" && each.name === UNFIT_FOR_ETCD),
);
const counts = { valid: 0, unknown: 0, invalid: 0, probes: 0 };

for (let seed = Number(first); seed < Number(first) + Number(runs); seed++) {
  const plan: PlanInput = {
    ...store,
    workload: workloads[seed % workloads.length]?.name as string,
    faults: FAULTS[(seed + Math.floor(seed / workloads.length)) % FAULTS.length] as string[],
    nodes: 3,
    rate: 10,
    duration: 12,
    faultInterval: 3,
    availability: { recovery: 30 },
    seed,
  };
  const { result, history } = await runInMemory(plan, builtins);
  counts[result.validity]++;
  counts.probes += history.columns.probes?.length ?? 0;
  if (result.validity !== "valid")
    console.log(`${result.validity}: ${result.summary}\n${JSON.stringify(plan)}`);
}
console.log(JSON.stringify(counts));
