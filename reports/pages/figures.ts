/** The figures of a run: the tiles of its first screen, and the panel "Operations". The counts cover the whole history. */

import { groupBy } from "../../core/history/group.ts";
import type { History } from "../../core/history/history.ts";
import type { FinishedRun } from "../../core/result/finished-run.ts";
import type { OutageSummary } from "../../core/result/outage.ts";
import { injectionsOf } from "../../core/result.ts";
import { MILLISECOND } from "../../core/runtime/runtime.ts";
import { atRank } from "../../core/statistics/rank.ts";
import { latenciesOf, requestsIn } from "../../core/timeline/load-requests.ts";
import { loadPeriods } from "../../core/timeline/periods.ts";
import type { Scene } from "../explain/scene.ts";
import { amount, lasting } from "../html/format.ts";
import { type Tile, tiles } from "../html/frame.ts";
import { type Html, html, shortened } from "../html/html.ts";
import { list } from "../html/list.ts";
import { type Panel, panel } from "../html/section.ts";
import { describeUnavoidable, lengthOfOutage, nounOfOutage } from "../longest-outage.ts";
import { hasTimes } from "../picture/diagram.ts";
import { QUANTILES } from "../viewer/bins.ts";
import { successionsIn } from "../viewer/leaders.ts";

const OUTCOMES = ["ok", "fail", "info"] as const;
const OF_LATENCIES =
  "These are the times of the successful operations, from when each was sent. The latency of a study, a night or a comparison also counts the requests that were not served, and the time until a client was free.";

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

/** The figures of the metrics `latency` and `latency-p99`. */
function latencyTile(run: FinishedRun): Tile | undefined {
  const latencies = latenciesOf(requestsIn(run));
  const [median, p99] = [0.5, 0.99].map((share) => {
    const ms = atRank(latencies, share);
    return ms === Infinity ? "unserved" : ms === undefined ? undefined : lasting(ms * MILLISECOND);
  });
  return median === undefined ? undefined : { value: median, label: `median latency, p99 ${p99}` };
}

function outageTile(outage: OutageSummary): Tile {
  return {
    value: lengthOfOutage(outage),
    label: `${nounOfOutage(outage)}${describeUnavoidable(outage.length, outage.unavoidable, outage.isOfLoneNode)}`,
  };
}

export function operationsPanel({ history }: FinishedRun): Panel | undefined {
  if (history.client.length === 0) return undefined;
  const quantiles = hasTimes(history) ? QUANTILES.map(({ name }) => name) : [];
  const rows = [...groupBy(history.client, ({ f }) => f)].map(([f, own]) => {
    const counts = OUTCOMES.map((outcome) =>
      own.reduce((sum, { type }) => sum + Number(type === outcome), 0),
    );
    const times = own
      .flatMap(({ type, invokeTime, completeTime }) => (type === "ok" ? completeTime - invokeTime : []))
      .sort((a, b) => a - b);
    const cells = QUANTILES.slice(0, quantiles.length).map(({ share }) => {
      const value = atRank(times, share);
      return { value, content: value === undefined ? undefined : lasting(value) };
    });
    return { cells: [shortened(f, 80), ...counts, ...cells] };
  });
  const columns = [
    "Operation",
    ...["Succeeded", "Failed", "Unknown", ...quantiles].map((title) => ({ title, isNumeric: true })),
  ];
  return panel("operations", "Operations", [
    list({ name: "operations", columns, rows }),
    quantiles.length > 0 ? html`<p class="muted">${OF_LATENCIES}</p>` : undefined,
  ]);
}
