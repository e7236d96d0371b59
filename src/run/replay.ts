/** Runs a simulated run again, and compares it byte for byte with its directory, its report, or a first run. */

import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Coverage } from "../../core/cluster/coverage.ts";
import { History } from "../../core/history/history.ts";
import { NEMESIS } from "../../core/history/op.ts";
import type { Plan, PlanInput } from "../../core/plan.ts";
import type { RunResult } from "../../core/result.ts";
import type { Run, Sink } from "../../core/runner/run.ts";
import { Cutoff } from "../../core/runtime/cutoff.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { UsageError } from "../../core/usage-error.ts";
import type { Story } from "../../reports/explain/story.ts";
import type { Project } from "../project/config.ts";
import { isDeterministic } from "../registry.ts";
import { otherBuildNote, otherNodeNote } from "../store/build.ts";
import { wholeText } from "../store/file-pieces.ts";
import { journalLine } from "../store/journal.ts";
import { currentEvent } from "../store/migrations/runs.ts";
import { openRun } from "../store/open-run.ts";
import { otherPlatformNote } from "../store/platform.ts";
import { digestOf, locateReport, type RunRecord } from "../store/report-file.ts";
import { RunDirectory } from "../store/run-directory.ts";
import { OPENING, withSecrets } from "../store/secrets/references.ts";
import type { Gate } from "./gate/gate.ts";
import { simulatedPlan } from "./gate/stored-plan.ts";
import { projectFlags, quote } from "./repeat-line.ts";
import { firstDifference, ONLY_THE_FIRST } from "./repeatability.ts";
import { resolve, resolveAll } from "./resolve.ts";
import { storedStory } from "./run-report.ts";
import { runAndStore, runInMemory } from "./stored-run.ts";

/** A run that can be replayed. */
export interface Replayable {
  /** The plan, after it has passed the gate. */
  readonly plan: Plan;
  /** Undefined for a report by itself, and for a run that was not stored. */
  readonly directory?: RunDirectory;
  /** A warning, if the run was made by another build. */
  readonly otherBuild?: string | undefined;
  /** A warning, if it was made with another Node. */
  readonly otherNode?: string | undefined;
  replay(): Promise<Replay>;
  /** The events that a replay has to repeat. A report has only their hash, so it is replayed, and has none. */
  journal(): Promise<Journal | "differs" | undefined>;
}

interface Journal extends Pick<RunResult, "outOfMemory"> {
  /** The events of the history as JSON, with their secrets. */
  readonly lines: readonly string[];
  /** False if the run was interrupted. */
  readonly isWhole: boolean;
}

export interface Replay {
  /** The plan that was replayed. */
  readonly plan: Plan;
  /** Describes where the two runs diverge; undefined if they are equal. */
  readonly difference: string | undefined;
  /** A warning, if the stored run had other binaries or another processor. */
  readonly otherPlatform?: string | undefined;
  readonly events: number;
  /** The result of the second run; undefined if the first did not finish. */
  readonly result: RunResult | undefined;
  readonly coverage: Coverage | undefined;
}

/** `given` is a run directory or a report. Throws UsageError. */
export function storedRun(given: string, project: Project, gate: Gate): Replayable {
  const path = locateReport(given);
  const opened = openRun(path);
  if (!(opened instanceof RunDirectory)) {
    const record = opened;
    if (!isDeterministic(record.plan))
      throw new UsageError(
        `${path}: this run was on a real cluster (${record.plan.place}), and only simulated runs repeat byte for byte; run its plan again with: ${["npx faultline run --plan", quote(path), ...projectFlags(project)].join(" ")}`,
      );
    const plan = gate.admit(record.plan, path);
    return {
      plan,
      otherBuild: otherBuildNote(record.build),
      otherNode: otherNodeNote(record.build),
      replay: () => replayReport(plan, record, project),
      journal: async () => ((await replayReport(plan, record, project)).difference ? "differs" : undefined),
    };
  }
  const directory = opened;
  const plan = simulatedPlan(directory, gate, "repeat byte for byte");
  const build = directory.build();
  return {
    plan,
    directory,
    otherBuild: otherBuildNote(build),
    otherNode: otherNodeNote(build),
    replay: () => replayRun(plan, directory, project),
    journal: async () => {
      const { result } = directory.read({ history: new History([]), trace: [], messages: [] });
      return {
        lines: linesOf(directory),
        isWhole: result !== undefined && !result.cutShort,
        outOfMemory: result?.outOfMemory,
      };
    },
  };
}

/** A run without a directory is stored for a moment, since its story needs its messages and logs. */
export async function storyOfReplay(
  { plan, directory }: Replayable,
  project: Project,
): Promise<Story | undefined> {
  if (directory !== undefined) return storedStory(directory.path, project);
  using store = mkdtempDisposableSync(join(tmpdir(), "faultline-replay-"));
  const run = await runAndStore(plan, project, store.path);
  return storedStory(run.directory.path, project, run);
}

/** A run that is made twice. Throws UsageError. */
export function newRun(input: PlanInput, project: Project): Replayable {
  const plan = resolve(input, project);
  return {
    plan,
    replay: async () => repeat(plan, await remember(plan, project), project),
    journal: async () => undefined,
  };
}

/** A report holds only the hash of its history, so a replay detects a difference but cannot locate it. */
async function replayReport(
  plan: Plan,
  { history, result, platform }: RunRecord,
  project: Project,
): Promise<Replay> {
  const isWhole = result !== undefined && !result.cutShort;
  const now = await remember(plan, project, result ?? {}, isWhole ? undefined : history.events);
  const lines = isWhole ? now.lines : now.lines.slice(0, history.events);
  const plain = digestOf(lines);
  // The hash is that of the journal, which has references in place of secrets.
  const { events, hash } =
    plain.hash === history.hash ? plain : digestOf(lines.map((line) => journalLine(JSON.parse(line))));
  const isSame = hash === history.hash && (!isWhole || result.traceHash === now.traceHash);
  const outcome = (count: number, ended: RunRecord["result"]): string =>
    `${count} events${ended === undefined ? "" : `, ${ended.validity}: ${ended.summary}`}`.replaceAll(
      "\n",
      " ",
    );
  const what =
    hash === history.hash ? "the histories are equal, but the traces differ" : "the histories differ";
  return {
    plan,
    difference: isSame
      ? undefined
      : `${what}\n  was: ${outcome(history.events, result)}\n  now: ${outcome(events, now.run.result)}`,
    otherPlatform: otherPlatformNote(platform, now.run.result.platform),
    events,
    result: result && now.run.result,
    coverage: now.run.coverage,
  };
}

/** `plan` is that of `directory`. Throws UsageError if that holds nothing. */
export async function replayRun(plan: Plan, directory: RunDirectory, project: Project): Promise<Replay> {
  // This also rejects a file that is not a journal.
  const { result, history } = directory.read({ trace: [], messages: [] });
  const replay = await repeat(
    plan,
    {
      lines: linesOf(directory),
      traceHash: result?.cutShort ? undefined : result?.traceHash,
      outOfMemory: result?.outOfMemory,
    },
    project,
  );
  if (result !== undefined)
    return { ...replay, otherPlatform: otherPlatformNote(result.platform, replay.result?.platform) };
  const last = (history.events.at(-1)?.time ?? 0) / SECOND + 1;
  return { ...replay, result: undefined, plan: { ...plan, duration: Math.min(plan.duration, last) } };
}

function linesOf(directory: RunDirectory): string[] {
  const text = wholeText(directory.file("history"), 2);
  const whole = (line: string): string =>
    JSON.stringify(currentEvent(withSecrets(JSON.parse(line), `${directory.path}: the history`)));
  return text
    .split("\n")
    .slice(0, -1)
    .map((line) => (line.includes(OPENING) || line.includes(`"process":${NEMESIS},`) ? whole(line) : line));
}

interface Remembered extends Pick<RunResult, "outOfMemory"> {
  /** The events of the history as they are journalled. */
  readonly lines: readonly string[];
  /** Undefined if the run did not end: then the history is compared as far as it goes. */
  readonly traceHash: string | undefined;
}

/** Stops after about `most` events, since the rest of an unfinished run may take hours. */
async function remember(
  plan: Plan,
  project: Project,
  replayed?: Sink["replayed"],
  most = Number.POSITIVE_INFINITY,
): Promise<Remembered & { readonly run: Run }> {
  const lines: string[] = [];
  const cutoff = new Cutoff();
  const record: Sink["record"] = (event) => {
    // A shorter duration would not do: it decides when faults start.
    if (lines.push(JSON.stringify(event)) > most) cutoff.cut("interruption");
  };
  const run = await runInMemory(plan, project, record, { replayed, cutoff });
  return { lines, traceHash: run.result.traceHash, outOfMemory: run.result.outOfMemory, run };
}

async function repeat(plan: Plan, was: Remembered, project: Project): Promise<Replay> {
  const ended = was.traceHash !== undefined;
  const now = await remember(plan, project, was, ended ? undefined : was.lines.length);
  return {
    plan,
    difference: differenceOf(was, now),
    events: was.lines.length,
    result: now.run.result,
    coverage: now.run.coverage,
  };
}

/** Runs the plan twice, and describes whether this build is deterministic. */
export async function differenceOfTwoRuns(plan: Plan, project: Project, isStored: boolean): Promise<string> {
  const difference = await firstDifference(resolveAll(plan, project));
  if (difference !== undefined) return `Two runs of this build differ: ${difference}`;
  if (!isStored) return `Two more runs are equal: ${ONLY_THE_FIRST}`;
  return "Two runs of this build are equal, so either the stored run or the code of the system under test has changed.";
}

function differenceOf(was: Remembered, now: Remembered): string | undefined {
  const ended = was.traceHash !== undefined;
  const length = ended ? Math.max(was.lines.length, now.lines.length) : was.lines.length;
  for (let i = 0; i < length; i++) {
    if (was.lines[i] !== now.lines[i])
      return `from event ${i} on\n  was: ${was.lines[i] ?? "(nothing)"}\n  now: ${now.lines[i] ?? "(nothing)"}`;
  }
  if (ended && was.traceHash !== now.traceHash)
    return `the histories are equal, but the trace hash was ${was.traceHash} and is ${now.traceHash}`;
  return undefined;
}
