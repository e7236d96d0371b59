/**
 * The two reasons for which a correct store may apply a request again. An excuse only adds applications: the request
 * itself stays in the history, with its acknowledgement.
 *
 * A store has to remember an id only for a limited time from the first attempt. An attempt that ends after that time, or
 * whose outcome is unknown, may arrive when the id is forgotten. So it excuses an anomaly that appears after that time,
 * but none that appears earlier.
 *
 * A parameter that was guessed to be a request id may be something else. Each repetition is then a new request.
 */
import type { Anomaly, Verdict } from "../../core/checker.ts";
import type { History } from "../../core/history/history.ts";
import type { Nanos } from "../../core/history/op.ts";
import { seconds } from "../properties/settling.ts";
import {
  type Application,
  applicationsOf,
  type Reading,
  type Repetition,
  type Request,
  repeatedIn,
} from "./requests.ts";

/**
 * Up to so many late attempts that were acknowledged are tried in all combinations. More count as unknown outcomes,
 * which can only excuse more. In both cases, the verdict lists the late repetitions as not checked.
 */
const MOST_COMBINED = 4;

/** An application of a request after its first. */
export interface Further extends Application {
  readonly request: Request;
}

export interface Checked {
  readonly reading: Reading;
  readonly verdict: Verdict;
}

export function furtherIn(history: History): Further[] {
  return repeatedIn(history).flatMap((request) =>
    applicationsOf(request)
      .slice(1)
      .map((application) => ({ ...application, request })),
  );
}

/** The most favourable result that the excuses allow. `strict` is the invalid verdict of the history without any. */
export function excused(
  history: History,
  strict: Verdict,
  remembered: Nanos,
  check: (reading: Reading) => Checked,
): Checked {
  const further = furtherIn(history);
  const allowingLate = (base: Checked): Checked => {
    const open = further.filter(({ attempt }) => !base.reading.has(attempt));
    let [best, allowed] = [base, 0];
    while (best.verdict.validity === "invalid") {
      const time = timeOf(firstOf(best.verdict), history);
      const late = open.filter((each) => isLate(each, remembered, time));
      if (late.length <= allowed) break;
      [best, allowed] = [bestOf(lateReadings(base.reading, late), check), late.length];
    }
    return allowed === 0 ? best : { ...best, verdict: namingLate(best.verdict, remembered) };
  };
  const withIds = allowingLate({ reading: new Map(), verdict: strict });
  const guessed = further.filter(({ attempt }) => (attempt.input as Repetition).guessed === true);
  if (withIds.verdict.validity !== "invalid" || guessed.length === 0) return withIds;
  const methods = [...new Set(guessed.map(({ request }) => request.first.f))];
  const withoutIds = bestOf(subsetsOf(methods).slice(1), (ignoring) => {
    const own = guessed.filter(({ request }) => ignoring.includes(request.first.f));
    return allowingLate(check(new Map(own.map(({ attempt }) => [attempt, "again"]))));
  });
  if (withoutIds.verdict.validity === "invalid") return bestOf([withoutIds, withIds], (each) => each);
  const reason = `a repeated ${methods.join(" or ")} seems to count twice, but Faultline has only guessed that the client takes a request id; give the client requestIds: true if it does, or requestIds: false`;
  return { ...withoutIds, verdict: { ...withoutIds.verdict, validity: "unknown", reason } };
}

/** Whether the attempt may have reached the store after its id had been forgotten, and before `time`. */
function isLate({ request, attempt, ending }: Further, remembered: Nanos, time: Nanos): boolean {
  const forgotten = request.first.invokeTime + remembered;
  return (
    Math.max(forgotten, attempt.invokeTime) < time &&
    (ending.type === "info" || ending.completeTime > forgotten)
  );
}

/** An acknowledged attempt was applied before its acknowledgement or never, which no single operation can express. */
function lateReadings(base: Reading, late: readonly Further[]): Reading[] {
  const acknowledged = late.filter(({ ending }) => ending.type === "ok");
  const combined = acknowledged.length <= MOST_COMBINED ? acknowledged : [];
  return subsetsOf(combined).map((applied) => {
    const reading = new Map(base);
    for (const each of late) if (!combined.includes(each)) reading.set(each.attempt, "perhaps again");
    for (const { attempt } of applied) reading.set(attempt, "again");
    return reading;
  });
}

function namingLate(verdict: Verdict, remembered: Nanos): Verdict {
  const why = `they may have arrived over ${seconds(remembered)} after the first attempt, when a store may apply them again`;
  const omission = { what: "late repetitions", why, remedy: "raise workloadOptions.repeatWithinMs" };
  return { ...verdict, notCompared: [...(verdict.notCompared ?? []), omission] };
}

/** The first valid result, or else an unknown one, or else the one that goes wrong last. There must be a choice. */
function bestOf<T>(choices: readonly T[], check: (choice: T) => Checked): Checked {
  const rightUntil = ({ verdict }: Checked): number =>
    verdict.validity === "unknown" ? Infinity : endOf(firstOf(verdict));
  let best: Checked | undefined;
  for (const choice of choices) {
    const checked = check(choice);
    if (checked.verdict.validity === "valid") return checked;
    if (best === undefined || rightUntil(checked) > rightUntil(best)) best = checked;
  }
  return best as Checked;
}

/** The empty subset comes first. */
function subsetsOf<T>(items: readonly T[]): T[][] {
  return items.reduce<T[][]>((all, item) => all.concat(all.map((subset) => [...subset, item])), [[]]);
}

/** The last event of its witness. */
export function endOf(anomaly: Anomaly | undefined): number {
  return Math.max(-1, ...(anomaly?.witness ?? []));
}

export function firstOf({ anomalies }: Pick<Verdict, "anomalies">): Anomaly | undefined {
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
