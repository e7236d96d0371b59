/** A finding as the text of a scenario file, which has only what differs from the defaults. */
import type { PlanInput } from "../../core/plan.ts";
import { withTiming } from "../../core/script/play.ts";
import { UsageError } from "../../core/usage-error.ts";
import { type FoundBy, withoutGroups } from "../findings/found-by.ts";
import type { Pattern } from "../findings/pattern.ts";
import { shortest, yamlOf } from "../findings/plan-text.ts";
import type { Reproducer } from "../findings/reproducer.ts";
import { type Registry, systemOf } from "../registry.ts";
import type { Gate } from "../run/gate/gate.ts";
import { parseSettings } from "../settings/text.ts";
import { variablesOf } from "../store/masks.ts";
import { formsOf, parseScenario, planOf, type Scenario } from "./scenario.ts";

export interface SavedFinding {
  /** A single run has its path instead. */
  readonly id: string;
  readonly isRun?: boolean;
  readonly headline: string;
  readonly patterns: readonly Pattern[];
  readonly foundBy?: FoundBy | undefined;
  /** The best comes first. Their plans have passed the gate. */
  readonly reproducers: readonly Reproducer[];
}

interface Saving {
  readonly project: Registry;
  readonly gate: Gate;
  /** The file's path, and that of its JSON Schema as seen from there. */
  readonly path: string;
  readonly schema: string;
}

/**
 * A planted bug is not the code under test, so it becomes the broken form, and the plan itself passes without it.
 * Throws UsageError.
 */
export function savedScenario(
  { id, isRun, headline, patterns, foundBy, reproducers: [best] }: SavedFinding,
  { project, gate, path, schema }: Saving,
): { readonly text: string; readonly scenario: Scenario } {
  if (best === undefined)
    throw new UsageError(`${id} has no stored plan to save; run the campaign that found it again`);
  const plan = withTiming(shortest({ ...best.plan, bug: undefined }, project), "varied");
  const [secret] = Object.keys(variablesOf(plan));
  if (secret !== undefined)
    throw new UsageError(
      `${id}: its plan has a secret (${secret}), which a file to commit must not hold; make that the default of its option`,
    );
  const bug = best.plan.bug || plantedBugOf(patterns, plan, project);
  const anomalies = [...new Set(patterns.map(({ signature }) => signature))];
  // The plan has today's settings, which those of that search must not override.
  const limits = withoutGroups(foundBy?.limits ?? {});
  const fields = {
    version: 1,
    summary: headline || undefined,
    anomaly: anomalies.length === 1 ? anomalies[0] : anomalies,
    failed: best.failed > 0 ? `${best.failed} of ${best.runs}` : undefined,
    // Its rate was measured with them.
    varyTimings: plan.script && !best.keepsTimings,
    foundBy: foundBy && !best.keepsTimings ? { ...foundBy, limits } : undefined,
    broken: bug ? { settings: { bug } } : undefined,
    ...plan,
  };
  const text = yamlOf(
    fields,
    `yaml-language-server: $schema=${schema}`,
    isRun ? "The script of a failed run." : `The script of the finding ${id}.`,
  );
  // The file will be trusted, so the gate sees what a reader makes of it.
  const scenario = parseScenario(Object(parseSettings(text, path)), path);
  gate.require(
    [
      ...formsOf(scenario).map((form) => planOf(scenario, form, project)),
      { ...limits, system: best.plan.system },
    ],
    id,
  );
  return { text, scenario };
}

/** The bug that the finding was seen with, if the system still has it. */
function plantedBugOf(patterns: readonly Pattern[], plan: PlanInput, project: Registry): string | undefined {
  const [bug] = (patterns[0]?.settings ?? []).flatMap((each) => /^bug=(.+)$/.exec(each)?.[1] ?? []);
  return systemOf(plan, project).bugs?.find(({ name }) => name === bug)?.name;
}
