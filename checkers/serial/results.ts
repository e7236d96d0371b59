/** The results of a run, under labels that mean the same in each run of its case. */

import type { Completion, Json } from "../../core/history/op.ts";
import { type Attempts, type Course, EFFECTS, isOutside } from "../../core/plan/case.ts";
import { classify } from "../../core/result/error-kinds.ts";
import { mapOrigins, missingMaker } from "../properties/values.ts";

/** A run, and for each of its operations `during`, which of the case's it is. */
export interface Serial {
  readonly course: Course;
  readonly order: readonly number[];
}

export interface Result {
  readonly label: string;
  /** The part of the case that gave it; "reread" is the second round of reads. */
  readonly part: "during" | "read" | "after" | "reread";
  readonly completion: Completion;
  /** What its fields begin with: the function, or nothing for effects, whose fields begin with their service. */
  readonly root: string;
  readonly value: Json;
}

export function lastOf(attempts: Attempts): Completion {
  return (attempts.at(-1) as Attempts[number]).completion;
}

/** The text of an error may hold anything, so only its status or kind counts. */
export function resultOf(completion: Completion): Json {
  if (completion.type === "ok") return completion.value;
  const { status, kind } = classify(completion, true);
  return `<error: ${status ?? kind}>`;
}

export function isRead({ part }: Pick<Result, "part">): boolean {
  return part === "read" || part === "reread";
}

export function usesSql({ course }: Serial): boolean {
  return course.calls.some(({ protocol }) => protocol === "postgres" || protocol === "mysql");
}

/** In their order. Of the operations `during`, only those in `compared` count. */
export function resultsOf({ course, order }: Serial, compared: readonly number[] = order): Result[] {
  const { before, during, after, reads } = course;
  const makers = Object.entries({ before, during, after })
    .flatMap(([part, steps]) =>
      steps.flatMap((attempts, i) =>
        attempts.map(({ invocation }) => ({
          ...invocation,
          step: `${part} ${part === "during" ? order[i] : i}`,
        })),
      ),
    )
    .sort((a, b) => a.index - b.index);
  const results = new Map<string, Result>();
  const add = (part: Result["part"], name: unknown, attempts: Attempts): void => {
    const completion = lastOf(attempts);
    const { f, value } = (attempts[0] as Attempts[number]).invocation;
    if (isOutside(completion) || missingMaker(value) !== undefined) return;
    const args = mapOrigins(
      value,
      ({ by, call }) => makers.filter((each) => each.f === by)[call]?.step ?? by,
    );
    const label = JSON.stringify([part, name, f, args]);
    const root = f === EFFECTS && completion.type === "ok" ? "" : f;
    results.set(label, { label, part, completion, root, value: resultOf(completion) });
  };
  for (const step of compared)
    if (order.includes(step)) add("during", step, during[order.indexOf(step)] as Attempts);
  for (const attempts of reads[0] ?? []) add("read", attempts[0]?.invocation.node, attempts);
  for (const [i, attempts] of after.entries()) add("after", i, attempts);
  for (const attempts of reads[1] ?? []) add("reread", attempts[0]?.invocation.node, attempts);
  return [...results.values()];
}

/** The results that both runs have, each beside the other's. */
export function inBoth<Each extends Result>(own: readonly Each[], its: readonly Each[]): [Each, Each][] {
  const others = new Map(its.map((each) => [each.label, each]));
  return own.flatMap((each): [Each, Each][] => {
    const other = others.get(each.label);
    return other === undefined ? [] : [[each, other]];
  });
}
