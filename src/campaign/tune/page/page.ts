/** The page of a study. */
import type { PlanInput } from "../../../../core/plan.ts";
import { lineOfFlags } from "../../../run/repeat-line.ts";
import type { Session } from "../../../run/session.ts";
import type { Summary } from "../../output/summary.ts";
import type { Conclusion } from "../conclusion.ts";
import { summaryOfTuning } from "../output.ts";
import { figureOfTuning } from "./figure.ts";
import { runsSection } from "./runs.ts";

export async function pageOfTuning(conclusion: Conclusion, project: Session["project"]): Promise<Summary> {
  const commandOf = (plan: PlanInput): string | undefined => lineOfFlags(plan, { path: "" }, project);
  return summaryOfTuning(conclusion, await figureOfTuning(conclusion), [runsSection(conclusion, commandOf)]);
}
