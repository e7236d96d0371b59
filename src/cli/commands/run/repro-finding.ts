/** `faultline repro F-3fa9c1`: whether a finding is there in the working tree, or gone. */
import type { Command } from "commander";
import type { PlanInput } from "../../../../core/plan.ts";
import type { Run } from "../../../../core/runner/run.ts";
import { counted } from "../../../../reports/html/format.ts";
import { span, type Text } from "../../../campaign/output/summary.ts";
import { type Located, locate } from "../../../findings/located.ts";
import { evidenceOf } from "../../../findings/presence.ts";
import { type Rechecked, readPlan, recheck, reproducersIn } from "../../../findings/recheck.ts";
import type { Reproducer } from "../../../findings/reproducer.ts";
import { evidenceInWords, passesInWords, rateInWords } from "../../../findings/words.ts";
import { isDeterministic } from "../../../registry.ts";
import { projectFlags, quote } from "../../../run/repeat-line.ts";
import { runAndStore, runAndStoreIf, type StoredRun } from "../../../run/stored-run.ts";
import type { FindingRecord } from "../../../store/finding-records.ts";
import { warnIfGiven } from "../../options/options.ts";
import { rangeOf, type TrialFlags } from "../../options/trial-flags.ts";
import { printJson } from "../../output/output.ts";
import { printReport } from "../../output/page.ts";
import { Status } from "../../output/status.ts";
import { printLines } from "../../output/summary.ts";
import { context, gate, openProject, project } from "../../project.ts";
import { confirmFaults } from "./attach.ts";

type Flags = TrialFlags & { readonly store: string; readonly only?: string };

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

/** Its reproducers have passed the gate, and have the working tree's settings. Throws UsageError. */
export async function findingToSave(
  id: string,
  command: Command,
): Promise<
  Pick<FindingRecord, "id" | "headline" | "patterns"> & { readonly reproducers: readonly Reproducer[] }
> {
  const located = await locatedBy(id, command);
  const reproducers = reproducersIn(located.record).map(({ plan, failed, runs }) => ({
    plan: readPlan(plan, located, context()),
    failed,
    runs,
  }));
  return { ...located.record, reproducers };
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
  const session = { project: project(), gate: gate(), store, notify() {} };
  const found = await recheck({ ...record, reproducers: withoutPasses(record) }, terms, session);
  status.clear();
  const why = `passes on ${place} do not count, since it was found on ${record.backend}`;
  const presence: Rechecked = isElsewhere && !found.failing ? { ...found, state: "unknown", why } : found;
  const shown = presence.failing && (stored ?? (await runAndStore(presence.failing, project(), store)));
  printLines(linesOf(located, presence, shown, store));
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

async function locatedBy(name: string, command: Command): Promise<Located> {
  await openProject(command);
  const { store, set = [], place } = command.opts<Flags>();
  const located = locate(name, store, set, context());
  return place === undefined ? located : { ...located, given: { ...located.given, place } };
}

/** The passes that nights have counted were those of other code. */
function withoutPasses({ reproducers }: FindingRecord): FindingRecord["reproducers"] {
  return reproducers?.map(({ passes: _, ...each }) => each);
}

function linesOf(
  { record, suite }: Located,
  presence: Rechecked,
  shown: StoredRun | undefined,
  store: string,
): Text[] {
  const { id, headline, patterns } = record;
  const flags = [...(store === "store" ? [] : [`--store ${quote(store)}`]), ...projectFlags(project())];
  const line = (words: string): string => ["npx faultline", words, ...flags].join(" ");
  const settings = patterns[0]?.settings ?? [];
  const details = {
    there: [
      `run ${presence.runs} fails; ${rateInWords(presence.rate)}`,
      `report: ${shown?.report}`,
      `repeat: ${shown?.repeat}`,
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
  return [
    [LABELS[presence.state], `  ${id} ${headline}`],
    ...[...details[presence.state].slice(0, 1), ...origin, ...details[presence.state].slice(1)].map(
      (text) => `  ${text}`,
    ),
  ];
}
