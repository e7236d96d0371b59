/** The outcome of a scenario's form, in one line. */
import type { Run } from "../../core/runner/run.ts";
import { counted } from "../../reports/html/format.ts";
import type { Presence } from "../findings/presence.ts";
import { violationsOf } from "../findings/violation.ts";
import { passesInWords, rateInWords } from "../findings/words.ts";
import { type Outcome, shownBy } from "./runner.ts";
import type { FormName, Scenario } from "./scenario.ts";

export function outcomeInWords(
  scenario: Scenario,
  form: FormName,
  { run, presence, variation }: Outcome<Run>,
): string {
  const { validity, summary } = run.result;
  if (validity === "invalid") {
    const own = shownBy(scenario, run);
    const which = presence?.state === "there" ? `run ${presence.runs}` : "it";
    const signature = (own ?? violationsOf(run)[0])?.signature ?? summary;
    // The headline names the bug. Its signature matters only as a value of the file's field `anomaly`.
    const field = `anomaly: ${JSON.stringify(signature)}`;
    const advice = scenario.anomalies.length === 0 ? `; to expect only this failure, set ${field}` : "";
    const rest = own ? advice : ` with ${field}, and not with ${scenario.anomalies.join(" or ")}`;
    return withVariation(`${which} fails${rest}`, variation);
  }
  if (form === "broken") return `the bug did not show in ${counted(presence?.runs ?? 1, "run")}`;
  return presence === undefined ? summary : passedInWords(presence);
}

const VARIED = "; varied: ";

/** The variation that `withVariation` has added. */
export function variationIn(failure: string): string | undefined {
  return failure.split(VARIED).slice(1).at(-1);
}

export function withVariation(failure: string, variation: string | undefined): string {
  return variation === undefined ? failure : failure + VARIED + variation;
}

/** Of runs without a violation. */
export function passedInWords(presence: Presence): string {
  const { state, counted: passes, rate, why } = presence;
  if (state !== "gone") return `${why}; ${passesInWords(presence)}`;
  const before =
    rate.failed > 0 ? `with the bug, ${rate.failed} of ${rate.runs} runs failed` : rateInWords(rate);
  return `0 of ${passes} runs fail; ${before}`;
}
