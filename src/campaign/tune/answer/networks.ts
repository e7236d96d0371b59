/** Sums up the answers in several networks. */
import { groupBy } from "../../../../core/history/group.ts";
import { counted } from "../../../../reports/html/format.ts";
import { changesOf, isUndecided } from "../baseline.ts";
import { namesOf } from "../labels.ts";
import type { Rated } from "../rated.ts";
import type { Study } from "../study.ts";
import { subjectOf } from "../words.ts";
import { isAboutLimits, variesConditions } from "./conditions.ts";
import { type Answer, unequalFailures } from "./phrases.ts";
import { isUnseen } from "./unseen.ts";

/** The answer of a study with several networks, each of which has one of the `answers`. */
export function acrossNetworks(study: Study, rated: readonly Rated[], answers: readonly Answer[]): Answer {
  const [first] = answers as [Answer];
  if (answers.length === 1) return first;
  const ofAll = (count: number): string => `${count} of ${counted(answers.length, "network")}`;
  const everywhere = (holds: (own: Rated) => boolean | undefined): Rated[] =>
    rated.filter(
      ({ network, setting }) =>
        network === study.networks[0] && rated.every((each) => each.setting !== setting || holds(each)),
    );
  if (isAboutLimits(study)) {
    const keepers = everywhere((each) => each.keepsLimits || isUnseen(study, each));
    return {
      headline:
        keepers.length === 0
          ? "No configuration was shown to keep the limits in every network"
          : `In every network, the limits are kept by ${namesOf(study, keepers, "and")}`,
    };
  }
  if (study.goal === undefined) {
    const changes = [...groupBy(rated, ({ network }) => network).values()].map((all) =>
      all.flatMap(changesOf),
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
    return {
      headline: [...groupBy(rated, ({ network }) => network).values()].some((all) =>
        unequalFailures(study, all),
      )
        ? `In every network, the ${subjectOf(study.goal)} is about equal, but some configurations fail more requests`
        : "In every network, the configurations are equivalent",
    };
  const names = namesOf(study, chosen, "or");
  if (chosen.length > 0)
    return {
      headline: variesConditions(study)
        ? `In every network, the ${subjectOf(study.goal)} is best with ${names}`
        : `Use ${names} in every network`,
      chosen,
    };
  const { length } = answers.filter((each) => each.chosen);
  if (length === answers.length) return { headline: "The best configuration depends on the network" };
  return {
    headline: length === 0 ? "No network has a clear choice" : `There is a clear choice in ${ofAll(length)}`,
  };
}
