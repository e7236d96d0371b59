/** Whether an installed version of a package is one that a range of npm or of Python allows. */
import * as pep440 from "@renovatebot/pep440";
import semver from "semver";

/** True only if the range surely excludes the version, so it is false for a tag or a URL. */
export function excludes(range: string, version: string, dialect: "npm" | "python"): boolean {
  const { valid, validRange } = dialect === "npm" ? semver : pep440;
  if (!valid(version) || !validRange(range)) return false;
  return dialect === "npm"
    ? !semver.satisfies(version, range, { includePrerelease: true })
    : !pep440.satisfies(version, range, { prereleases: true });
}
