/** From the record of a finding to its file in the repository. */
import { UsageError } from "../../../core/usage-error.ts";
import { quote } from "../../run/repeat-line.ts";
import { declarePlan } from "../../store/masks.ts";
import { ACCEPTED } from "../accepted.ts";
import { withoutGroups } from "../found-by.ts";
import { reproducersIn } from "../records.ts";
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

export function saveCommand(ids: readonly string[], store: string): string {
  return ["npx faultline save", ...ids, ...(store === "store" ? [] : ["--store", quote(store)])].join(" ");
}

/** How to retire a bug, as the end of a sentence. */
export function retirementOf(bug: KnownBug, store: string): string {
  const { record, saved, stored, source, acceptance } = bug;
  if (acceptance !== undefined) {
    const rest = saved || stored ? `, and ${retirementOf({ ...bug, acceptance: undefined }, store)}` : "";
    return `delete its entry in ${ACCEPTED}${rest}`;
  }
  if (saved === undefined) return `retire it with: rm ${quote(source)}`;
  const restore = saved.isRemoved ? `run ${saveCommand([record.id], store)}, and ` : "";
  return `${restore}retire it with the line "retired: true" in ${quote(source)}`;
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
    suite: suite && { file: suite.file, cell: suite.cell, set: suite.set, beside: suite.beside },
    by,
    // The options of that search may hold a password, and the suite gives today's options anyway.
    foundBy: foundBy && { ...foundBy, limits: { ...withoutGroups(foundBy.limits) } },
    patterns,
    scripts,
    further: [...further],
  };
}
