/** The open findings that no finished night shows: those of hunts, explorations, sweeps and interrupted nights. */
import { join } from "node:path";
import { unlessThrown } from "../../core/attempt.ts";
import { counted } from "../../reports/html/format.ts";
import { type Html, html, shortened } from "../../reports/html/html.ts";
import { table } from "../../reports/html/section.ts";
import { PAGE } from "../campaign/output/files.ts";
import { type LinkTo, minute } from "../campaign/output/page.ts";
import { mentionsIn } from "../campaign/stored-findings.ts";
import { NIGHTS } from "../campaign/suite/suite.ts";
import { ACCEPTED, readAccepted } from "../findings/accepted.ts";
import { type FindingRecord, FindingRecords } from "../findings/records.ts";
import { hasLapsed } from "../findings/regression.ts";
import { problemOf } from "../store/stored-json.ts";

interface Sighting {
  readonly id: string | undefined;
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
    .flatMap((id) => unlessThrown(() => records.read(id)) ?? []);
  const damaged = [
    ...records.unreadable().map(({ problem }) => problem),
    problemOf(ACCEPTED, readAccepted) ?? [],
  ].flat();
  const open = all.filter(({ gone }) => gone === undefined);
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
${damaged.map((problem) => html`<p><span class="badge unknown">unreadable</span> ${problem}</p>`)}</header>`;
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
  return mentionsIn(store, NIGHTS).map(({ id, directory: { path }, stored, shrunk = stored }) => {
    const linkTo = linksOf(path);
    return { id, page: linkTo(join(path, PAGE)), report: shrunk && linkTo(shrunk) };
  });
}
