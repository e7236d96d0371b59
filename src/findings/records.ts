/**
 * What campaigns remember of their findings: `STORE/findings/ID.json`. As in the corpus, each has its own file, so that
 * campaigns can share the directory, and damage to a file affects only one record.
 */

import { lstatSync, readdirSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { z } from "zod";
import { Cause } from "../../core/result/cause.ts";
import { requireBounded } from "../settings/limits.ts";
import { Bisection } from "../store/bisection.ts";
import { Commit } from "../store/commit.ts";
import { withFormats } from "../store/formats.ts";
import { MIGRATIONS } from "../store/migrations/table.ts";
import { makeDirectory } from "../store/run-directory.ts";
import { parseStored, problemOf, readJson, regularText, writeStored } from "../store/stored-json.ts";
import { whyUnplayable } from "../store/stored-plan.ts";
import { FoundBy } from "./found-by.ts";
import { FindingId, StoredPattern } from "./pattern.ts";
import { StoredPlan, StoredReproducer } from "./reproducer.ts";
import { Severity } from "./severity.ts";

const count = z.number().int().min(0);

/** The test that has found a bug: its suite's file, its id, and what `--set` added. */
export const OwnTest = z.object({ file: z.string(), cell: z.string(), set: z.array(z.string()).default([]) });

const RecordFields = z.object({
  id: FindingId,
  system: z.string(),
  /** The file that defines the system, unless that is built in. */
  definedIn: z.string().optional(),
  backend: z.string(),
  /** The attached clusters that have shown it, each as its StatefulSet or its endpoints, if they are known. */
  clusters: z.array(z.array(z.string())).optional(),
  /** On a real backend: the simulated finding that is the same bug. */
  sameAs: FindingId.optional(),
  headline: z.string(),
  patterns: z.array(StoredPattern).min(1),
  /** Whether experiments have shown that the first pattern needs its faults. */
  isProven: z.boolean().default(false),
  /** The settings of its trial without which its shrunk run fails. It may also name such faults. */
  needless: z.array(z.string()).optional(),
  /** The shrunk plan, if there is one, then its trial's. They have not passed the gate. */
  plans: z.array(StoredPlan),
  /** The plans that decide whether it is gone, the best first. Missing if no rate was measured. */
  reproducers: z.array(StoredReproducer).optional(),
  /** The search that found it, if that is known. */
  foundBy: z.object(FoundBy.shape).optional(),
  /** Set by `bisect`, which asks only whether the script fails. A commit's own Faultline might refuse a flag. */
  skipsHunt: z.boolean().optional(),
  /** The start time of the last campaign that ran its script in vain. */
  checked: z.string().optional(),
  suite: OwnTest.optional(),
  severity: Severity.optional(),
  /** Set once the repository has had a file for it. */
  isSaved: z.boolean().optional(),
  bisection: Bisection.optional(),
  /** What experiments on the shrunk plan have shown, and the trace hash of its run at that time. */
  experiments: z
    .object({
      cause: Cause,
      traceHash: z.string(),
    })
    .optional(),
  /** A hash of what the last campaign that saw it was given. */
  given: z.number(),
  /** The command of that campaign, unless it was a sweep. A hunt does not replace `suite` while the finding fails. */
  by: z.string().optional(),
  /** The last commit at which a suite saw it. */
  failedAt: z.string().optional(),
  /** The start times, in ISO 8601, of the first and the last campaign that saw it; how many did, and in how many trials. */
  first: z.string(),
  last: z.string(),
  campaigns: count,
  trials: count,
  /** How many campaigns since the last one could neither confirm nor rule it out. */
  misses: count,
  /** The start time of the campaign since which its script has passed. Every night runs the script all the same. */
  gone: z.string().optional(),
  /** If it has come back since, that time is here instead. */
  wasGone: z.string().optional(),
  /**
   * A campaign in which its script has passed, in a Git repository. The finding can be back only after that `commit`, which
   * is missing unless it has come from a commit with the bug.
   */
  passed: z.object({ started: z.string(), commit: Commit.optional() }).optional(),
  /** Only releases before 0.9 wrote this: a hash of the acceptance that they stopped applying when it was gone. */
  lapsed: z.number().optional(),
});
const FindingRecord = withFormats(RecordFields, MIGRATIONS.finding);
export type FindingRecord = z.infer<typeof FindingRecord>;

/**
 * Without measured rates, the plans stand in. A case names its moment by a call, so its one failure counts. A fallback
 * that cannot be run any more is left out.
 */
export function reproducersIn({ reproducers, plans }: FindingRecord): readonly StoredReproducer[] {
  const unmeasured = (plan: StoredPlan): StoredReproducer => {
    const runs = Number(plan.exploredCase !== undefined);
    return { plan, failed: runs, runs };
  };
  return (reproducers ?? plans.map(unmeasured)).filter(({ plan }, i) => i === 0 || !whyUnplayable(plan));
}

/** The further scripts of a bug, the newest first. */
const LaterFields = z.object({ scripts: z.array(z.object({ plan: StoredPlan })) });
const Later = withFormats(LaterFields, MIGRATIONS.laterScripts);
/** A bug that keeps coming back would otherwise take ever more time. */
const MOST_LATER = 10;

export class FindingRecords {
  readonly path: string;
  readonly #written: { readonly record: typeof FindingRecord; readonly later: typeof Later };

  /** The checkout of another commit may run an earlier release of Faultline, so its records get the number of format 1. */
  constructor(store: string, { isForCheckout = false } = {}) {
    this.path = join(store, "findings");
    this.#written = isForCheckout
      ? { record: withFormats(RecordFields, []), later: withFormats(LaterFields, []) }
      : { record: FindingRecord, later: Later };
  }

  /** Throws if the directory cannot be read. */
  ids(): readonly string[] {
    const names = lstatSync(this.path, { throwIfNoEntry: false }) ? readdirSync(this.path).sort() : [];
    return names.flatMap((name) =>
      name.endsWith(".json") ? (FindingId.safeParse(name.slice(0, -5)).data ?? []) : [],
    );
  }

  /** The files that cannot be read, or else the directory itself. Each `problem` is a message that names its path. */
  unreadable(): readonly { readonly path: string; readonly problem: string }[] {
    const tried = (path: string, read: () => unknown) => {
      const problem = problemOf(path, read);
      return problem === undefined ? [] : [{ path, problem }];
    };
    const directory = tried(this.path, () => this.ids());
    if (directory.length > 0) return directory;
    return this.ids().flatMap((id) => [
      ...tried(this.fileOf(id), () => this.read(id)),
      ...tried(this.laterFileOf(id), () => this.readLater(id)),
    ]);
  }

  fileOf(id: string): string {
    return join(this.path, `${id}.json`);
  }

  /** Throws UsageError. */
  read(id: string): FindingRecord {
    return { ...readKnown(this.fileOf(id), FindingRecord), id };
  }

  write(record: FindingRecord): void {
    makeDirectory(this.path);
    writeStored(this.fileOf(record.id), this.#written.record, record, 0);
  }

  remove(id: string): void {
    for (const file of [this.fileOf(id), this.laterFileOf(id)]) rmSync(file, { force: true });
  }

  /** `key` is the id of a finding, or stands for a scenario or a run. */
  laterFileOf(key: string): string {
    return join(this.path, "later", `${key}.json`);
  }

  /** Throws UsageError. */
  readLater(key: string): StoredPlan[] {
    const file = this.laterFileOf(key);
    return lstatSync(file, { throwIfNoEntry: false })
      ? readKnown(file, Later).scripts.map(({ plan }) => plan)
      : [];
  }

  /** Throws if the earlier scripts cannot be read. */
  addLater(key: string, plans: readonly StoredPlan[]): void {
    if (plans.length === 0) return;
    const distinct = new Map(
      [...plans, ...this.readLater(key)].map((plan) => [JSON.stringify(plan), { plan }]),
    );
    const scripts = [...distinct.values()].slice(0, MOST_LATER);
    makeDirectory(dirname(this.laterFileOf(key)));
    writeStored(this.laterFileOf(key), this.#written.later, { scripts }, 0);
  }
}

/** Drops unknown fields, since parts of a record are copied into files that allow none. Throws UsageError. */
function readKnown<T>(file: string, schema: z.ZodType<T>): T {
  const json = readJson(file, regularText);
  requireBounded(json, file);
  return schema.parse(parseStored(schema, json, file));
}
