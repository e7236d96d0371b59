/** The words of a command as one line, from which a POSIX shell reads the same words. */
export function quoted(command: readonly (string | number)[]): string {
  return command.map((word) => `'${String(word).replaceAll("'", "'\\''")}'`).join(" ");
}
