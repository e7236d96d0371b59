/** From the record of a finding to its entry in the file of accepted ones. */
import { UsageError } from "../../core/usage-error.ts";
import { quote } from "../run/repeat-line.ts";
import { type Acceptance, readAccepted, writeAccepted } from "./accepted.ts";
import { type FindingRecord, FindingRecords } from "./records.ts";

/** Ids that an error lists. */
const NAMED = 10;

/** What the printed command has in the place of a reason. */
const PLACEHOLDER = "TEXT";

/** Gives the entries. Throws UsageError. */
export function accept(names: readonly string[], reason: string, store: string): readonly Acceptance[] {
  const records = new FindingRecords(store);
  const accepted = readAccepted();
  const ids = new Set(names.map(asId));
  const entries = [...ids].map((id) => accepted.find((each) => each.id === id) ?? entryFor(id, records));
  if (["", PLACEHOLDER].includes(reason.trim()))
    throw new UsageError('--reason: say why the finding is accepted, such as --reason "fixed upstream"');
  // The time tells an acceptance from an earlier one that has lapsed.
  const date = new Date().toISOString();
  writeAccepted(entries.map((entry) => ({ ...entry, reason: reason.trim(), date })));
  return entries;
}

export function acceptCommand(id: string, store: string): string {
  return `npx faultline accept ${id} --reason ${PLACEHOLDER}${store === "store" ? "" : ` --store ${quote(store)}`}`;
}

export function asId(name: string): string {
  return `F-${name.trim().toLowerCase().replace(/^f-/, "")}`;
}

/** Throws UsageError if the store lacks it. */
export function requireRecord(id: string, records: FindingRecords): FindingRecord {
  const known = records.ids();
  const fromCi = `If a CI job found ${id}, first download its artifact "store" into store/`;
  if (!known.includes(id))
    throw new UsageError(
      known.length === 0
        ? `${records.path} has no findings; run a hunt first, or name its store with --store. ${fromCi}`
        : `${records.path} has no finding ${id}; it has ${known.slice(0, NAMED).join(", ")}${known.length > NAMED ? " and more" : ""}. ${fromCi}`,
    );
  return records.read(id);
}

/** Only the file decides what is accepted. The store adds how often the finding was seen. */
export function recordOf(acceptance: Acceptance, own: FindingRecord | undefined): FindingRecord {
  const { id, system, backend, patterns, headline = "", plan, rate, date: first = "" } = acceptance;
  const kept = { plans: plan ? [plan] : [], reproducers: plan && rate && [{ plan, ...rate }] };
  const unseen = { first, last: first, campaigns: 0, trials: 0, misses: 0 };
  const known = own ?? { headline, ...kept, isProven: false, given: 0, ...unseen };
  return { ...known, version: 1, id, system, backend, patterns };
}

/** An entry has one plan, which is a script if the finding has one. */
function entryFor(id: string, records: FindingRecords): Acceptance {
  const { headline, system, backend, patterns, plans, reproducers = [] } = requireRecord(id, records);
  const kept = reproducers.find(
    ({ plan, keepsTimings }) => keepsTimings || !plan.script === !plans[0]?.script,
  );
  return {
    id,
    reason: "",
    headline,
    system,
    backend,
    patterns,
    plan: kept?.plan ?? plans[0],
    rate: kept && { failed: kept.failed, runs: kept.runs, keepsTimings: kept.keepsTimings },
  };
}
