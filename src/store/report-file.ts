/** What a report holds of its run, so that the run can be repeated from that one file. Reading it runs nothing. */

import { createHash } from "node:crypto";
import { closeSync, existsSync, openSync, readSync, statSync } from "node:fs";
import { z } from "zod";
import { slashed } from "../../cluster/files.ts";
import { type Plan, parse } from "../../core/plan.ts";
import { RunResultFields } from "../../core/result.ts";
import { UsageError } from "../../core/usage-error.ts";
import { extracted } from "../../reports/html/html.ts";
import { RUN_RECORD } from "../../reports/pages/run.ts";
import { parsePlan } from "../../systems/plan.ts";
import { LIMITS, requireBounded } from "../settings/limits.ts";
import { Build } from "./build.ts";
import { wholeText } from "./file-pieces.ts";
import { StoredPlatform } from "./platform.ts";
import type { Untrusted } from "./stored-json.ts";

export const StoredRecord = z.object({
  version: z.number(),
  plan: z.looseObject({}),
  /** Missing if the run recorded none. */
  build: Build.optional(),
  /** The length and hash of the journal. */
  history: z.object({ events: z.number().int().nonnegative(), hash: z.string() }),
  /** Missing if the run did not end. */
  platform: StoredPlatform.optional(),
  result: z
    .object({
      validity: z.string(),
      summary: z.string(),
      traceHash: z.string(),
      outOfMemory: RunResultFields.shape.outOfMemory,
      cutShort: RunResultFields.shape.cutShort,
      /** The checker of the violation that the summary names. Missing in the reports of releases before 0.7. */
      checker: z.string().optional(),
    })
    .optional(),
});

export type RunRecord = Omit<z.infer<typeof StoredRecord>, "plan"> & { readonly plan: Untrusted<Plan> };

export const RECORD_VERSION = 1;

/** A file above this size cannot be a report. */
const LARGEST = 256 << 20;

export function digestOf(lines: Iterable<string>): RunRecord["history"] {
  const hash = createHash("sha256");
  let events = 0;
  for (const line of lines) {
    hash.update(`${line}\n`);
    events++;
  }
  return { events, hash: hash.digest("hex") };
}

/** The text of a file that is a page of HTML, whatever it is called. Throws UsageError if it does not fit. */
export function readPage(path: string): string | undefined {
  try {
    const found = statSync(path);
    if (!found.isFile() || found.size > LARGEST) return undefined;
    if (!/^\s*<(?:!doctype html|html)/i.test(beginningOf(path))) return undefined;
  } catch {
    return undefined;
  }
  return wholeText(path, 2);
}

function beginningOf(path: string): string {
  const [descriptor, bytes] = [openSync(path, "r"), Buffer.alloc(200)];
  try {
    return bytes.toString("utf8", 0, readSync(descriptor, bytes));
  } finally {
    closeSync(descriptor);
  }
}

/** Throws UsageError if `page`, the text of the file at `path`, is not the whole report of a run. */
export function recordIn(page: string, path: string): RunRecord {
  const damaged = `${path}: is damaged`;
  let value: unknown;
  try {
    value = extracted(page, RUN_RECORD, LIMITS.jsonBytes);
  } catch {
    throw new UsageError(`${damaged}: its plan cannot be read; ask for the file again`);
  }
  if (value === undefined) throw new UsageError(`${path}: ${whyWithoutPlan(page)}`);
  requireBounded(value, path);
  const { version } = parse(StoredRecord.pick({ version: true }), value, damaged);
  if (version > RECORD_VERSION)
    throw new UsageError(`${path}: was written by a later release of Faultline; upgrade to repeat its run`);
  const record = parse(StoredRecord, value, damaged);
  return { ...record, plan: parsePlan(record.plan, path) };
}

/**
 * A report's own command names it by its place in the store, STORE/WORKLOAD/TIME-seedN/report.html. A recipient has the
 * file as ./report.html, which is used instead if it has that workload and seed.
 */
export function locateReport(path: string): string {
  const [, workload, seed, file] =
    /([^/]+)\/[\d-]+-seed(\d+)(?:-\d+)?\/(report\.html)$/.exec(slashed(path)) ?? [];
  const page = file === undefined || existsSync(path) ? undefined : readPage(file);
  if (file === undefined || page === undefined) return path;
  const { plan } = recordIn(page, file);
  return plan.workload === workload && plan.seed === Number(seed) ? file : path;
}

function whyWithoutPlan(page: string): string {
  if (!page.includes('id="checkers"'))
    return "is not the report of a run; expected the report.html of a run directory";
  return page.includes('id="plan"')
    ? "was written by an earlier release, whose reports cannot be replayed; render it again with: faultline report RUN"
    : "is the report of a history that Faultline did not record, so it has no plan; check that history with: faultline check FILE";
}
