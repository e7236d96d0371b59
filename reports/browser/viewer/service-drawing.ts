/** Draws what the clients got: the rate of requests with the outages, and the latency. */
import { lowerBound } from "../../../checkers/bisect.ts";
import { lasting } from "../../html/format.ts";
import { type Bin, binsOf, binWidth, LEVELS, QUANTILES } from "../../viewer/bins.ts";
import type { Kind, Service, Summary } from "../../viewer/service.ts";
import type { Period } from "./folds.ts";
import { type Model, OUTCOME_WORDS, OUTCOMES, seconds } from "./model.ts";
import { drawFrame, FOOT, HEAD, type Key, linearScale } from "./plot.ts";
import { box, dot, extentBetween, type Sheet, stroke, write } from "./sheet.ts";

/** With more operations in view, their dots are smaller, and only those that did not succeed can be selected. */
const CROWD = 5_000;
const WITHOUT_WAIT = "each attempt after sending; a study adds the wait before";

/** The bins of a window. If the file lacks an operation that would count in them, they come from the `summary`. */
export function binsIn(
  model: Model,
  kind: Kind,
  window: Period,
): { readonly bins: readonly Bin[]; readonly summary?: Summary } {
  const { operations, gaps, until: end } = model.data;
  const { summary } = kind;
  const width = binWidth(window.until - window.from, end / kind.count);
  // The outer bins reach beyond the window, and the last bin of a run is up to twice as wide.
  if (
    summary &&
    gaps.some(
      ({ from, ended }) =>
        from <= window.until + 2 * width && ended >= Math.min(end, window.from) - 2 * width,
    )
  )
    return {
      summary,
      bins: summary.bins.filter(({ from, until }) => from <= window.until && until >= window.from),
    };
  return {
    bins: binsOf({ ...operations, from: model.from }, { ...window, width, end }, isOfKind(model, kind)),
  };
}

function isOfKind({ data: { functions, operations } }: Model, { f }: Kind): (id: number) => boolean {
  return (id) => f === undefined || functions[operations.f[id] as number] === f;
}

export function drawService(sheet: Sheet, service: Service): void {
  const { view, model } = sheet;
  const { served, latency } = view.layout;
  const kind = service.kinds[view.kind] as Kind;
  const { bins, summary } = binsIn(model, kind, { from: view.from, until: view.from + view.span });
  if (served.height > 0) drawServed(sheet, service, kind, bins);
  const quantiles = view.hasQuantiles ? QUANTILES.map(({ name }, i): Key => [`━ ${name}`, `q${i}`]) : [];
  const [all, each] = model.data.isScheduled
    ? [WITHOUT_WAIT, WITHOUT_WAIT]
    : ["all requests", "each request, at the time when it was sent"];
  const caption = summary
    ? `${all}, in steps of ${lasting((model.data.until * 1e3) / (summary.levels[0]?.length ?? 1))}`
    : each;
  const low = Math.floor(Math.log10(service.fastest));
  const decades = Math.max(1, Math.ceil(Math.log10(service.slowest)) - low);
  const yOf = drawFrame(sheet, latency, "Latency", [...quantiles, [caption, "muted"]], {
    share: (took) => Math.max(0, Math.log10(took) - low) / decades,
    ticks: Array.from({ length: decades + 1 }, (_, i) => Number(`1e${low + i}`)),
    label: (took) => (took >= 1e6 ? `${took / 1e6} s` : `${took / 1e3} ms`),
  });
  if (summary) drawLevels(sheet, summary, yOf);
  else drawDots(sheet, kind, yOf);
  for (const [i, [, colour]] of [...quantiles.entries()].reverse())
    drawSteps(sheet, bins, colour, ({ latencies: { [i]: took } }) => (took === undefined ? took : yOf(took)));
  const textAt = (time: number): string =>
    [...service.outages, ...bins]
      .filter(({ from, until }) => from <= time && time < until)
      .map((each) => ("text" in each ? each.text : describeBin(each)))
      .join("\n");
  sheet.readouts.push({ top: served.top, height: served.height + latency.height, textAt });
}

function describeBin({ from, until, counts, latencies }: Bin): string {
  const outcomes = counts.map((count, type) => `${count} ${OUTCOME_WORDS[OUTCOMES[type as 0]]}`);
  const quantiles = latencies.map((took, i) => `${QUANTILES[i]?.name} ${lasting(took * 1e3)}`);
  return `${seconds(from)} to ${seconds(until)}: ${outcomes.join(", ")}\n${quantiles.join(", ")}`;
}

function drawServed(sheet: Sheet, { outages }: Service, { f }: Kind, bins: readonly Bin[]): void {
  const { view } = sheet;
  const { served } = view.layout;
  const rateOf = ({ from, until, counts }: Bin, type: number): number =>
    ((counts[type] as number) * 1e6) / (until - from);
  const most = Math.max(0, ...bins.flatMap((bin) => OUTCOMES.map((_, type) => rateOf(bin, type))));
  const steps = bins[0] ? `, in steps of ${lasting((bins[0].until - bins[0].from) * 1e3)}` : "";
  const caption = `${f === undefined ? "" : `${f} requests `}per second${steps}`;
  const keys = OUTCOMES.filter((_, type) => bins.some((bin) => rateOf(bin, type) > 0)).map(
    (name): Key => [`━ ${OUTCOME_WORDS[name]}`, name],
  );
  const yOf = drawFrame(sheet, served, "Requests", [...keys, [caption, "muted"]], linearScale(most, "/s"));
  for (const bin of bins) {
    const [left, right, y] = [
      Math.round(view.x(bin.from)),
      Math.round(view.x(bin.until)),
      yOf(rateOf(bin, 0)),
    ];
    box(sheet, "ok", 0.12, left, y, right - left, yOf(0) - y);
  }
  for (const type of [2, 1, 0] as const)
    drawSteps(sheet, bins, OUTCOMES[type], (bin) =>
      type > 0 && bin.counts[type] === 0 ? undefined : yOf(rateOf(bin, type)),
    );
  const underline = ({ from, until }: Period, colour: string): void => {
    const [left, wide] = extentBetween(view, from, until);
    box(sheet, colour, 1, left, yOf(0) + 2, wide, FOOT - 3);
  };
  const seen = outages.filter(({ from, until }) => from <= view.from + view.span && until >= view.from);
  for (const [rank, outage] of seen.sort((a, b) => b.until - b.from - (a.until - a.from)).entries()) {
    underline(outage, "invalid");
    for (const part of outage.unavoidable) underline(part, "muted");
    const [left, wide] = extentBetween(view, outage.from, outage.until);
    const x = left + wide / 2;
    const anchor = x < view.labels + 70 ? 0 : x > view.width - 70 ? 1 : 0.5;
    if (rank < view.width / 400)
      write(sheet, "invalid", outage.label, x, served.top + HEAD + 2, { anchor, hidesLines: true });
  }
}

/** A line that is level across each bin, and interrupted where a bin has no value. */
function drawSteps(
  sheet: Sheet,
  bins: readonly Bin[],
  colour: string,
  yOf: (bin: Bin) => number | undefined,
): void {
  const pieces: number[][] = [[]];
  for (const bin of bins) {
    const [y, [left, wide]] = [yOf(bin), extentBetween(sheet.view, bin.from, bin.until, 0)];
    if (y === undefined) pieces.push([]);
    else pieces.at(-1)?.push(left, y, left + wide, y);
  }
  for (const piece of pieces) stroke(sheet, colour, 1.4, piece);
}

/** Dots that coincide are drawn once, and those of failures last. */
function drawDots(sheet: Sheet, kind: Kind, yOf: (took: number) => number): void {
  const { p, view, model } = sheet;
  const { took, type } = model.data.operations;
  const starts = model.from.subarray(0, model.count);
  const [first = 0, end = 0] = [view.from, view.from + view.span].map((edge) =>
    lowerBound(starts, (time) => time < edge),
  );
  const [isOwn, isCrowded] = [isOfKind(model, kind), end - first > CROWD];
  for (const [outcome, colour] of OUTCOMES.entries()) {
    const drawn = new Set<number>();
    const alpha = view.hasQuantiles ? 0.2 : outcome === 0 ? 0.55 : 0.9;
    for (let id = first; id < end; id++) {
      if (type[id] !== outcome || (took[id] as number) < 0 || !isOwn(id)) continue;
      const x = view.x(starts[id] as number);
      const y = yOf(took[id] as number);
      if (drawn.size === drawn.add(((x >> 1) << 16) + (y >> 1)).size) continue;
      p.globalAlpha = alpha;
      if (isCrowded && outcome === 0) box(sheet, colour, alpha, x - 1, y - 1, 2, 2);
      else {
        dot(sheet, colour, x, y, outcome === 2 || end - first < 200 ? 2.4 : 1.5);
        sheet.spots.push({ id, x1: x, y1: y, x2: x, y2: y, reach: 0 });
      }
    }
  }
  p.globalAlpha = 1;
}

function drawLevels(sheet: Sheet, { levels }: Summary, yOf: (took: number) => number): void {
  const { view, model } = sheet;
  const yOfLevel = (level = 0): number => yOf(Math.exp((level / LEVELS) * Math.LN10));
  for (const [outcome, columns] of levels.entries()) {
    const xOf = (column: number): number => Math.round(view.x((column * model.data.until) / columns.length));
    const alpha = view.hasQuantiles ? 0.2 : outcome === 0 ? 0.55 : 0.9;
    for (const [column, edges] of columns.entries()) {
      const [left, right] = [Math.max(0, xOf(column)), Math.min(view.width, xOf(column + 1))];
      for (let i = 0; i < edges.length && left <= right; i += 2) {
        const top = yOfLevel(edges[i + 1]);
        box(
          sheet,
          OUTCOMES[outcome as 0],
          alpha,
          left,
          top,
          right - left || 1,
          Math.max(2, yOfLevel(edges[i]) - top),
        );
      }
    }
  }
}
