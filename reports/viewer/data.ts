/** All that the viewer's script gets of a run. Times are in microseconds, and texts have nothing invisible. */

import type { Nanos } from "../../core/history/op.ts";
import { CLIENTS } from "../../core/plan/regions.ts";
import type { FinishedRun } from "../../core/result/finished-run.ts";
import { isOpenLoop } from "../../core/runner/arrivals.ts";
import type { DiagramStyle } from "../explain/explainer.ts";
import { faultName } from "../explain/fault-effects.ts";
import type { Scene } from "../explain/scene.ts";
import type { Story } from "../explain/story.ts";
import { micros } from "../html/format.ts";
import { visible } from "../html/html.ts";
import { hasTimes } from "../picture/diagram.ts";
import { type Gauge, gaugesOf } from "./gauges.ts";
import { type NodeKeys, nodeKeys } from "./keys.ts";
import { logRows } from "./logs.ts";
import { type Stretch, stretchesOf } from "./moments.ts";
import { type OperationsData, operationsData } from "./operations.ts";
import type { Order } from "./orders.ts";
import { relevanceOf } from "./relevance.ts";
import { legible, type Row, sceneEvents, traceEvents } from "./rows.ts";
import { select } from "./selection.ts";
import { type Service, serviceIn } from "./service.ts";
import { type Traffic, trafficOf } from "./traffic.ts";

export interface ViewerData extends OperationsData, Pick<Traffic, "sites"> {
  /** The end of the axis. */
  readonly until: number;
  /** All that is no client's operation, by time. */
  readonly rows: readonly Row[];
  /** The lanes of nodes, and of whatever else sends or receives. */
  readonly hosts: readonly string[];
  /** The nodes that commands call otherwise. */
  readonly nodeNames: readonly (readonly [node: string, host: string])[];
  readonly faults: readonly string[];
  readonly phases: readonly { readonly name: string; readonly at: number }[];
  /** What buttons lead to. */
  readonly stretches: readonly Stretch[];
  /** What is shown first. */
  readonly opening: Omit<Stretch, "title">;
  /** The invocation of the operation whose result is wrong. */
  readonly culprit: number | undefined;
  readonly orders: readonly Order[];
  readonly nodeKeys: readonly NodeKeys[];
  /** How many of the run's messages are not among the rows. */
  readonly omittedMessages: number;
  readonly messageGaps: Traffic["gaps"];
  readonly service: Service | undefined;
  /** Whether requests were due at fixed times. The history lacks their wait until they were sent, which a study counts. */
  readonly isScheduled: boolean;
  readonly gauges: readonly Gauge[];
  /** Whether the viewer opens with the clients' operations and the messages. */
  readonly isDetailed: boolean;
}

export interface ViewerInput {
  readonly run: FinishedRun;
  readonly scene: Scene;
  readonly story: Story | undefined;
  /** In the order of their colours. */
  readonly faults: readonly string[];
  readonly orders?: readonly Order[];
  readonly style: DiagramStyle | undefined;
  /** A moment that the reader has asked for. */
  readonly around: Nanos | undefined;
  /** The present time of a run that is still going on. Its data has no single operation, and so no key and no value. */
  readonly now?: Nanos;
}

/** Makes a part, or says that it could not. */
export type Attempt = <T>(what: string, make: () => T) => T | undefined;

/** Each takes some twenty bytes of the file. */
const MOST_OPERATIONS = 120_000;
/** So few operations say more one by one than as plots. */
const FEW_OPERATIONS = 30;

export function viewerData(input: ViewerInput, part: Attempt): ViewerData {
  const { run, scene, story, faults, style, around, now } = input;
  const { stretches, traffic, traced } = part("the messages", () => {
    const relevance = relevanceOf(run, story?.witness ?? [], style);
    const stretches = stretchesOf(input, relevance);
    return {
      stretches,
      traffic: trafficOf(input, stretches, relevance),
      traced: traceEvents(input, stretches),
    };
  }) ?? { stretches: [], traffic: undefined, traced: [] };
  const foci = [
    around ?? [],
    story?.from ?? [],
    story?.until ?? [],
    stretches.map(({ from }) => from),
  ].flat();
  const logs = part("the logs", () => logRows(run, foci)) ?? [];
  const { rows, truncated } = legible(
    [sceneEvents(input), traced, traffic?.rows ?? [], logs].flat().sort((a, b) => a.time - b.time),
  );
  const most = now === undefined ? MOST_OPERATIONS : 0;
  const operations = operationsData(run, select(run, scene, story, most, around), story);
  const inMicros = stretches.map(({ title, from, until }) => ({
    title: visible(title),
    from: Math.floor(from / 1e3),
    until: Math.ceil(until / 1e3),
  }));
  const end = Math.max(axisEnd(run, story), now ?? 0);
  // Without times, latencies and rates would be made up.
  const service = hasTimes(run.history)
    ? part("the plots", () => serviceIn(run.history, micros(end), operations.gaps.length > 0))
    : undefined;
  const gauges = part("the plots of the nodes", () => gaugesOf(run, scene, end)) ?? [];
  const measured = gauges.flatMap(({ lines }) => lines.map(({ node }) => node));
  const isPlotted = service !== undefined && run.history.client.length > FEW_OPERATIONS;
  const { load = 0, recovery = end } = run.result?.phases ?? {};
  return {
    ...operations,
    truncated: operations.truncated + truncated,
    until: micros(end),
    rows,
    sites: traffic?.sites ?? [],
    nodeNames: Object.entries(run.result?.nodeNames ?? {}),
    hosts: hostsOf(rows, [...scene.nodes.map(visible), ...measured]),
    faults: faults.map((fault) => visible(faultName(fault, scene.spans))),
    phases: Object.entries(run.result?.phases ?? {}).map(([name, at]) => ({ name, at: micros(at) })),
    stretches: inMicros,
    // Recovery can take longer than the load, and has little to show.
    opening: (story === undefined && around === undefined ? undefined : inMicros[0]) ?? {
      from: micros(load),
      until: micros(recovery > load ? recovery : end),
    },
    culprit: (story?.window.culprit ?? story?.witness.at(-1))?.invokeIndex,
    orders: input.orders ?? [],
    nodeKeys: part("the keys of the nodes", () => nodeKeys(run.trace)) ?? [],
    omittedMessages: traffic?.omitted ?? 0,
    messageGaps: traffic?.gaps ?? [],
    service,
    isScheduled: isOpenLoop(run.plan),
    gauges,
    isDetailed: now === undefined && (story !== undefined || around !== undefined || !isPlotted),
  };
}

/** A node may fail before any client has begun. */
function axisEnd({ history, trace }: FinishedRun, story: Story | undefined): Nanos {
  return Math.max(1e6, history.end || (trace.at(-1)?.time ?? 0), story?.until ?? 0);
}

/** Hosts that send requests stand above those that only serve. */
function hostsOf(rows: readonly Row[], nodes: readonly string[]): string[] {
  const padded = (name: string): string => name.replace(/\d+$/, (digits) => digits.padStart(6, "0"));
  const sorted = (names: readonly string[]): string[] =>
    [...new Set(names)].sort((a, b) => (padded(a) < padded(b) ? -1 : 1));
  const served = rows.flatMap(({ kind, from, to }) =>
    kind === "request" && from === CLIENTS ? (to ?? []) : [],
  );
  const asking = new Set(rows.flatMap(({ kind, from }) => (kind === "request" ? (from ?? []) : [])));
  const all = [...nodes, ...rows.flatMap(({ from, to }) => [from ?? [], to ?? []].flat())];
  const fronts = served.filter((host) => asking.has(host));
  return [...new Set([fronts, [...asking], all].flatMap(sorted))].filter((host) => host !== CLIENTS);
}
