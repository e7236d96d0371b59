/** Availability: limits on the outages and the recoveries in the timeline of service. */

import type { Checker, Verdict } from "../../core/checker.ts";
import type { History } from "../../core/history/history.ts";
import type { Nanos } from "../../core/history/op.ts";
import { operationAt } from "../../core/history/operation.ts";
import { distinctly } from "../../core/runtime/distinct-times.ts";
import { SECOND, seconds } from "../../core/runtime/runtime.ts";
import { type Duration, isPrecise, type Outage } from "../../core/timeline/outages.ts";
import { periodAt } from "../../core/timeline/periods.ts";
import type { Recovery } from "../../core/timeline/recovery.ts";
import { isPlain, symptomOf } from "../../core/timeline/symptoms.ts";
import { longest, type Timeline, timelineOf } from "../../core/timeline/timeline.ts";
import { commonestErrorOf, gapsOf, JITTER, latestOf } from "../../core/timeline/tracks.ts";
import { waitsIn } from "../../core/timeline/waits.ts";
import { Findings, who } from "../findings.ts";
import { excusing, remedyForUnclear } from "./excused.ts";

/** What is too long; without a bound, anything is allowed. */
export interface Bounds {
  /** The time for which no node serves some kind of operation. */
  readonly outage: Nanos | undefined;
  /** From the end of a fault until everything is served. */
  readonly recovery: Nanos | undefined;
  /** The timeout of a request. */
  readonly timeout?: Nanos;
}

interface Recovered extends Recovery {
  readonly fault: string;
  readonly from: Nanos;
}

const TOO_FEW =
  "and too few requests were sent to tell; raise --concurrency or --rate, or lower --timeout, or add calls if the plan has a script";

/** The runner repeats a lost readiness probe within two seconds after this time, or after a longer timeout. */
const PROBE_TIMEOUT: Nanos = 5 * SECOND;

/** Checks the load and the final recovery. Of several violations of one limit, it reports the longest. */
export function availability({ outage = Infinity, recovery = Infinity, timeout = 0 }: Bounds): Checker {
  return {
    name: "availability",
    check(history) {
      const findings = new Findings();
      const timeline = timelineOf(history);
      const recoveries = timeline.faults.flatMap((span): Recovered[] => {
        const own = timeline.recoveryOf(span);
        return own === undefined ? [] : [{ ...own, fault: span.fault, from: span.until }];
      });
      addLongOutage(history, outage, findings);
      addSlowRecovery(history, recoveries, recovery, findings);
      const slack = Math.max(timeout, PROBE_TIMEOUT) + 2 * SECOND;
      const isDecided =
        timeline.outages.some(({ least }) => least > outage) ||
        recoveries.some(({ least }) => least > recovery);
      const ofWaits = isDecided ? undefined : checkWaits(history, { outage, recovery }, slack, findings);
      const silent = timeline.tracks.map(({ misses }) =>
        misses.filter(({ symptom }) => symptom === "silent"),
      );
      const unserved = new Set(
        [...timeline.outages.map(({ misses }) => misses), ...silent]
          .flat()
          .map(({ row }) => history.columns.invokeIndex[row]),
      );
      const asked = history.client.filter(({ invokeTime }) => periodAt(timeline.load, invokeTime));
      const refused = asked.filter(
        ({ type, error, invokeIndex }) =>
          type !== "ok" && !unserved.has(invokeIndex) && !isPlain(symptomOf(type, error) ?? "silent"),
      );
      const verdict = findings.verdict("availability", asked.length, "operations", {
        doubt:
          unclearErrors(timeline, outage, recovery) ??
          unusualWait(timeline, outage) ??
          unprovenOutage(timeline, outage) ??
          unprovenRecovery(recoveries, recovery) ??
          ofWaits,
        evidence: {
          served: asked.filter(({ type }) => type === "ok").length + refused.length,
          longestOutageMs: milliseconds(timeline.longestOutage),
          slowestRecoveryMs: milliseconds(longest(recoveries)),
        },
      });
      const excused = excusing(
        verdict,
        "they look like deliberate refusals, so they count as responses",
        refused,
      );
      const waits = excusedWaits(timeline, Math.min(outage, recovery));
      return waits.length === 0
        ? excused
        : { ...excused, notCompared: [...(excused.notCompared ?? []), ...waits] };
    },
  };
}

/** The kinds that block on purpose, if one of their requests got no response or waited beyond the limit. */
function excusedWaits(
  { tracks, excusedStalls }: Timeline,
  limit: Nanos,
): NonNullable<Verdict["notCompared"]> {
  return tracks.flatMap(({ f, habit }) => {
    const waits = (habit?.waits ?? [])
      .filter(({ symptom, sent, ended }) => symptom !== "held" || ended - sent > limit)
      .map(({ sent, ended }) => ended - sent);
    const stalls = excusedStalls.flatMap((each) => (each.f === f && each.length > limit ? each.length : []));
    if (waits.length + stalls.length === 0) return [];
    const most = [...waits, ...stalls].reduce((longest, each) => Math.max(longest, each));
    return {
      what: `waits of ${f}`,
      why: "the operation also waits while there is no fault, so its waits count as no outage",
      detail: `the longest took ${tenthsFor(most, limit)(most)}`,
    };
  });
}

/** The doubt about a kind that blocks on purpose, and that no node served for far longer than it waits without faults. */
function unusualWait({ tracks }: Timeline, limit: Nanos): string | undefined {
  for (const { f, served, habit } of tracks)
    for (const gap of gapsOf({ served, misses: habit?.waits ?? [] })) {
      const [usual, from] = [habit?.longest ?? 0, Math.max(gap.from, gap.misses[0].sent)];
      const length = Math.min(gap.until, latestOf(gap.misses, "proven")) - from;
      if (length > Math.max(limit, JITTER * usual))
        return `from ${seconds(from, 1)} on, no ${f} was served for ${tenthsFor(length, limit)(length)}, whereas it waits for at most ${seconds(usual, 1)} without faults; that may be an outage or a wait for another client, as for a lock; allow that time in availability.outage if it is such a wait`;
    }
  return undefined;
}

function tenthsFor(length: Nanos, limit: Nanos): (time: Nanos) => string {
  return distinctly([length, limit], (time) => seconds(time, 1));
}

/** Two bounds that leave open whether the limit was kept. */
function rangeAround(limit: Nanos, least: Nanos, most: Nanos): string {
  const timeOf = distinctly([least, most, limit], (time) => seconds(time, 1));
  return `${timeOf(least)} and ${timeOf(most)}`;
}

function addLongOutage(history: History, limit: Nanos, findings: Findings): void {
  const timeline = timelineOf(history);
  const tooLong = timeline.outages.filter(({ least }) => least > limit);
  const outage = longest(tooLong);
  if (outage === undefined) return;
  const { from, least, most, isOpen, f, misses } = outage;
  // The clients may have waited for lost requests long after the system was back.
  const length = isPrecise({ ...outage, most: 0, isOpen: false }) ? outage.length : least;
  const mayBeLonger = isOpen || most > 1.1 * length;
  const error = commonestErrorOf(misses);
  const reported = { ...outage, until: Math.min(outage.until, from + length) };
  const [unavoidable, isOfLoneNode] = [timeline.unavoidable(reported), timeline.isOfLoneNode(reported)];
  const cause = isOfLoneNode ? "A node was down or cut off" : "The faults left no majority";
  const timeOf = tenthsFor(length, limit);
  const sentences = [
    `From ${seconds(from, 1)} on, no ${f ?? "request"} was served for ${mayBeLonger ? "at least " : ""}${timeOf(length)}${error ? ` (${error})` : ""}; ${timeOf(limit)} are allowed.`,
    unavoidable > 0 ? `${cause} for ${seconds(unavoidable, 1)} of that time.` : [],
    tooLong.length > 1 ? `In all, ${tooLong.length} outages were too long.` : [],
  ];
  findings.add(
    "long outage",
    "availability",
    [operationAt(history.columns, misses[0].row).invokeIndex],
    () => sentences.flat().join(" "),
    {
      fromNs: from,
      elapsedNs: length,
      limitNs: limit,
      ...(mayBeLonger && { mayBeLonger }),
      ...(f !== undefined && { unserved: f }),
      ...(unavoidable > 0 && { unavoidableNs: unavoidable }),
      ...(isOfLoneNode && { isOfLoneNode }),
    },
  );
}

function addSlowRecovery(
  history: History,
  recoveries: readonly Recovered[],
  limit: Nanos,
  findings: Findings,
): void {
  const slowest = longest(recoveries.filter(({ least }) => least > limit));
  if (slowest?.last === undefined) return;
  const { fault, from, length } = slowest;
  const last = operationAt(history.columns, slowest.last.row);
  const timeOf = tenthsFor(length, limit);
  findings.add(
    "slow recovery",
    "availability",
    [last.invokeIndex, last.completeIndex],
    () =>
      `The recovery from ${fault} took ${slowest.isOpen ? "at least " : ""}${timeOf(length)}; ${timeOf(limit)} are allowed. The last request that was not served is ${last.f} by ${who(last)} (${last.error ?? "it hung"}).`,
    { fromNs: from, elapsedNs: length, limitNs: limit },
  );
}

/** Adds the first wait after a load that is too long even without the `slack`. Returns a doubt about any shorter wait. */
function checkWaits(
  history: History,
  limits: { readonly outage: Nanos; readonly recovery: Nanos },
  slack: Nanos,
  findings: Findings,
): string | undefined {
  let doubt: string | undefined;
  for (const wait of waitsIn(history))
    for (const kind of ["outage", "recovery"] as const) {
      const { from, event, [kind]: length } = wait;
      const limit = limits[kind];
      if (length <= limit || (kind === "recovery" && !timelineOf(history).unrecoveredAt(from))) continue;
      const timeOf = tenthsFor(length, limit);
      const what = `Faultline waited for ${timeOf(length)} after the load until ${kind === "outage" ? "any" : "every"} node served`;
      if ((kind === "outage" ? wait.provenOutage : length) - slack > limit) {
        findings.add(
          kind === "outage" ? "long outage" : "slow recovery",
          "availability",
          [event.index],
          () => `${what}; ${timeOf(limit)} are allowed.`,
          { fromNs: from, waitedNs: length, limitNs: limit },
        );
        return undefined;
      }
      // The runner itself may cause a failover when it cuts the core off.
      if (kind === "recovery" || event.f !== "heal-core")
        doubt ??= `${what}, so the ${kind} may have been too long; let the load or the script send requests for longer after the last fault`;
    }
  return doubt;
}

function unprovenOutage(
  { outages, possibleOutages, load, tracks }: Timeline,
  limit: Nanos,
): string | undefined {
  // While other kinds are served, nobody waits for the next request of a rare kind.
  const utmost = ({ from, until, outer }: Outage): Nanos => {
    const end = Math.min(
      outer.until,
      periodAt(load, from)?.until ?? until,
      ...tracks.map(({ served }) => served.gapAt(until).until),
    );
    return (Number.isFinite(end) ? end : until) - from;
  };
  const outage = [...outages, ...possibleOutages].find((each) => utmost(each) > limit);
  return (
    outage &&
    `from ${seconds(outage.from, 1)} on, no ${outage.f ?? "request"} was served for between ${rangeAround(limit, outage.least, utmost(outage))}, ${TOO_FEW}`
  );
}

function unprovenRecovery(recoveries: readonly Recovered[], limit: Nanos): string | undefined {
  const slow = recoveries.find(({ unconfirmed }) => unconfirmed > limit);
  return (
    slow &&
    `the recovery from ${slow.fault} took between ${rangeAround(limit, slow.least, slow.unconfirmed)}, ${TOO_FEW}; the limit must also allow for the latency of a request`
  );
}

/** The doubt about a kind that failed for too long with an error that is known neither as a refusal nor as an outage. */
function unclearErrors({ tracks, calm }: Timeline, outage: Nanos, recovery: Nanos): string | undefined {
  for (const { f, served, misses: all } of tracks)
    for (const { from, misses } of gapsOf({
      served,
      misses: all.filter(({ symptom }) => symptom === "unclear"),
    })) {
      const [{ sent, error }] = misses;
      const length = latestOf(misses, "sent") - sent;
      const outlastsRecovery = calm.some(
        (period) =>
          period.from > Math.max(0, from) &&
          Math.min(period.until, sent + length) - Math.max(period.from, sent) > recovery,
      );
      if ((length > outage || outlastsRecovery) && served.size > 0)
        return `from ${seconds(sent, 1)} on, every ${f} failed for ${tenthsFor(length, Math.min(outage, recovery))(length)} with an error that may be a refusal or an outage (${error}); ${remedyForUnclear(error)}`;
    }
  return undefined;
}

function milliseconds(duration: Duration | undefined): number {
  return Math.round((duration?.length ?? 0) / 1e6);
}
