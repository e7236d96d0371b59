/** Finds a finding by its id, and the settings that the working tree gives it. */
import { existsSync, realpathSync } from "node:fs";
import { join, sep } from "node:path";
import { unlessThrown } from "../../core/attempt.ts";
import { type PlanInput, parse } from "../../core/plan.ts";
import { homeOf, mayShow, withPlantedBug } from "../campaign/suite/bugs/home.ts";
import { suiteOf } from "../campaign/suite/named.ts";
import { cellsOf } from "../campaign/suite/suite.ts";
import { limitsOf, withoutGroups } from "../findings/found-by.ts";
import type { Terms } from "../findings/recheck.ts";
import type { FindingRecord } from "../findings/records.ts";
import { isOnlyInStore, type KnownBug, requireBug } from "../findings/set/bug-set.ts";
import { underPresentName } from "../findings/set/definition.ts";
import { settingsIn } from "../findings/settings.ts";
import { systemOf } from "../registry.ts";
import { withOverrides } from "../settings/spellings.ts";
import { overridesOf, suiteWith } from "./overrides.ts";
import type { FlagContext } from "./plan.ts";
import { suiteFileOf } from "./suite-file.ts";

export interface Located
  extends Pick<Terms, "given">,
    Pick<KnownBug, "record" | "source" | "further" | "saved"> {
  readonly isOnlyInStore: boolean;
  /** The suite file whose cell gave the settings. Without one, they are those that the finding was seen with. */
  readonly suite?: string | undefined;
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
  const ofSuite = file === undefined ? undefined : cellOf(record, file, source, context);
  const recorded = (ofSuite ? record.suite?.set : record.patterns[0]?.settings) ?? [];
  const seen = withOverrides({ system }, overridesOf({ set: recorded }, system, context));
  const { place: _, ...stated } = { ...(ofSuite ?? seen), system };
  // A record is data, and so is a suite file that may have come with it.
  context.gate.require([ofSuite && !isOwn(file ?? "", store) ? stated : seen], source);
  const overrides = overridesOf({ set }, system, context);
  const given = withOverrides(stated, overrides);
  for (const warning of unappliedIn(withOverrides({}, overrides), record)) context.warn(warning);
  return {
    record,
    source,
    further,
    saved,
    isOnlyInStore: isOnlyInStore(bug),
    given,
    suite: ofSuite && file,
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

function cellOf(
  record: FindingRecord,
  file: string,
  source: string,
  context: FlagContext,
): PlanInput | undefined {
  const { cell, set = [] } = record.suite ?? {};
  const written = suiteOf(file, { system: record.system }, context.project);
  const suite = suiteWith(written, set.length > 0 ? { set } : {}, context);
  const cells = cellsOf(suite, () => {}).map((each) => ({ ...each, given: each.plan }));
  const own = cells.filter(
    ({ plan }) => unlessThrown(() => systemOf(plan, context.project).name) === record.system,
  );
  const home = homeOf(record, own, cells);
  if (home === undefined) return undefined;
  const given = withPlantedBug(home.given, record, own);
  if (home.id === cell && mayShow(home, record)) return given;
  // Any other test lends only its settings, since a hunt within its limits might never meet the bug.
  const limits = limitsOf(given);
  const rest = Object.entries(given).filter(([field]) => !(field in withoutGroups(limits)));
  const recorded = { ...withoutGroups(record.foundBy?.limits ?? {}), system: record.system };
  return { ...Object.fromEntries(rest), ...limitsOf(parse(context.gate.schema(source), recorded, source)) };
}
