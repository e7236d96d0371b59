/** Runs one plan, and stores its journal, trace, result and report. */

import { z } from "zod";
import { fitsOnDisk, isDiskFull } from "../../cluster/full-disk.ts";
import { hasEndlessLoop } from "../../cluster/simulator/program-crash.ts";
import { History } from "../../core/history/history.ts";
import type { Op } from "../../core/history/op.ts";
import type { Plan, PlanInput } from "../../core/plan.ts";
import type { Cause } from "../../core/result/cause.ts";
import { unchecked } from "../../core/result/schemas.ts";
import { RunResult } from "../../core/result.ts";
import { count } from "../../core/runner/counts.ts";
import type { Run, Sink } from "../../core/runner/run.ts";
import type { Cutoff } from "../../core/runtime/cutoff.ts";
import { UsageError } from "../../core/usage-error.ts";
import type { Project } from "../project/config.ts";
import { builtins, isDeterministic, type Registry } from "../registry.ts";
import { contrasts } from "../search/shrink/contrast.ts";
import { commitOf } from "../store/commit.ts";
import type { Journal } from "../store/journal.ts";
import { givenSecrets, masksOf, mayHaveSecrets } from "../store/masks.ts";
import { RunDirectory } from "../store/run-directory.ts";
import type { Untrusted } from "../store/stored-json.ts";
import { freshTest, type Resolved } from "./assemble.ts";
import { bestEffort } from "./best-effort.ts";
import type { CpuBudget } from "./cpu-budget.ts";
import { runMasked, secretsOf } from "./masked-run.ts";
import { monitor } from "./monitor/monitor.ts";
import { repeatLine } from "./repeat-line.ts";
import { CHEAP, replayed, withCallSites } from "./repeatability.ts";
import { resolveAll } from "./resolve.ts";
import { type RunLocation, storedAt, storeReport } from "./run-report.ts";

/** A finished {@link Run} that was written to the store. */
export interface StoredRun extends Run {
  readonly directory: RunDirectory;
  /** The path of its report. */
  readonly report: string;
  /** The command that repeats the run. */
  readonly repeat: string;
}

/** Plain data, so that a worker can send it. Its plan is only shown. */
export const RunSummary = z
  .object({
    /** The path of its report. */
    report: z.string(),
    /** The command that repeats the run. */
    repeat: z.string(),
    plan: unchecked<Untrusted<Plan>>(),
    result: RunResult,
  })
  .readonly();
export type RunSummary = z.infer<typeof RunSummary>;

/** Receives the progress of a run, in order to display it. */
interface Progress {
  record(event: Op): void;
  /** Gets the cluster, if the backend has made one. */
  onStage?: Sink["onStage"];
  /** Called when checking starts. */
  checking(): void;
}

/** Runs `input` and leaves nothing on disk; each event goes to `record`. Throws UsageError if it cannot be run. */
export async function runInMemory(
  input: PlanInput,
  registry: Registry,
  record: (event: Op) => void = () => {},
  limits: Pick<Sink, "signal" | "cutoff" | "isEnough" | "replayed" | "onStage" | "keep" | "keepsFaults"> = {},
): Promise<Run> {
  return runMasked(await freshTest(resolveAll(input, registry)), { ...limits, record, messages: false });
}

/** Runs `input` into a new directory under `store`. A plan that cannot be run is refused before anything is written. */
export async function runAndStore(
  input: PlanInput,
  project: Project,
  store: string,
  options: Omit<Following, "wanted" | "original"> = {},
): Promise<StoredRun> {
  return (await runInto(input, project, store, options)) as StoredRun;
}

/** Like `runAndStore`, for a shrunk plan. It also stores the results of the experiments. */
export async function runAndStoreShrunk(
  plan: Plan,
  project: Project,
  store: string,
  cause: Cause | undefined,
  original: RunDirectory | undefined,
): Promise<StoredRun> {
  count({ kind: "shrunk", plan });
  return (await runInto(plan, project, store, { cause, original })) as StoredRun;
}

/** Like `runAndStore`, but removes the directory and leaves `latest` unchanged unless the finished run is `wanted`. */
export function runAndStoreIf(
  input: PlanInput,
  project: Project,
  store: string,
  wanted: (run: Run, directory: RunDirectory) => boolean,
  options: Pick<Following, "cutoff" | "messages" | "onDirectory" | "campaign" | "keep"> = {},
): Promise<StoredRun | undefined> {
  return runInto(input, project, store, { wanted, ...options });
}

/** Adds call sites to a run of guests that a search has stored. Taking them costs several times as much as the run. */
export async function storeCallSites(
  location: RunLocation,
  resolved: Resolved,
  project: Project,
  budget: CpuBudget,
): Promise<void> {
  const directory = storedAt(location, resolved.plan);
  if (directory === undefined) return;
  await bestEffort(`the call sites in ${directory.path}`, async () => {
    const { result } = directory.read({ history: new History([]), trace: [], messages: [] });
    // The shrunk run shows the same lines, at a small part of the cost.
    if (result === undefined || (result.counts.events > CHEAP && directory.related().shrunk)) return;
    const traced = await budget
      .spend((signal) => withCallSites(result, resolved, signal))
      .catch((error: unknown) => {
        // The time is up, or the command was interrupted. The report is whole without the lines.
        if (!(error instanceof UsageError)) throw error;
      });
    if (traced === undefined) return;
    directory.writeCallSites(traced.messages, traced.files ?? []);
    await storeReport(directory, project, { command: location.repeat });
  });
}

export interface Following {
  /** Cuts the run short. The run is then checked and stored as far as it has come. */
  readonly cutoff?: Cutoff | undefined;
  readonly keep?: Sink["keep"];
  /** The directory of the campaign that makes the run. */
  readonly campaign?: string | undefined;
  /** The name of the scenario whose bug an attached cluster cannot get. */
  readonly unplanted?: string | undefined;
  /** A run of the plan that is in memory. It is stored in place of a new run. */
  readonly made?: Run | undefined;
  /** Gets the run's directory before the first event. */
  readonly onDirectory?: ((directory: RunDirectory) => void) | undefined;
  /** Only for the second run of a plan that has its verdict: a run that this signal aborts leaves no directory. */
  readonly signal?: AbortSignal | undefined;
  /** Whether the messages between nodes are recorded, as they are by default. */
  readonly messages?: boolean | undefined;
  /** An earlier run of the plan. See `replayed`. */
  readonly failed?: RunResult | undefined;
  readonly cause?: Cause | undefined;
  /** Whether a failure is shrunk next. A store then gets its call sites only from the shrunk run, at far less cost. */
  readonly shrinks?: boolean | undefined;
  readonly original?: RunDirectory | undefined;
  readonly follow?: ((plan: Plan, directory: RunDirectory) => Progress) | undefined;
  /** Gets the run as soon as its verdict is stored, which may be before its trace and its report. */
  readonly announce?: ((run: StoredRun) => void) | undefined;
  readonly wanted?: (run: Run, directory: RunDirectory) => boolean;
}

async function runInto(
  input: PlanInput,
  project: Project,
  store: string,
  following: Following,
): Promise<StoredRun | undefined> {
  const { follow, announce, wanted, cause, original, failed, signal, cutoff, made, shrinks } = following;
  const resolved = resolveAll(input, project);
  const { plan } = resolved;
  const test = await freshTest({ ...resolved, asked: { ...resolved.asked, unplanted: following.unplanted } });
  const isTentative = wanted !== undefined || signal !== undefined;
  const directory = RunDirectory.create(store, plan, new Date(), { latest: !isTentative });
  // After a write that did not fit, nothing more is stored: a result beside half a journal would pass it off as whole.
  let hasRoom = RunDirectory.find(directory.path) !== undefined;
  const write = (part: () => unknown): void => {
    hasRoom &&= fitsOnDisk(part);
  };
  let journal: Journal | undefined;
  write(() => {
    writeOrigin(directory, plan, project);
    if (original !== undefined) directory.relate("original", original);
    if (following.campaign !== undefined) directory.joinCampaign(following.campaign);
    if (cause !== undefined) directory.writeCause(cause);
    journal = directory.openJournal();
  });
  following.onDirectory?.(directory);
  const secrets = givenSecrets(plan);
  const progress = follow?.(plan, directory);
  const sink: Sink = {
    record(event) {
      write(() => journal?.append(event));
      progress?.record(event);
    },
    onStage: (stage) => progress?.onStage?.(stage),
    ...(hasRoom &&
      !isDeterministic(plan) && {
        monitor: (run) => monitor(run, { directory, project, secrets, isAlone: announce !== undefined }),
      }),
    onChecking: () => progress?.checking(),
    messages: following.messages ?? true,
    signal,
    cutoff,
    keep: following.keep,
    ...(hasRoom && !isDiskFull(directory.path) && { remains: directory.file("members") }),
  };
  try {
    for (const event of made?.history.events ?? []) sink.record(event);
    const first = made ?? (await runMasked(test, sink, secrets));
    if (wanted?.(first, directory) === false) return void directory.remove();
    if (isTentative) directory.pointLatest(store);
    if (mayHaveSecrets(plan))
      write(() => directory.writeMasks(masksOf({ ...first, plan }, secretsOf(first) ?? secrets)));
    const repeat = repeatLine(input, directory, project);
    const writeTrace = (): void => write(() => directory.writeTrace(first.trace, first.messages));
    // Further runs may be killed, so the verdict and the trace are stored first. Without them, the trace can wait.
    const isTraceLast = announce !== undefined && !resolved.costly && plan.script === undefined;
    write(() => directory.writeMeasurements(first));
    write(() => directory.writeResult(first.result));
    if (!isTraceLast) writeTrace();
    const takesSites =
      !shrinks || (plan.services ?? plan.script) !== undefined || plan.workload !== "register";
    const mayRunAgain = !made && !first.result.cutShort && cutoff?.cause !== "interruption";
    const finished = mayRunAgain ? await replayed(first, resolved, failed, takesSites) : first;
    const { files } = finished;
    if (files !== undefined) write(() => directory.writeCallSites(finished.messages, files));
    if (finished.result !== first.result) write(() => directory.writeResult(finished.result));
    const experiments = { ...resolved, run: (other: PlanInput) => runInMemory(other, project) };
    const found =
      mayRunAgain &&
      isDeterministic(plan) &&
      // These runs have no budget, and guests take a good part of a second to boot.
      !resolved.costly &&
      !hasEndlessLoop(finished.result) &&
      (await bestEffort("the variations of the script", () => contrasts(plan, finished, experiments)));
    if (found) write(() => directory.writeResult({ ...finished.result, contrasts: found }));
    const result = cause === undefined ? finished.result : { ...finished.result, cause };
    const run = { ...finished, result, plan, directory, report: `${directory.path}/report.html`, repeat };
    announce?.(run);
    if (isTraceLast) writeTrace();
    if (hasRoom) await storeReport(directory, project, { command: repeat, known: finished });
    return run;
  } catch (error) {
    if (signal?.aborted) directory.remove();
    signal?.throwIfAborted();
    if (error instanceof UsageError) throw error;
    throw new Error(`in the run of ${directory.path}; repeat: ${repeatLine(input, directory, project)}`, {
      cause: error,
    });
  } finally {
    journal?.close();
  }
}

function writeOrigin(directory: RunDirectory, plan: Plan, project: Project): void {
  const systemFile = project.systemFiles?.[plan.system];
  if (systemFile !== undefined) directory.writeSystemFile(systemFile);
  // The project's commit says nothing of a built-in system, or of a cluster that others have deployed.
  const isBuiltIn = builtins.systems.some(
    (each) => each.name === plan.system && project.systems.includes(each),
  );
  if (!isBuiltIn && plan.place !== "attached") directory.writeCommit(commitOf(project, { files: {} }));
}
