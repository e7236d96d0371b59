/** The answer of a study without a goal or limits: what is worse or better than in the first configuration. */
import { capital, listed } from "../../../../reports/html/format.ts";
import { baselineOf, type Change, changesOf, isSound, isUndecided, suspectsAmong } from "../baseline.ts";
import { axesOf, mentionOf, namesOf } from "../labels.ts";
import { leading } from "../rating/order.ts";
import type { Rated } from "../rating/rated.ts";
import { few, measure, subjectOf } from "../words.ts";
import { type Answer, type Context, contrast, effortToDecide, isOutOfReach, knownRatio } from "./phrases.ts";

export function answerByBaseline(context: Context): Answer {
  const { study, all } = context;
  const baseline = baselineOf(study, all);
  const changes = all.flatMap((each) => changesOf(study, each, all));
  if (baseline === undefined || changes[0] === undefined) {
    const only = all.find(isSound);
    const metric = only && leading(study, [only]);
    return {
      headline: metric
        ? `With ${mentionOf(study, only)}, ${contrast(study, metric, only)}`
        : "No figures could be compared",
    };
  }
  const owners = (some: readonly Change[]): Rated[] => [...new Set(some.map(({ own }) => own))];
  const nouns = (some: readonly Change[]): string =>
    listed([...new Set(some.map(({ metric }) => `the ${subjectOf(metric)}`))]);
  const having = (wanted: Change["verdict"]): Change[] => changes.filter(({ verdict }) => verdict === wanted);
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
  const far = open.filter(isOutOfReach);
  const near = open.filter((each) => !far.includes(each));
  const needed = Math.max(...near.map(({ seedsNeeded = Infinity }) => seedsNeeded));
  // The effort follows only the comparisons that it would decide.
  const doubt = (some: readonly Change[]): string =>
    `The runs cannot rule out that ${namesOf(study, owners(some), "or")} is over ${study.margin}% worse in ${nouns(some)}.`;
  const caveats = [
    near.length > 0 && `${doubt(near)}${effortToDecide(context, needed)}`,
    far.length > 0 && doubt(far),
    ...few(
      far.map((each) => knownRatio(study, each.metric, each, each.own, baseline)),
      " comparisons would take as many runs.",
    ),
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
