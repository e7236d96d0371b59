/** Availability: limits on the outages and the recoveries that a run's probes have measured. */

import type { Checker } from "../../core/checker.ts";
import { type FaultSpan, fields, injectedIn } from "../../core/history/fault-spans.ts";
import type { History } from "../../core/history/history.ts";
import type { Nanos } from "../../core/history/op.ts";
import { distinctly } from "../../core/runtime/distinct-times.ts";
import { MILLISECOND, SECOND, seconds } from "../../core/runtime/runtime.ts";
import {
  firstWaitsIn,
  gapsIn,
  longestOf,
  type Recovery,
  recoveriesIn,
  type Wait,
  whyUnprobed,
} from "../../core/timeline/gaps.ts";
import { summaryOfGap } from "../../core/timeline/longest-outage.ts";
import type { Period } from "../../core/timeline/periods.ts";
import { Findings } from "../findings.ts";

/** What is too long; without a bound, anything is allowed. */
export interface Bounds {
  /** The time for which no node serves some kind of probe. */
  readonly outage: Nanos | undefined;
  /** From the end of a fault until every node serves each kind of probe. */
  readonly recovery: Nanos | undefined;
  /** The timeout of a request. */
  readonly timeout?: Nanos;
}

type Limits = Readonly<Record<"outage" | "recovery", Nanos>>;

const NAME = "availability";
/** The runner repeats a lost readiness probe within two seconds after this time, or after a longer timeout. */
const READINESS_TIMEOUT: Nanos = 5 * SECOND;

/** Of several violations of one limit, it reports the longest. */
export function availability({ outage = Infinity, recovery = Infinity, timeout = 0 }: Bounds): Checker {
  return {
    name: NAME,
    check(history) {
      const findings = new Findings();
      const faults = injectedIn(history);
      const { probes = [] } = history.columns;
      const unprobed = whyUnprobed(history.columns.probes, faults);
      if (probes.length === 0)
        return { checker: NAME, validity: "unknown", reason: unprobed as string, checked: 0, anomalies: [] };
      const gaps = [...firstWaitsIn(probes), ...gapsIn(probes)];
      const recoveries = unprobed ? [] : recoveriesIn(probes, faults);
      addLongOutage(history, gaps, outage, findings);
      addSlowRecovery(history, recoveries, recovery, findings);
      const slack = Math.max(timeout, READINESS_TIMEOUT) + 2 * SECOND;
      const hasOpenGap = gaps.some(({ isUnfinished }) => isUnfinished);
      const limits = { outage: hasOpenGap ? outage : Infinity, recovery };
      const ofLastHeal = findings.none ? checkLastHeals(history, faults, limits, slack, findings) : undefined;
      const ended = recoveries.filter(
        ({ isInterrupted, from, until }) => !isInterrupted || until - from > recovery,
      );
      const verdict = findings.verdict(NAME, probes.length, "probes", {
        doubt:
          unprobed ??
          doubtAbout("outage", gaps, outage) ??
          doubtAbout("recovery", ended, recovery) ??
          ofLastHeal,
        evidence: {
          served: probes.filter(({ ok }) => ok).length,
          longestOutageMs: milliseconds(longestOf(gaps)),
          slowestRecoveryMs: milliseconds(longestOf(recoveries)),
        },
      });
      const refused = new Set(probes.flatMap((probe) => (probe.ok && probe.refused ? probe.kind : [])));
      const notCompared = [...refused].map((kind) => ({
        what: `the refusals of the probe ${kind}`,
        why: "they look deliberate, so they count as responses",
      }));
      return notCompared.length === 0 ? verdict : { ...verdict, notCompared };
    },
  };
}

/** The time in which Faultline itself was late does not count against the system. */
function exceeds({ from, until, stalled }: Wait, limit: Nanos): boolean {
  return until - from - stalled > limit;
}

function doubtAbout(what: keyof Limits, waits: readonly Wait[], limit: Nanos): string | undefined {
  if (limit === Infinity) return undefined;
  const stalled = waits.find(({ from, until }) => until - from > limit);
  if (stalled !== undefined)
    return `the ${what} from ${seconds(stalled.from, 1)} on exceeds its limit only by a time in which Faultline itself sent its probes late; run it on a less busy machine`;
  const open = waits.find(({ isUnfinished }) => isUnfinished);
  return (
    open &&
    `the ${what} from ${seconds(open.from, 1)} on had not ended when the probes did; end the last fault earlier, or let the script wait after it`
  );
}

function tenthsFor(length: Nanos, limit: Nanos): (time: Nanos) => string {
  return distinctly([length, limit], (time) => seconds(time, 1));
}

function addLongOutage(history: History, gaps: readonly Wait[], limit: Nanos, findings: Findings): void {
  const tooLong = gaps.filter((gap) => exceeds(gap, limit));
  const gap = longestOf(tooLong);
  if (gap === undefined) return;
  const { from, length, unavoidable, isOfLoneNode, f, error } = summaryOfGap(history, gap);
  const cause = isOfLoneNode ? "A node was down or cut off" : "The faults left no majority";
  const count = tooLong.filter(({ kind }) => kind === gap.kind).length;
  const timeOf = tenthsFor(length, limit);
  const sentences = [
    `From ${seconds(from, 1)} on, no ${f ?? "request"} was served for ${gap.isUnfinished ? "at least " : ""}${timeOf(length)}${error ? ` (${error})` : ""}; ${timeOf(limit)} are allowed.`,
    unavoidable > 0 ? `${cause} for ${seconds(unavoidable, 1)} of that time.` : [],
    count > 1 ? `In all, ${count} outages were too long.` : [],
  ];
  findings.add("long outage", NAME, witnessesIn(history, gap).slice(0, 1), () => sentences.flat().join(" "), {
    fromNs: from,
    elapsedNs: length,
    limitNs: limit,
    ...(gap.isUnfinished && { mayBeLonger: true }),
    ...(f !== undefined && { unserved: f }),
    ...(unavoidable > 0 && { unavoidableNs: unavoidable }),
    ...(isOfLoneNode && { isOfLoneNode }),
  });
}

function addSlowRecovery(
  history: History,
  recoveries: readonly Recovery[],
  limit: Nanos,
  findings: Findings,
): void {
  const slowest = longestOf(recoveries.filter((each) => exceeds(each, limit)));
  if (slowest === undefined) return;
  const { fault, from, until, isUnfinished, kind, node } = slowest;
  const timeOf = tenthsFor(until - from, limit);
  findings.add(
    "slow recovery",
    NAME,
    witnessesIn(history, slowest).slice(-1),
    () =>
      `The recovery from ${fault.fault} took ${isUnfinished ? "at least " : ""}${timeOf(until - from)}; ${timeOf(limit)} are allowed. In that time, ${node === undefined ? "no node served a" : `${node} served no`} ${kind}.`,
    { fromNs: from, elapsedNs: until - from, limitNs: limit },
  );
}

/**
 * Most probes are no events of the history, so a report shows the operations that were not served in the same time. If
 * there is none, it shows the nearest event before that time.
 */
function witnessesIn({ client, events }: History, { from, until }: Period): number[] {
  const unserved = client
    .filter(({ invokeTime }) => from <= invokeTime && invokeTime < until)
    .filter(({ type, completeTime }) => type !== "ok" || completeTime >= until);
  if (unserved.length > 0) return unserved.map(({ invokeIndex }) => invokeIndex);
  const nearest = client.findLast(({ invokeTime }) => invokeTime < until)?.invokeIndex;
  return [nearest ?? events.findLast(({ time }) => time < until)?.index ?? []].flat();
}

/**
 * The runner heals the faults that outlast the probes, and records how long the nodes then take to become ready. That
 * time breaks a limit only beyond the `slack`. Returns a doubt about any shorter excess.
 */
function checkLastHeals(
  { nemesis }: History,
  faults: readonly FaultSpan[],
  limits: Limits,
  slack: Nanos,
  findings: Findings,
): string | undefined {
  const heals = nemesis.filter(({ f }) => f === "heal-core" || f === "heal-all");
  const endOfLoad = heals[0]?.time ?? Infinity;
  if (!faults.some(({ from, until }) => from < endOfLoad && until >= endOfLoad)) return undefined;
  let doubt: string | undefined;
  for (const { type, value, time, index } of heals) {
    const { recovered, firstRecovered = 0 } = fields(value);
    if (type !== "ok" || typeof recovered !== "number") continue;
    const lengths = { outage: Number(firstRecovered), recovery: recovered };
    for (const what of ["outage", "recovery"] as const) {
      const [length, limit] = [lengths[what], limits[what]];
      if (length <= limit) continue;
      const timeOf = tenthsFor(length, limit);
      const waited = `Faultline waited for ${timeOf(length)} after the load until ${what === "outage" ? "any" : "every"} node served`;
      doubt ??= `${waited}, so the ${what} may have been too long; end the last fault during the load or the script`;
      if (length - slack <= limit) continue;
      const facts = { fromNs: time - recovered, waitedNs: length, limitNs: limit };
      const name = what === "outage" ? "long outage" : "slow recovery";
      findings.add(name, NAME, [index], () => `${waited}; ${timeOf(limit)} are allowed.`, facts);
      return undefined;
    }
  }
  return doubt;
}

function milliseconds(period: Period | undefined): number {
  return period === undefined ? 0 : Math.round((period.until - period.from) / MILLISECOND);
}
