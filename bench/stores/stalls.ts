/**
 * The verdicts of the search's scripts with stalls on a store without a mistake. It prints the plan of each that is not
 * valid. A second process then repeats twenty of the scripts, whose traces must be the same.
 *
 *   npm run bench -- stalls styled|etcd [SCRIPTS] [SEED]
 *
 * The test store runs as Node guests, in its six styles. etcd is the one at ETCD_NEW or on the PATH, in the simulator.
 * REPEATED sets another number than twenty.
 */
import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { PlanInput } from "../../core/plan.ts";
import type { Engine } from "../../src/campaign/engine.ts";
import type { TrialKind } from "../../src/campaign/executor/executor.ts";
import type { CaseEntry } from "../../src/campaign/explore/explorer.ts";
import { RANKS } from "../../src/campaign/explore/scripts/cases.ts";
import { ScriptExplorer } from "../../src/campaign/explore/scripts/explorer.ts";
import { spaceOf } from "../../src/campaign/space/space.ts";
import { runInMemory } from "../../src/run/stored-run.ts";
import { STYLES } from "../../tests/verdicts/testing/styled.ts";
import { copiedProject, scratchFolder } from "../shared/copied-project.ts";

const REPEATED = 20;
const INPUTS: { readonly [store: string]: readonly PlanInput[] } = {
  styled: STYLES.map(({ system: layout, ...options }) => {
    const system = layout === "programs" ? "operated-raft" : "operated";
    return { system, [system]: options };
  }),
  etcd: [{ system: "etcd", etcd: { binary: process.env.ETCD_NEW ?? "etcd" } }],
};

interface Played {
  readonly plan: PlanInput;
  readonly traceHash: string;
}

const [store = "", scripts = "300", seed = "1"] = process.argv.slice(2);
const project = await copiedProject("styled");
const counts = { scripts: 0, held: 0, valid: 0, unknown: 0, invalid: 0, broken: 0 };

const hashOf = async (plan: PlanInput): Promise<string> =>
  (await runInMemory(plan, project)).result.traceHash;

/** Runs scripts with stalls until there have been so many in all, and returns their plans. */
async function search(input: PlanInput, ownSeed: number, total: number): Promise<PlanInput[]> {
  const space = spaceOf({ ...input, place: "simulated", workload: "register" }, project);
  const explorer = new ScriptExplorer(space, ownSeed, true);
  const keep = async (_: PlanInput, result: unknown): Promise<object> => ({ result, directory: {} });
  const plans: PlanInput[] = [];
  const engine = {
    executor: { run: (kind: TrialKind, task: unknown) => kind.run(task, { project, keep } as never) },
    spent: () => ({ seconds: 0, cpuSeconds: 0 }),
    record(entry) {
      const finished = explorer.absorb(entry);
      if (finished?.job.rank !== RANKS.stall) return;
      const { job, plan, result } = finished;
      if (result.validity !== "valid")
        console.log(`${result.validity}: ${result.summary}\n${JSON.stringify(plan)}`);
      // A script that only lists points counts if it has not passed.
      if (job.event === undefined && result.validity === "valid") return;
      counts.scripts++;
      counts[result.validity]++;
      if (result.validity === "broken") return;
      plans.push(plan);
      if (result.isHit) counts.held++;
      else if (job.event !== undefined) console.log(`vacuous: ${result.summary}\n${JSON.stringify(plan)}`);
      if (counts.scripts % 50 === 0) console.log(JSON.stringify(counts));
    },
  } as Engine<CaseEntry>;
  while (counts.scripts < total) {
    // Only the first listed scripts run, since they show the store's style.
    for (const [number, { rank }] of explorer.open)
      if (rank !== RANKS.first && rank !== RANKS.stall) explorer.open.delete(number);
    const running = explorer.next(engine, []);
    if (running === undefined) break;
    await running;
  }
  return plans;
}

if (store === "repeat") {
  const played: Played[] = JSON.parse(readFileSync(scripts, "utf8"));
  let same = 0;
  for (const { plan, traceHash } of played)
    if ((await hashOf(plan)) === traceHash) same++;
    else console.log(`another trace: ${JSON.stringify(plan)}`);
  console.log(`${same} of ${played.length} scripts had the same trace in a second process`);
  process.exitCode = Number(same < played.length);
} else {
  const inputs = INPUTS[store];
  if (inputs === undefined) throw new Error(`name one of ${Object.keys(INPUTS).join(", ")}`);
  const plans: PlanInput[] = [];
  for (const [i, input] of inputs.entries())
    plans.push(...(await search(input, Number(seed) + i, (Number(scripts) * (i + 1)) / inputs.length)));
  console.log(JSON.stringify(counts));
  const most = Math.min(plans.length, Number(process.env.REPEATED ?? REPEATED));
  const played: Played[] = [];
  for (let i = 0; i < most; i++) {
    const plan = plans[Math.floor((i * plans.length) / most)] as PlanInput;
    played.push({ plan, traceHash: await hashOf(plan) });
  }
  const file = join(scratchFolder(), "played.json");
  writeFileSync(file, JSON.stringify(played));
  const args = [...process.execArgv, process.argv[1] as string, "repeat", file];
  const { status } = spawnSync(process.execPath, args, { stdio: "inherit" });
  process.exitCode = Number(status !== 0 || counts.valid < Number(scripts));
}
