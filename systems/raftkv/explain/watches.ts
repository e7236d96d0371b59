/** What a node did to a watch that got wrong events, as the trace and the messages show it. */

import type { Anomaly } from "../../../core/checker.ts";
import type { ClusterEvent } from "../../../core/cluster.ts";
import type { FinishedRun } from "../../../core/finished-run.ts";
import type { Operation } from "../../../core/history/history.ts";
import type { Nanos } from "../../../core/history/op.ts";
import type { Deed } from "../../../reports/explain/scene.ts";
import { type Heard, heardAt, streamsOf } from "../../../reports/explain/watches.ts";
import { at, listed } from "../../../reports/html/format.ts";
import { MISSING, tellReplayed } from "../../etcd/explain/watches.ts";

const REPLAYED =
  "It should have gone on after the last revision that it had been sent; instead it began with that revision again";

/**
 * That its member installed a snapshot since a watch had last been told anything, if then something was missing, or since
 * it had been told what it was told again.
 */
export function snapshotBefore(
  { history, trace }: Pick<FinishedRun, "history" | "trace">,
  anomaly: Anomaly,
  witness: readonly Operation[],
): readonly string[] {
  const watch = witness.find((operation) => heardAt(operation, anomaly.time) !== undefined);
  const isAgain = anomaly.name === "duplicate event";
  if ((!MISSING.has(anomaly.name) && !isAgain) || watch === undefined) return [];
  const [stream] = streamsOf(history, anomaly, watch);
  const now = stream?.around.at(-1);
  const before = isAgain ? firstTold(stream?.heard ?? [], now) : stream?.around.at(-2);
  // To install one takes time, in which the watch may be told more, and the next may come.
  const next = (step: string, { time, node, detail }: ClusterEvent) =>
    trace.find(
      (event) =>
        event.kind === step &&
        event.node === node &&
        event.time >= time &&
        event.detail.index === detail.index,
    );
  const snapshot = trace.findLast((event) => {
    if (event.kind !== "snapshot-restored" || event.node !== watch.node) return false;
    const { time } = next("restored", event) ?? event;
    return time > Number(before?.time) && time <= Number(now?.time);
  });
  if (snapshot === undefined) return [];
  const opened = stream?.heard.find(({ response }) => response.kind === "created")?.time;
  const since = `The watch had been open since ${at(opened ?? watch.invokeTime)}. Since it had last been told anything, `;
  const state = next("installed", snapshot);
  const brought =
    state === undefined ? "" : `, which brought it to revision ${String(state.detail.revision)}`;
  if (isAgain)
    return [
      `It had been told so at ${at(before?.time ?? 0)} already. In between, at ${at((next("restored", snapshot) ?? snapshot).time)}, ${snapshot.node} had installed a snapshot: after that, a watch catches up from the store's history. ${REPLAYED}.`,
    ];
  return [
    `${since}${snapshot.node} had installed a snapshot, received at ${at(snapshot.time)}${brought}: changes that reach a node inside a snapshot are not carried out one by one there, so its watches have to catch up with them from the store's history. This one went on without doing so.`,
  ];
}

/** What a watch that fell behind is owed, by what it got instead. */
const AFTER_A_PAUSE: { readonly [anomaly: string]: string } = {
  "duplicate event": `. ${REPLAYED}`,
  "event behind a bookmark":
    ". Until it has, a request for progress must not be answered with the store's revision: that overtakes the events still owed",
};

/**
 * How a change came to a watch that was told wrongly of it: from the store's history, if it lay in the past or the watch had
 * fallen behind; and that its node sent it twice, if it did.
 */
export function tellCatchUp(
  { history, trace, messages, plan }: Pick<FinishedRun, "history" | "trace" | "messages" | "plan">,
  anomaly: Anomaly,
  witness: readonly Operation[],
): readonly Deed[] {
  const watch = witness.find((operation) => heardAt(operation, anomaly.time) !== undefined);
  const [, revision] = /of revision (\d+)/.exec(anomaly.explanation) ?? [];
  if (watch === undefined) return [];
  const { node = "", process } = watch;
  const [stream] = streamsOf(history, anomaly, watch);
  const now = stream?.around.at(-1)?.time ?? Number.POSITIVE_INFINITY;
  const found = tellReplayed(history, anomaly, witness, plan.raftkv.watchMaxEvents);
  // A node stops right after it has sent something to the client in question.
  const isOwn = (time: Nanos): boolean =>
    messages.some(({ from, process: to, sent }) => from === node && to === process && sent === time);
  // It may have stopped once more right after the response that was wrong.
  const wrong =
    messages.findLast(({ process: to, arrived }) => to === process && arrived === now)?.sent ?? now;
  const paused = trace.findLast(
    ({ kind, node: by, time }) =>
      kind === "watch-paused" && by === node && time >= watch.invokeTime && time < wrong && isOwn(time),
  );
  // What was only overtaken comes later, or would have: the watch had not caught up when it ended.
  const isSkipped = messages.some(
    ({ from, process: to, what, sent }) =>
      from === node &&
      to === process &&
      what.startsWith("watch: events") &&
      sent > (paused?.time ?? now) &&
      sent < now,
  );
  if (paused !== undefined)
    found.push({
      time: paused.time,
      sentence: `At ${at(paused.time)} ${node} took this client for slow and held back all events that it had not sent yet, since too many responses were still on their way there (to any of its watches, bookmarks too); later the watch had to catch up from the store's history${anomaly.explanation.includes("never got") && isSkipped ? "" : (AFTER_A_PAUSE[anomaly.name] ?? "")}.`,
    });
  const bookmark = messages.find(
    ({ process: to, what, sent }) =>
      to === process &&
      sent >= (paused?.time ?? now) &&
      sent <= wrong &&
      Number(/^watch: progress, revision (\d+)/.exec(what)?.[1]) >= Number(revision),
  );
  const isAsked = messages.some(
    ({ what, arrived, process: by }) =>
      by === process && what === "watch-progress" && arrived === bookmark?.sent,
  );
  if (
    anomaly.name === "event behind a bookmark" &&
    bookmark !== undefined &&
    !(isSkipped && anomaly.explanation.includes("never got"))
  )
    found.push({
      time: bookmark.sent,
      sentence: `At ${at(bookmark.sent)} ${node} sent the bookmark all the same${isAsked ? ", on a request for progress that had just come from the client" : ""}, while it still held back revision ${revision}.`,
    });
  const sent = messages.filter(
    ({ from, what, process: to }) =>
      from === node && to === process && what === `watch: events of revision ${revision}`,
  );
  const times = [...new Set(sent.map((message) => message.sent))];
  if (anomaly.name === "duplicate event" && times.length > 1)
    found.push({
      time: times[1] ?? 0,
      sentence: `${node} had sent this change to the watch ${times.length} times, at ${listed(times.map(at))}: the network made no copy.`,
    });
  if (anomaly.name === "revision split over responses" && sent.length > 1 && times.length === 1)
    found.push({
      time: times[0] ?? 0,
      sentence: `${node} itself had sent revision ${revision} in several responses, all at ${at(times[0] ?? 0)}: neither the network nor the client had split it.`,
    });
  return found;
}

/** The first response with an event that `now` has again. */
function firstTold(heard: readonly Heard[], now: Heard | undefined): Heard | undefined {
  const told = (now?.response.events ?? []).map(({ revision, key }) => `${revision} ${key}`);
  return heard.find(
    (one) =>
      one !== now && one.response.events.some(({ revision, key }) => told.includes(`${revision} ${key}`)),
  );
}
