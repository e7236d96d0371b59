/** Numbers for the processes of a recorded history, which may have names and may go on after an unknown outcome. */
import { type Json, NEMESIS, type Process } from "../op.ts";
import { excerpt, FormatError } from "./text-source.ts";

/** While a history is read, numbers from here on stand for processes that will get theirs in the end. */
const PROVISIONAL = 1 << 29;
/** Names that a note lists. */
const LISTED = 8;

export function isNemesis(process: Json | undefined): boolean {
  return process === NEMESIS || (typeof process === "string" && /^:?nemesis/i.test(process));
}

export class Processes {
  /** For each recorded name, the process that it is at the moment, unless that is its own number. */
  readonly #current = new Map<string | number, Process>();
  /** For each provisional number, the recorded name. */
  readonly #names: (string | number)[] = [];
  /** Those that ended with an unknown outcome: their names go on as new processes. */
  readonly #retired = new Set<Process>();
  #reused = false;

  /** The process of a client's event; one that is missing is 0. Throws FormatError. */
  of(recorded: Json | undefined, invokes: boolean): Process {
    if (this.#names.length === 0 && isSmall(recorded) && !(invokes && this.#retired.has(recorded)))
      return recorded;
    const name = nameOf(recorded);
    const known = this.#current.get(name) ?? (isSmall(name) ? name : undefined);
    if (known !== undefined && !(invokes && this.#retired.has(known))) return known;
    this.#reused ||= known !== undefined;
    const process = PROVISIONAL + this.#names.push(name) - 1;
    this.#current.set(name, process);
    return process;
  }

  retire(process: Process): void {
    this.#retired.add(process);
  }

  /** As it was recorded. */
  name(process: Process): string {
    return String(this.#names[process - PROVISIONAL] ?? process);
  }

  /** Replaces provisional numbers by free ones, if possible that which ends the name. Gives notes for the reader. */
  settle(column: Int32Array): readonly string[] {
    if (this.#names.length === 0) return [];
    const taken = new Set(column.filter((process) => process < PROVISIONAL));
    const wished = this.#names.map((name) => {
      const number = Number(/\d+$/.exec(String(name))?.[0]);
      if (!isSmall(number) || taken.has(number)) return undefined;
      taken.add(number);
      return number;
    });
    let next = 0;
    for (const number of taken) next = Math.max(next, number + 1);
    const numbers = wished.map((number) => number ?? next++);
    column.forEach((process, row) => {
      if (process >= PROVISIONAL) column[row] = numbers[process - PROVISIONAL] as number;
    });
    const pairs = this.#names.slice(0, LISTED).map((name, i) => `${numbers[i]} is ${name}`);
    const why = this.#reused ? "; a client that continues after an unknown outcome is a new process" : "";
    return [`Processes: ${pairs.join(", ")}${this.#names.length > LISTED ? ", …" : ""}${why}.`];
  }
}

function isSmall(name: Json | undefined): name is number {
  return typeof name === "number" && Number.isInteger(name) && name >= 0 && name < PROVISIONAL;
}

function nameOf(recorded: Json | undefined): string | number {
  if (recorded === undefined || recorded === null) return 0;
  if (typeof recorded === "number") return recorded;
  if (typeof recorded === "string")
    return /^\d{1,15}$/.test(recorded.trim()) ? Number(recorded) : recorded.trim();
  throw new FormatError(`a process is a number or a name, not ${excerpt(recorded)}`);
}
