/** The answer to a study's question in words. `decision.ts` says what the answer is. */

import { sumOf } from "../../../../core/statistics.ts";
import { counted, listed } from "../../../../reports/html/format.ts";
import { noDataFor } from "../../../metrics/table.ts";
import { SERVER_LIMITS } from "../causes/server-limits.ts";
import type { Conclusion } from "../conclusion.ts";
import { isUnchecked, serverLimitIn, violationIn } from "../flaws.ts";
import { isAlone } from "../impossible.ts";
import { mentionOf, namesOf, shortPath } from "../labels.ts";
import { leading, ranked } from "../order.ts";
import type { Rated } from "../rated.ts";
import { FREE_BYTES, freeSizes } from "../sizes.ts";
import type { Study } from "../study.ts";
import { untestedAmong } from "../untested.ts";
import { figure, measure, subjectOf } from "../words.ts";
import { answerByBaseline } from "./changes.ts";
import { type Decision, decide, decideByGoal } from "./decision.ts";
import { answerByGoal } from "./goal.ts";
import { answerByLimits } from "./limits.ts";
import type { Answer, Context } from "./phrases.ts";

/** The parts of a conclusion on which an answer rests. */
type Results = Pick<Conclusion, "study" | "rated" | "times" | "confirmation" | "skipped" | "outOfTime">;

export function answerFor(results: Results, network: string): Answer {
  const { study, rated, confirmation, skipped, times, outOfTime } = results;
  const all = rated.filter((each) => each.network === network);
  if (isAlone(study, skipped))
    return {
      headline: `No answer: only ${namesOf(study, all, "and")} could run, so nothing was compared`,
      notes: [range(study, all), "Replace the skipped configurations with configurations that can run."],
    };
  const secondsPerSeed =
    times && sumOf(times.map(({ seconds }, i) => seconds / (rated[i]?.readings.length || 1)));
  const decision = decide(study, all, confirmation?.contradicted?.includes(network));
  const answer = worded(decision, {
    study,
    all,
    rated,
    secondsPerSeed,
    isOutOfTime: outOfTime !== undefined,
  });
  if (study.goal !== undefined) return answer;
  const sizes = freeSizes(all).join(" or ");
  if (sizes === "") return answer;
  return {
    headline: `The simulator cannot tell what a larger ${sizes} costs`,
    details: [`These figures leave that cost out, since ${FREE_BYTES}.`, ...inFull(answer)],
  };
}

function worded(decision: Decision, context: Context): Answer {
  const { study, all } = context;
  switch (decision.kind) {
    case "baseline":
      return { ...answerByBaseline(context), details: [range(study, all)] };
    case "threshold":
    case "limits": {
      const answer = answerByLimits(decision, context);
      if (study.goal === undefined) return answer;
      // The best configuration is often just the most generous, and the question is which is enough.
      const [byGoal, ...rest] = inFull(answerByGoal(decideByGoal(study.goal, all), context));
      return { ...answer, details: [...(answer.details ?? []), `By the goal alone: ${byGoal}`, ...rest] };
    }
    case "contradicted":
      return {
        headline: `Undecided: the study favours ${mentionOf(study, decision.best)}, but real nodes show the opposite order`,
      };
    default:
      return answerByGoal(decision, context);
  }
}

/** All sentences of the answer in one network. */
export function fullAnswerIn(results: Results, network: string): [string, ...string[]] {
  const [headline, ...rest] = inFull(answerFor(results, network));
  return [`In the network ${network}, ${headline.charAt(0).toLowerCase()}${headline.slice(1)}`, ...rest];
}

/** All sentences of an answer. */
export function inFull({ headline, notes = [], caveats = [], details = [] }: Answer): [string, ...string[]] {
  return [`${headline}.`, ...new Set([...notes, ...caveats, ...details])];
}

/** The answer of a study in which these settings had no effect. */
export function vacuousAnswer(study: Study, paths: readonly string[], rated: readonly Rated[]): Answer {
  if (paths.length === 0)
    return {
      headline: "No answer: all configurations have the same settings",
      notes: ["Give the configurations different values under settings or vary."],
    };
  const [first] = rated;
  const untested = untestedAmong(paths, rated);
  const [names, it] = [listed(paths), paths.length === 1 ? "the setting" : "the settings"];
  const faults = first?.plan.faults?.length ? `faults of the kind ${listed(first.plan.faults)}` : "no faults";
  const requests = first?.readings[0]?.capacity
    ? "thousands of requests"
    : `about ${figure(first?.load?.requests ?? 0)} requests`;
  if (untested.length > 0)
    return {
      headline: `No answer: ${listed(untested.map(({ absence }) => absence))}, so ${listed(paths.map((path) => shortPath(study, path)))} ${paths.length === 1 ? "was" : "were"} never tested`,
      notes: [`A run had ${requests}, and ${faults}.`, ...untested.map(({ remedy }) => `${remedy}.`)],
    };
  const notes = [
    `With each seed, the runs were the same down to the nanosecond, whatever the value of ${names}. A run had ${requests}, and ${faults}.`,
    `To exercise ${it}, compare values that a run of this size reaches, raise the duration or the rate, or add the workload or the fault that ${it} ${paths.length === 1 ? "is" : "are"} meant for.`,
  ];
  const headline = `No answer: ${listed(paths.map((path) => shortPath(study, path)))} had no effect on any run`;
  return { headline, notes };
}

/** The sentence that comes before any figure, if a configuration broke a guarantee in some network. */
export function warningOf(rated: readonly Rated[]): string[] {
  const count = (some: readonly Rated[]): number => new Set(some.map(({ setting }) => setting)).size;
  const others = rated.filter((each) => !serverLimitIn(each));
  const invalid = count(others.filter(violationIn));
  const all = counted(count(rated), "configuration");
  const incomplete = count(rated.filter((each) => each.incomplete !== undefined));
  const unchecked = count(
    others.filter((each) => each.incomplete === undefined && each.readings.length > 0 && isUnchecked(each)),
  );
  return [
    ...(invalid === 0 ? [] : [`${invalid} of ${all} broke a guarantee.`]),
    ...Object.entries(SERVER_LIMITS).flatMap(([kind, words]) => {
      const reached = count(rated.filter((each) => serverLimitIn(each)?.kind === kind));
      return reached === 0 ? [] : `${reached} of ${all} ${words}.`;
    }),
    ...(incomplete === 0 ? [] : [`${incomplete} of ${all} could not be tested as planned.`]),
    ...(unchecked === 0 ? [] : [`${unchecked} of ${all} had no run that could be checked.`]),
  ];
}

function range(study: Study, all: readonly Rated[]): string {
  const metric = leading(study, all);
  if (metric === undefined) return study.metrics.map((each) => `There is ${noDataFor(each)}.`).join(" ");
  const subject = `The ${subjectOf(metric)}`;
  const known = ranked(metric, all).filter(({ figures }) => figures[metric] !== undefined);
  const [only, ...others] = new Set(all.map((each) => measure(metric, each)));
  if (known.length > 1 && others.length === 0) return `${subject} is ${only} with every configuration.`;
  const [best, worst] = [known[0], known.at(-1)].map(
    (each) => `${measure(metric, each as Rated)} (${each?.setting})`,
  );
  return known.length === 1 ? `${subject} is ${best}.` : `${subject} ranges from ${best} to ${worst}.`;
}
