/** The summary of a study: the answer and one chart, then the figures of each network. */
import { z } from "zod";
import { type Html, shortened } from "../../../reports/html/html.ts";
import { isDeterministic } from "../../registry.ts";
import { setFlags } from "../../run/repeat-line.ts";
import type { Listing } from "../output/files.ts";
import { verdictTest } from "../output/junit.ts";
import { numeric, type Section, type Summary, span, type TestCase, type Text } from "../output/summary.ts";
import { CHART_STYLE } from "./chart.ts";
import {
  type Answer,
  answerFor,
  type Conclusion,
  figure,
  isOpen,
  label,
  measure,
  metricOf,
  type Rated,
  violationIn,
  warningOf,
} from "./conclusion.ts";
import { TONES } from "./figure.ts";
import { networksOf } from "./networks.ts";
import { overridesNote } from "./overrides.ts";
import { fewestSeeds } from "./ratio.ts";
import type { Study } from "./study.ts";

const PastTuning = z.object({ study: z.object({ question: z.string() }), answer: z.string() });

export const TUNINGS: Listing<z.infer<typeof PastTuning>> = {
  folder: "tunings",
  file: "tuning.json",
  parse: PastTuning.parse,
  describe: ({ study, answer }) => ({
    headline: [span("strong", shortened(study.question, 200)), ` ${shortened(answer, 300)}`],
  }),
};

/** How many violations come before the chart. */
const MOST_VIOLATIONS = 1;

/** It fails if it was interrupted, or if the study has a goal and no configuration is within its limits. */
export function summaryOfTuning(
  conclusion: Conclusion,
  chart?: Html,
  details: readonly Section[] = [],
): Summary {
  const { study, rated, answer, scope } = conclusion;
  const isAnswered = study.goal === undefined || rated.some(({ standing }) => standing === "best");
  const isWhole = !scope.notTried.some(({ why }) => why === "interrupted");
  const exitCode = isAnswered && isWhole ? 0 : 2;
  const verdict = exitCode === 0 && !rated.some(isOpen) ? "valid" : "unknown";
  const [headline, ...answers] = answersOf(conclusion);
  const seeds = Math.min(...rated.map(({ readings }) => readings.length));
  const method = [
    ...study.metrics.map((name) => [
      span("strong", name),
      ` (${metricOf(name).unit}): ${metricOf(name).summary}.`,
    ]),
    span(
      "muted",
      `Figures are means over the seeds, with 95% confidence intervals (studentized bootstrap). Each goal is divided by that of the configuration with the best mean. The ratio's interval comes from a paired permutation test, with Bonferroni's correction for the pairs of configurations in a network. Two are equivalent if the whole interval is within ${study.margin}%; otherwise one is worse if it excludes 1. Either verdict takes at least ${fewestSeeds(Object.keys(study.settings).length)} seeds. ◆ marks the Pareto front of the goal and the limited metrics.`,
    ),
  ];
  return {
    title: `study ${study.name}`,
    subject: study.name,
    verdict: rated.some(violationIn) ? "invalid" : verdict,
    label: "",
    headline: [...warningOf(rated), headline].join(" "),
    exitCode,
    facts: [
      ...overridesNote(conclusion.overrides),
      ...answers,
      ...rated
        .filter(violationIn)
        .slice(0, MOST_VIOLATIONS)
        .flatMap((each) => violationLines(each, study)),
      span(
        "muted",
        `${headline === study.question ? "" : `${study.question} `}${objective(study)}${seeds} runs of each configuration, with the same seeds.`,
      ),
    ],
    figure: chart,
    style: CHART_STYLE,
    sections: [
      ...study.networks.map((network) => networkSection(conclusion, network)),
      {
        title: "More configurations that broke a guarantee",
        from: "terminal",
        notes: rated
          .filter(violationIn)
          .slice(MOST_VIOLATIONS)
          .flatMap((each) => violationLines(each, study)),
      },
      { title: "Method", from: "page", notes: method },
      ...details,
    ],
    scope,
    tests: [
      ["campaign", [verdictTest("verdict", { verdict, exitCode, headline: answer })]],
      ["configurations", rated.map(testOf)],
    ],
  };
}

/** The headline, and the lines below it. */
function answersOf({ study, rated, overrides }: Conclusion): [string, ...Text[]] {
  const answers = study.networks.map((network) => ({ network, ...answerFor(study, rated, network) }));
  const lines = ({ choice, notes }: Answer): Text[] => [
    ...notes,
    ...(choice === undefined ? [] : [howToApply({ ...overrides, ...study.settings[choice.setting] })]),
  ];
  const [first, ...others] = answers as [(typeof answers)[number], ...typeof answers];
  if (others.length === 0) return [`In the network ${first.network}: ${first.verdict}`, ...lines(first)];
  const choices = new Set(answers.map(({ choice }) => choice?.setting));
  const count = answers.filter(({ choice }) => choice !== undefined).length;
  const headline = (): string => {
    if (study.goal === undefined) return study.question;
    if (count === 0) return "No network has a clear choice.";
    if (count < answers.length) return `There is a clear choice in ${count} of ${answers.length} networks.`;
    if (choices.size > 1) return "The best configuration depends on the network.";
    return `In every network, choose ${first.choice?.setting}.`;
  };
  return [
    headline(),
    ...answers.flatMap((each) => [
      span("strong", `In the network ${each.network}: ${each.verdict}`),
      ...lines(each).map((line) => ["  ", line]),
    ]),
  ];
}

function howToApply(chosen: Study["base"]): Text {
  const flags = setFlags(chosen);
  if (flags.length === 0) return "To apply the choice, keep the study's base as it is.";
  return ["To apply the choice, add these flags to a run or a campaign: ", span("code", flags.join(" "))];
}

function violationLines(rated: Rated, { networks }: Study): Text[] {
  const { setting, network, reason, stored } = rated;
  const name = networks.length > 1 ? `${setting} (${network})` : setting;
  const evidence: Text[] = stored
    ? [
        ["  report: ", { text: stored.report, path: stored.report }],
        [`  ${repeatWord(rated)}: `, span("code", stored.repeat)],
      ]
    : [];
  return [[span("strong", name), ` is ${reason}`], ...evidence];
}

function repeatWord({ plan }: Rated): string {
  return isDeterministic(plan) ? "repeat" : "rerun (not deterministic)";
}

/** It tests the guarantees alone: a configuration that is slow, or beyond a limit, passes. */
function testOf(rated: Rated): TestCase {
  const { setting, network, reason, readings, stored } = rated;
  const name = `${setting} (${network})`;
  const text = stored && `report: ${stored.report}\n${repeatWord(rated)}: ${stored.repeat}`;
  if (violationIn(rated))
    return { name, element: "failure", results: [{ message: reason, ...(text && { text }) }] };
  if (readings.some(({ validity }) => validity === "valid")) return { name };
  return {
    name,
    element: "error",
    results: [{ message: `no run could be checked: ${readings[0]?.summary}` }],
  };
}

function objective({ goal, limits, margin }: Study): string {
  if (goal === undefined) return "";
  const bounds = Object.entries(limits).map(([metric, limit]) => {
    const { unit, better } = metricOf(metric);
    return `${metric} ${better === "less" ? "≤" : "≥"} ${limit}${unit.startsWith("/") ? "" : " "}${unit}`;
  });
  const extreme = metricOf(goal).better === "less" ? "lowest" : "highest";
  return `Goal: the ${extreme} ${goal}${bounds.length > 0 ? ` with ${bounds.join(", ")}` : ""}. Margin of equivalence: ${margin}%. `;
}

function networkSection({ study, rated }: Conclusion, network: string): Section {
  const own = rated.filter((each) => each.network === network);
  const shown = study.metrics.filter((metric) => own.some(({ figures }) => figures[metric] !== undefined));
  const hasVerdicts = own.some(({ standing }) => standing !== "measured");
  const row = (each: Rated): Text[] => {
    const { setting, pareto, figures, standing, reason } = each;
    const tone = TONES[standing];
    const cells = shown.map((metric) => {
      const known = figures[metric];
      return (
        known && { text: measure(metric, each), detail: `[${figure(known.low)}..${figure(known.high)}]` }
      );
    });
    // The lines of a violation have its headline.
    const why = violationIn(each) ? { text: "broke a guarantee", path: each.stored?.report } : reason;
    const verdict = tone === "ok" ? "" : [span(tone, label(each, own)), "  ", why];
    return [{ text: setting, detail: pareto ? "◆" : undefined }, ...cells, ...(hasVerdicts ? [verdict] : [])];
  };
  const isUnshaped = own.every(({ plan }) => !isDeterministic(plan) && plan.regions === undefined);
  const { summary } = networksOf(study).find(({ name }) => name === network) ?? {};
  return {
    title: `${network}: ${isUnshaped ? "the real network, without added latency" : summary}`,
    from: "terminal",
    columns: ["Configuration", ...numeric(...shown), ...(hasVerdicts ? ["Verdict"] : [])],
    rows: own.map(row),
  };
}
