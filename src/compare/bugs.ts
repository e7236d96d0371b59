/**
 * Compares the violations of two suites. Any change gives a seed other random choices, so a rare bug that both sides have
 * may show on one side alone. The evidence that a bug is new is therefore a difference between its rates.
 */
import { groupBy } from "../../core/history/group.ts";
import { type Interval, likelihood, pValue, sumOf } from "../../core/statistics.ts";
import { namesSite, signatureOf } from "../findings/violation.ts";
import { type Assessment, type ComparedSuite, type ComparedTrial, trialsOf } from "./assessment.ts";
import { namesIn, type Sides } from "./comparison.ts";

interface Rate {
  readonly times: number;
  readonly tries: number;
}

interface Rates {
  readonly a: Rate;
  readonly b: Rate;
}

/** The level of significance for counts of runs. It is low, since they are tested after each round. */
export const RARE = 0.005;
/** A difference of rates that is less likely than this deserves further runs. */
const SUSPECT = 0.1;

export function compareBugs(a: ComparedSuite, b: ComparedSuite, sides: Sides): readonly Assessment[] {
  return namesIn(signaturesIn(a), signaturesIn(b)).map((name) => assessed(name, a, b, sides));
}

export function shows({ failures = [] }: ComparedTrial, signature: string): boolean {
  return failures.some((failure) => signatureOf(failure) === signature);
}

function signaturesIn({ summary }: ComparedSuite): readonly string[] {
  return summary.findings.map(({ signature }) => signature);
}

function assessed(name: string, a: ComparedSuite, b: ComparedSuite, sides: Sides): Assessment {
  const [before, after] = [a, b].map(({ summary }) =>
    summary.findings.find(({ signature }) => signature === name),
  );
  // Both are counted in the tests where either saw the finding, since only there is it known to be possible.
  const where = namesIn(before?.cells ?? [], after?.cells ?? []);
  const all = {
    a: { times: before?.trials ?? 0, tries: triedIn(a, where) },
    b: { times: after?.trials ?? 0, tries: triedIn(b, where) },
  };
  const parts = partsOf(name, a, b);
  const isProven = chanceOf(all) < RARE || parts.some((part) => chanceOf(part) < RARE / parts.length);
  const failing = b.trials.filter((trial) => shows(trial, name));
  // One bug has many symptoms, of which A may lack the rarer ones.
  const isSymptom =
    failing.length > 0 && failing.every((trial) => signaturesIn(a).some((old) => shows(trial, old)));
  const isTolerated = after?.known === true;
  const isUnexplained = before === undefined && !isTolerated && !isSymptom;
  // A test that fails often, or that only B has, leaves B's suite red in any case.
  const isPlain =
    [all, ...parts].some((rates) => isOften(rates.b)) ||
    where.some((test) => a.summary.cells.every(({ id }) => id !== test));
  const isWorse = (isProven && (before !== undefined || !isTolerated)) || (isUnexplained && isPlain);
  const isBetter = pValue(all.b, all.a) < RARE;
  const doubt = `"${name}" showed in ${all.b.times} of ${all.b.tries} runs of ${sides.b} and in none of ${all.a.tries} runs of ${sides.a}, which is too rare to tell whether the bug is new`;
  const open =
    isProven || isTolerated
      ? []
      : parts.filter((part) => (part.a.times === 0 && !isSymptom) || chanceOf(part) < SUSPECT);
  return {
    subject: { kind: "bug", name },
    row: {
      name,
      a: percent(all.a),
      b: percent(all.b),
      standing: isWorse ? "worse" : isBetter ? "better" : "same",
      ...(isWorse && before === undefined && { isNew: true }),
      ...(isUnexplained && !isWorse && { doubt }),
    },
    needs: open.map(({ test }) => ({ test, reason: "bug", signature: name })),
  };
}

/** The rates for each test and each broken rule that B has, since an old bug must not hide a new bug of the same name. */
function partsOf(name: string, a: ComparedSuite, b: ComparedSuite): readonly (Rates & { test: string })[] {
  const detailOf = ({ seen = [] }: ComparedTrial): string | undefined =>
    seen[0]?.violations.find(({ failure }) => signatureOf(failure) === name && !namesSite(failure))?.detail;
  const failingIn = ({ trials }: ComparedSuite) =>
    groupBy(
      trials.filter((trial) => shows(trial, name)),
      (trial) => JSON.stringify([trial.cell, detailOf(trial)]),
    );
  const before = failingIn(a);
  // A night may have lost its trials, or some of their failures.
  const expected = a.summary.findings.find(({ signature }) => signature === name)?.trials ?? 0;
  if ([...before.values()].flat().length < expected) return [];
  return [...failingIn(b)].map(([key, trials]) => {
    const test = trials[0].cell;
    return {
      test,
      a: { times: before.get(key)?.length ?? 0, tries: triedIn(a, [test]) },
      b: { times: trials.length, tries: triedIn(b, [test]) },
    };
  });
}

/** In half of the trials, or repeatedly and in a tenth of them. */
function isOften({ times, tries }: Rate): boolean {
  return 2 * times >= tries || (times > 1 && 10 * times >= tries);
}

function chanceOf({ a, b }: Rates): number {
  return pValue(a, b);
}

function triedIn({ summary }: ComparedSuite, tests: readonly string[]): number {
  return sumOf(summary.cells.filter(({ id }) => tests.includes(id)).map(trialsOf));
}

/** A side that has run none of the finding's tests has no rate. */
function percent({ times, tries }: Rate): Interval | "" {
  if (tries === 0) return "";
  const { value, low, high } = likelihood(times, tries);
  return { value: 100 * value, low: 100 * low, high: 100 * high };
}
