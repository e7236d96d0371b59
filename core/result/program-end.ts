/** The parts of the reason with which every backend records the end of a program. A stored run has only that reason. */

export interface ProgramEnd {
  /** Such as "exit code 1" or "signal SIGABRT". */
  readonly exit: string;
  /** What the program has logged last. */
  readonly words: string;
}

/** Undefined for an exception of simulated code, and for an exit without a quotation. */
export function programEndIn(reason: string): ProgramEnd | undefined {
  const [, exit, words = ""] = /^ended by itself \((.*?)\): (.*)/s.exec(reason) ?? [];
  return exit === undefined ? undefined : { exit, words };
}
