/** What the lanes show, and where: the window of time, the place of each lane, and the selection. */

import { lowerBound } from "../../../checkers/bisect.ts";
import { groupBy } from "../../../core/history/group.ts";
import type { Order } from "../../viewer/orders.ts";
import { type Fold, folded, foldsIn, unfolded } from "./folds.ts";
import type { Model, Selection } from "./model.ts";

/** The heights of the axis, of a lane of faults, and of that of a node. */
export const [AXIS, FAULT, HOST] = [20, 18, 36];
const NARROWEST = 50;
const ROOM_AT_END = 1.02;
/** So many processes of the witness get a lane of their own. */
const MAX_OWN_LANES = 8;

interface Lane {
  /** Undefined for a client, whose name changes with its process. */
  readonly label: string | undefined;
  /** Operations that do not overlap, by time. */
  readonly ids: readonly number[];
}

/** From the top: faults, clients, nodes. Lengths are in pixels. */
export interface Layout {
  /** The colours of the faults that have a lane. */
  readonly faults: readonly number[];
  readonly lanes: readonly Lane[];
  readonly laneOf: Int32Array;
  readonly laneHeight: number;
  readonly clientsTop: number;
  readonly hostsTop: number;
  readonly bottom: number;
}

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
    layout: layoutOf(model, "client"),
    passed: new Uint8Array(model.from.length),
    selection: undefined,
    tied: new Set(),
    steps: [],
    order: undefined,
    folds: [],
    isFolding: true,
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

/** Many clients get thin lanes, so that the nodes stay in sight. */
export function layoutOf(model: Model, by: "client" | "node"): Layout {
  const { rows, hosts } = model.data;
  const faults = [...new Set(rows.flatMap(({ kind, colour = 0 }) => (kind === "fault" ? colour : [])))];
  const lanes = lanesOf(model, by);
  const laneOf = new Int32Array(model.count);
  for (const [i, { ids }] of lanes.entries()) for (const id of ids) laneOf[id] = i;
  const laneHeight = Math.min(22, Math.max(150 / lanes.length, Math.min(14, 300 / lanes.length)));
  const clientsTop = AXIS + faults.length * FAULT + 4;
  const hostsTop = clientsTop + lanes.length * laneHeight + 4;
  return { faults, lanes, laneOf, laneHeight, clientsTop, hostsTop, bottom: hostsTop + hosts.length * HOST };
}

/** A client is a new process after each unknown outcome. Its lane names those in the window, or the selected one. */
export function nameOf(
  { label, ids }: Lane,
  model: Model,
  view: Pick<View, "from" | "span" | "selection">,
): string {
  if (label !== undefined) return label;
  const first = Math.min(
    ids.length - 1,
    lowerBound(ids, (id) => (model.until[id] as number) < view.from),
  );
  const end = lowerBound(ids, (id) => (model.from[id] as number) <= view.from + view.span);
  const seen = ids.slice(first, Math.max(first + 1, end));
  const selected = view.selection?.id ?? -1;
  const all = [
    ...new Set((seen.includes(selected) ? [selected] : seen).map((id) => model.data.operations.process[id])),
  ];
  return `process ${all.length > 2 ? `${all[0]}…${all.at(-1)}` : all.join(", ")}`;
}

function lanesOf({ data, from, until, count }: Model, by: "client" | "node"): Lane[] {
  const { node, process } = data.operations;
  const named = [...new Set(data.witness.map((id) => process[id]))].slice(-MAX_OWN_LANES);
  const clientOf = (own: number): number =>
    (own % data.concurrency) + (named.indexOf(own) + 1) / (MAX_OWN_LANES + 1);
  const groups = groupBy(Array(count).keys(), (id) =>
    by === "node" ? (node[id] as number) : clientOf(process[id] as number),
  );
  return [...groups]
    .sort(([a], [b]) => a - b)
    .flatMap(([group, ids]) => {
      const name = group < 0 ? "no node" : `to ${data.nodes[group]}`;
      // Each goes into the first lane that is free by then.
      const packed: number[][] = [];
      for (const id of ids) {
        const free = packed.find((lane) => (until[lane.at(-1) as number] as number) <= (from[id] as number));
        if (free === undefined) packed.push([id]);
        else free.push(id);
      }
      return packed.map((ids, i) => ({ label: by === "client" ? undefined : i === 0 ? name : "", ids }));
    });
}
