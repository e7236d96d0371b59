/** The conditions of a finding in words. It "needs" only what runs with and without that thing have shown it to need. */
import type { Comparison } from "../../core/result/cause.ts";
import { listed } from "../../reports/html/format.ts";
import type { Conditions } from "./finding.ts";
import { faultInWords, lacksFault, needsInWords } from "./pattern.ts";
import type { FindingRecord } from "./records.ts";
import { settingsOf } from "./settings.ts";
import type { Sighting } from "./sightings.ts";
import { faultsIn, NO_TRAITS, traitOf } from "./traits.ts";

/** `cases` are its trials, and `usual` the settings that go without saying. */
export function conditionsOf(
  { patterns, experiments, needless = [] }: Pick<FindingRecord, "patterns" | "experiments" | "needless">,
  cases: readonly Pick<Sighting, "traits" | "plans">[],
  usual: readonly string[],
): Conditions {
  const { faults = [], settings = [], ending } = experiments?.cause ?? {};
  const { faults: effects = [], services = [] } = patterns[0] ?? {};
  // Releases before 0.9 kept a power loss in the script even if a kill had proved enough.
  const plain = (fault: string): string =>
    fault === "power" && effects.includes("kill") && !effects.includes(fault) ? "kill" : fault;
  // A trial that failed without a thing outweighs the runs of one script.
  const isInAll = (fault: string): boolean => {
    const effect = traitOf(fault);
    if (effect && effects.includes(effect) && patterns.some((each) => lacksFault(each, effect))) return false;
    return !effect || cases.every(({ traits }) => traits === NO_TRAITS || faultsIn(traits).includes(effect));
  };
  // The user has given it, or the search has drawn it for each trial.
  const isInEveryTrial = (setting: string): boolean =>
    patterns.every((its) => its.settings.includes(setting)) ||
    (cases.length > 0 && cases.every(({ plans: [plan] }) => settingsOf(plan).includes(setting)));
  const tested: (Comparison & { readonly words: string })[] = [
    ...faults.map((each) => ({
      ...each,
      words: faultInWords(plain(each.fault), services),
      isNeeded: each.isNeeded && isInAll(plain(each.fault)),
    })),
    ...settings.map(({ setting, ...each }) => ({
      ...each,
      words: setting,
      // The shrinker may have added it, to a trial that failed without.
      isNeeded: each.isNeeded && isInEveryTrial(setting),
    })),
  ];
  const those = (holds: (each: Comparison) => boolean): string[] =>
    tested.filter(holds).map(({ words }) => words);
  const open = [
    ...those(({ isNeeded, without }) => !isNeeded && without.failed === 0),
    ...(ending ? [`${faultInWords(ending)} at the end of the run`] : []),
  ];
  // With several settings changed, the same symptom may have another cause, so such a run says nothing about each.
  const dropped = needless.filter((each) => each.includes("="));
  const isSetting = (words: string): boolean => settings.some(({ setting }) => setting === words);
  const spared = those(({ without }) => without.failed > 0).filter(
    (words) => dropped.length === 0 || !isSetting(words),
  );
  const said = [
    ...(experiments ? effects : []),
    ...settings.map(({ setting }) => setting),
    ...needless,
    ...usual,
  ];
  return {
    needed: listed(those(({ isNeeded }) => isNeeded)),
    needless: [...spared, ...(dropped.length === 1 ? dropped : [])].join(" or "),
    untested: [listed(open), needsInWords(patterns, said)].filter(Boolean).join(", and "),
  };
}
