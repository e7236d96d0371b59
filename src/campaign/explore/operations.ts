/** The operations of a workload as data, and the steps that cases make of them. */

import { z } from "zod";
import { mapOrigins } from "../../../checkers/properties/values.ts";
import { leavesOf, without } from "../../../checkers/serial/values.ts";
import type { Json } from "../../../core/history/op.ts";
import type { Step } from "../../../core/plan/case.ts";
import type { ListedOperation } from "../../../core/workload.ts";
import { Arguments, argumentsOf } from "./variants.ts";

export const Operation = z
  .object({
    f: z.string(),
    isRead: z.boolean(),
    /** How often a client sends it again while its outcome is unknown. */
    retries: z.number().exactOptional(),
    /** The operations whose results it takes, once for each call that must succeed before it. They form no cycle. */
    needs: z.array(z.string()).readonly(),
    ...Arguments.unwrap().shape,
    isGenerated: z.boolean().optional(),
  })
  .readonly();
export type Operation = z.infer<typeof Operation>;

/** An operation with one of its variants. */
export interface Choice {
  readonly operation: Operation;
  readonly variant: number;
}

/** Each operation is read with a share of so many arguments. */
const READS = 12;

/** `most` and `room` limit its variants. */
export function sampled(listed: ListedOperation, seed: number, most?: number, room?: number): Operation {
  const { draw: _, ...operation } = listed;
  return { ...operation, ...argumentsOf(listed, seed, most, room) };
}

/** `position` counts the operations of the case from 0, and makes its unique arguments. */
export function stepOf({ operation: { f, variants }, variant }: Choice, position: number, thread = 0): Step {
  const values = variants[variant]?.values ?? [];
  return { f, value: values[position % values.length] ?? null, thread };
}

/** How many operations a case may have before the unique arguments of this choice recur. */
export function serialsOf({ operation: { variants }, variant }: Choice): number {
  const { length = 1 } = variants[variant]?.values ?? {};
  return length === 1 ? Infinity : length;
}

/** The variants of an operation, first those that share the most arguments with `other`. */
export function nearest(operation: Operation, other: Choice): Choice[] {
  const its = leavesOf(stepOf(other, 0).value);
  const distance = (choice: Choice): number => {
    const own = leavesOf(stepOf(choice, 0).value);
    return (
      without(own, its).length +
      2 *
        without(
          own.map(([, value]) => value),
          its.map(([, value]) => value),
        ).length
    );
  };
  return operation.variants
    .map((_, variant) => ({ variant, far: distance({ operation, variant }) }))
    .sort((a, b) => a.far - b.far)
    .map(({ variant }) => ({ operation, variant }));
}

/** `prefix`, and after it what else must make the ids that the choice takes. */
export function withMakers(
  prefix: readonly Choice[],
  choice: Choice,
  all: readonly Operation[],
): readonly Choice[] {
  const [missing] = lacking(choice.operation, prefix);
  const operation = missing === undefined ? undefined : all.find(({ f }) => f === missing);
  if (operation === undefined) return prefix;
  const near = nearest(operation, choice);
  const maker = near[prefix.filter((each) => each.operation === operation).length % near.length] as Choice;
  return withMakers([...withMakers(prefix, maker, all), maker], choice, all);
}

export function lacking({ needs }: Operation, prefix: readonly Choice[]): Json[] {
  return without(
    needs,
    prefix.filter(({ operation }) => needs.includes(operation.f)).map(({ operation }) => operation.f),
  );
}

/** The reads that can see what these operations did, on thread 0. `focus` is the position of the one that matters most. */
export function readsAfter(done: readonly Choice[], focus: number, all: readonly Operation[]): Step[] {
  const reads = all.filter((each) => each.isRead && lacking(each, done).length === 0);
  const share = Math.max(2, Math.floor(READS / reads.length));
  const positions = [...done.keys()].sort((a, b) => Math.abs(a - focus) - Math.abs(b - focus));
  return reads.flatMap((operation) => {
    const steps = nearest(operation, done[focus] as Choice)
      .slice(0, share)
      .flatMap((choice) =>
        positions.map((position) => {
          const step = stepOf(choice, position);
          const value = mapOrigins(step.value, (origin) => {
            const made = done.slice(0, position + 1).filter((each) => each.operation.f === origin.by).length;
            return {
              $Made: { ...origin, call: operation.needs.length === 1 ? Math.max(0, made - 1) : origin.call },
            };
          });
          return { ...step, value };
        }),
      );
    return [...new Map(steps.map((step) => [JSON.stringify(step), step])).values()].slice(0, share);
  });
}
