/** The figures of a run: the tiles of its first screen, and the panel "Operations". The counts cover the whole history. */

import { groupBy } from "../../core/history/group.ts";
import type { History } from "../../core/history/history.ts";
import type { Nanos } from "../../core/history/op.ts";
import type { FinishedRun } from "../../core/result/finished-run.ts";
import { endOfLoad } from "../../core/result/finished-run.ts";
import { injectionsOf } from "../../core/result.ts";
import { isOpenLoop } from "../../core/runner/arrivals.ts";
import { faultsInForce } from "../../core/timeline/in-force.ts";
import { handshakesIn, percentileOf, ranked, timesOf } from "../../core/timeline/latency.ts";
import { timedAmong } from "../../core/timeline/requests.ts";
import { longestOutageIn } from "../../core/timeline/summary.ts";
import { timelineOf } from "../../core/timeline/timeline.ts";
import type { Scene } from "../explain/scene.ts";
import { amount, lasting } from "../html/format.ts";
import { type Tile, tiles } from "../html/frame.ts";
import { type Html, html, shortened } from "../html/html.ts";
import { list } from "../html/list.ts";
import { type Panel, panel } from "../html/section.ts";
import { describeUnavoidable, lengthOfOutage } from "../longest-outage.ts";
import { hasTimes } from "../picture/diagram.ts";
import { QUANTILES } from "../viewer/bins.ts";
import { successionsIn } from "../viewer/leaders.ts";

const OUTCOMES = ["ok", "fail", "info"] as const;
const OF_STEADY_LOAD =
  "A study or a night times each request from when it was due until its last attempt, so its latencies can be higher. The latencies here are those of single attempts during the load, from when they were sent.";
const OF_OTHER_LOAD =
  "The latencies are those of the load, without the handshake in the first request of each client, unless the run is too short to do without those requests.";

/** A history that is not Faultline's own has no record of which faults took effect. */
export function runTiles(run: FinishedRun, scene: Scene, isOwn: boolean): Html {
  const { history, result } = run;
  const faults = result?.faults.reduce((sum, each) => sum + (each.hits > 0 ? injectionsOf(each) : 0), 0);
  const isTimed = history.succeeded > 0 && hasTimes(history) && !result?.onlyObserves;
  return tiles([
    operationsTile(history),
    isOwn && faults !== undefined ? countTile(faults, "fault", " took effect") : undefined,
    leaderTile(run, scene) ?? (isTimed ? latencyTile(run) : undefined),
    isTimed ? outageTile(history) : undefined,
  ]);
}

function countTile(count: number, noun: string, rest: string): Tile {
  return { value: amount(count), label: `${noun}${count === 1 ? "" : "s"}${rest}` };
}

/** The share is rounded down, so that 100% means all. */
function operationsTile({ succeeded, rows: { length } }: History): Tile {
  const percent = Math.floor((100 * succeeded) / length);
  return countTile(
    length,
    "operation",
    length === 0 ? "" : `, ${percent > 0 ? `${percent}%` : succeeded} succeeded`,
  );
}

/** The elections that Faultline's own tests cause after the load do not count. */
function leaderTile(run: FinishedRun, scene: Scene): Tile | undefined {
  const successions = successionsIn(run, scene);
  if (successions.length === 0) return undefined;
  const { load } = timelineOf(run.history);
  const changes = successions
    .flatMap((own) => own.filter(({ node }, i) => i > 0 && own[i - 1]?.node !== node))
    .filter((change) => load.some(({ from, until }) => change.from >= from && change.from < until));
  const doubt = scene.leaderships.some(({ isInferred }) => isInferred) ? " (inferred)" : "";
  return countTile(changes.length, "change", ` of leader during the load${doubt}`);
}

/** The operations from which a night takes the latencies of the run: those of the load, without handshakes. */
function timedIn(run: FinishedRun): History["client"] {
  const [from, until] = [run.result?.phases.load ?? 0, endOfLoad(run) ?? Infinity];
  const load = run.history.client.filter(({ invokeTime }) => invokeTime >= from && invokeTime < until);
  if (isOpenLoop(run.plan)) return load;
  const fault = faultsInForce(run).find((each) => each.from >= from && each.refused === undefined);
  const handshakes = handshakesIn(load, fault?.from ?? Infinity);
  return load.filter((each) => !handshakes.has(each));
}

function latencyTile(run: FinishedRun): Tile | undefined {
  const [median, , p99] = latenciesOf(timedAmong(timedIn(run)));
  const since = isOpenLoop(run.plan) ? " after sending" : "";
  return median && p99 && { value: median.content, label: `median latency${since}, p99 ${p99.content}` };
}

function outageTile(history: History): Tile {
  const outage = longestOutageIn(history);
  if (outage === null) return { value: "No outage", label: "was seen during the load" };
  return {
    value: lengthOfOutage(outage),
    label: `longest outage${describeUnavoidable(outage.length, outage.unavoidable, outage.isOfLoneNode)}`,
  };
}

/** The `QUANTILES`; none if no operation has succeeded. */
function latenciesOf(operations: History["client"]): { readonly value: Nanos; readonly content: string }[] {
  const sorted = operations.some(({ type }) => type === "ok") ? ranked(timesOf(operations)) : [];
  return QUANTILES.flatMap(({ share }) => percentileOf(sorted, share) ?? []).map(
    ({ latency, isLowerBound }) => ({
      value: latency,
      content: `${isLowerBound ? "≥ " : ""}${lasting(latency)}`,
    }),
  );
}

export function operationsPanel(run: FinishedRun): Panel | undefined {
  const { history, plan } = run;
  if (history.client.length === 0) return undefined;
  const quantiles = hasTimes(history) ? QUANTILES.map(({ name }) => name) : [];
  const timed = groupBy(timedIn(run), ({ f }) => f);
  const rows = [...groupBy(history.client, ({ f }) => f)].map(([f, own]) => {
    const counts = OUTCOMES.map((outcome) =>
      own.reduce((sum, { type }) => sum + Number(type === outcome), 0),
    );
    const latencies = latenciesOf(timed.get(f) ?? own);
    const cells = quantiles.map((_, i) => latencies[i] ?? { value: undefined, content: undefined });
    return { cells: [shortened(f, 80), ...counts, ...cells] };
  });
  const columns = [
    "Operation",
    ...["Succeeded", "Failed", "Unknown", ...quantiles].map((title) => ({ title, isNumeric: true })),
  ];
  return panel("operations", "Operations", [
    list({ name: "operations", columns, rows }),
    quantiles.length > 0
      ? html`<p class="muted">${isOpenLoop(plan) ? OF_STEADY_LOAD : OF_OTHER_LOAD} They include failures that were slower than the median success. The sign ≥ marks an operation that got no response.</p>`
      : undefined,
  ]);
}
