/** From the record of a finding to its entry in the file of accepted ones. */
import { UsageError } from "../../core/usage-error.ts";
import { type Acceptance, writeAccepted } from "./accepted.ts";
import { type KnownBug, requireBug } from "./set/bug-set.ts";
import { commandFor } from "./set/save.ts";
import { widened } from "./severity.ts";

/** What the printed command has in the place of a reason. */
const PLACEHOLDER = "TEXT";

/** Gives the entries. Accepting a finding again records its present script and severity. Throws UsageError. */
export function accept(names: readonly string[], reason: string, store: string): readonly Acceptance[] {
  const bugs = names.map((name) => requireBug(name, store));
  const entries = [...new Map(bugs.map((bug) => [bug.record.id, entryFor(bug)])).values()];
  if (["", PLACEHOLDER].includes(reason.trim()))
    throw new UsageError('--reason: say why the finding is accepted, such as --reason "fixed upstream"');
  const date = new Date().toISOString();
  writeAccepted(entries.map((entry) => ({ ...entry, reason: reason.trim(), date })));
  return entries;
}

export function acceptCommand(id: string, store: string): string {
  return commandFor("accept", [id, "--reason", PLACEHOLDER], store);
}

/** An entry has one plan, which is a script if the finding has one. */
function entryFor({ record, acceptance }: KnownBug): Acceptance {
  const { id, headline, system, backend, patterns, plans, reproducers = [], severity } = record;
  const kept = reproducers.find(
    ({ plan, keepsTimings }) => keepsTimings || !plan.script === !plans[0]?.script,
  );
  // A rate of one in one was never measured.
  const script = kept && kept.runs > 1 ? { failed: kept.failed, runs: kept.runs } : undefined;
  return {
    id,
    reason: "",
    headline,
    system,
    backend,
    patterns,
    severity: widened(acceptance?.severity, { ...severity, script }),
    plan: kept?.plan ?? plans[0],
    rate: kept && { failed: kept.failed, runs: kept.runs, keepsTimings: kept.keepsTimings },
  };
}
