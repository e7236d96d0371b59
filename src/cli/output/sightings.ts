/** The lines for the violations that a campaign sees while its trials run. */

import pc from "picocolors";
import { namesOf } from "../../findings/figure.ts";
import type { CampaignEvent } from "../../run/session.ts";
import { project } from "../project.ts";
import { isVerbose } from "./output.ts";
import { printable } from "./terminal.ts";

/** The word for each state, and what it means. */
const STATES = {
  unconfirmed: ["unconfirmed", " (suspected so far; Faultline is still checking)"],
  confirmed: ["found", ""],
  dismissed: ["dismissed", " (the suspicion was wrong, so this is no violation)"],
} as const;

export class SightingLines {
  readonly #suspected = new Set<string>();

  line({ signatures, state, report, seconds }: Extract<CampaignEvent, { kind: "sighted" }>): string {
    if (state === "unconfirmed") for (const each of signatures) this.#suspected.add(each);
    // Only a stored run shows what the bug is called, and a guess from its signature would be a second name.
    const name = report === undefined ? "a violation" : namesOf(signatures, report, project()).join("; ");
    const names = printable(isVerbose() ? `${name} (${signatures.join("; ")})` : name);
    const confirms = signatures.some((each) => this.#suspected.has(each))
      ? " (confirms the suspicion above)"
      : "";
    const what = report === undefined ? names : `${pc.red(names)}${confirms}  ${printable(report)}`;
    const [word, meaning] = STATES[state];
    return `${word} after ${Math.round(seconds)} s: ${what}${meaning}\n`;
  }
}
