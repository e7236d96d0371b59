/**
 * Whether `repro` tells a partial fix from a full one:
 *
 *   npm run bench -- partial-fixes [PATTERN]
 *
 * It finds each mistake, and asks `repro` about each of its fixes. No partial fix may be gone, and every full
 * fix must be. PATTERN chooses among the names "MISTAKE: FIX". The names that begin with "blind/" belong to
 * fixes whose author did not know the rule.
 */
import { cpuClock } from "../cluster/cpu-time.ts";
import { median } from "../core/statistics.ts";
import { hunt } from "../src/campaign/from-code.ts";
import { rechecking } from "../src/campaign/recheck/rechecking.ts";
import { isGone } from "../src/findings/gone.ts";
import { huntSentences } from "../src/findings/gone-words.ts";
import { questionOf } from "../src/findings/question.ts";
import { recheck } from "../src/findings/recheck.ts";
import { FindingRecords } from "../src/findings/records.ts";
import { systemOf } from "../src/registry.ts";
import { Gate } from "../src/run/gate/gate.ts";
import { SUBJECTS, type Subject } from "../tests/verdicts/testing/partial-fixes.ts";
import { copiedProject, scratchFolder } from "./copied-project.ts";
import { blindFixes, type FixedBug } from "./store-mistakes/blind-fixes.ts";

/** The most cases, and the most trials, of the hunt that has to find a mistake. */
const MOST_TRIALS = 1_000;

function subjectOf({ name, folder, system, workload, edits, fixes }: FixedBug): Subject {
  const editsOf = (isFull: boolean): Subject["partial"] =>
    Object.fromEntries(
      fixes.flatMap((fix) => (fix.isFull === isFull ? [[fix.name, [...edits, ...fix.edits]]] : [])),
    );
  return {
    name: `blind/${name}`,
    folder,
    plan: { system, workload },
    mistake: edits,
    partial: editsOf(false),
    full: editsOf(true),
  };
}

const subjects = [...SUBJECTS, ...blindFixes.map(subjectOf)];
const pattern = new RegExp(process.argv[2] ?? "");
const results: { readonly isFull: boolean; readonly state: string; readonly seconds: number }[] = [];

for (const { name, folder, plan, mistake, partial, full = { "the full fix": [] } } of subjects) {
  const fixes = Object.entries({ ...partial, ...full }).filter(([fix]) => pattern.test(`${name}: ${fix}`));
  if (fixes.length === 0) continue;
  const store = scratchFolder();
  const system = systemOf(plan, await copiedProject(folder, mistake));
  const options = { store, trials: MOST_TRIALS, shrinkBudget: 60 };
  const [finding] = (await hunt({ seed: 1, ...plan, system }, options)).findings;
  if (finding === undefined) throw new Error(`${name} was not found`);
  console.log([`${name}: ${finding.headline}`, ...(finding.script ?? [])].join("\n    "));
  const record = new FindingRecords(store).read(finding.id);
  for (const [fix, edits] of fixes) {
    const project = await copiedProject(folder, edits);
    // In a store of its own, no fix profits from the script that an earlier one has left.
    const session = { project, gate: new Gate(project), store: scratchFolder(), rechecking, notify() {} };
    const [terms, spent] = [{ given: plan, source: record.id, isHunted: true }, cpuClock()];
    const question = questionOf(record, terms, false, session);
    const answer = await isGone(question, () => recheck(record, terms, session), {}, session);
    const [{ state, runs, why }, seconds, isFull] = [answer, spent(), fix in full];
    results.push({ isFull, state, seconds });
    const mark = (state === "gone") === isFull ? "" : "WRONG: ";
    const details = [why ?? [], answer.hunt ? huntSentences(answer) : `Its script ran ${runs} times.`].flat();
    console.log(
      [`  ${mark}${fix}: ${state} after ${seconds.toFixed(0)} CPU-seconds`, ...details].join("\n      "),
    );
  }
}

for (const isFull of [false, true]) {
  const own = results.filter((each) => each.isFull === isFull);
  const gone = own.filter(({ state }) => state === "gone").length;
  console.log(`${isFull ? "full" : "partial"} fixes: ${gone} of ${own.length} are gone`);
}
console.log(`median: ${median(results.map(({ seconds }) => seconds)).toFixed(0)} CPU-seconds`);
process.exitCode = Number(results.some(({ isFull, state }) => (state === "gone") !== isFull));
