/** Finds the tests of one version of a suite in another version. Nights, `--against` and `compare` all match tests here. */
import { z } from "zod";
import { digestOf } from "../../../../cluster/digest.ts";
import { groupBy } from "../../../../core/history/group.ts";
import { flattened, type Settings } from "../../../../core/plan/layers.ts";
import type { PlanInput } from "../../../../core/plan.ts";
import { playedFaults } from "../../../../core/script/play.ts";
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

export interface Counterpart {
  readonly id: string;
  /** Set if both the name and the settings differ, so that the two may be different tests. */
  readonly isGuess: boolean;
}

/** A test that is renamed and edited at once is still recognized if it keeps these settings. */
const ESSENCE = ["system", "place", "workload", "faults", "scheduled faults"];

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

/** For each of the `tests`, the one of the `others` that it has come from. None of the others is taken twice. */
export function counterparts(
  tests: readonly Outline[],
  others: readonly Outline[],
): ReadonlyMap<string, Counterpart> {
  const found = new Map<string, Counterpart>();
  const free = new Set(others);
  const take = (test: Outline, other: Outline, isGuess: boolean): void => {
    if (!found.has(test.id) && free.delete(other)) found.set(test.id, { id: other.id, isGuess });
  };
  const settingsOf = ({ kind, settings }: Outline): string => canonicalJson([kind, settings]);
  // The unchanged tests come first, then those that were renamed, and then those that were edited.
  for (const keyOf of [(test: Outline) => test.id + settingsOf(test), settingsOf, ({ id }: Outline) => id]) {
    const byKey = groupBy([...free], keyOf);
    for (const test of tests) for (const other of byKey.get(keyOf(test)) ?? []) take(test, other, false);
  }
  const guesses = tests
    .filter(({ id }) => !found.has(id))
    .flatMap((test) => [...free].map((other) => ({ test, other, paths: differences(test, other) })))
    .filter(
      ({ test, other, paths }) =>
        test.kind === other.kind && test.kind !== "scenario" && !paths.some((p) => ESSENCE.includes(p)),
    )
    .sort((x, y) => x.paths.length - y.paths.length);
  for (const { test, other } of guesses) take(test, other, true);
  return found;
}

function scheduleOf(plan: PlanInput): Settings {
  const names = playedFaults(plan);
  return names ? { "scheduled faults": names } : {};
}

export function differences({ settings: one }: Outline, { settings: other }: Outline): readonly string[] {
  return Object.keys({ ...one, ...other }).filter((path) => one[path] !== other[path]);
}
