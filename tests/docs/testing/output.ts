/** Compares the output that a page shows with what a command has printed. */

/** Ids, hashes and numbers differ between machines and builds, and so does the padding around them. */
function masked(line: string): string {
  return line
    .replace(/\bF-[\da-f]{6}\b|\b(?:[\da-f]{7}|[\da-f]{16,})\b|\d+(?:\.\d+)?/g, "0")
    .replace(/\s+/g, " ")
    .trim();
}

/** The shown lines that were not printed in this order. A page may leave out lines, and "…" stands for any text. */
export function unprinted(shown: string, printed: string): string[] {
  let rest = printed.split("\n").map(masked);
  return shown.split("\n").filter((line) => {
    const parts = masked(line).split(/ ?… ?/);
    if (parts.every((part) => part === "")) return false;
    const literals = parts.map(RegExp.escape);
    const pattern = new RegExp(`^${literals.join(".*")}$`);
    const at = rest.findIndex((each) => pattern.test(each));
    rest = rest.slice(at + 1);
    return at < 0;
  });
}
