/** The figures of a run: the tiles of its first screen, and the panel "Operations". The counts cover the whole history. */

import { groupBy } from "../../core/history/group.ts";
import type { History, Operation } from "../../core/history/history.ts";
import type { FinishedRun } from "../../core/result/finished-run.ts";
import type { OutageSummary } from "../../core/result/outage.ts";
import type { RequestRecord } from "../../core/result/requests.ts";
import { injectionsOf } from "../../core/result.ts";
import { MILLISECOND } from "../../core/runtime/runtime.ts";
import { atRank } from "../../core/statistics/rank.ts";
import { latenciesOf, requestsIn } from "../../core/timeline/load-requests.ts";
import { loadPeriods } from "../../core/timeline/periods.ts";
import type { Scene } from "../explain/scene.ts";
import { amount, lasting } from "../html/format.ts";
import { type Tile, tiles } from "../html/frame.ts";
import { type Content, type Html, html, shortened } from "../html/html.ts";
import { list } from "../html/list.ts";
import { type Panel, panel } from "../html/section.ts";
import { describeUnavoidable, lengthOfOutage, nounOfOutage } from "../longest-outage.ts";
import { hasTimes } from "../picture/diagram.ts";
import { QUANTILES } from "../viewer/bins.ts";
import { successionsIn } from "../viewer/leaders.ts";

const OUTCOMES = ["ok", "fail", "info"] as const;
const OF_LATENCIES =
  "The times are the latencies of the requests under load, as a study, a night and a comparison have them. A request counts from when it was due, and an unserved request is slower than any other.";

/** A history that is not Faultline's own has no record of which faults took effect. */
export function runTiles(run: FinishedRun, scene: Scene, isOwn: boolean): Html {
  const { history, result } = run;
  const faults = result?.faults.reduce((sum, each) => sum + (each.hits > 0 ? injectionsOf(each) : 0), 0);
  const isTimed = history.succeeded > 0 && hasTimes(history) && !result?.onlyObserves;
  return tiles([
    operationsTile(history),
    isOwn && faults !== undefined ? countTile(faults, "fault", " took effect") : undefined,
    leaderTile(run, scene) ?? (isTimed ? latencyTile(run) : undefined),
    result?.longestOutage ? outageTile(result.longestOutage) : undefined,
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
  const load = loadPeriods(run.history);
  const changes = successions
    .flatMap((own) => own.filter(({ node }, i) => i > 0 && own[i - 1]?.node !== node))
    .filter((change) => load.some(({ from, until }) => change.from >= from && change.from < until));
  const doubt = scene.leaderships.some(({ isInferred }) => isInferred) ? " (inferred)" : "";
  return countTile(changes.length, "change", ` of leader during the load${doubt}`);
}

/** The latency in milliseconds that this share of the requests has kept, as the metrics `latency` and `latency-p99` have it. */
function percentileOf(latencies: Float64Array, share: number) {
  const value = atRank(latencies, share);
  const content =
    value === Infinity ? "unserved" : value === undefined ? undefined : lasting(value * MILLISECOND);
  return { value: value === Infinity ? Number.MAX_VALUE : value, content };
}

function latencyTile(run: FinishedRun): Tile | undefined {
  const latencies = latenciesOf(requestsIn(run));
  const [median, p99] = [0.5, 0.99].map((share) => percentileOf(latencies, share).content);
  return median === undefined ? undefined : { value: median, label: `median latency, p99 ${p99}` };
}

function outageTile(outage: OutageSummary): Tile {
  return {
    value: lengthOfOutage(outage),
    label: `${nounOfOutage(outage)}${describeUnavoidable(outage.length, outage.unavoidable, outage.isOfLoneNode)}`,
  };
}

export function operationsPanel(run: FinishedRun): Panel | undefined {
  const { history } = run;
  if (history.client.length === 0) return undefined;
  const requests = hasTimes(history) ? requestsIn(run) : [];
  const quantiles = requests.length > 0 ? QUANTILES : [];
  const rowOf = (name: Content, operations: readonly Operation[], own: readonly RequestRecord[] = []) => {
    const counts = OUTCOMES.map((outcome) =>
      operations.reduce((sum, { type }) => sum + Number(type === outcome), 0),
    );
    const latencies = latenciesOf(own);
    return { cells: [name, ...counts, ...quantiles.map(({ share }) => percentileOf(latencies, share))] };
  };
  const byFunction = groupBy(requests, ({ f }) => f);
  const rows = [...groupBy(history.client, ({ f }) => f)].map(([f, own]) =>
    rowOf(shortened(f, 80), own, byFunction.get(f)),
  );
  if (rows.length > 1) rows.push(rowOf(html`<i>all together</i>`, history.client, requests));
  const columns = [
    "Operation",
    ...["Succeeded", "Failed", "Unknown", ...quantiles.map(({ name }) => name)].map((title) => ({
      title,
      isNumeric: true,
    })),
  ];
  return panel("operations", "Operations", [
    list({ name: "operations", columns, rows }),
    quantiles.length > 0 ? html`<p class="muted">${OF_LATENCIES}</p>` : undefined,
  ]);
}
