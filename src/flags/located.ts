/** Finds a finding by its id, and the settings that the working tree gives it. */

import { existsSync, realpathSync } from "node:fs";
import { join, sep } from "node:path";
import { unlessThrown } from "../../core/attempt.ts";
import { type PlanInput, parse } from "../../core/plan.ts";
import {
  keptInWords,
  mayShow,
  type ScriptSettings,
  scriptSettings,
} from "../campaign/suite/bugs/own-test.ts";
import { suiteOf } from "../campaign/suite/named.ts";
import { cellsOf } from "../campaign/suite/suite.ts";
import { limitsOf, withoutGroups } from "../findings/found-by.ts";
import type { Terms } from "../findings/recheck.ts";
import type { FindingRecord } from "../findings/records.ts";
import { isUnsaved, type KnownBug, requireBug } from "../findings/set/bug-set.ts";
import { underPresentName } from "../findings/set/definition.ts";
import { commandFor } from "../findings/set/save.ts";
import { settingsIn } from "../findings/settings.ts";
import { systemOf } from "../registry.ts";
import { withOverrides } from "../settings/spellings.ts";
import { referringField } from "../store/secrets/references.ts";
import { overridesOf, suiteWith } from "./overrides.ts";
import type { FlagContext } from "./plan.ts";
import { suiteFileOf } from "./suite-file.ts";

export interface Located extends Pick<Terms, "given">, Pick<KnownBug, "record" | "source" | "further"> {
  readonly isUnsaved: boolean;
  /** The suite file that has the finding's own test, which gave the settings. */
  readonly suite?: string | undefined;
  /** Says that the script keeps options which its own test does not give it, and what the user can do. */
  readonly keptOptions?: string | undefined;
}

/** `set` are the texts of `--set`. Throws UsageError. */
export function locate(name: string, store: string, set: readonly string[], context: FlagContext): Located {
  const bug = requireBug(name, store);
  const { source, further } = bug;
  const record = underPresentName(bug.record, context.project);
  const { name: system } = systemOf(record, context.project);
  const file = suiteFileOf(record, store, context.project);
  if (record.suite !== undefined && file === undefined)
    context.warn(
      `${record.suite.file}, the suite that found ${record.id}, is gone, and it is unclear which file has its test "${record.suite.cell}" now. The bug's script keeps the settings that it was seen with, so give any setting that your fix changes with --set`,
    );
  const ofSuite = file === undefined ? undefined : inSuite(file, record, source, context);
  const recorded = (ofSuite ? record.suite?.set : record.patterns[0]?.settings) ?? [];
  const overrides = overridesOf({ set }, system, context);
  // A secret that has changed since is not needed if the command line gives that setting.
  const needed = Object.entries(overridesOf({ set: recorded }, system, context)).filter(
    ([path, value]) => !(path in overrides) || referringField(value) === undefined,
  );
  const seen = withOverrides({ system }, Object.fromEntries(needed));
  const { place: _, ...stated } = { ...(ofSuite?.given ?? seen), system };
  // A record is data, and so is a suite file that may have come with it.
  context.gate.require([ofSuite && !isOwn(file ?? "", store) ? stated : seen], source);
  const given = withOverrides(stated, overrides);
  for (const warning of unappliedIn(withOverrides({}, overrides), record)) context.warn(warning);
  return {
    record,
    source,
    further,
    isUnsaved: isUnsaved(bug),
    given,
    suite: ofSuite?.own && file,
    keptOptions:
      ofSuite?.kept && set.length === 0
        ? keptInWords(ofSuite.kept, commandFor("retire", [record.id], store))
        : undefined,
  };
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
  return isIn(".") && !(existsSync(store) && isIn(store));
}

/** The same settings as in a night of that suite. */
function inSuite(file: string, record: FindingRecord, source: string, context: FlagContext): ScriptSettings {
  const { set = [] } = record.suite ?? {};
  const written = suiteOf(file, { system: record.system }, context.project);
  const suite = suiteWith(written, set.length > 0 ? { set } : {}, context);
  const cells = cellsOf(suite, () => {})
    .filter(({ plan }) => unlessThrown(() => systemOf(plan, context.project).name) === record.system)
    .map((each) => ({ ...each, given: each.plan }));
  const settings = scriptSettings(record, { suite, file, cells, assignments: set });
  const { own, given } = settings;
  // Without its own test, the script has options from the record, which is data.
  if (own === undefined)
    context.gate
      .allowing(cells.flatMap((cell) => Object.entries(cell.given)))
      .require([{ ...given, place: undefined }], source);
  if (own !== undefined && mayShow(own, record)) return settings;
  // A hunt within the limits of a test that cannot show the bug might never meet the bug.
  const rest = Object.entries(given).filter(([field]) => !(field in withoutGroups(limitsOf(given))));
  const recorded = { ...withoutGroups(record.foundBy?.limits ?? {}), system: record.system };
  const limits = limitsOf(parse(context.gate.schema(source), recorded, source));
  return { ...settings, given: { ...Object.fromEntries(rest), ...limits } };
}
