/** What to do about a comparison in which B is worse. */
import { quote } from "../../reports/html/shell-word.ts";
import { span, type Text } from "../campaign/output/summary.ts";
import { type Comparison, LETTERS, rowsIn, type Sides } from "./comparison.ts";

const SUBJECTS = {
  runs: "what happened in B",
  suites: "the tests and findings of B",
  tunings: "the runs of B, and how to repeat them",
};

/** Only sides that are called A and B are stored results, which have a page of their own. */
export function nextSteps(compared: Comparison, sides: Sides): Text[] {
  const { kind, b, worse } = compared;
  if (!worse) return [];
  const rows = rowsIn(compared).filter(({ standing }) => standing === "worse");
  const steps: Text[] = [];
  if (sides === LETTERS)
    steps.push(
      kind === "tunings" && b.endsWith(".json")
        ? `To see ${SUBJECTS[kind]}, open the page of that study.`
        : [`To see ${SUBJECTS[kind]}: `, span("code", `npx faultline report ${quote(b)}`)],
    );
  if (kind === "suites" && rows.every(({ seeds }) => seeds))
    steps.push(["If the slowdown is intended, allow it with the suite's ", span("code", "maxSlowdown"), "."]);
  return steps;
}
