/** Which faults count as tested: those that had an effect which the workload could have seen. */
import type { ClusterEvent } from "../../cluster.ts";
import type { Fault } from "../../fault.ts";
import {
  countEffective,
  type FaultSpan,
  faultSpans,
  fields,
  isUnconfirmed,
  strings,
  tookEffect,
} from "../../history/fault-spans.ts";
import { groupBy } from "../../history/group.ts";
import type { History } from "../../history/history.ts";
import { NEMESIS } from "../../history/op.ts";
import type { FaultSummary } from "../../result.ts";
import { unseenInjections } from "../../timeline/unseen.ts";
import type { Test } from "../interfaces.ts";
import type { Recording } from "../recording.ts";

/** A load does not wait for a fault whose command has failed so often. */
const MOST_FAILURES = 3;

/** The injections of a run that do not count. A script or a quiet workload may be idle on purpose. */
export function unseenIn(
  { plan, workload, faults }: Test<unknown>,
  history: History,
  trace: readonly ClusterEvent[],
): ReadonlySet<number> {
  const mayIdle = plan.script !== undefined || workload.quiet !== undefined;
  return mayIdle ? new Set() : unseenInjections({ history, trace }, faults);
}

/** Takes the effects of the `unseen` and the unconfirmed injections out of each summary, and adds how many of the other starts took effect. */
export function countedFaults(
  faults: readonly FaultSummary[],
  history: Pick<History, "nemesis" | "end">,
  unseen: ReadonlySet<number>,
): FaultSummary[] {
  const spans = groupBy(faultSpans(history), ({ fault }) => fault);
  return faults.map((summary) => {
    // The summary lacks the hits of unfinished injections already.
    const own = (spans.get(summary.fault) ?? []).filter(
      ({ healed }) => summary.unfinished === undefined || fields(healed).unfinished === undefined,
    );
    const unconfirmed = own.filter(isUnconfirmed).length;
    const seen = own.filter((span) => !unseen.has(span.index) && !isUnconfirmed(span));
    const missed = own.filter((span) => unseen.has(span.index) && !isUnconfirmed(span));
    // The recovery heals without a count for each span, so the remaining effects may belong to any span that it has healed.
    const ownsRest = missed.length === 0 || seen.some((span) => span.hits === undefined && tookEffect(span));
    const hits = ownsRest
      ? Math.max(0, summary.hits - sumOfHits(missed))
      : Math.min(summary.hits, sumOfHits(seen));
    const [obstacle] =
      hits > 0
        ? []
        : strings(own.map(({ did, healed }) => fields(healed).obstacle ?? fields(did).obstacle ?? null));
    return {
      ...summary,
      hits,
      effective: Math.min(countEffective(seen, hits), summary.starts),
      ...(missed.length > 0 && { unseen: missed.length }),
      ...(unconfirmed > 0 && { unconfirmed }),
      ...(obstacle && { obstacle }),
    };
  });
}

function sumOfHits(spans: readonly FaultSpan[]): number {
  return spans.reduce((sum, { hits = 0 }) => sum + hits, 0);
}

/**
 * During the load: those of the faults that have not counted, and still can. Many faults count their effects only at the
 * heal. So without `needsHeal`, an active injection is expected to count unless its injector knows better.
 */
export function uncountedFaults(
  test: Test<unknown>,
  recording: Recording<unknown>,
  faults: readonly Fault[],
  needsHeal: boolean,
): Fault[] {
  const { events } = recording;
  const history = {
    nemesis: events.filter(({ process }) => process === NEMESIS),
    end: events.at(-1)?.time ?? 0,
  };
  const summaries = recording.faults().filter(({ fault }) => faults.some(({ name }) => name === fault));
  const spans = faultSpans(history);
  const latest = new Map(spans.map((span) => [span.fault, span]));
  const active = [...latest.values()].filter((span) => span.healed === null && tookEffect(span));
  const unhealed = needsHeal ? active.map(({ index }) => index) : [];
  // Only this step reads the whole history, so it is skipped while no injection could count.
  const mayCount = (span: FaultSpan): boolean =>
    !unhealed.includes(span.index) &&
    summaries.some(({ fault, hits }) => fault === span.fault && (hits > 0 || active.includes(span)));
  const ignored = new Set([
    ...unhealed,
    ...(spans.some(mayCount) ? unseenIn(test, recording.history(), []) : []),
  ]);
  const isExpected = (name: string): boolean =>
    active.some(({ fault, index }) => fault === name && !ignored.has(index)) &&
    !recording.injectors.isIneffective(name);
  const uncounted = countedFaults(summaries, history, ignored).filter(
    ({ fault, hits, obstacle, failed = 0 }) =>
      hits === 0 && !obstacle && failed < MOST_FAILURES && !isExpected(fault),
  );
  return faults.filter(({ name }) => uncounted.some(({ fault }) => fault === name));
}
