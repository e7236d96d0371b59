/** `--confirm`: runs the best configurations of a study again on real nodes, with the same load and faults. */
import { dirname } from "node:path";
import { UsageError } from "../../../core/usage-error.ts";
import { counted } from "../../../reports/html/format.ts";
import { parsePlan } from "../../../systems/plan.ts";
import { FEWEST_SEEDS as FEWEST_TO_DECIDE } from "../../decide/test.ts";
import { bestEffort } from "../../run/best-effort.ts";
import { requireRunnable } from "../../run/resolve.ts";
import { CampaignFiles } from "../../store/campaign-files.ts";
import { conduct } from "../engine.ts";
import { writeLinked } from "../output/files.ts";
import type { Session } from "../session.ts";
import { candidatesIn, type TuneSettings, Tuning } from "./campaign.ts";
import type { Conclusion } from "./conclusion.ts";
import { valuesOf } from "./effect.ts";
import { networksOf } from "./networks.ts";
import { ranked } from "./order.ts";
import { TUNINGS } from "./output.ts";
import { pageOfTuning } from "./page/page.ts";
import type { Rated } from "./rated.ts";
import { DEFAULT_BUDGET_SECONDS, realSeconds } from "./simulator-limits.ts";
import type { Candidate, Study } from "./study.ts";
import { UnfinishedStudy } from "./too-few-runs.ts";
import { named } from "./words.ts";

/** With fewer seeds, real nodes could not break a limit. */
const SEEDS = FEWEST_TO_DECIDE;
/** A study has no result with fewer seeds. */
const FEWEST_SEEDS = 2;

/** Throws UsageError if the study will have no best configuration. */
export function requireConfirmable({ name, goal }: Study, { shard }: Session): void {
  if (goal === undefined)
    throw new UsageError(
      `--confirm: ${name} has no goal, so there is no best configuration to confirm; give the study a goal`,
    );
  if (shard !== undefined)
    throw new UsageError("--confirm: a shard does not know the best configuration; leave one of the two out");
}

function minutesFor(candidates: readonly Candidate[]): number {
  const seconds = candidates.reduce(
    (sum, { plan, ramp }) => sum + realSeconds(parsePlan(plan), ramp !== undefined),
    0,
  );
  return Math.ceil((SEEDS * seconds) / 60);
}

/** Says before the study how long its confirmation will take. */
export function forecastOf(settings: TuneSettings, place: string, session: Session): string {
  const all = candidatesIn(settings, session, () => {}).toSorted((a, b) => minutesFor([b]) - minutesFor([a]));
  const longest = settings.study.networks.flatMap((name) =>
    all.filter(({ network }) => network === name).slice(0, 2),
  );
  const minutes = minutesFor(longest);
  const advice =
    60 * minutes > settings.budget ? ` That budget may be too short; --budget ${minutes}m is enough.` : "";
  return `The confirmation on ${place} then takes up to about ${counted(minutes, "minute")}, and gets the same budget again.${advice}`;
}

/** Returns the conclusion with its confirmation, which also goes into the study's stored files. `budget` is in seconds. */
export async function confirmed(
  conclusion: Conclusion,
  place: string,
  session: Session,
  budget = DEFAULT_BUDGET_SECONDS,
): Promise<Conclusion> {
  const { study, markdown } = conclusion;
  const deadline = Date.now() + 1_000 * budget;
  // Networks that differ only in their simulated latency are the same on real nodes.
  const plansIn = (pair: readonly Candidate[]): string => JSON.stringify(pair.map(({ plan }) => plan));
  const ofNetworks = study.networks.map((network) => bestTwo(conclusion, network, place));
  const pairs = ofNetworks.filter(
    (pair, i, all) => pair.length > 0 && all.map(plansIn).indexOf(plansIn(pair)) === i,
  );
  const results: (readonly Rated[])[] = [];
  for (const pair of pairs)
    results.push(await measured(study, pair, (deadline - Date.now()) / 1_000, session));
  const rated = results.flat();
  const isIncomplete = results.some(({ length }) => length === 0);
  const sentences = results.flatMap((real) => sentencesOn(study, real, place));
  if (isIncomplete)
    sentences.push(
      `The result is ${rated.length > 0 ? "only partly" : "not"} confirmed on ${place}, because the budget was too short. Use --budget ${Math.max(minutesFor(pairs.flat()), Math.ceil((2 * budget) / 60))}m, or shorten the study's duration.`,
    );
  const answer =
    sentences.join(" ") || `Nothing ran on ${place}, because no configuration can be recommended.`;
  const opposed = pairs.filter((_, i) => orderOf(study, results[i] ?? []) === "opposite").map(plansIn);
  const contradicted = study.networks.filter((_, i) => opposed.includes(plansIn(ofNetworks[i] ?? [])));
  const whole = {
    ...conclusion,
    ...(contradicted.length > 0 && {
      answer: `The result is undecided, because the order on ${place} contradicts the study's. Without those runs: ${conclusion.answer}`,
    }),
    confirmation: {
      place,
      answer,
      rated,
      ...(isIncomplete && { isIncomplete }),
      ...(contradicted.length > 0 && { contradicted }),
    },
  };
  if (markdown !== undefined)
    await bestEffort("the page", async () => {
      const directory = new CampaignFiles(dirname(markdown));
      await writeLinked(directory, await pageOfTuning(whole, session.project), session);
      directory.writeJson(TUNINGS, whole);
    });
  return whole;
}

/** Empty if the budget is too short for a result. */
async function measured(
  study: Study,
  candidates: readonly Candidate[],
  budget: number,
  session: Session,
): Promise<readonly Rated[]> {
  if (FEWEST_SEEDS * candidates.reduce((sum, { plan }) => sum + parsePlan(plan).duration, 0) > budget)
    return [];
  for (const { plan } of candidates) requireRunnable(plan, session.project);
  const networks = [...new Set(candidates.map(({ network }) => network))];
  const tuning = new Tuning(
    { study: { ...study, networks, seeds: SEEDS, addsSeeds: false }, budget, skipped: [] },
    candidates,
  );
  try {
    return (await conduct(tuning, { ...session, queue: undefined }))?.rated ?? [];
  } catch (error) {
    if (error instanceof UnfinishedStudy && error.violations.length === 0) return [];
    throw error;
  }
}

/** A real backend has regions, but no simulated latency or loss. */
function bestTwo({ study, rated }: Conclusion, network: string, place: string): Candidate[] {
  const networkFaults = networksOf(study).find(({ name }) => name === network)?.networkFaults ?? [];
  return ranked(
    study.goal ?? "",
    rated.filter(
      (each) => each.network === network && ["best", "as good", "undecided", "worse"].includes(each.standing),
    ),
  )
    .slice(0, 2)
    .map(({ setting, plan: { network: _, ...plan }, readings }) => ({
      network,
      setting,
      plan: { ...plan, place },
      networkFaults,
      ...(readings[0]?.capacity && {
        ramp: { hasFixedClients: valuesOf(study, setting).has("concurrency") },
      }),
    }));
}

/** `real` is in the order of the study's own ranking. Bounds, and figures within the margin of each other, have no order. */
export function orderOf(
  { goal = "", margin }: Study,
  real: readonly Rated[],
): "same" | "opposite" | undefined {
  if (real.some(({ lowerBounds }) => lowerBounds?.includes(goal))) return undefined;
  const values = real.flatMap(({ figures }) => figures[goal]?.value ?? []);
  if (Math.max(...values) <= Math.min(...values) * (1 + margin / 100)) return undefined;
  return ranked(goal, real)[0] === real[0] ? "same" : "opposite";
}

function sentencesOn(study: Study, real: readonly Rated[], place: string): string[] {
  const { goal = "" } = study;
  const known = ranked(goal, real).filter(({ figures }) => goal in figures);
  const figures = known.map((each) => `${each.setting} has ${named(goal, each)}`).join(", and ");
  const order = orderOf(study, real);
  const ofOrder = {
    same: `That order is the same as the study's, although ${real[0]?.readings.length} seeds cannot prove it.`,
    opposite: `That order is the opposite of the study's, so the answer is undecided. To decide, repeat the study with --place ${place}.`,
  };
  return [
    ...(known.length > 0 ? [`On ${place}, ${figures}.`] : []),
    ...(order ? [ofOrder[order]] : []),
    ...real
      .filter(({ standing }) => standing === "bad" || standing === "doubtful")
      .map(({ setting, standing, reason }) => `On ${place}, ${setting} is ${standing}: ${reason}.`),
  ];
}
