/** The lines for the violations that a campaign sees while its trials run. */

import { span, type Text } from "../../campaign/output/summary.ts";
import type { CampaignEvent } from "../../campaign/session.ts";
import { namesOf } from "../../findings/figure.ts";
import { project } from "../project.ts";
import { isVerbose } from "./output.ts";

type Sighting = Extract<CampaignEvent, { kind: "sighted" }>;

/** Most suspicions are settled sooner, and the reader then needs only the result. */
const PATIENCE_MS = 15_000;

export class SightingLines {
  readonly #write: (line: Text) => void;
  /** The signatures of the suspicions that were printed. */
  readonly #suspected = new Set<string>();
  #timers: NodeJS.Timeout[] = [];

  constructor(write: (line: Text) => void) {
    this.#write = write;
  }

  /** If a failure `isAnnounced` already, as by the line of a test, a campaign that has just begun needs no second line. */
  show(sighting: Sighting, isAnnounced = false): void {
    const { signatures, state } = sighting;
    const print = (): void => this.#write(lineOf(sighting));
    if (state === "unconfirmed") {
      const suspect = (): void => {
        for (const each of signatures) this.#suspected.add(each);
        print();
      };
      if (isVerbose()) suspect();
      else this.#timers.push(setTimeout(suspect, PATIENCE_MS).unref());
      return;
    }
    // A violation may be confirmed under another signature than it was suspected under.
    this.cancel();
    const isNews =
      state === "confirmed" && (!isAnnounced || isVerbose() || 1_000 * sighting.seconds > PATIENCE_MS);
    if (isNews || signatures.some((each) => this.#suspected.has(each))) print();
  }

  /** Drops the suspicions that have not been printed yet. */
  cancel(): void {
    for (const timer of this.#timers) clearTimeout(timer);
    this.#timers = [];
  }
}

function lineOf({ signatures, state, report, seconds }: Sighting): Text {
  const after = `after ${Math.round(seconds)} s`;
  const keys = isVerbose() ? ` (${signatures.join("; ")})` : "";
  if (state === "dismissed") return `dismissed ${after}: the suspected violation${keys} was none`;
  // Only a stored run shows what the bug is called, and a guess from its signature would be a second name.
  if (report === undefined) return `suspected ${after}: a violation${keys}, which Faultline is checking`;
  const names = namesOf(signatures, report, project()).join("; ");
  return [`found ${after}: `, span("invalid", names + keys), `  ${report}`];
}
