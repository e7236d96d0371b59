/** The chart of a cell's last nights: a square for the state of each night, under a line for one of its figures. */

import { counted } from "../../../reports/html/format.ts";
import { type Html, html } from "../../../reports/html/html.ts";
import { commitName } from "../../store/commit.ts";
import { minute } from "../output/page.ts";
import { toneOf } from "../output/summary.ts";
import { FIGURES, measureOf } from "./figures.ts";
import { NIGHTS, WATCHED, type Watched } from "./suite.ts";
import type { CellState, CellSummary } from "./summary.ts";
import { type Methods, methodOf } from "./trend/methods.ts";
import type { NightName, Slowdown } from "./trend.ts";

/** A night, and what the cell did in it. */
export interface CellNight extends NightName {
  readonly cell: CellSummary | undefined;
  readonly methods?: Methods | undefined;
}

/** In the units of the drawing: the width of a night, the line's range, the squares' top, and the labels' baseline. */
const [STEP, TOP, BOTTOM, SQUARES, LABELS] = [10, 16, 50, 53, 73];
const WIDTH = STEP * NIGHTS;
/** The room that a commit's label needs. */
const LABEL_WIDTH = 90;

export const CELL_CHART_STYLE = `
svg.nights{display:block;width:300px;max-width:100%;height:auto;overflow:visible;font:10.5px system-ui,sans-serif}
svg.nights text{fill:var(--muted)}svg.nights .end{text-anchor:end}svg.nights .commit{font-family:var(--mono)}
svg.nights .state{fill:var(--tone,var(--line))}svg.nights .whole{fill:transparent}svg.nights g:hover .whole{fill:var(--ok-soft)}
svg.nights .axis{stroke:var(--line)}svg.nights polyline{fill:none;stroke:var(--ok);stroke-width:1.5}svg.nights circle{fill:var(--ok)}
svg.nights .cause{fill:var(--unknown);opacity:.25}svg.nights text.slower{fill:var(--unknown);font-weight:700}`;

export const CELL_CHART_LEGEND: Html = html`<p class="muted">Under "Last nights", each square is one run of the suite, with the newest on the right. A green square means that the test passed, and a tall red square that it failed. The blue dots show the figure that is named above the chart, on the scale at its top right. Point at a square for its date and result.</p>`;

/** A square differs in height as well as in colour. */
const HEIGHTS: { readonly [state in CellState]?: number } = { valid: 4, invalid: 9, broken: 9 };

/** `nights` are oldest first, and end with tonight. The line shows a figure that has become worse, if one has. */
export function cellChart(nights: readonly CellNight[], slowdown: Slowdown | undefined): Html {
  const tonight = nights.at(-1)?.cell;
  const isMeasured = tonight?.tested?.kind === "plan";
  const figure =
    slowdown?.figure ?? WATCHED.find((each) => isMeasured && tonight.figures?.medians[each] !== undefined);
  const values = nights.map(({ cell, methods }) => {
    if (figure !== undefined && methodOf(figure, methods) !== methodOf(figure, nights.at(-1)?.methods))
      return undefined;
    if (cell?.tested?.digest !== tonight?.tested?.digest) return undefined;
    return figure === undefined ? cell?.figures?.runs : cell?.figures?.medians[figure];
  });
  const most = Math.max(0, ...values.map((value) => value ?? 0));
  const left = (i: number): number => WIDTH - STEP * (nights.length - i);
  const pointOf = (value: number, i: number): [number, number] => [
    left(i) + STEP / 2,
    Number((BOTTOM - ((BOTTOM - TOP) * value) / (most || 1)).toFixed(1)),
  ];
  const columns = nights.map((night, i) => {
    const [value, state] = [values[i], night.cell?.state ?? "not run"];
    const [x, y] = value === undefined ? [] : pointOf(value, i);
    const tone = state === "not run" || state === "impossible" ? "" : toneOf(state);
    const title = [
      minute(night.started),
      night.commit && commitName(night.commit),
      state,
      inWords(figure, value),
    ];
    return html`<g class="${tone}"><title>${title.filter(Boolean).join(", ")}</title><rect class="whole" x="${left(i)}" y="${TOP - 3}" width="${STEP}" height="${LABELS - TOP - 7}"/><rect class="state" x="${left(i) + 1}" y="${SQUARES}" width="${STEP - 2}" height="${HEIGHTS[state] ?? 6}"/>${x && html`<circle cx="${x}" cy="${y}" r="1.8"/>`}</g>`;
  });
  const points = values.flatMap((value, i) => (value === undefined ? [] : pointOf(value, i).join(",")));
  const name = `${figure === undefined ? "runs" : FIGURES[figure].name}, ${counted(nights.length, "night")}`;
  const scale = most === 0 ? "" : `0 to ${figure === undefined ? most : measureOf(figure, most)}`;
  const [good = -1, bad = -1] = (slowdown?.between ?? []).map(({ started }) =>
    nights.findIndex((night) => night.started === started),
  );
  const cause =
    good < 0 || bad < 0
      ? undefined
      : html`<rect class="cause" x="${left(good) + STEP / 2}" y="${TOP - 3}" width="${STEP * (bad - good)}" height="${BOTTOM - TOP + 3}"/>`;
  return html`<svg class="nights" viewBox="0 0 ${WIDTH} ${LABELS + 3}" role="img" aria-label="${name}"><text y="9">${name}</text><text class="end" x="${WIDTH}" y="9">${scale}</text><path class="axis" d="M0 ${BOTTOM}H${WIDTH}"/>${cause}${columns}<polyline points="${points.join(" ")}"/>${labelsOf(nights, cause ? bad : undefined, left)}</svg>`;
}

function inWords(figure: Watched | undefined, value: number | undefined): string | undefined {
  if (value === undefined) return undefined;
  return figure === undefined ? counted(value, "run") : `${FIGURES[figure].name} ${measureOf(figure, value)}`;
}

/** The commits of the first slower night, of tonight and of the first night, as far as their labels have room. */
function labelsOf(
  nights: readonly NightName[],
  slower: number | undefined,
  left: (i: number) => number,
): Html[] {
  const taken: number[] = [];
  return [slower ?? [], nights.length - 1, 0].flat().flatMap((i) => {
    const { started, commit } = nights[i] as NightName;
    const isAtEnd = left(i) > WIDTH - LABEL_WIDTH;
    const start = isAtEnd ? left(i) + STEP - LABEL_WIDTH : left(i);
    if (taken.some((other) => Math.abs(other - start) < LABEL_WIDTH)) return [];
    taken.push(start);
    const kinds = `commit${isAtEnd ? " end" : ""}${i === slower ? " slower" : ""}`;
    return html`<text class="${kinds}" x="${isAtEnd ? left(i) + STEP : start}" y="${LABELS}">${commit ? commitName(commit) : started.slice(0, 10)}</text>`;
  });
}
