/** The answer to a study's question in one line, with the caveats that could change the reader's decision. */
import { groupBy } from "../../../../core/history/group.ts";
import { capital, counted, listed } from "../../../../reports/html/format.ts";
import { metricOf } from "../../../metrics/table.ts";
import { nounOf } from "../../../metrics/words.ts";
import { baselineOf, type Change, changesOf, isSound, isUndecided } from "../baseline.ts";
import { axesOf, nameOf, namesOf } from "../labels.ts";
import { asksForLimits, leading, type Rated } from "../rating.ts";
import type { Study } from "../study.ts";
import { measure, moreSeeds, shownRatio } from "../words.ts";

export interface ShortAnswer {
  /** It has no full stop. */
  readonly headline: string;
  /** The configurations that the headline recommends, of which the first is offered for copying. */
  readonly chosen?: readonly Rated[];
  /** Sentences that complete the headline. */
  readonly notes?: readonly string[];
  readonly caveats?: readonly string[];
}

/** "the outage is 1.3 s, against 4.1 s with 30". */
export function contrast(study: Study, metric: string, own: Rated, other?: Rated): string {
  const against = other ? `, against ${measure(metric, other)} with ${nameOf(study, other, own)}` : "";
  return `the ${nounOf(metric)} is ${measure(metric, own)}${against}`;
}

/** Whether anything is worse than in the first configuration. */
export function answerByBaseline(study: Study, all: readonly Rated[]): ShortAnswer {
  const baseline = baselineOf(study, all);
  const changes = all.flatMap((each) => changesOf(study, each, all));
  if (baseline === undefined || changes[0] === undefined) {
    const only = all.find(isSound);
    const metric = only && leading(study, [only]);
    return {
      headline: metric
        ? `With ${nameOf(study, only)}, ${contrast(study, metric, only)}`
        : "No figures could be compared",
    };
  }
  const owners = (some: readonly Change[]): Rated[] => [...new Set(some.map(({ own }) => own))];
  const nouns = (some: readonly Change[]): string =>
    listed([...new Set(some.map(({ metric }) => `the ${nounOf(metric)}`))]);
  const having = (wanted: Change["verdict"]): Change[] => changes.filter(({ verdict }) => verdict === wanted);
  const stated = (verdict: "worse" | "better"): string[] => {
    const [first] = having(verdict);
    if (first === undefined) return [];
    const { metric, own } = first;
    const same = owners(having(verdict).filter((each) => each.metric === metric));
    const figures = same.length > 1 ? "" : `: ${measure(metric, own)} against ${measure(metric, baseline)}`;
    return [
      `the ${nounOf(metric)} is ${verdict} with ${namesOf(study, same, "and")} than with ${nameOf(study, baseline, same.length > 1 && axesOf(study).length > 1 ? undefined : own)}${figures}`,
    ];
  };
  const [open, unmeasured] = [having("undecided"), having("unmeasured")];
  const needed = Math.max(...open.map(({ seedsNeeded = Infinity }) => seedsNeeded));
  const caveats = [
    open.length > 0 &&
      `The runs cannot rule out that ${namesOf(study, owners(open), "or")} is over ${study.margin}% worse in ${nouns(open)}${moreSeeds(study, needed)}.`,
    unmeasured.length > 0 && `The runs have not measured ${nouns(unmeasured)} well enough for a comparison.`,
  ].filter((each) => each !== false);
  const [[loss], gains] = [stated("worse"), stated("better")];
  const notes = gains.map((gain) => `${capital(gain)}.`);
  if (loss !== undefined) return { headline: capital(loss), notes, caveats };
  const sides = `with ${namesOf(study, owners(changes), "or")} than with ${nameOf(study, baseline, axesOf(study).length > 1 ? undefined : changes[0].own)}`;
  if (!changes.some(isUndecided)) return { headline: `Nothing is worse ${sides}`, notes };
  const suspect = changes.filter(isUndecided).find(({ metric, own }) => {
    const ratio = shownRatio(metric, own, baseline);
    return (metricOf(metric).better === "less" ? ratio : 1 / ratio) > 1 + study.margin / 100;
  });
  const headline = suspect
    ? `Undecided, but ${nameOf(study, suspect.own)} looks worse: ${contrast(study, suspect.metric, suspect.own, baseline)}`
    : `Cannot tell whether anything is worse ${sides}`;
  return { headline, notes, caveats };
}

/** The answer of a study with several networks, each of which has one of the `answers`. */
export function acrossNetworks(
  study: Study,
  rated: readonly Rated[],
  answers: readonly ShortAnswer[],
): ShortAnswer {
  const [first] = answers as [ShortAnswer];
  if (answers.length === 1) return first;
  const ofAll = (count: number): string => `${count} of ${counted(answers.length, "network")}`;
  const everywhere = (holds: (own: Rated) => boolean | undefined): Rated[] =>
    rated.filter(
      ({ network, setting }) =>
        network === study.networks[0] && rated.every((each) => each.setting !== setting || holds(each)),
    );
  if (asksForLimits(study)) {
    const keepers = everywhere(({ keepsLimits }) => keepsLimits);
    return {
      headline:
        keepers.length === 0
          ? "No configuration was shown to keep the limits in every network"
          : `In every network, the limits are kept by ${namesOf(study, keepers, "and")}`,
    };
  }
  if (study.goal === undefined) {
    const changes = [...groupBy(rated, ({ network }) => network).values()].map((all) =>
      all.flatMap((each) => changesOf(study, each, all)),
    );
    const worse = changes.filter((some) => some.some(({ verdict }) => verdict === "worse")).length;
    if (worse > 0) return { headline: `In ${ofAll(worse)}, a configuration is worse than the baseline` };
    if (changes.flat().length === 0) return { headline: `The figures in ${answers.length} networks` };
    const isOpen = changes.some((some) => some.length === 0 || some.some(isUndecided));
    return {
      headline: `${isOpen ? "Cannot tell whether anything" : "Nothing"} is worse than the baseline in any network`,
    };
  }
  const chosen = everywhere((own) => answers.some((each) => each.chosen?.includes(own)));
  if (chosen.length > 1 && chosen.length * answers.length === rated.length)
    return { headline: "In every network, the configurations are equivalent" };
  if (chosen.length > 0) return { headline: `Use ${namesOf(study, chosen, "or")} in every network`, chosen };
  const { length } = answers.filter((each) => each.chosen);
  if (length === answers.length) return { headline: "The best configuration depends on the network" };
  return {
    headline: length === 0 ? "No network has a clear choice" : `There is a clear choice in ${ofAll(length)}`,
  };
}
