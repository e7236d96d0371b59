/** The ways to corrupt a history. They change only what the store returned, and know no workload and no checker. */
import type { History, Operation } from "../../../../core/history/history.ts";
import type { Json, Op } from "../../../../core/history/op.ts";
import type { Random } from "../../../../core/runtime/random.ts";
import { isScalar, type Part, replaced, same, scalarsIn } from "./parts.ts";

/** A passing history, and the source of the choices that corrupt it. */
interface Target {
  readonly history: History;
  readonly parts: readonly Part[];
  readonly random: Random;
}

/** Returns the events of the corrupted history. They are unchanged if the history offers nothing to corrupt. */
type Corruption = (target: Target) => readonly Op[];
type Change = readonly [part: Part, value: Json];

export const CORRUPTIONS: { readonly [name: string]: Corruption } = {
  "change a value": ofOnePart(
    ({ value }) => isScalar(value),
    (part, target) => [[part, anotherValue(part, target)]],
  ),
  "return an old value": ofOnePart(
    () => true,
    (part, target) => [[part, oldValue(part, target)]],
  ),
  "swap two values": ofOnePart(
    () => true,
    (part, { parts, random }) => {
      const other = random.pick(parts.filter(({ label }) => label === part.label));
      return [
        [part, other.value],
        [other, part.value],
      ];
    },
  ),
  "drop an event": ofOneList((items, i) => items.toSpliced(i, 1)),
  "repeat an event": ofOneList((items, i, j) => items.toSpliced(j, 0, items[i] as Json)),
  "swap two events": ofOneList((items, i, j) => items.with(i, items[j] as Json).with(j, items[i] as Json)),
  "cut off a stream": ofOnePart(hasItems, cutOff),
  "let one node differ for good": ofOnePart(() => true, differing),
  "freeze one node": ofOnePart(() => true, frozen),
  "drop an acknowledged effect": withoutEffect,
  "deny an effect": ofOneOperation("ok", ({ input }) => ({ type: "fail", value: input, error: "refused" })),
  "acknowledge a failure": ofOneOperation("fail", ({ f, key, input }, { history, random }) => {
    // A result with parts may repeat its request, so it suits only the same request.
    const suits = (other: Operation): boolean =>
      hasPlainResult(other) || (other.type === "ok" && same([other.key, other.input], [key, input]));
    const result = oneOf(random, history.byFunction(f).filter(suits));
    return result && { type: "ok", value: result.output, error: undefined };
  }),
};

/** The corruptions of a workload that has an error which says something about the store's state. */
export function withRefusals(error: string): typeof CORRUPTIONS {
  const refused = ({ input }: Operation): object => ({ type: "fail", value: input, error });
  return {
    ...CORRUPTIONS,
    "give a false reason": ofOneOperation("fail", refused),
    "refuse a request of unknown outcome": ofOneOperation("info", refused),
  };
}

function oneOf<T>(random: Random, items: readonly T[]): T | undefined {
  return items.length === 0 ? undefined : random.pick(items);
}

function hasItems({ isList, value }: Part): boolean {
  return isList && itemsOf(value).length > 0;
}

function itemsOf(value: Json): readonly Json[] {
  return value as readonly Json[];
}

function hasPlainResult({ output }: Operation): boolean {
  return output !== undefined && isScalar(output);
}

/** Each kind of part is as likely as any other, and the last parts are preferred, since they are the final reads. */
function ofOnePart(
  fits: (part: Part) => boolean,
  change: (part: Part, target: Target) => Change[],
): Corruption {
  return (target) => {
    const { history, parts, random } = target;
    const fitting = parts.filter(fits);
    const kind = oneOf(random, [...new Set(fitting.map((each) => each.kind))]);
    const ofKind = fitting.filter((each) => each.kind === kind);
    const part = oneOf(random, random.chance(0.3) ? ofKind.slice(-4) : ofKind);
    return changed(history, part ? change(part, target) : []);
  };
}

function ofOneList(change: (items: readonly Json[], i: number, j: number) => Json): Corruption {
  return ofOnePart(hasItems, (part, { random }) => {
    const items = itemsOf(part.value);
    return [[part, change(items, random.below(items.length), random.below(items.length))]];
  });
}

function ofOneOperation(
  type: Operation["type"],
  outcome: (operation: Operation, target: Target) => object | undefined,
): Corruption {
  return (target) => {
    const { events, client } = target.history;
    const operation = oneOf(
      target.random,
      client.filter((each) => each.type === type),
    );
    if (operation === undefined) return events;
    const { completeIndex } = operation;
    return events.with(completeIndex, { ...events[completeIndex], ...outcome(operation, target) } as Op);
  };
}

function changed({ events }: History, changes: readonly Change[]): Op[] {
  const copy = [...events];
  for (const [{ operation, path }, value] of changes) {
    const event = copy[operation.completeIndex] as Op;
    copy[event.index] = { ...event, value: replaced(event.value, path, value) } as Op;
  }
  return copy;
}

/** A value nearby, a value far away, or a value that occurs in another part of the same kind. */
function anotherValue({ value, kind }: Part, { parts, random }: Target): Json {
  if (typeof value === "boolean") return !value;
  const step = random.pick([-2, -1, -1, 1, 1, 2, 1_000]);
  if (typeof value === "number" && random.chance(0.6)) return Math.abs(value + step);
  if (typeof value === "string" && /^\d{1,9}$/.test(value)) return String(Math.abs(Number(value) + step));
  const others = parts.filter((each) => each.kind === kind && !same(each.value, value));
  return (oneOf(random, others) ?? { value }).value;
}

function earlier({ label, operation }: Part, parts: readonly Part[]): Part[] {
  return parts.filter(
    (each) => each.label === label && each.operation.completeIndex < operation.completeIndex,
  );
}

function oldValue(part: Part, { parts, random }: Target): Json {
  const old = earlier(part, parts).filter(({ value }) => !same(value, part.value));
  return (oneOf(random, random.chance(0.5) ? old.slice(-1) : old) ?? part).value;
}

/** The parts of the operation of `first` and of all later ones. */
function from(first: Part, parts: readonly Part[]): Part[] {
  return parts.filter(({ operation }) => operation.completeIndex >= first.operation.completeIndex);
}

/** One list ends early, and the later lists of its kind are empty for a time: for one client, one node, or everybody. */
function cutOff(first: Part, { history, parts, random }: Target): Change[] {
  const scope = random.pick(["process", "node", "f"] as const);
  const { operation, kind } = first;
  const end = random.chance(0.5) ? Infinity : random.between(operation.completeIndex, history.events.length);
  const lists = from(first, parts).filter(
    (each) =>
      each.isList &&
      each.kind === kind &&
      each.operation[scope] === operation[scope] &&
      each.operation.completeIndex <= end,
  );
  const kept = itemsOf(first.value).slice(0, random.below(itemsOf(first.value).length));
  return [...lists.map((each): Change => [each, []]), [first, kept]];
}

/** From now on, one node returns one wrong value for one object. */
function differing(first: Part, target: Target): Change[] {
  const isNew = isScalar(first.value) && target.random.chance(0.6);
  const value = isNew ? anotherValue(first, target) : oldValue(first, target);
  return from(first, target.parts)
    .filter(({ label, operation }) => label === first.label && operation.node === first.operation.node)
    .map((each) => [each, value]);
}

/** From now on, one node returns for every object what was returned last. */
function frozen(first: Part, { parts }: Target): Change[] {
  return from(first, parts)
    .filter(({ kind, operation }) => kind === first.kind && operation.node === first.operation.node)
    .map((each) => [each, (earlier({ ...first, label: each.label }, parts).at(-1) ?? each).value]);
}

/**
 * From some time on, no result shows a value that an acknowledged request sent. The value disappears from lists, a read
 * of it returns the previous value, or else the numbers of one kind lack it as a summand.
 */
function withoutEffect({ history, parts, random }: Target): Op[] {
  const writes = history.client.filter(({ type, input }) => type === "ok" && input !== null);
  const write = oneOf(random, writes);
  const sent = scalarsIn(write?.input ?? null);
  const lost = random.chance(0.5) ? sent.at(-1) : oneOf(random, sent);
  if (write === undefined || lost === undefined) return changed(history, []);
  const start = random.chance(0.5)
    ? write.invokeIndex
    : random.between(write.invokeIndex, history.events.length);
  const later = parts.filter(({ operation }) => operation !== write && operation.completeIndex > start);
  const isLost = (value: Json): boolean =>
    !Array.isArray(value) && value !== null && String(value) === String(lost);
  const shows = (item: Json): boolean =>
    isLost(isScalar(item) ? item : Array.isArray(item) ? item.at(-1) : (Object(item).value ?? null));
  const changes = later.flatMap((part): Change[] => {
    if (part.isList) return [[part, itemsOf(part.value).filter((item) => !shows(item))]];
    if (!isLost(part.value) || later.some((each) => holds(each, part))) return [];
    return [[part, (earlier(part, parts).findLast(({ value }) => !isLost(value)) ?? part).value]];
  });
  if (changes.some(([part, value]) => !same(part.value, value)) && random.chance(0.8))
    return changed(history, changes.toReversed());
  const numbers = later.filter(({ value, path }) => typeof value === "number" && path.length === 0);
  const sums = typeof lost === "number" ? numbers : [];
  return changed(
    history,
    sums.map((part) => [part, Number(part.value) - Number(lost)]),
  );
}

function holds(list: Part, { operation, path }: Part): boolean {
  return list.isList && list.operation === operation && list.path.every((step, i) => step === path[i]);
}
