/** What the first screen of a study says, on its page and in the terminal alike. */
import { groupBy } from "../../../../core/history/group.ts";
import { capital, counted, listed } from "../../../../reports/html/format.ts";
import type { Table } from "../../../../reports/study/table.ts";
import { isDeterministic } from "../../../registry.ts";
import { type Field, fieldsOf } from "../../output/layout.ts";
import { span, type Text } from "../../output/summary.ts";
import { answerFor, vacuousAnswer, warningOf } from "../answer/answer.ts";
import { variesConditions } from "../answer/conditions.ts";
import { acrossNetworks } from "../answer/networks.ts";
import { groupsIn, inServerTerms, missedEvents, ownSettings, systemsOf } from "../answer/observations.ts";
import { shortageOf, UNRATED } from "../answer/out-of-time.ts";
import { outageTables, worstOutage } from "../answer/outages.ts";
import type { Answer } from "../answer/phrases.ts";
import type { Conclusion } from "../conclusion.ts";
import { isUnchecked, violationIn } from "../flaws.ts";
import { fullNameOf, mentionOf, nameOf, withShortNames } from "../labels.ts";
import { networkOfPlans, networksOf } from "../networks.ts";
import { flagsOf, overridesNote } from "../overrides.ts";
import type { Rated } from "../rated.ts";
import { explanationsOf, faultsOf, observationsOf, skippedIn } from "../remarks.ts";
import { hasLost } from "../standing.ts";
import type { Study } from "../study.ts";
import { stepToRealNodes } from "../untested.ts";
import { few } from "../words.ts";
import { coloursOf, confirmationTables, type Group, networkTable } from "./tables.ts";

interface Overview {
  readonly headline: string;
  /** The flags that apply the choice. */
  readonly command: string | undefined;
  readonly origin: readonly string[];
  readonly notes: readonly Text[];
  readonly caveats: readonly Text[];
  readonly footnotes: readonly string[];
  readonly tables: readonly Table[];
  readonly groups: readonly Group[];
  /** What a terminal prints of all that: fewer tables, and labelled lines. */
  readonly brief: { readonly tables: readonly Table[]; readonly fields: readonly Field[] };
}

export function overviewOf(conclusion: Conclusion): Overview {
  const { study, rated, vacuous, overrides, confirmation, outOfTime } = conclusion;
  const { networks } = study;
  const unanswered = vacuous
    ? vacuousAnswer(study, vacuous.settings, rated)
    : outOfTime?.isUnrated && UNRATED;
  const answers = unanswered ? [] : networks.map((network) => answerFor(conclusion, network));
  const whole = unanswered || acrossNetworks(study, rated, answers);
  // If every configuration is as good as the others, none is singled out.
  const choicesOf = ({ chosen = [] }: Partial<Answer> = {}): readonly Rated[] =>
    chosen.length > 1 && chosen.length * networks.length === rated.length ? [] : chosen;
  const flagsFor = ([choice]: readonly Rated[]): string | undefined =>
    (choice &&
      !variesConditions(study) &&
      flagsOf({ ...overrides, ...study.settings[choice.setting] }).join(" ")) ||
    undefined;
  const groups = networks.map((name, i) => ({
    all: rated.filter(({ network }) => network === name),
    chosen: choicesOf(answers[i]),
  }));
  const tables = groups.map((group, i) => ({
    ...networkTable(conclusion, group),
    ...(networks.length > 1 && {
      title: [`Network ${networks[i]}`, answers[i]?.headline ?? []].flat().join(" · "),
      command: whole.chosen ? undefined : flagsFor(group.chosen),
    }),
  }));
  const colours = groups.flatMap((group) =>
    group.all.map((each) => [each, coloursOf(study, group).get(each.setting)] as const),
  );
  const outages = outageTables(study, rated, new Map(colours));
  const sentences = (kind: "notes" | "caveats"): string[] =>
    answers.length < 2
      ? [...(whole[kind] ?? [])]
      : answers.flatMap((each, i) => (each[kind] ?? []).map((text) => `Network ${networks[i]}: ${text}`));
  const short = (text: string): string => withShortNames(study, text);
  const brokenOnRealNodes = confirmation?.rated.filter(violationIn) ?? [];
  const [choice] = choicesOf(whole);
  const isRefuted =
    choice !== undefined &&
    confirmation?.rated.some(({ setting, standing }) => setting === choice.setting && standing === "bad");
  const confirmed = confirmation ? [short(confirmation.answer)] : [];
  const advised = isRefuted || variesConditions(study) ? undefined : choice;
  const command = isRefuted ? undefined : flagsFor(choicesOf(whole));
  const isAnswered = !unanswered && !isRefuted;
  const translation = isAnswered ? inServerTerms(study, rated, advised, whole.headline) : [];
  const outage = isAnswered ? worstOutage(study, choice) : [];
  const notes = [
    ...[...sentences("notes"), ...skippedIn(conclusion.skipped)].map(short),
    ...(isConfirmed(conclusion) ? confirmed : []),
    ...overridesNote(overrides),
  ];
  const caveatsWith = (grouped: readonly Rated[]): Text[] => [
    ...[rated.find(violationIn) ?? [], brokenOnRealNodes]
      .flat()
      .flatMap((each) => violationLines(each, study)),
    ...[...gapsIn(conclusion), ...sentences("caveats")].map(short),
    ...(vacuous ? [] : groupsIn(study, grouped)),
    ...(isConfirmed(conclusion) ? [] : confirmed),
    ...simulatorLines(conclusion),
  ];
  const [origin, missed] = [originOf(conclusion), unanswered ? [] : missedEvents(rated)];
  const onRealNodes = confirmationTables(conclusion);
  // The flags name the settings, so the server's own words need not.
  const inUse =
    advised &&
    command &&
    ownSettings(advised, rated).replace(/ \((\S+)\)/g, (all, setting) =>
      command.includes(setting) ? "" : all,
    );
  return {
    headline: [
      ...warningOf([...rated, ...brokenOnRealNodes]),
      isRefuted
        ? `${nameOf(study, choice)} is best in the study, but is ruled out on ${confirmation?.place}`
        : `${qualified(whole.headline, conclusion)}${priceOf(study, whole.chosen ?? answers.flatMap(({ chosen = [] }) => chosen))}`,
    ].join(" "),
    command,
    origin,
    notes: [...translation, ...outage, ...notes],
    caveats: caveatsWith(rated),
    footnotes: [...observationsOf(rated, NOTABLE_ERRORS).map(short), ...missed],
    tables: [...tables, ...outages, ...onRealNodes],
    groups,
    brief: {
      tables: [...tables, ...onRealNodes],
      fields: [
        ["Use", command && [inUse ? `${inUse}; in tests, add ` : "", span("code", command)]],
        ...fieldsOf("Outage", isAnswered ? worstOutage(study, choice, false) : []),
        ...fieldsOf("Note", [...(inUse ? [] : translation), ...notes]),
        ...fieldsOf("Warning", caveatsWith(rated.filter((each) => !hasLost(each)))),
        // With several networks, each table has its own in its title.
        ...fieldsOf(
          "Network",
          study.networks.length === 1 ? study.networks.map((name) => networkWords(study, rated, name)) : [],
        ),
        ["Runs", [runsOf(conclusion), ...missed.map((text) => `; ${text.replace(/\.$/, "")}`)]],
      ],
    },
  };
}

/** The sentences that follow a headline which advises a configuration with weaker guarantees. */
function priceOf(study: Study, chosen: readonly Rated[]): string {
  const clauses = chosen.flatMap((each) =>
    each.givesUp ? `${mentionOf(study, each)} gives up ${listed(each.givesUp)}` : [],
  );
  return clauses.length > 0 ? `. But ${listed(few([...new Set(clauses)], " give up a guarantee"))}` : "";
}

/** An answer that may not hold on real nodes says so first. */
function qualified(headline: string, { beyondSimulator, confirmation, vacuous }: Conclusion): string {
  if (
    !beyondSimulator ||
    confirmation ||
    vacuous ||
    /^(Cannot tell|Undecided|The simulator|No answer)/.test(headline)
  )
    return headline;
  const clause = headline.replace(/^(Use|The|With|In|No|Nothing|Every|There|All) /, (word) =>
    word.toLowerCase(),
  );
  return `Cannot tell for real nodes. In the simulator, ${clause}`;
}

/** An error that a smaller share of the requests got is left to the details. */
const NOTABLE_ERRORS = 0.01;

/** Whether the configuration that came first in each network is the best on real nodes too. */
function isConfirmed({ confirmation }: Conclusion): boolean {
  const pairs = [...groupBy(confirmation?.rated ?? [], ({ network }) => network).values()];
  return !confirmation?.isIncomplete && pairs.every(([first]) => first.standing === "best");
}

function placesOf(rated: readonly Rated[]): string {
  return listed([
    ...new Set(rated.map(({ plan }) => (isDeterministic(plan) ? "simulated" : `on ${plan.place}`))),
  ]);
}

/** "50 runs, all valid". A terminal has the places in place of the noun. */
function runsOf({ rated, spareRuns = 0 }: Conclusion, noun = placesOf(rated), plural = noun): string {
  const readings = rated.flatMap((each) => each.readings);
  const isSafe = readings.length > 0 && readings.every(({ validity }) => validity === "valid");
  const [all, validity] = [counted(readings.length + spareRuns, noun, plural), isSafe ? ", all valid" : ""];
  return spareRuns > 0 ? `${all} (${readings.length} compared${validity})` : `${all}${validity}`;
}

function originOf(conclusion: Conclusion): string[] {
  const { study, rated } = conclusion;
  const [systems, where, faults] = [systemsOf(rated), placesOf(rated), faultsOf(rated)];
  return [
    ...(systems === "" ? [capital(where)] : [systems, where]),
    runsOf(conclusion, "run", "runs"),
    ...study.networks.map(
      (name, _, { length }) => `${length > 1 ? `${name}: ` : ""}${networkWords(study, rated, name)}`,
    ),
    ...(faults === undefined ? [] : [faults === "" ? "no faults" : `faults: ${faults}`]),
  ];
}

export function networkWords(study: Study, rated: readonly Rated[], network: string): string {
  const plans = rated.filter((each) => each.network === network).map(({ plan }) => plan);
  const named = networksOf(study).find(({ name }) => name === network);
  if (plans.length === 0) return "no runs";
  return [networkOfPlans(plans), ...(named?.networkFaults ?? []).map((fault) => `${fault} links`)].join(", ");
}

export function wasInterrupted({ scope }: Conclusion): boolean {
  return scope.notTried.some(({ why }) => why === "interrupted");
}

/** What was not run or measured as the study asks. */
function gapsIn(conclusion: Conclusion): string[] {
  const { study, rated, vacuous, remarks = [], outOfTime } = conclusion;
  const seeds = rated.map(({ readings }) => readings.length);
  const done = study.addsSeeds ? Math.max(...seeds) : `${Math.min(...seeds)} of ${study.seeds}`;
  const untested = groupBy(
    rated.filter((each) => each.incomplete !== undefined || isUnchecked(each)),
    ({ reason }) => reason,
  );
  const explanations = explanationsOf(study, rated);
  return [
    ...(wasInterrupted(conclusion) ? [`The study was interrupted after ${done} runs each.`] : []),
    ...(outOfTime ? [shortageOf(outOfTime)] : []),
    ...[...untested].map(
      ([reason, same]) =>
        `With ${listed(
          few(
            same.map((each) => fullNameOf(study, each)),
            "",
          ),
        )}: ${reason}.`,
    ),
    ...remarks.filter((remark) => !vacuous && !explanations.includes(remark)),
  ];
}

function simulatorLines({ study, rated, beyondSimulator, confirmation }: Conclusion): Text[] {
  if (beyondSimulator === undefined) return [];
  const { reason, command } = beyondSimulator;
  return command === undefined || confirmation
    ? [reason]
    : [reason, [withShortNames(study, stepToRealNodes(rated)), span("code", command)]];
}

export function violationLines(rated: Rated, study: Study): Text[] {
  const { reason, stored } = rated;
  const evidence: Text[] = stored
    ? [
        ["  report: ", { text: stored.report, path: stored.report }],
        [`  ${repeatWord(rated)}: `, span("code", stored.repeat)],
      ]
    : [];
  return [[span("strong", fullNameOf(study, rated)), ` is ${reason}`], ...evidence];
}

export function repeatWord({ plan }: Rated): string {
  return isDeterministic(plan) ? "repeat" : "rerun (not deterministic)";
}
