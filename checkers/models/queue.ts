/** Collections that values are put into and taken from. To take from an empty one answers null, which is no value. */
import type { Json } from "../../core/history/op.ts";
import { lowerBound } from "../bisect.ts";
import type { Model } from "../linearizable/model.ts";
import { powerSet } from "../linearizable/power-set.ts";
import { decideBag, decideQueue } from "./queue-order.ts";
import { show, showTexts, textOf } from "./value.ts";

export type QueueCall =
  { readonly f: "enqueue"; readonly value: Json } | { readonly f: "dequeue"; readonly value: null };

export type StackCall =
  { readonly f: "push"; readonly value: Json } | { readonly f: "pop"; readonly value: null };

/**
 * What is in a queue: the texts from `from` up to `to`. What comes after `to` belongs to later states: they share the list, as
 * to copy a long queue for every value would take too long.
 */
interface Stretch {
  readonly texts: string[];
  readonly from: number;
  readonly to: number;
}

/**
 * What lies on a stack. On one ground, equal piles are the same object, so that none is ever copied or compared: a
 * stack may hold all that a history pushes.
 */
class Pile {
  static #count = 0;
  readonly key = Pile.#count++;
  readonly top: string | undefined;
  readonly below: Pile | undefined;
  #above: Map<string, Pile> | undefined;

  constructor(top?: string, below?: Pile) {
    this.top = top;
    this.below = below;
  }

  with(text: string): Pile {
    this.#above ??= new Map();
    const known = this.#above.get(text);
    if (known !== undefined) return known;
    const pile = new Pile(text, this);
    this.#above.set(text, pile);
    return pile;
  }
}

function popped(pile: Pile, output: Json | undefined): Pile | undefined {
  const { top, below } = pile;
  if (output === undefined) return below ?? pile;
  if (output === null) return below === undefined ? pile : undefined;
  return top === textOf(output) ? below : undefined;
}

function enqueued({ texts, from, to }: Stretch, text: string): Stretch {
  // Another state may have gone on from here already; an empty one need not keep what it held.
  if (from === to || texts.length > to)
    return { texts: [...texts.slice(from, to), text], from: 0, to: to - from + 1 };
  texts.push(text);
  return { texts, from, to: to + 1 };
}

function dequeued(state: Stretch, output: Json | undefined): Stretch | undefined {
  const { texts, from, to } = state;
  const rest = { texts, from: Math.min(from + 1, to), to };
  if (output === undefined) return rest;
  if (output === null) return from === to ? state : undefined;
  return from < to && texts[from] === textOf(output) ? rest : undefined;
}

/** The model of a first-in, first-out queue. */
export const fifoQueue: Model<Stretch, QueueCall, Json> = {
  name: "fifo-queue",
  summary: "a queue: values are dequeued in the order they were enqueued in",
  init: { texts: [], from: 0, to: 0 },
  key: ({ texts, from, to }) => JSON.stringify(texts.slice(from, to)),
  step: (state, call, output) =>
    call.f === "enqueue" ? enqueued(state, textOf(call.value)) : dequeued(state, output),
  observes: ({ f }, output) => f === "dequeue" && output === null,
  direct: decideQueue,
  show: ({ texts, from, to }) => showTexts(texts.slice(from, to)),
  describe: describeQueue,
};

/** The model of a stack. */
export const stack: Model<Pile, StackCall, Json> = {
  name: "stack",
  summary: "a stack: what was pushed last is popped first",
  // A ground of its own for each check, with which all that lies on it is forgotten.
  get init() {
    return new Pile();
  },
  key: ({ key }) => key,
  step: (pile, call, output) => (call.f === "push" ? pile.with(textOf(call.value)) : popped(pile, output)),
  observes: ({ f }, output) => f === "pop" && output === null,
  show(pile) {
    const texts: string[] = [];
    for (let rest = pile; rest.below !== undefined; rest = rest.below) texts.push(rest.top as string);
    return showTexts(texts.reverse());
  },
  describe({ f, value }, output) {
    if (f === "push") return output === undefined ? `tried to push ${show(value)}` : `pushed ${show(value)}`;
    return output === undefined ? "tried to pop" : `popped ${show(output)}`;
  },
};

/** Texts in their order, in pieces: for each value one piece is copied, and not all of a large bag. */
type Bag = readonly (readonly string[])[];

/** At most this many texts are in a piece. */
const PIECE = 256;

/** The piece that has a text if any does: the last that does not begin after it, or else the first. */
function pieceFor(bag: Bag, text: string): number {
  return Math.max(0, lowerBound(bag, ([first]) => (first as string) <= text) - 1);
}

function withText(bag: Bag, text: string): Bag {
  const at = pieceFor(bag, text);
  const piece = bag[at] ?? [];
  const place = lowerBound(piece, (other) => other < text);
  const longer = spliced(piece, place, 0, text);
  if (longer.length <= PIECE) return spliced(bag, at, 1, longer);
  return spliced(bag, at, 1, longer.slice(0, PIECE / 2), longer.slice(PIECE / 2));
}

/** Without the text at a place of a piece. */
function without(bag: Bag, at: number, place: number): Bag {
  const shorter = spliced(bag[at] as readonly string[], place, 1);
  return shorter.length === 0 ? spliced(bag, at, 1) : spliced(bag, at, 1, shorter);
}

/** As `toSpliced`, which takes many times as long. */
function spliced<T>(list: readonly T[], from: number, count: number, ...items: readonly T[]): readonly T[] {
  const copy = list.slice();
  copy.splice(from, count, ...items);
  return copy;
}

/**
 * The model of a queue that may return its elements in any order. Its state is a set of states, since a dequeue of
 * unknown outcome may have taken any element.
 */
export const unorderedQueue: Model<readonly Bag[], QueueCall, Json> = {
  ...powerSet<Bag, QueueCall, Json>({
    name: "unordered-queue",
    summary: "a bag: what was enqueued is dequeued in any order",
    init: [[]],
    key: (bag) => JSON.stringify(bag.flat()),
    steps(bag, call, output) {
      if (call.f === "enqueue") return [withText(bag, textOf(call.value))];
      if (output === null) return bag.length === 0 ? [bag] : [];
      if (output !== undefined) {
        const text = textOf(output);
        const at = pieceFor(bag, text);
        const place = lowerBound(bag[at] ?? [], (other) => other < text);
        return bag[at]?.[place] === text ? [without(bag, at, place)] : [];
      }
      const taken = bag.flatMap((piece, at) =>
        piece.flatMap((text, place) =>
          text === (piece[place - 1] ?? bag[at - 1]?.at(-1)) ? [] : [without(bag, at, place)],
        ),
      );
      return [bag, ...taken];
    },
  }),
  // None observes: an answer rules out some of the states.
  touches({ f, value }, output) {
    if (f === "enqueue") return [JSON.stringify(value)];
    return output === undefined || output === null ? undefined : [JSON.stringify(output)];
  },
  direct: decideBag,
  show: (bags) => bags.map((bag) => showTexts(bag.flat())).join(" or "),
  describe: describeQueue,
};

function describeQueue({ f, value }: QueueCall, output: Json | undefined): string {
  if (f === "enqueue")
    return output === undefined ? `tried to enqueue ${show(value)}` : `enqueued ${show(value)}`;
  return output === undefined ? "tried to dequeue" : `dequeued ${show(output)}`;
}
