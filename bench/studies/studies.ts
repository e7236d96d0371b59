/**
 * Whether studies give the right answers:
 *
 *   npm run bench -- studies [PATTERN] [--sets 3]
 *   npm run bench -- studies [PATTERN] --beside docker
 *
 * The first form runs twelve studies whose answers are known, with several sets of seeds. It needs etcd on the PATH. The
 * second form runs six studies both in the simulator and on a real backend, and compares their rankings. With
 * seven seeds on two busy cores, the simulator and Docker chose the same winner in the two studies for which the
 * simulator gave no warning, and in only one of the four studies for which it warned that it cannot answer.
 */
import { parseArgs } from "node:util";
import { cpuClock } from "../../cluster/cpu-time.ts";
import type { Conclusion } from "../../src/campaign/tune/conclusion.ts";
import type { StudyInput } from "../../src/campaign/tune/study.ts";
import { tune } from "../../src/campaigns.ts";
import { scratchFolder } from "../shared/copied-project.ts";
import { KILLED_LEADER, KNOWN_STUDIES, type KnownStudy, studyOf } from "../shared/known-studies.ts";
import { tutorialStore } from "../shared/tutorial-store.ts";

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { sets: { type: "string", default: "3" }, beside: { type: "string" } },
});
const isChosen = ({ name }: StudyInput): boolean => new RegExp(positionals[0] ?? "").test(name);

/** On both backends, a study gets so many seeds. A study with a known answer chooses its own. */
const SEEDS = 7;

const CONSTANTS = { HEARTBEAT_MS: 200, ELECTION_MS: 1_000, MOST_ENTRIES: 500 };
const kv = tutorialStore(
  scratchFolder(),
  Object.entries(CONSTANTS).map(([name, value]) => [
    "src/raft.ts",
    `const ${name} = ${value};`,
    `const ${name} = Number(process.env.${name} ?? ${value});`,
  ]),
);

const LOADED = { workload: "set", "workloadOptions.reads": 0, duration: 2 };
const CALM = { rate: 50, duration: 2, "workloadOptions.staleRead": 0 };
const ON_BOTH_BACKENDS: readonly StudyInput[] = [
  studyOf(
    "elections",
    "lan",
    { ...KILLED_LEADER, workload: "set" },
    ["raftkv.electionTicks", [5, 20]],
    "outage",
  ),
  studyOf("distant-reads", "100ms", CALM, ["raftkv.readMode", ["safe", "lease"]], "latency.read"),
  studyOf("local-reads", "lan", CALM, ["raftkv.readMode", ["safe", "lease"]], "latency.read"),
  studyOf("snapshots", "lan", { ...LOADED, rate: 400 }, ["raftkv.snapshotEvery", [5, 500]], "latency"),
  studyOf(
    "batches",
    "lan",
    { ...LOADED, rate: 0, concurrency: 50, duration: 1, "raftkv.maxInflightMessages": 1 },
    ["raftkv.maxEntriesPerMessage", [1, 64]],
    "throughput",
  ),
  studyOf(
    "sizes",
    "lan",
    { ...LOADED, rate: 0, concurrency: 50, duration: 1 },
    ["nodes", [3, 7]],
    "throughput",
  ),
];

type Answer = KnownStudy["answer"] | "undecided";

function answerOf({ rated: [first, second], vacuous }: Conclusion): Answer {
  if (vacuous !== undefined) return "never exercised";
  const standings = [first?.standing, second?.standing];
  if (standings.includes("as good")) return "no difference";
  if (!standings.includes("worse")) return "undecided";
  return first?.standing === "best" ? "first" : "second";
}

function figuresOf({ study: { goal = "" }, rated }: Conclusion): string {
  return rated.map(({ figures }) => figures[goal]?.value.toPrecision(3)).join(" against ");
}

function conduct(study: StudyInput, first = 0): Promise<Conclusion> {
  const options = { store: scratchFolder(), config: { systems: [kv] }, budget: 3_600, onEvent(): void {} };
  return tune({ ...study, base: { system: "raftkv", ...study.base }, first }, options);
}

/** An undecided study has not given a wrong answer, and is counted apart. */
async function checkKnownAnswers(): Promise<number> {
  const tally = { right: 0, undecided: 0, WRONG: 0 };
  for (const { study, answer } of KNOWN_STUDIES.filter((each) => isChosen(each.study)))
    for (let set = 0; set < Number(values.sets); set++) {
      const cpuSeconds = cpuClock();
      const conclusion = await conduct(study, 1_000 * set);
      const given = answerOf(conclusion);
      const result = given === answer ? "right" : given === "undecided" ? given : "WRONG";
      tally[result]++;
      const cost = `${cpuSeconds().toFixed(0)} CPU-s`;
      console.log(`${result}: ${study.name}, set ${set}: ${given}, ${figuresOf(conclusion)}, ${cost}`);
    }
  console.log(`${tally.right} right, ${tally.undecided} undecided, ${tally.WRONG} wrong`);
  return tally.WRONG;
}

/** The simulator has misled if the backends differ, and its result did not warn of that. */
async function compareBackends(place: string): Promise<number> {
  let misled = 0;
  for (const study of ON_BOTH_BACKENDS.filter(isChosen)) {
    const simulated = await conduct({ ...study, seeds: SEEDS });
    const real = await conduct({ ...study, seeds: SEEDS, base: { ...study.base, place } });
    const hasWarned = simulated.beyondSimulator !== undefined;
    misled += Number(!hasWarned && answerOf(simulated) !== answerOf(real));
    console.log(
      `${study.name}: simulated ${answerOf(simulated)} (${figuresOf(simulated)})${hasWarned ? ", with a warning" : ""}; ${place} ${answerOf(real)} (${figuresOf(real)})`,
    );
  }
  console.log(`${misled} misled`);
  return misled;
}

process.exitCode = Math.sign(await (values.beside ? compareBackends(values.beside) : checkKnownAnswers()));
