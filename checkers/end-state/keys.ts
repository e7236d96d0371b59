/**
 * Which keys a store must have in the end. Keys hold ids, so only families of them are counted: those of one directory,
 * with or without a lease. A family counts if the programs keep it up by themselves. It is there from the start of a
 * control run, and neither writes nor time change its size.
 */
import type { StoredKey } from "../../core/cluster.ts";
import { groupBy } from "../../core/history/group.ts";
import type { Omission } from "../../core/scope.ts";

export type Keys = readonly StoredKey[];

/** What the control run has seen of one store. */
export interface KeyEvidence {
  /** Its keys at the start, after writes, and after a pause that outlasts their leases. */
  readonly steady: readonly Keys[];
  /** Its keys before and after each restart of a replica. */
  readonly restarts: readonly (readonly [before: Keys, after: Keys])[];
  /** How many replicas that service has. */
  readonly replicas: number;
}

export type Family = {
  /** Such as "instances/*". */
  readonly pattern: string;
  readonly isLeased: boolean;
  /** How many keys it has without faults. */
  readonly size: number;
};

/** A lease that is longer is not waited for. */
export const LONGEST_TTL_SECONDS = 120;

export class ComparableKeys {
  readonly families: readonly Family[];
  /** The longest lease of those families. */
  readonly ttlSeconds: number;
  readonly omissions: readonly Omission[];
  readonly #seen: ReadonlySet<string>;

  /** `declared` are the patterns of `intended.varying`, which name a family as "store: instances/*". */
  constructor(store: string, { steady, restarts, replicas }: KeyEvidence, declared: readonly string[]) {
    const all = steady.flat();
    const omissions: Omission[] = [];
    this.#seen = new Set(all.map(({ key }) => patternOf(key)));
    this.families = [...groupBy(all, nameOf).values()].flatMap((members) => {
      const [first] = members as [StoredKey];
      const kind = { pattern: patternOf(first.key), isLeased: first.ttlSeconds !== undefined };
      const [size = 0, ...later] = steady.map((keys) => membersOf(kind, keys).length);
      const what = `${store}: ${kind.pattern}`;
      const isOfReplicas =
        size % replicas === 0 &&
        restarts.some(([before, after]) =>
          membersOf(kind, after).some(({ key }) => !before.some((each) => each.key === key)),
        );
      if (declared.includes(what)) return [];
      if (later.some((each) => each !== size) || !(kind.isLeased || isOfReplicas))
        omissions.push({
          what,
          why: "these keys are data, so their number depends on which operations succeeded",
        });
      else if (longestTtl(members) > LONGEST_TTL_SECONDS)
        omissions.push({ what, why: `their lease lasts over ${LONGEST_TTL_SECONDS} s` });
      else return [{ ...kind, size }];
      return [];
    });
    this.omissions = omissions;
    this.ttlSeconds = longestTtl(this.families.flatMap((family) => membersOf(family, all)));
  }

  /** Why a family of another size may be right all the same; undefined if it is wrong. */
  doubtOn(family: Family, keys: Keys | undefined): string | undefined {
    if (keys === undefined) return "not readable";
    // A program may wait for such a key to go.
    if (keys.some(({ isOverdue }) => isOverdue))
      return "the store is late in deleting keys whose lease has ended";
    // The name of a directory may be an id of letters.
    const depthOf = (text: string): number => text.split("/").length;
    const strangers = keys.filter(
      ({ key, ttlSeconds }) =>
        (ttlSeconds !== undefined) === family.isLeased &&
        depthOf(key) === depthOf(family.pattern) &&
        !this.#seen.has(patternOf(key)),
    );
    const mayBeRenamed = membersOf(family, keys).length < family.size && strangers.length > 0;
    return mayBeRenamed ? "perhaps under other names than without faults" : undefined;
  }
}

export function membersOf({ pattern, isLeased }: Omit<Family, "size">, keys: Keys): Keys {
  return keys.filter(
    ({ key, ttlSeconds }) => (ttlSeconds !== undefined) === isLeased && patternOf(key) === pattern,
  );
}

export function longestTtl(keys: Keys): number {
  return keys.reduce((most, { ttlSeconds = 0 }) => Math.max(most, ttlSeconds), 0);
}

function nameOf({ key, ttlSeconds }: StoredKey): string {
  return `${ttlSeconds !== undefined} ${patternOf(key)}`;
}

/** The last part of a path is `*`, and so is whatever may be an id. That only groups the keys, alike in both runs. */
export function patternOf(key: string): string {
  return key
    .replace(/\/[^/]*$/, "/*")
    .replace(/[\da-f-]{8,}|[a-z]*\d[a-z\d]*/gi, (word) => (/^v\d$/.test(word) ? word : "*"));
}
