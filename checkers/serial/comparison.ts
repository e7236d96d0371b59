/** Compares the course of a case with that of one serial run. */

import { isObject } from "../../core/history/json.ts";
import type { Json } from "../../core/history/op.ts";
import type { Case, Intended } from "../../core/plan/case.ts";
import { MILLISECOND } from "../../core/runtime/runtime.ts";
import type { Omission } from "../../core/scope.ts";
import { mapOrigins } from "../properties/values.ts";
import { forOperations, mayLeaveTraces } from "./declarations.ts";
import { type Inequality, inequalities } from "./equalities.ts";
import { type Cause, isChange, Masks, type Variation, variationsOf } from "./masks.ts";
import { type Normal, normalized } from "./normal-form.ts";
import { NOTATIONS } from "./notations.ts";
import { permutedIn, type Reordering, reorderings } from "./orders.ts";
import { inBoth, isRead, type Result, resultsOf, type Serial, usesSql } from "./results.ts";
import { Sequences } from "./sequences.ts";
import { beyondTraces } from "./traces.ts";
import { type Difference, differences, isWithin, leavesOf, mapLeaves, without } from "./values.ts";

export interface Mismatch extends Difference {
  readonly result: Result;
  readonly how?: (Inequality | Reordering)["how"];
}

export interface Outcome {
  readonly mismatches: readonly Mismatch[];
  readonly notCompared: readonly Omission[];
  /** How many results were compared, at least in part. */
  readonly checked: number;
  /** How many differences were waived. */
  readonly waived: number;
}

/** Operations that may have been applied in part, and the serial runs without and with them. */
export interface Partly {
  readonly functions: readonly string[];
  readonly omitted: Serial;
  readonly applied: Serial;
}

interface Terms {
  /** The operations `during` whose results count. */
  readonly compared: readonly number[];
  readonly intended: Intended;
  readonly partly?: Partly | undefined;
}

/** A time may be rounded to the minute. */
const ROUNDING_MS = 60_000;

export class Comparison {
  /** The texts that clients chose. */
  readonly chosen: ReadonlySet<Json>;
  readonly #case: Case;
  readonly #masks = new Masks();
  readonly #sequences: readonly Sequences[];
  readonly #repetitions = new Map<Serial, Serial[]>();
  /** By field, the numbers that the writes of one serial run have returned. */
  readonly #returned: Map<string, number[]>[] = [];

  constructor(given: Case) {
    this.#case = given;
    const args = [...given.before, ...given.during, ...given.after, ...given.reads].map(({ value }) =>
      mapOrigins(value, () => null),
    );
    this.chosen = new Set(leavesOf(args).flatMap(([, leaf]) => (Number.isNaN(Number(leaf)) ? [leaf] : [])));
    this.#sequences = NOTATIONS.map(
      (each) =>
        new Sequences(each, this.chosen, (leaf, field) => this.#masks.masked(field, leaf) !== undefined),
    );
  }

  /** Learns what a single run without faults shows. */
  study(serial: Serial): void {
    const results = resultsOf(serial);
    for (const each of this.#sequences) each.learn(results);
    const returned = new Map<string, number[]>();
    for (const { value, root } of results.filter((each) => !isRead(each)))
      mapLeaves(value, root, (leaf, field) => {
        if (typeof leaf === "number") returned.set(field, [...(returned.get(field) ?? []), leaf]);
        return leaf;
      });
    this.#returned.push(returned);
  }

  /** Masks what differs between two runs of the same operations in the same order; if given, only in `fields`. */
  learn(serial: Serial, repetition: Serial, cause: Cause, fields?: readonly string[]): void {
    const variations = variationsBetween(serial, repetition);
    this.#masks.learn(
      variations.filter(({ field }) => fields?.includes(field) ?? true),
      cause,
    );
    this.#repetitions.set(serial, [...(this.#repetitions.get(serial) ?? []), repetition]);
  }

  /** The fields in which two such runs differ, and which are not masked yet. */
  unmasked(serial: Serial, repetition: Serial): string[] {
    const isMasked = ({ field, one, other, isKey }: Variation): boolean =>
      this.#masks.coversWhole(field) ||
      [one, other].every((value) => this.#masks.masked(field, value, isKey));
    return variationsBetween(serial, repetition)
      .filter((each) => isChange(each) && !isMasked(each))
      .map(({ field }) => field);
  }

  /** Whether any result has varied without faults, apart from times and the numbers of sequences. */
  get hasRandom(): boolean {
    return this.#masks.hasRandom;
  }

  normal(result: Result, { varying = [] }: Intended): Normal {
    return normalized(result, this.#masks, varying);
  }

  compare(actual: Serial, serial: Serial, { intended: declared, ...others }: Terms): Outcome {
    const intended = forOperations(
      declared,
      this.#case.during.map(({ f }) => f),
    );
    const terms = { ...others, intended };
    const { compared } = terms;
    const pairs = inBoth(resultsOf(actual, compared), resultsOf(serial, compared));
    const [given = [], wanted = []] = [0, 1].map((side) => pairs.map((pair) => pair[side] as Result));
    const closed = this.#sequences.reduce(
      (sofar, each) => {
        const { results, fields } = each.closed(sofar.results, wanted, actual.course.calls);
        return { results, fields: [...sofar.fields, ...fields] };
      },
      { results: given, fields: [] as string[] },
    );
    const repeats = (this.#repetitions.get(serial) ?? []).map((each) =>
      inBoth(resultsOf(each, compared), wanted).map(([result]) => result),
    );
    const lasting = lastingFailures(given, [wanted, ...repeats].flat());
    const normal = (results: readonly Result[]): Normal[] =>
      results.map((each) => this.normal(each, lasting.includes(each.label) ? {} : intended));
    const [own, its] = [normal(closed.results), normal(wanted)];
    const found = inBoth(own, its).flatMap(([result, other]) => {
      const value = result.root === "" ? excused(result.value, other.value, intended) : result.value;
      return differences(value, other.value, result.root).map((each) => ({ ...each, result }));
    });
    const reordered = reorderings(own, its);
    const ordered =
      reordered.length === 0 || [actual, serial].some(usesSql) ? [] : this.#ordered(its, intended);
    const misordered = reordered.filter(({ field }) => ordered.includes(field));
    const waivers = this.#waivers([...found, ...misordered], its, terms);
    const { repeated = [], lost = [] } = intended;
    // If calls may be both lost and repeated, any of their ids may be missing or there twice.
    const maskedIn = (results: readonly Normal[]) =>
      results
        .flatMap(({ masked }) => masked)
        .filter(({ field }) => !repeated.some((each) => lost.includes(each) && isWithin(field, each)));
    const unequal = inequalities(
      maskedIn(own),
      [maskedIn(its), ...repeats.map((each) => maskedIn(normal(each)))],
      Math.max(endOf(actual), endOf(serial)) + ROUNDING_MS,
      ({ result, field }) =>
        found.some((each) => each.result.label === result.label && isWithin(field, each.field)),
    );
    const isWaived = ({ label, root, value }: Normal): boolean =>
      typeof value !== "object" &&
      [...waivers.keys()].some((each) => each.result.label === label && each.field === root);
    const hasEffects = own.some(({ root }) => root === "");
    return {
      mismatches: [...found, ...misordered, ...unequal].filter((each) => !waivers.has(each)),
      notCompared: [
        ...waivers.values(),
        ...(hasEffects ? repeated : []).map((each) => ({ what: `repeated calls of ${each}`, why: DECLARED })),
        ...(hasEffects ? lost : []).map((each) => ({ what: `lost calls of ${each}`, why: DECLARED })),
        ...own.flatMap(({ omissions }) => omissions),
        ...reordered
          .filter((each) => !misordered.includes(each))
          .map(({ field }) => ({ what: `the order of ${field}`, why: "it may differ in a correct service" })),
        ...closed.fields.map((field) => ({ what: `gaps in ${field}`, why: "numbered by a sequence" })),
      ],
      checked: own.filter((each) => !each.isBlank && !isWaived(each)).length,
      waived: waivers.size,
    };
  }

  /** The fields whose order is their state. */
  #ordered(serial: readonly Normal[], intended: Intended): string[] {
    const normal = (run: Serial): Normal[] => resultsOf(run).map((each) => this.normal(each, intended));
    const varies = (field: string): boolean =>
      [...this.#repetitions].some(([run, repetitions]) =>
        repetitions.some((each) => reorderings(normal(each), normal(run)).some((it) => it.field === field)),
      );
    return permutedIn(serial).filter((field) => !varies(field));
  }

  #waivers(found: readonly Mismatch[], serial: readonly Normal[], terms: Terms): Map<Mismatch, Omission> {
    const waivers = new Map<Mismatch, Omission>();
    const [omitted = [], applied = []] = [terms.partly?.omitted, terms.partly?.applied].map(
      (run) => run && resultsOf(run, terms.compared).map((each) => this.normal(each, terms.intended)),
    );
    for (const mismatch of found) {
      const { field, result } = mismatch;
      const f = terms.partly?.functions.find((each) => mayLeaveTraces(terms.intended, each, field));
      // A trace adds to the serial run. What lacks in its field is a trace in the others, which must be declared too.
      const bases = terms.intended.partial?.includes(f ?? "") ? [omitted] : [omitted, serial];
      if (f !== undefined && bases.every((base) => isTrace(mismatch, base, applied, terms.intended)))
        waivers.set(mismatch, { what: `${field} after a failed ${f}`, why: "declared as partial" });
      else if (this.#case.isAsynchronous && !isRead(result) && this.#isGauge(mismatch))
        waivers.set(mismatch, { what: field, why: "it looks like a count of the work in progress" });
    }
    return waivers;
  }

  /** Such a number, as the length of a queue, is the same for each write once the work before it is done. */
  #isGauge({ field, actual, expected }: Mismatch): boolean {
    const all = this.#returned.map((run) => run.get(field) ?? []);
    return (
      typeof actual === "number" &&
      all.some(({ length }) => length > 1) &&
      all.flat().every((number) => number === expected)
    );
  }
}

const DECLARED = "declared as intended";

/** The labels of what fails once the system has settled, as it never does without faults. No declaration masks it. */
function lastingFailures(actual: readonly Result[], faultless: readonly Result[]): string[] {
  return actual
    .filter(({ part, completion }) => part !== "during" && completion.type !== "ok")
    .filter(({ label, value }) => !faultless.some((each) => each.label === label && each.value === value))
    .map(({ label }) => label);
}

/** A result that failed in one run says nothing about what varies. */
function variationsBetween(one: Serial, other: Serial): Variation[] {
  return inBoth(resultsOf(one), resultsOf(other))
    .filter((pair) => pair.every(({ completion }) => completion.type === "ok"))
    .flatMap(([own, its]) => variationsOf(own.value, its.value, own.root));
}

function isTrace(
  { field, result }: Mismatch,
  omitted: readonly Normal[],
  applied: readonly Normal[],
  intended: Intended,
): boolean {
  const [low, high] = [omitted, applied].map((run) => run.find(({ label }) => label === result.label));
  const ends = [low ?? high, high ?? low].map((each) => each?.value ?? null) as [Json, Json];
  if (result.completion.type !== "ok") return ends.includes(result.value);
  const value = result.root === "" ? excused(result.value, ends[1], intended) : result.value;
  return beyondTraces(value, ...ends, result.root).every(
    (each) => !isWithin(each, field) && !isWithin(field, each),
  );
}

/** The effects by service, with the expected ones in place of those that differ as intended. */
function excused(actual: Json, expected: Json, { repeated = [], lost = [] }: Intended): Json {
  if (!isObject(actual) || !isObject(expected)) return actual;
  const entries = Object.entries(actual).map(([service, own]) => {
    const its = expected[service];
    if (!Array.isArray(own) || !Array.isArray(its)) return [service, own];
    const repeats = repeated.includes(service)
      ? without(own, its).filter((effect) => without([effect], its).length === 0)
      : [];
    const missing = lost.includes(service) ? without(its, own) : [];
    return [service, [...without(own, repeats), ...missing]];
  });
  return Object.fromEntries(entries);
}

/** When its last operation completed, in milliseconds since its boot. */
function endOf({ course: { during, after, reads } }: Serial): number {
  const attempts = [...during, ...after, ...reads.flat()].flat();
  return Math.max(0, ...attempts.map(({ completion }) => completion.time)) / MILLISECOND;
}
