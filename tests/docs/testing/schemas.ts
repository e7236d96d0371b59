/** The JSON Schemas of the files that users write: the parsers' zod schemas, widened by the spellings that they accept. */
import type { z } from "zod";
import { Attachment } from "../../../cluster/attached/definition.ts";
import { ProgramFields } from "../../../cluster/services/launch.ts";
import type { Spelling } from "../../../core/plan/facts.ts";
import { PlanFields } from "../../../core/plan.ts";
import { targets } from "../../../nemesis/targets.ts";
import { Suite } from "../../../src/campaign/suite/suite.ts";
import { networks } from "../../../src/campaign/tune/networks.ts";
import { Study } from "../../../src/campaign/tune/study.ts";
import { metrics } from "../../../src/metrics/table.ts";
import { ClientFields } from "../../../src/project/yaml-clients.ts";
import { containerFields } from "../../../src/project/yaml-containers.ts";
import { Deployment, OwnService } from "../../../src/project/yaml-services.ts";
import { Choice, SystemFile } from "../../../src/project/yaml-system.ts";
import { Splice } from "../../../src/project/yaml-templates.ts";
import { builtins } from "../../../src/registry.ts";
import { FORMS, ScenarioFields } from "../../../src/scenarios/scenario.ts";
import { TIME_PART } from "../../../src/settings/numbers.ts";
import { FLAG_NAMES, NUMBER, SPELLINGS } from "../../../src/settings/spellings.ts";
import { builtinServices } from "../../../systems/builtin-services.ts";
import type { ServiceDefinition } from "../../../systems/define.ts";
import { EtcdLogin } from "../../../systems/etcd/own/clients.ts";
import { requiredMethods } from "../../../workloads/clients.ts";
import { names } from "./pages.ts";
import { type JsonSchema, jsonSchemaOf, propertiesOf, systemOptions } from "./parts/fields.ts";
import { variants } from "./parts/workloads.ts";

const ref = (name: string): JsonSchema => ({ $ref: `#/definitions/${name}` });
const text = (pattern: string): JsonSchema => ({ type: "string", pattern });
const mapValues = (entries: [string, JsonSchema][], map: (schema: JsonSchema, name: string) => JsonSchema) =>
  Object.fromEntries(entries.map(([name, schema]) => [name, map(schema, name)]));

/** The schema at a path of fields; `*` is any item of a list, or any value of a map. */
function at(schema: JsonSchema, path: string): JsonSchema {
  return path
    .split(".")
    .reduce(
      (outer, name) =>
        (name === "*" ? (outer.items ?? outer.additionalProperties) : outer.properties?.[name]) as JsonSchema,
      schema,
    );
}

/** Lets the field at `path` be one of `forms`, made from its schema. Its description and default stay. */
function replace(schema: JsonSchema, path: string, forms: (before: JsonSchema) => JsonSchema[]): void {
  const field = at(schema, path);
  const { description: _, default: __, ...before } = field;
  for (const key of Object.keys(before)) delete field[key];
  field.anyOf = forms(before);
}

/** The fields of a plan. None is required, since flags and other layers may add the rest. */
function planFields(): JsonSchema {
  const plan = jsonSchemaOf(
    PlanFields.extend(
      Object.fromEntries(
        systemOptions.map(([name, options]) => [name, options.describe(`options of ${name}`)]),
      ),
    ),
  );
  for (const group of [plan, ...propertiesOf(plan).map(([, field]) => field)]) {
    delete group.required;
    if (group.properties !== undefined) group.additionalProperties = false;
  }
  // A script may have the fields of calls and of steps, and needs the one that gives its kind.
  const call = at(plan, "script.*");
  call.properties = { ...call.properties, ...at(jsonSchemaOf(PlanFields), "scriptSteps.*").properties };
  delete call.required;
  call.anyOf = ["f", "fault", "heal", "until", "wait", "load"].map((kind) => ({ required: [kind] }));
  // A project may add names of its own, so editors only suggest these.
  const suggested = {
    system: names(builtins.systems),
    place: names(builtins.backends),
    workload: [...new Set(names(builtins.workloads))],
    "faults.*": names(builtins.faults),
    target: [...targets],
  };
  for (const [path, examples] of Object.entries(suggested)) at(plan, path).examples = examples;
  const time = text(`^(\\d+(\\.\\d+)?|(${TIME_PART.source})+)$`);
  const texts: Record<Spelling, JsonSchema> = {
    seconds: time,
    milliseconds: time,
    number: text(NUMBER.source),
    list: { type: "string" },
    faults: { type: "string" },
    threads: text("^\\d+n?$"),
  };
  for (const [path, spelling] of SPELLINGS) replace(plan, path, (before) => [before, texts[spelling]]);
  return plan;
}

/** Definitions for settings by field, flag or path, and for lists of their values. */
function settingDefinitions(): { [name: string]: JsonSchema } {
  const fields = propertiesOf(planFields());
  const pointer = (path: string) => ref(`settings/properties/${path.replace(".", "/properties/")}`);
  const paths = fields.flatMap(([group, schema]) => propertiesOf(schema).map(([name]) => `${group}.${name}`));
  const aliases: [string, JsonSchema][] = [
    ...paths.map((path): [string, JsonSchema] => [path, pointer(path)]),
    ...[...FLAG_NAMES].map(([flag, field]): [string, JsonSchema] => [flag, pointer(field)]),
  ];
  // Any other name is that of the user's own system, unless it is one slip away from a field.
  const known = [...fields.map(([name]) => name), ...FLAG_NAMES.keys()];
  const groups = fields.filter(([name, { type }]) => type === "object" && name.length > 4);
  const own = `^(?!(${[...known, ...groups.flatMap(([name]) => slips(name))].join("|")})(\\.|$))[\\w-]+`;
  const maps = fields
    .filter(([, { type, properties }]) => type === "object" && properties === undefined)
    .map(([name]) => name);
  const patterns: [string, JsonSchema][] = [
    [`${own}$`, { type: "object" }],
    [
      `${own}\\.|^(${[...maps, "regions\\.roundTripMs", "upgrade\\.to", "faultSchedule\\.\\d+"].join("|")})\\.`,
      {},
    ],
  ];
  const list = (items: JsonSchema): JsonSchema => ({ type: "array", minItems: 1, items });
  const workloads = [...new Set(names(variants))];
  return {
    settings: {
      type: "object",
      properties: Object.fromEntries([...fields, ...aliases]),
      patternProperties: Object.fromEntries(patterns),
      additionalProperties: false,
      allOf: workloads.map(workloadOptions),
    },
    "built-in": {
      properties: { system: { enum: systemOptions.map(([name]) => name) } },
      required: ["system"],
    },
    varied: {
      type: "object",
      properties: { ...mapValues(fields, (_, name) => list(pointer(name))), ...mapValues(aliases, list) },
      patternProperties: mapValues(patterns, list),
      additionalProperties: false,
    },
    ...Object.fromEntries(
      workloads.map((name) => [
        `workload-${name}`,
        { anyOf: variants.filter((each) => each.name === name).map(({ options }) => options) },
      ]),
    ),
  };
}

/** Patterns for `name` with an inner letter left out, replaced, or swapped with the next. */
function slips(name: string): string[] {
  return Array.from({ length: name.length - 2 }, (_, i) => {
    const [before, letter, next, rest] = [name.slice(0, i + 1), name[i + 1], name[i + 2], name.slice(i + 3)];
    return `${before}(.?${next}|${next}${letter})${rest}`;
  });
}

/** A project's workload may have the name of a built-in one, so options are only suggested unless the system is built in. */
function workloadOptions(name: string): JsonSchema {
  const options = (...anyOf: JsonSchema[]) => ({ properties: { workloadOptions: { anyOf } } });
  const own = ref(`workload-${name}`);
  // The conditions are negated, because an object with a field `then` looks like a promise.
  const isOther = { not: { properties: { workload: { const: name } }, required: ["workload"] } };
  return { if: isOther, else: { if: { not: ref("built-in") }, else: options(own), ...options(own, {}) } };
}

function suiteSchema(): JsonSchema {
  const suite = jsonSchemaOf(Suite);
  for (const path of ["base", "matrices.*.base"]) replace(suite, path, () => [ref("settings")]);
  replace(suite, "matrices.*.vary", () => [ref("varied")]);
  return suite;
}

/** A plan with more fields. The patterns of settings must not take those for the options of a system. */
function scenarioSchema(settings: JsonSchema): JsonSchema {
  const own = jsonSchemaOf(ScenarioFields);
  for (const form of FORMS) {
    at(own, form).additionalProperties = false;
    replace(own, `${form}.settings`, () => [ref("settings")]);
  }
  const isOwn = `(?!(${Object.keys(ScenarioFields.shape).join("|")})$)`;
  const patterns = Object.entries(settings.patternProperties ?? {});
  const pointers = mapValues(propertiesOf(settings), (_, name) => ref(`settings/properties/${name}`));
  return {
    ...settings,
    properties: { ...pointers, ...own.properties },
    patternProperties: Object.fromEntries(
      patterns.map(([key, each]) => [key.replace("^", `^${isOwn}`), each]),
    ),
  };
}

function studySchema(): JsonSchema {
  const study = jsonSchemaOf(Study);
  for (const path of ["base", "settings.*"]) replace(study, path, () => [ref("settings")]);
  replace(study, "vary", () => [ref("varied")]);
  for (const metric of [
    at(study, "metrics.*"),
    at(study, "goal"),
    at(study, "limits").propertyNames as JsonSchema,
  ])
    metric.anyOf = [
      { enum: names(metrics) },
      { pattern: `^(${names(metrics.filter((each) => each.ofRequests)).join("|")})\\..` },
    ];
  at(study, "networks.*").examples = names(networks);
  return study;
}

/** In a template, any list may have entries with `items`, and any choice may be computed. */
function templated(schema: JsonSchema): JsonSchema {
  if (schema.enum !== undefined) return { anyOf: [schema, text("\\{[{%]")] };
  if (schema.items !== undefined)
    return { ...schema, items: { anyOf: [templated(schema.items as JsonSchema), jsonSchemaOf(Splice)] } };
  return schema.properties === undefined
    ? schema
    : { ...schema, properties: mapValues(propertiesOf(schema), templated) };
}

function systemSchema(): JsonSchema {
  const { Image, Compose } = containerFields(".");
  const [system, service] = [jsonSchemaOf(SystemFile), jsonSchemaOf(OwnService)];
  for (const node of [system, service]) {
    replace(node, "program", () => [templated(jsonSchemaOf(ProgramFields))]);
    replace(node, "image", () => [{ type: "string" }, templated(jsonSchemaOf(Image))]);
  }
  replace(system, "compose", () => [{ type: "string" }, templated(jsonSchemaOf(Compose))]);
  replace(system, "defaults", () => [ref("settings")]);
  replace(system, "options.*", () => [{ not: { type: "object" } }, jsonSchemaOf(Choice)]);
  const client = templated(jsonSchemaOf(ClientFields));
  replace(system, "clients", () => [
    { const: "etcd" },
    {
      type: "object",
      propertyNames: { enum: [...Object.keys(requiredMethods), "etcd"] },
      properties: { etcd: { anyOf: [{ const: true }, jsonSchemaOf(EtcdLogin)] } },
      additionalProperties: { anyOf: [client, at(client, "command")] },
    },
  ]);
  const used = Object.entries(builtinServices).map(([name, make]): JsonSchema => {
    const options = jsonSchemaOf((make({}) as ServiceDefinition).options as z.ZodType).properties;
    const properties = { use: { const: name }, ...jsonSchemaOf(Deployment).properties, ...options };
    return { type: "object", properties, required: ["use"], additionalProperties: false };
  });
  const anyService = { anyOf: [{ enum: Object.keys(builtinServices) }, service, ...used] };
  replace(system, "services", () => [
    { type: "string" },
    { type: "object", additionalProperties: anyService },
  ]);
  return system;
}

/** By the name of its file in schemas/. Each stands alone. */
export function schemas(): { readonly [name: string]: JsonSchema } {
  const { settings = {}, varied = {}, ...shared } = settingDefinitions();
  const file = (title: string, schema: JsonSchema, definitions?: object): JsonSchema => ({
    $schema: "http://json-schema.org/draft-07/schema#",
    title: `Faultline ${title}`,
    ...schema,
    properties: { $schema: { type: "string" }, ...schema.properties },
    definitions,
  });
  const plan = JSON.stringify(file("plan", settings, shared)).replaceAll("#/definitions/settings", "#");
  return {
    plan: JSON.parse(plan),
    scenario: file("scenario", scenarioSchema(settings), { settings, ...shared }),
    suite: file("suite", suiteSchema(), { settings, varied, ...shared }),
    study: file("study", studySchema(), { settings, varied, ...shared }),
    system: file("system", systemSchema(), { settings, ...shared }),
    attached: file("attached cluster", jsonSchemaOf(Attachment)),
  };
}
