/** The place of each lane and plot. From the top, they are faults, clients, nodes and plots. Lengths are in pixels. */

import { lowerBound } from "../../../checkers/bisect.ts";
import { groupBy } from "../../../core/history/group.ts";
import type { Hit } from "../../viewer/hits.ts";
import { clientName, isSpan, type Model, rowOf } from "./model.ts";
import type { View } from "./view.ts";

/** The heights of the axis and of a lane of faults. */
export const [AXIS, FAULT] = [20, 18];
/** The height of a node's lane with its messages. */
const HOST = 36;
/** The height that the nodes should not exceed without their messages, and the room between two of them. */
const [ALL_HOSTS, HOST_GAP] = [215, 7];
/** The height that all lanes, the requests and the latency should not exceed together. */
const SCREEN = 460;
const GAUGE = 96;
/** The rate of fewer requests says nothing. */
const FEWEST_REQUESTS = 10;
/** So many processes of the witness get a lane of their own. */
const MAX_OWN_LANES = 8;

interface Lane {
  /** Undefined for a client, whose name changes with its process. */
  readonly label: string | undefined;
  /** Operations that do not overlap, by time. */
  readonly ids: readonly number[];
}

/** A state of a node, which the event `id` stands for. Bars that overlap have different levels. */
interface Bar extends Hit {
  readonly id: number;
  readonly level: number;
}

export interface Strip {
  readonly top: number;
  readonly height: number;
}

export interface Layout {
  /** Whether the clients' operations, the messages and the logs are drawn. */
  readonly isDetailed: boolean;
  /** The colours of the faults that have a lane. Without the details, those are the faults that name no node. */
  readonly faults: readonly number[];
  readonly lanes: readonly Lane[];
  readonly laneOf: Int32Array;
  readonly laneHeight: number;
  readonly clientsTop: number;
  readonly hostsTop: number;
  readonly hosts: readonly (Strip & { readonly bars: readonly Bar[]; readonly levels: number })[];
  readonly barHeight: number;
  readonly plotsTop: number;
  /** A plot that is left out has no height. */
  readonly served: Strip;
  readonly latency: Strip;
  readonly gauges: readonly Strip[];
  readonly bottom: number;
}

/** Without `by`, the details are left out. Many clients get thin lanes, so that the nodes stay in sight. */
export function layoutOf(model: Model, by?: "client" | "node"): Layout {
  const { rows, hosts, service, gauges } = model.data;
  const isDetailed = by !== undefined;
  const faults = [
    ...new Set(
      rows.flatMap(({ kind, hits, colour = 0 }) =>
        kind === "fault" && (isDetailed || hits?.length === 0) ? colour : [],
      ),
    ),
  ];
  const lanes = isDetailed ? lanesOf(model, by) : [];
  const laneOf = new Int32Array(model.count);
  for (const [i, { ids }] of lanes.entries()) for (const id of ids) laneOf[id] = i;
  const laneHeight = Math.min(22, Math.max(150 / lanes.length, Math.min(14, 300 / lanes.length)));
  const clientsTop = AXIS + faults.length * FAULT + (isDetailed ? 4 : 0);
  const hostsTop = clientsTop + lanes.length * laneHeight + 4;
  const states = groupBy(statesOf(model, isDetailed), ({ node }) => node);
  const stacks = hosts.map((host) => stacked(states.get(host) ?? []));
  const allLevels = stacks.reduce((sum, { levels }) => sum + levels, 0);
  const barHeight = Math.max(12, Math.min(22, Math.floor((ALL_HOSTS - hosts.length * HOST_GAP) / allLevels)));
  let bottom = hostsTop;
  const next = (height: number): Strip => {
    bottom += height;
    return { top: bottom - height, height };
  };
  const placed = stacks.map((stack) => ({
    ...stack,
    ...next(isDetailed ? HOST : stack.levels * barHeight + HOST_GAP),
  }));
  const plotsTop = bottom;
  const room = Math.max(180, isDetailed ? 0 : Math.min(320, SCREEN - plotsTop));
  const requests = service?.kinds[0]?.count ?? 0;
  return {
    ...{ isDetailed, faults, lanes, laneOf, laneHeight, clientsTop, hostsTop, barHeight, plotsTop },
    hosts: placed,
    served: next(requests < FEWEST_REQUESTS ? 0 : Math.round(0.44 * room)),
    latency: next(requests === 0 ? 0 : Math.round(0.56 * room)),
    gauges: gauges.map(() => next(GAUGE)),
    bottom,
  };
}

/** Leaders come first. An outage is left out if the bar of its fault says the same. */
function statesOf(model: Model, areFaultsOnly: boolean): Omit<Bar, "level">[] {
  const { data, count } = model;
  const hits = data.rows.flatMap(({ hits = [] }, i) => hits.map((hit) => ({ ...hit, id: count + i })));
  const known = new Set(hits.map(({ node, from, until }) => `${node} ${from} ${until}`));
  const others = data.rows.flatMap((row, i) => {
    if (areFaultsOnly || !isSpan(row) || row.from === undefined) return [];
    const { kind, from: node, text, time: from, took = 0, isOpen } = row;
    const until = isOpen ? undefined : from + took;
    return kind === "outage" && known.has(`${node} ${from} ${until}`)
      ? []
      : { id: count + i, node, text, from, until };
  });
  const leads = (id: number): number => Number(rowOf(model, id)?.kind === "leader");
  return [...hits, ...others].sort((a, b) => leads(b.id) - leads(a.id) || a.from - b.from);
}

/** Each state gets the first level that is free for all of its time. */
function stacked(states: readonly Omit<Bar, "level">[]): { bars: Bar[]; levels: number } {
  const levels: Bar[][] = [[]];
  for (const state of states) {
    for (let level = 0; ; level++) {
      levels[level] ??= [];
      const bars = levels[level] as Bar[];
      const place = lowerBound(bars, ({ until = Infinity }) => until <= state.from);
      if ((bars[place]?.from ?? Infinity) < (state.until ?? Infinity)) continue;
      bars.splice(place, 0, { ...state, level });
      break;
    }
  }
  return { bars: levels.flat(), levels: levels.length };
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
  if (model.data.clients) return all.map((process) => clientName(model, process as number)).join(", ");
  return `client ${all.length > 2 ? `${all[0]}…${all.at(-1)}` : all.join(", ")}`;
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
