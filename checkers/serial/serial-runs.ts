/**
 * The service as its own specification, after Line-Up (PLDI 2010): a case must agree with some run of the same
 * operations, one after another and without faults. An operation that was not acknowledged may be left out.
 */

import type { Anomaly, Verdict } from "../../core/checker.ts";
import { type Case, type Course, isOutside } from "../../core/plan/case.ts";
import type { Mismatch } from "./comparison.ts";
import { lineOf, withDeclared } from "./declarations.ts";
import { Search, type Specification } from "./search.ts";
import { isSame } from "./values.ts";
import { declarationFor, factsOf, REPEATED, symptomsOf } from "./wording.ts";

export const SERIAL = "serial runs";
const RACE = "race condition";
const LASTING = "lasting failure";

interface Diagnosis {
  readonly name: string;
  readonly explanation: string;
  /** The operations that it takes, and what differs. */
  readonly functions: string;
  readonly symptoms: readonly string[];
}

export async function checkAgainstSerialRuns(
  given: Case,
  course: Course,
  specification: Specification,
): Promise<Verdict> {
  const search = new Search(given, course, specification);
  const { isKnown } = specification;
  const quick = isKnown && (await verdictOf(search, false));
  return quick?.anomalies.every((each) => isKnown?.(each)) ? quick : verdictOf(search, true);
}

async function verdictOf(search: Search, isThorough: boolean): Promise<Verdict> {
  const { mismatches, checked, notCompared: all } = await search.outcome(isThorough);
  const notCompared = [...new Map(all.map((each) => [JSON.stringify(each), each])).values()];
  const verdict = { checker: SERIAL, checked, notCompared, anomalies: [] };
  if (mismatches.length > 0) {
    const anomaly = await anomalyOf(search, mismatches, isThorough);
    return { ...verdict, validity: "invalid", reason: anomaly.explanation, anomalies: [anomaly] };
  }
  return checked > 0
    ? { ...verdict, validity: "valid", reason: "a serial run without faults gives the same results" }
    : { ...verdict, validity: "unknown", reason: "no result was left to compare with serial runs" };
}

/** Whether the comparison was made and had no result left. One whose serial runs did not end lists no omissions. */
export function comparedNothing({ checker, validity, notCompared }: Verdict): boolean {
  return checker === SERIAL && validity === "unknown" && notCompared !== undefined;
}

async function anomalyOf(
  search: Search,
  mismatches: readonly Mismatch[],
  isThorough: boolean,
): Promise<Anomaly> {
  const first = firstOf(mismatches);
  const { completion, part } = first.result;
  const others = search
    .ranked()
    .flatMap((each) => each.mismatches)
    .filter(
      ({ result, field, item, actual }) =>
        result.completion === completion &&
        isSame([field, item ?? null, actual], [first.field, first.item ?? null, first.actual]),
    );
  const expected = new Map([first, ...others].map((each) => [JSON.stringify(each.expected), each.expected]));
  const { during, after, reads } = search.actual.course;
  const shown = [...after, ...reads.flat()].flat().filter((each) => each.completion === completion);
  const own = await diagnosisOf(search, mismatches);
  const { name, explanation, functions, symptoms } = (await withoutPartner(search, own, isThorough)) ?? own;
  return {
    name,
    guarantee: "serial equivalence",
    explanation: explanation + (isThorough ? await doubtAbout(search, name, mismatches) : ""),
    witness: [...during.flat(), ...(part === "reread" ? after.flat() : []), ...shown]
      .filter(({ completion }) => !isOutside(completion))
      .flatMap((each) => [each.invocation.index, each.completion.index])
      .sort((a, b) => a - b),
    facts: {
      ...factsOf(first, [...expected.values()]),
      symptoms: own.symptoms,
      signature: `${functions}: ${symptoms.join(", ")}`,
      formerly: formerNames(search, own).map((former) => [former, own.functions]),
      declaration: name === LASTING ? undefined : declarationOf(search, mismatches),
    },
  };
}

/**
 * No number of serial runs is sure to show a value that a write draws only rarely. Such a value goes away with the seed,
 * whereas the effect of a fault stays. The wrong numbers of a race go away too, so they raise no doubt.
 */
async function doubtAbout(search: Search, name: string, mismatches: readonly Mismatch[]): Promise<string> {
  const mayBeDrawn = ({ result, how, actual }: Mismatch): boolean =>
    result.completion.type === "ok" &&
    how === undefined &&
    !Array.isArray(actual) &&
    (name === RACE ? typeof actual !== "number" : name.startsWith("wrong "));
  const fields = [...new Set(mismatches.map(({ field }) => field))];
  if (!mismatches.every(mayBeDrawn) || !(await search.changesWithSeed(fields))) return "";
  return `; another seed changes ${fields.join(" and ")}, so if the service sometimes sets that at random, declare it in intended.varying`;
}

/** Release 0.3 took an operation that failed for one that was lost or applied, and counted no repetitions of it. */
function formerNames(search: Search, { name }: Diagnosis): string[] {
  if (search.isAcknowledged(0) || name === RACE || name === LASTING) return [name];
  return [name, ...(name === "wrong state" ? ["lost operation", "wrong response"] : ["wrong state"])];
}

function firstOf(mismatches: readonly Mismatch[]): Mismatch {
  return (mismatches.find(({ result }) => result.part === "read") ?? mismatches[0]) as Mismatch;
}

/** The diagnosis of the first operation alone, if the faults do the same to it without the second. */
async function withoutPartner(
  search: Search,
  { symptoms }: Diagnosis,
  isThorough: boolean,
): Promise<Diagnosis | undefined> {
  const { case: given, specification } = search;
  if (search.actual.order.length < 2 || given.faults.length === 0) return undefined;
  const single = { ...given, during: given.during.slice(0, 1), compare: false };
  // The finding stands, whether or not these runs come to their end.
  const alone = await specification.run(single).then(
    (course) => new Search(single, course, specification),
    () => undefined,
  );
  const { mismatches = [] } = (await alone?.outcome(isThorough).catch(() => undefined)) ?? {};
  if (alone === undefined || mismatches.length === 0) return undefined;
  const diagnosis = await diagnosisOf(alone, mismatches);
  return symptoms.every((each) => diagnosis.symptoms.includes(each)) ? diagnosis : undefined;
}

async function diagnosisOf(search: Search, mismatches: readonly Mismatch[]): Promise<Diagnosis> {
  const [name, explanation] = await nameOf(search, firstOf(mismatches));
  return {
    name,
    explanation,
    functions: [...new Set(search.case.during.map(({ f }) => f))].sort().join(", "),
    symptoms: symptomsOf(mismatches, search.comparison.chosen),
  };
}

/** A name is given only if a serial run bears it out. */
async function nameOf(search: Search, mismatch: Mismatch): Promise<[name: string, explanation: string]> {
  const { part, completion, root } = mismatch.result;
  const functions = search.actual.order.map((step) => search.step(step).f);
  const [f = "the fault"] = functions;
  if (part !== "during" && completion.type !== "ok")
    return [LASTING, `${completion.f} still fails long after the fault has ended`];
  if (functions.length !== 1) return [RACE, `no order of ${functions.join(" and ")} gives these results`];
  if (part === "during") {
    const isDenied = !search.isAcknowledged(0) && !search.isRead(0);
    return isDenied && (await search.resembles([0])) && !(await search.resembles([]))
      ? ["wrong response", `${f} was applied, but its response says otherwise`]
      : ["wrong response", `${f} gave a response that it never gives without faults`];
  }
  if (part !== "read" || search.isRead(0) || isOutside({ f }) || mismatch.how !== undefined)
    return ["wrong state", `${f} left a state that it never leaves without faults`];
  if (search.isAcknowledged(0) && (await search.resembles([])))
    return ["lost operation", `${f} was acknowledged, but its effect is not seen`];
  if (await search.resembles([0, 0])) return ["repeated operation", `${f} was applied twice`];
  const [symptom, ...more] = symptomsOf([mismatch], search.comparison.chosen);
  if (root === "" && symptom?.endsWith(REPEATED) && more.length === 0)
    return ["repeated operation", `${f} had more effects on ${mismatch.field} than without faults`];
  return ["wrong state", `${f} left a state that is neither the one before it nor the one after it`];
}

/** The line of `defineWorkload` with which the case passes. There is none for what no declaration allows. */
function declarationOf(search: Search, mismatches: readonly Mismatch[]): string | undefined {
  const { specification, comparison, actual } = search;
  const failed = actual.order.filter((step) => !search.isAcknowledged(step));
  const functions = [...new Set(actual.order.map((step) => search.step(step).f))];
  const sole = functions.length === 1 ? functions[0] : undefined;
  // The traces of a failed operation show against a run without it, which need not be the nearest.
  const all = [mismatches, ...search.ranked().map((each) => each.mismatches)];
  const attempts: { differing: readonly Mismatch[]; f?: string }[] = failed.flatMap((step) =>
    all.map((differing) => ({ differing, f: search.step(step).f })),
  );
  attempts.push({ differing: mismatches });
  for (const { differing, f } of attempts) {
    const declarations = differing.flatMap((each) => declarationFor(each, comparison.chosen, sole, f));
    const intended = withDeclared(specification.intended, declarations);
    const outcome = search.outcomeWith(intended);
    if (outcome.mismatches.length === 0 && outcome.checked > 0) return lineOf(intended);
  }
  return undefined;
}
