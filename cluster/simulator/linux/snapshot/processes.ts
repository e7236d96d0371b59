/** The real processes of a sandbox, as /proc shows them. */
import { childrenOf, fieldsOf, threadsOf } from "../../../proc.ts";
import { signalBit } from "../kernel/abi.ts";
import { readText } from "./calls.ts";

/** A thread. Sets of signals are lists. */
export interface Status {
  /** As the tracer's namespace numbers it. All other ids are the sandbox's. */
  readonly outer: number;
  readonly id: number;
  readonly group: number;
  readonly session: number;
  readonly isZombie: boolean;
  readonly name: string;
  readonly umask: number;
  /** How many programs seccomp has for it. */
  readonly filters: number;
  readonly pending: readonly number[];
  readonly pendingForProcess: readonly number[];
  /** Those that it catches or ignores. */
  readonly handled: readonly number[];
}

export interface RealProcess extends Status {
  readonly parent: number;
  /** By id, the first one included. */
  readonly threads: ReadonlyMap<number, Status>;
}

const SIGNALS = Array.from({ length: 64 }, (_, i) => i + 1);

export function statusOf(outer: number): Status {
  const text = readText(`/proc/${outer}/status`);
  const field = (name: string): string => new RegExp(`^${name}:(?:.*)\\t(.*)`, "m").exec(text)?.[1] ?? "0";
  const signals = (...names: string[]): number[] => {
    const set = names.reduce((all, name) => all | BigInt(`0x${field(name)}`), 0n);
    return set === 0n ? [] : SIGNALS.filter((signal) => set & signalBit(signal));
  };
  return {
    outer,
    id: Number(field("NSpid")),
    group: Number(field("NSpgid")),
    session: Number(field("NSsid")),
    isZombie: field("State").startsWith("Z"),
    name: field("Name"),
    umask: Number(`0o${field("Umask")}`),
    filters: Number(field("Seccomp_filters")),
    pending: signals("SigPnd"),
    pendingForProcess: signals("ShdPnd"),
    handled: signals("SigIgn", "SigCgt"),
  };
}

export function processAt(outer: number, parent: number): RealProcess {
  const threads = threadsOf(outer).map(statusOf);
  const first = threads.find((thread) => thread.outer === outer) as Status;
  return { ...first, parent, threads: new Map(threads.map((thread) => [thread.id, thread])) };
}

/** All below a sandbox's first process, by pid. Parents come first, and then their children by age. */
export function processesBelow(first: number): Map<number, RealProcess> {
  const found = new Map<number, RealProcess>();
  const visit = (outer: number, parent: number): void => {
    for (const process of childrenOf(outer).map((child) => processAt(child, parent))) {
      found.set(process.id, process);
      visit(process.outer, process.id);
    }
  };
  visit(first, 1);
  return found;
}

/** Fields of its `stat`, by their numbers in proc(5). */
export function statFields({ outer }: Status, ...numbers: number[]): number[] {
  const fields = fieldsOf(outer);
  return numbers.map((number) => Number(fields[number - 3]));
}
