/** What a report holds of its run, so that the run can be repeated from that one file. Reading it runs nothing. */

import { createHash } from "node:crypto";
import { closeSync, existsSync, openSync, readdirSync, readSync, statSync } from "node:fs";
import { z } from "zod";
import { slashed } from "../../cluster/files.ts";
import { unlessThrown } from "../../core/attempt.ts";
import { type Plan, parse } from "../../core/plan.ts";
import { RunResultFields } from "../../core/result.ts";
import { UsageError } from "../../core/usage-error.ts";
import { embedded, extracted, type Html } from "../../reports/html/html.ts";
import { RUN_RECORD } from "../../reports/pages/run.ts";
import { LIMITS, requireBounded } from "../settings/limits.ts";
import { Build } from "./build.ts";
import { wholeText } from "./file-pieces.ts";
import { migrated, withFormats } from "./formats.ts";
import { MIGRATIONS } from "./migrations/table.ts";
import { StoredPlatform } from "./platform.ts";
import type { Untrusted } from "./stored-json.ts";
import { parseStoredPlan } from "./stored-plan.ts";

const RecordFields = z.object({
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
      /** The checker of the violation that the summary names. Missing if none was recorded. */
      checker: z.string().optional(),
    })
    .optional(),
});

export const StoredRecord = withFormats(RecordFields, MIGRATIONS.report);

export type RunRecord = Omit<z.infer<typeof StoredRecord>, "plan"> & {
  readonly plan: Untrusted<Plan>;
  /** Why the plan cannot be run any more, if so. */
  readonly unplayable?: string | undefined;
};

/** A file above this size cannot be a report. */
const LARGEST = 256 << 20;

/** The address of one run in a packed file, such as night.html:run-3fa9c1d2. Its groups are the file and the run's id. */
export const PACKED_RUN = /^(.+):(run-[0-9a-f]+)$/s;

/** The record in a report, as a packed file holds it. Undefined if the report has no readable record. */
export function packedRecord(report: string): { readonly id: string; readonly element: Html } | undefined {
  return unlessThrown(() => {
    const record = extracted(report, RUN_RECORD, LIMITS.jsonBytes);
    if (record === undefined) return undefined;
    const id = `run-${createHash("sha256").update(JSON.stringify(record)).digest("hex").slice(0, 8)}`;
    return { id, element: embedded(id, record) };
  });
}

/** The file of a report, or of a packed run. */
export function fileOfReport(address: string): string {
  return PACKED_RUN.exec(address)?.[1] ?? address;
}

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
export function readPage(address: string): string | undefined {
  const path = fileOfReport(address);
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
    value = extracted(page, PACKED_RUN.exec(path)?.[2] ?? RUN_RECORD, LIMITS.jsonBytes);
  } catch {
    throw new UsageError(`${damaged}: its plan cannot be read; ask for the file again`);
  }
  if (value === undefined) throw new UsageError(`${path}: ${whyWithoutPlan(page)}`);
  requireBounded(value, path);
  const record = parse(StoredRecord, migrated(StoredRecord, value, path), damaged);
  return { ...record, ...parseStoredPlan(record.plan, path) };
}

/**
 * The command on a page names the page as its sender had it: a report by its place in the store, and a packed file by its
 * name. If there is no such file, the recipient's copy is searched for in the working directory. Throws UsageError.
 */
export function locateReport(path: string): string {
  if (existsSync(fileOfReport(path))) return path;
  const [, packed, id] = PACKED_RUN.exec(path) ?? [];
  if (id !== undefined) {
    const file = pageHere((page) => page.includes(` id="${id}"`));
    if (file !== undefined) return `${file}:${id}`;
    throw new UsageError(`${packed}: no such file; save the file that you were sent into this folder`);
  }
  const [, workload, name, seed] =
    /([^/]+)\/([\d-]+-seed(\d+)(?:-\d+)?\/report\.html)$/.exec(slashed(path)) ?? [];
  if (name === undefined) return path;
  const hasPlan = (page: string, file: string): boolean => {
    const { plan } = recordIn(page, file);
    return plan.workload === workload && plan.seed === Number(seed);
  };
  return (
    pageHere((page, file) => page.includes(name) && unlessThrown(() => hasPlan(page, file), false)) ??
    pageHere((page, file) => file === "report.html" && hasPlan(page, file)) ??
    path
  );
}

function pageHere(isWanted: (page: string, file: string) => boolean): string | undefined {
  return readdirSync(".").find((file) => {
    const page = /\.html?$/i.test(file) ? unlessThrown(() => readPage(file)) : undefined;
    return page !== undefined && isWanted(page, file);
  });
}

function whyWithoutPlan(page: string): string {
  if (page.includes('id="first-page"'))
    return page.trimEnd().endsWith("</html>")
      ? "names no run of this packed file; open the file in a browser, and copy the command beside a finding or a run"
      : "is cut short; ask for the file again";
  if (!page.includes('id="checkers"'))
    return "is not the report of a run; expected the report.html of a run directory";
  return page.includes('id="plan"')
    ? "holds no record of its run, so it cannot be replayed; render it again with: faultline report RUN"
    : "is the report of a history that Faultline did not record, so it has no plan; check that history with: faultline check FILE";
}
