/** The answer for a history that was checked. */
import type { Verdict } from "../../../core/checker.ts";
import type { RunResult } from "../../../core/result.ts";
import { withoutStated } from "../../../reports/scope/words.ts";
import { span, type Text } from "../../../reports/summary/text.ts";
import { type Field, fieldsOf } from "../../campaign/output/layout.ts";
import { scopeFields } from "../../campaign/output/scope.ts";
import { printAnswer, printLines, verdictOfRun } from "./lines.ts";
import { isVerbose } from "./output.ts";

/** How many anomalies are shown for each checker, and how many events of one witness. The report has all. */
const MOST = { anomalies: 3, events: 40 };

type Checked = Pick<RunResult, "validity" | "vacuous" | "verdicts" | "scope">;

/** The checkers that have not passed, with their first anomalies. Finding the headline takes longer than printing these. */
export function printVerdicts({ verdicts }: Checked): void {
  const shown = verdicts.filter(({ validity }) => validity !== "valid" || isVerbose());
  if (shown.length > 0) printLines([...shown.flatMap(verdictLines), ""]);
}

export function printChecked(checked: Checked, headline: string | undefined, hints: readonly string[]): void {
  const { validity, verdicts, scope } = checked;
  const names = verdicts.flatMap((each) => (each.validity === validity ? each.checker : [])).join(", ");
  const usual = {
    valid: "No violation found",
    invalid: `Violation of ${names}`,
    unknown: `No verdict on ${names}`,
  };
  const [verdict, vacuity] = verdictOfRun(checked, headline ?? usual[validity]);
  const unstated = { ...scope, ...withoutStated(scope, verdicts.map(({ reason }) => reason).join("\n")) };
  const shown = { valid: unstated, unknown: { ...unstated, checked: [] }, invalid: {} }[validity];
  // The first checker is that of the model, and says how much it has checked.
  const extent: Field = ["History", validity === "valid" && !isVerbose() ? verdicts[0]?.reason : undefined];
  printAnswer({
    verdict,
    fields: [vacuity, extent, ...scopeFields(shown, { isVerbose: isVerbose() }), ...fieldsOf("Note", hints)],
  });
}

function verdictLines({ checker, validity, reason, anomalies }: Verdict): Text[] {
  const { anomalies: most, events } = isVerbose() ? { anomalies: Infinity, events: Infinity } : MOST;
  return [
    [span(validity, validity.toUpperCase().padEnd(8)), ` ${checker}: ${reason}`],
    ...anomalies.slice(0, most).flatMap(({ name, explanation, witness }) => {
      const more = witness.length > events ? `, … and ${witness.length - events} more` : "";
      return [
        ["  ", span("strong", name), `: ${explanation}`],
        `    events ${witness.slice(0, events).join(", ")}${more}`,
      ];
    }),
    ...(anomalies.length > most ? [`  … and ${anomalies.length - most} more`] : []),
  ];
}
