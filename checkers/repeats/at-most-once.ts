/** Teaches any checker that the attempts of a request count as one operation, and names a request that counted twice. */
import { type Anomaly, Budget, type Checker, isDivisible, type Verdict } from "../../core/checker.ts";
import { groupBy } from "../../core/history/group.ts";
import { History } from "../../core/history/history.ts";
import type { Json, Nanos } from "../../core/history/op.ts";
import { toldApart } from "../../core/runtime/distinct-times.ts";
import { classOf } from "../classes.ts";
import { who } from "../findings.ts";
import { seconds } from "../properties/settling.ts";
import { comesNear, withBound } from "../tried-bound.ts";
import { type Checked, endOf, excused, type Further, firstOf, furtherIn } from "./excuses.ts";
import {
  applicationsOf,
  asRequests,
  hasRepeats,
  longestDelayIn,
  type Reading,
  type Request,
} from "./requests.ts";
import { lacksSecondCopy } from "./second-copy.ts";

/** How many of the latest repetitions are tried as the cause of an anomaly, and the steps for each. */
const SUSPECTS = 12;
const STEPS = 50_000;

/** `remembered` is the time for which the store must know an id. */
export function atMostOnce(checker: Checker, remembered: Nanos): Checker {
  const { appliesTo, linearizations } = checker;
  const check = (history: History, budget: Budget): Verdict => {
    const strict = checker.check(asRequests(history), budget);
    if (!hasRepeats(history)) return strict;
    if (strict.validity !== "invalid") return withMemoryTried(strict, history, remembered);
    const best = excused(history, strict, remembered, (reading) => ({
      reading,
      verdict: checker.check(asRequests(history, reading), budget),
    }));
    return withCauses(best, checker, history);
  };
  return {
    ...checker,
    check,
    ...(appliesTo && { appliesTo: (history) => appliesTo(asRequests(history)) }),
    ...(linearizations && { linearizations: (history) => linearizations(asRequests(history)) }),
    ...(isDivisible(checker) && {
      // Other threads would get the attempts of a key without this reading of them.
      begin: (history: History, patience: number) =>
        hasRepeats(history)
          ? { size: 1, open: [], settle() {}, verdict: (budget: Budget) => check(history, budget) }
          : checker.begin(history, patience),
    }),
  };
}

/** Says how long after their first attempts the requests were repeated, unless that came near `remembered`. */
function withMemoryTried(verdict: Verdict, history: History, remembered: Nanos): Verdict {
  const longest = longestDelayIn(history);
  return withBound(verdict, comesNear(longest, remembered), {
    what: "request ids for all of repeatWithinMs",
    why: "no request was repeated that late",
    detail: `only ${toldApart(longest, remembered, seconds).join(" of ")} were tried`,
    remedy: "Run for longer than repeatWithinMs, or repeat a request later in a script.",
    // A remark of the run already gives the longest delay.
    isRoutine: true,
  });
}

/** Explains the first anomaly of each key by a repetition, where one explains it. Later anomalies may follow from the first. */
function withCauses({ verdict, reading }: Checked, checker: Checker, history: History): Verdict {
  const others = furtherIn(history).filter(({ attempt }) => !reading.has(attempt));
  const byKey = groupBy(verdict.anomalies, ({ facts }) => facts?.key);
  const firsts = [...byKey.values()].map((anomalies) => firstOf({ anomalies }));
  const anomalies = verdict.anomalies.map((anomaly) => {
    const cause = firsts.includes(anomaly) ? causeOf(anomaly, checker, history, others, reading) : undefined;
    return cause === undefined ? anomaly : explainedBy(cause, anomaly);
  });
  return { ...verdict, anomalies };
}

/** A repetition explains an anomaly if nothing is wrong up to that anomaly once the repetition counts as a new request. */
function causeOf(
  anomaly: Anomaly,
  checker: Checker,
  history: History,
  candidates: readonly Further[],
  reading: Reading,
): Further | undefined {
  const [end, key] = [endOf(anomaly), anomaly.facts?.key];
  const suspects = candidates
    .filter(({ attempt }) => (attempt.key === undefined || attempt.key === key) && attempt.invokeIndex < end)
    .sort((a, b) => b.attempt.invokeIndex - a.attempt.invokeIndex);
  const explains = ({ attempt: repeat }: Further): boolean => {
    const whole = asRequests(history, new Map(reading).set(repeat, "again"));
    const { columns, nemesis } = whole;
    // A value that was written twice needs a search, which should not go through the rest of the history.
    const rows = repeat.key === undefined ? whole.rows : whole.forKey(repeat.key).rows;
    const relevant = rows.filter((row) => (columns.invokeIndex[row] as number) <= end);
    const other = checker.check(new History({ columns, nemesis }, relevant), new Budget(STEPS));
    return other.validity !== "unknown" && other.anomalies.every((each) => endOf(each) > end);
  };
  const isPossible = (suspect: Further): boolean =>
    !lacksSecondCopy(suspect, asRequests(history, reading).client, end);
  return (
    suspects.find((each) => duplicates(anomaly, each.request) && isPossible(each)) ??
    suspects.slice(0, SUSPECTS).find((each) => explains(each) && isPossible(each))
  );
}

function explainedBy({ request, attempt: repeat }: Further, anomaly: Anomaly): Anomaly {
  const [{ f, input }, first] = [request.first, applicationsOf(request)[0]?.attempt ?? repeat];
  const call = input === null ? f : `${f} ${JSON.stringify(input)}`;
  const attempts = [first.invokeIndex, repeat.invokeIndex];
  return {
    ...anomaly,
    explanation: `${anomaly.explanation} That fits if the request ${call} of ${who(first)} was applied twice: ${who(repeat)} sent it again with the same id ${seconds(repeat.invokeTime - first.invokeTime)} later.`,
    witness: [...new Set([...anomaly.witness, ...attempts])].sort((a, b) => a - b),
    facts: { culprit: endOf(anomaly), ...anomaly.facts, attempts },
  };
}

/** Whether the anomaly is that the element of this request occurs twice. */
function duplicates({ name, facts }: Anomaly, { first }: Request): boolean {
  const element = facts?.element ?? facts?.value;
  // The element of a send to a log is the last item of its value.
  const own = ([first.input] as unknown[]).flat(2).at(-1) as Json;
  return classOf(name).startsWith("duplicate ") && element !== undefined && String(element) === String(own);
}
