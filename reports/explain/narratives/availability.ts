/** Outages and slow recoveries: the whole period, and what leaders and clients did in it. */

import { faultSpans, tookEffect } from "../../../core/history/fault-spans.ts";
import type { Nanos } from "../../../core/history/op.ts";
import { CLIENTS } from "../../../core/plan/regions.ts";
import { distinctly } from "../../../core/runtime/distinct-times.ts";
import { at, lasting, listed } from "../../html/format.ts";
import { whyUnavoidable } from "../../longest-outage.ts";
import { elected } from "../circumstances.ts";
import type { Recording } from "../incident.ts";
import { stateIn, turnStep, turnsIn } from "../last-stage.ts";
import type { Row } from "../row.ts";
import type { Scene } from "../scene.ts";
import { articleOf, clipped } from "../values.ts";
import { eventStep, type Narrator, operationStep } from "./narrative.ts";

/** In a retry storm, clients send at least this many times as much as before: per operation, and per second. */
const STORM = 2;
const ERROR_LENGTH = 70;

export const outage: Narrator = ({ scene, anomaly }, { invokeTime }) => {
  const {
    fromNs: from = invokeTime,
    elapsedNs,
    limitNs,
    unavoidableNs,
    isOfLoneNode,
    mayBeLonger,
    unserved = "request",
  } = anomaly.facts ?? {};
  if (typeof elapsedNs !== "number" || typeof from !== "number") return undefined;
  // A stored verdict may have measured this part over a longer period.
  const isPart = typeof unavoidableNs === "number" && unavoidableNs <= elapsedNs;
  const part = isPart ? ` (${lasting(unavoidableNs)} ${whyUnavoidable(isOfLoneNode === true)})` : "";
  const until = from + elapsedNs;
  const deaf = deafLeader(scene, from, until);
  const hasElection = scene.leaderships.some(
    (each) => each.isElected !== false && !each.isInferred && each.from > from && each.from <= until,
  );
  const during = deaf
    ? " under a leader that could not receive"
    : hasElection
      ? " until a leader was elected"
      : "";
  const timeOf = distinctly([elapsedNs, Number(limitNs)], lasting);
  return {
    clause: `no ${unserved} was served for ${mayBeLonger ? "at least " : ""}${timeOf(elapsedNs)}${during}${part}; the limit is ${timeOf(Number(limitNs))}`,
    steps: [
      ...(deaf ? [deaf] : []),
      eventStep(
        { node: CLIENTS },
        { time: from, until, kind: "violation", label: `no ${unserved} served` },
        `No ${unserved} is served from ${at(from)} to ${mayBeLonger ? "at least " : ""}${at(until)}`,
      ),
    ],
    period: [from, until],
  };
};

/** For most of the outage the only leader reached its followers, and none of them reached it. */
function deafLeader({ leaderships, spans, nodes }: Scene, from: Nanos, until: Nanos): Row | undefined {
  const covers = (each: { from: Nanos; until: Nanos }): boolean =>
    2 * (Math.min(until, each.until) - Math.max(from, each.from)) > until - from;
  const [leader, rival] = leaderships.filter(covers);
  if (leader === undefined || leader.isInferred || rival !== undefined) return undefined;
  const span = spans
    .filter(covers)
    .find(
      ({ cut }) =>
        cut.length > 0 && cut.length === nodes.length - 1 && cut.every(([, to]) => to === leader.node),
    );
  if (span === undefined) return undefined;
  const end = Math.min(
    until,
    span.until,
    leader.until,
    leaderships.find((each) => each.from > leader.from)?.from ?? until,
  );
  const text = `${leader.node} can send but not receive, and stays the only leader until ${at(end)}.`;
  return { text, time: span.from, rank: 0, marks: [elected(leader)] };
}

/** The system was left alone during the load, and did not come back. */
export const standstill: Narrator = ({ scene, anomaly }, last) => {
  const { fromNs: from, elapsedNs, replica, error } = anomaly.facts ?? {};
  if (typeof from !== "number" || typeof elapsedNs !== "number") return undefined;
  const { f, type, invokeTime } = last;
  const until = from + elapsedNs;
  const lack = replica === undefined ? `no ${f} was served` : `${replica} served no ${f}`;
  const why = clipped(String(error), ERROR_LENGTH);
  return {
    clause: `${lack} for ${lasting(elapsedNs)} with no fault active: ${why}`,
    steps: [
      eventStep(
        { node: typeof replica === "string" ? replica : CLIENTS },
        { time: from, until, kind: "violation", label: `no ${f} served` },
        `From ${at(from)} to ${at(until)}, ${lack}`,
      ),
      operationStep(
        last,
        { call: f, result: type === "fail" ? "failed" : "unknown" },
        `At ${at(invokeTime)}, client ${last.process}'s ${f} is still not served`,
      ),
    ],
    period: [from, until],
    faults: scene.spans.filter((span) => tookEffect(span) && span.from <= from).slice(-1),
  };
};

/** The node that is away need not be the leader, so this is no failed failover. */
export const fragileMajority: Narrator = ({ run, scene }, failed) => {
  const turn = turnsIn(run.history).findLast(({ begin }) => begin.index < failed.invokeIndex);
  if (turn === undefined) return undefined;
  const { begin, bound, away, entry } = turn;
  const { f, node, error = "" } = failed;
  const without = `${listed(away)} ${stateIn(turn)}`;
  return {
    title: "Majority unavailable",
    clause: `${listed(entry)} served no ${f} for ${lasting(bound)} with ${without}`,
    steps: [
      turnStep(turn, 0),
      operationStep(
        failed,
        { call: f, result: failed.type === "fail" ? "failed" : "unknown" },
        turn.away.includes(node ?? "")
          ? `At ${at(failed.invokeTime)}, ${failed.askedNode} still sends ${articleOf(f)} ${f} on to ${node}`
          : `At ${at(failed.invokeTime)}, ${articleOf(f)} ${f} on ${node} still fails: ${clipped(error, ERROR_LENGTH)}`,
      ),
    ],
    period: [begin.time, failed.invokeTime],
    faults: scene.spans.filter(tookEffect).slice(-2),
  };
};

export const slowRecovery: Narrator = ({ run, scene, anomaly }, last) => {
  const { fromNs, elapsedNs, limitNs } = anomaly.facts ?? {};
  if (typeof elapsedNs !== "number") return undefined;
  const healed = typeof fromNs === "number" ? fromNs : last.invokeTime - elapsedNs;
  const until = healed + elapsedNs;
  const hasHung = last.type === "ok";
  const [before, after] = [loadOf(run, 0, scene.spans[0]?.from ?? 0), loadOf(run, healed, until)];
  const isUp = scene.outages.every((each) => each.until <= healed || each.from > until);
  const isStorm =
    isUp && before.rate > 0 && after.rate >= STORM * before.rate && after.each >= STORM * before.each;
  // The checker counts from the end that the history proves.
  const ended = faultSpans(run.history).filter((span) => span.until === healed);
  const faults = scene.spans.filter((span) => ended.some(({ index }) => index === span.index));
  const storm = `Retries raise the load from ${Math.round(before.rate)} to ${Math.round(after.rate)} messages a second: ${Math.round(after.each)} per operation.`;
  const timeOf = distinctly([elapsedNs, Number(limitNs)], lasting);
  return {
    title: isStorm ? "Retry storm" : undefined,
    clause: `requests still ${hasHung ? "hung" : "failed"} ${timeOf(elapsedNs)} after the fault had ended; the limit is ${timeOf(Number(limitNs))}`,
    steps: [
      eventStep(
        { node: CLIENTS },
        {
          time: healed,
          until,
          kind: "violation",
          label: isStorm ? `${Math.round(after.rate / before.rate)}× the load` : "not recovered",
        },
        `${isUp ? "All nodes are up, but " : ""}${hasHung ? "requests hang" : `${after.failed} of the next ${after.operations} operations fail or time out`}`,
      ),
      ...(isStorm ? [{ text: storm, time: healed, rank: 0 }] : []),
      operationStep(
        last,
        { call: last.f, result: hasHung ? "served late" : "not served" },
        `After ${lasting(elapsedNs)}, client ${last.process}'s ${last.f} is ${hasHung ? "served at last" : "still not served"}`,
      ),
    ],
    period: [healed, until],
    faults: faults.length > 0 ? faults : undefined,
    isComplete: isStorm,
  };
};

interface Load {
  readonly operations: number;
  readonly failed: number;
  /** Messages from clients: a second, and for each operation. */
  readonly rate: number;
  readonly each: number;
}

/** The rates count from the first operation whose messages were kept. */
function loadOf({ history, messages = [] }: Recording, from: Nanos, until: Nanos): Load {
  const invoked = history.client.filter(({ invokeTime }) => invokeTime >= from && invokeTime <= until);
  const kept = invoked.filter(({ invokeTime }) => invokeTime >= (messages[0]?.sent ?? 0));
  const since = kept[0]?.invokeTime ?? until;
  const { length } = messages.filter(
    (each) => each.from === CLIENTS && each.sent >= since && each.sent < until,
  );
  return {
    operations: invoked.length,
    failed: invoked.filter(({ type }) => type !== "ok").length,
    rate: (1e9 * length) / (until - since),
    each: length / kept.length,
  };
}
