/**
 * What clients do to registers. Every value is written at most once in a run, so a read tells which operation it has
 * seen. A key is replaced by a fresh one after a number of operations: short histories per key are cheap to check.
 */

import { z } from "zod";
import type { Patience } from "../../checkers/convergence/replicas.ts";
import { type Durability, durability } from "../../checkers/durability/checker.ts";
import { registerLedger, swap } from "../../checkers/durability/ledger.ts";
import { type Called, linearizable } from "../../checkers/linearizable/checker.ts";
import { type RegisterCall, register } from "../../checkers/models/register.ts";
import type { Checker } from "../../core/checker.ts";
import type { OpGenerator } from "../../core/generator/generator.ts";
import type { Operation } from "../../core/history/history.ts";
import type { Call, Json, Signature } from "../../core/history/op.ts";
import { int } from "../../core/plan/bounds.ts";
import type { Random } from "../../core/runtime/random.ts";
import type { Functions } from "../../core/script/functions.ts";
import { UsageError } from "../../core/usage-error.ts";
import type { Probe } from "../../core/workload.ts";
import { whole, word } from "../functions.ts";
import { stateful } from "../stateful.ts";
import { type Clients, reservingReaders } from "./reserved-readers.ts";

/** What the results are is up to the workload. */
type RegisterCalls = {
  read: { in: null; out: Json };
  write: { in: number; out: Json };
  cas: { in: readonly [number | null, number]; out: Json };
};

/** With bare results. */
export type RegisterSignature = {
  read: { in: null; out: Json };
  write: { in: number; out: null };
  /** [from, to]; null stands for a key that does not exist. Returns whether it swapped. */
  cas: { in: readonly [number | null, number]; out: boolean };
};

export const FIRST_KEY = "r0";
export { SPARE_KEY } from "../../core/workload.ts";

export const registerProbes: readonly (Probe & { readonly f: keyof RegisterSignature })[] = [
  { f: "read", isRead: true, draw: () => ({ key: FIRST_KEY, value: null }) },
  { f: "write", isRead: false, isUnconditional: true, draw: (value) => ({ key: FIRST_KEY, value }) },
  { f: "cas", isRead: false, draw: (value) => ({ key: FIRST_KEY, value: [value - 1, value] }) },
];

/** `value` is what a register can hold. */
export function registerFunctions(
  value: z.ZodType = whole,
  keys: z.ZodType = word,
): Functions<RegisterCalls> {
  const keyed = { key: FIRST_KEY, keys };
  return {
    write: { ...keyed, argument: value, draw: (serial) => serial },
    cas: {
      ...keyed,
      argument: z.tuple([value.nullable(), value]),
      draw: (serial) => [serial - 1, serial],
      result: z.boolean(),
    },
    read: { ...keyed, isRead: true, result: value.nullable() },
  };
}

export const weight = z.number().int().min(0).max(1000);

export const registerOptions = {
  keys: int(1, 1000).default(3).describe("registers in use at a time"),
  opsPerKey: int(1, 1_000_000).default(200).describe("operations on one register before it is replaced"),
  read: weight.default(4).describe("weight of reads"),
  write: weight.default(2).describe("weight of writes"),
  cas: weight.default(3).describe("weight of compare-and-sets"),
};

type LoadOptions = { readonly [K in keyof typeof registerOptions]: number } & {
  readonly staleRead?: number;
  readonly delete?: number;
};

/** Throws UsageError if none of the functions has a share. */
export function requireWeight(options: LoadOptions): void {
  const functions = (["read", "write", "cas", "staleRead"] as const).filter((name) => name in options);
  if (functions.every((name) => options[name] === 0))
    throw new UsageError(`workload register: wrong options: ${functions.join(", ")}: all weights are 0`);
}

/** What the load remembers. */
interface Memory {
  /** For each slot, the register now in it, and how many operations it has had. */
  readonly slots: readonly Slot[];
  /** The next value to write. */
  readonly value: number;
  /** For each register, the value last read. */
  readonly latest: ReadonlyMap<string, number>;
}
type Slot = { readonly register: number; readonly operations: number };

/** Random functions on random registers, a cas starting from the value last read there. */
export function registerLoad<S extends RegisterCalls = RegisterSignature>(
  options: LoadOptions,
  clients: Clients,
  valueIn: (result: S["read"]["out"]) => Json = (value) => value,
): OpGenerator<S> {
  const { keys, opsPerKey } = options;
  const slots = Array.from({ length: keys }, (_, register) => ({ register, operations: 0 }));
  const load = stateful<S, Memory>(
    { slots, value: 1, latest: new Map() },
    {
      draw(memory, _, random) {
        const chosen = random.below(keys);
        let slot = memory.slots[chosen] as Slot;
        // Registers are numbered so that slot i holds i, i + keys, i + 2 keys, …
        if (slot.operations === opsPerKey) slot = { register: slot.register + keys, operations: 0 };
        const call = drawCall(options, memory, `r${slot.register}`, random);
        const slots = memory.slots.slice();
        slots[chosen] = { register: slot.register, operations: slot.operations + 1 };
        const writes = call.f === "write" || call.f === "cas";
        return {
          call: call as Call<S>,
          memory: { slots, value: memory.value + (writes ? 1 : 0), latest: memory.latest },
        };
      },
      learn(memory, event) {
        if (event.type !== "ok" || event.key === undefined) return memory;
        if (event.f === "delete") {
          const latest = new Map(memory.latest);
          latest.delete(event.key);
          return { ...memory, latest };
        }
        if (event.f !== "read") return memory;
        const value = valueIn(event.value as S["read"]["out"]);
        if (typeof value !== "number" || memory.latest.get(event.key) === value) return memory;
        const latest = new Map(memory.latest).set(event.key, value);
        // Registers that were retired long ago are forgotten.
        for (const key of latest.keys()) {
          if (latest.size <= 2 * keys) break;
          latest.delete(key);
        }
        return { slots: memory.slots, value: memory.value, latest };
      },
    },
  );
  return options.read > 0 ? reservingReaders(clients, load) : load;
}

function drawCall(options: LoadOptions, memory: Memory, key: string, random: Random): Call {
  const { read, write, cas, staleRead = 0, delete: deletes = 0 } = options;
  let left = random.below(read + write + cas + deletes + staleRead) - read;
  if (left < 0) return { f: "read", value: null, key };
  left -= write;
  if (left < 0) return { f: "write", value: memory.value, key };
  left -= cas;
  if (left < 0) return { f: "cas", value: [memory.latest.get(key) ?? null, memory.value], key };
  return { f: left < deletes ? "delete" : "stale-read", value: null, key };
}

/** A `read` of each key. */
export function readsOf<S extends Signature>(keys: readonly Json[]): Call<S>[] {
  return keys.map((key) => ({ f: "read", ...(key !== "" && { key }), value: null }) as Call<S>);
}

/**
 * The checkers of linearizability and durability. `resultOf` gives what a read has found, and whether a cas has swapped.
 * With a `patience`, reads may be stale, and are no operations on a linearizable register.
 */
export function registerCheckers<S extends RegisterCalls = RegisterSignature>(
  resultOf: (operation: Operation<S>) => Json | undefined = ({ output }) => output as Json | undefined,
  revisionOf?: (operation: Operation<S>) => number | undefined,
  patience?: Patience,
): readonly [Checker<S>, Durability<S>] {
  const called = (operation: Operation<S>): Called<RegisterCall, Json> | undefined => {
    const { f, input } = operation as Operation;
    if (f === "stale-read" || (f === "read" && patience !== undefined)) return undefined;
    if (f === "delete") return { input: { f: "write", value: null }, output: null };
    return { input: { f, value: input } as RegisterCall, output: f === "write" ? null : resultOf(operation) };
  };
  const ledger = registerLedger<S>((operation) => {
    const { f, input } = operation as Operation;
    if (f === "cas") return swap(input as readonly [Json, Json], resultOf(operation) as boolean | undefined);
    if (f === "write") return { writes: input };
    if (f === "delete") return { writes: null };
    return f === "read" ? { reads: resultOf(operation) } : {};
  });
  return [
    linearizable(register(), called, revisionOf),
    durability(ledger, patience ? "eventual" : "fresh", patience),
  ];
}

/** A cas is a read and a write in one, and a write may be there only for what it returns. */
export function registerStandIns({ f, value }: Call): Call[] {
  const read = { f: "read", value: null };
  if (f === "cas" && Array.isArray(value)) return [read, { f: "write", value: value[1] }];
  return f === "read" ? [] : [read];
}
