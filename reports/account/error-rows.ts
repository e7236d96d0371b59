/** The rows of a crash, and of what programs logged. */

import { errorIn, isOfLibrary, loggedText } from "../../core/cluster/logged-errors.ts";
import { ownFrames, stackAt } from "../../core/cluster/logged-stacks.ts";
import type { Nanos, NodeId } from "../../core/history/op.ts";
import { programEndIn } from "../../core/result/program-end.ts";
import { CRASH, type NodeEnd } from "../../core/result.ts";
import { MILLISECOND, SECOND } from "../../core/runtime/runtime.ts";
import { RANK, type Row } from "../explain/row.ts";
import type { Trouble } from "./background.ts";
import type { Focus } from "./focus.ts";

const KEPT_LINES = 100_000;
/** A line that a program logs more often, but for its numbers, is routine unless it is an error. */
const ROUTINE = 3;
const SOON: Nanos = 2 * SECOND;
const PROMPTLY: Nanos = 10 * MILLISECOND;

interface Logged {
  readonly node: NodeId;
  /** Its number in the node's log. */
  readonly line: number;
  /** To the millisecond, rounded down. */
  readonly time: Nanos;
  readonly text: string;
  readonly stack: string[];
  readonly isError: boolean;
  /** Whether the program's own code wrote it, as far as the line shows. */
  readonly isOwn: boolean;
  /** Whether it is no error, and was logged often. */
  readonly isRoutine: boolean;
}

/**
 * The crash; or else the first error `since` the fault, the one with which the service fails in the end, and the last
 * words of a node in `trouble`. A program's own line is chosen before a library's.
 */
export function errorRows(focus: Focus, since: Nanos, trouble?: Trouble): Row[] {
  const { incident, isBroken, isSmall, culprit, until } = focus;
  const { run, verdict, anomaly, from } = incident;
  const all = loggedLines(focus);
  const lines = all.filter(({ isRoutine }) => !isRoutine);
  const errors = lines.filter(({ isError }) => isError);
  const crash = verdict.checker === CRASH && run.result?.nodeEnds.find(({ kind }) => kind === "crash");
  if (crash) return [crashRow(crash, errors)];
  const recent = errors.filter(({ time }) => time + MILLISECOND > (isSmall ? Math.min(since, from) : from));
  const failing = culprit?.node ?? anomaly.facts?.replica;
  const isFailing = isBroken || (culprit !== undefined && culprit.type !== "ok");
  // A node that never served again may have logged the reason long before the last fault.
  const served = run.history.client.findLast(({ node, type }) => node === failing && type === "ok");
  const unrecovered = isBroken
    ? errors.filter(
        ({ node, time }) =>
          node === failing && time > (served?.completeTime ?? run.history.client[0]?.invokeTime ?? Infinity),
      )
    : [];
  const last = [...unrecovered, ...recent].findLast(
    ({ node, time }) =>
      isFailing &&
      (isBroken || time + MILLISECOND > Number(culprit?.invokeTime)) &&
      node === (failing ?? node),
  );
  const first = isSmall && recent[0]?.text !== last?.text ? recent[0] : undefined;
  const ranks = new Map<Logged | undefined, number>();
  const offer = (line: Logged | undefined, rank: number): void => {
    const known =
      [...ranks.keys()].find((other) => other?.node === line?.node && other?.text === line?.text) ?? line;
    ranks.set(known, Math.min(rank, ranks.get(known) ?? rank));
  };
  const offerError = (error: Logged | undefined, rank: number): void => {
    const [, own] = error?.isOwn === false ? ownLines(lines, error.node, Math.min(since, error.time)) : [];
    offer(own, rank);
    offer(error, own ? rank + RANK.write : rank);
  };
  offerError(last, RANK.essential);
  if (trouble !== undefined) {
    const [early, late] = troubleLines(all, trouble, focus);
    offer(late, trouble.isLeading ? RANK.essential : RANK.result);
    offer(early, RANK.write);
  }
  if (!trouble?.isLeading) offerError(first, isFailing ? RANK.result : RANK.context);
  return [...ranks].flatMap(([line, rank]) => (line ? logRow(line, rank, until) : [])).reverse();
}

/** What a program logged as soon as the store told it of its trouble; or else its `ownLines`, up to the next fault. */
function troubleLines(all: readonly Logged[], trouble: Trouble, { incident }: Focus): (Logged | undefined)[] {
  const { node, until, told = [], isToldFirst } = trouble;
  const { spans } = incident.scene;
  const healed = Math.max(until, ...spans.flatMap((span) => (span.from <= until ? span.until : [])));
  const next = spans.find(({ from }) => from > healed)?.from ?? Infinity;
  const from = (isToldFirst && told[0]) || trouble.from;
  const lines = all.filter(
    ({ time, isRoutine, isError }) =>
      !isRoutine && time < next && (isError || !isToldFirst || time < from + SOON),
  );
  const [early, late] = ownLines(lines, node, from);
  const [prompt] = told.flatMap((moment) =>
    all.filter(
      (line) =>
        line.isOwn && line.node === node && line.time + MILLISECOND > moment && line.time < moment + PROMPTLY,
    ),
  );
  return prompt ? [late?.isError ? late : undefined, prompt] : [early, late];
}

/** The first line that a program itself logged from that time on, and its last error or else its last line. */
function ownLines(lines: readonly Logged[], node: NodeId, from: Nanos): (Logged | undefined)[] {
  const own = lines.filter((line) => line.isOwn && line.node === node && line.time + MILLISECOND > from);
  return [own[0], own.findLast(({ isError }) => isError) ?? own.at(-1)];
}

function logRow({ time, node, line, text, stack }: Logged, rank: number, until: Nanos): Row {
  const order = Math.min(time + MILLISECOND, until) - 1;
  return {
    time,
    order,
    node,
    line,
    who: node,
    text: `logs: ${text}`,
    sites: ownFrames(stack).slice(0, 2),
    rank,
  };
}

function crashRow({ node, time, reason, stack = [] }: NodeEnd, errors: readonly Logged[]): Row {
  const logged = errors.findLast((error) => error.node === node && reason.endsWith(error.text));
  const ofGuest = ownFrames(stack.map((frame) => ` at ${frame}`));
  const sites = (ofGuest.length > 0 ? ofGuest : ownFrames(logged?.stack ?? [])).slice(0, 2);
  const text = `crashes: ${programEndIn(reason)?.words ?? reason}`;
  return {
    time,
    order: time + 1,
    node,
    event: "outage",
    who: node,
    text,
    sites,
    role: "wrong",
    rank: RANK.essential,
  };
}

/** By time. A database is left out: it logs errors that its callers handle. */
function loggedLines({ incident: { run }, calls, until }: Focus): Logged[] {
  const began = run.trace.find(({ kind }) => kind === "began")?.detail.wall;
  const programs = new Set([...calls.map(({ request }) => request.from), ...run.history.columns.nodes]);
  const logged: Logged[] = [];
  for (const { node, lines: all } of run.logs?.filter((log) => programs.has(log.node)) ?? []) {
    const lines = [];
    let count = 0;
    for (const line of all) {
      const number = count++;
      // A stack trace may end a little after its error.
      if ((line.wall - Number(began)) * MILLISECOND > until + SECOND) continue;
      if (lines.push({ ...line, number }) > 2 * KEPT_LINES) lines.splice(0, KEPT_LINES);
    }
    const texts = lines.map(({ text }) => text.replace(/^\d\S*Z(?: |$)/, ""));
    const shapes = texts.map((text) => text.replace(/\d[\w.:-]*/g, ""));
    const counts = new Map<string | undefined, number>();
    for (const shape of shapes) counts.set(shape, (counts.get(shape) ?? 0) + 1);
    for (const [i, line] of lines.entries()) {
      const time = (line.wall - Number(began)) * MILLISECOND;
      // Python's traceback ends with the error, and the line before it only announces that.
      const isHeading = texts[i + 1]?.startsWith("Traceback ");
      if (time > until || isHeading) continue;
      const error = errorIn(line.text);
      // The runner marks a program's start and end with dashes, and an indented line continues another.
      if (error === undefined && !/^(?!-- )\S/.test(texts[i] ?? "")) continue;
      const isRoutine = error === undefined && Number(counts.get(shapes[i])) > ROUTINE;
      const [isError, isOwn] = [error !== undefined, !isOfLibrary(line.text)];
      const stack = isError ? stackAt(texts, i) : [];
      logged.push({
        node,
        line: line.number,
        time,
        text: error ?? loggedText(line.text).trim(),
        stack,
        isError,
        isOwn,
        isRoutine,
      });
    }
  }
  return logged.sort((a, b) => a.time - b.time);
}
