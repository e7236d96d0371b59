/** Turns measurements into a recommendation: what to set, what to avoid, and how certain that is. */

import { z } from "zod";
import { ScopeSchema, unchecked } from "../../../core/result/schemas.ts";
import { mergeScopes, type Scope } from "../../../core/scope.ts";
import { sumOf } from "../../../core/statistics.ts";
import { METHODS, Methods } from "../../metrics/methods.ts";
import { withFormats } from "../../store/formats.ts";
import { MIGRATIONS } from "../../store/migrations/table.ts";
import { amount, cutShort, located, scopeOfTrial, undecided, unmet } from "../scope.ts";
import { fullAnswerIn, inFull, vacuousAnswer, warningOf } from "./answer/answer.ts";
import { measuringGaps } from "./answer/measuring-gaps.ts";
import { groupsIn, missedEvents, systemsOf } from "./answer/observations.ts";
import { OutOfTime, UNRATED } from "./answer/out-of-time.ts";
import { compactedWatchesIn } from "./compacted-watches.ts";
import { provenSettings, withEffects } from "./effect.ts";
import { violationIn } from "./flaws.ts";
import { weakerGuaranteesIn, withCommonGuarantees, withLosses } from "./guarantees.ts";
import { overriddenNetworks } from "./idle.ts";
import { isAlone, Skipped } from "./impossible.ts";
import { type Overrides, overridesNote } from "./overrides.ts";
import { rate } from "./rate.ts";
import { type Measured, Rated } from "./rated.ts";
import { conditionsOf, remarksOn } from "./remarks.ts";
import { whyBeyondSimulator } from "./simulator-limits.ts";
import { freeSizes } from "./sizes.ts";
import type { Study } from "./study.ts";
import { untestedAmong, untestedIn, untestedSentences } from "./untested.ts";
import { few } from "./words.ts";

/** A stored study is never run, so only what a comparison and a list use is validated. */
const StudyHead = z.object({
  question: z.string(),
  goal: z.string().optional(),
  margin: z.number().positive(),
  metrics: z.array(z.string()).optional(),
  limits: z.record(z.string(), z.number()).optional(),
});
const StoredStudy = z.custom<Study>((study) => StudyHead.safeParse(study).success, "is not a study");

const ConclusionFields = z.object({
  study: StoredStudy,
  /** What `--set` and `--place` changed in every configuration, by path. */
  overrides: unchecked<Study["base"]>().exactOptional(),
  /** The answer to the study's question, and what is undecided. */
  answer: z.string(),
  /** Set if the study recommends nothing, because these varied settings had no effect on any run. */
  vacuous: z
    .object({ settings: z.array(z.string()).readonly() })
    .readonly()
    .exactOptional(),
  /** Set if real nodes may give another answer than the simulator. The command runs the study on real nodes. */
  beyondSimulator: z
    .object({ reason: z.string(), command: z.string().exactOptional() })
    .readonly()
    .exactOptional(),
  /** Set if the budget ran out before the study had made all of its runs. */
  outOfTime: OutOfTime.exactOptional(),
  /** The finished runs that `rated` leaves out, because the study ended before all configurations had run their seeds. */
  spareRuns: z.number().exactOptional(),
  /** Sentences on how the load went, such as how many requests failed. */
  remarks: z.array(z.string()).readonly().exactOptional(),
  rated: z.array(Rated).readonly(),
  /** The configurations that cannot run, which `study.settings` and `rated` leave out. */
  skipped: Skipped.exactOptional(),
  /** What the best configurations measured on real nodes, with `--confirm`. */
  confirmation: z
    .object({
      place: z.string(),
      answer: z.string(),
      rated: z.array(Rated).readonly(),
      /** Set if the budget was too short to confirm the result of some network. */
      isIncomplete: z.boolean().exactOptional(),
      /** The networks in which real nodes gave the opposite order. The study's answer is undecided in these networks. */
      contradicted: z.array(z.string()).readonly().exactOptional(),
    })
    .readonly()
    .exactOptional(),
  scope: ScopeSchema,
  /** The number of the method by which each metric was measured. */
  methods: Methods,
  /** The real time that the runs of each configuration took together, if it was recorded. */
  times: z
    .array(z.object({ setting: z.string(), network: z.string(), seconds: z.number() }).readonly())
    .readonly()
    .exactOptional(),
  /** The paths of index.html and summary.md in the store. */
  page: z.string().exactOptional(),
  markdown: z.string().exactOptional(),
});
/** The result of {@link tune}. */
export interface Conclusion extends Readonly<z.infer<typeof ConclusionFields>> {}
export const Conclusion: z.ZodType<Conclusion> = withFormats(ConclusionFields, MIGRATIONS.study);

const ONLY_COMPUTING =
  "The simulator does not measure computing, so it also sees no effect of a setting that only changes how much a node computes.";

/**
 * Concludes from candidates that were run with the same seeds. A rating needs at least two seeds of each. `realCommand`
 * gives the command that runs the study on real nodes.
 */
export function conclude(
  study: Study,
  runs: readonly Measured[],
  isInterrupted = false,
  overrides?: Overrides,
  realCommand: (rated: readonly Rated[]) => string | undefined = () => undefined,
  skipped: Skipped = [],
  isUnrated = false,
): Conclusion {
  const { measured, vacuous: ineffective } = isUnrated ? { measured: runs } : withEffects(study, runs);
  const asked = isAlone(study, skipped) ? { ...study, goal: undefined } : study;
  const rated = study.networks.flatMap((network) => {
    const all = measured.filter((each) => each.network === network);
    const own = isUnrated
      ? all.map((each) => unrated(study, each))
      : rate(asked, all, ineffective !== undefined);
    return own.map((each) => withLosses(each, study, measured));
  });
  const isUnexplained = ineffective?.length && untestedAmong(ineffective, rated).length === 0;
  const readings = measured.flatMap((each) => each.readings);
  const reason =
    isUnexplained && freeSizes(rated).length === 0
      ? ONLY_COMPUTING
      : whyBeyondSimulator(study, rated, readings);
  const command = reason && realCommand(rated);
  const warnings = [
    ...weakerGuaranteesIn(study, measured, rated),
    ...(ineffective || isUnrated
      ? []
      : [
          ...untestedSentences(untestedIn(rated, provenSettings(study, measured))),
          ...compactedWatchesIn(rated),
        ]),
  ];
  const remarks = [
    ...overriddenNetworks(study).map((each) => `The setting ${each}.`),
    ...warnings,
    ...remarksOn(study, rated),
  ];
  const answers = ineffective
    ? inFull(vacuousAnswer(study, ineffective, rated))
    : isUnrated
      ? inFull(UNRATED)
      : [
          ...study.networks.flatMap((each) => answerIn(study, rated, each, skipped)),
          ...groupsIn(study, rated),
          ...missedEvents(rated),
        ];
  const systems = systemsOf(rated);
  const spareRuns = sumOf(measured.map(({ spare = 0 }) => spare));
  return {
    study,
    ...(overrides && { overrides }),
    rated,
    answer: [
      ...warningOf(rated),
      ...overridesNote(overrides),
      ...answers,
      ...warnings,
      systems === "" ? [] : `The study measured ${systems}.`,
      ...conditionsOf(rated, skipped),
      reason ?? [],
    ]
      .flat()
      .join(" "),
    ...(spareRuns > 0 && { spareRuns }),
    ...(skipped.length > 0 && { skipped }),
    ...(ineffective && { vacuous: { settings: ineffective } }),
    ...(reason && { beyondSimulator: { reason, ...(command && { command }) } }),
    ...(remarks.length > 0 && { remarks }),
    scope: withCommonGuarantees(scopeOfStudy(study, measured, isInterrupted), study, measured),
    methods: METHODS,
  };
}

/** Only the figures and a violation count, since one run says nothing about a limit or a rival. */
function unrated(study: Study, own: Measured): Rated {
  const { network, setting, plan, readings } = own;
  const none = { network, setting, plan, readings, figures: {} };
  if (readings.length === 0) return { ...none, standing: "measured", reason: "no run has finished" };
  const [rated] = rate({ ...study, limits: {}, goal: undefined }, [own], true);
  return rated as Rated;
}

function answerIn(study: Study, rated: readonly Rated[], network: string, skipped: Skipped): string[] {
  const broken = rated.filter((each) => each.network === network && violationIn(each));
  const names = few(
    broken.map(({ setting }) => setting),
    "",
  ).join("; ");
  return [
    ...fullAnswerIn({ study, rated, skipped }, network),
    ...(names === "" ? [] : [`Broke a guarantee: ${names}.`]),
  ];
}

function scopeOfStudy(study: Study, measured: readonly Measured[], isInterrupted: boolean): Scope {
  const all = measured.flatMap(({ readings }) => readings);
  const parts = measured.map(({ setting, network, readings }): [string, Scope] => [
    study.networks.length > 1 ? `${setting} (${network})` : setting,
    mergeScopes(readings.map(scopeOfTrial)),
  ]);
  return mergeScopes([
    {
      notCompared: [
        ...measuringGaps(study, all),
        ...undecided("run", all.filter(({ validity }) => validity === "unknown").length),
      ],
      notTried: cutShort(
        amount(
          sumOf(
            measured.map(({ readings, planned = study.seeds, spare = 0 }) =>
              Math.max(0, planned - readings.length - spare),
            ),
          ),
          "run",
        ),
        isInterrupted ? "interruption" : "budget",
      ),
    },
    ...located(parts, ({ kind, remark, isRequired = false }) => isRequired || (kind ?? remark) !== undefined),
    { notTried: unmet(all) },
  ]);
}
