/**
 * `faultline.bugs/ID.yaml` holds the scripts of a bug in the repository, with all that is needed to recognize the bug.
 * The file stands in for the bug's record if the store is lost.
 */

import { existsSync, readdirSync } from "node:fs";
import { Document, isCollection, isPair, isScalar, visit } from "yaml";
import { z } from "zod";
import { slashed } from "../../../cluster/files.ts";
import { parse } from "../../../core/plan.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { reasonOf } from "../../run/best-effort.ts";
import { parseSettings } from "../../settings/text.ts";
import { migrated, numbered, withFormats } from "../../store/formats.ts";
import { MIGRATIONS } from "../../store/migrations/table.ts";
import { makeDirectory } from "../../store/run-directory.ts";
import { writeWhole } from "../../store/run-files.ts";
import { restored } from "../../store/secrets/references.ts";
import { readText } from "../../store/settings-file.ts";
import { withReferences } from "../../store/stored-json.ts";
import { FoundBy } from "../found-by.ts";
import { briefly, FindingId, Pattern } from "../pattern.ts";
import { type FindingRecord, OwnTest } from "../records.ts";
import { Rate, StoredPlan } from "../reproducer.ts";

/** The folder is in the working directory, beside the project's config. */
export const SAVED = "faultline.bugs";

const SavedBugFields = z.strictObject({
  id: FindingId,
  /** Nothing else ends the tests of a saved bug. */
  retired: z.boolean().optional(),
  headline: z.string().default(""),
  system: z.string(),
  definedIn: z.string().optional(),
  backend: z.string(),
  suite: z.strictObject(OwnTest.shape).optional(),
  by: z.string().optional(),
  foundBy: FoundBy.optional(),
  patterns: z.array(Pattern).min(1),
  /** The first of these that decides anything decides. */
  scripts: z.array(z.strictObject({ ...Rate.shape, plan: StoredPlan })).min(1),
  /** Each of these has shown the bug too, for example after a partial fix, and has to pass too. */
  further: z.array(StoredPlan).default([]),
});
const SavedBug = withFormats(SavedBugFields, MIGRATIONS.savedBug);
export type SavedBug = z.infer<typeof SavedBug> & {
  readonly file: string;
  /** Set if only Git's history has the file. */
  readonly isRemoved?: true;
};

const HEADER = ` A bug that every night tests, written by "faultline save". To stop testing it, use "faultline retire".`;
/** The fields whose entries get a line each. */
const LISTS = ["patterns", "scripts", "plan", "further", "script", "scriptSteps", "faultSchedule"];

/** Throws UsageError. */
export function readSaved(folder = SAVED): readonly SavedBug[] {
  if (!existsSync(folder)) return [];
  try {
    const names = readdirSync(folder, { recursive: true, encoding: "utf8" })
      .map(slashed)
      .filter((name) => /(^|\/)[^./][^/]*\.(ya?ml|json)$/i.test(name));
    const all = names.sort().map((name) => parseSaved(readText(`${folder}/${name}`), `${folder}/${name}`));
    for (const { id, file } of all) {
      const first = all.find((each) => each.id === id);
      if (first?.file !== file) throw new UsageError(`${file}: ${id} is also in ${first?.file}`);
    }
    return all;
  } catch (error) {
    throw new UsageError(`${reasonOf(error)}; correct that, or restore ${SAVED} from version control`);
  }
}

/** Throws UsageError. */
export function parseSaved(text: string, file: string): SavedBug {
  const stored = restored(parseSettings(text, file, "is not YAML"));
  return { ...parse(SavedBug, migrated(SavedBug, stored, file), file), file };
}

export function savedFileOf(id: string): string {
  return `${SAVED}/${id}.yaml`;
}

export function writeSaved({ file, patterns, further, ...bug }: SavedBug): void {
  const fields = { ...bug, patterns: patterns.map(briefly), scripts: bug.scripts };
  const document = new Document(
    numbered(SavedBug, withReferences(SavedBug, { ...fields, ...(further.length > 0 && { further }) })),
    {
      aliasDuplicateObjects: false,
    },
  );
  document.commentBefore = HEADER;
  visit(document, (key, node, path) => {
    if (!isCollection(node) || path.length === 1) return;
    const pair = path.findLast(isPair);
    const field = isScalar(pair?.key) ? `${pair.key.value}` : "";
    node.flow = key === "value" ? !LISTS.includes(field) : field !== "scripts" && field !== "further";
  });
  makeDirectory(SAVED);
  writeWhole(
    file,
    document.toString({ lineWidth: 0, doubleQuotedMinMultiLineLength: Infinity, blockQuote: false }),
  );
}

/** The file decides what the bug is, and how it is tested. The store adds when and how often the bug was seen. */
export function recordOfSaved(saved: SavedBug, own: FindingRecord | undefined): FindingRecord {
  const {
    file: _file,
    isRemoved: _isRemoved,
    retired: _retired,
    further: _further,
    scripts,
    ...fields
  } = saved;
  const unseen = { isProven: false, given: 0, first: "", last: "", campaigns: 0, trials: 0, misses: 0 };
  const isSame = JSON.stringify(own?.reproducers?.[0]?.plan) === JSON.stringify(scripts[0]?.plan);
  return {
    ...(own ?? unseen),
    ...fields,
    // The store also has the shrunk run behind a script by roles, with its experiments.
    plans: own && isSame ? own.plans : scripts.map(({ plan }) => plan),
    reproducers: scripts,
    isSaved: true,
  };
}
