/**
 * The verdicts of a hunt's random runs on correct stores, of which none may be invalid:
 *
 *   npm run bench -- correct-stores [PATTERN] [RUNS] [SEED]
 *
 * PATTERN selects among `STORES`, and each store gets RUNS dense runs. The four variants of the Raft store share theirs.
 * In its place, `raftkv`, `etcd` or `styles` gives RUNS runs of any density to that store, or to each style of the test store.
 * It prints the plan of each run that is not valid. A run is vacuous here if none of its faults took effect.
 */
import { cpuClock } from "../../cluster/cpu-time.ts";
import { hashLabel } from "../../core/runtime/random.ts";
import { Hunter } from "../../src/campaign/hunt/hunter.ts";
import { failoversIn, observe } from "../../src/campaign/observation/observation.ts";
import { spaceOf } from "../../src/campaign/space/space.ts";
import { builtins } from "../../src/registry.ts";
import { runInMemory } from "../../src/run/stored-run.ts";
import { STYLES } from "../../tests/verdicts/testing/styled.ts";
import { copiedProject } from "../shared/copied-project.ts";

/** A built-in system has no folder. */
type Store = readonly [folder: string | undefined, system: string, style?: object];

const STORES: readonly Store[] = [
  ["beyond-raft", "leaderless"],
  ["beyond-raft", "sharded"],
  ["beyond-raft", "controlled"],
  ["styled", "bare"],
  ["styled", "fetching", { followers: "redirect", electionMs: 4_000 }],
  ["styled", "operated", { followers: "forward" }],
  ["styled", "operated-raft", { messages: "one-way", snapshotEvery: 20 }],
];

const NAMED: { readonly [name: string]: readonly Store[] } = {
  raftkv: [[undefined, "raftkv"]],
  etcd: [[undefined, "etcd", { binary: process.env.ETCD_NEW ?? "etcd" }]],
  styles: STYLES.map(({ system, ...style }) => [
    "styled",
    system === "programs" ? "operated-raft" : "operated",
    style,
  ]),
};

const [pattern = "", runs = "200", seed = "1"] = process.argv.slice(2);
const named = NAMED[pattern];
const stores = named ?? STORES.filter(([, system]) => new RegExp(pattern).test(system));
for (const [folder, system, style = {}] of stores) {
  const project = folder === undefined ? builtins : await copiedProject(folder);
  const space = spaceOf({ system, [system]: style, place: "simulated" }, project);
  const hunter = new Hunter(space, hashLabel(Number(seed), system));
  const counts = { runs: 0, dense: 0, valid: 0, vacuous: 0, unknown: 0, invalid: 0 };
  const spent = cpuClock();
  const variants = folder === "styled" ? STORES.filter(([each]) => each === folder).length : 1;
  while (named ? counts.runs < Number(runs) : counts.dense < Number(runs) / variants) {
    const task = hunter.next();
    const run = await runInMemory(task.plan, project);
    hunter.absorb(task, { ...observe(task.draft.workload, run), ...failoversIn(run) });
    const { validity, faults, summary } = run.result;
    const isVacuous = validity === "valid" && faults.length > 0 && faults.every((each) => each.hits === 0);
    const verdict = isVacuous ? "vacuous" : validity;
    counts.runs++;
    counts[verdict]++;
    if (task.draft.failoverRatio !== undefined) counts.dense++;
    if (verdict !== "valid") console.log(`${verdict}: ${summary}\n${JSON.stringify(task.plan)}`);
  }
  console.log(system, JSON.stringify(counts), `${spent().toFixed(0)} CPU-s`);
  if (counts.invalid > 0) process.exitCode = 1;
}
