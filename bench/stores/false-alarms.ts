/**
 * The verdicts of drawn scripts on a store without a mistake. It prints the plan of each that is not valid.
 *
 *   npm run bench -- false-alarms styled|raftkv|etcd [SCRIPTS] [SEED]
 *
 * The test store gets them in its six styles, half of which declare the protocol. etcd is the one at ETCD_NEW or on the
 * PATH, in the simulator.
 */
import type { PlanInput } from "../../core/plan.ts";
import type { Engine } from "../../src/campaign/engine.ts";
import type { TrialKind } from "../../src/campaign/executor/executor.ts";
import type { CaseEntry } from "../../src/campaign/explore/explorer.ts";
import { RANKS } from "../../src/campaign/explore/scripts/cases.ts";
import { ScriptExplorer } from "../../src/campaign/explore/scripts/explorer.ts";
import { spaceOf } from "../../src/campaign/space/space.ts";
import { STYLES } from "../../tests/verdicts/testing/styled.ts";
import { copiedProject } from "../shared/copied-project.ts";

const INPUTS: { readonly [store: string]: readonly PlanInput[] } = {
  styled: STYLES.map(({ system: layout, ...options }) => {
    const system = layout === "programs" ? "operated-raft" : "operated";
    return { system, [system]: options };
  }),
  raftkv: [{ system: "raftkv" }],
  etcd: [{ system: "etcd", etcd: { binary: process.env.ETCD_NEW ?? "etcd" } }],
};

const [store = "", scripts = "1000", seed = "1"] = process.argv.slice(2);
const inputs = INPUTS[store];
if (inputs === undefined) throw new Error(`name one of ${Object.keys(INPUTS).join(", ")}`);
const project = await copiedProject("styled");
const counts = { scripts: 0, withChangeOfMembers: 0, valid: 0, unknown: 0, invalid: 0, broken: 0 };

for (const [i, input] of inputs.entries()) {
  const space = spaceOf({ ...input, place: "simulated", workload: "register" }, project);
  const explorer = new ScriptExplorer(space, Number(seed) + i, true);
  const keep = async (_: PlanInput, result: unknown): Promise<object> => ({ result, directory: {} });
  const engine = {
    executor: { run: (kind: TrialKind, task: unknown) => kind.run(task, { project, keep } as never) },
    spent: () => ({ seconds: 0, cpuSeconds: 0 }),
    record(entry) {
      const finished = explorer.absorb(entry);
      if (finished?.job.rank !== RANKS.drawn) return;
      const { plan, result } = finished;
      const faults = "faults" in result ? result.faults : [];
      counts.scripts++;
      counts[result.validity]++;
      if (faults.some((each) => each.fault === "membership" && each.hits > 0)) counts.withChangeOfMembers++;
      if (result.validity !== "valid")
        console.log(`${result.validity}: ${result.summary}\n${JSON.stringify(plan)}`);
      if (counts.scripts % 50 === 0) console.log(JSON.stringify(counts));
    },
  } as Engine<CaseEntry>;
  while (counts.scripts < (Number(scripts) * (i + 1)) / inputs.length) {
    // Only the first listed scripts run, since they show the store's style.
    for (const [number, { rank }] of explorer.open)
      if (rank !== RANKS.first && rank !== RANKS.drawn) explorer.open.delete(number);
    await (explorer.next(engine, []) ?? Promise.reject(new Error("no script can be drawn for this store")));
  }
}
console.log(JSON.stringify(counts));
