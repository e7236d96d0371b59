/** The table of the limits on input. */
import { constants } from "node:buffer";
import type { z } from "zod";
import { MOST_NODES } from "../../../../cluster/services/settings.ts";
import { MAX_DEPTH, MAX_LENGTH } from "../../../../core/history/formats/text-source.ts";
import { PlanFields, ScheduledFault, ScriptedCall } from "../../../../core/plan.ts";
import { Step } from "../../../../core/script/steps.ts";
import { Matrix } from "../../../../src/campaign/suite/suite.ts";
import { Study } from "../../../../src/campaign/tune/study.ts";
import { LIMITS, mebibytes } from "../../../../src/settings/limits.ts";
import { MOST_ABOVE } from "../../../../src/store/csv-history.ts";
import { MOST_BYTES } from "../../../../src/store/file-pieces.ts";
import { Plan } from "../../../../systems/plan.ts";
import { type JsonSchema, jsonSchemaOf, leaves } from "./fields.ts";
import { codes, type Parts, table } from "./markdown.ts";

const count = (number: number): string => number.toLocaleString("en-US");

/** The maximum of a number, or of the length of a list. A field may have several forms. Shares have no limit of their own. */
function limitOf({ maximum, maxItems, anyOf = [] }: JsonSchema): string | undefined {
  if (maxItems !== undefined && maxItems > 1) return `${count(maxItems)} items`;
  if (maximum !== undefined && maximum > 1) return count(maximum);
  return anyOf.map(limitOf).find(Boolean);
}

/** One row for all fields that have the same limit. */
function fieldRows(input: string, schema: z.ZodType, except: readonly string[] = []): string[][] {
  const fields = leaves(jsonSchemaOf(schema)).filter(([name]) => !except.includes(name));
  return [...Map.groupBy(fields, ([, field]) => limitOf(field))].flatMap(([limit, some]) =>
    limit === undefined ? [] : [[input, codes(some.map(([name]) => name)), limit]],
  );
}

const nodesIn = (schema: z.ZodType): string =>
  limitOf(jsonSchemaOf(schema).properties?.nodes as JsonSchema) as string;

const SETTINGS: { readonly [name in keyof typeof LIMITS]: readonly [input: string, what: string] } = {
  yamlBytes: ["file of settings", "size, in YAML"],
  jsonBytes: ["file of settings", "size, in JSON or with YAML's aliases expanded"],
  depth: ["file of settings", "levels of nesting in YAML or JSON, and parts of a setting's path"],
  values: ["file of settings", "values, with aliases expanded"],
  aliases: ["file of settings", "anchors and aliases"],
  paths: ["file of settings", "settings of one map that are named by a path"],
  cells: ["suite or study", "tests, or configurations"],
  cellBytes: ["suite or study", "size of the settings of all tests or configurations"],
  nameLength: ["suite or study", "bytes of its `name`"],
  jobs: ["flag", "`--jobs`"],
  shards: ["flag", "the number of parts in `--shard`"],
  runsPerPair: ["flag", "`--trials` with `--pairs`"],
};

export const limitParts = (): Parts => ({
  limits: table(
    ["Input", "What", "At most"],
    [
      ["history", "levels of nesting in a value", count(MAX_DEPTH)],
      ["history", "size of one line or operation", mebibytes(MAX_LENGTH)],
      ["history", "size of a CSV file, or of a gzip file after unpacking", mebibytes(MOST_BYTES)],
      ["history", "lines of a CSV file above its header", count(MOST_ABOVE)],
      [
        "history",
        "size of one file in a report of etcd's robustness tests",
        `${Math.round(constants.MAX_STRING_LENGTH / 2 ** 20)} MiB`,
      ],
      ...Object.entries(SETTINGS).map(([name, words]) => [
        ...words,
        (name.endsWith("Bytes") ? mebibytes : count)(LIMITS[name as keyof typeof LIMITS]),
      ]),
      ["plan", "`nodes`", nodesIn(Plan)],
      ["plan", "replicas of all services together", count(MOST_NODES)],
      ["plan", "Maelstrom nodes", nodesIn(PlanFields)],
      ...fieldRows("plan", PlanFields, ["nodes"]),
      ...fieldRows("step", Step),
      ...fieldRows("call at a fixed time", ScriptedCall),
      ...fieldRows("entry of `faultSchedule`", ScheduledFault),
      ...fieldRows("matrix of a suite", Matrix),
      ...fieldRows("study", Study),
    ],
  ),
});
