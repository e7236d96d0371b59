/** What a reader must know about the load of a study in order to read its figures rightly. */
import { isDeepStrictEqual } from "node:util";
import { groupBy } from "../../../core/history/group.ts";
import { playOf } from "../../../core/script/play.ts";
import { listed } from "../../../reports/html/format.ts";
import { isThroughput, metricOf } from "../../metrics/table.ts";
import type { Skipped } from "./impossible.ts";
import type { Ceiling } from "./load/capacity.ts";
import { onMovingOn } from "./load/moving-on.ts";
import type { Rated } from "./rated.ts";
import type { Study } from "./study.ts";
import { few, figure } from "./words.ts";

const CEILINGS: { readonly [ceiling in Ceiling]: string } = {
  clients:
    "all clients were busy while the responses were as fast as ever. Set concurrency to try more clients",
  tester:
    "Faultline's own clients ran out of CPU. Use a machine with more free cores, or nodes on other machines",
  size: "a higher load would have made the runs too large. Shorten the duration",
  violation: "a run broke a guarantee",
};

/** A workload that leaves out a smaller share of the offered load changes no figure much. */
const NOTABLE_SHARE = 0.05;

const ROLES: ReadonlyMap<string, string> = new Map([
  ["leader", "the leader"],
  ["follower", "a follower"],
  ["one", "a random node"],
  ["all", "all nodes"],
]);

/** The faults whose names do not say what happens. */
const NOUNS: ReadonlyMap<string, string> = new Map([
  ["power", "power loss"],
  ["clock", "clock skew"],
  ["membership", "membership change"],
  ["transfer", "leadership transfer"],
  ["loss", "packet loss"],
]);

/** The name of a fault as it fits into a sentence. */
export function nounOfFault(fault: string): string {
  return NOUNS.get(fault) ?? fault;
}

/** What follows the name of a fault: " of the leader", " (isolate-leader)", or nothing. */
export function ofTargets(targets: readonly string[]): string {
  if (targets.length === 0) return "";
  const isNode = (target: string): boolean => ROLES.has(target) || /^n\d+$/.test(target);
  return targets.every(isNode)
    ? ` of ${listed(targets.map((each) => ROLES.get(each) ?? each))}`
    : ` (${targets.join(", ")})`;
}

/** "kill or stop of the leader", where "or" joins faults that not all configurations had. Undefined if the faults were not recorded. */
export function faultsOf(rated: readonly Rated[]): string | undefined {
  if (!rated.every(({ faults }) => faults)) return undefined;
  const injected = rated.map(({ faults = [], unreachedLimits = [] }) => [...faults, ...unreachedLimits]);
  const schedule = rated.flatMap(({ plan }) => plan.faultSchedule ?? []);
  const byTargets = groupBy([...new Set(injected.flat())], (fault) =>
    ofTargets([...new Set(schedule.flatMap((each) => (each.fault === fault && each.target) || []))]),
  );
  const isCommon = (fault: string): boolean => injected.every((faults) => faults.includes(fault));
  return [...byTargets]
    .map(([targets, faults]) => {
      const names = targets.startsWith(" of ") ? faults.map(nounOfFault) : faults;
      return `${faults.some(isCommon) ? listed(names) : names.join(" or ")}${targets}`;
    })
    .join(", ");
}

/** What belongs to every answer: the faults, pinned clients, the skipped configurations, and the commonest error. */
export function conditionsOf(rated: readonly Rated[], skipped?: Skipped): string[] {
  const faults = faultsOf(rated);
  return [
    faults !== undefined && `Faults injected: ${faults || "none"}.`,
    Boolean(faults) &&
      rated.every(({ plan }) => plan.clientFailover !== true) &&
      "Each client stayed with its node, even while that node was down or cut off.",
    ...skippedIn(skipped),
    ...observationsOf(rated),
  ].filter((sentence) => sentence !== false);
}

export function skippedIn(skipped: Skipped = []): string[] {
  return skipped.map(({ setting, reason }) => `Skipped ${setting}, which is impossible: ${reason}.`);
}

/** The limits that throttled nothing, the TTLs that the server raised, and the commonest error if at least this share of the requests got it. */
export function observationsOf(rated: readonly Rated[], leastShare = 0): string[] {
  const [worst] = rated.toSorted((a, b) => errorShare(b) - errorShare(a));
  const isOneNetwork = rated.every(({ network }) => network === worst?.network);
  const unreached = [...new Set(rated.flatMap(({ unreachedLimits = [] }) => unreachedLimits))].map(
    (fault) => {
      const names = rated
        .filter(({ unreachedLimits }) => unreachedLimits?.includes(fault))
        .map(({ setting, network }) => (isOneNetwork ? setting : `${setting} (${network})`));
      return `With ${listed(few(names, ""))}, the limit of ${fault} was in force, but never throttled a node.`;
    },
  );
  const raised = [...groupBy(rated, ({ raisedTtl }) => raisedTtl)].map(([ttl, some]) => {
    const names = some.map(({ setting, network }) => (isOneNetwork ? setting : `${setting} (${network})`));
    return (
      ttl !== undefined &&
      `With ${listed(few(names, ""))}, the server granted a TTL of ${ttl} s instead of a shorter one, so the shorter TTL was not tested.`
    );
  });
  return [
    ...unreached,
    ...raised,
    worst?.commonestError !== undefined &&
      errorShare(worst) >= leastShare &&
      `The commonest error was "${worst.commonestError.error}", for ${figure(100 * errorShare(worst))}% of the requests with ${worst.setting}${isOneNetwork ? "" : ` (${worst.network})`}.`,
  ].filter((sentence) => sentence !== false);
}

/** A run that the budget has cut has neither errors nor requests. */
function errorShare({ commonestError, load, readings }: Rated): number {
  const whole = readings.filter(({ isLate }) => !isLate).length;
  return (commonestError?.requests ?? 0) / ((load?.requests ?? 0) * whole || 1);
}

export function remarksOn(study: Study, rated: readonly Rated[]): string[] {
  if (!study.metrics.some((name) => metricOf(name).ofRequests)) return [];
  const hasLatency = study.metrics.some((name) => metricOf(name).ofRequests && metricOf(name).unit === "ms");
  const behind = [...new Set(rated.flatMap(({ load, setting }) => (load?.isBehind ? setting : [])))];
  return [
    behind.length > 0 &&
      `With ${listed(few(behind, ""))}, the system fell behind the load. Its queue kept growing, so the latency grows with the length of the run.`,
    ...(study.metrics.some(isThroughput) ? Object.values(onThroughput(study, rated)).flat() : []),
    onMovingOn(study.metrics, rated),
    onConflicts(rated),
    study.metrics.includes("unserved") && onGivingUp(rated),
    hasLatency && study.metrics.includes("unserved") && onUnserved(rated),
    ...(hasLatency ? Object.values(onLatency(rated)).flat() : []),
  ].filter((remark) => remark !== false);
}

/** The remarks that only say how a figure was counted. Any other remark warns that a figure may mislead. */
export function explanationsOf(study: Study, rated: readonly Rated[]): (string | false)[] {
  const counting = [onMovingOn(study.metrics, rated), onUnserved(rated)];
  return [...onThroughput(study, rated).explanations, ...counting, ...onLatency(rated).explanations];
}

type Remarks = Record<"explanations" | "warnings", (string | false)[]>;

function onThroughput({ metrics, limits }: Study, rated: readonly Rated[]): Remarks {
  const ramped = rated.filter(({ readings }) => readings.some(({ capacity }) => capacity));
  const ratesOf = (some: readonly Rated[]): string =>
    listed([...new Set(some.map(({ load }) => figure(load?.rate ?? 0)))]);
  const fixed = rated.filter(
    (each) => !ramped.includes(each) && (each.load?.rate ?? 0) > 0 && !each.load?.isBehind,
  );
  const advice = fixed.some(({ plan }) => plan.place === "attached")
    ? "A study does not overload an attached cluster by itself, so vary the rate to find the capacity."
    : "Leave the rate out to find the capacity.";
  const isLimited = Object.keys(limits).some((name) => !isThroughput(name));
  const others = metrics.filter((name) => !isThroughput(name));
  const ceilings = Object.entries(CEILINGS).map(([ceiling, why]) => {
    const names = ramped
      .filter(
        ({ readings }) =>
          2 * readings.filter(({ capacity }) => capacity?.ceiling === ceiling).length >= readings.length,
      )
      .map(({ setting }) => setting);
    return (
      names.length > 0 &&
      `The capacity of ${listed([...new Set(names)])} is higher than was measured, because ${why}.`
    );
  });
  const explanations = [
    ramped.length > 0 &&
      `The throughput is the capacity: the study raised the load in steps until the system fell behind${isLimited ? " or broke a limit" : ""}.${others.length > 0 ? ` It measured ${listed(others)} at the first step, with ${ratesOf(ramped)} requests a second.` : ""}`,
  ];
  const unsaturated = rated
    .filter((each) => each.load?.rate === 0 && playOf(each.plan).kind === "load")
    .filter((each) => !isSaturated(each, rated, metrics))
    .map(({ setting }) => setting);
  const shortened = ramped.flatMap(({ plan, readings }) =>
    readings.flatMap(({ capacity }) =>
      capacity && capacity.load.duration < (plan.duration ?? Infinity) ? capacity.load.duration : [],
    ),
  );
  const overLimit = ramped.filter(({ readings }) =>
    readings.some(({ figures }) => metrics.some((name) => isThroughput(name) && figures[name]?.value === 0)),
  );
  const warnings = [
    isLimited &&
      overLimit.length > 0 &&
      `With ${listed(few([...new Set(overLimit.map(({ setting }) => setting))], ""))}, some runs served nothing within the limits even at the first step, with ${ratesOf(overLimit)} requests a second. Their throughput counts as 0, and no lower load was tried.`,
    ...ceilings,
    shortened.length > 0 &&
      `The capacity was measured in runs as short as ${figure(Math.min(...shortened))} s, which miss rare work such as a large compaction. To include that work, set a rate just below the capacity, and a long duration.`,
    unsaturated.length > 0 &&
      `With ${listed(few([...new Set(unsaturated)], ""))}, the number of clients may limit the throughput, and not the system: with rate: 0, each client waits for its last response. Raise concurrency, or leave the rate out to find the capacity.`,
    fixed.length > 0 &&
      `The rate is fixed at ${ratesOf(fixed)} requests a second, so a configuration that keeps up shows only the offered load, and not its capacity. ${advice}`,
  ];
  return { explanations, warnings };
}

/** The system is the limit if this many times the clients get less than this many times the throughput. */
const SATURATION = { clients: 1.5, throughput: 1.1 };

/** Whether a configuration that differs only in its number of clients shows that more clients would not be served faster. */
function isSaturated(own: Rated, rated: readonly Rated[], metrics: readonly string[]): boolean {
  const metric = metrics.find(isThroughput) ?? "";
  const clients = ({ load }: Rated): number => load?.clients ?? Number.NaN;
  const served = ({ figures }: Rated): number => figures[metric]?.value ?? Number.NaN;
  const gainsNothing = (more: Rated, fewer: Rated): boolean =>
    clients(more) >= SATURATION.clients * clients(fewer) &&
    served(more) < SATURATION.throughput * served(fewer);
  return rated.some(
    (other) =>
      isDeepStrictEqual({ ...own.plan, concurrency: 0 }, { ...other.plan, concurrency: 0 }) &&
      (gainsNothing(own, other) || gainsNothing(other, own)),
  );
}

function onConflicts(rated: readonly Rated[]): string | false {
  const share = ({ load }: Rated): number => load?.conflicted ?? 0;
  const [worst] = rated.toSorted((a, b) => share(b) - share(a));
  return (
    worst !== undefined &&
    share(worst) > NOTABLE_SHARE &&
    `With ${worst.setting}, ${figure(100 * share(worst))}% of the requests lost a race with another client. The throughput and the latency leave them out, and they do not count as unserved.`
  );
}

function onGivingUp(rated: readonly Rated[]): string | false {
  const share = ({ load }: Rated): number => load?.gaveUp ?? 0;
  const [worst] = rated.toSorted((a, b) => share(b) - share(a));
  return (
    worst !== undefined &&
    share(worst) > NOTABLE_SHARE &&
    `With ${worst.setting}, the clients gave up ${figure(100 * share(worst))}% of their waits for a lock or for leadership. Those waits do not count as unserved, since contenders cause them too.`
  );
}

const UNSERVED = [
  ["lost", "failed or timed out"],
  ["rejected", "were refused for what they asked"],
] as const;

/** How the shares that the remarks on latency name add up, in the configuration that served the least. */
function onUnserved(rated: readonly Rated[]): string | false {
  const unserved = ({ figures }: Rated): number => figures.unserved?.value ?? 0;
  const [worst] = rated.toSorted((a, b) => unserved(b) - unserved(a));
  if (worst?.load === undefined) return false;
  const { load, setting, network } = worst;
  const parts = UNSERVED.filter(([name]) => load[name] > 0).map(
    ([name, what]) => `${figure(100 * load[name])}% that ${what}`,
  );
  const name = rated.every((each) => each.network === network) ? setting : `${setting} (${network})`;
  return (
    parts.length > 1 &&
    `With ${name}, ${figure(unserved(worst))}% of the requests were unserved: ${parts.join(", plus ")}.`
  );
}

function onLatency(rated: readonly Rated[]): Remarks {
  type Share = "lost" | "rejected" | "waited" | "late" | "heldBack";
  const loads = rated.flatMap(({ load }) => load ?? []);
  const most = (name: Share | "timeout"): number => Math.max(0, ...loads.map((load) => load[name] ?? 0));
  const share = (name: Share): string => {
    const worst = rated.find(({ load }) => load?.[name] === most(name));
    const isCommon = loads.every((load) => (load[name] ?? 0) > 0.8 * most(name));
    return `${isCommon ? "About" : `With ${worst?.setting},`} ${figure(100 * most(name))}% of the requests`;
  };
  const lateMs = loads.find(({ late }) => late === most("late"))?.lateMs ?? 0;
  const explanations = [
    most("lost") > 0 &&
      `${share("lost")} failed or timed out. The percentiles count them as slower than the timeout of ${figure(most("timeout"))} s.`,
    most("rejected") > 0 &&
      `${share("rejected")} were refused for what they asked. They count as unserved, and the latency leaves them out.`,
  ];
  const warnings = [
    loads.some(({ isOpenLoop, requests }) => !isOpenLoop && requests > 0) &&
      "The requests were not due at a steady rate, so each client waited for its last response. A stall then delays only a few requests, and the latency understates it. Set a rate above 0, without a script, and choose a workload without locks or watches, to measure what users feel.",
    most("waited") > 0.5 &&
      `${share("waited")} waited for a free client, and the latency includes that wait. Either the system was overloaded, or concurrency is too low for this rate.`,
    most("late") > 0.5 &&
      `${share("late")} were sent late by Faultline itself, by ${figure(lateMs)} ms on average, and the latency includes that delay. Use a machine with more free cores.`,
    most("heldBack") > NOTABLE_SHARE &&
      `${share("heldBack")} that the rate allows were never made, because the workload paces its own clients. A stall may therefore delay fewer requests than it would in production.`,
  ];
  return { explanations, warnings };
}
