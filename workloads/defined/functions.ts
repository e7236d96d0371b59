/** The forms of a defined workload's operations, which follow from their `args`. */
import { z } from "zod";
import { FINAL } from "../../checkers/properties/settling.ts";
import { EFFECTS } from "../../core/plan/case.ts";
import type { FunctionForm, Functions } from "../../core/script/functions.ts";
import { PLAIN_READ } from "../functions.ts";
import type { ParsedOperation } from "./parse.ts";
import type { RunState } from "./run-state.ts";

export function functionsOf(state: RunState): Functions {
  const { users, final } = state.workload;
  const formOf = ({ f, args, writes, run }: ParsedOperation): FunctionForm => {
    const described = args.schema?.() ?? z.unknown();
    const isBare = described instanceof z.ZodNull;
    const user = z.int().min(0).lt(users).optional();
    // An operation without `args` may take an argument that only scripts give.
    let argument = isBare ? (run.length > 1 ? z.unknown() : undefined) : described;
    const map = argument instanceof z.ZodNullable ? argument.unwrap() : argument;
    if (users > 1 && map instanceof z.ZodObject)
      argument = map === argument ? map.extend({ user }) : map.extend({ user }).nullable();
    else if (users > 1) argument ??= z.strictObject({ user }).nullable();
    const listed = (): FunctionForm["draw"] => state.listed().find((each) => each.f === f)?.draw;
    return {
      argument,
      isRead: !writes,
      draw: (serial, random) => listed()?.(serial, random) ?? args.draw(random, serial),
    };
  };
  return {
    ...Object.fromEntries(state.operations.map((operation) => [operation.f, formOf(operation)])),
    ...(final && { [FINAL]: PLAIN_READ }),
    [EFFECTS]: PLAIN_READ,
  };
}
