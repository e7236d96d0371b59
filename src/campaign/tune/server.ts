/** What a study has measured, in the words of the server's operator. */
import { z } from "zod";
import type { Plan } from "../../../core/plan.ts";
import { optionsOf } from "../../../core/system.ts";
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
