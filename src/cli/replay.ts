/**
 * `faultline replay`: runs a simulated run again and compares it byte for byte with its directory or its report, or,
 * given the flags of a run, runs it twice.
 */

import { existsSync, readFileSync, statSync } from "node:fs";
import { basename, dirname } from "node:path";
import { stdout } from "node:process";
import { Command } from "commander";
import pc from "picocolors";
import type { PlanInput } from "../../core/plan.ts";
import { exitCode, type RunResult } from "../../core/result.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { UsageError } from "../../core/usage-error.ts";
import { isDeterministic } from "../registry.ts";
import { quote } from "../run/repeat-line.ts";
import { firstDifference } from "../run/repeatability.ts";
import { resolve, withDefaults } from "../run/resolve.ts";
import { otherBuildNote } from "../store/build.ts";
import { digestOf, locateReport, type RunRecord, readPage, recordIn } from "../store/report-file.ts";
import { RunDirectory } from "../store/run-directory.ts";
import { gate, simulatedPlan } from "./gate.ts";
import { addJsonOption, printJson } from "./output.ts";
import { addPlanOptions, type PlanFlags, planInput } from "./plan-options.ts";
import { project } from "./project.ts";
import { printable } from "./terminal.ts";
import { tryPlan } from "./trial.ts";

const EXAMPLES = `
Examples:
  npx faultline replay                                        the newest run
  npx faultline replay store/register/2030-01-31-020000-seed7 a given run
  npx faultline replay report.html                            the run of a report that somebody sent
  npx faultline replay --workload kv --nodes 3 --seed 7       run this plan twice, and compare`;

const ONE_BUILD =
  "A seed gives the same run only in the same build: install that one to repeat it, or use check and report, which need no replay.";

export function replayCommand(): Command {
  const command = new Command("replay")
    .description("repeat a simulated run, and verify that every event is the same")
    .argument(
      "[run]",
      "run directory or report; store/latest unless flags describe a run, which is then run twice",
    )
    .addHelpText("after", EXAMPLES);
  return addJsonOption(addPlanOptions(command)).action(async (path: string | undefined, flags: PlanFlags) => {
    const input = planInput(flags);
    // `--system` alone says where the code of a stored run is.
    const described = Object.keys(input).some((field) => field !== "system");
    if (path !== undefined && described)
      throw new UsageError(`${path}: a stored run has its own plan; leave the other flags out`);
    const { place } = described ? withDefaults(input, project()) : input;
    if (!isDeterministic({ place }))
      throw new UsageError(
        `--place ${place}: only simulated runs repeat byte for byte; use faultline run for a real cluster`,
      );
    const { plan, difference, events, result, otherBuild } = await (described
      ? repeat(await remember(input))
      : replayStored(locateReport(path ?? "store/latest")));
    printJson({ identical: difference === undefined, events, difference, result, otherBuild });
    if (difference !== undefined) {
      const reason = otherBuild === undefined ? await partingOfTwo(plan) : `${otherBuild} ${ONE_BUILD}`;
      const lines = difference.split("\n").map(printable).join("\n");
      stdout.write(`${pc.red(pc.bold("DIFFERENT"))}  ${lines}\n${reason}\n`);
      process.exitCode = 1;
      return;
    }
    const identical = `${pc.green(pc.bold("IDENTICAL"))}  event for event: ${events} events`;
    if (result === undefined) stdout.write(`${identical}, as far as the stored run went\n`);
    else
      stdout.write(
        `${identical}, trace ${result.traceHash}\n${result.validity}: ${printable(result.summary)}\n`,
      );
    if (otherBuild !== undefined) stdout.write(`${otherBuild}\n`);
    process.exitCode = exitCode(result ?? { validity: "unknown", vacuous: false });
  });
}

export interface Replay {
  /** What was run again. */
  readonly plan: PlanInput;
  /** Where the two runs part, in words; undefined if they are the same. */
  readonly difference: string | undefined;
  readonly events: number;
  /** What the second run came to; undefined if the first did not end. */
  readonly result: RunResult | undefined;
  /** A sentence, if the first was made by another build. */
  readonly otherBuild?: string | undefined;
}

/** Throws UsageError. */
async function replayStored(path: string): Promise<Replay> {
  const beside = RunDirectory.find(dirname(path));
  // Where the journal is at hand, it shows the first event that differs.
  const isOfRun =
    basename(path) === "report.html" && beside !== undefined && existsSync(beside.file("history"));
  const page = isOfRun ? undefined : readPage(path);
  if (page !== undefined) {
    const record = recordIn(page, path);
    return { ...(await replayReport(record, path)), otherBuild: otherBuildNote(record.build) };
  }
  if (beside === undefined && statSync(path, { throwIfNoEntry: false })?.isFile())
    throw new UsageError(
      `${path}: is neither a report nor in a run directory; expected report.html or store/latest`,
    );
  const directory = RunDirectory.open(path);
  const otherBuild = otherBuildNote(directory.build());
  return { ...(await replayRun(directory)), otherBuild };
}

/** A report has the hash of its history, so that a difference shows, but not where it begins. */
async function replayReport({ plan: received, history, result }: RunRecord, path: string): Promise<Replay> {
  if (!isDeterministic(received))
    throw new UsageError(
      `${path}: this run was on a real cluster (${received.place}), and only simulated runs repeat byte for byte; run its plan again with: npx faultline run --plan ${quote(path)}`,
    );
  const plan = gate().admit(received, path);
  const now = await remember(plan, result === undefined ? history.events : undefined);
  const { events, hash } = digestOf(result === undefined ? now.lines.slice(0, history.events) : now.lines);
  const isSame = hash === history.hash && (result === undefined || result.traceHash === now.traceHash);
  const outcome = (count: number, ended: RunRecord["result"]): string =>
    `${count} events${ended === undefined ? "" : `, ${ended.validity}: ${ended.summary}`}`;
  const what =
    hash === history.hash ? "the histories are equal, but the traces differ" : "the histories differ";
  return {
    plan,
    difference: isSame
      ? undefined
      : `${what}\n  was: ${printable(outcome(history.events, result))}\n  now: ${printable(outcome(events, now.result))}`,
    events,
    result: result && now.result,
  };
}

/** Runs the plan of a stored run again. Throws UsageError if it was not simulated or holds nothing. */
export async function replayRun(directory: RunDirectory): Promise<Replay> {
  const plan = simulatedPlan(directory, "repeat byte for byte");
  // Also refuses what is no journal.
  const { result, history } = directory.read({ trace: [], messages: [] });
  const text = readFileSync(directory.file("history"), "utf8");
  const lines = text.slice(0, text.lastIndexOf("\n")).split("\n");
  const replay = await repeat({ input: plan, lines, traceHash: result?.traceHash });
  if (result !== undefined) return replay;
  const last = (history.events.at(-1)?.time ?? 0) / SECOND + 1;
  return { ...replay, plan: { ...plan, duration: Math.min(plan.duration, last) } };
}

interface Remembered {
  readonly input: PlanInput;
  /** The events of the history as they are journalled. */
  readonly lines: readonly string[];
  /** Undefined if the run did not end: then the history is compared as far as it goes. */
  readonly traceHash: string | undefined;
}

/** Ends the run after about `most` events: what came after a run that did not end may be hours. */
async function remember(
  input: PlanInput,
  most = Number.POSITIVE_INFINITY,
): Promise<Remembered & { readonly result: RunResult | undefined }> {
  const lines: string[] = [];
  const enough = new Error("enough events");
  const finished = await tryPlan(input, (event) => {
    // A shorter duration would not do: it decides when faults start.
    if (lines.push(JSON.stringify(event)) > most && event.type === "invoke") throw enough;
  }).catch((error: unknown) => {
    if (error !== enough) throw error;
  });
  return { input, lines, traceHash: finished?.result.traceHash, result: finished?.result };
}

async function repeat(was: Remembered): Promise<Replay> {
  const ended = was.traceHash !== undefined;
  const now = await remember(was.input, ended ? undefined : was.lines.length);
  return {
    plan: was.input,
    difference: differenceOf(was, now),
    events: was.lines.length,
    result: ended ? now.result : undefined,
  };
}

/** Whether this build repeats the run at all. */
async function partingOfTwo(input: PlanInput): Promise<string> {
  const difference = await firstDifference(resolve(input, project()), project());
  if (difference !== undefined) return `Two runs of this build differ: ${difference}`;
  return "Two runs of this build are equal, so either the stored run or the code of the system under test has changed.";
}

function differenceOf(
  was: Pick<Remembered, "lines" | "traceHash">,
  now: Pick<Remembered, "lines" | "traceHash">,
): string | undefined {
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
