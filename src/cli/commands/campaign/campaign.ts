/** What the commands of campaigns share: their flags as a session, and its events as text. */

import { stderr, stdout } from "node:process";
import type { Command } from "commander";
import { UsageError } from "../../../../core/usage-error.ts";
import { QUEUE_TIMEOUT } from "../../../campaign/executor/open.ts";
import { storeOfResumed } from "../../../campaign/lifecycle.ts";
import { Interrupted } from "../../../campaign/progress.ts";
import { search } from "../../../campaign/recheck/search.ts";
import type { CampaignEvent, Session } from "../../../campaign/session.ts";
import type { SuiteEvent } from "../../../campaign/suite/session.ts";
import { jobsOf } from "../../../flags/limits.ts";
import { holdReports, renderHeldReports } from "../../../run/held-reports.ts";
import { seconds } from "../../../settings/numbers.ts";
import { parseAddress, type QueueAddress } from "../../../settings/queue-address.ts";
import { parseShard, shardName } from "../../../settings/shard.ts";
import { deferSignals, interruption } from "../../interrupt.ts";
import { givenOptions, warnIfGiven } from "../../options/options.ts";
import { printNotice } from "../../output/lines.ts";
import { printJson } from "../../output/output.ts";
import { campaignLine, topicOf } from "../../output/progress.ts";
import { SightingLines } from "../../output/sightings.ts";
import { Status } from "../../output/status.ts";
import { SuiteLines, suiteLine } from "../../output/suite-progress.ts";
import { warn } from "../../output/terminal.ts";
import { gate, project, sources } from "../../project.ts";
import { queuePassword } from "../../queue-password.ts";
import { confirmFaults, isAttachOption } from "../run/attach.ts";
import { budgetOf, type ShrinkFlags, shrinkingLine } from "../run/shrink.ts";

export interface CampaignFlags extends ShrinkFlags {
  readonly page?: string;
  readonly queue?: string;
  readonly queueTimeout?: string;
  readonly shard?: string;
  readonly resume?: string;
  readonly jobs?: string;
  readonly build?: string;
  readonly allow?: readonly string[];
  readonly saveReference?: string;
}

/** Flags that say how a campaign is run, not what: they may change when it is resumed. */
const OF_EXECUTION =
  "allow config jobs json open page queue queueTimeout resume shrinkBudget store system verbose";

/** Throws UsageError. */
export function queueAddress(url: string): QueueAddress {
  return parseAddress(url, queuePassword());
}

export function addQueueOptions(command: Command): Command {
  return command
    .option("--queue <url>", "send the runs to workers (faultline worker), through redis://host:port")
    .option(
      "--queue-timeout <time>",
      `fail after this long without the queue or a matching worker (default: ${QUEUE_TIMEOUT}s)`,
    );
}

export function addShardOptions(
  command: Command,
  resume = "continue an interrupted command that was started with --queue or --shard",
): Command {
  return command
    .option(
      "--shard <part>",
      "make one part of the runs, such as 2/8 for the second of eight; faultline merge joins the parts",
    )
    .option("--resume <directory>", resume);
}

/**
 * The flags of a campaign's command. One that is resumed has the store of its directory, and takes only `mayChange` of
 * the flags that say what is run. Throws UsageError.
 */
export function campaignFlags(command: Command, mayChange: readonly string[] = []): CampaignFlags {
  const { resume: path } = command.opts<CampaignFlags>();
  if (path === undefined) return command.opts();
  const given = givenOptions(command);
  const free = [...OF_EXECUTION.split(" "), ...mayChange];
  const fixed =
    command.args[0] ??
    given.find((option) => !free.includes(option.attributeName()) && !isAttachOption(option))?.long;
  if (fixed !== undefined)
    throw new UsageError(`${fixed}: a ${command.name()} that is resumed keeps its settings; leave it out`);
  const flags = command.opts<CampaignFlags>();
  if (given.some(({ long }) => long === "--store")) return flags;
  return { ...flags, store: storeOfResumed(path, flags.store) };
}

/**
 * The session that the flags describe. `show` prints the events that are not common to all campaigns. Throws
 * UsageError.
 */
export function sessionOf<Own extends { readonly kind: string } = never>(
  flags: CampaignFlags,
  show?: (event: Own) => void,
): Session<Own> {
  const { store, queue, jobs, shard, shrinkBudget } = flags;
  const timeout = seconds("--queue-timeout", flags.queueTimeout);
  if (queue === undefined) warnIfGiven({ "--queue-timeout": timeout }, "there is no --queue");
  else if (timeout !== undefined && timeout < 3)
    throw new UsageError(`--queue-timeout: ${flags.queueTimeout} is too short; at least 3s`);
  else warnIfGiven({ "--jobs": jobs }, "with --queue, each worker has its own");
  return {
    project: project(),
    sources: sources(),
    gate: gate(),
    confirm: (plans) => confirmFaults(plans, project(), queue),
    store,
    page: flags.page,
    resume: flags.resume,
    jobs: jobs === undefined ? undefined : jobsOf(flags),
    queue: queue === undefined ? undefined : { address: queueAddress(queue), timeout },
    shard: shard === undefined ? undefined : parseShard(shard),
    shrinkBudget: shrinkBudget === undefined ? undefined : budgetOf(flags),
    signal: interruption(),
    search,
    notify: listener(flags, show as (event: unknown) => void),
  };
}

/**
 * Gives the outcome to `finish`, which prints it and returns what is left for `--json`. An interrupted campaign has one
 * too, and then still rejects.
 */
export async function finishing<Outcome, Json>(
  campaign: Promise<Outcome>,
  finish: (outcome: Outcome) => Json,
): Promise<Json> {
  try {
    return finish(await campaign);
  } catch (error) {
    const json = error instanceof Interrupted && error.outcome && finish(error.outcome as Outcome);
    if (json) printJson(json);
    throw error;
  } finally {
    await renderHeldReports();
  }
}

function listener(
  { queue, shard, resume }: CampaignFlags,
  show?: (event: unknown) => void,
): (event: unknown) => void {
  const status = new Status();
  const suite = new SuiteLines();
  const sightings = new SightingLines(printNotice);
  return (reported) => {
    const event = reported as CampaignEvent | SuiteEvent;
    if (event.kind === "stopped" || event.kind === "shrunk") status.clear();
    if (event.kind === "stopped") sightings.cancel();
    if (event.kind === "progress")
      status.update((takeTask, isLog) => {
        if (event.cells === undefined) return campaignLine(event);
        return isLog ? suiteLine(event, event.cells, takeTask) : suite.live(event, event.cells, takeTask);
      }, topicOf(event));
    else if (event.kind === "cells") suite.begin(event);
    else if (event.kind === "cell") printNotice(suite.finished(event));
    else if (event.kind === "shrinking")
      status.update((takeTask, isLog) => {
        // Shrinking is a step of the review, and a line of a log names only one stage.
        if (isLog) takeTask();
        return shrinkingLine(event.best, event.cpuSeconds, event.budget);
      }, "shrinking");
    else if (event.kind === "warning") warn(event.message);
    else if (event.kind === "sighted") sightings.show(event, suite.hasFailure);
    // The review stores and shrinks runs, and its summary comes before their reports.
    else if (event.kind === "stopped") holdReports();
    else if (event.kind === "started") {
      // A campaign that goes on may take hours, in which its reports are opened or its process is killed.
      if (event.endsAtFinding) holdReports();
      deferSignals();
      // This is printed at the start, since a process that is killed cannot print it.
      if (event.resume !== undefined && resume === undefined && (queue ?? shard) !== undefined)
        stderr.write(`if interrupted, resume with ${event.resume}\n`);
    } else if (event.kind === "shard-finished")
      stdout.write(
        `shard ${shardName(event.shard)} is in ${event.path}; ${event.merge} gives the verdict of all\n`,
      );
    else if (event.kind !== "shrunk") show?.(event);
  };
}
