/** What the output of the command line offers, without its wording. */

/** Flags ("-w", "--workload") and the values that flags and arguments are limited to ("edn") in a `--help`. */
export function offeredBy(help: string): string[] {
  const options = [...help.matchAll(/^ {2}(?:(-\w), )?(--[\w-]+)(?: ([<[]))?/gm)];
  const flags = options.flatMap(([, short, long, value]) =>
    [short, long].flatMap((flag) => (flag === undefined ? [] : value === undefined ? flag : `${flag}=`)),
  );
  const choices = [...help.matchAll(/\(choices:([^)]*)\)/g)].flatMap(([, list = ""]) =>
    [...list.matchAll(/"([^"]+)"/g)].map(([, choice = ""]) => choice),
  );
  return [...new Set([...flags, ...choices])];
}

/** The first word of each line. */
export function namesIn(list: string): string[] {
  return list.split("\n").flatMap((line) => /\S+/.exec(line) ?? []);
}
