/** Compares the figures of two suites with the paired test of studies: for all tests together, and for each test. */

import { groupBy } from "../../core/history/group.ts";
import { type Interval, meanOf, pValue } from "../../core/statistics.ts";
import { counted } from "../../reports/html/format.ts";
import {
  behavesAlike,
  changeIn,
  countIn,
  decide,
  isIncidental,
  RARE,
  sharedSeeds,
} from "../campaign/suite/limits/decision.ts";
import { omissionOf } from "../campaign/suite/limits/omission.ts";
import { hasFigures } from "../campaign/suite/trial.ts";
import { isMuchHigher } from "../metrics/metric.ts";
import { fewestPairs, interval } from "../metrics/statistics/paired.ts";
import { atMost, hasBounds, type Paired, paired, valuesOf } from "../metrics/statistics/pairs.ts";
import { SEEDS_FOR_RARE_EVENTS } from "../metrics/statistics/rare.ts";
import { isGeometric, logOf, meanFor } from "../metrics/statistics/ratio.ts";
import {
  COMPARED,
  type ComparedMetric,
  isWatched,
  possible,
  WATCHED,
  watchedMetric,
} from "../metrics/table.ts";
import type { Assessment, ComparedSuite, ComparedTrial, Rules } from "./assessment.ts";
import { boundsIn, reachesTimeout, timedOutIn } from "./bounds.ts";
import { type Difference, LETTERS, percentOf } from "./comparison.ts";
import { ruledOutBy } from "./ruled-out.ts";

/** The evidence is thin unless it rules out a slowdown by this factor. */
const RULED_OUT = { steady: 1.2, varying: 2 };
/** One test leaves a doubt if at least so many seeds show a slowdown by this factor. */
const GLARING = { seeds: 6, factor: 1.5 };
/** Fewer seeds of one test, or any seeds of a whole suite, leave a doubt if a steady figure has doubled with each. */
const DOUBLED = { seeds: 3, factor: 2 };
/** Further trials go mostly to what looks slower, and to the failover time, which few runs measure. */
const WEIGHTS = { open: 0.2, suspect: 2, failover: 6 };

/** A test with its valid trials. A run that fails may end early, so its figures do not count. */
interface Test {
  readonly id: string;
  readonly isReal: boolean;
  readonly isFormer: boolean | undefined;
  readonly hasFaults: boolean;
  readonly a: readonly ComparedTrial[];
  readonly b: readonly ComparedTrial[];
  /** In seconds. */
  readonly timeouts: Readonly<Record<"a" | "b", number | undefined>>;
}

/** One figure of one test, or of the `whole` suite on one kind of backend. */
interface Series {
  readonly figure: ComparedMetric;
  readonly tests: readonly Test[];
  readonly isWhole: boolean;
  readonly isReal: boolean;
  /** Set for the real tests of a suite that also has simulated tests, whose many seeds then decide. */
  readonly isSecondary: boolean;
}

export function compareFigures(a: ComparedSuite, b: ComparedSuite, rules: Rules): readonly Assessment[] {
  const measured = measuredTests(a, b);
  const backends = groupBy(measured, ({ isReal }) => isReal);
  const all = [...backends].flatMap(([isReal, tests]) =>
    COMPARED.flatMap((figure): Series[] => {
      const measuring = tests.filter((test) => measures(test, figure));
      // The readings of a night, which may stand in for its trials, have only the watched metrics.
      if (!figure.isWatched && measuring.every((test) => paired(figure.name, test.a, test.b).length === 0))
        return [];
      // The figure of the whole suite is that of the tests which B still has, under B's options.
      const present = measuring.filter(({ isFormer }) => !isFormer);
      const whole = {
        figure,
        tests: present.length > 0 ? present : measuring,
        isWhole: true,
        isReal,
        isSecondary: isReal && backends.size > 1,
      };
      if (measuring.length < 2) return measuring.map(() => whole);
      const singles = measuring.filter((test) => whole.tests.length > 1 || test !== whole.tests[0]);
      return [whole, ...singles.map((test) => ({ ...whole, tests: [test], isWhole: false }))];
    }),
  );
  const wholes = all.filter(({ isWhole }) => isWhole).length;
  const isSettled = isUntouched(a, b);
  const assessments = all.map((series): Assessment => {
    const { figure, isWhole } = series;
    if (a.summary.methods?.[figure.name] !== b.summary.methods?.[figure.name]) {
      const doubt = `different releases of Faultline have measured ${subjectOf(series)} in different ways`;
      return isWhole
        ? {
            subject: { kind: "limit", name: figure.name },
            row: { name: nameOf(series), a: "", b: "", standing: "other", doubt },
          }
        : {};
    }
    // The whole suite gets one half of the level of significance, and its single tests share the other half.
    const assessment = assessed(series, 2 * (isWhole ? wholes : all.length - wholes), rules, isSettled);
    const { isStated } = limitsOf(series, rules);
    return isSettled && !series.isReal && !isStated ? { ...assessment, needs: [] } : assessment;
  });
  return [...assessments, ...measured.flatMap((test) => unmeasuredLimits(test, rules))];
}

function measures({ a, b }: Test, { name }: ComparedMetric): boolean {
  return valuesOf(name, [...a, ...b]).size > 0;
}

/** The stated limits whose metric no run of the test has measured, although the test might measure it. */
function unmeasuredLimits(test: Test, { maxSlowdown = {} }: Rules): Assessment[] {
  const { id, isFormer, hasFaults, a, b } = test;
  return WATCHED.flatMap((name) => {
    const figure = watchedMetric(name);
    const isLimited = maxSlowdown[name] !== undefined && figure.obstacle?.({ hasFaults }) === undefined;
    if (!isLimited || isFormer || measures(test, figure)) return [];
    const omission = omissionOf(id, figure, { result: "absent", seeds: Math.min(a.length, b.length) });
    return omission ? { omission } : [];
  });
}

/** Whether the change has evidently not touched what the simulated tests run. */
export function isUntouched(a: ComparedSuite, b: ComparedSuite): boolean {
  const tests = measuredTests(a, b).filter(({ isReal }) => !isReal);
  return (
    [a, b].every(({ summary }) => summary.findings.every(({ known }) => known)) &&
    tests.every(behavesAlike) &&
    tests.flatMap((test) => paired("latency", test.a, test.b)).length >= SEEDS_FOR_RARE_EVENTS
  );
}

/** A hunt draws other plans on each side, and scenarios and explored cases are too short to measure. */
function measuredTests(a: ComparedSuite, b: ComparedSuite): readonly Test[] {
  const validIn = ({ trials }: ComparedSuite) => groupBy(trials.filter(hasFigures), ({ cell }) => cell);
  const [before, after] = [validIn(a), validIn(b)];
  return b.summary.cells.flatMap(({ id, tested, isFormer }) => {
    const [x, y] = [before.get(id), after.get(id)];
    const { kind = "plan", place = "simulated", faults } = tested ?? {};
    const timeouts = {
      a: a.summary.cells.find((each) => each.id === id)?.tested?.timeout,
      b: tested?.timeout,
    };
    return x && y && kind === "plan"
      ? {
          id,
          isReal: place !== "simulated",
          isFormer,
          hasFaults: faults?.length !== 0,
          a: x,
          b: y,
          timeouts,
        }
      : [];
  });
}

/** `rivals` is the number of comparisons that share the level of significance. `isSettled` is what `isUntouched` says. */
function assessed(series: Series, rivals: number, rules: Rules, isSettled: boolean): Assessment {
  const { figure, tests, isWhole, isSecondary } = series;
  const metric = figure.name;
  const pairs = tests.flatMap(({ a, b }) => paired(metric, a, b));
  const { margin, limit, isStated, toRuleOut } = limitsOf(series, rules);
  const { sides = LETTERS, looksOnce, isInterim = false, isSameCode } = rules;
  const criteria = { margin, limit, rivals, looksOnce, isFinal: !isInterim, isSameCode };
  // The interval `likely` raises doubts and steers further trials, but never makes B worse.
  const { seen, most, ratio, staysWithin, isSlower, isBetter } = changeIn(figure, pairs, criteria);
  const { seeds: bySeed, confidence, likely, isLarge } = seen;
  const isRough = hasBounds(pairs, "a") || hasBounds(pairs, "b");
  // A limit that the suite states has to hold in each test, as in a night.
  const decision =
    isStated && tests.length === 1 ? decide(figure, tests[0] as Test, criteria, sides) : undefined;
  const bound = 1 + limit / 100;
  const isWorse = decision ? decision.result === "broken" : isSlower && ratio.value > bound;
  const isSuspect = isLarge && likely.low > 1 && ratio.value > 1 + margin / 100;
  const isFew = bySeed.length < fewestPairs(rivals);
  const isUnchanged = pairs.length > 0 && tests.every(behavesAlike);
  // A change may act only in some runs, so equal figures need several seeds, or many tests. All figures are
  // equal at once, so that is a single comparison.
  const shared = tests.flatMap(sharedSeeds);
  const isProvenEqual = isUnchanged && (isSameCode || isSettled || new Set(shared).size >= fewestPairs(1));
  const isThin = isWhole && !isProvenEqual && !isBetter && (isFew || !seen.staysWithin(toRuleOut));
  // Further seeds do not narrow the bounds of a run.
  const isBlurred = isWhole && isRough && !isBetter && !staysWithin(toRuleOut);
  const [inA, inB] = [
    countIn(
      figure,
      tests.flatMap(({ a }) => a),
    ),
    countIn(
      figure,
      tests.flatMap(({ b }) => b),
    ),
  ];
  const isRequired = !isSecondary && (inB.times === 0 || !isIncidental(inB, false));
  const [subject, seeds] = [subjectOf(series), counted(bySeed.length, "seed")];
  const amount = isRough ? "" : ` (${percentOf(ratio.value)})`;
  const doubtOf = (): string | undefined => {
    if (decision?.result === "open") return `the limit on ${subject} was not checked: ${decision.why}`;
    if (isStated) return undefined;
    if (isSlower)
      return isWorse || staysWithin(bound)
        ? undefined
        : `${subject} is higher in ${sides.b}${amount}, and may exceed the limit of ${limit}%`;
    const ends = isRough ? [seen, changeIn(figure, atMost(pairs, "a", "b"), criteria).seen] : [];
    if (ends.some((each) => each.isSlower && each.ratio.value > bound))
      return `${subject} may be higher in ${sides.b}, but it is unfinished in some runs`;
    // A failover that outlasts its fault is not measured at all.
    const isRarer = 2 * inB.times * inA.tries < inA.times * inB.tries;
    if (isWhole && isRarer && (pValue(inB, inA) < RARE || (pairs.length === 0 && isRequired)))
      return `${subject} was measured in ${inA.times} of ${inA.tries} runs of ${sides.a}, but only in ${inB.times} of ${inB.tries} runs of ${sides.b}`;
    const isNearlySure = isWhole
      ? changeIn(figure, pairs, { margin, rivals: rivals / 2, looksOnce: true }).seen.isSlower
      : bySeed.length >= GLARING.seeds && bySeed.every(([own, other]) => own > GLARING.factor * other);
    const isDoubled =
      !figure.isOfFaults &&
      bySeed.length >= (isWhole ? 1 : DOUBLED.seeds) &&
      pairs.every(({ a, b }) => isMuchHigher(figure, a, b) && b > DOUBLED.factor * a);
    const isGlaring = isThin && isRequired && isLarge && ratio.value > GLARING.factor;
    if (((isSuspect && isNearlySure) || isDoubled || isGlaring) && ratio.value > bound)
      return `${subject} looks higher in ${sides.b}${amount}, but ${seeds} cannot prove that`;
    if (!isThin || !isRequired) return undefined;
    return pairs.length === 0
      ? `no test has measured ${subject} on both sides`
      : `${seeds} cannot show whether ${subject} is higher in ${sides.b}`;
  };
  const doubt = doubtOf();
  const isPrecise = !isFew && (seen.ratio.high <= 1 + margin / 100 || seen.staysWithin(0));
  const isImprecise = isUnchanged ? isWhole && isFew : !isSlower && !isPrecise;
  // A rare slow run on either side can still reverse the answer.
  const isEarly = !series.isReal && (isWhole || isStated || isWorse) && inB.tries < SEEDS_FOR_RARE_EVENTS;
  const isOpen = decision?.result === "open" ? decision.wantsRuns : isImprecise || isEarly;
  const weight =
    isWhole && metric === "failover" ? WEIGHTS.failover : WEIGHTS[isSuspect || doubt ? "suspect" : "open"];
  const isBounded = !isFew && inB.unbounded === 0;
  const row = (): Difference => ({
    name: nameOf(series),
    a: rules.isInterim ? "" : meanIn(figure, pairs, "a"),
    b: rules.isInterim ? "" : meanIn(figure, pairs, "b"),
    standing: isWorse ? "worse" : isSlower ? "other" : isBetter ? "better" : "same",
    seeds: bySeed.length,
    ...boundsIn((side) => (hasBounds(pairs, side) ? mostOf(figure, pairs, side) : undefined)),
    ...(figure.percentile !== undefined && timedOutIn((side) => timedOutShare(series, side))),
    ...(isUnchanged && { isIdentical: true }),
    ...(!isFew && { change: { ratio, confidence, margin: limit } }),
    ...(isWhole &&
      !isStated &&
      !isUnchanged &&
      isBounded &&
      ruledOutBy(figure, most.likely.high, staysWithin(0))),
    ...(doubt && { doubt }),
  });
  const isDeclared = isStated
    ? isWorse || (decision && decision.result !== "absent")
    : isWhole || isWorse || doubt;
  const omission = decision && omissionOf((tests[0] as Test).id, figure, decision);
  const test = tests.length === 1 && { test: (tests[0] as Test).id };
  return {
    ...(isDeclared && { subject: { kind: "limit", name: metric, ...test } }),
    ...((isWhole || isSlower || isBetter || doubt) && { row: row() }),
    ...((isThin || isBlurred) &&
      !isSlower &&
      !isStated &&
      !doubt && {
        omission: {
          what: subject,
          why: isThin ? "too few runs have that figure" : "some runs give only bounds for that figure",
        },
      }),
    ...(omission && { omission }),
    ...(decision?.result === "open" && decision.remedy && { remedy: decision.remedy }),
    // Real time is scarce, so only a doubt gets more of it.
    needs: (isOpen && (!series.isReal || doubt) ? tests : []).map(({ id, a, b }) => ({
      test: id,
      weight: (weight * (valuesOf(metric, a).size + valuesOf(metric, b).size)) / (a.length + b.length),
      reason:
        (isStated && doubt) || (!isSlower && (doubt || (isSuspect && isWhole)))
          ? "doubt"
          : (isSuspect && isWhole) || isWorse
            ? "slowdown"
            : "precision",
    })),
  };
}

/** The `margin` from which a slowdown is reported, and the `limit` from which it is worse, both in percent. */
function limitsOf({ figure: { name, margin, isOfFaults }, isReal }: Series, { maxSlowdown = {} }: Rules) {
  const usual = isReal ? margin.real : margin.simulated;
  const stated = isWatched(name) ? maxSlowdown[name] : undefined;
  const limit = stated ?? Math.max(usual, (isOfFaults && maxSlowdown.failover) || 0);
  const coarse = isOfFaults || isReal ? RULED_OUT.varying : RULED_OUT.steady;
  const toRuleOut = Math.max(1 + limit / 100, coarse);
  return { margin: Math.min(usual, limit), limit, isStated: stated !== undefined, toRuleOut };
}

/** If the timeout of one side is unknown, that of the other side stands in. */
function timedOutShare({ figure, tests }: Series, side: "a" | "b"): number {
  const reached = tests.flatMap(({ a, b, timeouts }) => {
    const timeout = timeouts[side] ?? timeouts.b ?? timeouts.a ?? Infinity;
    return paired(figure.name, a, b).map((pair) => Number(reachesTimeout(pair[side], timeout)));
  });
  return meanOf(reached) ?? 0;
}

/** The mean of a side's upper bounds. */
function mostOf(metric: ComparedMetric, pairs: readonly Paired[], side: "a" | "b"): number {
  return meanFor(
    metric,
    pairs.map((pair) => (pair.most ?? pair)[side]),
  );
}

/** If some runs have only bounds, the value is a lower bound, and the interval also covers the upper bounds. */
function meanIn(metric: ComparedMetric, pairs: readonly Paired[], side: "a" | "b"): Interval | "" {
  if (pairs.length === 0) return "";
  const least = intervalOf(
    metric,
    pairs.map((pair) => pair[side]),
  );
  if (!hasBounds(pairs, side)) return least;
  const tops = atMost(pairs, side).map((pair) => pair[side]);
  return { ...least, high: tops.length < pairs.length ? Infinity : intervalOf(metric, tops).high };
}

function intervalOf(metric: ComparedMetric, values: readonly number[]): Interval {
  if (!isGeometric(metric)) return possible(metric.name, interval(values));
  const { value, low, high } = interval(values.map(logOf), true);
  return { value: Math.exp(value), low: Math.exp(low), high: Math.exp(high) };
}

function partOf({ isWhole, isSecondary, tests }: Series): string[] {
  return isWhole ? (isSecondary ? ["real clusters"] : []) : tests.map(({ id }) => id);
}

function nameOf(series: Series): string {
  return [series.figure.key, ...partOf(series)].join(": ");
}

function subjectOf(series: Series): string {
  return [`the ${series.figure.noun}`, ...partOf(series)].join(" in ");
}
