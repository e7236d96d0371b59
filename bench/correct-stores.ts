/**
 * The verdicts of a whole hunt, with its scripts and its random trials, on the correct stores that are not Raft:
 *
 *   npm run bench -- correct-stores leaderless|sharded|controlled [RUNS] [SEED]
 *
 * It prints the plan of each run that is not valid. Runs that only find out whether the store has a leader do not count.
 */
import { cpuClock } from "../cluster/cpu-time.ts";
import type { PlanInput } from "../core/plan.ts";
import { NO_LEADER } from "../core/script/cast.ts";
import type { Engine } from "../src/campaign/engine.ts";
import type { TrialKind } from "../src/campaign/executor/executor.ts";
import type { ScriptResult } from "../src/campaign/explore/scripts/trial.ts";
import { Hunt } from "../src/campaign/hunt/campaign.ts";
import { spaceOf } from "../src/campaign/hunt/space.ts";
import { Gate } from "../src/run/gate/gate.ts";
import { WHOLE } from "../src/settings/shard.ts";
import { copiedProject, scratchFolder } from "./copied-project.ts";

type Entry = Parameters<Hunt["absorb"]>[0];

const [system = "", runs = "500", seed = "1"] = process.argv.slice(2);
const project = await copiedProject("beyond-raft");
const session = { project, gate: new Gate(project), store: scratchFolder(), notify() {} };
const settings = {
  input: { system },
  seed: Number(seed),
  trials: Number(runs),
  keepGoing: true,
  corpus: false,
};
const hunt = new Hunt(settings, session as never, spaceOf({ system }, project), {
  started: "",
  shard: WHOLE,
});
const counts = { scripts: 0, trials: 0, valid: 0, unknown: 0, invalid: 0, broken: 0 };
const spent = cpuClock();

async function run(kind: TrialKind, task: { readonly plan: PlanInput }): Promise<ScriptResult> {
  const keep = async (plan: PlanInput, result: unknown): Promise<never> => {
    throw new Error(`false alarm: ${Object(result).summary}\n${JSON.stringify(plan)}`);
  };
  const result = (await kind.run(task, { project, keep } as never)) as ScriptResult;
  if ("lack" in result && result.lack === NO_LEADER && task.plan.faults?.length === 0) return result;
  counts[task.plan.script === undefined ? "trials" : "scripts"]++;
  counts[result.summary.includes("false alarm: ") ? "invalid" : result.validity]++;
  if (result.validity !== "valid")
    console.log(`${result.validity}: ${result.summary}\n${JSON.stringify(task.plan)}`);
  if ((counts.scripts + counts.trials) % 50 === 0)
    console.log(JSON.stringify(counts), `${spent().toFixed(0)} CPU-s`);
  return result;
}

const engine = {
  executor: { machines: 1, run },
  spent: () => ({ seconds: spent(), cpuSeconds: spent() }),
  remaining: () => Infinity,
  record: (entry: Entry) => hunt.absorb(entry),
} as Engine<Entry>;
hunt.start(engine);
while (counts.scripts + counts.trials < Number(runs))
  await (hunt.next(engine) ?? Promise.reject(new Error("the hunt has ended early")));
process.exitCode = Math.sign(counts.invalid);
