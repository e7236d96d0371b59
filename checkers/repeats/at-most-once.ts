/**
 * Teaches any checker that the attempts of a request count as one operation.
 *
 * A store has to remember an id only for a limited time from the first attempt. An attempt that ends after that time, or
 * whose outcome is unknown, may arrive when the id is forgotten. It may then be applied again, so it excuses an anomaly
 * that appears after that time, but none that appears earlier.
 */
import { type Anomaly, Budget, type Checker, isDivisible, type Verdict } from "../../core/checker.ts";
import { groupBy } from "../../core/history/group.ts";
import { History, type Operation } from "../../core/history/history.ts";
import type { Json, Nanos } from "../../core/history/op.ts";
import { classOf } from "../classes.ts";
import { who } from "../findings.ts";
import { seconds } from "../properties/settling.ts";
import { asRequests, effectiveIn, hasRepeats, type Reading, type Request, repeatedIn } from "./requests.ts";

/** How many of the latest repetitions are tried as the cause of an anomaly, and the steps for each. */
const SUSPECTS = 12;
const STEPS = 50_000;

/** `remembered` is the time for which the store must know an id. */
export function atMostOnce(checker: Checker, remembered: Nanos): Checker {
  const { appliesTo, linearizations } = checker;
  const check = (history: History, budget: Budget): Verdict => {
    const strict = checker.check(asRequests(history), budget);
    if (strict.validity !== "invalid" || !hasRepeats(history)) return strict;
    const requests = repeatedIn(history).filter((request) => effectiveIn(request).length > 1);
    const lateBy = (time: Nanos): Request[] =>
      requests.filter((request) => isLate(request, remembered, time));
    // The first anomaly mostly appears early, when few requests excuse anything.
    let verdict = strict;
    let late: Request[] = [];
    for (const time of [timeOf(firstOf(strict), history), Infinity]) {
      if (lateBy(timeOf(firstOf(verdict), history)).length === late.length) break;
      late = lateBy(time);
      verdict = excusing(late, checker, history, budget, remembered);
      if (verdict.validity !== "invalid") return verdict;
    }
    return withCauses(verdict, checker, history, requests, late);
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

/** Whether one of its attempts may have reached the store after its id had been forgotten, and before `time`. */
function isLate(request: Request, remembered: Nanos, time: Nanos): boolean {
  const forgotten = request.first.invokeTime + remembered;
  const attempts = effectiveIn(request).filter(({ invokeTime }) => invokeTime < time);
  return (
    forgotten < time &&
    attempts.length > 1 &&
    attempts.some(({ type, completeTime }) => type === "info" || completeTime > forgotten)
  );
}

/** The verdict if the `late` requests may have been applied again. */
function excusing(
  late: readonly Request[],
  checker: Checker,
  history: History,
  budget: Budget,
  remembered: Nanos,
): Verdict {
  const verdict = checker.check(asRequests(history, leniently(late)), budget);
  const anomalies = verdict.anomalies.filter((each) => !late.some((request) => duplicates(each, request)));
  const why = `they may have arrived over ${seconds(remembered)} after the first attempt, when a store may apply them again`;
  const omission = { what: "late repetitions", why, remedy: "raise workloadOptions.repeatWithinMs" };
  const notCompared = [...(verdict.notCompared ?? []), omission];
  return verdict.validity === "invalid" && anomalies.length === 0
    ? { ...verdict, validity: "unknown", reason: `requests count twice, but ${why}`, anomalies, notCompared }
    : { ...verdict, anomalies, notCompared };
}

/** Explains the first anomaly of each key by a repetition, where one explains it. Later anomalies may follow from the first. */
function withCauses(
  verdict: Verdict,
  checker: Checker,
  history: History,
  requests: readonly Request[],
  late: readonly Request[],
): Verdict {
  const byKey = groupBy(verdict.anomalies, ({ facts }) => facts?.key);
  const firsts = [...byKey.values()].map((anomalies) => firstOf({ anomalies }));
  const anomalies = verdict.anomalies.map((anomaly) => {
    const cause = firsts.includes(anomaly) ? causeOf(anomaly, checker, history, requests, late) : undefined;
    return cause === undefined ? anomaly : explainedBy(cause, anomaly);
  });
  return { ...verdict, anomalies };
}

interface Cause {
  readonly request: Request;
  readonly repeat: Operation;
}

/** A repetition explains an anomaly if nothing is wrong up to that anomaly once the repetition counts as a new request. */
function causeOf(
  anomaly: Anomaly,
  checker: Checker,
  history: History,
  requests: readonly Request[],
  late: readonly Request[],
): Cause | undefined {
  const [end, key] = [endOf(anomaly), anomaly.facts?.key];
  const suspects = requests
    .filter(({ first }) => first.key === undefined || first.key === key)
    .flatMap((request) =>
      effectiveIn(request)
        .slice(1)
        .map((repeat) => ({ request, repeat })),
    )
    .filter(({ repeat }) => repeat.invokeIndex < end)
    .sort((a, b) => b.repeat.invokeIndex - a.repeat.invokeIndex);
  const lenient = leniently(late);
  const explains = ({ repeat }: Cause): boolean => {
    const whole = asRequests(history, (each) => (each === repeat ? "again" : lenient(each)));
    const { columns, nemesis } = whole;
    // A value that was written twice needs a search, which should not go through the rest of the history.
    const rows = repeat.key === undefined ? whole.rows : whole.forKey(repeat.key).rows;
    const relevant = rows.filter((row) => (columns.invokeIndex[row] as number) <= end);
    const other = checker.check(new History({ columns, nemesis }, relevant), new Budget(STEPS));
    return other.validity !== "unknown" && other.anomalies.every((each) => endOf(each) > end);
  };
  return (
    suspects.find(({ request }) => duplicates(anomaly, request)) ?? suspects.slice(0, SUSPECTS).find(explains)
  );
}

function explainedBy({ request, repeat }: Cause, anomaly: Anomaly): Anomaly {
  const [{ f, input }, [first = repeat]] = [request.first, effectiveIn(request)];
  const call = input === null ? f : `${f} ${JSON.stringify(input)}`;
  const attempts = [first.invokeIndex, repeat.invokeIndex];
  return {
    ...anomaly,
    explanation: `${anomaly.explanation} That fits if the request ${call} of ${who(first)} was applied twice: ${who(repeat)} sent it again with the same id ${seconds(repeat.invokeTime - first.invokeTime)} later.`,
    witness: [...new Set([...anomaly.witness, ...attempts])].sort((a, b) => a - b),
    facts: { culprit: endOf(anomaly), ...anomaly.facts, attempts },
  };
}

function leniently(late: readonly Request[]): Reading {
  const repeats = new Set(late.flatMap((request) => request.repeats));
  return (repeat) => (repeats.has(repeat) ? "perhaps again" : undefined);
}

/** Whether the anomaly is that the element of this request occurs twice. */
function duplicates({ name, facts }: Anomaly, { first }: Request): boolean {
  const element = facts?.element ?? facts?.value;
  // The element of a send to a log is the last item of its value.
  const own = ([first.input] as unknown[]).flat(2).at(-1) as Json;
  return classOf(name).startsWith("duplicate ") && element !== undefined && String(element) === String(own);
}

function endOf({ witness }: Anomaly): number {
  return Math.max(-1, ...witness);
}

function firstOf({ anomalies }: Pick<Verdict, "anomalies">): Anomaly | undefined {
  return anomalies.toSorted((a, b) => endOf(a) - endOf(b))[0];
}

/** When the last operation of its witness ended. */
function timeOf(anomaly: Anomaly | undefined, { client }: History): Nanos {
  const witness = new Set(anomaly?.witness);
  const own = client.filter(
    ({ invokeIndex, completeIndex }) => witness.has(invokeIndex) || witness.has(completeIndex),
  );
  return own.length === 0 ? Infinity : Math.max(...own.map(({ completeTime }) => completeTime));
}
