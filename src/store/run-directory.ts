/**
 * A run on disk: one directory per run, `STORE/WORKLOAD/TIME-SEED/`, and `STORE/latest` pointing at the newest.
 *
 *   plan.json      the plan: alone enough to repeat a simulated run
 *   build.json     the build of Faultline that made it
 *   commit.json    what was checked out, if the system is a project's own
 *   system.json    what --system said, if it named a file: for repeat lines, and never loaded
 *   history.jsonl  the journal, written while the run goes on
 *   probes.jsonl   the probes, if the run measured outages
 *   requests.jsonl the requests with the times at which they were due, if the load was steady
 *   trace.jsonl    what nodes traced: elections, commits, snapshots, fault spans
 *   messages.jsonl messages between hosts, if the backend can see them
 *   files.jsonl    what guests did to their files, if the run failed
 *   usage.jsonl    the memory and the CPU time of real nodes, written while the run goes on
 *   members/       what nodes left behind, if they are processes: n1.log, …, and n1/, … if the run failed
 *   result.json    verdicts and evidence; missing if the run did not finish
 *   cause.json     what experiments have shown while it was shrunk; it is read as a field of the result
 *   cross-check.json  what came of trying a real failure in the simulator
 *   related.json   the run that it was shrunk from, and the one that it was shrunk to
 *   context.json   the night, study or hunt that made the run, or its scenario
 *   masks.json     the secrets in the plan and the history, which pages hide
 *   report.html    the report
 *   original.html  the report of another release, once it has been replaced
 */

import {
  accessSync,
  appendFileSync,
  constants,
  existsSync,
  mkdirSync,
  realpathSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { basename, dirname, join, relative, resolve } from "node:path";
import { z } from "zod";
import { slashed } from "../../cluster/files.ts";
import { fitsOnDisk, unlessDiskFull } from "../../cluster/full-disk.ts";
import { TRACE_DROPPED } from "../../cluster/simulator/trace-limit.ts";
import { unlessThrown } from "../../core/attempt.ts";
import type { FileOperation } from "../../core/cluster/call-site.ts";
import { UsageSample } from "../../core/cluster/usage.ts";
import type { ClusterEvent } from "../../core/cluster.ts";
import { withClusterNodes } from "../../core/history/cluster-nodes.ts";
import { History } from "../../core/history/history.ts";
import { withProbes } from "../../core/history/probe-records.ts";
import { nodesOf } from "../../core/plan/services.ts";
import type { Plan } from "../../core/plan.ts";
import { Cause } from "../../core/result/cause.ts";
import { CrossCheck } from "../../core/result/cross-check.ts";
import type { FinishedRun } from "../../core/result/finished-run.ts";
import { ProbeRecordSchema, RequestRecord } from "../../core/result/requests.ts";
import { ClusterEventSchema, FileOperationSchema } from "../../core/result/schemas.ts";
import { cameToItsEnd, MessageRecord, RunResult } from "../../core/result.ts";
import { hasRoomFor, MEGABYTE } from "../../core/runtime/heap.ts";
import { maskingOf } from "../../core/secrets/masking.ts";
import { Secrets } from "../../core/secrets/secrets.ts";
import { UsageError } from "../../core/usage-error.ts";
import { RUNNING_TITLE } from "../../reports/pages/running.ts";
import { parsePlan } from "../../systems/plan.ts";
import { requireBounded } from "../settings/limits.ts";
import { Build, thisBuild } from "./build.ts";
import { Commit } from "./commit.ts";
import { migrated, withFormats } from "./formats.ts";
import { readJournal, readLines, readValues, type StoredHistory } from "./history-file.ts";
import { Journal } from "./journal.ts";
import { linkLatest } from "./latest-link.ts";
import { declarePlan, givenSecrets, Masks, maskedRun, mayHaveSecrets } from "./masks.ts";
import { logsIn, readMemberLog } from "./member-log.ts";
import { currentTrace } from "./migrations/runs.ts";
import { MIGRATIONS } from "./migrations/table.ts";
import { readPart, writeWhole } from "./run-files.ts";
import { restored } from "./secrets/references.ts";
import { readText } from "./settings-file.ts";
import {
  maskedWithin,
  parseStored,
  readJson,
  readStored,
  regularText,
  storedText,
  writeStored,
} from "./stored-json.ts";
import { keepOriginal } from "./stored-page.ts";
import { parseStoredPlan } from "./stored-plan.ts";

const FILES = {
  plan: "plan.json",
  build: "build.json",
  commit: "commit.json",
  system: "system.json",
  history: "history.jsonl",
  probes: "probes.jsonl",
  requests: "requests.jsonl",
  trace: "trace.jsonl",
  messages: "messages.jsonl",
  files: "files.jsonl",
  usage: "usage.jsonl",
  members: "members",
  result: "result.json",
  cause: "cause.json",
  crossCheck: "cross-check.json",
  related: "related.json",
  context: "context.json",
  masks: "masks.json",
  report: "report.html",
} as const;

/** The large parts of a run. One that is given is not read: the caller has it in memory, or does not need it. */
export type RunParts = Partial<Pick<FinishedRun, "history" | "trace" | "messages">>;

/** Bytes of heap for a byte of JSON lines, with a margin. */
const HEAP_PER_BYTE = 2;
/** The memory that rendering takes for a run of any length, mostly for the chart library. */
const RENDERING = 32 * MEGABYTE;
/** How many values are written at a time. All lines of a long run do not fit in one string. */
const BATCH = 5_000;

const SystemRecord = z.object({ file: z.string() });
const PathInStore = z.string().regex(/^[^./\\][^/\\]*\/[^./\\][^/\\]*$/);
const RelatedRuns = z.object({
  original: PathInStore.optional(),
  shrunk: PathInStore.optional(),
  simulated: PathInStore.optional(),
  confirmed: PathInStore.optional(),
});

const Context = z.object({
  /** The directory of the campaign within the store, such as tunings/NAME/TIME. */
  campaign: z
    .string()
    .regex(/^[a-z]+(\/(?!\.\.?(\/|$))[^/\\]+){2}$/)
    .optional(),
  scenario: z.object({ name: z.string(), fix: z.string() }).optional(),
});
type Context = z.infer<typeof Context>;

export const StoredResult = withFormats(RunResult, MIGRATIONS.result);

/** The schema of each JSON file, and of a line of each file of JSON lines. The plan and the journal have readers of their own. */
const PARTS = {
  build: Build,
  commit: Commit,
  system: SystemRecord,
  result: StoredResult,
  cause: withFormats(Cause, MIGRATIONS.cause(false)),
  crossCheck: CrossCheck,
  related: RelatedRuns,
  context: Context,
  masks: Masks,
  probes: ProbeRecordSchema,
  requests: RequestRecord,
  trace: ClusterEventSchema,
  messages: MessageRecord,
  files: FileOperationSchema,
  usage: UsageSample,
};
type Part = keyof typeof PARTS;
type Parts = { [Name in Part]: z.infer<(typeof PARTS)[Name]> };
const SCHEMAS: { readonly [Name in Part]: z.ZodType<Parts[Name]> } = PARTS;

/** These parts hold paths and hashes that are read again, and nothing that the run has produced. */
const ORIGIN: readonly Part[] = ["build", "commit", "system", "related"];

const StoredPlan = z.custom<Plan>((json) => unlessThrown(() => parsePlan(json)), "is not a plan");

export type Relation = keyof z.infer<typeof RelatedRuns>;

export class RunDirectory {
  readonly path: string;
  /** The secrets of the plan, if this process has created the run. */
  #given: readonly string[] = [];

  private constructor(path: string) {
    this.path = slashed(path);
  }

  /** Throws UsageError if no run can be kept in `store`, as far as that shows without writing. */
  static requireWritable(store: string): void {
    if (store === "") throw new UsageError("--store: names no directory");
    let nearest = resolve(store);
    while (!existsSync(nearest) && nearest !== dirname(nearest)) nearest = dirname(nearest);
    try {
      if (!statSync(nearest).isDirectory()) throw unwritable(store, `${nearest} is not a directory`);
      accessSync(nearest, constants.W_OK);
    } catch (error) {
      throw unwritable(store, error);
    }
  }

  /** Makes a new directory for a run that starts now, and points `latest` at it unless that is turned off. */
  static create(store: string, plan: Plan, now: Date, { latest = true } = {}): RunDirectory {
    RunDirectory.requireWritable(store);
    const parent = join(store, plan.workload);
    const run = new RunDirectory(makeTimedDirectory(parent, now.toISOString(), "", `-seed${plan.seed}`));
    declarePlan(plan);
    if (mayHaveSecrets(plan)) run.#given = givenSecrets(plan).values();
    unlessDiskFull(() => {
      writeStored(run.file("plan"), StoredPlan, plan);
      run.#write("build", thisBuild());
    });
    if (latest) run.pointLatest(store);
    return run;
  }

  /** The run that `path` is the directory of, or a link to it; undefined if it is none. */
  static find(path: string): RunDirectory | undefined {
    return existsSync(join(path, FILES.plan)) ? new RunDirectory(path) : undefined;
  }

  /** Whether `path` is the plan.json of a run, and not a plan file of the user's that has this name. */
  static isStoredPlan(path: string): boolean {
    const names = statSync(path, { throwIfNoEntry: false })?.isFile() ? [path, realpathSync(path)] : [];
    return names.some(
      (name) =>
        basename(name) === FILES.plan &&
        [FILES.history, FILES.build].some((file) => existsSync(join(dirname(name), file))),
    );
  }

  /** An existing run: the directory, a link to it, or a file in it. Throws UsageError if it is none. */
  static open(path: string): RunDirectory {
    if (!existsSync(path))
      throw new UsageError(`${path}: no such run; expected a run directory such as store/latest`);
    const run = RunDirectory.find(path) ?? RunDirectory.find(dirname(path));
    if (run === undefined) throw new UsageError(`${path}: not a run directory: it has no ${FILES.plan}`);
    return run;
  }

  pointLatest(store: string): void {
    linkLatest(store, this.path);
  }

  file(name: keyof typeof FILES): string {
    return resolve(this.path, FILES[name]);
  }

  #write<Name extends Part>(name: Name, value: Parts[Name]): void {
    const shown = ORIGIN.includes(name)
      ? value
      : (maskedWithin(SCHEMAS[name], value, maskingOf(this.secrets())) ?? value);
    writeStored(this.file(name), SCHEMAS[name], shown);
  }

  /** The secrets that this run has used, which other runs and the environment may not know. */
  secrets(): Secrets {
    return new Secrets([...this.#given, ...(this.masks()?.texts ?? [])]);
  }

  /** Undefined if the run has no such file. Throws UsageError. */
  #read<Name extends Part>(name: Name, text?: typeof readText): Parts[Name] | undefined {
    return existsSync(this.file(name)) ? readStored(this.file(name), SCHEMAS[name], text) : undefined;
  }

  #writeLines<Name extends Part>(name: Name, values: readonly Parts[Name][]): void {
    const path = this.file(name);
    const isWhole = fitsOnDisk(() => {
      writeFileSync(path, "");
      for (let i = 0; i < values.length; i += BATCH) {
        const lines = values.slice(i, i + BATCH).map((value) => storedText(SCHEMAS[name], value, path));
        appendFileSync(path, lines.join(""));
      }
    });
    // A part of the file would mislead, and its room may be enough for the report.
    if (!isWhole) rmSync(path, { force: true });
  }

  #readLines<Name extends Part>(name: Name): readonly Parts[Name][] {
    const path = this.file(name);
    const values = existsSync(path) ? readValues(path) : [];
    return values.map((json, i) => parseStored(SCHEMAS[name], json, `${path}:${i + 1}`));
  }

  openJournal(): Journal {
    return new Journal(this.file("history"));
  }

  writeMeasurements({ history, requests }: Pick<FinishedRun, "history" | "requests">): void {
    const { probes } = history.columns;
    if (probes !== undefined) this.#writeLines("probes", probes);
    if (requests !== undefined) this.#writeLines("requests", requests);
  }

  writeTrace(trace: readonly ClusterEvent[], messages: readonly MessageRecord[]): void {
    this.#writeLines("trace", trace);
    if (messages.length > 0) this.#writeLines("messages", messages);
  }

  /** Stores what a replay has recorded. Its messages replace the earlier ones. */
  writeCallSites(messages: readonly MessageRecord[], files: readonly FileOperation[]): void {
    if (messages.length > 0) this.#writeLines("messages", messages);
    if (files.length > 0) this.#writeLines("files", files);
  }

  appendUsage(samples: readonly UsageSample[]): void {
    const path = this.file("usage");
    appendFileSync(path, samples.map((each) => storedText(UsageSample, each, path)).join(""));
  }

  /** Throws UsageError. */
  usage(): readonly UsageSample[] {
    return this.#readLines("usage");
  }

  /** Also removes the page which says that the run is unfinished. */
  writeResult(result: RunResult): void {
    if (this.#hasRunningPage()) rmSync(this.file("report"));
    this.#write("result", result);
  }

  writeCause(cause: Cause): void {
    this.#write("cause", cause);
  }

  writeCrossCheck(crossCheck: CrossCheck): void {
    this.#write("crossCheck", crossCheck);
  }

  /** Throws UsageError. */
  crossCheck(): CrossCheck | undefined {
    return this.#read("crossCheck");
  }

  writeMasks(masks: Masks): void {
    writeStored(this.file("masks"), Masks, masks);
  }

  /** Undefined if the run was stored without masking. Throws UsageError. */
  masks(): Masks | undefined {
    return this.#read("masks");
  }

  /** The page that was written while the run went on does not count. */
  hasReport(): boolean {
    return existsSync(this.file("report")) && !this.#hasRunningPage();
  }

  #hasRunningPage(): boolean {
    return readPart(this.file("report"), 0, 1_000)?.includes(`<title>${RUNNING_TITLE}`) === true;
  }

  writeReport(html: string): void {
    keepOriginal(this.file("report"));
    writeWhole(this.file("report"), html);
  }

  writeSystemFile(file: string): void {
    this.#write("system", { file });
  }

  /** What `--system` said when the run was made, if that named a file. It is for showing, not for loading. */
  systemFile(): string | undefined {
    return unlessThrown(() => this.#read("system", readText)?.file);
  }

  /** The store's directory, and the run's path within it. */
  get location(): { readonly store: string; readonly own: string } {
    const path = realpathSync(this.path);
    const store = dirname(dirname(path));
    return { store, own: slashed(relative(store, path)) };
  }

  /** Records a link to `other`, unless that is in another store. */
  relate(relation: Relation, other: RunDirectory): void {
    const { store, own } = other.location;
    if (store !== this.location.store) return;
    this.#write("related", { ...this.related(), [relation]: own });
  }

  /** The paths within the store of the related runs that still exist. */
  related(): { readonly [relation in Relation]?: string } {
    const exists = (path = "") => unlessThrown(() => RunDirectory.find(join(this.location.store, path)));
    return Object.fromEntries(Object.entries(this.#relations()).filter(([, path]) => exists(path)));
  }

  #relations(): z.infer<typeof RelatedRuns> {
    // Callers follow every path, so the fields that were not validated are dropped.
    return RelatedRuns.parse(unlessThrown(() => this.#read("related", readText)) ?? {});
  }

  /** Records that the run is part of the campaign in this directory. False if that is no campaign of the run's store. */
  joinCampaign(directory: string): boolean {
    const campaign = slashed(relative(this.location.store, realpathSync(directory)));
    const { success } = Context.safeParse({ campaign });
    if (success) this.#write("context", { ...this.context(), campaign });
    return success;
  }

  writeScenario(scenario: Context["scenario"]): void {
    this.#write("context", { ...this.context(), scenario });
  }

  /** What the run is part of, if anything. */
  context(): Context {
    return unlessThrown(() => this.#read("context", regularText)) ?? {};
  }

  /** The plan, for reading only: to be run again, it has to pass the gate. Throws UsageError. */
  plan(): Plan {
    return this.storedPlan().plan;
  }

  /** The same, with the reason why it cannot be run any more, if there is one. Throws UsageError. */
  storedPlan(): ReturnType<typeof parseStoredPlan> {
    const file = this.file("plan");
    const plan = readJson(file, readText);
    requireBounded(plan, file);
    return parseStoredPlan(migrated(StoredPlan, restored(plan), file), file);
  }

  /** Undefined if the run records none. Throws UsageError. */
  build(): Build | undefined {
    return this.#read("build");
  }

  /** Undefined if the run records none. Throws UsageError. */
  commit(): Commit | undefined {
    return this.#read("commit");
  }

  writeCommit(commit: Commit | undefined): void {
    if (commit !== undefined) this.#write("commit", commit);
  }

  /** What was recorded, without the rest of the run. Throws UsageError. */
  readJournal(): StoredHistory {
    // A shrunk run may need no operation at all to fail; one that died before its first is no history.
    const finished = existsSync(this.file("result"));
    const isEmpty = finished && statSync(this.file("history"), { throwIfNoEntry: false })?.size === 0;
    const journal = isEmpty ? { history: new History([]), torn: false } : readJournal(this.file("history"));
    const probes = existsSync(this.file("probes")) ? this.#readLines("probes") : undefined;
    return { ...journal, history: withProbes(journal.history, probes) };
  }

  /** Throws UsageError, also if a part does not fit in the heap. */
  read(known: RunParts = {}): FinishedRun & StoredHistory {
    const { history: recorded, ...state } = known.history
      ? { history: known.history, torn: false }
      : this.readJournal();
    const plan = this.plan();
    const planned = nodesOf(plan);
    // A system may give its nodes other names than the plan does.
    const lacksNodes =
      !recorded.columns.clusterNodes && recorded.columns.nodes.every((node) => planned.includes(node));
    const history = lacksNodes ? withClusterNodes(recorded, planned) : recorded;
    const result = this.result();
    const cause = result && this.#cause();
    return {
      plan,
      history: cameToItsEnd(plan, result?.phases ?? {}) ? history : history.unfinished(),
      ...state,
      trace: known.trace ?? currentTrace(this.#readLines("trace")),
      messages: known.messages ?? this.#readLines("messages"),
      ...(existsSync(this.file("requests")) && { requests: this.#readLines("requests") }),
      ...(existsSync(this.file("files")) && { files: this.#readLines("files") }),
      ...(existsSync(this.file("usage")) && { usage: this.usage() }),
      ...(existsSync(this.file("members")) ? { logs: this.#logs() } : {}),
      result: cause ? { ...result, cause } : result,
    };
  }

  /** The result without its cause. Undefined if the run did not finish. Throws UsageError. */
  result(): RunResult | undefined {
    return this.#read("result");
  }

  #cause(): Cause | undefined {
    if (!existsSync(this.file("cause"))) return undefined;
    const schema = withFormats(Cause, MIGRATIONS.cause(this.#relations().shrunk !== undefined));
    try {
      return readStored(this.file("cause"), schema);
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      throw new UsageError(`${error.message}; delete the file, and the run opens without it`);
    }
  }

  /** Like `read`, for showing: its secrets are masked. */
  readMasked(known: RunParts = {}): FinishedRun {
    const [run, masks] = [this.read(known), this.masks()];
    // Masking takes the operations as objects, and no page shows those of a run that is too large for that.
    if (this.hasRoomToRender()) return maskedRun(run, masks);
    return { ...maskedRun({ ...run, history: new History([]) }, masks), history: run.history };
  }

  /** Like `readMasked`, but leaves out the messages, and then the trace, if they would leave no memory to explain the run. */
  readWhatFits(known: RunParts = {}): FinishedRun {
    let bytes = this.#heapToRender();
    const omitted = (["trace", "messages"] as const).filter((part) => {
      if (known[part] !== undefined || !existsSync(this.file(part))) return false;
      bytes += this.#heapFor(part);
      return !hasRoomFor(bytes);
    });
    const empty = Object.fromEntries(omitted.map((part) => [part, []]));
    const run = this.readMasked({ ...known, ...empty });
    if (run.trace[0]?.kind === TRACE_DROPPED) omitted.unshift("trace");
    return { ...run, ...(omitted.length > 0 && { omitted }) };
  }

  /** Whether the heap can hold the operations as objects, and the charts and the viewer's data. */
  hasRoomToRender(): boolean {
    return hasRoomFor(this.#heapToRender());
  }

  #heapToRender(): number {
    return RENDERING + 2 * this.#heapFor("history");
  }

  #heapFor(part: keyof RunParts): number {
    return HEAP_PER_BYTE * (statSync(this.file(part), { throwIfNoEntry: false })?.size ?? 0);
  }

  /** The log lines of all nodes that are programs. */
  *logLines(): Generator<string, void> {
    for (const file of logsIn(this.file("members"))) yield* readLines(file);
  }

  remove(): void {
    rmSync(this.path, { recursive: true, force: true });
  }

  /** The logs are read lazily, since they may be larger than all the rest. */
  #logs(): NonNullable<FinishedRun["logs"]> {
    return logsIn(this.file("members")).map((file) => ({
      node: basename(file, ".log"),
      lines: { [Symbol.iterator]: () => readMemberLog(file) },
    }));
  }
}

/** Creates one level at a time, since `recursive` hangs on a file system that refuses without a reason, such as /proc. */
export function makeDirectory(path: string): void {
  if (existsSync(path) && statSync(path).isDirectory()) return;
  if (dirname(path) !== path) makeDirectory(dirname(path));
  try {
    mkdirSync(path);
  } catch (error) {
    // Another run may have made it in the meantime.
    if (!existsSync(path) || !statSync(path).isDirectory()) throw unwritable(path, error);
  }
}

/** Creates a directory that is named by an ISO 8601 time, and by a number if another process has taken that name. */
export function makeTimedDirectory(parent: string, time: string, prefix: string, suffix: string): string {
  const name = prefix + time.replaceAll(":", "").replace("T", "-").slice(0, 17) + suffix;
  // On a full disk, the work goes on without its directory.
  return unlessDiskFull(() => makeNewDirectory(parent, name)) ?? join(parent, `${name}-unstored`);
}

function makeNewDirectory(parent: string, name: string): string {
  makeDirectory(parent);
  for (let attempt = 0; ; attempt++) {
    const path = join(parent, attempt === 0 ? name : `${name}-${attempt}`);
    try {
      mkdirSync(path);
      return path;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "EEXIST") throw unwritable(path, error);
    }
  }
}

function unwritable(path: string, error: unknown): UsageError {
  if (error instanceof UsageError) return error;
  const reason = (error as NodeJS.ErrnoException).code ?? String(error);
  return new UsageError(`${path}: cannot be written (${reason}); name another directory with --store`, {
    cause: error,
  });
}
