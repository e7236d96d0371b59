/** The events of the viewer that are no client's operation, and those of them that the scene and the trace supply. */

import { LOOKED_AT } from "../../core/cluster/traffic/text.ts";
import { tookEffect } from "../../core/history/fault-spans.ts";
import { CLOCK_SET, KEYS_CHANGED } from "../../core/history/node-state.ts";
import type { Nanos } from "../../core/history/op.ts";
import { CAUSES, returnOf } from "../../core/timeline/node-outages.ts";
import { LOG_SHOWN } from "../../protocols/raft/shown-log.ts";
import { recoveryCutOf } from "../explain/consensus/recovery.ts";
import { describeSpan, faultLabel } from "../explain/fault-effects.ts";
import { stateIn, turnsIn } from "../explain/last-stage.ts";
import { leaderLabel } from "../explain/leadership.ts";
import { eventsIn } from "../explain/row.ts";
import { endOf } from "../explain/scene.ts";
import { at, micros } from "../html/format.ts";
import { shortened, shown, visible } from "../html/html.ts";
import { kindOf } from "./address.ts";
import type { ViewerInput } from "./data.ts";
import { type Hit, hitsBy } from "./hits.ts";
import { replacementsIn, successionsIn } from "./leaders.ts";
import { limitFor } from "./long-texts.ts";
import { nearest, type Stretch } from "./moments.ts";

/** Times are in microseconds. */
export interface Row {
  readonly kind:
    | "request"
    | "response"
    | "message"
    | "file"
    | "log"
    | "event"
    | "fault"
    | "leader"
    | "outage";
  readonly time: number;
  /** Until it arrived or ended. */
  readonly took?: number | undefined;
  readonly text: string;
  /** What only its details show. */
  readonly more?: string | undefined;
  /** 0 routine, 1 other, 2 related to the finding. */
  readonly rank: number;
  /** Its sender, or the node on which it happened. */
  readonly from?: string | undefined;
  readonly to?: string | undefined;
  /** The invocation in the history of the fault itself, or of the operation that it belongs to. */
  readonly event?: number | undefined;
  /** Of a line of a log: its number. */
  readonly line?: number | undefined;
  /** Of an event inside a client. */
  readonly process?: number | undefined;
  /** The number of a fault's colour, or of the kind of a message that its system names. */
  readonly colour?: number | undefined;
  /** Of a fault that was in force: what it did to each node. */
  readonly hits?: readonly Hit[] | undefined;
  /** Of a leader: when a higher term got a leader. */
  readonly replaced?: number | undefined;
  /** The symbol of an event. */
  readonly mark?: string | undefined;
  readonly isLost?: true | undefined;
  /** Of a message: a fault still held it up when the run ended. */
  readonly isHeld?: true | undefined;
  /** Of a period: it had not ended when the run did. */
  readonly isOpen?: true | undefined;
  /** It is set on a period in which Faultline itself kept the node cut off or paused. */
  readonly isAway?: true | undefined;
  /** It is set on a row that stands for log lines which the report leaves out, and has the time of the line before them. */
  readonly omitted?: { readonly from: number; readonly count: number } | undefined;
  readonly isError?: true | undefined;
  readonly connection?: number | undefined;
  /** The same for a request and its responses. */
  readonly exchange?: number | undefined;
  /** The exchange of the request for which it was sent. */
  readonly serves?: number | undefined;
  readonly notes?: readonly string[] | undefined;
  /** Its line and that line's callers, as indexes into the sites. */
  readonly sites?: readonly number[] | undefined;
}

/** So many characters of a text are always kept. */
const KEPT = 600;
const MOST_TRACED = 2_000;

/** With texts that fit into the file, and in which nothing is invisible. `truncated` counts those that may lack an end. */
export function legible(all: readonly Row[]): { readonly rows: Row[]; readonly truncated: number } {
  const limit = limitFor(
    all.flatMap(({ text, more = "" }) => [text.length, more.length]),
    KEPT,
  );
  const rows = all.map((row) => {
    const { text, more, from, to } = row;
    return {
      ...row,
      text: visible(shortened(text, limit)),
      more: more && visible(shortened(more, limit)),
      from: from && visible(from),
      to: to && visible(to),
    };
  });
  // A long message was read only in part when it was recorded. Its length or an ellipsis shows that.
  const isTruncated = ({ text, more = "", to }: Row): boolean =>
    Math.max(text.length, more.length) > limit ||
    (to !== undefined && (text.includes("…") || text.length > LOOKED_AT));
  return { rows, truncated: all.filter(isTruncated).length };
}

/** Faults, leaders, outages, and what the steps of the story mark inside nodes and clients. */
export function sceneEvents({ run, scene, story, faults }: ViewerInput): Row[] {
  const { history } = run;
  const replacements = replacementsIn(successionsIn(run, scene));
  const span = (from: Nanos, until: Nanos): Pick<Row, "time" | "took" | "rank" | "isOpen"> => ({
    time: micros(from),
    took: Math.max(0, micros(Math.min(until, history.end)) - micros(from)),
    rank: 2,
    isOpen: until === Infinity || undefined,
  });
  const marked = eventsIn(story?.steps ?? []).filter((mark) => kindOf(mark) === "event");
  const cut = recoveryCutOf(history, scene.nodes);
  return [
    ...scene.spans
      .filter(({ refused }) => refused === undefined)
      .map((fault): Row => {
        const text = faultLabel(fault, scene.nodes) + (tookEffect(fault) ? "" : ", no effect");
        const more = describeSpan(fault, scene.nodes);
        const colour = faults.indexOf(fault.fault);
        // A partition was in force even if it dropped nothing.
        const hits = tookEffect(fault) || fault.cut.length > 0 ? hitsBy(fault, scene) : undefined;
        return {
          kind: "fault",
          ...span(fault.from, endOf(fault)),
          text,
          more,
          colour,
          hits,
          event: fault.index,
        };
      }),
    ...scene.leaderships.map((leadership): Row => {
      const { node, from } = leadership;
      const row: Row = {
        kind: "leader",
        ...span(from, endOf(leadership)),
        from: node,
        text: leaderLabel(leadership),
      };
      const replaced = replacements.get(leadership);
      if (replaced === undefined) return row;
      const more = `A higher term had a leader from ${at(replaced)}, before ${node} had stepped down.`;
      return { ...row, replaced: micros(replaced), more };
    }),
    ...(cut?.away.map((node): Row => {
      const text = "cut off, to test whether the other nodes recover alone";
      return { kind: "event", ...span(cut.from, cut.until), rank: 1, from: node, text, isAway: true };
    }) ?? []),
    ...turnsIn(history).flatMap((turn) =>
      turn.away.map((node): Row => {
        const text = `${stateIn(turn)}, to test whether the other nodes serve alone`;
        return { kind: "event", ...span(turn.begin.time, turn.end.time), from: node, text, isAway: true };
      }),
    ),
    ...scene.outages.map((outage): Row => {
      const { node, cause, from, until } = outage;
      const more = Number.isFinite(until) ? `It ${returnOf(outage)} at ${at(until)}.` : undefined;
      return { kind: "outage", ...span(from, until), from: node, text: CAUSES[cause], more };
    }),
    ...scene.losses.map(
      ({ time, node, text }): Row => ({ kind: "event", ...span(time, time), from: node, text }),
    ),
    ...marked.map(({ time, until = time, node, process, label, kind }): Row => {
      const isError = kind === "crash" || kind === "violation" || undefined;
      return {
        kind: "event",
        ...span(time, until),
        from: node,
        text: label,
        process,
        isError,
      };
    }),
  ];
}

/** What nodes have traced: the kinds that the system marks, or else all, beside messages that are not understood. */
export function traceEvents({ run, scene, style }: ViewerInput, stretches: readonly Stretch[]): Row[] {
  const marks = style?.marks;
  const isOpaque = run.messages.length > 0 && run.messages.every(({ decoded }) => decoded === undefined);
  const nodes = new Set(scene.nodes);
  const events = run.trace.filter(
    ({ node, kind }) =>
      nodes.has(node) &&
      kind !== LOG_SHOWN &&
      kind !== CLOCK_SET &&
      kind !== KEYS_CHANGED &&
      (marks === undefined ? isOpaque : Object.hasOwn(marks, kind)),
  );
  return nearest(events, MOST_TRACED, stretches, ({ time }) => time).map(({ time, node, kind, detail }) => ({
    kind: "event",
    time: micros(time),
    text: Object.keys(detail).length === 0 ? kind : `${kind} ${shown(detail)}`,
    rank: run.plan.services === undefined ? 1 : 0,
    from: node,
    mark: marks?.[kind],
  }));
}
