/**
 * What shrinking costs and leaves, for twenty planted bugs of the Raft KV, or for ten findings of dense runs:
 *
 *   npm run bench -- shrinking [PATTERN] [--against CHECKOUT]
 *   npm run bench -- shrinking [PATTERN] --dense
 *
 * PATTERN selects among the bugs, and CHECKOUT must be built. Each bug's run is a swarm plan of 20 seconds. The budget is
 * in simulated events, so the table is the same on every machine. The given run is not counted.
 *
 * With `--dense`, the bugs are planted in the test stores, and each finding is shrunk as in a hunt, for one CPU-minute.
 */
import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import type { Plan } from "../../core/plan.ts";
import type { Run } from "../../core/runner/run.ts";
import { resolveAll } from "../../src/run/resolve.ts";
import { scriptLines, shrinkAndStore } from "../../src/run/shrunk-run.ts";
import { runInMemory } from "../../src/run/stored-run.ts";
import { densePlan } from "../../src/search/dense/plan.ts";
import { plantedBugs } from "../../systems/raftkv/bugs/catalogue.ts";
import { withOwnRequests } from "../../systems/requests.ts";
import { MISTAKES } from "../../tests/verdicts/testing/styled.ts";
import { copiedProject, scratchFolder } from "../shared/copied-project.ts";
import { beyondRaft } from "../shared/store-mistakes/beyond-raft.ts";
import { beyondRaftHeldOut } from "../shared/store-mistakes/beyond-raft-held-out.ts";
import { heldOut } from "../shared/store-mistakes/held-out.ts";

/** Each bug with the first seed that shows it. */
const SEEDS: { readonly [bug: string]: number } = {
  "vote-twice": 2,
  "stale-log-vote": 1,
  "quorum-half": 1,
  "optimistic-match": 1,
  "vote-not-persisted": 4,
  "ack-before-fsync": 1,
  "read-without-quorum": 3,
  "follower-reads-locally": 2,
  "compare-before-log": 1,
  "timeout-is-fail": 4,
  "heartbeat-skipped": 1,
  "txn-sees-own-puts": 1,
  "recreate-keeps-version": 1,
  "watch-resume-replays": 9,
  "progress-ahead": 4,
  "compaction-drops-tombstone": 1,
  "keepalive-forgotten": 1,
  "lock-skips-queue": 2,
  "snapshot-omits-leases": 1,
  "any-right-suffices": 1,
};
/** Each mistake with the workload and the faults of its dense runs, and the first seed that is tried. */
const DENSE: readonly (readonly [mistake: string, workload: string, faults: string, seed: number])[] = [
  ["ids-stay-behind", "counter", "partition,kill,moveShard", 3],
  ["scan-skips-moving-shard", "set", "partition,pause,moveShard", 2],
  ["takes-shard-back", "register", "partition,pause,moveShard", 2],
  ["replay-undoes-cleanup", "set", "kill,partition,moveShard", 2],
  ["purges-without-a-replica", "set", "partition,kill,repair", 2],
  ["transfer-merges", "register", "kill,partition,pause", 8],
  ["promotes-stale-replica", "counter", "kill,partition,pause", 2],
  ["leader-reads", "register", "partition,pause,snapshot", 2],
  ["unsynced-snapshot", "register", "power,partition,snapshot", 2],
  ["crossed-replies", "register", "pause,partition,delay", 1],
];
const DENSE_SEEDS = 8;
const DELETES: { readonly [workload: string]: Plan["workloadOptions"] } = {
  register: { delete: 2 },
  set: { reads: 0.33, deletes: 0.33 },
};
/** About 40 CPU-seconds. */
const BUDGET_EVENTS = 2_000_000;
const COLUMNS = ["runs", "events", "nodes", "faults", "operations"] as const;
const SHRINK = "src/search/shrink/shrink";
const HINTS = "src/run/shrinking/hints";
const GUESSES = "src/campaign/explore/scripts/guesses";

type Row = { readonly [column in (typeof COLUMNS)[number]]: number };

async function shrunkBy(root: string, bug: string, seed: number): Promise<Row> {
  const fileOf = (module: string): string => join(root, "dist", `${module}.js`);
  const load = <Module>(module: string): Promise<Module> => import(pathToFileURL(fileOf(module)).href);
  const { run } = await load<typeof import("../../core/runner/run.ts")>("core/runner/run");
  const { shrink } = await load<typeof import("../../src/search/shrink/shrink.ts")>(
    existsSync(fileOf(SHRINK)) ? SHRINK : "core/shrink/shrink",
  );
  const { assemble } = await load<typeof import("../../src/run/assemble.ts")>("src/run/assemble");
  const { resolveAll } = await load<typeof import("../../src/run/resolve.ts")>("src/run/resolve");
  const hinting = existsSync(fileOf(HINTS))
    ? await load<typeof import("../../src/run/shrinking/hints.ts")>(HINTS)
    : undefined;
  // Release 0.5 has only guesses, and earlier ones have neither.
  const guessing =
    !hinting && existsSync(fileOf(GUESSES))
      ? await load<{ guessesFor(resolved: unknown): Plan[] }>(GUESSES)
      : undefined;
  const { workload, plan: aimed } = plantedBugs.find(({ name }) => name === bug) ?? {};
  const resolved = resolveAll({
    ...aimed,
    ...(workload && { workload }),
    bug,
    swarm: true,
    duration: 20,
    seed,
  });
  const costs: number[] = [];
  let spent = 0;
  const counted = async (plan: Plan): Promise<Run> => {
    const finished = await run(assemble(plan), { record() {}, messages: false });
    costs.push(finished.result.counts.events);
    spent += finished.result.counts.events;
    return finished;
  };
  const { plan, size } = await shrink(resolved.plan, {
    ...resolved,
    guesses: guessing?.guessesFor(resolved) ?? [],
    ...hinting?.shrinkHintsOf(resolved),
    run: counted,
    spent: () => spent / BUDGET_EVENTS,
  });
  return { runs: costs.length - 1, events: spent - (costs[0] ?? 0), nodes: plan.nodes, ...size };
}

async function shrunkDense([name, workload, kinds, first]: (typeof DENSE)[number]): Promise<string> {
  const beyond = [...beyondRaft, ...beyondRaftHeldOut].find((each) => each.name === name);
  const ofRaft = heldOut.find((each) => each.name === name);
  const {
    system = "operated",
    nodes,
    edits = MISTAKES[name as keyof typeof MISTAKES],
  } = beyond ?? ofRaft ?? {};
  const project = await copiedProject(beyond ? "beyond-raft" : "styled", edits);
  const settings = beyond
    ? { workloadOptions: DELETES[workload] ?? {} }
    : { [system]: ofRaft?.options ?? {} };
  const input = { system, workload, concurrency: 10, timeout: 1, ...(nodes && { nodes }), ...settings };
  const all = withOwnRequests(project.faults, resolveAll(input, project).system);
  const faults = all.filter((fault) => kinds.split(",").includes(fault.name));
  for (let seed = first; seed < first + DENSE_SEEDS; seed++) {
    const { plan } = resolveAll(densePlan({ ...input, seed }, { faults }), project);
    const failed = await runInMemory(plan, project);
    if (failed.result.validity !== "invalid") continue;
    const shrunk = await shrinkAndStore(plan, project, { store: scratchFolder(), budget: 60, failed });
    const steps = shrunk.plan.scriptSteps ?? shrunk.plan.script;
    const left = steps ? `${steps.length} steps` : "A RANDOM PLAN";
    const cost = `${shrunk.runs} runs and ${shrunk.cpuSeconds.toFixed()} CPU-s`;
    return [`${name}, seed ${seed}: ${left} after ${cost}`, ...scriptLines(shrunk)].join("\n  ");
  }
  return `${name}: not found`;
}

function print(name: string, cell: (column: (typeof COLUMNS)[number]) => string): void {
  console.log(`| ${name} | ${COLUMNS.map(cell).join(" | ")} |`);
}

const { values, positionals } = parseArgs({
  options: { against: { type: "string" }, dense: { type: "boolean" } },
  allowPositionals: true,
});
const roots = [values.against ?? [], "."].flat().map((root) => resolve(root));
const pattern = new RegExp(positionals[0] ?? "");
if (values.dense) {
  for (const each of DENSE) if (pattern.test(each[0])) console.log(await shrunkDense(each));
} else {
  const tables = roots.map((): Row[] => []);
  print("bug", (column) => column);
  print("---", () => "---");
  for (const [bug, seed] of Object.entries(SEEDS).filter(([name]) => pattern.test(name))) {
    for (const [i, root] of roots.entries()) tables[i]?.push(await shrunkBy(root, bug, seed));
    print(bug, (column) => tables.map((rows) => rows.at(-1)?.[column]).join(" → "));
  }
  print("all", (column) => tables.map((rows) => rows.reduce((sum, row) => sum + row[column], 0)).join(" → "));
}
