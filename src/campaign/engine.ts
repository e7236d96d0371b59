/**
 * The engine of every campaign. A source hands trials to an executor. Their results are appended to a journal and
 * folded into a ledger, which computes the conclusion. Resuming folds the journal again, and then continues.
 */

import { randomUUID } from "node:crypto";
import { basename } from "node:path";
import { fitsOnDisk } from "../../cluster/full-disk.ts";
import type { PlanInput } from "../../core/plan.ts";
import { asTask } from "../../core/runner/tasks.ts";
import { Cutoff } from "../../core/runtime/cutoff.ts";
import { UsageError } from "../../core/usage-error.ts";
import { ATTACHED } from "../attached/backend.ts";
import { requireSameCluster } from "../findings/backends/clusters.ts";
import { isInterrupted } from "../findings/session.ts";
import { systemOf } from "../registry.ts";
import type { Spent } from "../run/cpu-budget.ts";
import { remarksOn } from "../run/remarks.ts";
import { frameOf, placeIn } from "../run/resolve.ts";
import { BegunRuns } from "./executor/begun-runs.ts";
import { type Executor, OutOfTime } from "./executor/executor.ts";
import { type Needs, openExecutor } from "./executor/open.ts";
import { Interrupted, type Progress, type Tally } from "./progress.ts";
import type { Session } from "./session.ts";
import { type Sighted, SightingReporter } from "./sighted.ts";

export interface Ledger<Entry, Outcome> {
  absorb(entry: Entry): void;
  /** Once the session's signal is aborted, it reports what is known without further runs, and is never valid. */
  conclude(spent: Spent): Promise<Outcome>;
}

/** What the engine gives a source to run a trial with. */
export interface Engine<Entry> {
  readonly executor: Pick<Executor, "run" | "machines">;
  spent(): Spent;
  /** Seconds until the budget ends. */
  remaining(): number;
  /** Cuts running trials short, soon after the budget has ended or at an interruption. The executor heeds it by itself. */
  readonly cutoff: Cutoff;
  /** Undefined unless the campaign can be resumed. The executor adds its own runs. */
  readonly begun?: BegunRuns | undefined;
  /** Appends the entry to the journal, and folds it into the ledger. */
  record(entry: Entry): void;
  /** Reports violations that no entry has yet. */
  sight?(sighted: Sighted): void;
}

export interface Campaign<Entry, Outcome> extends Ledger<Entry, Outcome>, Needs {
  /** The number of seconds after which no new trial starts, and running ones are cut short. */
  readonly budget?: number | undefined;
  /** Whether its first finding ends it. */
  readonly endsAtFinding?: boolean;
  readonly tally: Tally;
  /** The campaign's own account of its progress. `estimate` is the seconds that are left by the mean time of all trials. */
  progress?(estimate: number | undefined): Pick<Progress, "cells" | "secondsLeft">;
  /** Called after the existing journal has been folded into the ledger. */
  start?(engine: Engine<Entry>): void;
  /** Starts the next trial, if there is one, and resolves when its result is recorded. */
  next(engine: Engine<Entry>): Promise<void> | undefined;
  /** Like `next`, for trials that an interruption left unfinished. It is called even if the budget is used up. */
  reopen?(engine: Engine<Entry>): Promise<void> | undefined;
  /** The violations in an entry that has just been recorded. They are reported at once. */
  sightingIn?(entry: Entry): Sighted | undefined;
  /** Records the last entries, once no trial runs any more. */
  settle?(engine: Engine<Entry>): void;
  /** Writes the state that must outlast the process, besides the journal. Called every minute, and at the end. */
  save?(): void;
  /** Called when no more trials run, before the conclusion. */
  stop?(): void;
}

export interface Journal<Entry> {
  readonly path: string;
  /** When the campaign started, in ISO 8601. */
  readonly started: string;
  /** The command that resumes it. */
  readonly resume: string;
  /** Folds the existing entries into `ledger`, and returns what they cost. */
  replay(ledger: Pick<Ledger<Entry, unknown>, "absorb">): Spent;
  append(entry: Entry): void;
  /** Called after the conclusion. */
  finish(): void;
}

/** The interval between progress reports, in milliseconds. */
const REPORTING = 250;
const SAVING = 60_000;
/** Seconds after the budget in which running trials may still finish. */
const GRACE = 2;

/**
 * Runs a campaign to its conclusion. Trials that are cut short are awaited, since their histories may have violations. If
 * the session's signal is aborted, the campaign concludes early and rejects with Interrupted.
 */
export async function conduct<Entry, Outcome>(
  campaign: Campaign<Entry, Outcome>,
  session: Session,
  journal?: Journal<Entry>,
): Promise<Outcome> {
  const before = journal?.replay(campaign) ?? { seconds: 0, cpuSeconds: 0 };
  const resumed = campaign.tally.done;
  const attached = campaign.plans.filter((plan) => placeIn(plan, session.project) === ATTACHED);
  for (const system of new Set(attached.map((plan) => systemOf(plan, session.project).name)))
    requireSameCluster(system, session.store, session.project);
  await session.confirm?.(campaign.plans);
  for (const message of new Set(campaign.plans.flatMap((plan) => remarksFor(plan, session))))
    session.notify({ kind: "warning", message });
  const lineage = journal === undefined ? randomUUID() : `${basename(journal.path)} ${journal.started}`;
  const begun = journal && (await BegunRuns.open(journal.path, session));
  const started = Date.now();
  const cutoff = new Cutoff();
  const seconds = (): number => before.seconds + (Date.now() - started) / 1_000;
  let isOver = false;
  let isJournalWhole = true;
  const sightings = new SightingReporter((event) => isOver || session.notify(event), seconds);
  const sight = (sighted: Sighted): void => sightings.sight(sighted);
  const executor = await openExecutor(session, campaign, lineage, cutoff, sight, begun, journal?.path);
  const engine: Engine<Entry> = {
    executor,
    cutoff,
    begun,
    sight,
    spent: () => ({ seconds: seconds(), cpuSeconds: before.cpuSeconds + executor.cpuSeconds() }),
    remaining: () => (campaign.budget ?? Number.POSITIVE_INFINITY) - seconds(),
    record(entry) {
      // A trial that outlasts an error of the campaign runs again when the campaign is resumed.
      if (isOver) return;
      isJournalWhole &&= fitsOnDisk(() => journal?.append(entry));
      campaign.absorb(entry);
      const sighted = campaign.sightingIn?.(entry);
      if (sighted !== undefined) sightings.record(sighted);
    },
  };
  const progress = (): Progress => {
    const { tally } = campaign;
    const each = (seconds() - before.seconds) / (tally.done - resumed);
    const byTrials = tally.planned === undefined ? Infinity : (tally.planned - tally.done) * each;
    // A budget is a limit. It says how long a campaign lasts only if nothing else ends it.
    const isKnown = tally.cases === undefined && (tally.planned === undefined || tally.done > resumed);
    const estimate = isKnown ? byTrials : undefined;
    const own = campaign.progress?.(estimate) ?? { secondsLeft: estimate };
    const left = Math.max(0, Math.min(own.secondsLeft ?? Number.NaN, engine.remaining()));
    return {
      ...tally,
      ...own,
      seconds: seconds(),
      budget: Number.isFinite(campaign.budget) ? campaign.budget : undefined,
      secondsLeft: Number.isFinite(left) ? left : undefined,
    };
  };
  const step = async (): Promise<boolean> => {
    if (isOver || cutoff.cause !== undefined) return false;
    const trial = campaign.reopen?.(engine) ?? (engine.remaining() > 0 ? campaign.next(engine) : undefined);
    await trial?.catch((error: unknown) => {
      if (!(error instanceof OutOfTime)) throw error;
    });
    return trial !== undefined;
  };
  const timers = [
    setInterval(() => session.notify({ kind: "progress", ...progress() }), REPORTING),
    setInterval(() => engine.remaining() < -GRACE && cutoff.cut("budget"), REPORTING),
    setInterval(() => campaign.save?.(), SAVING),
  ];
  const stopFollowing = cutoff.follow(session.signal);
  let spent: Spent;
  try {
    session.notify({
      kind: "started",
      resume: journal?.resume,
      endsAtFinding: campaign.endsAtFinding === true,
    });
    campaign.start?.(engine);
    await executor.saturate(step);
    campaign.settle?.(engine);
    spent = engine.spent();
    for (const signature of cutoff.cause === undefined ? [] : sightings.undecided) {
      const message = `${signature} was neither confirmed nor dismissed before the search ended, and is not in its verdict`;
      session.notify({ kind: "warning", message });
    }
  } finally {
    isOver = true;
    stopFollowing();
    for (const timer of timers) clearInterval(timer);
    campaign.save?.();
    campaign.stop?.();
    await executor.close();
    session.notify({ kind: "stopped" });
  }
  const outcome = await asTask("reviewing the results", () => campaign.conclude(spent)).catch(
    (error: unknown) => {
      // Too few trials may have run for a conclusion.
      if (!(error instanceof UsageError && isInterrupted(session))) throw error;
    },
  );
  if (isInterrupted(session))
    throw new Interrupted(progress(), journal?.resume, session.signal?.reason, outcome);
  // A shard that lacks entries must be resumed before it is merged.
  if (isJournalWhole) fitsOnDisk(() => journal?.finish());
  return outcome as Outcome;
}

/** The output of a campaign does not show the remarks of its trials. */
function remarksFor(input: PlanInput, { project }: Session): string[] {
  try {
    const { system, plan } = frameOf({ ...input, faults: [] }, project);
    return remarksOn(system, plan);
  } catch (error) {
    // The trials report a plan that cannot run.
    if (error instanceof UsageError) return [];
    throw error;
  }
}
