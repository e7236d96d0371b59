/** The page of a study. */
import { studyPage } from "../../../../reports/study/page.ts";
import { lineOfFlags } from "../../../run/repeat-line.ts";
import { type Summary, sectionsOf } from "../../output/summary.ts";
import type { Session } from "../../session.ts";
import type { Conclusion } from "../conclusion.ts";
import { axesOf } from "../labels.ts";
import { summaryOfTuning } from "../output.ts";
import { overviewOf } from "./overview.ts";
import { plotsOf } from "./plots.ts";
import { runsSection } from "./runs.ts";
import { csvRows } from "./tables.ts";

export async function pageOfTuning(conclusion: Conclusion, project: Session["project"]): Promise<Summary> {
  const { study, vacuous } = conclusion;
  const [summary, overview] = [summaryOfTuning(conclusion), overviewOf(conclusion)];
  // One setting without an effect leaves the others worth plotting.
  const hasEffect = !vacuous || axesOf(study).some((path) => !vacuous.settings.includes(path));
  const drawn = hasEffect ? overview.groups.map((group) => plotsOf(study, group)) : [];
  const page = await studyPage({
    ...overview,
    tone: summary.verdict === "invalid" ? "invalid" : summary.exitCode === 0 ? undefined : "unknown",
    label: summary.label,
    question: study.question,
    plots: [
      ...drawn.flatMap(({ plots }) => plots.slice(0, 1)),
      ...drawn.flatMap(({ plots }) => plots.slice(1)),
    ],
    otherPlots: drawn.flatMap(({ otherPlots }) => otherPlots),
    details: [
      ...sectionsOf(summary, "markdown"),
      runsSection(conclusion, (plan) => lineOfFlags(plan, { path: "" }, project)),
    ],
    scope: summary.scope ?? conclusion.scope,
    csv: { name: `${study.name}.csv`, rows: csvRows(conclusion) },
  });
  return { ...summary, ...page, crumbs: ["studies", study.name] };
}
