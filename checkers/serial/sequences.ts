/**
 * Sequences that no run can be made to skip, such as a counter in Redis that gives out ids. A sequence numbers each new
 * object, and the object keeps its number. A counter that is read changes in place, and so is none. Nor is one that the
 * service gets from a dependency and stores only as a value, since that may be a balance.
 */

import { groupBy } from "../../core/history/group.ts";
import type { Json } from "../../core/history/op.ts";
import type { LoggedCall } from "../../core/plan/case.ts";
import { CLIENTS } from "../../core/plan/regions.ts";
import type { Notation } from "./notations.ts";
import { isRead, type Result } from "./results.ts";
import { isSame, mapLeaves, without } from "./values.ts";

interface Numbered {
  readonly field: string;
  readonly part: Result["part"];
  readonly number: number;
}

type Filter = (leaf: Json, field: string) => boolean;

export class Sequences {
  readonly #notation: Notation;
  readonly #chosen: ReadonlySet<Json>;
  readonly #isMasked: Filter;
  /** For each field that is a sequence, the fields of reads that show its numbers. */
  readonly #shownIn = new Map<string, readonly string[]>();
  /** The fields of reads in which a write has replaced a number. */
  readonly #changing = new Set<string>();

  /** A value that a client has `chosen`, or that is masked, is no number of a sequence. */
  constructor(notation: Notation, chosen: ReadonlySet<Json>, isMasked: Filter) {
    this.#notation = notation;
    this.#chosen = chosen;
    this.#isMasked = isMasked;
  }

  /** `results` are all of one serial run. */
  learn(results: readonly Result[]): void {
    const fields = [...this.#numbersIn(results)].map(([field, all]) => ({
      field,
      isOfRead: all.some(isRead),
      before: all.filter(({ part }) => part === "during" || part === "read").map(({ number }) => number),
      after: all.filter(({ part }) => part === "after" || part === "reread").map(({ number }) => number),
    }));
    for (const { field, isOfRead, before, after } of fields)
      if (isOfRead && without(before, after).length > 0) this.#changing.add(field);
    for (const { field, isOfRead, before, after } of fields) {
      const last = Math.max(...before);
      if (before.length === 0 || !after.includes(last + 1)) continue;
      const showing = fields.filter((each) => each.isOfRead && each.before.includes(last));
      this.#shownIn.set(field, isOfRead ? [field] : showing.map((each) => each.field));
    }
  }

  /** The actual results with the numbers of the serial run, where they differ only by gaps; and those fields. */
  closed(
    actual: readonly Result[],
    serial: readonly Result[],
    calls: readonly LoggedCall[],
  ): { readonly results: Result[]; readonly fields: string[] } {
    const [own, its] = [actual, serial].map((results) => this.#numbersIn(results));
    const numbersOf = (run: typeof own, field: string): number[] =>
      (run?.get(field) ?? []).map(({ number }) => number).sort((a, b) => a - b);
    const renamings = new Map<string, ReadonlyMap<number, number>>();
    for (const [sequence, showing] of this.#shownIn) {
      const [from = [], to = []] = [own, its].map((run) => [...new Set(numbersOf(run, sequence))]);
      if (from.length !== to.length || isSame(from, to) || from.some((n, i) => n < Number(to[i]))) continue;
      const follows = (field: string): boolean =>
        !this.#changing.has(field) &&
        isSame(
          numbersOf(its, field).map((n) => from[to.indexOf(n)] ?? n),
          numbersOf(own, field),
        );
      const isListed = showing.some((field) => this.#shownIn.has(field));
      if (!follows(sequence)) continue;
      const use = this.#useOf(from.at(-1) as number, calls);
      if (showing.some(follows) ? use === "value" : isListed || use !== "name") continue;
      const renaming = new Map(from.map((n, i) => [n, to[i] as number]));
      for (const field of own?.keys() ?? [])
        if (follows(field) && !isSame(numbersOf(own, field), numbersOf(its, field)))
          renamings.set(field, renaming);
    }
    const renamed = (leaf: Json, field: string): Json => {
      const number = renamings.get(field)?.get(this.#numberIn(leaf, field));
      return number === undefined ? leaf : this.#notation.write(leaf, number);
    };
    return {
      results: actual.map((each) => ({ ...each, value: mapLeaves(each.value, each.root, renamed) })),
      fields: [...renamings.keys()],
    };
  }

  /** What the number is in the calls between the service and its dependencies, if they have it. */
  #useOf(number: number, calls: readonly LoggedCall[]): "name" | "value" | undefined {
    const digits = number.toString(this.#notation.radix);
    const chosen = [...this.#chosen].map(String).filter((each) => each.includes(digits));
    const [requests = [], replies = []] = ["request", "reply"].map((wanted) =>
      calls
        .filter(({ from, turn }) => from !== CLIENTS && turn === wanted)
        .map(({ text }) => chosen.reduce((rest, each) => rest.replaceAll(each, "?"), text)),
    );
    if (isName(digits, requests)) return "name";
    const word = new RegExp(`(?<![\\w$.])${digits}(?![\\w.])`);
    // Any word is a number in base 36, so only its use as a name makes it one of a sequence.
    return this.#notation.radix !== 10 || replies.some((text) => word.test(text)) ? "value" : undefined;
  }

  #numberIn(leaf: Json, field: string): number {
    const number = this.#notation.read(leaf);
    const isFree = Number.isSafeInteger(number) && !this.#chosen.has(leaf) && !this.#isMasked(leaf, field);
    return isFree ? number : Number.NaN;
  }

  #numbersIn(results: readonly Result[]): Map<string, Numbered[]> {
    const all: Numbered[] = [];
    for (const { value, root, part } of results.filter(({ completion }) => completion.type === "ok"))
      mapLeaves(value, root, (leaf, field) => {
        const number = this.#numberIn(leaf, field);
        if (!Number.isNaN(number)) all.push({ field, part, number });
        return leaf;
      });
    return groupBy(all, ({ field }) => field);
  }
}

/** Whether a request has it in a key, such as `order:7`, or as a field of a hash or a member of a set of Redis. */
function isName(digits: string, requests: readonly string[]): boolean {
  const before = String.raw`[a-z}][:/_#-]|^(?:HSET|HSETNX|HMSET|SADD|ZADD \S+) \S+ `;
  const name = new RegExp(String.raw`(?:${before})0*${digits}(?![\w.])`, "i");
  return requests.some((text) => name.test(text));
}
