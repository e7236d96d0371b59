/** `faultline repro F-3fa9c1`: whether a finding is there in the working tree, or gone. */

import type { Command } from "commander";
import type { PlanInput } from "../../../../core/plan.ts";
import type { Run } from "../../../../core/runner/run.ts";
import { counted } from "../../../../reports/html/format.ts";
import { type Block, scriptBlocks } from "../../../campaign/output/half-screen.ts";
import { span } from "../../../campaign/output/summary.ts";
import { rechecking } from "../../../campaign/recheck/rechecking.ts";
import { evidenceOf } from "../../../findings/presence.ts";
import { type Rechecked, readPlan, recheck, reproducersIn } from "../../../findings/recheck.ts";
import type { FindingRecord } from "../../../findings/records.ts";
import { evidenceInWords, passesInWords, rateInWords } from "../../../findings/words.ts";
import { jobsOf } from "../../../flags/limits.ts";
import { type Located, locate } from "../../../flags/located.ts";
import { overridesOf } from "../../../flags/overrides.ts";
import { isDeterministic } from "../../../registry.ts";
import { parseAllowance } from "../../../run/gate/allowance.ts";
import { allowFlags, projectFlags, quote, setFlags } from "../../../run/repeat-line.ts";
import type { Session } from "../../../run/session.ts";
import { runAndStore, runAndStoreIf, type StoredRun } from "../../../run/stored-run.ts";
import { withOverrides } from "../../../settings/spellings.ts";
import { warnIfGiven } from "../../options/options.ts";
import { rangeOf, type TrialFlags } from "../../options/trial-flags.ts";
import { printJson } from "../../output/output.ts";
import { printReport } from "../../output/page.ts";
import { headlineOf, scriptOf } from "../../output/print.ts";
import { Status } from "../../output/status.ts";
import { painted } from "../../output/terminal.ts";
import { printFitted } from "../../output/verdict.ts";
import { context, gate, openProject, project, sources } from "../../project.ts";
import { confirmFaults } from "./attach.ts";

type Flags = TrialFlags & {
  readonly store: string;
  readonly only?: string;
  readonly jobs?: string;
  readonly allow?: readonly string[];
};

const LABELS = {
  there: span("invalid", "THERE"),
  gone: span("valid", "GONE"),
  unknown: span("unknown", "CANNOT TELL"),
};
const EXIT_CODES = { gone: 0, there: 1, unknown: 2 };
/** CPU-seconds for all simulated runs, unless `--trials` limits them. */
const MOST_CPU_SECONDS = 600;
/** How many runs are made on another backend than the finding's, where passes decide nothing. */
const ELSEWHERE_TRIALS = 3;

/** Also one that is cut short, so that its error names the store's findings. */
export function isFindingId(text: string): boolean {
  return /^f-[0-9a-f]+$/i.test(text);
}

/** What the runs of `repro` need to use all cores. Throws UsageError. */
export function reproSession(command: Command): Session {
  const flags = command.opts<Flags>();
  return {
    project: project(),
    sources: sources(),
    gate: gate(),
    store: flags.store,
    jobs: jobsOf(flags),
    rechecking,
    notify() {},
  };
}

/** Resolves to the exit code. It changes no record, so that it can run on any commit. */
export async function reproduceFinding(name: string, command: Command): Promise<number> {
  const { store, only } = command.opts<Flags>();
  warnIfGiven({ "--only": only }, "a finding has its own plans");
  const located = await locatedBy(name, command);
  const { record, given } = located;
  const place = given.place ?? record.backend;
  const isElsewhere = place !== record.backend;
  const { first: seed = 0, seeds } = rangeOf(command);
  const trials = seeds ?? (isElsewhere ? ELSEWHERE_TRIALS : undefined);
  const plans = reproducersIn(record).map(({ plan }) => readPlan(plan, located, context()));
  await confirmFaults(plans, project());
  let stored: StoredRun | undefined;
  // A real run cannot be made again, so it is stored at once.
  const keep = async (plan: PlanInput): Promise<Run> => {
    let finished: Run | undefined;
    stored = await runAndStoreIf(plan, project(), store, (run) => {
      finished = run;
      return run.result.validity === "invalid";
    });
    return finished as Run;
  };
  const status = new Status();
  const terms = {
    ...located,
    trials,
    seed,
    onRun: (runs: number) => status.update(() => `${record.id}  ${counted(runs, "run")}`),
    ...(isDeterministic({ place }) ? !trials && { cpuSeconds: MOST_CPU_SECONDS } : { run: keep }),
  };
  const found = await recheck(
    { ...record, reproducers: withoutPasses(record) },
    terms,
    reproSession(command),
  );
  status.clear();
  const why = `passes on ${place} do not count, since it was found on ${record.backend}`;
  const presence: Rechecked = isElsewhere && !found.failing ? { ...found, state: "unknown", why } : found;
  const shown = presence.failing && (stored ?? (await runAndStore(presence.failing, project(), store)));
  printFitted(blocksOf(located, presence, shown, command));
  if (shown) await printReport(shown);
  const { id, headline } = record;
  printJson({
    id,
    headline,
    presence: presence.state,
    ...evidenceOf(presence),
    why: presence.why,
    suite: located.suite,
    report: shown?.report,
  });
  return EXIT_CODES[presence.state];
}

/** Throws UsageError. */
export async function locatedBy(name: string, command: Command): Promise<Located> {
  await openProject(command);
  const { store, set = [], place } = command.opts<Flags>();
  const located = locate(name, store, set, context());
  return place === undefined ? located : { ...located, given: { ...located.given, place } };
}

/** The passes that nights have counted were those of other code. */
function withoutPasses({ reproducers }: FindingRecord): FindingRecord["reproducers"] {
  return reproducers?.map(({ passes: _, ...each }) => each);
}

function blocksOf(
  { record, suite }: Located,
  presence: Rechecked,
  shown: StoredRun | undefined,
  command: Command,
): Block<string>[] {
  const { store, set = [], allow = [] } = command.opts<Flags>();
  const allowed = allow.map((text) => parseAllowance(text, project()));
  const { id, headline, patterns } = record;
  const flags = [
    ...(store === "store" ? [] : [`--store ${quote(store)}`]),
    ...projectFlags(project()),
    ...setFlags(overridesOf({ set }, record.system, context())),
    ...allowFlags([withOverrides({ system: record.system }, Object.fromEntries(allowed))], project()),
  ];
  const line = (words: string): string => ["npx faultline", words, ...flags].join(" ");
  const settings = patterns[0]?.settings ?? [];
  const details = {
    there: [
      presence.neighbours
        ? `its script passed ${counted(presence.counted, "run")}, but a similar one fails`
        : `run ${presence.runs} fails; ${rateInWords(presence.rate)}`,
      `report: ${shown?.report}`,
      presence.rate.commit && !record.bisection && !presence.neighbours
        ? `which commit: ${line(`bisect ${id}`)}`
        : `repeat: ${shown?.repeat}`,
    ],
    gone: [
      evidenceInWords(presence),
      `keep it as a test: ${line(`repro ${id} --save scenarios/${id}.yaml`)}`,
    ],
    unknown: [presence.why ?? "", ...(presence.needed > 0 ? [passesInWords(presence)] : [])],
  };
  const origin =
    suite !== undefined
      ? [`with the settings of ${suite}`]
      : settings.length > 0
        ? [`it was seen with ${settings.join(", ")}; --set changes that`]
        : [];
  const [evidence, ...next] = details[presence.state];
  const title = [LABELS[presence.state], `  ${id} ${shown?.plan.scriptSteps ? headlineOf(shown) : headline}`];
  return [
    { lines: [title, ["  ", evidence]].map(painted) },
    { lines: origin.map((text) => painted(["  ", text])), rank: 1 },
    ...scriptBlocks(shown?.plan.scriptSteps ? scriptOf(shown) : [], "  "),
    { lines: next.map((text) => painted(["  ", text])) },
  ];
}
