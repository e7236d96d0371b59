/** The answer of a study without a goal or limits: what is worse or better than in the first configuration. */
import { capital, listed } from "../../../../reports/html/format.ts";
import {
  baselineOf,
  changesOf,
  isSound,
  isUndecided,
  type MetricChange,
  suspectsAmong,
} from "../baseline.ts";
import { axesOf, mentionOf, namesOf } from "../labels.ts";
import { leading } from "../order.ts";
import type { Rated } from "../rated.ts";
import { measure, subjectOf } from "../words.ts";
import { type Answer, type Context, contrast, effortToDecide } from "./phrases.ts";

export function answerByBaseline(context: Context): Answer {
  const { study, all } = context;
  const baseline = baselineOf(study, all);
  const changes = all.flatMap(changesOf);
  if (baseline === undefined || changes[0] === undefined) {
    const only = all.find(isSound);
    const metric = only && leading(study, [only]);
    return {
      headline: metric
        ? `With ${mentionOf(study, only)}, ${contrast(study, metric, only)}`
        : "No figures could be compared",
    };
  }
  const owners = (some: readonly MetricChange[]): Rated[] => [...new Set(some.map(({ own }) => own))];
  const nouns = (some: readonly MetricChange[]): string =>
    listed([...new Set(some.map(({ metric }) => `the ${subjectOf(metric)}`))]);
  const having = (wanted: MetricChange["verdict"]): MetricChange[] =>
    changes.filter(({ verdict }) => verdict === wanted);
  const stated = (verdict: "worse" | "better"): string[] => {
    const [first] = having(verdict);
    if (first === undefined) return [];
    const { metric, own } = first;
    const same = owners(having(verdict).filter((each) => each.metric === metric));
    const figures = same.length > 1 ? "" : `: ${measure(metric, own)} against ${measure(metric, baseline)}`;
    return [
      `the ${subjectOf(metric)} is ${verdict} with ${namesOf(study, same, "and")} than with ${mentionOf(study, baseline, same.length > 1 && axesOf(study).length > 1 ? undefined : own)}${figures}`,
    ];
  };
  const [open, unmeasured] = [having("undecided"), having("unmeasured")];
  const seeds = Math.min(...open.map(({ own }) => own.readings.length));
  const caveats = [
    open.length > 0 &&
      `The runs cannot rule out that ${namesOf(study, owners(open), "or")} is over ${study.margin}% worse in ${nouns(open)}.${effortToDecide(context, seeds)}`,
    unmeasured.length > 0 && `The runs have not measured ${nouns(unmeasured)} well enough for a comparison.`,
  ].filter((each) => each !== false);
  const [[loss], gains] = [stated("worse"), stated("better")];
  const notes = gains.map((gain) => `${capital(gain)}.`);
  if (loss !== undefined) return { headline: capital(loss), notes, caveats };
  const sides = `with ${namesOf(study, owners(changes), "or")} than with ${mentionOf(study, baseline, axesOf(study).length > 1 ? undefined : changes[0].own)}`;
  if (!changes.some(isUndecided)) return { headline: `Nothing is worse ${sides}`, notes };
  const [suspect, ...lesser] = suspectsAmong(study, changes, baseline);
  if (lesser[0] !== undefined)
    notes.unshift(
      `The ${subjectOf(lesser[0].metric)} also looks worse with ${namesOf(study, owners(lesser), "and")}.`,
    );
  const headline = suspect
    ? `Undecided, but ${mentionOf(study, suspect.own)} looks worse: ${contrast(study, suspect.metric, suspect.own, baseline)}`
    : `Cannot tell whether anything is worse ${sides}`;
  return { headline, notes, caveats };
}
