/** What the parts of a snapshot share. */
import { closeSync, openSync, readFileSync } from "node:fs";
import { type Argument, MachineError, type Task } from "../kernel/machine.ts";
import { type CallName, SYS } from "../kernel/numbers.ts";
import { must } from "../supervisor/host.ts";

/** Has a stopped thread make a call that must succeed. Throws MachineError. */
export function inject(task: Task, name: CallName, ...args: Argument[]): number {
  return must(name, task.perform(SYS[name], args));
}

/** Gives the snapshot up. */
export function refuse(what: string): never {
  throw new MachineError(`${what} cannot be restored`);
}

export function readText(file: string): string {
  return readFileSync(file, "utf8");
}

/** Returns the result of a call on the open file, which must succeed. */
export function opened(file: string, flags: string, call: (fd: number) => number): number {
  const fd = openSync(file, flags);
  const result = call(fd);
  closeSync(fd);
  return must(`access to ${file}`, result);
}

/** Addresses or offsets, without `end`. */
export interface Span {
  readonly start: number;
  readonly end: number;
}

/** Visits each stretch that either sorted list covers, with the spans that it lies in. */
export function overlay<A extends Span, B extends Span>(
  as: readonly A[],
  bs: readonly B[],
  visit: (stretch: Span, a: A | undefined, b: B | undefined) => void,
): void {
  for (let [i, j, start] = [0, 0, 0]; i < as.length || j < bs.length; ) {
    const [a, b] = [as[i], bs[j]];
    const edgeOf = (span: Span | undefined): number =>
      span === undefined ? Infinity : span.start <= start ? span.end : span.start;
    const end = Math.min(edgeOf(a), edgeOf(b));
    const [was, is] = [a && a.start <= start ? a : undefined, b && b.start <= start ? b : undefined];
    if (was ?? is) visit({ start, end }, was, is);
    [i, j, start] = [i + Number(a?.end === end), j + Number(b?.end === end), end];
  }
}
