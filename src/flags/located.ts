/** Finds a finding by its id, and the settings that the working tree gives it. */

import { existsSync, realpathSync } from "node:fs";
import { join, sep } from "node:path";
import { unlessThrown } from "../../core/attempt.ts";
import { merged } from "../../core/plan/layers.ts";
import { type PlanInput, parse } from "../../core/plan.ts";
import {
  homeOf,
  keptBy,
  keptInWords,
  mayShow,
  settingsFor,
  type Written,
  wasDeclaredIn,
  withPlantedBug,
} from "../campaign/suite/bugs/home.ts";
import { suiteOf } from "../campaign/suite/named.ts";
import { cellsOf, type Suite } from "../campaign/suite/suite.ts";
import { limitsOf, withoutGroups } from "../findings/found-by.ts";
import type { Terms } from "../findings/recheck.ts";
import type { FindingRecord } from "../findings/records.ts";
import { isUnsaved, type KnownBug, requireBug } from "../findings/set/bug-set.ts";
import { underPresentName } from "../findings/set/definition.ts";
import { retirementOf } from "../findings/set/save.ts";
import { isCondition, planWith, settingsIn, settingsOf } from "../findings/settings.ts";
import { systemOf } from "../registry.ts";
import { withOverrides } from "../settings/spellings.ts";
import { referringField } from "../store/secrets/references.ts";
import { overridesOf, suiteWith } from "./overrides.ts";
import type { FlagContext } from "./plan.ts";
import { suiteFileOf } from "./suite-file.ts";

export interface Located
  extends Pick<Terms, "given">,
    Pick<KnownBug, "record" | "source" | "further" | "saved"> {
  readonly isUnsaved: boolean;
  /** The suite file whose cell gave the settings. Without one, they are those that the finding was seen with. */
  readonly suite?: string | undefined;
  /** Says that the script keeps the options of a test that the suite lacks, and how to retire the bug. */
  readonly keptOptions?: string | undefined;
}

/** `set` are the texts of `--set`. Throws UsageError. */
export function locate(name: string, store: string, set: readonly string[], context: FlagContext): Located {
  const bug = requireBug(name, store);
  const { source, further, saved } = bug;
  const record = underPresentName(bug.record, context.project);
  const { name: system } = systemOf(record, context.project);
  const file = suiteFileOf(record, store, context.project);
  if (record.suite !== undefined && file === undefined)
    context.warn(
      `${record.suite.file}, the suite that found ${record.id}, is gone, and it is unclear which file has its test "${record.suite.cell}" now. The bug's script keeps the settings that it was seen with, so give any setting that your fix changes with --set`,
    );
  const tests = file === undefined ? undefined : testsIn(file, record, context);
  const ofSuite = tests && cellOf(record, tests, source, context);
  // The script of a deleted test gets the same settings as in a night.
  const isOrphan = tests !== undefined && !ofSuite && wasDeclaredIn(record, record.suite?.file);
  const kept = isOrphan ? keptBy(record, tests.suite, tests.own) : [];
  const ofNight = isOrphan
    ? withPlantedBug(
        merged(planWith(kept, isCondition), settingsFor(record, undefined, tests.own, kept)),
        record,
        tests.own,
      )
    : undefined;
  const recorded = (ofSuite ? record.suite?.set : record.patterns[0]?.settings) ?? [];
  const overrides = overridesOf({ set }, system, context);
  // A secret that has changed since is not needed if the command line gives that setting.
  const needed = Object.entries(overridesOf({ set: recorded }, system, context)).filter(
    ([path, value]) => !(path in overrides) || referringField(value) === undefined,
  );
  const seen = withOverrides({ system }, Object.fromEntries(needed));
  const { place: _, ...stated } = { ...(ofSuite ?? ofNight ?? seen), system };
  // A record is data, and so is a suite file that may have come with it.
  context.gate.require([(ofSuite ?? ofNight) && !isOwn(file ?? "", store) ? stated : seen], source);
  const given = withOverrides(stated, overrides);
  for (const warning of unappliedIn(withOverrides({}, overrides), record)) context.warn(warning);
  return {
    record,
    source,
    further,
    saved,
    isUnsaved: isUnsaved(bug),
    given,
    suite: ofSuite && file,
    keptOptions:
      tests &&
      keptInWords(
        record,
        kept.filter((each) => settingsOf(given).includes(each)),
        tests.own,
        retirementOf(bug, store),
      ),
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

interface Tests {
  readonly suite: Suite;
  readonly cells: readonly Written[];
  /** The cells of the bug's system. */
  readonly own: readonly Written[];
}

function testsIn(file: string, record: FindingRecord, context: FlagContext): Tests {
  const { set = [] } = record.suite ?? {};
  const written = suiteOf(file, { system: record.system }, context.project);
  const suite = suiteWith(written, set.length > 0 ? { set } : {}, context);
  const cells = cellsOf(suite, () => {}).map((each) => ({ ...each, given: each.plan }));
  const own = cells.filter(
    ({ plan }) => unlessThrown(() => systemOf(plan, context.project).name) === record.system,
  );
  return { suite, cells, own };
}

function cellOf(
  record: FindingRecord,
  { cells, own }: Tests,
  source: string,
  context: FlagContext,
): PlanInput | undefined {
  const home = homeOf(record, own, cells);
  if (home === undefined) return undefined;
  const given = withPlantedBug(home.given, record, own);
  if (home.id === record.suite?.cell && mayShow(home, record)) return given;
  // Any other test lends only its settings, since a hunt within its limits might never meet the bug.
  const limits = limitsOf(given);
  const rest = Object.entries(given).filter(([field]) => !(field in withoutGroups(limits)));
  const recorded = { ...withoutGroups(record.foundBy?.limits ?? {}), system: record.system };
  return { ...Object.fromEntries(rest), ...limitsOf(parse(context.gate.schema(source), recorded, source)) };
}
