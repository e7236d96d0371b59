/** The kinds of campaign, by their folders in a store. */

/** The folders of a store that have a directory SUBJECT/TIME for each campaign, and what such a campaign is called. */
export const NOUNS: ReadonlyMap<string, string> = new Map([
  ["suites", "suite"],
  ["tunings", "study"],
  ["comparisons", "comparison"],
  ["hunts", "hunt"],
  ["explorations", "exploration"],
]);

/** Such as "study timeouts", for a campaign's directory within its store. */
export function campaignName(path: string): string {
  const [folder = "", subject] = path.split("/");
  return `${NOUNS.get(folder) ?? "campaign"} ${subject}`;
}
