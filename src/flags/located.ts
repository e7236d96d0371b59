/** Finds a finding by its id, and the settings that the working tree gives it. */
import { existsSync, realpathSync } from "node:fs";
import { join, sep } from "node:path";
import type { PlanInput } from "../../core/plan.ts";
import { homeOf } from "../campaign/suite/memory/retest.ts";
import { suiteOf } from "../campaign/suite/named.ts";
import { cellsOf } from "../campaign/suite/suite.ts";
import { asId, recordOf, requireRecord } from "../findings/accept.ts";
import { ACCEPTED, readAccepted } from "../findings/accepted.ts";
import { limitsOf } from "../findings/found-by.ts";
import { withQuote } from "../findings/pattern.ts";
import type { Terms } from "../findings/recheck.ts";
import { type FindingRecord, FindingRecords } from "../findings/records.ts";
import { settingsIn, settingsOf } from "../findings/settings.ts";
import { systemOf } from "../registry.ts";
import { withOverrides } from "../settings/spellings.ts";
import { overridesOf, suiteWith } from "./overrides.ts";
import type { FlagContext } from "./plan.ts";

export interface Located extends Pick<Terms, "given" | "source"> {
  readonly record: FindingRecord;
  /** The suite file whose cell gave the settings. Without one, they are those that the finding was seen with. */
  readonly suite?: string | undefined;
}

/** A fresh checkout has only the accepted findings. `set` are the texts of `--set`. Throws UsageError. */
export function locate(name: string, store: string, set: readonly string[], context: FlagContext): Located {
  const [id, records] = [asId(name), new FindingRecords(store)];
  const entry = records.ids().includes(id) ? undefined : readAccepted().find((each) => each.id === id);
  const read = entry ? recordOf(entry, undefined) : requireRecord(id, records);
  const record = { ...read, patterns: read.patterns.map((each) => withQuote(each, read.headline)) };
  const source = entry ? ACCEPTED : records.fileOf(id);
  const { name: system } = systemOf(record, context.project);
  const ofSuite = cellOf(record, context);
  const recorded = (ofSuite ? record.suite?.set : record.patterns[0]?.settings) ?? [];
  const seen = withOverrides({ system }, overridesOf({ set: recorded }, system, context));
  const { place: _, ...stated } = { ...(ofSuite ?? seen), system };
  // A record is data, and so is a suite file that may have come with it.
  context.gate.require([ofSuite && !isOwn(record.suite?.file ?? "", store) ? stated : seen], source);
  const overrides = overridesOf({ set }, system, context);
  const given = withOverrides(stated, overrides);
  for (const warning of unappliedIn(withOverrides({}, overrides), record)) context.warn(warning);
  return { record, source, given, suite: ofSuite && record.suite?.file };
}

/** A warning for each field of `--set` that the finding's script does not take. It takes only what says what is tested. */
function unappliedIn(set: PlanInput, { id }: FindingRecord): string[] {
  const taken = ["bug", "place", ...Object.keys(settingsIn(set))];
  return Object.keys(set)
    .filter((field) => !taken.includes(field))
    .map((field) => {
      const hunt = field in limitsOf(set) ? "; only the hunt of repro uses your value" : "";
      return `--set ${field} has no effect on the script of ${id}, which keeps its own ${field}${hunt}`;
    });
}

function isOwn(file: string, store: string): boolean {
  const isIn = (folder: string): boolean => realpathSync(file).startsWith(join(realpathSync(folder), sep));
  return isIn(".") && !isIn(store);
}

function cellOf(record: FindingRecord, context: FlagContext): PlanInput | undefined {
  if (record.suite === undefined || !existsSync(record.suite.file)) return undefined;
  const { file, cell, set, isApproximate } = record.suite;
  const written = suiteOf(file, { system: record.system }, context.project);
  const suite = suiteWith(written, set.length > 0 ? { set } : {}, context);
  const cells = cellsOf(suite, () => {}).map((each) => ({ ...each, given: each.plan }));
  const all = cells.map(({ given }) => given);
  return homeOf(record, [cell], cells)?.given ?? (isApproximate ? nearestOf(all, record) : undefined);
}

/** Of the plans with the finding's workload, the one that has most of its settings. */
function nearestOf(all: readonly PlanInput[], { plans, patterns }: FindingRecord): PlanInput | undefined {
  const shared = (plan: PlanInput): number =>
    settingsOf(plan).filter((setting) => patterns[0]?.settings.includes(setting)).length;
  return all
    .filter(({ workload }) => !workload || workload === plans[0]?.workload)
    .sort((a, b) => shared(b) - shared(a))[0];
}
