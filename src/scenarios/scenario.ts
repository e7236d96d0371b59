/**
 * A scenario: a plan that is kept as a test. Its file is a plan with a few more fields, all optional. The right form
 * must pass. A broken form, if there is one, must fail, which shows that the plan can still find its bug.
 */
import { z } from "zod";
import { suggestion } from "../../core/plan/names.ts";
import { PlanFields, type PlanInput, parse } from "../../core/plan.ts";
import { playedFaults, withTiming } from "../../core/script/play.ts";
import { UsageError } from "../../core/usage-error.ts";
import { parsePlan } from "../../systems/plan.ts";
import { FoundBy } from "../findings/found-by.ts";
import type { Rate } from "../findings/reproducer.ts";
import { builtins, type Registry } from "../registry.ts";
import { withDefaults, withSystem } from "../run/resolve.ts";
import { type Complete, planOf as planOfLayers, type Settings } from "../settings/spellings.ts";

export const FORMS = ["broken", "right"] as const;
export type FormName = (typeof FORMS)[number];

const VERSION = 1;
const FAILED = /^(\d+)(?: of | ?\/ ?)(\d+)$/;
const NO_RATE = "expected the runs that failed and all runs, such as 19 of 20";

const text = z
  .string()
  .overwrite((lines) => lines.trim().replace(/\s+/g, " "))
  .min(1);

const Form = z.strictObject({
  way: text.optional().describe("a short label for this form of the scenario, such as `local reads`"),
  settings: z
    .record(z.string(), z.json())
    .default({})
    .describe(
      "the settings that apply only to this form; write a nested setting as a path, such as `raftkv.preVote`",
    ),
});

/** The fields that a scenario file has beside those of its plan. */
export const ScenarioFields = z.object({
  version: z.literal(VERSION).default(VERSION).describe("format of the file"),
  summary: text.optional().describe("what goes wrong, in one sentence"),
  anomaly: z
    .union([text, z.array(text)], 'expected a name or a list of names, such as "linearizable: stale read"')
    .optional()
    .describe(
      "the anomaly that the bug causes, written as `checker: anomaly`; with a list, any of the listed anomalies counts",
    ),
  failed: z
    .string(NO_RATE)
    .regex(FAILED, NO_RATE)
    .optional()
    .describe(
      "how many runs failed before the bug was fixed, such as `19 of 20`; the rarer the failure, the more runs must pass",
    ),
  varyTimings: z
    .boolean()
    .optional()
    .describe(
      "lets `repro` vary each wait and fault from a third of its length to three times its length; faults stay within `maxFaultDuration`",
    ),
  foundBy: FoundBy.optional().describe("the search that found the bug; `repro --save` writes it"),
  broken: Form.optional().describe("the form that must fail"),
  right: Form.extend({
    none: text
      .optional()
      .describe("if no setting removes the bug, the reason why the scenario has no right form"),
  })
    .optional()
    .describe("the form that must pass"),
  guarantee: text.optional().describe("the guarantee that is violated"),
  story: text.optional().describe("the sequence of events that leads to the failure"),
  symptom: text.optional().describe("what a user of the system sees when the bug occurs"),
  remedy: text.optional().describe("how to prevent the bug"),
});
type Fields = z.infer<typeof ScenarioFields>;

/** What a scenario file holds. Its other fields are the options of systems. */
type ScenarioInput = z.input<typeof ScenarioFields> & PlanInput & Settings;

export type NamedScenario = ScenarioInput & {
  readonly name: string;
  readonly summary: string;
  /** Another name that `repro` takes for it. */
  readonly alias?: string;
  readonly related?: Related;
};

/** Other built-in scenarios that `repro` suggests after this one. */
interface Related {
  /** The sentence that introduces them. */
  readonly why: string;
  readonly scenarios: readonly { readonly name: string; readonly summary: string }[];
}

export interface Scenario extends Omit<Fields, "version" | "anomaly" | "failed" | "right"> {
  /** A built-in name, or the path of its file. */
  readonly name: string;
  /** The same mistake, seen from different sides. If there is none, any violation is the scenario's. */
  readonly anomalies: readonly string[];
  readonly rate: Rate | undefined;
  /** What both forms have in common, as it was written. */
  readonly settings: Settings;
  readonly right: NonNullable<Fields["right"]>;
  /** A built-in scenario only compares its two forms under one seed, since it guards no code of the user's. */
  readonly isDemonstration?: true;
  /** Set if it has lost its broken form, since the bug would be in the servers of an attached cluster. */
  readonly isUnplanted?: true;
  readonly related?: Related | undefined;
}

/** The plan is only checked by `planOf`, which knows the project. Throws UsageError that begins with `name`. */
export function parseScenario(file: Settings, name: string): Scenario {
  if (Number(file.version) > VERSION)
    throw new UsageError(
      `${name}: has format version ${file.version}, and this release reads only ${VERSION}; upgrade Faultline`,
    );
  if (typeof file.id === "string" && Array.isArray(file.scripts) && Array.isArray(file.patterns))
    throw new UsageError(`${name}: is a saved bug, and no scenario; run npx faultline repro ${file.id}`);
  // A system's options stand under its name, whatever that is.
  const isOwn = ([field]: [string, unknown]): boolean =>
    Object.hasOwn(ScenarioFields.shape, field) && field !== file.system;
  const entries = Object.entries(file);
  const settings = Object.fromEntries(entries.filter((entry) => !isOwn(entry)));
  refuseTypos(settings, name);
  // A field without a value is one that was left out.
  const own = Object.fromEntries(entries.filter((entry) => isOwn(entry) && entry[1] !== null));
  if (own.version === `${VERSION}`) own.version = VERSION;
  const { version: _, anomaly = [], failed, broken, right, ...words } = parse(ScenarioFields, own, name);
  if (Object.keys(settings).length === 0)
    throw new UsageError(`${name}: has no plan; add a script, or a workload and faults`);
  if (right !== undefined && broken === undefined)
    throw new UsageError(`${name}: has a right form but no broken one; add broken, which may be {}`);
  return {
    ...words,
    name,
    anomalies: [anomaly].flat(),
    rate: failed === undefined ? undefined : rateIn(failed, name),
    // `repro --save` writes these two fields. If such a file states no timing, its rate was measured without pauses.
    settings: own.version !== undefined && failed !== undefined ? withTiming(settings, "exact") : settings,
    broken,
    right: right ?? { settings: {} },
  };
}

function rateIn(words: string, source: string): Rate {
  const [failed = 0, runs = 0] = FAILED.exec(words)?.slice(1).map(Number) ?? [];
  if (failed < 1 || failed > runs || !Number.isSafeInteger(runs))
    throw new UsageError(`${source}: failed: ${words} is no rate of failures; ${NO_RATE}`);
  return { failed, runs };
}

/** The plan's parser would suggest only the fields of a plan. A map may be the options of a system. */
function refuseTypos(settings: Settings, source: string): void {
  for (const [field, value] of Object.entries(settings)) {
    if (Object.hasOwn(PlanFields.shape, field) || (typeof value === "object" && !Array.isArray(value)))
      continue;
    const advice = suggestion(field, Object.keys(ScenarioFields.shape));
    if (advice.endsWith("?"))
      throw new UsageError(`${source}: there is no ${JSON.stringify(field)}; ${advice}`);
  }
}

/** The forms that can be run. */
export function formsOf({ broken, right }: Scenario): readonly FormName[] {
  return FORMS.filter((form) => (form === "broken" ? broken !== undefined : right.none === undefined));
}

/** Throws UsageError if the scenario has no such form. */
export function formOf(scenario: Scenario, name: FormName): z.infer<typeof Form> {
  const form = scenario[name];
  if (form !== undefined && formsOf(scenario).includes(name)) return form;
  const why = name === "right" ? `: ${scenario.right.none}` : "";
  throw new UsageError(`scenario ${scenario.name} has no ${name} form${why}; leave --only out`);
}

/** The settings of one form, the last on top. The broken form ends soon after it has failed, unless `failFast` is set. */
export function layersOf(scenario: Scenario, form: FormName): readonly Settings[] {
  const { broken, settings } = scenario;
  return [
    broken === undefined ? {} : { failFast: form === "broken" },
    settings,
    scenario[form]?.settings ?? {},
  ];
}

/** One form as a plan. Throws UsageError. */
export function planOf(scenario: Scenario, form: FormName, project: Registry = builtins): PlanInput {
  formOf(scenario, form);
  const layers = [withSystem({}, undefined, project), ...layersOf(scenario, form)];
  const complete: Complete = (partial) => withDefaults(partial, project);
  const plan = planOfLayers(layers, scenario.name, complete);
  parsePlan(plan, scenario.name);
  return withLimits(scenario, plan, complete);
}

/** Whether its author has chosen the faults and their timings, so that no other plan may stand in for it. */
export function hasOwnTimings({ varyTimings }: Pick<Scenario, "varyTimings">, plan: PlanInput): boolean {
  return !(varyTimings ?? playedFaults(plan) === undefined);
}

/** The plan with the limits in its system's defaults, which other timings must keep too. */
export function withLimits({ varyTimings }: Scenario, plan: PlanInput, complete: Complete): PlanInput {
  if (!varyTimings) return plan;
  const { maxFaultDuration, availability } = complete({ ...plan, faults: [] });
  return { ...plan, ...(maxFaultDuration && { maxFaultDuration }), ...(availability && { availability }) };
}

/** The plan of a form on another backend or system, or with another seed. */
export function varied(
  plan: PlanInput,
  { place, system, seed }: Pick<PlanInput, "place" | "system" | "seed">,
): PlanInput {
  // Another system gets the options of the scenario's: the isolation level, say.
  const own = plan.system === "raftkv" ? undefined : plan.system;
  const { [own ?? ""]: options, ...common } = plan as Record<string, unknown>;
  return {
    ...(system === undefined || options === undefined ? plan : { ...common, [system]: options }),
    ...(place === undefined ? {} : { place }),
    ...(system === undefined ? {} : { system }),
    ...(seed === undefined ? {} : { seed }),
  };
}
