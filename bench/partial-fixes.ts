/**
 * Whether a partial fix is told from a full one:
 *
 *   npm run bench -- partial-fixes [PATTERN]
 *
 * It finds four mistakes of the test store. Ten partial fixes must not make their findings gone, and the full fixes must.
 */
import { hunt } from "../src/campaign/from-code.ts";
import { rechecking } from "../src/campaign/recheck/rechecking.ts";
import { recheck } from "../src/findings/recheck.ts";
import { FindingRecords } from "../src/findings/records.ts";
import { systemOf } from "../src/registry.ts";
import { Gate } from "../src/run/gate/gate.ts";
import { PARTIAL_FIXES } from "../src/verdicts/testing/partial-fixes.ts";
import { MISTAKES } from "../src/verdicts/testing/styled.ts";
import { copiedProject, scratchFolder } from "./copied-project.ts";

const FULL = "the full fix";
const given = { system: "programs" };
let wrong = 0;
for (const [mistake, fixes] of Object.entries(PARTIAL_FIXES)) {
  if (!new RegExp(process.argv[2] ?? "").test(mistake)) continue;
  const store = scratchFolder();
  const system = systemOf(given, await copiedProject("styled", MISTAKES[mistake as keyof typeof MISTAKES]));
  const [finding] = (await hunt({ system, seed: 1 }, { store, trials: 100, shrinkBudget: 60 })).findings;
  if (finding === undefined) throw new Error(`${mistake} was not found`);
  console.log([`${mistake}: ${finding.headline}`, ...(finding.script ?? [])].join("\n    "));
  const record = new FindingRecords(store).read(finding.id);
  for (const [fix, edits] of Object.entries({ ...fixes, [FULL]: [] })) {
    const project = await copiedProject("styled", edits);
    const session = { project, gate: new Gate(project), store, rechecking, notify() {} };
    const { state, runs, neighbours } = await recheck(record, { given, source: record.id }, session);
    const isRight = (state === "gone") === (fix === FULL);
    wrong += Number(!isRight);
    console.log(
      `  ${isRight ? "" : "WRONG: "}${fix}: ${state} after ${runs} runs${neighbours ? ", with neighbours" : ""}`,
    );
  }
}
console.log(`${wrong} wrong`);
process.exitCode = Math.sign(wrong);
