/**
 * Which parts of a workload's reads all replicas must agree on. Only a control run without faults decides that: a field
 * counts if writes changed it there, and if it never differed between replicas, across a restart or with time alone.
 */
import { isObject } from "../../core/history/json.ts";
import type { Json } from "../../core/history/op.ts";
import type { Omission } from "../../core/scope.ts";
import { covers } from "../serial/declarations.ts";
import { below, isSame, isWithin, paired, without } from "../serial/values.ts";

/** Two results of one read. */
export type Pair = readonly [f: string, one: Json, other: Json];

/** What the control run has seen. */
export interface ReadEvidence {
  /** Results that differ only in what differs anyway. */
  readonly alike: readonly Pair[];
  /** Results with writes between them. */
  readonly written: readonly Pair[];
}

/** A part in which two results differ. Its field has `*` for each key that is data, and skips the positions in lists. */
export interface Gap {
  readonly field: string;
  readonly one: Json | undefined;
  readonly other: Json | undefined;
}

export class ComparableReads {
  readonly #declared: readonly string[];
  /** The fields that every result of the control has. Any other key is data. */
  readonly #named = new Set<string>();
  readonly #varying = new Set<string>();
  readonly #following = new Set<string>();
  readonly #read: ReadonlySet<string>;

  /** `declared` are the patterns of `intended.varying`. */
  constructor({ alike, written }: ReadEvidence, declared: readonly string[]) {
    this.#declared = declared;
    const all = [...alike, ...written];
    this.#read = new Set(all.map(([f]) => f));
    for (const f of this.#read)
      this.#name(
        all.flatMap(([other, ...results]) => (other === f ? results : [])),
        f,
      );
    for (const { field } of alike.flatMap((pair) => this.gaps(pair))) this.#varying.add(field);
    for (const { field } of written.flatMap((pair) => this.gaps(pair))) this.#following.add(field);
  }

  /** Where two results differ, except in what is masked. */
  gaps([f, one, other]: Pair): Gap[] {
    return isSame(one, other) ? [] : this.#gaps(this.shown(f, one), this.shown(f, other), f);
  }

  /**
   * The fields in which a result is wrong if the other is right. A field that no write has changed may count errors, and
   * so rightly differ after faults. It is wrong only if it lacks items, as a copy of a registry may.
   */
  wrongFields(pair: Pair): string[] {
    const isWrong = ({ field, one, other }: Gap): boolean =>
      [...this.#following].some((outer) => isWithin(field, outer)) || lacksItems(one, other);
    return this.#read.has(pair[0]) ? this.gaps(pair).flatMap((gap) => (isWrong(gap) ? gap.field : [])) : [];
  }

  /** Whether some part of the read follows the writes, and is not masked. */
  follows(f: string): boolean {
    return [...this.#following].some((field) => isWithin(field, f));
  }

  /** A result without what is masked, and with sorted keys and lists. */
  shown(f: string, result: Json): Json | undefined {
    const walk = (value: Json, field: string, spelled: string): Json | undefined => {
      if (this.#varying.has(field) || this.#declared.some((each) => covers(each, spelled, f)))
        return undefined;
      if (Array.isArray(value))
        return value
          .map((item) => JSON.stringify(walk(item, field, spelled)))
          .sort()
          .map((text): Json => JSON.parse(text));
      if (!isObject(value)) return value;
      return Object.fromEntries(
        Object.keys(value)
          .sort()
          .map((key) => [key, walk(value[key] ?? null, this.#inner(field, key), below(spelled, key))])
          .filter(([, inner]) => inner !== undefined),
      );
    };
    return walk(result, f, f);
  }

  /** `reads` are the names of all reads of the workload. */
  omissions(reads: readonly string[]): Omission[] {
    const isMasked = (f: string): boolean => this.shown(f, null) === undefined;
    return [
      ...[...this.#varying].map((what) => ({
        what,
        why: "the value differs between replicas or restarts even without faults",
      })),
      ...this.#declared.map((what) => ({ what, why: "declared as varying" })),
      ...reads
        .filter((f) => !this.follows(f) && !isMasked(f))
        .map((what) => ({
          what,
          why: this.#read.has(what)
            ? "no write changed this result in the run without faults, so only missing items count"
            : "this read had no result in the run without faults",
        })),
    ];
  }

  #inner(field: string, key: string): string {
    return below(field, this.#named.has(below(field, key)) ? key : "*");
  }

  #name(values: readonly Json[], field: string): void {
    const objects = values.flatMap(itemsOf).filter((value) => isObject(value));
    const byField = new Map<string, Json[]>();
    for (const key of Object.keys(objects[0] ?? {}))
      if (key !== "" && objects.every((each) => Object.hasOwn(each, key))) this.#named.add(below(field, key));
    for (const [key, value] of objects.flatMap((each) => Object.entries(each))) {
      const inner = this.#inner(field, key);
      if (!byField.has(inner)) byField.set(inner, []);
      byField.get(inner)?.push(value);
    }
    for (const [inner, parts] of byField) this.#name(parts, inner);
  }

  #gaps(one: Json | undefined, other: Json | undefined, field: string): Gap[] {
    if (isSame(one, other)) return [];
    if (Array.isArray(one) && Array.isArray(other) && one.length === other.length)
      return paired(without(one, other), without(other, one)).flatMap(([a, b]) => this.#gaps(a, b, field));
    if (!isObject(one) || !isObject(other)) return [{ field, one, other }];
    const own = (object: typeof one, key: string) => (Object.hasOwn(object, key) ? object[key] : undefined);
    return Object.keys({ ...one, ...other }).flatMap((key) =>
      this.#gaps(own(one, key), own(other, key), this.#inner(field, key)),
    );
  }
}

function itemsOf(value: Json): Json[] {
  return Array.isArray(value) ? value.flatMap(itemsOf) : [value];
}

function lacksItems(one: Json | undefined, other: Json | undefined): boolean {
  return Array.isArray(one) && Array.isArray(other) && without(one, other).length === 0;
}
