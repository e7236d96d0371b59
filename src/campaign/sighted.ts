/** Violations that a campaign reports while its trials run, long before its review names them as findings. */
import type { CampaignEvent } from "./session.ts";
import type { Breakdown, TrialResult } from "./trial.ts";

export interface Sighted {
  /** Each is "checker: anomaly". */
  readonly signatures: readonly string[];
  /** The report of a stored run that has them. Without one, they are unconfirmed. */
  readonly report?: string | undefined;
  /** They were unconfirmed, and have turned out to be no violations. */
  readonly isDismissed?: boolean;
  /** Their trial has ended with a failure, which the campaign reports by itself, maybe under another name. */
  readonly isSettled?: boolean;
}

type SightingState = Extract<CampaignEvent, { kind: "sighted" }>["state"];

/** The states from which a signature may get into each state. */
const FOLLOWS: { readonly [state in SightingState]: readonly (SightingState | undefined)[] } = {
  unconfirmed: [undefined],
  dismissed: ["unconfirmed"],
  confirmed: [undefined, "unconfirmed", "dismissed"],
};

export function sightedIn(result: TrialResult | Breakdown): Sighted | undefined {
  if (result.validity !== "invalid") return undefined;
  const { violations, stored } = result;
  return { signatures: violations.map(({ signature }) => signature), report: stored?.report };
}

/**
 * Reports each signature once in each of its states. Many cases may raise the same suspicion, so one that was dismissed
 * is reported again only if it is confirmed.
 */
export class SightingReporter {
  readonly #notify: (event: CampaignEvent) => void;
  readonly #seconds: () => number;
  readonly #states = new Map<string, SightingState>();
  readonly #recorded = new Set<string>();

  constructor(notify: (event: CampaignEvent) => void, seconds: () => number) {
    this.#notify = notify;
    this.#seconds = seconds;
  }

  /** The signatures that are unconfirmed, and which no finished trial has. */
  get undecided(): string[] {
    return [...this.#states].flatMap(([each, state]) =>
      state === "unconfirmed" && !this.#recorded.has(each) ? each : [],
    );
  }

  /** Reports what a running trial has seen. */
  sight({ signatures: all, report, isDismissed, isSettled }: Sighted): void {
    if (isSettled) {
      for (const signature of all) this.#recorded.add(signature);
      return;
    }
    const state = isDismissed ? "dismissed" : report === undefined ? "unconfirmed" : "confirmed";
    const signatures = [...new Set(all)].filter((each) => FOLLOWS[state].includes(this.#states.get(each)));
    for (const signature of signatures) this.#states.set(signature, state);
    if (signatures.length > 0)
      this.#notify({ kind: "sighted", signatures, state, report, seconds: this.#seconds() });
  }

  /** Reports what a finished trial has seen. */
  record(sighted: Sighted): void {
    this.sight({ ...sighted, isSettled: true });
    this.sight(sighted);
  }
}
