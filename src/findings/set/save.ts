/** From the record of a finding to its file in the repository. */
import { UsageError } from "../../../core/usage-error.ts";
import { quote } from "../../run/repeat-line.ts";
import { declarePlan } from "../../store/masks.ts";
import { ACCEPTED } from "../accepted.ts";
import { withoutGroups } from "../found-by.ts";
import { FindingRecords, reproducersIn } from "../records.ts";
import { isUnsaved, type KnownBug, readBugs, requireBug } from "./bug-set.ts";
import { type SavedBug, savedFileOf, writeSaved } from "./saved.ts";

/** Without `names`, it saves every bug that is not saved yet. Throws UsageError before anything is written. */
export function saveBugs(names: readonly string[], store: string): readonly SavedBug[] {
  const named = new Map(names.map((name) => requireBug(name, store)).map((bug) => [bug.record.id, bug]));
  const bugs = names.length > 0 ? [...named.values()] : readBugs(store).bugs.filter(isUnsaved);
  const files = bugs.map(fileFor);
  for (const file of files) writeSaved(file);
  return files;
}

/**
 * Ends the tests of these bugs. The file says so to every store, such as that of CI. A finding without a script has no
 * file, and loses its record. Returns the files that are to be committed. Throws UsageError before anything is written.
 */
export function retireBugs(names: readonly string[], store: string): readonly string[] {
  const bugs = names.map((name) => requireBug(name, store));
  const accepted = bugs.find(({ acceptance }) => acceptance !== undefined);
  if (accepted !== undefined)
    throw new UsageError(`${accepted.record.id} is accepted; first delete its entry in ${ACCEPTED}`);
  const files = bugs.filter(({ record }) => record.plans.length > 0).map(fileFor);
  for (const file of files) writeSaved({ ...file, retired: true });
  for (const { record } of bugs) if (record.plans.length === 0) new FindingRecords(store).remove(record.id);
  return [...new Set(files.map(({ file }) => file))];
}

export function saveCommand(names: readonly string[], store: string): string {
  return commandFor("save", names, store);
}

export function commandFor(verb: string, words: readonly string[], store: string): string {
  return ["npx faultline", verb, ...words, ...(store === "store" ? [] : ["--store", quote(store)])].join(" ");
}

/** What the command achieves for bugs that were all saved before. It is undefined if any of them never was. */
export function whySaveAgain(bugs: readonly Pick<KnownBug, "saved">[]): string | undefined {
  if (bugs.some(({ saved }) => saved === undefined)) return undefined;
  const files = bugs.length === 1 ? "file of a saved bug" : `files of ${bugs.length} saved bugs`;
  const removed = bugs.filter(({ saved }) => saved?.isRemoved).length;
  if (removed === 0) return `to add newer failing steps to the ${files}`;
  return removed === bugs.length ? `to restore the removed ${files}` : `to restore or update the ${files}`;
}

function fileFor({ record, further, saved }: KnownBug): SavedBug {
  const { id, headline, system, definedIn, backend, suite, by, foundBy, patterns } = record;
  const scripts = reproducersIn(record).map(({ plan, failed, runs, keepsTimings }) => ({
    failed,
    runs,
    keepsTimings,
    plan,
  }));
  if (scripts.length === 0)
    throw new UsageError(`${id} has no stored script to save; run the command that found it again`);
  // A record may have the secrets of its settings in plain text.
  for (const plan of [...scripts.map(({ plan }) => plan), ...further]) declarePlan(plan);
  return {
    file: saved?.file ?? savedFileOf(id),
    id,
    retired: saved?.retired,
    headline,
    system,
    definedIn,
    backend,
    suite,
    by,
    // The options of that search may hold a password, and the suite gives today's options anyway.
    foundBy: foundBy && { ...foundBy, limits: { ...withoutGroups(foundBy.limits) } },
    patterns,
    scripts,
    further: [...further],
  };
}
