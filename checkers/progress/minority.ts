/**
 * While a minority of a dependency stays broken, its callers must serve again and catch up, within a bound. The minority
 * is blamed only for what works again once it is back. Anything else is for the other checkers. The same holds for a
 * store and the minorities of its own nodes.
 */
import type { Budget, Checker, Verdict } from "../../core/checker.ts";
import type { History, Operation } from "../../core/history/history.ts";
import {
  asIfHealed,
  CONTROL_STREAK,
  lateLimit,
  type MinorityStage,
  minorityStagesIn,
} from "../../core/history/minority.ts";
import { unservedWords } from "../../core/history/unmet.ts";
import { checkAll } from "../../core/result/compose.ts";
import { isServed } from "../../core/result/error-kinds.ts";
import type { Omission } from "../../core/scope.ts";
import { Findings } from "../findings.ts";
import { FINAL, seconds } from "../properties/settling.ts";
import { lastRefusals, whyUnserved } from "./unserved.ts";

const NAME = "minority";
const GUARANTEE = "availability: a minority may stay broken";
const STATES: { readonly [fault: string]: string } = { partition: "cut off", pause: "paused" };
const DECLARE_QUORUM = 'Declare `quorum: "majority"` to make that a violation, or `"all"` to allow it.';

const REJOINING: Omission = {
  what: "serving without a minority right after the faults",
  why: "the store served only after a wait, so a node may still have been rejoining",
};

/** `properties` are the workload's checkers. */
export function minority(properties: readonly Checker[]): Checker {
  return {
    name: NAME,
    appliesTo: (history) => minorityStagesIn(history).length > 0,
    check(history, budget) {
      const stages = minorityStagesIn(history);
      const stage = stages.findLast(({ isOwn, isRepeated }) => isOwn || !isRepeated) as MinorityStage;
      if (stage.isOwn) return checkStore(history, stages);
      const { service, bound } = stage;
      if (!stage.hasMajority)
        return undecided(`the other members of ${service} did not serve while ${outage(stage)}`);
      const findings = new Findings();
      const during = operationsIn(history, stage);
      const doubt =
        checkServing(history, stage, during, findings) ??
        checkState(history, stage, properties, budget, findings);
      if (stage.isBypassed && (doubt !== undefined || !findings.none))
        return undecided(
          `the workload itself connects to a member of ${service}, and failed while ${outage(stage)}`,
        );
      if (findings.none && (doubt !== undefined || during.length === 0))
        return undecided(`${doubt ?? "no operation ran"} while ${outage(stage)}`);
      const verdict = findings.verdict(NAME, during.length, "operations");
      const caughtUp = during.some(({ f }) => f === FINAL) ? " and caught up" : "";
      const reason = `every node served${caughtUp} within ${seconds(bound)} while ${outage(stage)}`;
      return findings.none ? { ...verdict, reason } : verdict;
    },
  };
}

function operationsIn({ client }: History, { begin, end }: MinorityStage): readonly Operation[] {
  return client.filter(({ invokeIndex }) => invokeIndex > begin.index && invokeIndex < end.index);
}

/**
 * A store that does not say that a majority suffices is never convicted. There is a doubt if it serves without some of its
 * followers but not without others, since no design explains that.
 */
function checkStore(history: History, all: readonly MinorityStage[]): Verdict {
  const isRepeated = all.some((stage) => stage.isRepeated);
  const stages = isRepeated ? all.filter((stage) => stage.isRepeated) : all;
  const turns = stages.map((stage) => ({ stage, during: operationsIn(history, stage) }));
  const failed = turns.find((turn) => !hasServed(turn));
  const checked = turns.reduce((sum, { during }) => sum + during.length, 0);
  const findings = new Findings();
  if (failed === undefined) {
    const reason = `a write and a read were served without ${stages.map(({ away }) => away.join(" and ")).join(", without ")}`;
    const verdict = { ...findings.verdict(NAME, checked, "operations"), reason };
    return isRepeated ? { ...verdict, notCompared: [REJOINING] } : verdict;
  }
  const { stage, during } = failed;
  // A node may still have been rejoining, which only the second attempt would have shown.
  if (history.columns.unfinished && !isRepeated)
    return {
      ...undecided(`the run ended before it could confirm a failure while ${outage(stage)}`),
      validity: "unknown",
    };
  const { begin, end, bound, entry, undeclared } = stage;
  const last = during.at(-1);
  const failures = during.filter(({ f, completeIndex }) => f === last?.f && completeIndex < end.index);
  const next = stages[stages.indexOf(stage) + 1]?.begin.index ?? Infinity;
  const servesAgain = history.client.some(
    ({ f, type, invokeIndex }) =>
      f === last?.f && type === "ok" && invokeIndex > end.index && invokeIndex < next,
  );
  const refusals = lastRefusals(failures, entry, stage.away);
  if (refusals[0] === undefined || refusals.length < entry.length || !servesAgain) {
    const reason = `no node served while ${outage(stage)}, perhaps for another reason`;
    // A store that has promised to serve has not passed.
    return undeclared === undefined ? { ...undecided(reason), validity: "unknown" } : undecided(reason);
  }
  const { operation: telling, error } = refusals[0];
  const { f, askedNode: node } = telling;
  const lack = `${unservedWords(f)} for ${seconds(bound)} while ${outage(stage)}`;
  if (undeclared === undefined) {
    findings.add(
      "no failover",
      GUARANTEE,
      [begin.index, telling.invokeIndex, telling.completeIndex],
      () => `${lack}, although ${entry.join(", ")} are a majority; on ${node}: ${error}`,
      { against: undefined, f, signature: f, replica: node, error, outage: outage(stage), limitNs: bound },
    );
    return findings.verdict(NAME, checked, "operations");
  }
  const served = turns.find(hasServed)?.stage;
  const remedy = 'quorum: "majority" makes that a violation, and "all" allows it';
  if (undeclared === "followers" && served !== undefined)
    return findings.verdict(NAME, checked, "operations", {
      doubt: `${lack}, but one did while ${outage(served)}. In the system, ${remedy}. If the store cannot do without ${stage.away.join(", ")}, set essentialNodes`,
    });
  const omission = {
    what: "serving without a minority",
    why: "the store did not serve",
    detail: lack,
    remedy: DECLARE_QUORUM,
  };
  return { ...undecided(lack), notCompared: [omission] };
}

/** A stage ends with the function that was not served, if there is one. Calls that hung may succeed after it. */
function hasServed({ stage, during }: { stage: MinorityStage; during: readonly Operation[] }): boolean {
  return during.some(
    (each) =>
      each.f === during.at(-1)?.f &&
      each.completeIndex < stage.end.index &&
      whyUnserved(each, stage.away) === undefined,
  );
}

/** It does not count as checked, and leaves the run's verdict to the others. */
function undecided(reason: string): Verdict {
  return { checker: NAME, validity: "valid", reason, checked: 0, anomalies: [] };
}

function outage({ away, fault }: MinorityStage): string {
  return `${away.join(", ")} ${away.length > 1 ? "were" : "was"} ${STATES[fault] ?? "down"}`;
}

/** The calls end with the first operation that is not served. Returns a doubt if there is one, a finding or not. */
function checkServing(
  history: History,
  stage: MinorityStage,
  during: readonly Operation[],
  findings: Findings,
): string | undefined {
  const { begin, end, bound, entry } = stage;
  const last = during.at(-1);
  if (last === undefined || last.f === FINAL || isServed(last)) return undefined;
  const { f, askedNode: node, error } = last;
  const late = during.filter(
    (each) => each.f === f && each.askedNode === node && each.invokeTime >= begin.time + bound,
  );
  const failed = late.filter((each) => !isServed(each));
  const after = history.byFunction(f).filter(({ invokeIndex }) => invokeIndex > end.index);
  const servesAgain = (each: string): boolean =>
    longestStreak(after.filter((call) => call.askedNode === each)) >= (each === node ? CONTROL_STREAK : 1);
  if (failed.length >= lateLimit(stage).failures && entry.every(servesAgain))
    findings.add(
      "no failover",
      GUARANTEE,
      [begin.index, last.invokeIndex, last.completeIndex],
      () =>
        `after ${seconds(bound)} without ${stage.away.join(", ")}, ${f} on ${node} still fails: ${error} (${failed.length} of ${late.length} times)`,
      { against: undefined, f, signature: f, replica: node, error, outage: outage(stage), limitNs: bound },
    );
  return `${f} on ${node} failed, perhaps for another reason,`;
}

function longestStreak(calls: readonly Operation[]): number {
  let [longest, streak] = [0, 0];
  for (const call of calls) {
    streak = isServed(call) ? streak + 1 : 0;
    longest = Math.max(longest, streak);
  }
  return longest;
}

/** Returns a doubt if the final state could not be checked. */
function checkState(
  history: History,
  stage: MinorityStage,
  properties: readonly Checker[],
  budget: Budget,
  findings: Findings,
): string | undefined {
  const { begin, end, bound } = stage;
  const read = history.byFunction(FINAL).findLast(({ invokeIndex }) => invokeIndex < end.index);
  if (read === undefined || read.invokeIndex < begin.index) return undefined;
  const then = checkAll(properties, asIfHealed(history.events.slice(0, end.index + 1)), budget);
  let doubt: string | undefined;
  for (const { checker, validity, anomalies } of then) {
    if (validity === "valid") continue;
    const own = properties.filter(({ name }) => name === checker);
    const holdsLater = checkAll(own, history, budget).every((verdict) => verdict.validity === "valid");
    const [anomaly] = anomalies;
    if (anomaly === undefined || !holdsLater || read.invokeTime < begin.time + bound) {
      if (holdsLater || anomaly !== undefined) doubt ??= `"${checker}" could not be checked`;
      continue;
    }
    const { guarantee, witness, explanation, facts } = anomaly;
    findings.add(
      "no catch-up",
      GUARANTEE,
      [begin.index, ...witness],
      () =>
        `after ${seconds(bound)} without ${stage.away.join(", ")}, ${guarantee} still fails: ${explanation}`,
      { ...facts, against: undefined, property: guarantee, outage: outage(stage), limitNs: bound },
    );
  }
  return doubt;
}
