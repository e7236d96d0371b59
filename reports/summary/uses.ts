/** How often a search has used each fault, request and operation, so that five snapshots do not look like a thorough test. */
import { amount, counted } from "../html/format.ts";
import { countTile, type Tile } from "../html/frame.ts";
import { type Html, html, shortened } from "../html/html.ts";

interface Use {
  readonly kind: keyof typeof KINDS;
  readonly name: string;
  readonly workload?: string;
  readonly count: number;
}

const KINDS = {
  request: ["Operator's requests", "took effect"],
  fault: ["Faults", "took effect"],
  operation: ["Operations", "succeeded"],
} as const;

/** Something that was used fewer times has met few of the other faults and operations. */
export const RARE = 20;
/** How many entries of a kind a page shows without a click, and how many characters the names in a line may take. */
const MOST = { entries: 48, characters: 56 };

export const USES_STYLE = `
.uses h3{margin:14px 0 4px;font-size:14px}.uses h3 span{font-weight:400;margin-left:6px}.uses p{margin:0 0 4px}.uses p.muted{margin:12px 0 0}
.uses ul{columns:19rem;column-gap:36px;list-style:none;margin:0;padding:0}
.uses li{display:grid;grid-template-columns:minmax(0,1fr) 5rem 6rem;gap:8px;align-items:center;margin:0;padding:2px 0;border-bottom:1px solid var(--rule);break-inside:avoid;overflow-wrap:anywhere}
.uses li>span+span{text-align:right;font-variant-numeric:tabular-nums;white-space:nowrap}
.uses i{height:8px;border-radius:2px;background:var(--muted);opacity:.55}`;

/** The rarest first. An operation is named with its workload if there are several. */
function ranked(uses: readonly Use[]): Use[] {
  const isAmbiguous = new Set(uses.flatMap(({ workload }) => workload ?? [])).size > 1;
  return uses
    .map((use) => (isAmbiguous && use.workload ? { ...use, name: `${use.name} in ${use.workload}` } : use))
    .sort((a, b) => a.count - b.count);
}

function countOf(kind: string, uses: readonly Use[]): number {
  return uses.reduce((sum, use) => sum + (use.kind === kind ? use.count : 0), 0);
}

export function injectionTiles(uses: readonly Use[]): (Tile | undefined)[] {
  return [countTile(countOf("fault", uses), "fault", " took effect")];
}

export function usesFigure(uses: readonly Use[]): Html | undefined {
  if (uses.length === 0) return undefined;
  const all = ranked(uses);
  const groups = Object.entries(KINDS).map(([kind, [title, verb]]) => {
    const own = all.filter((use) => use.kind === kind);
    if (own.length === 0) return undefined;
    // Requests and faults share a scale, since the reader compares them.
    const most = all.findLast((use) => (use.kind === "operation") === (kind === "operation"))?.count ?? 0;
    const entries = own.filter(({ count }) => count > 0).map((use) => entryOf(use, most));
    const unused = own.flatMap(({ name, count }) => (count === 0 ? name : [])).join(", ");
    const never = unused && html`<p><b class="toned unknown">Never:</b> ${unused}</p>`;
    const rest = entries.splice(MOST.entries);
    const more = html`<details><summary>${rest.length} more</summary><ul>${rest}</ul></details>`;
    return html`<h3>${title} <span class="muted">${amount(countOf(kind, uses))} ${verb}</span></h3>${never}<ul>${entries}</ul>${rest.length > 0 ? more : undefined}`;
  });
  return html`<div class="uses">${groups}<p class="muted">The counts cover all scripts and random runs that reached a verdict. Counts below ${RARE} are highlighted.</p></div>`;
}

function entryOf({ name, count }: Use, most: number): Html {
  const width = Math.max(2, Math.round((100 * count) / most));
  const figure = count < RARE ? html`<b class="toned unknown">only ${count}</b>` : amount(count);
  return html`<li><span>${name}</span><span>${figure}</span><i style="width:${width}%"></i></li>`;
}

/** "snapshot (5 times), compact (once) and 3 more", if anything was rare. The scope names what was never used, with the reason. */
export function hardlyUsed(uses: readonly Use[]): string | undefined {
  const rare = ranked(uses).filter(({ count }) => count > 0 && count < RARE);
  const names = Object.keys(KINDS)
    .flatMap((kind) => rare.filter((use) => use.kind === kind))
    .map(
      ({ name, count }) =>
        `${shortened(name, MOST.characters)} (${count === 1 ? "once" : counted(count, "time")})`,
    );
  const shown = names.filter((_, i) => i === 0 || names.slice(0, i + 1).join("").length <= MOST.characters);
  const rest = names.length - shown.length;
  return names.length === 0 ? undefined : `${shown.join(", ")}${rest > 0 ? ` and ${rest} more` : ""}`;
}
