/** The faults, and the scenarios. */
import { deepStrictEqual } from "node:assert";
import { REQUESTS } from "../../../../cluster/attached/operator.ts";
import { NEEDS } from "../../../../cluster/services/admin/provided.ts";
import { withImplied } from "../../../../core/cluster/abilities.ts";
import { withSetting } from "../../../../core/plan.ts";
import { withoutMembers } from "../../../../nemesis/disk/storage.ts";
import { faults } from "../../../../nemesis/index.ts";
import { fieldsOfFault } from "../../../../nemesis/values.ts";
import { ERRORS, formsOf } from "../../../../protocols/wire/errors/names.ts";
import { planFlags } from "../../../../src/run/repeat-line.ts";
import { parseBuiltin, scenarios } from "../../../../src/scenarios/builtin/index.ts";
import {
  type FormName,
  formOf,
  type NamedScenario,
  type Scenario,
} from "../../../../src/scenarios/scenario.ts";
import { names } from "../pages.ts";
import { capitalized, code, codes, type Parts, paragraphs, requireNames, table } from "./markdown.ts";
import { COMPOSE_KEYS, ENTRIES, ERROR_ROWS, FIELDS, REQUIREMENTS } from "./notes/faults.ts";

const listed = faults.map(withoutMembers);
const words = (text: string) => text.split(" ");

export function faultParts(): Parts {
  requireNames(ENTRIES, names(listed));
  return {
    faults: table(
      ["Fault", "What it does"],
      listed.map(({ name, summary }) => [`[${code(name)}](#${name})`, summary]),
    ),
    "fault-entries": paragraphs(...listed.map(entry)),
    abilities: paragraphs(
      table(
        ["Ability", "What a real cluster needs for it"],
        REQUIREMENTS.map(([abilities, requirement]) => [codes(words(abilities)), requirement]),
      ),
      adminAbilities(),
    ),
    "compose-keys": table(
      ["Keys of a service", "Effect"],
      COMPOSE_KEYS.map(([keys, effect]) => [codes(words(keys)), effect]),
    ),
    scenarios: paragraphs(...scenarios.map(section)),
  };
}

/** Throws if a field has no description. */
function entry({ name, summary, needs, leastNodes, awaits }: (typeof listed)[number]): string {
  const { note = "", fields = {} } = ENTRIES[name] ?? {};
  requireNames(fields, fieldsOfFault(name));
  const rows = fieldsOfFault(name).map((field) => {
    const meaning = fields[field] ?? FIELDS[field];
    if (meaning === undefined) throw new Error(`${field} of the fault ${name} needs a description`);
    return [code(field), meaning];
  });
  const needed = [...needs.map(code), ...(leastNodes > 1 ? [`${leastNodes} nodes`] : [])].join(", ");
  const waits = awaits === undefined ? "" : ` Waits for: ${awaits.map(code).join(" or ")}.`;
  return paragraphs(
    `### ${name}`,
    `${capitalized(summary)}. Needs: ${needed}.${waits}`,
    note,
    table(["Field", "Meaning"], rows),
    name === "error-reply" ? errorTable() : "",
  );
}

function errorTable(): string {
  const described = ERROR_ROWS.flatMap(([, errors]) => words(errors).flatMap(formsOf));
  deepStrictEqual(described.toSorted(), ERRORS.toSorted());
  return paragraphs(
    "The call is not applied, unless the name of the error ends in `-applied`.",
    table(
      ["Protocol", "Errors", "Calls that can get them"],
      ERROR_ROWS.map(([protocol, errors, calls]) => [protocol, codes(words(errors).flatMap(formsOf)), calls]),
    ),
  );
}

/** The abilities that some fault needs, and that a definition provides under `admin`. */
function adminAbilities(): string {
  const fields = (names: readonly string[]) => names.map((name) => code(`admin.${name}`)).join(" and ");
  return table(
    ["Ability", "If Faultline starts the cluster", "On an attached cluster"],
    [...new Set(NEEDS.map(([ability]) => ability))]
      .filter((ability) => faults.some(({ needs }) => needs.includes(ability)))
      .map((ability) => [
        code(ability),
        NEEDS.filter(([provided]) => withImplied([provided]).has(ability))
          .map(([, names]) => fields(names))
          .join(" or "),
        fields(REQUESTS.get(ability) ?? []) || "not available",
      ]),
  );
}

function section(named: NamedScenario): string {
  const { name, alias, summary } = named;
  const scenario = parseBuiltin(named);
  const { anomalies, right } = scenario;
  const reported = anomalies.map((anomaly) => code(anomaly.replace(/^.*?: /, ""))).join(" or ");
  return [
    `### ${name}\n`,
    `${capitalized(summary)}. It is reported as ${reported}.${alias === undefined ? "" : ` ${code(alias)} is another name for it.`}\n`,
    `* With the bug: ${form(scenario, "broken")}.`,
    right.none ? `* No setting fixes the bug: ${right.none}.` : `* With the fix: ${form(scenario, "right")}.`,
  ].join("\n");
}

function form(scenario: Scenario, name: FormName): string {
  const { way = "", settings } = formOf(scenario, name);
  let plan: Record<string, unknown> = {};
  for (const [path, value] of Object.entries(settings)) plan = withSetting(plan, path, value);
  return Object.keys(plan).length === 0 ? way : `${way} (${code(planFlags(plan))})`;
}
