/** Modules keep the flags and the project of the running command. Tests run many commands in one process. */

const resets: (() => void)[] = [];

/** Has `reset` called before each command, so that none sees what an earlier one has set. */
export function beforeEachCommand(reset: () => void): void {
  resets.push(reset);
}

export function resetCommandState(): void {
  for (const reset of resets) reset();
}
