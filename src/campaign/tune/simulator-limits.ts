/**
 * The questions that the simulator cannot answer, since it models the network and the disk but charges nothing for
 * computing. `npm run bench -- studies --beside docker` measures where that misleads.
 */

import { NO_CONGESTION_CONTROL } from "../../../cluster/retransmission.ts";
import { groupBy } from "../../../core/history/group.ts";
import type { PlanInput } from "../../../core/plan.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { quote } from "../../../reports/html/shell-word.ts";
import { parsePlan } from "../../../systems/plan.ts";
import { isThroughput, metricOf } from "../../metrics/table.ts";
import type { Project } from "../../project/config.ts";
import { isDeterministic, systemOf } from "../../registry.ts";
import { projectFlags, setFlags } from "../../run/repeat-line.ts";
import { requireRunnable } from "../../run/resolve.ts";
import { headlineMetrics } from "./answer/decision.ts";
import { valuesOf } from "./effect.ts";
import { networksOf, uniformRegions } from "./networks.ts";
import { decisive, leading } from "./order.ts";
import type { Overrides } from "./overrides.ts";
import type { Rated } from "./rated.ts";
import type { Reading } from "./reading.ts";
import { FREE_BYTES, freeSizes, HOW_TO_CHARGE_BYTES } from "./sizes.ts";
import type { Study } from "./study.ts";
import { figure } from "./words.ts";

/** Real nodes take some milliseconds of computing for a request, which decide a latency below this. */
const SHORTEST_SURE_LATENCY_MS = 30;
/** Real nodes take some tenths of a second to start and to catch up, which decide a recovery below this. */
const SHORTEST_SURE_RECOVERY_SECONDS = 1;
/** From this many operations a second, requests may queue for the CPU of a real node. */
const LEAST_QUEUEING_RATE = 300;

/** Why the simulated runs may rank the configurations otherwise than real nodes; undefined if there is no such reason. */
export function whyBeyondSimulator(
  study: Study,
  rated: readonly Rated[],
  readings: readonly Reading[],
): string | undefined {
  const simulated = rated.filter(({ plan }) => isDeterministic(plan));
  const inHeadlines = [...groupBy(rated, ({ network }) => network).values()].flatMap((all) =>
    headlineMetrics(study, all),
  );
  const asked = [...inHeadlines, ...decisive(study), leading(study, rated) ?? []].flat();
  const hasCost = simulated.some(({ plan }) => (plan.processor?.requestMs ?? 0) > 0);
  const cause = `The simulator cannot answer this question for real nodes, because in it computing takes ${hasCost ? "only the time of processor.requestMs" : "no time"}`;
  if (simulated.length === 0) return undefined;
  const sizes = freeSizes(simulated);
  if (sizes.length > 0)
    return `A larger ${sizes.join(" or ")} costs more on real nodes, because ${FREE_BYTES}. ${HOW_TO_CHARGE_BYTES}`;
  if (hasFault("cpu-slow", simulated))
    return "The simulator only estimates CPU time, so real nodes may need another CPU limit.";
  if (readings.some(lacksCongestionControl))
    return "The simulator has no congestion control, and connections sent much data under packet loss, so real nodes may be much slower.";
  if (asked.some(isThroughput))
    return `${cause}. Real nodes may run out of CPU sooner, which can change the throughputs and their order.`;
  for (const metric of asked.filter((name) => metricOf(name).unit === "ms")) {
    const values = simulated.map(({ figures }) => figures[metric]?.value ?? Infinity);
    const least = Math.min(...values);
    const limit = metric === study.goal ? undefined : study.limits[metric];
    if (limit === undefined && least < SHORTEST_SURE_LATENCY_MS && !isFarAhead(metric, simulated))
      return `${cause}. At a ${metric} of ${figure(least)} ms, computing can take longer than the network and the disk.`;
    if (
      limit !== undefined &&
      values.some((value) => value <= limit && limit - value < SHORTEST_SURE_LATENCY_MS)
    )
      return `${cause}. A ${metric} within ${SHORTEST_SURE_LATENCY_MS} ms of its limit may break that limit on real nodes.`;
    if (simulated.some(({ load }) => load && (load.rate === 0 || load.rate >= LEAST_QUEUEING_RATE)))
      return `${cause}. Under this much load, real requests may queue for the CPU.`;
  }
  const short = asked.includes("recovery") ? shortRecovery(study, simulated) : undefined;
  return short === undefined
    ? undefined
    : `${cause}. Real nodes need time to start and to catch up, so a recovery of ${figure(short)} s may take several times as long.`;
}

/** Whether the fastest configuration of each network leads by more than computing could make up for. */
function isFarAhead(metric: string, simulated: readonly Rated[]): boolean {
  return [...groupBy(simulated, ({ network }) => network).values()].every((all) => {
    const [first = 0, second = first] = all
      .flatMap(({ figures }) => figures[metric]?.value ?? [])
      .sort((a, b) => a - b);
    return Math.max(first, second - first) >= SHORTEST_SURE_LATENCY_MS;
  });
}

/** The shortest recovery that real nodes may exceed by enough to change the answer. */
function shortRecovery({ goal, limits }: Study, simulated: readonly Rated[]): number | undefined {
  const limit = goal === "recovery" ? undefined : limits.recovery;
  return simulated
    .flatMap(({ figures }) => figures.recovery?.value ?? [])
    .filter((value) => value < SHORTEST_SURE_RECOVERY_SECONDS)
    .sort((a, b) => a - b)
    .find(
      (value) => limit === undefined || (value <= limit && limit - value < SHORTEST_SURE_RECOVERY_SECONDS),
    );
}

function lacksCongestionControl({ scope }: Reading): boolean {
  return scope?.notTried.some(({ what }) => what === NO_CONGESTION_CONTROL.what) === true;
}

function hasFault(name: string, rated: readonly Rated[]): boolean {
  return rated.some(({ plan }) => plan.faults?.includes(name));
}

/** The backends to try, in order. Only containers have CPU limits, and shaping the packets of processes needs root. */
export function realPlaces(rated: readonly Rated[]): string[] {
  if (hasFault("cpu-slow", rated)) return ["docker"];
  return hasFault("bandwidth", rated) ? ["docker", "processes"] : ["processes", "docker"];
}

/** Whether the backend runs the system. Processes also need what this machine may lack: control of their packets, for a slow network. */
function canRun(place: string, { plan, network }: Rated, project: Project): boolean {
  if (!project.backends.some((each) => each.name === place && each.runs(systemOf(plan, project))))
    return false;
  if (place !== "processes" || network === "lan") return true;
  const { network: _, ...real } = plan;
  const regions = plan.regions ?? uniformRegions(parsePlan(plan).nodes, 1);
  try {
    requireRunnable({ ...real, place, regions }, project);
    return true;
  } catch (error) {
    if (error instanceof UsageError) return false;
    throw error;
  }
}

/** How the user has started the study. */
export interface Invocation {
  /** The path of the study's file, or the name of a built-in study. */
  readonly source?: string | undefined;
  readonly overrides?: Overrides | undefined;
}

/** The groups of settings that only the simulator has. */
const SIMULATED = /^(network|disk|processor|simulatedClock)\./;
export const DEFAULT_BUDGET_SECONDS = 600;
/** About how long a real run takes besides its load, and how long the steps of a search for a capacity take. */
const REAL_SECONDS = { overhead: 15, capacity: 90 };

/** About how many seconds one trial takes on real nodes. */
export function realSeconds({ duration = 60 }: PlanInput, findsCapacity: boolean): number {
  return duration + REAL_SECONDS.overhead + (findsCapacity ? REAL_SECONDS.capacity : 0);
}

/** The command that runs the study on real nodes; undefined if no real backend can run it. */
export function realCommand(
  study: Study,
  rated: readonly Rated[],
  { source, overrides = {} }: Invocation,
  project: Project,
): string | undefined {
  const paths = Object.keys(study.settings).flatMap((setting) => [...valuesOf(study, setting).keys()]);
  if (source === undefined || paths.some((path) => SIMULATED.test(path))) return undefined;
  const networks = networksOf(study).filter(({ name }) => study.networks.includes(name));
  const place = realPlaces(rated).find((name) => rated.every((each) => canRun(name, each, project)));
  const isLossy = networks.some(({ settings }) => settings.network?.loss !== undefined);
  if (place === undefined || (isLossy && study.goal === undefined)) return undefined;
  const seconds = rated.reduce(
    (sum, { plan, readings }) => sum + study.seeds * realSeconds(plan, readings[0]?.capacity !== undefined),
    0,
  );
  const { place: _, ...settings } = overrides;
  const { system } = study.base;
  const isNamed =
    typeof system === "string" && system !== systemOf({}, project).name && !project.systemFiles?.[system];
  return [
    "npx faultline tune",
    quote(source),
    ...projectFlags(project),
    ...(isNamed ? [`--system ${quote(system)}`] : []),
    ...setFlags(settings),
    `${isLossy ? "--confirm" : "--place"} ${place}`,
    ...(seconds > DEFAULT_BUDGET_SECONDS ? [`--budget ${Math.ceil(seconds / 60)}m`] : []),
  ].join(" ");
}
