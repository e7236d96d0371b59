/** Whether registers that are not linearizable are at least sequentially consistent. */
import * as calls from "../../checkers/catalogue/calls.ts";
import { unwrapped } from "../../checkers/catalogue/translations.ts";
import { orderOfRegister } from "../../checkers/ordering/register-order.ts";
import { type Outcome, withinSteps } from "../../checkers/ordering/single-order.ts";
import type { Budget, Verdict } from "../../core/checker.ts";
import { canonical } from "../../core/history/canonical.ts";
import { groupBy } from "../../core/history/group.ts";
import type { History, Operation } from "../../core/history/history.ts";
import type { Json } from "../../core/history/op.ts";
import type { ModelCase } from "./case.ts";

const REGISTERS: readonly calls.Calls[] = [calls.register, calls.casRegister, calls.keyedRegister];
const SEQUENTIAL = { checker: "sequential-reads", guarantee: "sequential consistency", anomalies: [] };
/** Without real time, any operation may come next, so a search takes quadratic time and memory. */
const MOST_OPERATIONS = 2_000;

/** A read, a write or a compare-and-set. `needs` and `writes` are values as JSON text. */
interface Access {
  readonly by: Operation;
  readonly needs?: string;
  readonly writes?: string;
  /** Set for a compare-and-set that found another value than it needs. */
  readonly isRefused?: boolean;
}

export function isRegisterModel({ specification }: ModelCase): boolean {
  return REGISTERS.includes(specification.calls);
}

/** `broken` is the invalid verdict on linearizability. */
export function sequentialVerdict(
  broken: Verdict,
  model: ModelCase,
  history: History,
  budget: Budget,
): Verdict {
  const { conventions, origin, isInitAssumed } = model;
  const init = textOf(conventions.init);
  const registers = [...groupBy(history.client, ({ key }) => key).values()].map(accessesOf);
  const witness = new Set(broken.anomalies.flatMap((anomaly) => anomaly.witness));
  const withoutNil = (all: readonly Access[]): Access[] =>
    all.filter(({ by, needs }) => by.f === "cas" || needs !== "null");
  const isRefuted = (all: readonly Access[]): boolean => {
    const certain = conventions.nilIsUnknown || origin.nil === "ambiguous" ? withoutNil(all) : all;
    const inits = [init, ...(isInitAssumed ? unwrittenIn(certain, init) : [])];
    return [concerning(certain, witness), certain].some((part) =>
      inits.every((each) => search(part, each, false, budget) === "refuted"),
    );
  };
  const [first = []] = registers;
  const isOrdered = (hasRealTime: boolean): boolean =>
    search(conventions.nilIsUnknown ? withoutNil(first) : first, init, hasRealTime, budget) === "ordered";
  // An order for each of several registers does not make one for all of them.
  const canPass =
    registers.length === 1 && origin.clients === undefined && !origin.unordered && !origin.coarse;
  if (canPass && (isOrdered(true) || isOrdered(false))) {
    const reason =
      "one order of the operations keeps the order of each client, but the history is not linearizable";
    return { ...broken, ...SEQUENTIAL, validity: "valid", reason };
  }
  if (registers.some(isRefuted))
    return { ...broken, reason: `${broken.reason}; the history is not sequentially consistent either` };
  const why =
    registers.length > 1
      ? "no single key violates it as far as a search got, and the order across keys is not checked"
      : "the search has neither confirmed nor refuted it";
  const reason = `the history is not linearizable, but sequential consistency is undecided: ${why}`;
  return { ...broken, ...SEQUENTIAL, validity: "unknown", reason };
}

function textOf(value: Json | undefined): string {
  return JSON.stringify(canonical(value ?? null));
}

function accessesOf(operations: readonly Operation[]): Access[] {
  const stored = ({ f, input }: Operation): string =>
    textOf(f === "cas" ? (input as Json[])[1] : f === "delete" ? null : input);
  const isRead = ({ f }: Operation): boolean => f === "read" || f === "get";
  const written = new Set(operations.filter((by) => !isRead(by)).map(stored));
  return operations.flatMap((by): Access[] => {
    if (by.type === "fail" || (isRead(by) && by.type !== "ok")) return [];
    // A field `revision` may belong to the value itself.
    const output = textOf(written.has(textOf(by.output)) ? by.output : unwrapped(by.output ?? null));
    if (isRead(by)) return [{ by, needs: output }];
    if (by.f !== "cas") return [{ by, writes: stored(by) }];
    const needs = textOf((by.input as Json[])[0]);
    return [
      by.type === "ok" && output === "false"
        ? { by, needs, isRefused: true }
        : { by, needs, writes: stored(by) },
    ];
  });
}

/** The values that the register may have begun with. If two were never written, neither explains the other. */
function unwrittenIn(all: readonly Access[], init: string): string[] {
  const written = new Set([init, ...all.map(({ writes }) => writes)]);
  const found = all.filter(
    ({ needs, isRefused }) => needs !== undefined && !isRefused && !written.has(needs),
  );
  const certain = found.find(({ by }) => by.type === "ok");
  // The empty text is no JSON, and stands for any other value.
  return certain ? [certain.needs as string] : ["", ...new Set(found.map(({ needs }) => needs as string))];
}

/** The reads and writes of the values in the witness. Any order of the whole history explains this part too. */
function concerning(all: readonly Access[], witness: ReadonlySet<number>): Access[] {
  const shown = all.filter(({ by }) => witness.has(by.invokeIndex) || witness.has(by.completeIndex));
  const values = new Set(shown.flatMap(({ needs, writes }) => [needs ?? [], writes ?? []].flat()));
  return all.flatMap((access): Access[] => {
    const { by, needs, writes, isRefused } = access;
    if (isRefused || !values.has(writes ?? needs ?? "")) return [];
    return [writes === undefined || values.has(needs ?? "") ? access : { by, writes }];
  });
}

function search(all: readonly Access[], init: string, hasRealTime: boolean, budget: Budget): Outcome["kind"] {
  if (!hasRealTime && all.length > MOST_OPERATIONS) return "exhausted";
  // The search begins with null, and reads no other fields of an operation than these.
  const coded = (text: string | undefined): Json => (text === undefined || text === init ? null : text);
  const operations = all.map(({ by, needs, writes, isRefused }) => {
    const { type, process, invokeIndex, completeIndex } = by;
    const call =
      needs === undefined
        ? { f: "write", input: coded(writes) }
        : writes === undefined && !isRefused
          ? { f: "read", output: coded(needs) }
          : { f: "cas", input: [coded(needs), coded(writes)], output: !isRefused };
    return { type, process, invokeIndex, completeIndex, ...call } as unknown as Operation;
  });
  const reads = operations.filter(({ f }) => f === "read");
  const writes = operations.filter(({ f }) => f !== "read");
  return withinSteps(all.length, budget, (steps) =>
    orderOfRegister(writes, { reads, fresh: [], hasSessions: true, hasRealTime }, steps),
  ).kind;
}
