/**
 * Combines the verdicts of a run. The worst one wins.
 *
 * A run is vacuous if it did less than its plan says. Each kind of fault that the plan asks for must take effect at least
 * once. A script by roles or a schedule says more, so each of its steps must happen, unless that step is `optional`.
 */

import { precedence, type Validity, type Verdict } from "../checker.ts";
import { worst } from "../result/compose.ts";
import { remedyForIdle } from "../result/idle-faults.ts";
import { type FaultSummary, injectionsOf, type MissedStep, type NodeEnd, type RunResult } from "../result.ts";
import { type Omission, reasonAgainstPass } from "../scope.ts";
import { CORRECT_THE_STEP, nameOfStep } from "../script/step-scope.ts";
import type { Step } from "../script/steps.ts";

/** Why an injection is unconfirmed, with the remedy. */
export const NO_SIGN =
  "its command exited with 0, but no victim was seen to stop serving, apart from what other faults may explain; correct the command, or add a command confirm-NAME, such as confirm-partition, that checks the effect";

/** The steps of a script by roles or of a schedule, and what became of them. */
interface Steps {
  readonly stated: readonly { readonly path: string; readonly step: Step }[];
  readonly missed: readonly MissedStep[];
  /** What a pass requires and the run has left out, such as an entry of the schedule that the plan itself rules out. */
  readonly required?: readonly Omission[];
}

/** In a `scripted` run, the script decides which faults are started. */
export function overallVerdict(
  verdicts: readonly Verdict[],
  faults: readonly FaultSummary[],
  nodeEnds: readonly NodeEnd[],
  scripted = false,
  steps: Steps = { stated: [], missed: [] },
): Pick<RunResult, "validity" | "vacuous" | "summary"> {
  const crashed = nodeEnds.filter((end) => end.kind === "crash");
  const validity = crashed.length > 0 ? "invalid" : worst(verdicts.map((verdict) => verdict.validity));
  const stepsOf = ({ fault }: FaultSummary): Step[] =>
    steps.stated.flatMap(({ step }) => (step.fault === fault ? step : []));
  const started = faults.filter((each) => each.starts > 0 || (each.idle && stepsOf(each).length > 0));
  const asked = (scripted && started.length > 0 ? started : faults).filter(
    (each) => stepsOf(each).length === 0 || stepsOf(each).some(({ optional }) => !optional),
  );
  // A script that has ended early lacks steps for a reason that its verdict gives.
  const ofSteps = validity === "valid" ? missedSteps(steps) : [];
  // A step knows better than its fault what it has waited for.
  const isExplained = (fault: FaultSummary): boolean =>
    ofSteps.length > 0 &&
    fault.starts === 0 &&
    (fault.idle !== undefined || (stepsOf(fault).length > 0 && fault.failed === undefined));
  const ofFaults = shortfalls(
    asked.filter((each) => !isExplained(each)),
    scripted,
  );
  const missing = ofFaults.length > 0 ? ofFaults : ofSteps;
  return {
    validity,
    vacuous: missing.length > 0,
    summary: summarise(validity, verdicts, crashed, faults, missing),
  };
}

/** Describes the first step that had to happen and did not, with its remedy. */
function missedSteps({ stated, missed, required = [] }: Steps): readonly string[] {
  const [ruledOut] = required.filter(({ remedy }) => remedy !== undefined);
  if (ruledOut !== undefined) return [reasonAgainstPass(ruledOut)];
  const [first, ...others] = missed.filter(({ step }) => !stated[step]?.step.optional);
  if (first === undefined) return [];
  const names = stated.map(nameOfStep);
  const more = others.length > 0 ? `, nor did ${others.map(({ step }) => names[step]).join(", ")}` : "";
  return [`${names[first.step]} did not happen, since ${first.why}${more}; ${CORRECT_THE_STEP}`];
}

/** Describes the requested faults that were not injected or had no effect, each with its remedy. */
function shortfalls(asked: readonly FaultSummary[], scripted: boolean): readonly string[] {
  const uncounted = asked.filter((fault) => fault.hits === 0 && fault.error === undefined);
  const vain = uncounted.filter(({ unfinished }) => unfinished === undefined);
  const unstarted = vain.filter(({ starts, failed }) => starts === 0 && failed === undefined);
  // If other injections overlapped requests and had no effect, more requests would not help.
  const isUnseen = ({ unseen = 0, starts }: FaultSummary): boolean => unseen > 0 && unseen >= starts;
  const idle = vain.filter(
    (each) => each.starts > 0 && !isUnseen(each) && !each.unconfirmed && !each.obstacle,
  );
  const remedy = remedyForIdle(
    idle.map(({ fault }) => fault),
    "raise --duration, or lower --fault-interval",
  );
  const say = (faults: readonly FaultSummary[], what: string): string[] =>
    faults.length === 0 ? [] : [`${faults.map(({ fault }) => fault).join(", ")} ${what}`];
  return [
    ...failures(asked),
    ...uncounted.flatMap(({ fault, unfinished }) =>
      unfinished === undefined
        ? []
        : `${fault} did not finish (${unfinished}; ${scripted ? "give it more time in the script" : "raise --duration, and any duration of the fault itself"})`,
    ),
    ...say(
      unstarted.filter(({ idle }) => idle === undefined),
      `never started (${scripted ? "the script has no step that starts it" : "raise --duration, or name fewer faults"})`,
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
    ...vain.flatMap(({ fault, unconfirmed, obstacle }) =>
      unconfirmed && !obstacle ? `${fault} is unconfirmed (${NO_SIGN})` : [],
    ),
    ...say(
      vain.filter((each) => isUnseen(each) && !each.unconfirmed && !each.obstacle),
      `overlapped no request (${scripted ? "add a call to the script while the fault lasts" : "raise --rate, or make the fault begin earlier or last longer"})`,
    ),
    ...say(idle, `never took effect${scripted ? "" : ` (${remedy})`}`),
  ];
}

/** Describes the faults that had an error, and no effect. */
function failures(faults: readonly FaultSummary[]): readonly string[] {
  return faults
    .filter((fault) => fault.hits === 0 && fault.error !== undefined)
    .map(({ fault, error }) => `fault ${fault} failed (${error})`);
}

function summarise(
  validity: Validity,
  verdicts: readonly Verdict[],
  crashed: readonly NodeEnd[],
  faults: readonly FaultSummary[],
  missing: readonly string[],
): string {
  // A checker that has compared nothing has not looked for a violation.
  const decided = verdicts.filter(({ checked }) => checked > 0);
  const checked = (decided.length > 0 ? decided : verdicts).map((verdict) => verdict.checker).join(", ");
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
