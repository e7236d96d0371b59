/** Turns measurements into a recommendation: what to set, what to avoid, and how certain that is. */

import { mergeScopes, type Scope } from "../../../core/scope.ts";
import { amount, cutShort, omitted, scopeOfTrial, undecided, unmet } from "../scope.ts";
import { answerFor, few, vacuousAnswer, warningOf } from "./answer.ts";
import { ineffectiveSettings } from "./effect.ts";
import { type Overrides, overridesNote } from "./overrides.ts";
import { type Measurement, type Rated, rate, violationIn } from "./rating.ts";
import { remarksOn } from "./remarks.ts";
import { whyBeyondSimulator } from "./simulator-limits.ts";
import type { Study } from "./study.ts";

/** The result of {@link tune}. */
export interface Conclusion {
  readonly study: Study;
  /** What `--set` and `--place` changed in every configuration, by path. */
  readonly overrides?: Study["base"];
  /** The answer to the study's question, and what is undecided. */
  readonly answer: string;
  /** Set if the study recommends nothing, because these varied settings had no effect on any run. */
  readonly vacuous?: { readonly settings: readonly string[] };
  /** Set if real nodes may give another answer than the simulator. The command runs the study on real nodes. */
  readonly beyondSimulator?: { readonly reason: string; readonly command?: string };
  /** Sentences on how the load went, such as how many requests failed. */
  readonly remarks?: readonly string[];
  readonly rated: readonly Rated[];
  readonly scope: Scope;
  /** The paths of index.html and summary.md in the store. */
  readonly page?: string;
  readonly markdown?: string;
}

const ONLY_COMPUTING =
  "Computing takes no time in the simulator, so it also sees no effect of a setting that only changes how much a node computes.";

/**
 * Concludes from candidates that were run with the same seeds, of which there are at least two. `realCommand` gives the
 * command that runs the study on real nodes.
 */
export function conclude(
  study: Study,
  measured: readonly Measurement[],
  isInterrupted = false,
  overrides?: Overrides,
  realCommand: (rated: readonly Rated[]) => string | undefined = () => undefined,
): Conclusion {
  const ineffective = ineffectiveSettings(study, measured);
  const rated = study.networks.flatMap((network) =>
    rate(
      study,
      measured.filter((each) => each.network === network),
      ineffective !== undefined,
    ),
  );
  const reason = ineffective?.length ? ONLY_COMPUTING : whyBeyondSimulator(study, rated);
  const command = reason && realCommand(rated);
  const readings = measured.flatMap((each) => each.readings);
  const remarks = remarksOn(study, rated, readings);
  const { verdict, notes } = vacuousAnswer(ineffective ?? [], rated);
  const answers = ineffective
    ? [verdict, ...notes]
    : study.networks.flatMap((each) => answerIn(study, rated, each));
  return {
    study,
    ...(overrides && { overrides }),
    rated,
    answer: [...warningOf(rated), ...overridesNote(overrides), ...answers, reason ?? []].flat().join(" "),
    ...(ineffective && { vacuous: { settings: ineffective } }),
    ...(reason && { beyondSimulator: { reason, ...(command && { command }) } }),
    ...(remarks.length > 0 && { remarks }),
    scope: scopeOfStudy(study, measured, isInterrupted),
  };
}

function answerIn(study: Study, rated: readonly Rated[], network: string): string[] {
  const { verdict, notes } = answerFor(study, rated, network);
  const broken = rated.filter((each) => each.network === network && violationIn(each));
  const names = few(
    broken.map(({ setting }) => setting),
    "",
  ).join("; ");
  return [
    `In the network ${network}, ${verdict}`,
    ...notes,
    ...(names === "" ? [] : [`Broke a guarantee: ${names}.`]),
  ];
}

function scopeOfStudy(study: Study, measured: readonly Measurement[], isInterrupted: boolean): Scope {
  const all = measured.flatMap(({ readings }) => readings);
  const unmeasured = study.metrics.filter((metric) =>
    all.every(({ samples }) => samples[metric] === undefined),
  );
  return mergeScopes([
    {
      notCompared: [
        ...omitted(
          amount(all.filter(({ samples }) => samples.outage?.isRough).length, "run").map(
            (runs) => `the end of an outage in ${runs}`,
          ),
          "no client saw it, so the figure is rough",
          "raise concurrency, rate or duration",
        ),
        ...omitted(unmeasured, "no run measured it"),
        ...undecided("run", all.filter(({ validity }) => validity === "unknown").length),
      ],
      notTried: cutShort(
        amount(study.seeds - (measured[0]?.readings.length ?? 0), "seed"),
        isInterrupted ? "interruption" : "budget",
      ),
    },
    ...all.map(scopeOfTrial),
    { notTried: unmet(all) },
  ]);
}
