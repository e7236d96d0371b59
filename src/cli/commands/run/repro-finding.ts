/** `faultline repro F-3fa9c1`: whether a finding can be reproduced in the working tree. */
import { isDeepStrictEqual } from "node:util";
import type { Command } from "commander";
import { unlessThrown } from "../../../../core/attempt.ts";
import type { PlanInput } from "../../../../core/plan.ts";
import type { Run } from "../../../../core/runner/run.ts";
import { UsageError } from "../../../../core/usage-error.ts";
import { counted, listed } from "../../../../reports/html/format.ts";
import { ATTACHED } from "../../../attached/backend.ts";
import type { Field } from "../../../campaign/output/layout.ts";
import type { Session } from "../../../campaign/session.ts";
import { requireSameCluster } from "../../../findings/backends/clusters.ts";
import { changedOptionsOf, droppedSettingsOf, raisedLimitOf } from "../../../findings/changed-checks.ts";
import { storedHeadline } from "../../../findings/figure.ts";
import { type Allowance, type Answer, exitCodeOf, isGone } from "../../../findings/gone.ts";
import { huntJson } from "../../../findings/gone-words.ts";
import { LaterScripts } from "../../../findings/later-scripts.ts";
import { evidenceOf } from "../../../findings/presence.ts";
import { huntedPlanOf, type Question, questionOf } from "../../../findings/question.ts";
import { type Rechecked, readPlan, recheck, withConditions } from "../../../findings/recheck.ts";
import { reproducersIn } from "../../../findings/records.ts";
import type { StoredPlan } from "../../../findings/reproducer.ts";
import { commandFor, saveCommand } from "../../../findings/set/save.ts";
import { settingsOf } from "../../../findings/settings.ts";
import { Simulator } from "../../../findings/simulator.ts";
import { type Located, locate } from "../../../flags/located.ts";
import { overridesOf } from "../../../flags/overrides.ts";
import { isDeterministic } from "../../../registry.ts";
import { parseAllowance } from "../../../run/gate/allowance.ts";
import { allowFlags, projectFlags, setFlags } from "../../../run/repeat-line.ts";
import { resolve } from "../../../run/resolve.ts";
import { runAndStore, runAndStoreIf, type StoredRun } from "../../../run/stored-run.ts";
import { withOverrides } from "../../../settings/spellings.ts";
import { deferSignals } from "../../interrupt.ts";
import { warnIfGiven } from "../../options/options.ts";
import { isVerbose, printJson } from "../../output/output.ts";
import { printReport } from "../../output/page.ts";
import { headlineOf } from "../../output/print.ts";
import { Status } from "../../output/status.ts";
import { context, openProject, project } from "../../project.ts";
import { confirmFaults } from "./attach.ts";
import { keepAgain, keeperOf } from "./keep.ts";
import {
  allowanceOf,
  type GoneFlags,
  OWN_TIMINGS,
  printFixTest,
  reproSession,
  whyNoHunt,
} from "./repro-gone.ts";

type Flags = GoneFlags & { readonly only?: string; readonly allow?: readonly string[] };

/** CPU-seconds for the simulated runs of the finding's script, unless `--trials` limits them. */
const MOST_CPU_SECONDS = 600;
/** How many runs are made on another backend than the finding's, where passes decide nothing. */
const ELSEWHERE_TRIALS = 6;

/** Also one that is cut short, so that its error names the store's findings. */
export function isFindingId(text: string): boolean {
  return /^f-[0-9a-f]+$/i.test(text);
}

/** Resolves to the exit code. It changes no record, so that it can run on any commit. */
export async function reproduceFinding(name: string, command: Command): Promise<number> {
  const { store, only } = command.opts<Flags>();
  warnIfGiven({ "--only": only }, "it chooses between the two runs of a scenario, and this is a finding");
  const located = await locatedBy(name, command);
  const { record, given } = located;
  const place = given.place ?? record.backend;
  const keeper = keeperOf(command, { place });
  if (place === ATTACHED) requireSameCluster(record.system, store, project());
  const isElsewhere = place !== record.backend;
  const { trials = isElsewhere ? ELSEWHERE_TRIALS : undefined, ...rest } = allowanceOf(command);
  const allowance = { ...rest, trials };
  await confirmFaults(plansOf(located), project());
  const cutoff = deferSignals();
  let stored: StoredRun | undefined;
  // A real run cannot be made again, so it is stored at once.
  const keep = async (plan: PlanInput): Promise<Run> => {
    let finished: Run | undefined;
    const failed = await runAndStoreIf(
      plan,
      project(),
      store,
      (run) => {
        finished = run;
        return run.result.validity === "invalid";
      },
      { cutoff, keep: keeper },
    );
    stored = failed ?? stored;
    return finished as Run;
  };
  const runReal = async (plan: PlanInput): Promise<StoredRun> => {
    const run = await runAndStore(plan, project(), store, { cutoff, keep: keeper });
    if (run.result.validity === "invalid") stored = run;
    return run;
  };
  const status = new Status();
  const session = reproSession(command, status);
  const question = questionFor(located, command);
  const script = async (limits: Allowance): Promise<Rechecked> => {
    const terms = {
      ...located,
      trials: limits.trials,
      seed: allowance.seed ?? 0,
      secondsLeft: limits.secondsLeft,
      isHunted: typeof question !== "string",
      isCarriedOver:
        isDeterministic({ place: record.backend }) && !isDeterministic({ place }) && !isShared(place),
      onRun: (runs: number) => status.update(() => `${record.id}  ${counted(runs, "run")}`),
      ...(isDeterministic({ place }) ? !trials && { cpuSeconds: MOST_CPU_SECONDS } : { run: keep }),
    };
    const found = await recheck(record, terms, session);
    // A hunt begins with the further scripts. Without a hunt, they run as they do in a night.
    if (!terms.isHunted && !isElsewhere && !record.skipsHunt) {
      const simulator = new Simulator(session, 0);
      if (!isShared(place)) return simulator.withFurtherScripts(located, terms, found, runReal);
      return { ...(await simulator.withFurtherScripts(located, terms, found)), counted: found.counted };
    }
    const why = `the bug was found on the backend ${record.backend}, so passing runs on ${place} do not prove a fix; run it again without --place`;
    return isElsewhere && !found.failing && found.runs > 0 ? { ...found, state: "unknown", why } : found;
  };
  const answer = await isGone(question, script, allowance, session, record.id).finally(() => status.clear());
  const presence = { ...answer, ...keepFailure(answer, located, session) };
  const { failing, shrunk } = presence;
  const shown =
    failing &&
    (shrunk ??
      (isDeterministic(failing) ? undefined : stored) ??
      (await runAndStore(failing, project(), store)));
  const { id, headline } = record;
  const title = `${id} ${shown ? todaysHeadline(shown, record, presence) : headline}`;
  printFixTest(presence, title, shown, {
    changes: changesOf(located, presence),
    next: nextSteps(located, presence, shown, command),
  });
  if (shown) await printReport(shown);
  printJson({
    id,
    headline,
    presence: presence.state,
    ...evidenceOf(presence),
    ...huntJson(presence),
    why: presence.why,
    suite: located.suite,
    report: shown?.report,
  });
  if (failing) keepAgain(failing);
  return exitCodeOf(presence);
}

/** Throws UsageError, as for an option that only another branch has. */
function plansOf(located: Located): PlanInput[] {
  const { record, given, keptOptions } = located;
  try {
    const plans = reproducersIn(record).map(({ plan }) => readPlan(plan, located, context()));
    // A finding's plans take only some of the settings, so a misspelt one would go unnoticed.
    for (const plan of plans.slice(0, 1)) resolve({ ...plan, ...given }, project());
    return plans;
  } catch (error) {
    // A bisection has only a copy of the record, so it says itself how to retire the bug.
    if (!(error instanceof UsageError) || keptOptions === undefined || record.skipsHunt) throw error;
    throw new UsageError(`the script of ${record.id} cannot be run (${error.message}); ${keptOptions}`);
  }
}

/**
 * Nights run a bug's first scripts as they are, and otherwise draw seeds and timings of their own. So any other plan that
 * has failed becomes a further script, if nights run such scripts on its backend.
 */
function keepFailure(
  { failing, foundIn, isKept }: Answer,
  located: Located,
  session: Session,
): Pick<Answer, "isKept" | "unrepeatedOn"> {
  const { record, suite, source } = located;
  if (failing === undefined || foundIn !== undefined || isKept || record.skipsHunt) return {};
  const { place = record.backend } = failing;
  if (isShared(place)) return { unrepeatedOn: place };
  const terms = { source, given: { ...located.given, place: record.backend } };
  // The settings for `--place` may not suit the bug's own backend.
  const hunted = unlessThrown(() =>
    huntedPlanOf(questionOf(record, terms, suite !== undefined, context()), project()),
  );
  const isFirstScript = (plan: StoredPlan | undefined): boolean =>
    plan !== undefined &&
    isDeepStrictEqual(readPlan(withConditions(plan, record), terms, context()), failing);
  if (place === record.backend && [record.plans[0], reproducersIn(record)[0]?.plan].some(isFirstScript))
    return {};
  // Further scripts run on the backend of the hunt, where a plan of another backend would show nothing.
  if (place !== hunted?.place) return { unrepeatedOn: place };
  return { isKept: new LaterScripts(record.id, session).keep(failing, hunted) };
}

/** Nights run no stored plan on a cluster of the user's own, who has not confirmed the faults of that plan. */
function isShared(place: string): boolean {
  return project().backends.some((each) => each.name === place && each.isShared);
}

/** What the hunt has to answer, or why none follows the finding's script. Throws UsageError. */
function questionFor(located: Located, command: Command): Question | string {
  const { record, given, suite, further } = located;
  const { system, backend, plans, skipsHunt } = record;
  if (skipsHunt || plans.length === 0) return "this finding can only be tested by repeating its steps";
  if (reproducersIn(record).some(({ keepsTimings }) => keepsTimings)) return OWN_TIMINGS;
  const place = given.place ?? backend;
  if (place !== backend) return `the bug was found on the backend ${backend}`;
  return (
    whyNoHunt({ system, place }, backend, command) ?? {
      ...questionOf(record, located, suite !== undefined, context()),
      further,
    }
  );
}

/** Throws UsageError. */
export async function locatedBy(name: string, command: Command): Promise<Located> {
  await openProject(command);
  const { store, set = [], place } = command.opts<Flags>();
  const located = locate(name, store, set, context());
  return place === undefined ? located : { ...located, given: { ...located.given, place } };
}

/** After a partial fix, the failure may read differently from the finding. The run may show other bugs too. */
function todaysHeadline(
  shown: StoredRun,
  { patterns }: Located["record"],
  { sighting, foundIn, newFailure }: Answer,
): string {
  const kinds = foundIn || newFailure || !sighting ? undefined : [...patterns, sighting.violation];
  return (kinds && storedHeadline(shown.directory.path, kinds, project())) || headlineOf(shown);
}

/** How the settings of these runs bear on the answer. */
function changesOf({ record, suite, given, keptOptions }: Located, { state, foundIn }: Answer): Field[] {
  const settings = record.patterns[0]?.settings.filter((each) => settingsOf(given).includes(each)) ?? [];
  const changed = raisedLimitOf(record, given, project()) ?? changedOptionsOf(record, given);
  const nodes = reproducersIn(record)[0]?.plan.nodes;
  const keepsNodes = typeof nodes === "number" && nodes !== (given.nodes ?? nodes);
  const hint =
    suite === undefined &&
    settings.length > 0 &&
    `the script keeps ${listed(settings)}; if your fix changes a setting, give it with --set`;
  const isThere = state === "there";
  return [
    ["Changed", state === "gone" && changed ? `${changed}${suite ? ` (${suite})` : ""}` : ""],
    ["Settings", (isThere && (keptOptions ?? hint)) || (isVerbose() && suite && `those of ${suite}`) || ""],
    ["Settings", keepsNodes ? `the script keeps its ${counted(nodes, "node")}` : ""],
    ["Warning", (isThere && !foundIn && droppedSettingsOf(record, given)) || ""],
  ];
}

function nextSteps(
  { record, isUnsaved, keptOptions }: Located,
  { state, rate, foundIn }: Answer,
  shown: StoredRun | undefined,
  command: Command,
): Field[] {
  const { store, set = [], allow = [] } = command.opts<Flags>();
  if (state === "gone") return isUnsaved ? [["Keep", saveCommand([record.id], store)]] : [];
  if (state !== "there" || !rate.commit || record.bisection || foundIn || keptOptions)
    return [["Repeat", shown?.repeat ?? ""]];
  const allowed = allow.map((text) => parseAllowance(text, project()));
  const flags = [
    ...projectFlags(project()),
    ...setFlags(overridesOf({ set }, record.system, context())),
    ...allowFlags([withOverrides({ system: record.system }, Object.fromEntries(allowed))], project()),
  ];
  return [["Bisect", [commandFor("bisect", [record.id], store), ...flags].join(" ")]];
}
