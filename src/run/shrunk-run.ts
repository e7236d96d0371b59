/** Shrinks a failing simulated run, stores it with its report, and describes it. */

import { cpuClock } from "../../cluster/cpu-time.ts";
import { simulatedBackend } from "../../cluster/simulator/backend.ts";
import { hasEndlessLoop } from "../../cluster/simulator/program-crash.ts";
import type { Anomaly, Verdict } from "../../core/checker.ts";
import { fields } from "../../core/history/fault-spans.ts";
import { groupBy } from "../../core/history/group.ts";
import type { Plan, PlanInput } from "../../core/plan.ts";
import { CONCLUDE } from "../../core/plan.ts";
import type { Cause } from "../../core/result/cause.ts";
import { type Failure, shows } from "../../core/result/failure.ts";
import type { NodeEnd, RunResult } from "../../core/result.ts";
import { overallVerdict } from "../../core/runner/overall-verdict.ts";
import type { Run } from "../../core/runner/run.ts";
import { playOf, sizeOf } from "../../core/script/play.ts";
import { stepLine } from "../../core/script/steps.ts";
import { masked } from "../../core/secrets/masking.ts";
import { counted } from "../../reports/html/format.ts";
import { named } from "../../reports/names.ts";
import type { Project } from "../project/config.ts";
import { isDeterministic, systemOf } from "../registry.ts";
import { type Shrunk, shrink } from "../search/shrink/shrink.ts";
import { freshTest, resolveNames } from "./assemble.ts";
import { bestEffort } from "./best-effort.ts";
import { CpuBudget } from "./cpu-budget.ts";
import { runMasked } from "./masked-run.ts";
import { notRepeated } from "./repeatability.ts";
import { type RunLocation, storeCause, storedAt } from "./run-report.ts";
import { Experiments } from "./shrinking/causes.ts";
import { shrinkHintsOf } from "./shrinking/hints.ts";
import { runAndStoreShrunk, type StoredRun } from "./stored-run.ts";

export interface ShrunkRun extends StoredRun, Pick<Shrunk, "isCutShort" | "byRoles"> {
  /** The failure that it shares with the original run. */
  readonly failure: Failure;
  /** True if nothing could be removed, so that this run only repeats the original run. */
  readonly isUnchanged?: boolean;
  readonly runs: number;
  readonly cpuSeconds: number;
}

/** Crashes and anomalies of a result. */
export type Ignored = readonly (Anomaly | NodeEnd)[];

interface Shrinking {
  readonly store: string;
  /** CPU-seconds. */
  readonly budget: number;
  /** The user has named no budget, so a system with a slow boot gets more. */
  readonly isUsual?: boolean;
  /** Anomalies that do not count. Otherwise an easier bug in the same run would replace the one being shrunk. */
  readonly ignored?: ((run: Run) => Ignored) | undefined;
  /** The stored run of the plan, which gets the cause too, and a link to the shrunk run. */
  readonly original?: RunLocation | undefined;
  /** The plan's run, if the caller still has it. */
  readonly failed?: Run | undefined;
  /** Ends the search as the budget does: the smallest run so far is stored. */
  readonly signal?: AbortSignal | undefined;
}

/** How many calls of a shrunk run are listed. The plan has all of them. */
export const SHOWN_CALLS = 20;
/** The share of the budget that is reserved for experiments, and their limit in CPU-seconds. */
const EXPERIMENTS = { part: 1 / 4, seconds: 10 };

/** A scripted run is not shrunk: its author chose its size. */
export function isShrinkable({ plan, result }: Pick<StoredRun, "plan" | "result">): boolean {
  return (
    result.validity === "invalid" &&
    isDeterministic(plan) &&
    plan.script === undefined &&
    !hasEndlessLoop(result)
  );
}

/** CPU-seconds. A cluster of guests needs many seeds for each step; a service's failure hardly depends on the seed. */
export const SHRINK_BUDGET = { usual: 60, guests: 300, services: 30 };
/** How many times the usual budget services get whose boot is slow. */
export const IF_SLOW = 4;
/** The CPU-seconds from which on a boot is slow. */
const SLOW_BOOT_SECONDS = 0.7;

type Progress = (best: Plan, cpuSeconds: number, budget: number) => void;

/** CPU-seconds for shrinking these plans, unless the user says otherwise. */
export function usualShrinkBudget(plans: readonly PlanInput[], project: Project): number {
  const costly = plans.map((plan) => systemOf(plan, project)).filter((each) => !simulatedBackend.runs(each));
  const ofGuests = costly.some(({ services }) => services === undefined);
  return SHRINK_BUDGET[ofGuests ? "guests" : costly.length > 0 ? "services" : "usual"];
}

/** Shrinks, and looks for the cause, for at most `budget` CPU-seconds. Throws UsageError if the plan does not fail. */
export async function shrinkAndStore(
  plan: Plan,
  project: Project,
  shrinking: Shrinking,
  progress?: Progress,
): Promise<ShrunkRun> {
  const { store, original } = shrinking;
  const spent = cpuClock();
  const found = await search(plan, project, shrinking, progress);
  const { plan: small, failure, runs, isCutShort, byRoles, cause } = found;
  const cpuSeconds = spent();
  const source = original && storedAt(original, plan);
  const isUnchanged = JSON.stringify(small) === JSON.stringify(plan);
  const stored = await runAndStoreShrunk(small, project, store, cause, isUnchanged ? undefined : source);
  if (!shows(stored.result, failure)) throw notRepeated(stored.result, "the shrunk run did not fail again");
  // The moments of the futures are those of the shrunk run.
  const shared = cause && { ...cause, futures: undefined };
  if (source && isUnchanged) await storeCause(source, cause, undefined, project, original.repeat);
  else if (source) await storeCause(source, shared, ["shrunk", stored.directory], project, original.repeat);
  return { ...stored, failure, isUnchanged, runs, isCutShort, byRoles, cpuSeconds };
}

async function search(
  plan: Plan,
  project: Project,
  { budget: given, isUsual, failed, ignored = () => [], signal: interruption }: Shrinking,
  progress?: Progress,
): Promise<Shrunk & { readonly cause: Cause | undefined }> {
  const spent = cpuClock();
  const resolved = resolveNames(plan, project);
  let quickestBoot: number | undefined;
  const budget = (): number =>
    given * (isUsual && plan.services && (quickestBoot ?? 0) >= SLOW_BOOT_SECONDS ? IF_SLOW : 1);
  // Runs of a system that is written for the simulator are a hundred times as cheap.
  const reserved = Math.min(given * EXPERIMENTS.part, EXPERIMENTS.seconds) / (resolved.costly ? 1 : 4);
  const experiments = new Experiments(async (candidate, signal) => {
    const used = cpuClock();
    let boot: number | undefined;
    const record = (): void => {
      boot ??= used();
      quickestBoot = Math.min(quickestBoot ?? boot, boot);
    };
    const test = await freshTest(resolveNames(candidate, project));
    const finished = await runMasked(test, { record, messages: false, signal });
    return { ...finished, result: without(ignored(finished), finished.result) };
  });
  const candidates = new CpuBudget(given, interruption, () => (spent() * given) / budget());
  const first =
    failed && plan.services === undefined
      ? experiments.add(plan, { ...failed, result: without(ignored(failed), failed.result) })
      : await experiments.run(plan);
  const hints = shrinkHintsOf(resolved, first);
  let best = plan;
  const shrunk = await shrink(plan, {
    // A smaller plan may cost far more than the given one, whose own run the shrinker cannot do without.
    run: (candidate) =>
      candidate === plan
        ? Promise.resolve(first)
        : candidates.spend((signal) => experiments.run(candidate, signal)),
    ...hints,
    spent: () => {
      progress?.(best, spent(), budget());
      return interruption?.aborted ? Infinity : spent() / (budget() - reserved);
    },
    progress: (smaller) => {
      best = smaller;
    },
  });
  const { plan: small, failure } = shrunk;
  const end = Math.min(budget(), spent() + EXPERIMENTS.seconds);
  const cause = await bestEffort("the experiments", () =>
    experiments.causeOf(small, failure, hints, () => {
      progress?.(small, spent(), budget());
      return interruption?.aborted ? 0 : end - spent();
    }),
  );
  return { ...shrunk, cause };
}

export function without(ignored: Ignored, result: RunResult): RunResult {
  if (ignored.length === 0) return result;
  const verdicts = result.verdicts.map((verdict): Verdict => {
    const anomalies = verdict.anomalies.filter((anomaly) => !ignored.includes(anomaly));
    const isCleared = anomalies.length === 0 && verdict.anomalies.length > 0;
    return { ...verdict, anomalies, validity: isCleared ? "unknown" : verdict.validity };
  });
  const nodeEnds = result.nodeEnds.filter((end) => !ignored.includes(end));
  const { validity, summary } = overallVerdict(verdicts, result.faults, nodeEnds);
  return { ...result, verdicts, nodeEnds, validity, summary };
}

/** Describes the size of a plan. */
export function extent(plan: Plan): string {
  const [{ nodes, faults, duration, rate }, play] = [plan, playOf(plan)];
  if (play.kind === "load")
    return `${nodes} nodes, faults ${faults.join("+") || "none"}, ${duration} s at ${rate} operations a second`;
  const size = sizeOf(plan);
  const isOnlyLoad = size.operations === 0 && play.kind === "steps" && play.steps.some(({ load }) => load);
  const calls = isOnlyLoad ? "random load" : counted(size.operations, "operation");
  return `${counted(nodes, "node")}, ${counted(size.faults, "fault")}, ${calls}`;
}

/** A plan's script, a line for each step or call. A client has the name that it has in the history. */
export function scriptLines({
  plan,
  directory,
  history,
  byRoles: { scriptSteps } = plan,
}: Pick<StoredRun, "plan" | "directory"> & Partial<Pick<ShrunkRun, "history" | "byRoles">>): string[] {
  if (scriptSteps) return masked(scriptSteps, directory.secrets()).map(stepLine);
  const { client, nemesis } = history ?? directory.read({ trace: [], messages: [] }).history;
  const completions = groupBy(
    nemesis.filter(({ type }) => type !== "invoke"),
    ({ f }) => f,
  );
  const ofThreads = groupBy(client, ({ process }) => process % plan.concurrency);
  const script = masked(plan.script ?? [], directory.secrets());
  const lines = script.slice(0, SHOWN_CALLS).map(({ at, thread, f, key, value }) => {
    const who =
      thread === undefined ? "nemesis" : `client ${ofThreads.get(thread)?.shift()?.process ?? thread}`;
    const isEnd = thread === undefined && f === CONCLUDE;
    const what = isEnd
      ? "(the run ends: all faults are healed, and the final checks begin)"
      : [f, named(key ?? ""), value === null ? "" : JSON.stringify(value)].join(" ");
    // A fault that waits for a system call takes effect after the calls that are listed below it.
    const { waitedMs } = fields((thread === undefined && completions.get(f)?.shift()?.value) || null);
    const delay =
      Number(waitedMs) > 0 ? ` (takes effect ${(Number(waitedMs) / 1e3).toFixed(3)} s later)` : "";
    return `${at.toFixed(3).padStart(8)} s  ${who.padEnd(10)}  ${what.replace(/ +/g, " ").trimEnd()}${delay}`;
  });
  return script.length > SHOWN_CALLS ? [...lines, `… and ${script.length - SHOWN_CALLS} more`] : lines;
}
