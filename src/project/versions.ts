/** Whether an installed version of a package is one that a range of npm or of Python allows. */

const RELEASE = /^v?(\d+(?:\.\d+)*)(?:\.post\d+|\+[\w.-]+)?$/;
const BOUND = /^(===?|!=|~=|[<>]=?|[=^~]|)v?(\d+(?:\.\d+)*)((?:\.[*x])*)$/;

/**
 * True only if the range surely excludes the version, so it is false for a tag, a URL or a prerelease. Python takes the
 * version 2 for 2.0.0, and npm for any 2.x.
 */
export function excludes(range: string, version: string, dialect: "npm" | "python"): boolean {
  const found = RELEASE.exec(version)?.[1]?.split(".").map(Number);
  if (found === undefined) return false;
  return range.split("||").every((choice) => {
    const words = choice.replace(/(?<=[=<>~^])\s+/g, "").match(/[^\s,]+/g) ?? [];
    const bounds = words.map((word) => BOUND.exec(word));
    return !bounds.includes(null) && bounds.some((bound) => !holds(bound as RegExpExecArray, found, dialect));
  });
}

function holds(
  [, operator, digits = "", wildcard]: RegExpExecArray,
  found: number[],
  dialect: string,
): boolean {
  const named = digits.split(".").map(Number);
  /** Compares the first `length` numbers of the two versions. */
  const compared = (length: number): number =>
    Array.from({ length }, (_, i) => (found[i] ?? 0) - (named[i] ?? 0)).find(Boolean) ?? 0;
  const order = compared(wildcard || dialect === "npm" ? named.length : Math.max(named.length, found.length));
  switch (operator) {
    case "<":
      return order < 0;
    case "<=":
      return order <= 0;
    case ">":
      return order > 0;
    case ">=":
      return order >= 0;
    case "!=":
      return order !== 0;
    case "~=":
      return order >= 0 && compared(named.length - 1) === 0;
    case "~":
      return order >= 0 && compared(Math.min(2, named.length)) === 0;
    case "^":
      return order >= 0 && compared(named.findIndex(Boolean) + 1 || named.length) === 0;
    default:
      return order === 0;
  }
}
