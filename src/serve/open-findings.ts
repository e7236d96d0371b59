/** The open findings that no finished night shows: those of hunts, explorations, sweeps and interrupted nights. */
import { unlessThrown } from "../../core/attempt.ts";
import { minute } from "../../reports/html/format.ts";
import type { Caveat, FindingRow } from "../../reports/serve/findings.ts";
import { mentionsIn } from "../campaign/stored-findings.ts";
import { NIGHTS } from "../campaign/suite/suite.ts";
import { findingsIn } from "../campaign/suite/summary.ts";
import { ACCEPTED, readAccepted } from "../findings/accepted.ts";
import { type FindingRecord, FindingRecords } from "../findings/records.ts";
import { readBugs } from "../findings/set/bug-set.ts";
import { readSaved, SAVED } from "../findings/set/saved.ts";
import { problemOf } from "../store/stored-json.ts";
import { campaignAddress, linksOf } from "./addresses.ts";
import type { SuiteNights } from "./nights.ts";

/** Leaves out what the latest nights of the `suites` show. The caveats name the files that cannot be read. */
export function openFindings(
  store: string,
  suites: readonly SuiteNights[],
): { readonly rows: readonly FindingRow[]; readonly caveats: readonly Caveat[] } {
  const shown = suites
    .flatMap(({ series }) => series[0]?.[0]?.outcome ?? [])
    .flatMap(findingsIn)
    .flatMap((each) => [each, ...(each.onRealBackends ?? [])])
    .flatMap(({ id, state }) => (state === "gone" ? [] : id));
  const records = new FindingRecords(store);
  const bugs = unlessThrown(() => readBugs(store).bugs) ?? unlessThrown(() => readBugs(store, []).bugs, []);
  const open = bugs
    .flatMap(({ stored }) => stored ?? [])
    .filter(({ id, gone }) => gone === undefined && !shown.includes(id));
  const damaged = [
    ...records.unreadable().map(({ problem }) => problem),
    problemOf(ACCEPTED, readAccepted) ?? [],
    problemOf(SAVED, readSaved) ?? [],
  ].flat();
  const mentions = open.length > 0 ? mentionsIn(store, NIGHTS) : [];
  const isAccepted = ({ id }: FindingRecord): boolean => bugs.some(({ acceptance }) => acceptance?.id === id);
  const rowOf = (record: FindingRecord): FindingRow => {
    const { id, headline, system, backend, patterns, first, last, by = "" } = record;
    const own = mentions.filter((each) => each.id === id);
    const [report] = own.flatMap(
      ({ directory, stored, shrunk = stored }) => (shrunk && linksOf(store, directory.path)(shrunk)) ?? [],
    );
    const href = own[0] && campaignAddress(store, own[0].directory.path);
    return {
      ...(isAccepted(record) ? { label: "accepted", tone: "unknown" } : { label: "open", tone: "invalid" }),
      id,
      headline,
      report,
      remarks: [patterns[0]?.signature ?? "", `${system}, ${backend}`],
      since: minute(first),
      seen: { last: minute(last), by: { text: by || (href ? "its page" : ""), href } },
    };
  };
  open.sort((a, b) => Number(isAccepted(a)) - Number(isAccepted(b)) || b.last.localeCompare(a.last));
  return { rows: open.map(rowOf), caveats: damaged.map((problem) => [`A file is unreadable: ${problem}`]) };
}
