/** Reads testdata/mistakes/services.mjs. */

/** For each service, a pattern that matches a mention of one of its marked lines. */
export function markedLines(source: string): ReadonlyMap<string, RegExp> {
  const services: { name: string; lines: number[] }[] = [];
  for (const [index, line] of source.split("\n").entries()) {
    const name = /^ {2}"([a-z-]+)": \{/.exec(line)?.[1];
    if (name) services.push({ name, lines: [] });
    if (line.endsWith("// !")) services.at(-1)?.lines.push(index + 1);
  }
  return new Map(
    services.map(({ name, lines }) => [name, new RegExp(`services.mjs:(${lines.join("|")})\\b`)]),
  );
}
