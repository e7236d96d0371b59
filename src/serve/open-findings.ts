/** The open findings that no finished night shows: those of hunts, explorations, sweeps and interrupted nights. */
import { join } from "node:path";
import { z } from "zod";
import { unlessThrown } from "../../core/attempt.ts";
import { counted } from "../../reports/html/format.ts";
import { type Html, html, shortened } from "../../reports/html/html.ts";
import { table } from "../../reports/html/section.ts";
import { PAGE } from "../campaign/output/files.ts";
import { type LinkTo, minute } from "../campaign/output/page.ts";
import { INTERRUPTED_NIGHTS, NIGHTS, SUITES } from "../campaign/suite/output.ts";
import { readAccepted } from "../findings/accepted.ts";
import { type FindingRecord, FindingRecords } from "../findings/records.ts";
import { hasLapsed } from "../findings/regression.ts";
import { CampaignFiles, namesBelow } from "../store/campaign-files.ts";

const Run = z.object({ report: z.string() }).optional();
const Listed = z.array(z.object({ id: z.string().optional(), shrunk: Run, stored: Run })).default([]);
/** What the outcomes of all campaigns have in common. */
const Outcome = z.object({ findings: Listed, earlier: Listed, tracked: Listed });
const SHELVES = [
  SUITES,
  INTERRUPTED_NIGHTS,
  ...["hunts", "explorations"].map((folder) => ({ folder, file: SUITES.file })),
];

interface Sighting {
  readonly id: string | undefined;
  /** The name of its campaign's directory, which begins with the time. */
  readonly time: string;
  readonly page: string | undefined;
  readonly report: string | undefined;
}

/** Undefined if there is none besides those that are `shown`. */
export function openFindings(
  store: string,
  shown: ReadonlySet<string>,
  linksOf: (campaign: string) => LinkTo,
): Html | undefined {
  const records = new FindingRecords(store);
  const all = unlessThrown(() => records.ids(), [])
    .filter((id) => !shown.has(id))
    .map((id) => ({ id, record: unlessThrown(() => records.read(id)) }));
  const damaged = all.flatMap(({ id, record }) => (record ? [] : id));
  const open = all.flatMap(({ record }) => (record && record.gone === undefined ? record : []));
  if (open.length + damaged.length === 0) return undefined;
  const sightings = sightingsIn(store, linksOf);
  const accepted = unlessThrown(() => readAccepted(), []);
  const isAccepted = (record: FindingRecord): boolean =>
    accepted.some((entry) => entry.id === record.id && !hasLapsed(entry, record));
  const rows = open
    .sort((a, b) => Number(isAccepted(a)) - Number(isAccepted(b)) || b.last.localeCompare(a.last))
    .map((record) =>
      rowOf(
        record,
        isAccepted(record),
        sightings.filter(({ id }) => id === record.id),
      ),
    );
  return html`<header class="nights ${open.every(isAccepted) ? "unknown" : "invalid"}">
<h1>${counted(open.length, shown.size > 0 ? "other open finding" : "open finding")}</h1>
${rows.length > 0 ? table(["State", "Finding", "Since", "Last seen"], rows) : undefined}
${damaged.map((id) => html`<p>The record of <code>${id}</code> is damaged.</p>`)}</header>`;
}

function rowOf(record: FindingRecord, isAccepted: boolean, sightings: readonly Sighting[]): Html {
  const { id, system, backend, patterns, first, last, by = "" } = record;
  const linked = (address: string | undefined, text: string): Html =>
    address ? html`<a class="item" href="${address}">${text}</a>` : html`${text}`;
  const [label, tone] = isAccepted ? ["accepted", "unknown"] : ["open", "invalid"];
  return html`<tr class="${tone}"><td><span class="badge ${tone}">${label}</span></td>
<td class="value">${linked(sightings.find(({ report }) => report)?.report, shortened(record.headline, 240))}<br><span class="muted"><code>${id}</code> ${patterns[0]?.signature}; ${system}, ${backend}</span></td>
<td>${minute(first)}</td><td>${minute(last)}<br>${linked(sightings[0]?.page, by)}</td></tr>\n`;
}

/** In the recent campaigns, the newest first. */
function sightingsIn(store: string, linksOf: (campaign: string) => LinkTo): Sighting[] {
  const all = SHELVES.flatMap(({ folder, file }) =>
    namesBelow(store, folder)
      .flatMap((subject) => CampaignFiles.below(store, folder, subject).slice(0, NIGHTS))
      .flatMap((directory) => {
        const linkTo = linksOf(directory.path);
        const page = linkTo(join(directory.path, PAGE));
        const outcome = directory.outcome({ folder, file, parse: Outcome.parse });
        const findings = outcome ? Object.values(outcome).flat() : [];
        return findings.map(({ id, stored, shrunk = stored }) => ({
          id,
          time: directory.name,
          page,
          report: shrunk && linkTo(shrunk.report),
        }));
      }),
  );
  return all.sort((a, b) => b.time.localeCompare(a.time));
}
