/** Tables of the fields of plans, suites and studies. */
import { z } from "zod";
import { Attachment } from "../../../../cluster/attached/definition.ts";
import { PlanFields, ScheduledFault, ScriptedCall } from "../../../../core/plan.ts";
import { Step } from "../../../../core/script/steps.ts";
import { Matrix, Suite } from "../../../../src/campaign/suite/suite.ts";
import { SuiteSummary } from "../../../../src/campaign/suite/summary.ts";
import { Conclusion } from "../../../../src/campaign/tune/conclusion.ts";
import { networks } from "../../../../src/campaign/tune/networks.ts";
import { Rated } from "../../../../src/campaign/tune/rated.ts";
import { Study } from "../../../../src/campaign/tune/study.ts";
import { metrics } from "../../../../src/metrics/table.ts";
import { SystemFile } from "../../../../src/project/yaml-system.ts";
import { builtins } from "../../../../src/registry.ts";
import { ScenarioFields } from "../../../../src/scenarios/scenario.ts";
import { MaelstromOptions } from "../../../../systems/maelstrom/options.ts";
import { patterns } from "../../../../systems/patterns/index.ts";
import { Plan } from "../../../../systems/plan.ts";
import { code, codes, type Notes, type Parts, paragraphs, requireNames, table } from "./markdown.ts";
import { CONCLUSION, RATED, SUMMARY } from "./notes/results.ts";

export type JsonSchema = z.core.JSONSchema.JSONSchema;

/** What may be written for `schema`. The marks of the gate and zod's formats are no keywords of JSON Schema. */
export function jsonSchemaOf(schema: z.core.$ZodType): JsonSchema {
  const { $schema: _, ...json } = z.toJSONSchema(schema, {
    io: "input",
    target: "draft-7",
    unrepresentable: "any",
    override({ jsonSchema }) {
      delete jsonSchema.inert;
      delete jsonSchema.format;
      if (jsonSchema.maximum === Number.MAX_SAFE_INTEGER) delete jsonSchema.maximum;
    },
  });
  // The only references are to a recursive definition of any JSON value, which restricts nothing.
  return JSON.parse(
    JSON.stringify(json, (key, value) =>
      ["$ref", "allOf", "definitions"].includes(key) ? undefined : value,
    ),
  );
}

export const propertiesOf = ({ properties = {} }: JsonSchema) =>
  Object.entries(properties) as [string, JsonSchema][];

/** The options of the built-in systems, by the name under which a plan has them. */
export const systemOptions: readonly (readonly [name: string, options: z.ZodType])[] = [
  ...builtins.systems
    .filter((system) => !patterns.includes(system))
    .map(({ name, options }) => [name, options as z.ZodType] as const),
  ["maelstrom", MaelstromOptions],
];

/** The fields of groups are named by their paths. */
export function leaves(schema: JsonSchema, prefix = ""): [string, JsonSchema][] {
  return propertiesOf(schema).flatMap(([name, field]) =>
    field.properties === undefined ? [[prefix + name, field]] : leaves(field, `${prefix}${name}.`),
  );
}

/** Throws if a field has no description. */
export function fieldRow([name, { description, default: usual, enum: choices = [] }]: [
  string,
  JsonSchema,
]): string[] {
  if (description === undefined) throw new Error(`${name} needs a .describe()`);
  const shown = typeof usual === "string" ? usual : (JSON.stringify(usual) ?? "");
  const others = choices.filter((choice) => choice !== usual).map(String);
  // Long lists, such as that of the consistency models, have a table of their own.
  const choice = others.length === 0 || others.length > 8 ? "" : codes(others);
  if (["", "{}", "[]"].includes(shown))
    return [code(name), "", choice === "" ? description : `${description}: ${choice}`];
  return [code(name), code(shown) + (choice === "" ? "" : ` (or ${choice})`), description];
}

const fields = (entries: [string, JsonSchema][], required: readonly string[] = []) =>
  table(
    ["Field", "Default", "Meaning"],
    entries.map((entry) =>
      required.includes(entry[0]) ? fieldRow(entry).with(1, "required") : fieldRow(entry),
    ),
  );

function fieldsOf(schema: z.ZodType) {
  const json = jsonSchemaOf(schema);
  return fields(leaves(json), json.required);
}

function resultFields(head: string, notes: Notes, schema: z.ZodType): string {
  const { properties = {} } = z.toJSONSchema(schema, { unrepresentable: "any" });
  requireNames(notes, Object.keys(properties));
  return table(
    [head, "Content"],
    Object.entries(notes).map(([name, note]) => [code(name), note]),
  );
}

export function fieldParts(): Parts {
  const common = PlanFields.extend({
    system: Plan.shape.system.describe(PlanFields.shape.system.description ?? ""),
  });
  const plan = leaves(jsonSchemaOf(common));
  return {
    plan: fields(plan.filter(([name]) => !name.includes("."))),
    "plan-groups": fields(plan.filter(([name]) => name.includes("."))),
    "fault-schedule": fieldsOf(ScheduledFault),
    script: fieldsOf(ScriptedCall),
    steps: fieldsOf(Step),
    ...Object.fromEntries(systemOptions.map(([name, options]) => [`options:${name}`, fieldsOf(options)])),
    attached: fieldsOf(Attachment),
    summary: resultFields("Field of `summary.json`", SUMMARY, SuiteSummary),
    conclusion: paragraphs(
      resultFields("Field of the result", CONCLUSION, Conclusion),
      resultFields("Field of a configuration", RATED, Rated),
    ),
    scenario: fieldsOf(ScenarioFields),
    "system-file": fields(
      propertiesOf(jsonSchemaOf(SystemFile.omit({ $schema: true }))),
      jsonSchemaOf(SystemFile).required,
    ),
    suite: fieldsOf(Suite),
    matrix: fieldsOf(Matrix),
    study: fieldsOf(Study),
    networks: table(
      ["Network", "Conditions"],
      networks.map(({ name, summary }) => [code(name), summary]),
    ),
    metrics: table(
      ["Metric", "Unit", "Meaning"],
      metrics.map(({ name, unit, summary }) => [code(name), unit, summary]),
    ),
  };
}
