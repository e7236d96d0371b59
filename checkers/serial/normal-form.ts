/** A result as it is compared: with placeholders for what is masked, and with its lists sorted. */

import { groupBy } from "../../core/history/group.ts";
import { isObject } from "../../core/history/json.ts";
import type { Json } from "../../core/history/op.ts";
import { classify } from "../../core/result/error-kinds.ts";
import type { Omission } from "../../core/scope.ts";
import { covers } from "./declarations.ts";
import { type Hole, type Masks, VARYING } from "./masks.ts";
import type { Result } from "./results.ts";
import { below } from "./values.ts";

/** A value that was masked. */
export interface Masked {
  readonly kind: Hole["kind"] | "declared";
  readonly text: string;
  readonly result: Result;
  readonly field: string;
  /** Which of the holes in its text it is. */
  readonly nth: number;
  /** The normal form of the item of a list that it is in. */
  item?: string;
}

/** A list of several items, each in its normal form. */
export interface List {
  readonly field: string;
  /** In the order that the service gave. */
  readonly items: Json[];
  /** As a text, which is the same for each order. */
  readonly sorted: string;
}

export interface Normal extends Result {
  readonly lists: readonly List[];
  readonly masked: readonly Masked[];
  readonly omissions: readonly Omission[];
  /** Whether nothing of it is left to compare. */
  readonly isBlank: boolean;
}

const [DECLARED, VARIES, NUMBERED] = [
  "declared as varying",
  "the value varies even without faults",
  "numbered by a sequence",
];

export function normalized(result: Result, masks: Masks, varying: readonly string[]): Normal {
  const { root, completion } = result;
  const masked: Masked[] = [];
  const omissions: Omission[] = [];
  const lists: List[] = [];
  let isBlank = true;
  const note = (field: string, holes: readonly Hole[]): void => {
    masked.push(...holes.map((hole, nth) => ({ ...hole, result, field, nth })));
    omissions.push({ what: field, why: holes.every(({ kind }) => kind === "sequence") ? NUMBERED : VARIES });
  };
  const walk = (value: Json, field: string): Json | undefined => {
    const found = masks.masked(field, value);
    if (varying.some((pattern) => covers(pattern, field, root))) {
      omissions.push({ what: field, why: DECLARED });
      const mayCoincide = found?.holes.some(({ kind }) => kind === "time" || kind === "other");
      if (typeof value !== "object" && !mayCoincide && !masks.coversWhole(field))
        masked.push({ kind: "declared", text: String(value), result, field, nth: 0 });
      return undefined;
    }
    if (masks.coversWhole(field)) return void omissions.push({ what: field, why: VARIES });
    if (found !== undefined) {
      note(field, found.holes);
      isBlank &&= /^<\w+>$/.test(found.text);
      return found.text;
    }
    if (Array.isArray(value)) {
      isBlank = false;
      const items = value.map((each) => item(each, field));
      const inOrder = sorted(items);
      if (items.length > 1) lists.push({ field, items, sorted: JSON.stringify(inOrder) });
      return inOrder;
    }
    if (!isObject(value)) {
      isBlank = false;
      return value;
    }
    const entries = Object.entries(value).map(([name, inner]) => ({
      name,
      inner,
      key: masks.masked(field, name, true),
    }));
    const groups = [...groupBy(entries, ({ name, key }) => key?.text ?? name)].sort(([a], [b]) =>
      order(a, b),
    );
    // The entries under keys that vary are a list.
    return Object.fromEntries(
      groups.flatMap(([name, same]) => {
        const inner = below(field, name);
        for (const { key } of same) if (key) note(inner, key.holes);
        const part = same[0]?.key
          ? sorted(same.map((each) => item(each.inner, inner)))
          : walk(same[0]?.inner ?? null, inner);
        return part === undefined ? [] : [[name, part]];
      }),
    );
  };
  const item = (value: Json, field: string): Json => {
    const { length } = masked;
    const normal = walk(value, field);
    for (const each of masked.slice(length)) each.item ??= JSON.stringify(normal);
    return normal === undefined ? VARYING : normal;
  };
  // A result that varies may be a refusal, but the operation must still work.
  const isWaived = varying.includes(root) && classify(completion, true).kind === "refusal";
  if (completion.type !== "ok" && !isWaived) return { ...result, lists, masked, omissions, isBlank: false };
  const value = walk(result.value, root);
  return { ...result, value: value === undefined ? VARYING : value, lists, masked, omissions, isBlank };
}

function sorted(items: readonly Json[]): Json[] {
  return items
    .map((item) => [JSON.stringify(item), item] as const)
    .sort(([a], [b]) => order(a, b))
    .map(([, item]) => item);
}

function order(a: string, b: string): number {
  return a < b ? -1 : Number(a > b);
}
