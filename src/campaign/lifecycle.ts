/** How a campaign of any kind is started, resumed, and merged from its shards. */

import { existsSync, realpathSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import type { z } from "zod";
import type { PlanInput } from "../../core/plan.ts";
import { UncheckedPlan } from "../../core/result/schemas.ts";
import { UsageError } from "../../core/usage-error.ts";
import type { Spent } from "../run/cpu-budget.ts";
import type { Gate } from "../run/gate/gate.ts";
import { variableDigests } from "../run/outside/variables.ts";
import { allowFlags, projectFlags, quote } from "../run/repeat-line.ts";
import { type Shard, WHOLE } from "../settings/shard.ts";
import { CampaignDirectory, type Campaign as Stored } from "../store/campaign-directory.ts";
import { fingerprintOf } from "../store/fingerprint.ts";
import { RunDirectory } from "../store/run-directory.ts";
import { linkedFolder } from "../store/run-files.ts";
import type { Shards } from "../store/shards.ts";
import { type Campaign, conduct, type Journal, type Ledger } from "./engine.ts";
import { adoptRun, type Move, parseMoved, type RunNames } from "./executor/moved-run.ts";
import { requireQueue } from "./executor/open.ts";
import { requireSameProject, requireSameSetup } from "./same-code.ts";
import type { Session } from "./session.ts";

/** Sweep, hunt, zoo or tune. Its functions throw UsageError, and write nothing. */
export interface CampaignKind<Settings, Entry, Outcome, Event = never>
  extends Merging<Settings, Entry, Outcome, Event> {
  /** Opens the campaign. A shard may have no outcome of its own. */
  open(settings: Settings, session: Session<Event>, origin: Origin): Campaign<Entry, Outcome | undefined>;
}

/**
 * The part of a campaign that merges shards. A suite has only this part, since it starts and resumes from its own
 * directory.
 */
export interface Merging<Settings, Entry, Outcome, Event = never> {
  readonly command: Stored["command"];
  /** The settings that the directory was created with, after they have passed the gate. */
  settings(directory: CampaignDirectory, gate: Gate): Settings;
  /** The schema of a line of trials.jsonl. `plan` is the gate's schema. */
  entry(plan: z.ZodType<PlanInput>): z.ZodType<Entry>;
  /** The ledger of all shards together. This machine may lack what is needed to run their trials. */
  join(
    settings: Settings,
    session: Session<Event>,
    shards: readonly Part<Entry>[],
  ): Joint<Entry, Outcome | undefined>;
}

export interface Origin {
  /** When the campaign started, in ISO 8601. */
  readonly started: string;
  readonly shard: Shard;
}

/** Of the campaign that these are the shards of. */
export function originOfAll(shards: readonly Origin[]): Origin {
  return { started: shards.map(({ started }) => started).sort()[0] as string, shard: WHOLE };
}

/** A shard that is merged. */
export interface Part<Entry> extends Origin, Pick<Journal<Entry>, "path" | "replay"> {
  /** The error for a shard that lacks trials. */
  incomplete(): UsageError;
}

export interface Joint<Entry, Outcome> extends Ledger<Entry, Outcome> {
  /** The runs of an entry that the conclusion will show. They are copied into the store before it is absorbed. */
  runsOf?(entry: Entry): readonly RunNames[];
}

type Recording<Entry> = Pick<Merging<unknown, Entry, unknown>, "entry">;

/**
 * Resumes the directory that the session names; if any of `limits` is set, they replace those that it began with.
 * Otherwise it starts with `fresh` settings, and records the trials if there is a queue or a shard. Rejects with
 * UsageError before anything is written.
 */
export async function runCampaign<Settings extends Stored["settings"], Entry, Outcome, Event>(
  kind: Omit<CampaignKind<Settings, Entry, Outcome, Event>, "join">,
  session: Session<Event>,
  fresh: () => Settings,
  limits: { readonly [limit in "budget" | "trials"]?: number | undefined } = {},
): Promise<Outcome | undefined> {
  const { shard, queue, resume } = session;
  const earlier = resume === undefined ? undefined : reopenDirectory(kind.command, resume, session);
  const changes = (limits.budget ?? limits.trials) === undefined ? {} : limits;
  const settings = earlier ? { ...kind.settings(earlier, session.gate), ...changes } : fresh();
  const origin = earlier ? originOf(earlier) : { started: new Date().toISOString(), shard: shard ?? WHOLE };
  const campaign = kind.open(settings, session, origin);
  if (earlier) await requireSameSetup(kind.command, earlier.path, earlier.campaign, campaign.plans, session);
  await requireQueue(session);
  const directory =
    earlier ?? ((shard ?? queue) && createDirectory(kind.command, settings, session, origin.started));
  return conduct(campaign, session, directory && journalIn(directory, kind, campaign.plans, session));
}

export function createDirectory(
  command: Stored["command"],
  settings: Stored["settings"],
  { project, store, shard }: Session,
  started: string,
): CampaignDirectory {
  const code = { fingerprint: fingerprintOf(project), variables: variableDigests(project) };
  return CampaignDirectory.create(store, { command, started, shard, ...code, settings });
}

/** Throws UsageError. */
export function reopenDirectory(command: string, path: string, session: Session): CampaignDirectory {
  const directory = CampaignDirectory.open(path);
  const { command: its, fingerprint } = directory.campaign;
  if (its !== command)
    throw new UsageError(`${path} belongs to a ${its}; run npx faultline ${its} --resume ${quote(path)}`);
  requireSameProject(its, path, fingerprint, session);
  return directory;
}

/** Concludes as if the campaign had run without shards. Rejects with UsageError. */
export async function merge<Settings, Entry, Outcome, Event>(
  kind: Merging<Settings, Entry, Outcome, Event>,
  shards: Shards,
  session: Session<Event>,
): Promise<Outcome> {
  RunDirectory.requireWritable(session.store);
  const { build } = shards[0].campaign.fingerprint;
  if (build !== fingerprintOf(session.project).build) {
    const message = `the shards were made by another build, ${build}; their seeds may give other runs here`;
    session.notify({ kind: "warning", message });
  }
  const parts = shards.map(
    (shard): Part<Entry> => ({
      ...originOf(shard),
      path: shard.path,
      replay: (ledger) => replay(entriesIn<Entry>(shard, kind, session), ledger),
      incomplete: () =>
        new UsageError(
          `${shard.path}: trials.jsonl lacks runs; complete it with npx faultline ${kind.command} --resume ${quote(shard.path)}`,
        ),
    }),
  );
  const joint = kind.join(kind.settings(shards[0], session.gate), session, parts);
  const total = { seconds: 0, cpuSeconds: 0 };
  for (const shard of shards) {
    let spent = NOTHING;
    for (const entry of entriesIn<Entry>(shard, kind, session)) {
      spent = spentAt(entry) ?? spent;
      joint.absorb(await withRuns(entry, joint.runsOf?.(entry) ?? [], shard, session));
    }
    total.seconds += spent.seconds;
    total.cpuSeconds += spent.cpuSeconds;
  }
  return (await joint.conclude(total)) as Outcome;
}

const NOTHING: Spent = { seconds: 0, cpuSeconds: 0 };

/** The store that holds the directory of a campaign or a night, or else the `usual` store. Throws UsageError. */
export function storeOfResumed(path: string, usual: string): string {
  const isCampaign = CampaignDirectory.isAt(path);
  const store = isCampaign ? CampaignDirectory.open(path).store : join(path, "..", "..", "..");
  const isNight = existsSync(path) && basename(resolve(path, "..", "..")) === "suites";
  if (!isCampaign && (!isNight || resolve(store) === resolve(usual))) return usual;
  const link = linkedFolder(store);
  if (link === undefined) return store;
  throw new UsageError(
    `${link} is a link, which could lead out of the store of ${path}; if you trust it, add --store ${quote(store)}`,
  );
}

function originOf({ campaign: { started, shard = WHOLE } }: CampaignDirectory): Origin {
  return { started, shard };
}

function entriesIn<Entry>(
  directory: CampaignDirectory,
  kind: Recording<Entry>,
  { gate }: Session,
): Iterable<Entry> {
  return directory.trials(kind.entry(gate.schema(directory.path)));
}

/** What the campaign had spent so far, if the entry is one that ends a trial. */
function spentAt(entry: unknown): Spent | undefined {
  const { seconds = 0, cpuSeconds } = entry as Partial<Spent>;
  return cpuSeconds === undefined ? undefined : { seconds, cpuSeconds };
}

function replay<Entry>(entries: Iterable<Entry>, ledger: { absorb(entry: Entry): void }): Spent {
  let spent = NOTHING;
  for (const entry of entries) {
    ledger.absorb(entry);
    spent = spentAt(entry) ?? spent;
  }
  return spent;
}

function journalIn<Entry>(
  directory: CampaignDirectory,
  kind: Recording<Entry>,
  plans: readonly PlanInput[],
  session: Session,
): Journal<Entry> {
  const { path, campaign } = directory;
  const schema = kind.entry(UncheckedPlan);
  return {
    path,
    started: campaign.started,
    resume: resumeLine(campaign.command, path, plans, session),
    replay: (ledger) => replay(entriesIn<Entry>(directory, kind, session), ledger),
    append: (entry) => directory.append(schema, entry),
    finish: () => finishDirectory(directory, plans, session),
  };
}

export function finishDirectory(
  directory: CampaignDirectory,
  plans: readonly PlanInput[],
  session: Session,
): void {
  directory.finish();
  const { shard } = directory.campaign;
  const line = `npx faultline merge${flagsToRead(plans, session)}`;
  if (shard !== undefined)
    session.notify({ kind: "shard-finished", shard, path: directory.path, merge: line });
}

export function resumeLine(
  command: string,
  path: string,
  plans: readonly PlanInput[],
  session: Pick<Session, "project" | "queue">,
  flags: readonly string[] = [],
): string {
  const own = [...flags, ...(session.project.flags ?? [])].map((flag) => ` ${flag}`).join("");
  const queue = session.queue === undefined ? "" : ` --queue ${quote(session.queue.address.shown)}`;
  return `npx faultline ${command} --resume ${quote(path)}${flagsToRead(plans, session)}${queue}${own}`;
}

/** The flags that a command needs to resume or merge a campaign of these plans: the system's file, and allowances. */
function flagsToRead(plans: readonly PlanInput[], { project }: Pick<Session, "project">): string {
  return [...projectFlags(project), ...allowFlags(plans, project)].map((flag) => ` ${flag}`).join("");
}

/** `entry` of `shard`, with its `runs` in the session's store. Throws UsageError if one is missing. */
async function withRuns<Entry>(
  entry: Entry,
  runs: readonly RunNames[],
  shard: CampaignDirectory,
  session: Session,
): Promise<Entry> {
  const moves: Move[] = [];
  for (const from of runs) {
    // The shard's store may have been moved or renamed since.
    const path = join(shard.store, basename(dirname(from.path)), basename(from.path));
    // Neither `..` nor a link may lead out of the store.
    if (
      RunDirectory.find(path) === undefined ||
      dirname(dirname(realpathSync(path))) !== realpathSync(shard.store)
    )
      throw new UsageError(
        `${path} is missing, a run of the shard in ${shard.path}; a merge needs the whole store of each shard`,
      );
    moves.push(
      resolve(shard.store) === resolve(session.store)
        ? { from, to: { path, repeat: from.repeat.replaceAll(from.path, () => path) } }
        : await adoptRun(path, from, session),
    );
  }
  return moves.length === 0 ? entry : parseMoved(JSON.stringify(entry), moves);
}
