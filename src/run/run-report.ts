/** Renders the report of a stored run for sharing: it holds the run's plan, and no path of this machine. */

import { basename, dirname, resolve } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { attempt, unlessThrown } from "../../core/attempt.ts";
import type { Checker } from "../../core/checker.ts";
import type { Json, Nanos } from "../../core/history/op.ts";
import type { Plan } from "../../core/plan.ts";
import type { Cause } from "../../core/result/cause.ts";
import { failureOf } from "../../core/result/failure.ts";
import type { FinishedRun } from "../../core/result/finished-run.ts";
import { count } from "../../core/runner/counts.ts";
import { asTask } from "../../core/runner/tasks.ts";
import { TOO_LARGE } from "../../core/runtime/heap.ts";
import { withTexts } from "../../core/secrets/secrets.ts";
import type { Explainer } from "../../reports/explain/explainer.ts";
import { type Story, storyOf } from "../../reports/explain/story.ts";
import { withNames } from "../../reports/names.ts";
import type { Campaign, Related } from "../../reports/pages/origin.ts";
import { renderReport } from "../../reports/pages/run.ts";
import { parsePlan } from "../../systems/plan.ts";
import type { Project } from "../project/config.ts";
import { explainerOf, isDeterministic } from "../registry.ts";
import { campaignName } from "../store/campaign-names.ts";
import { commitName } from "../store/commit.ts";
import { numbered } from "../store/formats.ts";
import { readLines } from "../store/history-file.ts";
import { fromHere, localPaths, portableCommand } from "../store/local-paths.ts";
import { withLines, withPlaceholders } from "../store/masks.ts";
import { digestOf, type RunRecord, StoredRecord } from "../store/report-file.ts";
import { type Relation, RunDirectory, type RunParts } from "../store/run-directory.ts";
import { checkWrite } from "../store/stored-json.ts";
import { ORIGINAL, ORIGINAL_TITLE, originalOf } from "../store/stored-page.ts";
import { checkersOfPlan } from "./assemble.ts";
import { bestEffort, reportOmission } from "./best-effort.ts";
import { Gate } from "./gate/gate.ts";
import { hold } from "./held-reports.ts";
import { namesStoredPlan, quote, repeatLine, storedRunLine, variablesIn } from "./repeat-line.ts";
import { changedSettings } from "./report/changed-settings.ts";

export interface RunReportOptions {
  /** The command line that started the run; by default, one made from its plan. */
  readonly command?: string | undefined;
  /** Where the report is going to be written. */
  readonly file?: string;
  readonly around?: Nanos | undefined;
  /** The parts of the run that are still in memory, and so need not be read. */
  readonly known?: RunParts | undefined;
  /** Only the verdicts and the plan, for the time until the whole report is rendered. */
  readonly isInterim?: boolean;
}

/** By directory, the parts in memory of the newest runs whose reports are held. Other runs are read again. */
const inMemory = new Map<string, RunParts>();
/** A failure and its shrunk run, or the two runs of a scenario. */
const MOST_IN_MEMORY = 2;

function remember(path: string, known: RunParts | undefined): void {
  inMemory.delete(resolve(path));
  if (known !== undefined) inMemory.set(resolve(path), known);
  for (const old of [...inMemory.keys()].slice(0, -MOST_IN_MEMORY)) inMemory.delete(old);
}

export function runReport(
  directory: RunDirectory,
  project: Project,
  { command, file = directory.file("report"), around, known, isInterim = false }: RunReportOptions = {},
): Promise<string> {
  const stored = directory.readWhatFits(known);
  const run = withPaths(stored, localPaths(directory.path));
  const isBrief = !directory.hasRoomToRender();
  const missing = isBrief ? ["history"] : (run.omitted ?? []);
  const plan = directory.plan();
  const isStored = file === directory.file("report");
  // A report that is written elsewhere is for sending, and its recipient does not have the sender's folders.
  const name = isStored ? fromHere(file) : basename(file).replace(/^-/, "./-");
  const fromFile = portableCommand(storedRunLine(`repro ${quote(name)}`, plan, directory, project));
  const line = command ?? repeatLine(plan, directory, project);
  const [build, commit] = [directory.build(), directory.commit()];
  const { campaign, scenario } = directory.context();
  if (!isInterim) count({ kind: "report" });
  return renderReport(forReaders(run, project), {
    // The stored plan is not sent along, but the report holds it too.
    repeat: plan.script !== undefined || namesStoredPlan(line) ? fromFile : portableCommand(line),
    replay: { command: fromFile, record: recordOf(directory, run) as unknown as Json },
    canExec: isDeterministic(plan) && (plan.services ?? run.logs) !== undefined,
    build: build && `${build.version} (${build.hash})`,
    commit: commit && commitName(commit),
    explainer: explainerFor(run, project),
    checkers: run.result?.verdicts.some(({ checker }) => checker === "linearizable")
      ? checkersFor(plan, project)
      : undefined,
    related: relatedOf(directory),
    campaign: campaign === undefined ? undefined : campaignOf(directory, campaign),
    scenario,
    bar: isStored && originalOf(file) ? { links: [{ text: ORIGINAL_TITLE, href: ORIGINAL }] } : undefined,
    crossCheck: bestEffort("the result of the simulator", () =>
      withChanged(directory.crossCheck(), localPaths(directory.path)),
    ),
    settings: isInterim
      ? undefined
      : bestEffort("the settings", () => changedSettings(plan, project, run.plan)),
    isBrief,
    omissions: missing.map((part) => `The report is without the ${part}: the run ${TOO_LARGE}`),
    onOmission: reportOmission,
    ...(around !== undefined && { around }),
    ...(isInterim && {
      isBrief: true,
      omissions: [
        `The whole report replaces this page when the command ends. If the command was killed, run npx faultline report ${quote(dirname(fromHere(file)))}`,
      ],
      onOmission() {},
    }),
  });
}

/**
 * Writes the report into the run's directory, or warns that it could not. While reports are held, it writes an interim
 * one, which takes next to no time and outlasts a killed process.
 */
export async function storeReport(
  directory: RunDirectory,
  project: Project,
  { known, command }: Pick<RunReportOptions, "known" | "command">,
): Promise<void> {
  const file = directory.file("report");
  if (!hold(file, heldRender(directory, project, command)))
    return render(directory, project, { known, command });
  remember(directory.path, known);
  if (directory.hasReport()) return;
  // The whole report is going to warn of the same.
  await attempt(
    "",
    async () =>
      directory.writeReport(await runReport(directory, project, { known, command, isInterim: true })),
    () => {},
  );
}

function heldRender(directory: RunDirectory, project: Project, command?: string): () => Promise<void> {
  return async () => {
    const known = inMemory.get(resolve(directory.path));
    remember(directory.path, undefined);
    // Shrinking by reruns removes most of the runs that it has stored.
    if (RunDirectory.find(directory.path)) await render(directory, project, { known, command });
  };
}

async function render(directory: RunDirectory, project: Project, options: RunReportOptions): Promise<void> {
  await bestEffort("the report", async () =>
    directory.writeReport(await asTask("writing the report", () => runReport(directory, project, options))),
  );
}

/** Where a stored run is, and the line that repeats it if that is known. */
export interface RunLocation {
  readonly report: string;
  readonly repeat?: string;
}

/** Undefined unless a run of `plan` is stored there: a worker's may be elsewhere. */
export function storedAt({ report }: RunLocation, plan: Plan): RunDirectory | undefined {
  return bestEffort(`the run of ${report}`, () => {
    const directory = RunDirectory.find(dirname(report));
    // A stored plan has no undefined fields.
    const stored = parsePlan(JSON.parse(JSON.stringify(plan)));
    return directory && isDeepStrictEqual(directory.plan(), stored) ? directory : undefined;
  });
}

/** Adds what shrinking has found to a stored run and its report. `command` is the line that repeats the run. */
export async function storeCause(
  directory: RunDirectory,
  cause: Cause | undefined,
  related: readonly [Relation, RunDirectory] | undefined,
  project: Project,
  command?: string,
): Promise<void> {
  await bestEffort(`the cause in ${directory.path}`, async () => {
    if (cause !== undefined)
      directory.writeCause(related?.[0] === "shrunk" ? { ...cause, isOfAnotherRun: true } : cause);
    if (related !== undefined) directory.relate(...related);
    await storeReport(directory, project, { command, known: inMemory.get(resolve(directory.path)) });
  });
}

/** The story of a stored run, or of what `change` makes of it. Undefined if there is none, or after a warning. */
export function storedStory(
  path: string,
  project: Project,
  known: RunParts = {},
  change = (run: FinishedRun): FinishedRun => run,
): Story | undefined {
  return bestEffort("the headline", () => {
    const directory = RunDirectory.open(path);
    if (!directory.hasRoomToRender()) return undefined;
    const run = forReaders(
      change(directory.readWhatFits({ ...inMemory.get(resolve(path)), ...known })),
      project,
    );
    // The report says why an explainer failed.
    const own = attempt(
      "",
      () => storyOf(run, explainerFor(run, project)),
      () => {},
    );
    return own ?? storyOf(run);
  });
}

/** A system's explainer knows the nodes as n1, n2 and so on. */
function forReaders(run: FinishedRun, project: Project): FinishedRun {
  return withNames(run, { keepsNodes: explainerOf(run.plan, project) !== undefined });
}

/** None for a run whose trace was not read: an explainer would take that for a run in which nothing happened. */
function explainerFor({ plan, omitted }: FinishedRun, project: Project): Explainer | undefined {
  return omitted?.includes("trace") ? undefined : explainerOf(plan, project);
}

/** None if the project lacks the workload, or its options do not pass the gate. The run still opens. */
function checkersFor(plan: Plan, project: Project): readonly Checker[] | undefined {
  const { system, workload, workloadOptions } = plan;
  return unlessThrown(() => {
    new Gate(project).require([{ system, workload, workloadOptions }], "the run");
    return checkersOfPlan(plan, project).workload;
  });
}

function relatedOf(directory: RunDirectory): Related | undefined {
  const related = directory.related();
  const { store, own } = directory.location;
  return Object.keys(related).length === 0 ? undefined : { store: basename(store), own, ...related };
}

function campaignOf({ location: { store, own } }: RunDirectory, path: string): Campaign {
  return { name: campaignName(path), path, store: basename(store), own };
}

function recordOf(directory: RunDirectory, { result, torn }: FinishedRun): RunRecord {
  const { plan, unplayable } = directory.storedPlan();
  const { script, ...settings } = withPlaceholders(plan, variablesIn(plan, directory));
  const lines = readLines(directory.file("history"));
  const record: RunRecord = {
    plan: {
      ...withChanged(settings, localPaths(directory.path)),
      ...(script && { script }),
      ...(unplayable && { unplayable }),
    },
    build: directory.build(),
    history: digestOf(torn ? [...lines].slice(0, -1) : lines),
    platform: result?.platform,
    result: result && {
      validity: result.validity,
      summary: result.summary,
      traceHash: result.traceHash,
      outOfMemory: result.outOfMemory,
      ...(result.cutShort && { cutShort: result.cutShort }),
      checker: failureOf(result)?.checker,
    },
  };
  checkWrite(StoredRecord, record, directory.file("report"));
  return numbered(StoredRecord, record);
}

/** Paths occur in the plan's settings, in stacks, in call sites, and in what nodes logged. The history and the script stay as they were recorded. */
function withPaths(run: FinishedRun, change: (text: string) => string): FinishedRun {
  const changed = <T>(value: T): T => withChanged(value, change);
  const { plan, result, logs, messages, files } = run;
  return {
    ...run,
    plan: { ...changed({ ...plan, script: undefined }), ...(plan.script && { script: plan.script }) },
    result: changed(result),
    messages: messages.map((message) => {
      const { site, waitsAt, decoded, what, whole } = message;
      if ((site ?? waitsAt) === undefined && !decoded?.isError) return message;
      return {
        ...message,
        ...(decoded?.isError && changed({ what, ...(whole && { whole }) })),
        ...(site && { site: changed(site) }),
        ...(waitsAt && { waitsAt: changed(waitsAt) }),
      };
    }),
    ...(files && { files: changed(files) }),
    ...(logs && { logs: withLines(logs, change) }),
  };
}

function withChanged<T>(value: T, change: (text: string) => string): T {
  return withTexts(value, (text, field) => (field === undefined ? text : change(text)));
}
