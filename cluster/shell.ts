/**
 * Quotes a command as one line for a POSIX shell.
 *
 * @example
 * shellLine(["echo", "two words"]); // 'echo' 'two words'
 */
export function quoted(command: readonly (string | number)[]): string {
  return command.map((word) => `'${String(word).replaceAll("'", "'\\''")}'`).join(" ");
}
