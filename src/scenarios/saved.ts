/** A finding as the text of a scenario file, which has only what differs from the defaults. */
import { isDeepStrictEqual } from "node:util";
import { Document, isCollection, isScalar, isSeq, type YAMLMap } from "yaml";
import { unlessThrown } from "../../core/attempt.ts";
import { isObject } from "../../core/history/json.ts";
import { type PlanInput, withSetting } from "../../core/plan.ts";
import { isByRoles } from "../../core/script/steps.ts";
import { UsageError } from "../../core/usage-error.ts";
import type { Pattern } from "../findings/pattern.ts";
import type { Reproducer } from "../findings/reproducer.ts";
import { builtins, type Registry, systemOf } from "../registry.ts";
import type { Gate } from "../run/gate/gate.ts";
import { resolve } from "../run/resolve.ts";
import type { Settings } from "../settings/spellings.ts";
import { parseSettings } from "../settings/text.ts";
import { variablesOf } from "../store/masks.ts";
import { formsOf, parseScenario, planOf, type Scenario } from "./scenario.ts";

interface SavedFinding {
  readonly id: string;
  readonly headline: string;
  readonly patterns: readonly Pattern[];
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

/** The fields that come last, since they are long. */
const LISTS = ["faultSchedule", "script", "scriptSteps"];

/**
 * A planted bug is not the code under test, so it becomes the broken form, and the plan itself passes without it.
 * Throws UsageError.
 */
export function savedScenario(
  { id, headline, patterns, reproducers: [best] }: SavedFinding,
  { project, gate, path, schema }: Saving,
): { readonly text: string; readonly scenario: Scenario } {
  if (best === undefined)
    throw new UsageError(`${id} has no stored plan to save; run the campaign that found it again`);
  const plan = shortest({ ...best.plan, bug: undefined }, project);
  const [secret] = Object.keys(variablesOf(plan));
  if (secret !== undefined)
    throw new UsageError(
      `${id}: its plan has a secret (${secret}), which a file to commit must not hold; make that the default of its option`,
    );
  const bug = best.plan.bug || plantedBugOf(patterns, plan, project);
  const anomalies = [...new Set(patterns.map(({ signature }) => signature))];
  const fields = Object.entries(plan).sort(([a], [b]) => LISTS.indexOf(a) - LISTS.indexOf(b));
  const text = yamlOf(`yaml-language-server: $schema=${schema}`, `The reproducer of the finding ${id}.`, {
    version: 1,
    summary: headline || undefined,
    anomaly: anomalies.length === 1 ? anomalies[0] : anomalies,
    failed: best.failed > 0 ? `${best.failed} of ${best.runs}` : undefined,
    // Its rate was measured with them.
    varyTimings: plan.script && true,
    broken: bug ? { settings: { bug } } : undefined,
    ...Object.fromEntries(fields),
  });
  // The file will be trusted, so the gate sees what a reader makes of it.
  const scenario = parseScenario(Object(parseSettings(text, path)), path);
  gate.require(
    formsOf(scenario).map((form) => planOf(scenario, form, project)),
    id,
  );
  return { text, scenario };
}

/** The bug that the finding was seen with, if the system still has it. */
function plantedBugOf(patterns: readonly Pattern[], plan: PlanInput, project: Registry): string | undefined {
  const [bug] = (patterns[0]?.settings ?? []).flatMap((each) => /^bug=(.+)$/.exec(each)?.[1] ?? []);
  return systemOf(plan, project).bugs?.find(({ name }) => name === bug)?.name;
}

/** Leaves out each field, and each field of a group, without which the plan resolves to the same. */
function shortest(given: PlanInput, project: Registry): PlanInput {
  const { version: _, scriptSteps, ...whole } = plain(resolve(given, project)) as PlanInput;
  let plan: Settings = isByRoles(scriptSteps) ? { ...whole, script: scriptSteps } : { ...whole, scriptSteps };
  // A swarm would draw what is left out, and each seed something else.
  if (whole.swarm && whole.script === undefined) return plain(plan);
  plan = { ...plan, swarm: false };
  const resolved = (each: Settings): unknown => unlessThrown(() => plain(resolve(each, project)));
  const wanted = resolved(plan);
  const drop = (path: readonly string[], value: unknown): void => {
    const shorter = plain(withSetting(plan, path.join("."), undefined));
    if (isDeepStrictEqual(resolved(shorter), wanted)) plan = shorter;
    else if (isObject(value) && path.length < (path[0] === "services" ? 3 : 2))
      for (const [name, inner] of Object.entries(value))
        if (!name.includes(".")) drop([...path, name], inner);
  };
  for (const [field, value] of Object.entries(plan)) {
    // Outside its project, the file must not test the built-in store instead.
    if (field !== "system" || value === systemOf({}, builtins).name) drop([field], value);
  }
  // A file needs a plan.
  return Object.keys(plan).length === 0 ? { workload: whole.workload } : plan;
}

/** Without the fields that are undefined or hidden. */
function plain(value: object): Settings {
  return JSON.parse(JSON.stringify(value));
}

/** Each field has one line, and so has each entry of a script or a schedule. */
function yamlOf(schemaLine: string, comment: string, fields: Settings): string {
  const document = new Document(fields, { aliasDuplicateObjects: false });
  document.commentBefore = ` ${schemaLine}\n ${comment}`;
  for (const { key, value } of (document.contents as YAMLMap).items) {
    const isLong = isScalar(key) && LISTS.includes(`${key.value}`) && isSeq(value);
    for (const node of isLong ? value.items : [value]) if (isCollection(node)) node.flow = true;
  }
  return document.toString({ lineWidth: 0, doubleQuotedMinMultiLineLength: Infinity, blockQuote: false });
}
