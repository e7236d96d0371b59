/** What hunt, sweep and suite share: the flags that spread them over machines, and the directory that they resume from. */

import { basename } from "node:path";
import { stderr, stdout } from "node:process";
import type { Command } from "commander";
import type { PlanInput } from "../../core/plan.ts";
import { UsageError } from "../../core/usage-error.ts";
import { cellsOf, parseSuite, type Suite } from "../campaign/suite/suite.ts";
import { difference, fingerprintOf, projectDifference } from "../project/fingerprint.ts";
import { Gate } from "../run/gate/gate.ts";
import { quote } from "../run/repeat-line.ts";
import { parseShard, shardName } from "../settings/shard.ts";
import { type Campaign, CampaignDirectory } from "../store/campaign-directory.ts";
import { linkedFolder } from "../store/run-files.ts";
import { SuiteDirectory } from "../store/suite-directory.ts";
import { QUEUE_TIMEOUT, type QueueFlags, queueAddress, requireQueue } from "./executor.ts";
import { gate } from "./gate.ts";
import { project } from "./project.ts";
import { warn } from "./terminal.ts";

export interface CampaignFlags extends QueueFlags {
  readonly shard?: string;
  readonly resume?: string;
  readonly jobs?: string;
  readonly store: string;
}

/** Flags that say how a campaign is run, not what: they may change when it is resumed. */
const OF_EXECUTION = [
  "resume",
  "allow",
  "queue",
  "queueTimeout",
  "jobs",
  "system",
  "shrinkBudget",
  "store",
  "json",
  "verbose",
];

export function addCampaignOptions(command: Command, resume: string): Command {
  return command
    .option("--queue <url>", "run the trials on workers (faultline worker), through redis://host:port")
    .option(
      "--queue-timeout <time>",
      `fail after this long without the queue or a matching worker (default: ${QUEUE_TIMEOUT})`,
    )
    .option("--shard <part>", "run one shard of the trials, such as 2/8; faultline merge joins the shards")
    .option("--resume <directory>", resume);
}

/** The directory of a new campaign; none if it has neither queue nor shard. Throws UsageError. */
export async function beginCampaign(
  command: Campaign["command"],
  settings: Campaign["settings"],
  flags: CampaignFlags,
): Promise<CampaignDirectory | undefined> {
  const shard = flags.shard === undefined ? undefined : parseShard(flags.shard);
  await requireQueue(flags);
  if (shard === undefined && flags.queue === undefined) return undefined;
  const started = new Date().toISOString();
  const campaign = {
    version: 1,
    command,
    started,
    shard,
    fingerprint: fingerprintOf(project()),
    settings,
  } as const;
  const directory = CampaignDirectory.create(flags.store, campaign);
  announceResume(resumeLine(command, directory.path, flags));
  return directory;
}

/** The directory that `--resume` names. `mayChange` are further flags that the command takes then. Throws UsageError. */
export async function resumeCampaign(
  command: Command,
  path: string,
  mayChange: readonly string[] = [],
): Promise<CampaignDirectory> {
  const given = command.options.filter(
    (option) => command.getOptionValueSource(option.attributeName()) === "cli",
  );
  const fixed = given.find((option) => ![...OF_EXECUTION, ...mayChange].includes(option.attributeName()));
  if (fixed !== undefined)
    throw new UsageError(
      `${fixed.long}: a ${command.name()} that is resumed keeps its settings; leave it out`,
    );
  const directory = CampaignDirectory.open(path);
  const { command: its, shard, fingerprint } = directory.campaign;
  if (its !== command.name())
    throw new UsageError(`${path} belongs to a ${its}; run npx faultline ${its} --resume ${quote(path)}`);
  const sides = [
    [`the ${its}`, fingerprint],
    ["this command", fingerprintOf(project())],
  ] as const;
  // A merge takes the shard's word for the project that its results are about.
  const refusal = shard === undefined ? undefined : projectDifference(...sides);
  if (refusal !== undefined) throw new UsageError(`${path} was started with ${refusal}`);
  const other = difference(...sides);
  if (other !== undefined) warn(`${path} was started with ${other}`);
  if (!given.some(({ long }) => long === "--store")) {
    const link = linkedFolder(directory.store);
    if (link !== undefined)
      throw new UsageError(
        `${link} is a link, which could lead out of the store of ${path}; if you trust it, add --store ${quote(directory.store)}`,
      );
    command.setOptionValue("store", directory.store);
  }
  await requireQueue(command.opts());
  return directory;
}

export function resumeLine(command: string, path: string, { queue }: QueueFlags): string {
  return `npx faultline ${command} --resume ${quote(path)}${flagsToRead(path)}${queue === undefined ? "" : ` --queue ${quote(queueAddress(queue).shown)}`}`;
}

/** What a command needs in order to take up the campaign or suite in `path`: the system's file, and allowances. */
function flagsToRead(path: string): string {
  const [file] = Object.values(project().systemFiles ?? {});
  const campaign = CampaignDirectory.isAt(path) ? CampaignDirectory.open(path).campaign : undefined;
  const plans =
    campaign === undefined || campaign.command === "suite"
      ? plansOf(
          campaign === undefined ? SuiteDirectory.open(path).suite : parseSuite(campaign.settings, path),
        )
      : [campaign.settings.input as PlanInput];
  const flags = [
    ...(file === undefined ? [] : [`--system ${quote(file)}`]),
    ...new Gate(project()).flagsFor(plans),
  ];
  return flags.map((flag) => ` ${flag}`).join("");
}

/** A suite that was begun before, fit to be run. Throws UsageError. */
export function openSuite(path: string): SuiteDirectory {
  const directory = SuiteDirectory.open(path);
  gate().require(plansOf(directory.suite), path);
  return directory;
}

/** As they are written: to complete a plan is to give it to its system's code. */
function plansOf(suite: Suite): readonly PlanInput[] {
  return cellsOf(suite, () => {}).map(({ plan }) => plan);
}

/** At the start: a process that is killed has no last word. */
export function announceResume(line: string): void {
  stderr.write(`if interrupted, resume with ${line}\n`);
}

/** For `ExecutorOptions`. */
export function lineageOf(path: string, started: string): string {
  return `${basename(path)} ${started}`;
}

/** Marks the campaign as finished, and says that a shard's verdict is not the campaign's. */
export function finishCampaign(directory: CampaignDirectory | undefined): void {
  directory?.finish();
  const shard = directory?.campaign.shard;
  if (directory !== undefined && shard !== undefined)
    stdout.write(
      `shard ${shardName(shard)} is in ${directory.path}; npx faultline merge${flagsToRead(directory.path)} gives the verdict of all\n`,
    );
}
