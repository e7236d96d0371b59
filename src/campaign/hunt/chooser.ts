/** Makes the choices of one trial: it inherits them from a parent, or draws them by weight. */
import type { Fault } from "../../../core/fault.ts";
import type { Json } from "../../../core/history/op.ts";
import type { Random } from "../../../core/runtime/random.ts";
import type { Chooser } from "../space/draw.ts";
import { pickWeighted } from "../space/draw.ts";
import type { Draft } from "./draft.ts";

export interface Preferences {
  readonly faults: readonly Fault[];
  /** The faults of the trial, if they are not to be drawn. */
  readonly required?: readonly Fault[] | undefined;
  faultWeight(fault: Fault): number;
  /** The share of the trials that have this fault, for the faults that are drawn one by one. */
  chanceOf?(fault: Fault): number | undefined;
  choiceWeight(label: string, value: unknown): number;
  /** Whether a trial without faults is allowed. */
  readonly calm: boolean;
  readonly longest: number;
  readonly waits?: readonly number[];
  /** The bounds on the number of faults of a trial that is sized. */
  readonly room?: { readonly least: number; readonly most: number } | undefined;
}

export interface Parent {
  readonly draft: Draft;
  /** Probability that a choice is drawn again; 0 repeats the draft. */
  readonly change: number;
}

/**
 * Few kinds of fault at a time reach further than all at once (Groce et al., ISSTA 2012). Some bounds on progress hold
 * only without any.
 */
const FAULT_COUNTS = { values: [0, 1, 2, 3, 4, 6], weights: [1, 1.2, 2.5, 3, 2, 1] };
/** Beside the faults that are drawn one by one, those counts hold for so many other kinds, and shrink with fewer. */
const MANY_FAULTS = 50;

export class WeightedChooser implements Chooser {
  readonly choices: { [label: string]: Json } = {};
  readonly longest: number;
  readonly waits: readonly number[] | undefined;
  readonly #preferences: Preferences;
  readonly #random: Random;
  readonly #parent: Parent | undefined;

  constructor(preferences: Preferences, random: Random, parent?: Parent) {
    this.longest = preferences.longest;
    this.waits = preferences.waits;
    this.#preferences = preferences;
    this.#random = random;
    this.#parent = parent;
  }

  readonly pick = <Value>(label: string, values: readonly Value[], weights?: readonly number[]): Value => {
    const random = this.#random.fork(label);
    const before = this.#keeps(random) ? JSON.stringify(this.#parent?.draft.choices[label]) : undefined;
    const inherited = before === undefined ? -1 : values.findIndex((each) => JSON.stringify(each) === before);
    const weight = (value: Value, i: number): number =>
      (weights?.[i] ?? 1) * this.#preferences.choiceWeight(label, value);
    const value = values[inherited >= 0 ? inherited : weightedIndex(values.map(weight), random)] as Value;
    if (value !== undefined) this.choices[label] = JSON.parse(JSON.stringify(value) ?? "null");
    return value;
  };

  faults(nodes: number): readonly Fault[] {
    const { faults, faultWeight, calm, room, chanceOf, required } = this.#preferences;
    const random = this.#random.fork("faults");
    const possible = faults.filter(({ leastNodes }) => leastNodes <= nodes);
    const named = (name: string | undefined): Fault[] => possible.filter((fault) => fault.name === name);
    const chosen = new Set(this.#parent?.draft.faults.filter(() => this.#keeps(random)).flatMap(named));
    const counts = FAULT_COUNTS.values;
    const wanted =
      this.#parent === undefined
        ? (counts[weightedIndex(FAULT_COUNTS.weights, random)] as number)
        : chosen.size + (random.chance(3 * this.#parent.change) ? 1 : 0);
    const { least = 0, most = Infinity } = room ?? {};
    const fill = (count: number, among: readonly Fault[]): void => {
      while (chosen.size < Math.min(among.length, count)) {
        const left = among.filter((fault) => !chosen.has(fault));
        chosen.add(left[weightedIndex(left.map(faultWeight), random)] as Fault);
      }
    };
    const count = Math.min(most, Math.max(wanted, least, calm ? 0 : 1));
    if (required)
      for (const each of required.filter(({ leastNodes }) => leastNodes <= nodes)) chosen.add(each);
    else if (chanceOf === undefined || this.#parent !== undefined || count === 0) fill(count, possible);
    else {
      const others = possible.filter((fault) => chanceOf(fault) === undefined);
      fill(
        Math.floor(count * Math.min(1, Math.max(1 / 4, others.length / MANY_FAULTS)) + random.next()),
        others,
      );
      for (const fault of random.shuffle(possible))
        if (random.chance(chanceOf(fault) ?? 0)) chosen.add(fault);
      fill(1, possible);
    }
    // A fault that waits for an event needs one that causes it.
    for (const { provokedBy } of chosen) for (const cause of named(provokedBy)) chosen.add(cause);
    return [...chosen];
  }

  #keeps(random: Random): boolean {
    return this.#parent !== undefined && !random.chance(this.#parent.change);
  }
}

function weightedIndex(weights: readonly number[], random: Random): number {
  return pickWeighted(random, [...weights.keys()], (i) => weights[i] as number) ?? 0;
}
