/** What a study has measured, in the words of the server's operator. */
import { z } from "zod";
import { groupBy } from "../../../core/history/group.ts";
import type { Plan, PlanInput } from "../../../core/plan.ts";
import { optionsOf } from "../../../core/system.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { parsePlan } from "../../../systems/plan.ts";
import { type Registry, systemOf } from "../../registry.ts";

export const Server = z
  .object({
    system: z.string(),
    version: z.string().exactOptional(),
    /** Its options as its operator would write them. */
    settings: z.array(z.string()).readonly(),
  })
  .readonly();
export type Server = z.infer<typeof Server>;

/** The machine that makes the run calls this function, since another machine may have another version. */
export function serverOf(plan: Plan, project: Registry): Server {
  const system = systemOf(plan, project);
  const { version, settings = [] } = system.serverTerms?.(optionsOf(system, plan), plan) ?? {};
  const isKnown = version !== undefined && plan.nodeVersions === undefined;
  return { system: system.name, ...(isKnown && { version: String(version) }), settings };
}

/** Throws UsageError if the configurations give a flag different values, and a later flag overrides that difference. */
export function requireOwnFlags(name: string, plans: readonly PlanInput[], project: Registry): void {
  const all = plans.map((plan) => {
    const line = serverOf(parsePlan(plan), project).settings.join(" ");
    return groupBy([...line.matchAll(/(--[\w-]+)[= ](?!--)(\S+)/g)], ([, flag]) => flag as string);
  });
  for (const flag of new Set(all.flatMap((flags) => [...flags.keys()]))) {
    const values = all.map((flags) => (flags.get(flag) ?? []).map(([, , value]) => value));
    const [last, ...others] = new Set(values.map((each) => each.at(-1)));
    if (others.length === 0 && new Set(values.map(String)).size > 1)
      throw new UsageError(
        `${name}: ${flag}=${last} overrides the setting that the study varies, so every configuration would run with that value; remove ${flag} from the server's flags`,
      );
  }
}
