/**
 * What the faults of a run have left unused of their values: the fields that they never read, and the nodes of a target that
 * they did not hit. A fault's fields depend on its system and backend, so its reads are recorded instead of being listed.
 */
import { faultCall } from "../../history/fault-call.ts";
import { type Fields, fields } from "../../history/fault-spans.ts";
import type { NodeId } from "../../history/op.ts";
import { type Plan, statedFaultCalls, statedSteps } from "../../plan.ts";
import type { Runtime } from "../../runtime/runtime.ts";
import type { Omission } from "../../scope.ts";

/** One start of a fault. */
export interface Use {
  readonly fault: string;
  readonly given: Fields;
  /** The same fields, for the fault to read. */
  readonly value: Fields;
  readonly read: Set<string>;
  /** A fault that had no effect may not have come to the point where it reads a field. */
  isEffective: boolean;
  narrowed?: { readonly hit: readonly NodeId[]; readonly of: readonly NodeId[] };
}

const byRun = new WeakMap<Runtime, Use[]>();
const byValue = new WeakMap<Fields, Use>();

/** The fields that the runner adds, or reads in the fault's place. */
const OF_RUNNER: readonly string[] = ["round", "span", "compacts"];

export function beginUse(runtime: Runtime, fault: string, given: Fields): Use {
  const use: Use = { fault, given, value: {}, read: new Set(OF_RUNNER), isEffective: false };
  for (const [field, value] of Object.entries(given))
    Object.defineProperty(use.value, field, { enumerable: true, get: () => use.read.add(field) && value });
  byValue.set(use.value, use);
  if (!byRun.get(runtime)?.push(use)) byRun.set(runtime, [use]);
  return use;
}

/** A fault's value for its evidence. Any other copy of the value counts as a use of every field. */
export function asGiven(value: Fields): Fields {
  return byValue.get(value)?.given ?? value;
}

/** Records that the fault with this value has `hit` only some `of` the nodes of its target. */
export function noteNarrowing(value: Fields, hit: readonly NodeId[], of: readonly NodeId[]): void {
  const use = byValue.get(value);
  if (use && of.some((node) => !hit.includes(node))) use.narrowed = { hit, of };
}

/** What the faults have left unused of the values that the plan spells out. The `known` omissions are not repeated. */
export function unusedIn(runtime: Runtime, plan: Plan, known: readonly Omission[] = []): Omission[] {
  const stated = statedFields(plan);
  const uses = (byRun.get(runtime) ?? []).filter(({ fault }) => stated.has(fault));
  const isKnown = (field: string): boolean =>
    known.some(({ remark = "" }) => [`field "${field}"`, `.${field} has no`].some((s) => remark.includes(s)));
  const unread = [...stated].flatMap(([fault, names]) =>
    [...names].flatMap((field): Omission[] => {
      const own = uses.filter((use) => use.fault === fault && Object.hasOwn(use.given, field));
      const isUnread = own.some((use) => use.isEffective) && !own.some(({ read }) => read.has(field));
      if (!isUnread || isKnown(field)) return [];
      const why = "the fault did not use that field in this run";
      return [{ what: `the field ${field} of ${fault}`, why }];
    }),
  );
  const narrowed = uses.flatMap(({ fault, narrowed }): Omission[] => {
    if (narrowed === undefined || !stated.get(fault)?.has("target")) return [];
    const why = `the fault hit only ${narrowed.hit.join(", ")} of ${narrowed.of.join(", ")}`;
    return [{ what: `the whole target of ${fault}`, why, remedy: "Write a step for each node." }];
  });
  return [...unread, ...narrowed];
}

/** For each fault, the names of the fields that a step or a call of the plan gives it. */
function statedFields(plan: Plan): Map<string, Set<string>> {
  const stated = new Map<string, Set<string>>();
  const add = (fault: string, names: readonly string[]): unknown =>
    stated.set(fault, new Set([...(stated.get(fault) ?? []), ...names]));
  for (const { step } of statedSteps(plan)) if (step.fault && step.target) add(step.fault, ["target"]);
  for (const { f, value } of statedFaultCalls(plan))
    if (faultCall(f).verb === "start") add(faultCall(f).fault, Object.keys(fields(value)));
  return stated;
}
