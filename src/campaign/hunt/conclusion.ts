/** Concludes a hunt after its trials, whether it was run, resumed or merged. */

import { cpuClock } from "../../../cluster/cpu-time.ts";
import { reviewFindings, type Scope } from "../../findings/review.ts";
import { isInterrupted } from "../../findings/session.ts";
import { whyUndecided } from "../../findings/words.ts";
import type { Spent } from "../../run/cpu-budget.ts";
import { publish } from "../output/files.ts";
import { withPictures } from "../output/summary.ts";
import type { Session } from "../session.ts";
import { withAllCpu, withFindings } from "./accounts.ts";
import type { Hunter } from "./hunter.ts";
import type { HuntOutcome } from "./outcome.ts";
import { HUNTS } from "./output.ts";
import { pageOfHunt } from "./page.ts";
import { type Ending, type HuntSummary, summarize, verdictOf } from "./summary.ts";

export type { HuntOutcome };

export type HuntEvent =
  | {
      readonly kind: "hunting";
      readonly system: string;
      readonly place: string;
      readonly bug: string | undefined;
      readonly workloads: readonly string[];
      readonly faults: readonly string[];
      readonly seed: number;
      /** How many plans came from the corpus. */
      readonly recalled: number;
      /** Undefined on a queue. */
      readonly jobs: number | undefined;
    }
  /** How long the hunt will take to have checked enough for a valid verdict, as its first runs suggest. */
  | { readonly kind: "estimated"; readonly seconds: number; readonly budget: number }
  /** A new violation, in a hunt that keeps going or is going to shrink it. */
  | {
      readonly kind: "found";
      readonly signatures: readonly string[];
      readonly seconds: number;
      readonly report: string | undefined;
    }
  /** The summary before shrinking, or at an interruption. */
  | {
      readonly kind: "hunted";
      readonly summary: HuntSummary;
      readonly cpuSeconds: number;
      readonly isInterrupted: boolean;
    };

/** `budget` is the one that ended the hunt, and `sinceSearch` gives the real time since then, both in seconds. */
export async function concludeHunt(
  hunter: Hunter,
  scope: Scope,
  session: Session<HuntEvent>,
  { seconds, cpuSeconds }: Spent,
  budget: number | undefined,
  sinceSearch: () => number,
): Promise<HuntOutcome> {
  const reviewing = cpuClock();
  const ending = (): Ending => (isInterrupted(session) ? "interrupted" : budget);
  const summary = summarize(hunter, ending());
  session.notify({ kind: "hunted", summary, cpuSeconds, isInterrupted: isInterrupted(session) });
  const { reason: _, ...rest } = summary;
  const { pictures, findings, earlier, shownBy } = await reviewFindings(
    hunter.ledger.sightings.all,
    {
      ...scope,
      rateOf: ({ length }) => ({ failed: length, runs: hunter.ledger.total }),
      lengthOf: () => ({ cases: hunter.ledger.explored?.coverage.cases ?? 0, trials: hunter.ledger.total }),
    },
    session,
  );
  const fails = [...findings, ...earlier].some((finding) => finding.fails);
  const verdict = verdictOf(hunter, fails, ending());
  const reason = verdict.validity === "valid" ? whyUndecided(earlier) : undefined;
  const found = [...hunter.ledger.finders].map(
    ([trial, strategy]) => [strategy, shownBy.get(trial) ?? []] as const,
  );
  const outcome = {
    ...rest,
    ...(rest.accounts && {
      accounts: withAllCpu(withFindings(rest.accounts, found), cpuSeconds + reviewing()),
    }),
    ...(reason === undefined ? verdict : { validity: "unknown" as const, reason }),
    started: scope.started,
    findings,
    earlier,
  };
  if (!scope.isWhole) return outcome;
  return publish(HUNTS, outcome, session, async () => {
    // Shrinking and the retests of earlier findings may take far longer than the search.
    const page = await pageOfHunt(outcome, session.store, seconds + sinceSearch());
    return { ...page, findings: withPictures(page.findings, pictures) };
  });
}
