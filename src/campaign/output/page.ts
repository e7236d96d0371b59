/** Maps a summary and its findings to the data of a page. */
import type { Bar } from "../../../reports/html/frame.ts";
import type { Html } from "../../../reports/html/html.ts";
import type { FindingCard } from "../../../reports/summary/finding.ts";
import { type BodyParts, summaryBody, summaryDocument } from "../../../reports/summary/page.ts";
import type { LinkTo } from "../../../reports/summary/text.ts";
import { commitsOf, extentOf, LABELS, labelOf, tallyOf } from "../../findings/words.ts";
import { commandsOf, factsOf, PASTE, signatureLine, toneOfFinding } from "./finding.ts";
import type { Shown, Summary } from "./summary.ts";

const NEEDS_STORE =
  'a command that names the finding or a stored run needs the results folder, which in CI is the artifact "store"';

export function renderPage(summary: Summary, linkTo: LinkTo, bar?: Bar): string {
  const { verdict, label = verdict, findings = [] } = summary;
  const { result = label && (tallyOf(findings) || label) } = summary;
  return summaryDocument(summary, partsOf(summary, linkTo), result, bar);
}

export function pageBody(summary: Summary, linkTo: LinkTo): Html {
  return summaryBody(summary, partsOf(summary, linkTo));
}

function partsOf({ findings = [] }: Summary, linkTo: LinkTo): BodyParts {
  const sorted = LABELS.flatMap((label) => findings.filter((each) => labelOf(each) === label));
  return { linkTo, findings: sorted.map(cardOf) };
}

function cardOf(finding: Shown): FindingCard {
  const { id, headline, accept, repro, stored, shrunk, picture, script } = finding;
  const [tone, commits, run] = [toneOfFinding(finding), commitsOf(finding), shrunk ?? stored];
  const remarks = factsOf(finding)
    .slice(1)
    .filter((remark) => remark !== commits);
  const extent = extentOf(finding) || (remarks.shift() ?? "");
  return {
    id,
    label: labelOf(finding),
    tone,
    isProminent: tone === "invalid" || finding.fails || finding.isUndecided === true,
    headline,
    extent,
    commits,
    command: repro ?? run?.repeat,
    report: run?.report,
    related: [
      { text: "The run before shrinking", path: run?.report === stored?.report ? undefined : stored?.report },
      { text: "The shrunk run in the simulator", path: finding.simulated?.report },
      ...(finding.onRealBackends ?? []).map((real) => ({
        text: "The run on real nodes",
        path: (real.shrunk ?? real.stored)?.report,
      })),
    ],
    picture,
    remarks: [...remarks, signatureLine(finding, id)],
    commands: commandsOf(finding),
    requirement: (shrunk ?? accept) && NEEDS_STORE,
    script: script && { introduction: `This failure ${PASTE}`, text: script.join("\n") },
  };
}
