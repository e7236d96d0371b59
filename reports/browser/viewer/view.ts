/** What the lanes show, and where: the window of time, the place of each lane, and the selection. */

import type { Order } from "../../viewer/orders.ts";
import { type Fold, folded, foldsIn, unfolded } from "./folds.ts";
import { type Layout, layoutOf } from "./layout.ts";
import type { Model, Selection } from "./model.ts";

const NARROWEST = 50;
const ROOM_AT_END = 1.02;

/** Times are in microseconds. */
export interface View {
  /** The end of the whole run. */
  readonly end: number;
  from: number;
  span: number;
  width: number;
  /** The width of the lanes' labels. */
  labels: number;
  layout: Layout;
  /** 1 for the events that pass the filter. */
  passed: Uint8Array;
  selection: Selection | undefined;
  /** The events that belong with the selected one. */
  tied: ReadonlySet<number>;
  /** The steps of the first screen. */
  steps: readonly Step[];
  /** The linearization that is drawn, while its panel is open. */
  order: Order | undefined;
  /** They stay as they are while the reader pans and zooms. */
  folds: readonly Fold[];
  isFolding: boolean;
  /** The kind of operation that is plotted, as an index into the kinds of the service. */
  kind: number;
  hasQuantiles: boolean;
  /** The pixels between which the reader is dragging, to zoom. */
  brush: readonly [number, number] | undefined;
  x(time: number): number;
  timeAt(x: number): number;
  /** Shows a part of the run, with its idle time folded. The `margin` on each side is a share of it. */
  show(from: number, until: number, margin?: number): void;
  /** Moves the window by a share of its width. */
  pan(share: number): void;
  zoom(factor: number, around?: number): void;
}

export interface Step extends Selection {
  readonly number: string;
  readonly text: string;
  /** Whether it is the call that a fault hit. */
  readonly isFault: boolean;
}

export function viewOf(model: Model, moved: () => void): View {
  const end = model.data.until * ROOM_AT_END;
  const start = Math.min(0, model.data.rows[0]?.time ?? 0);
  const placeOf = (time: number): number => folded(view.folds, time);
  /** The window on the folded axis. */
  let [left, wide] = [0, end];
  // What happens at the very end needs room for its label.
  const last = (): number => placeOf(model.data.until) * ROOM_AT_END;
  const bounded = (length: number): number => Math.max(NARROWEST, Math.min(last(), length));
  const move = (to: number, length: number): void => {
    wide = bounded(length);
    left = Math.max(start, Math.min(last() - wide, to));
    view.from = unfolded(view.folds, left);
    view.span = unfolded(view.folds, left + wide) - view.from;
    moved();
  };
  const view: View = {
    end,
    from: 0,
    span: end,
    width: 0,
    labels: 0,
    layout: layoutOf(model),
    passed: new Uint8Array(model.from.length),
    selection: undefined,
    tied: new Set(),
    steps: [],
    order: undefined,
    folds: [],
    isFolding: true,
    kind: 0,
    hasQuantiles: false,
    brush: undefined,
    x: (time) => view.labels + ((placeOf(time) - left) / wide) * (view.width - view.labels),
    timeAt: (x) =>
      unfolded(view.folds, left + ((x - view.labels) / Math.max(1, view.width - view.labels)) * wide),
    show(from, until, margin = 0) {
      const window = { from: Math.max(start, from), until: Math.min(model.data.until, until) };
      const moments = [...view.steps, view.selection].flatMap((each) => each?.time ?? []);
      view.folds = view.isFolding ? foldsIn(model, window, moments) : [];
      const shown = view.folds.length > 0 ? window : { from, until };
      const length = placeOf(shown.until) - placeOf(shown.from);
      move(placeOf(shown.from) - margin * length, (1 + 2 * margin) * length);
    },
    pan: (share) => move(left + share * wide, wide),
    zoom(factor, around) {
      const [centre, length] = [
        around === undefined ? left + wide / 2 : placeOf(around),
        bounded(wide * factor),
      ];
      move(centre - ((centre - left) / wide) * length, length);
    },
  };
  return view;
}
