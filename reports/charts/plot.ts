/**
 * Draws plots over the time of a run. The marks are SVG paths that stretch to any width, and the labels are HTML beside
 * them, so that one drawing serves a phone and a wide screen with text of the same size.
 */
import type { Nanos } from "../../core/history/op.ts";
import { type Content, type Html, html } from "../html/html.ts";

/** The coordinates of paths run from 0 to these. */
export const WIDTH = 1_000;
const HEIGHT = 200;
const MOST_TIME_TICKS = 6;
/** A path of dots with more strokes than this is drawn again on a coarser grid. */
const MOST_STROKES = 1_200;

export interface Axis {
  /** Where a value lies, from 0 at the start of the axis to 1 at its end. */
  share(value: number): number;
  readonly ticks: readonly number[];
  label(value: number): string;
}

export interface Axes {
  /** In seconds. */
  readonly x: Axis;
  readonly y: Axis;
}

export type Point = readonly [second: number, value: number];

export function timeAxis(until: Nanos): Axis {
  const end = until / 1e9;
  const ticks = multiples(roundStep(end / MOST_TIME_TICKS), end);
  return { share: (second) => second / end, ticks, label: (second) => `${second} s` };
}

/** From zero to a round number that is at least `most`. */
export function linearAxis(most: number, unit: string): Axis {
  const step = roundStep((most || 1) / 5);
  const top = Math.ceil((most || 1) / step) * step;
  return { share: (value) => value / top, ticks: multiples(step, top), label: (value) => `${value}${unit}` };
}

/** A logarithmic axis of milliseconds, between powers of ten. */
export function latencyAxis(least: number, most: number): Axis {
  const low = Math.floor(Math.log10(least));
  const decades = Math.max(1, Math.ceil(Math.log10(most)) - low);
  const every = Math.ceil(decades / 7);
  return {
    share: (ms) => (Math.log10(ms) - low) / decades,
    ticks: multiples(every, decades).map((decade) => powerOfTen(low + decade)),
    label: (ms) => (ms >= 1_000 ? `${ms / 1_000} s` : `${ms} ms`),
  };
}

/** The least number of the form 1, 2 or 5 times a power of ten that is at least `least`. */
function roundStep(least: number): number {
  const power = powerOfTen(Math.floor(Math.log10(least)));
  return power * ([1, 2, 5].find((factor) => factor * power >= least) ?? 10);
}

function powerOfTen(exponent: number): number {
  return Number(`1e${exponent}`);
}

function multiples(step: number, until: number): number[] {
  return Array.from({ length: Math.floor(tidy(until / step)) + 1 }, (_, i) => tidy(i * step));
}

/** Removes the rounding error of a product such as 3 × 0.1. */
function tidy(value: number): number {
  return Number(value.toPrecision(12));
}

export function xOf(axis: Axis, second: number): number {
  return Math.round(WIDTH * Math.min(1, Math.max(0, axis.share(second))));
}

function yOf(axis: Axis, value: number): number {
  return Math.round(HEIGHT * (1 - axis.share(value)));
}

export function percent(share: number): string {
  return `${Math.round(share * 1_000) / 10}%`;
}

/**
 * A dot for each point. Dots that fall on one cell of a grid are drawn once, and those above each other as one stroke,
 * so a million points take little more room than a thousand, and no outlier is lost.
 */
export function dots({ x, y }: Axes, points: readonly Point[], colour: string): Html {
  const cells = new Set(points.map(([second, value]) => xOf(x, second) * WIDTH + yOf(y, value)));
  for (let size = 1; ; size++) {
    const snap = (place: number): number => Math.round(place / size) * size;
    const coarse = new Set(
      [...cells].map((cell) => snap(Math.floor(cell / WIDTH)) * WIDTH + snap(cell % WIDTH)),
    );
    const strokes = [...coarse].filter((cell) => !coarse.has(cell - size));
    if (strokes.length > MOST_STROKES) continue;
    const path = strokes.map((top) => {
      let length = 0;
      while (coarse.has(top + length + size)) length += size;
      return `M${Math.floor(top / WIDTH)} ${top % WIDTH}v${length}`;
    });
    return html`<path class="dots" stroke="${colour}" d="${path.join("")}"/>`;
  }
}

/** A line through the points. It is interrupted where one is undefined. */
export function line({ x, y }: Axes, points: readonly (Point | undefined)[], colour: string): Html {
  const places = points.map((point) => point && ([xOf(x, point[0]), yOf(y, point[1])] as const));
  const path = places.map((place, i) => {
    if (place === undefined) return "";
    const [[left, top], before] = [place, places[i - 1]];
    if (before === undefined) return `M${left} ${top}`;
    if (top === before[1]) return left === before[0] ? "" : `H${left}`;
    return left === before[0] ? `V${top}` : `L${left} ${top}`;
  });
  return html`<path stroke="${colour}" d="${path.join("")}"/>`;
}

/** A drawing that is stretched to the element around it. */
export function stretched(content: Content): Html {
  return html`<svg viewBox="0 0 ${WIDTH} ${HEIGHT}" preserveAspectRatio="none" aria-hidden="true">${content}</svg>`;
}

/** The path of a rectangle of the whole height. */
export function column(left: number, right: number): string {
  return `M${left} 0H${right}V${HEIGHT}H${left}z`;
}

/** Marks on a grid, with the labels of both axes. */
export function plotArea({ x, y }: Axes, marks: Content): Html {
  const grid = [
    ...y.ticks.map((tick) => `M0 ${yOf(y, tick)}H${WIDTH}`),
    ...x.ticks.map((tick) => `M${xOf(x, tick)} 0V${HEIGHT}`),
  ];
  const labels = [
    y.ticks.map(
      (tick) => html`<span class="y" style="bottom:${percent(y.share(tick))}">${y.label(tick)}</span>`,
    ),
    x.ticks.map(
      (tick) => html`<span class="x" style="left:${percent(x.share(tick))}">${x.label(tick)}</span>`,
    ),
  ];
  return html`<div class="area">${stretched([html`<path class="grid" d="${grid.join("")}"/>`, marks])}${labels}</div>`;
}

/** A dashed line that marks a moment. */
export function verticalLine(x: Axis, second: number): Html {
  return html`<path class="phase" d="M${xOf(x, second)} 0V${HEIGHT}"/>`;
}
