/**
 * Finds the scenes of a workload. A scene is an operation with its arguments, after a prefix. One run without faults
 * shows its way through the code, and it is kept if that way is new.
 */
import { kindOfCall } from "../../../core/cluster/traffic/remote-calls.ts";
import { IN_A_ROW, mayConflict } from "./events.ts";
import { type Choice, nearest, type Operation, withMakers } from "./operations.ts";
import type { Profile } from "./profile.ts";
import { areNeighbours, SERIALS, type Variant } from "./variants.ts";

export interface Draft {
  readonly prefix: readonly Choice[];
  readonly choice: Choice;
  /** How many steps away from the operation's simplest scene it is. */
  readonly depth: number;
  /** What it varies, if not the prefix. */
  readonly varies?: "value" | "combination";
  /** Whether reads fill the caches first. */
  readonly isWarm?: boolean;
  /** Whether it is repeated `MOST_REPEATS` times, in search of a limit. */
  readonly seeksLimit?: boolean;
}

export interface Scene extends Draft {
  readonly profile: Profile;
  /** Whether it takes a known way, and is kept only for its other values. */
  readonly isSpare?: boolean;
}

interface Host {
  /** Runs the draft without faults, unless it is no longer needed by then. */
  run(draft: Draft, learn: (profile: Profile) => void, isNeeded?: () => boolean): void;
  keep(scene: Scene): void;
  /** Gives a scene that is not kept one race with itself. */
  race(scene: Scene): void;
}

/** A case needs three more operations. */
export const LONGEST_PREFIX = SERIALS - 3;
/** For one operation, so many prefixes get cases, and as many combinations. */
export const MOST_SCENES = 16;
/** Deeper than this, a scene needs a new call or outcome, and not only a new set of known ones. */
const SHALLOW = 2;
/** So many refused values of an operation are tried again after each prefix. */
const MOST_RETRIED = 12;
/** So many values of a write that behave like another still race with themselves. */
const MOST_RACED = 12;
/** A long run waits for the short ones, which may reach the same limit with a larger amount. */
const LIMIT_DEPTH = 4;

export class Scenes {
  /** The listed values that have failed, or written nothing, in every run so far. The scene has an error if all had. */
  readonly refused = new Map<string, Scene>();
  /** The listed values that behaved like another, and so were not kept. */
  readonly alike: Choice[] = [];
  /** The operations that had a further scene beyond each bound. */
  readonly beyond = { length: new Set<Operation>(), number: new Set<Operation>() };
  readonly #operations: readonly Operation[];
  readonly #kept: Map<Operation, Scene[]>;
  readonly #host: Host;
  /** The scenes that lead to a new state, so that every operation is run after them. */
  readonly #leading: Scene[] = [];
  /** The short ones of the others. An operation may need two writes of which neither changes the other. */
  readonly #quiet: Scene[] = [];
  readonly #succeeded = new Set<Operation>();
  readonly #seen = new Set<string>();
  /** For each operation, what all of its scenes have shown. */
  readonly #common = new Map<Operation, readonly string[]>();

  /** It adds the scenes that get cases to `kept`. */
  constructor(operations: readonly Operation[], kept: Map<Operation, Scene[]>, host: Host) {
    this.#kept = kept;
    this.#operations = operations;
    this.#host = host;
    for (const operation of operations)
      for (let variant = 0; variant < operation.listed; variant++)
        this.#learn({
          prefix: [],
          choice: { operation, variant },
          depth: Math.min(variant, 1),
          varies: "value",
        });
  }

  #isNew(...key: unknown[]): boolean {
    return this.#seen.size < this.#seen.add(JSON.stringify(key)).size;
  }

  #hasReached({ f }: Operation, path: string | undefined): boolean {
    return this.#seen.has(JSON.stringify(["reached", f, path]));
  }

  #learn(given: Draft, isNeeded?: () => boolean): void {
    const draft = this.#complete(given);
    const name = [...draft.prefix, draft.choice].map(nameOf);
    if (draft.prefix.length > LONGEST_PREFIX) this.beyond.length.add(draft.choice.operation);
    else if (
      !this.#seen.has(JSON.stringify([name, draft.isWarm, false])) &&
      this.#isNew(name, draft.isWarm, !!isNeeded)
    )
      this.#host.run(draft, (profile) => this.#learned({ ...draft, profile }), isNeeded);
  }

  #complete(draft: Draft): Draft {
    return { ...draft, prefix: withMakers(draft.prefix, draft.choice, this.#operations) };
  }

  #learned(scene: Scene): void {
    const { choice, depth, profile, isWarm } = scene;
    const { operation } = choice;
    const isFirst = !this.#kept.has(operation);
    const isRefused = profile.error !== undefined || (profile.calls.length > 0 && !profile.hasWritten);
    const isUnblocked = !isRefused && this.refused.delete(nameOf(choice));
    if (profile.error === undefined) this.#succeeded.add(operation);
    if (profile.error === undefined && this.refused.has(nameOf(choice)))
      this.refused.set(nameOf(choice), scene);
    this.#isNew("reached", operation.f, profile.paths[0]);
    const isKept = (this.#differs(scene) && this.#hasRoom(scene)) || isWarm === true;
    if (isKept) this.#keep(scene);
    // The first variant may write what was there already, which would hide every mistake.
    else if (choice.variant > 0 && !operation.isRead && this.#isNew("spare", operation.f))
      this.#keep({ ...scene, depth: depth + 2, isSpare: true });
    else this.#passOver(scene);
    if (isWarm || scene.prefix.length > LONGEST_PREFIX) return;
    this.#repeat(scene, (draft) => this.#learn(draft));
    this.#seekLimit(scene);
    if (isFirst) for (const earlier of this.#leading) this.#follow(earlier, scene);
    if (isFirst) for (const earlier of this.#quiet) this.#rescue(earlier, operation);
    if (isKept && profile.error === undefined) this.#vary(scene);
    if (operation.isRead) return;
    if (isRefused && scene.varies === "value" && this.#isNew("refused", nameOf(choice))) {
      this.refused.set(nameOf(choice), scene);
      for (const earlier of this.#leading) this.#retry(earlier, operation);
    }
    // A failure may change the state too, as a wrong password does.
    if (profile.error !== undefined && !profile.hasWritten) return;
    if (isKept || isUnblocked) this.#lead(scene);
    else if (depth === 1 && scene.varies === undefined) {
      this.#quiet.push(scene);
      for (const other of this.#kept.keys()) this.#rescue(scene, other);
    }
  }

  /** The same calls may still do another thing to the state, so the value is noted, and a write gets one race. */
  #passOver(scene: Scene): void {
    const { choice, profile } = scene;
    const { operation, variant } = choice;
    const isListed = variant > 0 && variant < operation.listed && operation.variants[variant]?.sample === 0;
    // A write that fails is among the `refused`.
    if (!isListed || (profile.error !== undefined && !operation.isRead)) return;
    if (!this.#isNew("alike", nameOf(choice))) return;
    this.alike.push(choice);
    const { length } = this.alike.filter((each) => each.operation === operation);
    if (!operation.isRead && length <= MOST_RACED) this.#host.race(scene);
  }

  /** Whether it takes a new way through the code. */
  #differs({ choice: { operation }, depth, varies, profile }: Scene): boolean {
    const { paths, calls, changing = [] } = profile;
    const kinds = [...new Set(calls.map(kindOfCall))].sort();
    const order = calls.filter(({ isLate, overlaps, isRoutine }) => !isLate && !overlaps && !isRoutine);
    const parts = [
      ...kinds,
      ...paths.slice(0, 2).flatMap((path, i) => path.split("\n").map((line) => i + line)),
    ];
    const common = this.#common.get(operation) ?? parts;
    this.#common.set(
      operation,
      common.filter((part) => parts.includes(part)),
    );
    const isNewSet = this.#isNew("path", operation.f, paths.slice(0, 2), kinds);
    const isNewOrder = this.#isNew("order", operation.f, order.map(kindOfCall));
    const hasNewPart =
      parts.filter((part) => this.#isNew("part", operation.f, part)).length > 0 ||
      common.some((part) => !parts.includes(part));
    // "increase" makes the same calls as "reset", but only its repetitions write ever new values.
    const isNewChange =
      varies === "value" && changing.filter((word) => this.#isNew("change", operation.f, word)).length > 0;
    // A prefix changes the number of a loop's turns without end, so only arguments count by the order of calls.
    if (isNewChange || (varies !== undefined && isNewOrder)) return true;
    return varies === "combination" || depth > SHALLOW ? hasNewPart : isNewSet;
  }

  #hasRoom({ choice: { operation }, varies }: Scene): boolean {
    const alike = this.#kept.get(operation)?.filter((each) => each.varies === varies) ?? [];
    if (varies === "value" || alike.length < MOST_SCENES) return true;
    this.beyond.number.add(operation);
    return false;
  }

  #keep(scene: Scene): void {
    const { operation } = scene.choice;
    this.#kept.set(operation, [...(this.#kept.get(operation) ?? []), scene]);
    this.#host.keep(scene);
  }

  /** Where a repetition takes another way, the scenes are that one and the one before: sold out, and the last seat. */
  #repeat({ prefix, choice, depth, profile: { paths } }: Scene, learn: (draft: Draft) => void): void {
    const { operation } = choice;
    if (this.beyond.number.has(operation)) return;
    const after = (times: number): void =>
      learn({
        choice,
        prefix: [...prefix, ...Array<Choice>(times).fill(choice)],
        depth: Math.max(1, depth),
      });
    for (const [i, path] of paths.entries()) {
      if (i === 0 || path === paths[i - 1]) continue;
      if (i > 1 && this.#isNew("limit", operation.f, paths[i - 1], path)) after(i - 1);
      if (!this.#hasReached(operation, path) && this.#isNew("repeated", operation.f, path)) after(i);
    }
  }

  /** One long run shows a distant limit. Only its prefixes may exceed `LONGEST_PREFIX`, and they lead no further. */
  #seekLimit(scene: Scene): void {
    const { prefix, choice, profile } = scene;
    const { operation, variant } = choice;
    const isOk = profile.error === undefined;
    if (operation.isRead || variant > 0 || !(isOk || profile.hasWritten)) return;
    if (!this.#isNew("long", operation.f, isOk)) return;
    const hasRoom = (): boolean => !this.beyond.number.has(operation);
    const learn = (draft: Draft): void =>
      this.#host.run(draft, (seen) => this.#learned({ ...draft, profile: seen }), hasRoom);
    this.#host.run(
      { prefix, choice, depth: LIMIT_DEPTH, seeksLimit: true },
      (long) => this.#repeat({ ...scene, profile: long }, learn),
      hasRoom,
    );
  }

  /** The other values may matter only on this new way: beside its own value, or after its prefix. */
  #vary(scene: Scene): void {
    const { prefix, choice, depth, varies } = scene;
    const { operation } = choice;
    const own = operation.variants[choice.variant] as Variant;
    const others =
      varies === undefined
        ? this.#refusedOf(operation)
        : operation.variants.flatMap((other, variant) =>
            choice.variant > 0 && variant >= operation.listed && areNeighbours(own, other)
              ? { operation, variant }
              : [],
          );
    for (const other of others)
      this.#learn({ prefix, choice: other, depth: depth + 1, varies: varies ? "combination" : "value" });
  }

  #lead(scene: Scene): void {
    this.#leading.push(scene);
    for (const [operation, [first]] of this.#kept) {
      this.#follow(scene, first as Scene);
      this.#retry(scene, operation);
    }
  }

  /** Runs the operation of `other` after the scene. */
  #follow(scene: Scene, other: Scene): void {
    const { prefix, choice, depth, profile } = scene;
    const { operation } = other.choice;
    if (operation === choice.operation) return;
    if (isCaching(other)) this.#learn({ prefix, choice, depth: depth + 1, isWarm: true });
    const next = nearest(operation, choice)[0] as Choice;
    // Views and triggers hide shared tables, so their names only decide what runs first.
    const later = mayConflict(profile, other.profile) ? 0 : 1;
    const after = (times: number): Draft => ({
      prefix: [...prefix, ...Array<Choice>(times).fill(choice)],
      choice: next,
      depth: depth + 1 + Math.max(later, Math.min(1, times - 1)),
    });
    this.#learn(after(1));
    if (profile.isRepeatable && this.#isNew("threshold", choice.operation.f, operation.f)) this.#seek(after);
  }

  /** Many repetitions of a write may change another operation, as points unlock a reward. Then the fewest are found. */
  #seek(after: (times: number) => Draft): void {
    const most = Math.min(IN_A_ROW, LONGEST_PREFIX + 1 - this.#complete(after(1)).prefix.length);
    if (most < 2) return;
    const draft = this.#complete(after(most));
    this.#host.run({ ...draft, depth: draft.depth + 1 }, ({ paths: [path] }) => {
      const isNeeded = (): boolean => !this.#hasReached(draft.choice.operation, path);
      if (isNeeded()) for (let times = 2; times <= most; times++) this.#learn(after(times), isNeeded);
    });
  }

  /** A value may be refused until another has been accepted, as the steps of a state machine are. */
  #retry({ prefix, choice, depth, profile }: Scene, operation: Operation): void {
    const first = this.#kept.get(operation)?.[0] as Scene;
    if (operation !== choice.operation && !mayConflict(profile, first.profile)) return;
    for (const other of this.#refusedOf(operation).slice(0, MOST_RETRIED))
      if (nameOf(other) !== nameOf(choice))
        this.#learn({ prefix: [...prefix, choice], choice: other, depth: depth + 1 }, () =>
          this.refused.has(nameOf(other)),
        );
  }

  /** The last attempt at an operation that has never succeeded. Many generated ones never can. */
  #rescue({ prefix, choice }: Scene, operation: Operation): void {
    const isNeeded = (): boolean => !this.#succeeded.has(operation);
    if (!isNeeded() || operation.isGenerated) return;
    const next = nearest(operation, choice)[0] as Choice;
    this.#learn({ prefix: [...prefix, choice], choice: next, depth: 2 * SHALLOW }, isNeeded);
  }

  #refusedOf(operation: Operation): Choice[] {
    return [...this.refused.values()]
      .map(({ choice }) => choice)
      .filter((each) => each.operation === operation);
  }
}

/** Whether it is a read that makes other calls the second time. */
export function isCaching({ choice, profile: { paths } }: Scene): boolean {
  return choice.operation.isRead && paths[0] !== paths[1];
}

function nameOf({ operation, variant }: Choice): string {
  return `${operation.f} ${variant}`;
}
