/** What follows the trials of a hunt, whether it was run, resumed or merged. */
import { isDeterministic } from "../../registry.ts";
import { resolve } from "../../run/resolve.ts";
import { usualShrinkBudget } from "../../run/shrunk-run.ts";
import { type Session, shrinkIn } from "../session.ts";
import { type Finding, foreignFailures } from "./ledger.ts";
import type { HuntSummary } from "./summary.ts";
import { locationOf } from "./trial.ts";

export type HuntEvent =
  | {
      readonly kind: "hunting";
      readonly system: string;
      readonly place: string;
      readonly bug: string | undefined;
      readonly workloads: readonly string[];
      readonly faults: readonly string[];
      readonly seed: number;
      /** Plans from the corpus. */
      readonly recalled: number;
      /** Undefined on a queue. */
      readonly jobs: number | undefined;
    }
  /** A hunt that keeps going has met something new. */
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

/** CPU-seconds that each finding gets at least, if several share the usual budget for shrinking. */
const LEAST_SHRINKING = 10;

export async function concludeHunt(
  summary: HuntSummary,
  session: Session<HuntEvent>,
  cpuSeconds: number,
): Promise<HuntSummary> {
  session.notify({ kind: "hunted", summary, cpuSeconds, isInterrupted: false });
  return { ...summary, findings: await withShrunkRuns(summary, session) };
}

async function withShrunkRuns(summary: HuntSummary, session: Session): Promise<readonly Finding[]> {
  const { findings } = summary;
  const { project, shrinkBudget } = session;
  if (!isDeterministic(summary) || shrinkBudget === 0) return findings;
  const plans = findings.map(({ plan }) => plan);
  const share = Math.floor(usualShrinkBudget(plans, project) / findings.length);
  const budget = shrinkBudget ?? Math.max(LEAST_SHRINKING, share);
  const shrunk: Finding[] = [];
  for (const [i, finding] of findings.entries()) {
    const shrinking = {
      budget,
      ignored: foreignFailures(finding, findings),
      finding: i + 1,
      original: finding.stored,
    };
    const run = await shrinkIn(session, resolve(finding.plan, project), shrinking);
    shrunk.push({ ...finding, shrunk: locationOf(run) });
  }
  return shrunk;
}
