/** Paths within texts, such as commands, scripts and configurations. */

/** The characters of a path within a longer text. */
const LETTER = "[^\\s\"'`:,;=()<>|&*]";
export const PATH = new RegExp(`/(?!/)${LETTER}+`, "g");

/** Returns the function that replaces these paths in a text, also where they begin longer ones. */
export function relocation(places: ReadonlyMap<string, string>): (text: string) => string {
  const names = [...places.keys()].sort((a, b) => b.length - a.length);
  const escaped = names.map(RegExp.escape);
  // A project in /app is not meant by http://app or postgres://db/app.
  const pattern = new RegExp(
    `(?:(?<![\\w.-]|:/)|(?<=^-\\w))(?:${escaped.join("|")})(?:(?=/)|(?!${LETTER}))`,
    "g",
  );
  return (text) => text.replace(pattern, (name) => places.get(name) as string);
}
