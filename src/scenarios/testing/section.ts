/** A scenario's section of docs/reference/scenarios.md. */
import { withSetting } from "../../../core/plan.ts";
import { planFlags } from "../../run/repeat-line.ts";
import { type FormName, formOf, type Scenario } from "../scenario.ts";

export function scenarioSection(scenario: Scenario): string {
  const { name, summary, guarantee, story, symptom, remedy, broken, right } = scenario;
  const reported = broken.failures.map(({ anomaly }) => `\`${anomaly}\``).join(" or ");
  return [
    `## ${name}`,
    "",
    `${summary[0]?.toUpperCase()}${summary.slice(1)}. ${story}`,
    "",
    `- **Violates** ${guarantee}. Reported as ${reported}.`,
    `- **Symptom.** ${symptom}`,
    `- **Fix.** ${remedy}`,
    `- **Broken:** ${form(scenario, "broken")}. ${"none" in right ? `**No right form:** ${right.none}` : `**Right:** ${form(scenario, "right")}`}.`,
  ].join("\n");
}

function form(scenario: Scenario, name: FormName): string {
  const { way, settings } = formOf(scenario, name);
  let plan: Record<string, unknown> = {};
  for (const [path, value] of Object.entries(settings)) plan = withSetting(plan, path, value);
  return Object.keys(plan).length === 0 ? way : `${way} (\`${planFlags(plan)}\`)`;
}
