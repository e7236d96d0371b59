/** Finds the tests of one version of a suite in another version. Nights, `--against` and `compare` all match tests here. */
import { z } from "zod";
import { digestOf } from "../../../../cluster/digest.ts";
import { groupBy } from "../../../../core/history/group.ts";
import { flattened, type Settings } from "../../../../core/plan/layers.ts";
import { PlanFields, type PlanInput } from "../../../../core/plan.ts";
import { playedFaults } from "../../../../core/script/play.ts";
import { listed } from "../../../../reports/html/format.ts";
import { parsePlan } from "../../../../systems/plan.ts";
import { canonicalJson, kindOf } from "../readings.ts";
import { cellsOf, type Suite } from "../suite.ts";

/** What tells a test from the others. */
export const Outline = z.object({
  id: z.string(),
  kind: z.string(),
  /** A digest of each setting that differs from its default, by its path. The value itself might be a secret. */
  settings: z.record(z.string(), z.string()),
});
export type Outline = z.infer<typeof Outline>;

/** These fields of a plan choose the code under test. So does every group of options, except those of the `SURROUNDINGS`. */
const CODE = ["system", "bug", "services", "modules", "addons", "linuxPrograms", "nodeVersions"];
const SURROUNDINGS = ["network", "disk", "processor", "ssh", "kubernetes", "attached", "scheduled faults"];

/** A stored suite is data, so its plans are not passed to any system's code. Throws UsageError. */
export function outlinesOf(suite: Suite): readonly Outline[] {
  const digestsOf = (plan: object) =>
    Object.entries(flattened(plan as Settings)).map(
      ([path, value]) => [path, digestOf(canonicalJson(value ?? null), 6)] as const,
    );
  const defaults = new Map(digestsOf(parsePlan({})));
  return cellsOf(suite, () => {}).map((cell) => ({
    id: cell.id,
    kind: kindOf(cell),
    settings: Object.fromEntries(
      digestsOf({ ...cell.plan, ...scheduleOf(cell.plan) }).filter(
        ([path, digest]) => digest !== defaults.get(path),
      ),
    ),
  }));
}

/**
 * For each of the `tests`, the id of the one of the `others` that has its name or all its settings. None of the others is
 * taken twice. A test that differs in both has no counterpart, however similar another test is.
 */
export function counterparts(
  tests: readonly Outline[],
  others: readonly Outline[],
): ReadonlyMap<string, string> {
  const found = new Map<string, string>();
  const free = new Set(others);
  const settingsOf = ({ kind, settings }: Outline): string => canonicalJson([kind, settings]);
  // The unchanged tests come first, then those that were renamed, and then those that were edited.
  for (const keyOf of [(test: Outline) => test.id + settingsOf(test), settingsOf, ({ id }: Outline) => id]) {
    const byKey = groupBy([...free], keyOf);
    for (const test of tests)
      for (const other of byKey.get(keyOf(test)) ?? [])
        if (!found.has(test.id) && free.delete(other)) found.set(test.id, other.id);
  }
  return found;
}

/** Why a test without a counterpart is not compared: it may be the `lost` test, from which it differs in these `paths`. */
export function doubtOf(id: string, lost: string, paths: readonly string[]): string {
  return `the test "${id}" may be the former test "${lost}" under a new name, but differs from it in ${listed(paths)}`;
}

/** Whether a setting belongs to the system under test, and not to the conditions that the system meets. */
export function isOption(path: string): boolean {
  const [field = ""] = path.split(".");
  return CODE.includes(field) || !(field in PlanFields.shape || SURROUNDINGS.includes(field));
}

function scheduleOf(plan: PlanInput): Settings {
  const names = playedFaults(plan);
  return names ? { "scheduled faults": names } : {};
}

export function differences({ settings: one }: Outline, { settings: other }: Outline): readonly string[] {
  return Object.keys({ ...one, ...other }).filter((path) => one[path] !== other[path]);
}
