/** How often studies, nights and comparisons of commits give each answer, on outages that are drawn instead of measured. */
import { type Random, seededRandom } from "../../../core/runtime/random.ts";
import { drawnNight } from "../../campaign/suite/limits/testing/drawn.ts";
import { parseSuite, type Suite } from "../../campaign/suite/suite.ts";
import { baselineOf, changesOf } from "../../campaign/tune/baseline.ts";
import { rate } from "../../campaign/tune/rate.ts";
import type { Rated } from "../../campaign/tune/rated.ts";
import { race } from "../../campaign/tune/testing/synthetic.ts";
import { isUnknown, rowsIn } from "../../compare/comparison.ts";
import { compareDrawn } from "./drawn.ts";

type Draw = (random: Random) => number;

const normal: Draw = (random) => Math.sqrt(random.exponential(2)) * Math.cos(2 * Math.PI * random.next());
const steady: Draw = (random) => 0.9 + 0.2 * random.next();

function poisson(random: Random, mean: number): number {
  let count = 0;
  for (let time = random.exponential(1); time < mean; time += random.exponential(1)) count++;
  return count;
}

/** Each kind has a mean of 1. */
export const KINDS = {
  "log-normal": (random) => Math.exp(normal(random) - 0.5),
  Poisson: (random) => poisson(random, 1),
  exponential: (random) => random.exponential(1),
  "a tenth six times slower": (random) => (steady(random) * (random.chance(0.1) ? 6 : 1)) / 1.5,
} satisfies { readonly [kind: string]: Draw };

/** In percent. Twice this limit is what a tenth of the runs add if they are six times slower. */
const LIMIT = 25;
/** In percent: the margin of studies, and the limit under which a slowdown of 30% has to be found. */
const MARGIN = 10;

/** The outages of A and of B with one seed. */
type Truth = (kind: Draw, random: Random) => readonly [a: number, b: number];
type Answer = "worse" | "better" | "not worse" | "undecided";
/** `limit` is in percent. */
type Decider = (outages: (seed: number) => readonly [number, number], limit: number) => Promise<Answer>;

interface Question {
  readonly truth: Truth;
  readonly limit: number;
  /** The answers on B that are counted, and the range in which their share has to be. */
  readonly counted: readonly Answer[];
  readonly required: readonly [least: number, most: number];
  /** Set if a study may leave it undecided, since a study has to show that neither side is worse. */
  readonly sparesStudies?: boolean;
}

/** A steady rival is the hardest, since it does not hide the skewed side's lucky seeds behind its own spread. */
export const QUESTIONS = {
  "equal means, rated worse": {
    truth: (kind, random) => [kind(random), steady(random)],
    limit: MARGIN,
    counted: ["worse", "better"],
    required: [0, 0.05],
  },
  "twice the limit, not worse": {
    truth: (kind, random) => [steady(random), (1 + (2 * LIMIT) / 100) * kind(random)],
    limit: LIMIT,
    counted: ["not worse", "better"],
    required: [0, 0.05],
  },
  "just over it, not worse": {
    truth: (kind, random) => [steady(random), (1.001 + LIMIT / 100) * kind(random)],
    limit: LIMIT,
    counted: ["not worse", "better"],
    required: [0, 0.05],
  },
  "equal means, not worse": {
    truth: (kind, random) => [kind(random), kind(random)],
    limit: 4 * LIMIT,
    counted: ["not worse", "better"],
    required: [0.95, 1],
    sparesStudies: true,
  },
  "30% slower, found": {
    truth(kind, random) {
      const usual = kind(random);
      return [usual * steady(random), 1.3 * usual * steady(random)];
    },
    limit: MARGIN,
    counted: ["worse"],
    required: [0.95, 1],
  },
} satisfies { readonly [name: string]: Question };

function suiteOf(outage: number, base = {}): Suite {
  return parseSuite({ name: "s", maxSlowdown: { outage }, matrices: [{ name: "m", seeds: 2, base }] }, "s");
}

/** Whether a study finds that B keeps a limit which is so many percent above 1. */
export function studyOfLimit(metric: string, fields = {}): Decider {
  return async (outages, limit) => {
    const [given, measured] = await race(1, (_, __, seed) => ({ [metric]: outages(seed)[1] }), {
      goal: undefined,
      metrics: [metric],
      limits: { [metric]: 1 + limit / 100 },
      ...fields,
    });
    return rate(given, measured, false)[0]?.keepsLimits ? "not worse" : "undecided";
  };
}

function night(base = {}): Decider {
  return async (outages, limit) => {
    const suite = suiteOf(limit, base);
    const version = (side: 0 | 1) => (seed: number) => ({ figures: { outage: outages(seed)[side] } });
    const { result } = await drawnNight(suite, version(0), version(1));
    return result === "broken" ? "worse" : result === "held" ? "not worse" : "undecided";
  };
}

/** These deciders look at one interval again and again, and are only asked about a truth that is just over the limit. */
export const REPEATED_LOOKS = {
  "limit of a study": studyOfLimit("mean-outage"),
  "night on real nodes": night({ place: "processes" }),
} satisfies { readonly [name: string]: Decider };

function study(goal: string | undefined): Decider {
  return async (outages, margin) => {
    const [given, measured] = await race(2, (i, _, seed) => ({ outage: outages(seed)[i] as number }), {
      goal,
      margin,
    });
    const rated = rate(given, measured, false);
    const [a, b] = rated as [Rated, Rated];
    if (baselineOf(given, rated) === undefined) {
      if (b.standing === "worse") return "worse";
      if (a.standing === "worse") return "better";
      return [a, b].some(({ standing }) => standing === "as good") ? "not worse" : "undecided";
    }
    const verdict = changesOf(b)[0]?.verdict ?? "undecided";
    if (verdict === "no worse") return "not worse";
    return verdict === "unmeasured" ? "undecided" : verdict;
  };
}

export const DECIDERS = {
  study: study("outage"),
  "study without a goal": study(undefined),
  night: night(),
  async "--against"(outages, limit) {
    const { compared } = await compareDrawn(suiteOf(limit), (side, _, seed) => ({
      figures: { outage: outages(seed)[side === "a" ? 0 : 1] },
      cpuSeconds: 0.5,
    }));
    if (rowsIn(compared).some(({ standing }) => standing === "better")) return "better";
    return compared.worse ? "worse" : isUnknown(compared) ? "undecided" : "not worse";
  },
} satisfies { readonly [name: string]: Decider };

export function questionsFor(decider: string): [title: string, question: Question][] {
  return Object.entries<Question>(QUESTIONS).filter(([title, { sparesStudies }]) =>
    decider in REPEATED_LOOKS
      ? title.startsWith("just over")
      : !(sparesStudies && decider.startsWith("study")),
  );
}

/** The share of `times` independent experiments that give a counted answer. */
export async function shareOf(
  decide: Decider,
  question: Question,
  kind: Draw,
  times: number,
): Promise<number> {
  let count = 0;
  for (let i = 0; i < times; i++) {
    const [random, drawn] = [seededRandom(i), new Map<number, readonly [number, number]>()];
    const outages = (seed: number): readonly [number, number] => {
      if (!drawn.has(seed)) drawn.set(seed, question.truth(kind, random));
      return drawn.get(seed) as readonly [number, number];
    };
    if (question.counted.includes(await decide(outages, question.limit))) count++;
  }
  return count / times;
}
