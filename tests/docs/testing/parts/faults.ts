/** The faults, and the scenarios. */
import { REQUESTS } from "../../../../cluster/attached/operator.ts";
import { NEEDS } from "../../../../cluster/services/admin/provided.ts";
import { withImplied } from "../../../../core/cluster/abilities.ts";
import { withSetting } from "../../../../core/plan.ts";
import { withoutMembers } from "../../../../nemesis/disk/storage.ts";
import { faults } from "../../../../nemesis/index.ts";
import { fieldsOfFault } from "../../../../nemesis/values.ts";
import { planFlags } from "../../../../src/run/repeat-line.ts";
import { parseBuiltin, scenarios } from "../../../../src/scenarios/builtin/index.ts";
import {
  type FormName,
  formOf,
  type NamedScenario,
  type Scenario,
} from "../../../../src/scenarios/scenario.ts";
import { capitalized, code, codes, type Parts, paragraphs, table } from "./markdown.ts";

export const faultParts = (): Parts => ({
  faults: table(
    ["Fault", "What it does", "Needs", "Fields of its value"],
    faults
      .map(withoutMembers)
      .map(({ name, summary, needs, leastNodes }) => [
        code(name),
        summary,
        [...needs, ...(leastNodes > 1 ? [`${leastNodes} nodes`] : [])].join(", "),
        codes(fieldsOfFault(name)),
      ]),
  ),
  abilities: adminAbilities(),
  triggers: table(
    ["Fault", "Waits for"],
    faults.flatMap(({ name, awaits }) => (awaits === undefined ? [] : [[code(name), codes(awaits)]])),
  ),
  scenarios: paragraphs(...scenarios.map(section)),
});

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
    `## ${name}\n`,
    `${capitalized(summary)}. It is reported as ${reported}.${alias === undefined ? "" : ` ${code(alias)} is another name for it.`}\n`,
    `* Broken: ${form(scenario, "broken")}.`,
    right.none ? `* No right form: ${right.none}.` : `* Right: ${form(scenario, "right")}.`,
  ].join("\n");
}

function form(scenario: Scenario, name: FormName): string {
  const { way = "", settings } = formOf(scenario, name);
  let plan: Record<string, unknown> = {};
  for (const [path, value] of Object.entries(settings)) plan = withSetting(plan, path, value);
  return Object.keys(plan).length === 0 ? way : `${way} (${code(planFlags(plan))})`;
}
