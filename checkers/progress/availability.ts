/** Availability: limits on the outages and the recoveries in the timeline of service. */

import type { Checker } from "../../core/checker.ts";
import type { History } from "../../core/history/history.ts";
import type { Nanos } from "../../core/history/op.ts";
import { operationAt } from "../../core/history/operation.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import type { Duration, Outage } from "../../core/timeline/outages.ts";
import { periodAt } from "../../core/timeline/periods.ts";
import type { Recovery } from "../../core/timeline/recovery.ts";
import { isPlain, symptomOf } from "../../core/timeline/symptoms.ts";
import { longest, type Timeline, timelineOf } from "../../core/timeline/timeline.ts";
import { commonestErrorOf, gapsOf, latestOf } from "../../core/timeline/tracks.ts";
import { Findings, who } from "../findings.ts";
import { excusing } from "./excused.ts";

/** What is too long; without a bound, anything is allowed. */
export interface Bounds {
  /** The time for which no node serves some kind of operation. */
  readonly outage: Nanos | undefined;
  /** From the end of a fault until everything is served. */
  readonly recovery: Nanos | undefined;
}

interface Recovered extends Recovery {
  readonly fault: string;
  readonly from: Nanos;
}

const TOO_FEW = "and too few requests were sent to tell; raise --concurrency or --rate, or lower --timeout";

/** Checks the operations of the load. Of several violations of one limit, it reports the longest. */
export function availability({ outage = Infinity, recovery = Infinity }: Bounds): Checker {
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
      const asked = history.client.filter(({ invokeTime }) => periodAt(timeline.load, invokeTime));
      const refused = asked.filter(
        ({ type, error }) => type !== "ok" && !isPlain(symptomOf(type, error) ?? "silent"),
      );
      const verdict = findings.verdict("availability", asked.length, "operations", {
        doubt:
          unclearErrors(timeline, outage) ??
          unprovenOutage(timeline, outage) ??
          unprovenRecovery(recoveries, recovery),
        evidence: {
          served: asked.filter(({ type }) => type === "ok").length + refused.length,
          longestOutageMs: milliseconds(timeline.longestOutage),
          slowestRecoveryMs: milliseconds(longest(recoveries)),
        },
      });
      return excusing(verdict, "they look like deliberate refusals, so they count as responses", refused);
    },
  };
}

function addLongOutage(history: History, limit: Nanos, findings: Findings): void {
  const timeline = timelineOf(history);
  const tooLong = timeline.outages.filter(({ least }) => least > limit);
  // Once the limit is certainly broken, the verdict names the same outage as every other output.
  const outage = tooLong.length > 0 ? timeline.longestOutage : undefined;
  if (outage === undefined) return;
  const { from, length, f, misses } = outage;
  const [error, unavoidable] = [commonestErrorOf(misses), timeline.unavoidable(outage)];
  const sentences = [
    `From ${seconds(from)} on, no ${f ?? "request"} was served for ${seconds(length)}${error ? ` (${error})` : ""}; ${seconds(limit)} are allowed.`,
    unavoidable > 0 ? `The faults left no majority for ${seconds(unavoidable)} of that time.` : [],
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
      ...(f !== undefined && { unserved: f }),
      ...(unavoidable > 0 && { unavoidableNs: unavoidable }),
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
  findings.add(
    "slow recovery",
    "availability",
    [last.invokeIndex, last.completeIndex],
    () =>
      `The recovery from ${fault} took ${slowest.isOpen ? "at least " : ""}${seconds(length)}; ${seconds(limit)} are allowed. The last request that was not served is ${last.f} by ${who(last)} (${last.error ?? "it hung"}).`,
    { fromNs: from, elapsedNs: length, limitNs: limit },
  );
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
    `from ${seconds(outage.from)} on, no ${outage.f ?? "request"} was served for between ${seconds(outage.least)} and ${seconds(utmost(outage))}, ${TOO_FEW}`
  );
}

function unprovenRecovery(recoveries: readonly Recovered[], limit: Nanos): string | undefined {
  const slow = recoveries.find(({ length }) => length > limit);
  return (
    slow &&
    `the recovery from ${slow.fault} took between ${seconds(slow.least)} and ${seconds(slow.length)}, ${TOO_FEW}`
  );
}

/** The doubt about a kind that failed for too long with an error that is known neither as a refusal nor as an outage. */
function unclearErrors({ tracks }: Timeline, limit: Nanos): string | undefined {
  for (const { f, served, misses: all } of tracks)
    for (const { misses } of gapsOf({ served, misses: all.filter(({ symptom }) => symptom === "unclear") })) {
      const [{ sent, error }] = misses;
      const length = latestOf(misses, "sent") - sent;
      if (length > limit && served.size > 0)
        return `from ${seconds(sent)} on, every ${f} failed for ${seconds(length)} with an error that may be an answer or an outage (${error}); if it is an outage, begin its text with UNAVAILABLE, and if it is an answer, return it`;
    }
  return undefined;
}

function milliseconds(duration: Duration | undefined): number {
  return Math.round((duration?.length ?? 0) / 1e6);
}

function seconds(nanos: Nanos): string {
  return `${(nanos / SECOND).toFixed(1)} s`;
}
