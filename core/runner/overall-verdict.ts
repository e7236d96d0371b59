/** Combines the verdicts of a run: the worst one wins, and a run whose faults had no effect is vacuous. */

import { precedence, type Validity, type Verdict } from "../checker.ts";
import { worst } from "../compose.ts";
import { type FaultSummary, hitsOf, injectionsOf, type NodeEnd, type RunResult } from "../result.ts";

/** In a `scripted` run, the script decides which faults are started. One by roles also needs those that wait for a moment. */
export function overallVerdict(
  verdicts: readonly Verdict[],
  faults: readonly FaultSummary[],
  nodeEnds: readonly NodeEnd[],
  scripted: boolean | "by roles" = false,
): Pick<RunResult, "validity" | "vacuous" | "summary"> {
  const crashed = nodeEnds.filter((end) => end.kind === "crash");
  const validity = crashed.length > 0 ? "invalid" : worst(verdicts.map((verdict) => verdict.validity));
  const started = faults.filter(({ starts, idle }) => starts > 0 || (idle && scripted === "by roles"));
  const missing = shortfalls(scripted && started.length > 0 ? started : faults, scripted !== false);
  return {
    validity,
    vacuous: missing.length > 0,
    summary: summarise(validity, verdicts, crashed, faults, missing),
  };
}

/** Describes the requested faults that were not injected or had no effect, each with its remedy. */
function shortfalls(asked: readonly FaultSummary[], scripted: boolean): readonly string[] {
  const vain = asked.filter((fault) => hitsOf(fault) === 0 && fault.error === undefined);
  const unstarted = vain.filter(({ starts, failed }) => starts === 0 && failed === undefined);
  const say = (faults: readonly FaultSummary[], what: string): string[] =>
    faults.length === 0 ? [] : [`${faults.map(({ fault }) => fault).join(", ")} ${what}`];
  return [
    ...failures(asked),
    ...say(
      unstarted.filter(({ idle }) => idle === undefined),
      `never started (${scripted ? "the script does not say so" : "raise --duration, or name fewer faults"})`,
    ),
    ...say(
      unstarted.filter(({ idle }) => idle !== undefined),
      `waited for an event that never came (${scripted ? "correct the script" : "add a fault or choose a workload that causes it, or raise --duration"})`,
    ),
    ...say(
      vain.filter(({ starts, failed }) => starts === 0 && failed !== undefined),
      "could not be injected (its command failed)",
    ),
    ...vain.flatMap(({ fault, obstacle }) => (obstacle ? `${fault} never took effect (${obstacle})` : [])),
    ...say(
      vain.filter(({ starts, obstacle }) => starts > 0 && !obstacle),
      `never took effect${scripted ? "" : " (raise --duration, or lower --fault-interval)"}`,
    ),
  ];
}

/** Describes the faults that had an error, and no effect. */
function failures(faults: readonly FaultSummary[]): readonly string[] {
  return faults
    .filter((fault) => hitsOf(fault) === 0 && fault.error !== undefined)
    .map(({ fault, error }) => `fault ${fault} failed (${error})`);
}

function summarise(
  validity: Validity,
  verdicts: readonly Verdict[],
  crashed: readonly NodeEnd[],
  faults: readonly FaultSummary[],
  missing: readonly string[],
): string {
  const checked = verdicts.map((verdict) => verdict.checker).join(", ");
  if (crashed[0] !== undefined) return `Node ${crashed[0].node} crashed: ${crashed[0].reason}`;
  if (validity === "invalid") {
    const broken = verdicts.filter((verdict) => verdict.validity === "invalid");
    const [anomaly] = broken
      .flatMap((verdict) => verdict.anomalies)
      .sort((a, b) => precedence(a) - precedence(b));
    if (anomaly === undefined) return broken[0]?.reason ?? "a guarantee was violated";
    const { name, guarantee, explanation } = anomaly;
    // A Raft invariant has the same name as its guarantee.
    return `${guarantee} does not hold${guarantee.endsWith(name) ? "" : ` (${name})`}: ${explanation}`;
  }
  if (validity === "unknown") {
    const open = verdicts.filter((verdict) => verdict.validity === "unknown");
    return open.length === 0
      ? "Nothing was checked."
      : [...failures(faults), ...open.map((verdict) => `${verdict.checker}: ${verdict.reason}`)].join("; ");
  }
  if (missing.length > 0) return `No violation found (${checked}), but ${missing.join("; ")}.`;
  const injected = faults.reduce((sum, fault) => sum + injectionsOf(fault), 0);
  return injected === 0
    ? `No violation found (${checked}); no faults injected.`
    : `No violation found (${checked}) under ${injected} injected ${injected === 1 ? "fault" : "faults"}.`;
}
