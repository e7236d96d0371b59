/** A plan as a person would write it, with only what differs from the defaults. */
import { isDeepStrictEqual } from "node:util";
import { Document, isCollection, isScalar, isSeq, type YAMLMap } from "yaml";
import { unlessThrown } from "../../core/attempt.ts";
import { isObject } from "../../core/history/json.ts";
import { type PlanInput, withSetting } from "../../core/plan.ts";
import { withTiming } from "../../core/script/play.ts";
import { isByRoles } from "../../core/script/steps.ts";
import { builtins, type Registry, systemOf } from "../registry.ts";
import { resolve } from "../run/resolve.ts";
import type { Settings } from "../settings/spellings.ts";

/** The fields that come last, since they are long. */
const LISTS = ["faultSchedule", "script", "scriptSteps"];

/** Leaves out each field, and each field of a group, without which the plan resolves to the same. */
export function shortest(given: PlanInput, project: Registry): PlanInput {
  const { version: _, scriptSteps, ...whole } = plain(resolve(given, project)) as PlanInput;
  let plan: Settings = isByRoles(scriptSteps)
    ? withTiming({ ...whole, script: scriptSteps }, "exact")
    : { ...whole, scriptSteps };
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
export function yamlOf(fields: Settings, ...comments: readonly string[]): string {
  const ordered = Object.entries(fields).sort(([a], [b]) => LISTS.indexOf(a) - LISTS.indexOf(b));
  const document = new Document(Object.fromEntries(ordered), { aliasDuplicateObjects: false });
  document.commentBefore = comments.map((line) => ` ${line}`).join("\n") || null;
  for (const { key, value } of (document.contents as YAMLMap).items) {
    const isLong = isScalar(key) && LISTS.includes(`${key.value}`) && isSeq(value);
    for (const node of isLong ? value.items : [value]) if (isCollection(node)) node.flow = true;
  }
  return document.toString({ lineWidth: 0, doubleQuotedMinMultiLineLength: Infinity, blockQuote: false });
}
