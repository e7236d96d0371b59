/**
 * A register of one bit, which is false in the beginning. Its reads are given in the order of their completion, and each
 * is told whether it fits. A set has one such register for each deleted element, so a read that changes nothing is cheap.
 */
import type { Operation } from "../../core/history/history.ts";

/** A write that did not fail. */
export interface BitWrite {
  readonly by: Operation;
  readonly value: boolean;
}

/** Whether the read can have returned the value. It must not be asked again once it has said no. */
export type Bit = (read: Operation, value: boolean) => boolean;

/** The index by which a write has taken effect. */
function deadlineOf({ by }: BitWrite): number {
  return by.type === "ok" ? by.completeIndex : Number.MAX_SAFE_INTEGER;
}

/**
 * A read returns the value of a write that no other write had replaced before the read began. `sees` says whether a write
 * replaces one that was acknowledged before it.
 */
export function regularBit(
  writes: readonly BitWrite[],
  sees: (later: Operation, earlier: Operation) => boolean,
): Bit {
  const firstDeadline = (all: readonly BitWrite[]): number => Math.min(...all.map(deadlineOf));
  const spans = writes.map((write) => ({
    value: write.value,
    from: write.by.invokeIndex,
    until: firstDeadline(writes.filter(({ by }) => by.invokeIndex > deadlineOf(write) && sees(by, write.by))),
  }));
  spans.push({ value: false, from: -1, until: firstDeadline(writes) });
  return ({ invokeIndex, completeIndex }, value) =>
    spans.some((span) => span.value === value && span.from < completeIndex && invokeIndex < span.until);
}

/** The end of one possible order of the operations so far. */
interface Order {
  readonly value: boolean;
  /** When the bit last changed. An operation that was running then can have met either value. */
  readonly flippedAt: number;
  /** The writes that can still flip the bit, by their deadlines. */
  readonly unused: readonly BitWrite[];
}

/**
 * The bit flips as late as possible, and by the write that ends first. That leaves one choice: whether a write that could
 * have changed nothing takes effect at its very end instead.
 */
export function linearizableBit(writes: readonly BitWrite[]): Bit {
  const sorted = writes.toSorted((a, b) => deadlineOf(a) - deadlineOf(b));
  let orders: Order[] = [{ value: false, flippedAt: -1, unused: sorted }];
  let ended = 0;
  return (read, value) => {
    for (let write = sorted[ended]; write && deadlineOf(write) < read.completeIndex; write = sorted[++ended])
      orders = afterWrite(orders, write);
    if (!orders.every((order) => fits(order, read, value)))
      orders = orders.flatMap((order) => (fits(order, read, value) ? order : flipped(order, read)));
    return orders.length > 0;
  };
}

function fits(order: Order, { invokeIndex }: Operation, value: boolean): boolean {
  return order.value === value || order.flippedAt > invokeIndex;
}

/** The order with one more flip at the end of the operation, if any write can make it. */
function flipped({ value, unused }: Order, { completeIndex }: Operation): Order[] {
  const position = unused.findIndex((each) => each.value !== value && each.by.invokeIndex < completeIndex);
  return position < 0
    ? []
    : [{ value: !value, flippedAt: completeIndex, unused: unused.toSpliced(position, 1) }];
}

function afterWrite(orders: readonly Order[], write: BitWrite): Order[] {
  const { by, value } = write;
  const all = orders.flatMap((order) => {
    if (order.unused[0] !== write) return order;
    const idle = fits(order, by, value) ? [{ ...order, unused: order.unused.slice(1) }] : [];
    const opposite = order.value === value ? flipped(order, by) : [order];
    return [...idle, ...opposite.flatMap((each) => flipped(each, by))];
  });
  // Of orders that are otherwise equal, the one with the latest flip allows most.
  const keyOf = (order: Order): string => `${order.value} ${order.unused.map((each) => each.by.invokeIndex)}`;
  all.sort((a, b) => a.flippedAt - b.flippedAt);
  return [...new Map(all.map((order) => [keyOf(order), order])).values()];
}
