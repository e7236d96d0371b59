/** The few stretches of a run that matter. The viewer has a button for each, and keeps the events near them. */

import type { Nanos } from "../../core/history/op.ts";
import type { FinishedRun } from "../../core/result/finished-run.ts";
import { allRivals } from "../explain/circumstances.ts";
import type { Moment } from "../explain/explainer.ts";
import { faultLabel } from "../explain/fault-effects.ts";
import { leaderLabel } from "../explain/leadership.ts";
import type { Scene } from "../explain/scene.ts";
import type { Story } from "../explain/story.ts";
import { SHORTLY } from "../explain/window.ts";
import { operationName } from "../html/format.ts";
import type { ViewerInput } from "./data.ts";
import type { Relevance } from "./relevance.ts";

export interface Stretch {
  readonly title: string;
  readonly from: number;
  readonly until: number;
}

const MOST_MOMENTS = 4;
/** This many messages can be read at a glance. */
const FEW = 60;
/** Messages before and after those that a stretch is about. */
const CONTEXT = 6;
/** How far a stretch reaches beyond its moment if no message is that near. */
const REACH: Nanos = 500e6;

/** A result is apart from the steps before it if it comes so many times later than they last. */
const APART = 5;

/** The first is the one to open with. */
export function stretchesOf({ run, scene, story, around }: ViewerInput, relevance: Relevance): Stretch[] {
  const times = run.messages
    .flatMap((message) => (relevance.isRoutine(message) ? [] : message.sent))
    .sort((a, b) => a - b);
  const stretch = (title: string, from: Nanos, until = from, context = CONTEXT): Stretch => {
    const [before, after] = [times.filter((time) => time < from), times.filter((time) => time > until)];
    const reach = until > from ? Math.min(REACH, (until - from) / 4) : REACH;
    return {
      title,
      from: Math.max(0, from - reach, before.at(-context) ?? 0),
      until: Math.min(until + reach, after[context - 1] ?? Infinity),
    };
  };
  const at = ({ title, time }: Moment): Stretch => stretch(title, time, time, 3 * CONTEXT);
  const asked = around === undefined ? [] : [at({ title: "The chosen moment", time: around })];
  if (story === undefined) return [...asked, ...moments(run, scene, story).map(at)];
  const violation = stretch(
    "The violation",
    story.from,
    story.until,
    story.from < story.until ? CONTEXT : 3 * CONTEXT,
  );
  return run.messages.some(({ decoded }) => decoded !== undefined)
    ? [...asked, ...ofSteps(story, violation, times, stretch), ...momentsIn(story).map(at)]
    : [...asked, violation, ...moments(run, scene, story).map(at)];
}

/** The violation with the steps that lead to it, if they are among few messages. A result that shows much later stands apart. */
function ofSteps(
  { steps, until }: Story,
  violation: Stretch,
  messages: readonly Nanos[],
  stretch: (title: string, from: Nanos, until: Nanos) => Stretch,
): Stretch[] {
  // A step that only sums up the time until the result belongs to the result.
  const times = steps.flatMap(({ role, marks, time, order = time }) =>
    role === "wrong" || (marks === undefined && time >= until - 1) ? [] : Math.min(order, until),
  );
  const [first, last] = [Math.min(...times), Math.max(...times)];
  const isApart = first < last && until - last > APART * (last - first);
  const end = isApart ? last : until;
  if (times.length === 0 || messages.filter((time) => time >= first && time <= end).length > 2 * FEW)
    return [violation];
  const result = steps.findLast(({ role }) => role === "wrong")?.time ?? until;
  const own = stretch(violation.title, first, end);
  return isApart ? [own, stretch("The wrong result", Math.min(result, until), until)] : [own];
}

/** The moments of the violation, or in a run without one the first change of leaders, or fault; apart from each other. */
function moments(run: FinishedRun, scene: Scene, story: Story | undefined): Moment[] {
  const wanted: Moment[] = [];
  if (story === undefined) {
    const load = run.result?.phases.load ?? 0;
    const change = scene.leaderships.find((leadership) => leadership.from > load) ?? scene.leaderships[0];
    if (change !== undefined)
      wanted.push({
        title: `${change.node} becomes ${change.term > 0 ? `leader of term ${change.term}` : leaderLabel(change)}`,
        time: change.from,
      });
    else {
      const fault = scene.spans.find(({ refused }) => refused === undefined);
      wanted.push(
        fault === undefined
          ? { title: "The load begins", time: load }
          : { title: `The first fault: ${fault.fault}`, time: fault.from },
      );
    }
  } else {
    const { witness } = story;
    const ends = witness.length < 2 ? [] : [...witness.slice(-1), ...witness.slice(0, 1)];
    for (const { f, process, invokeTime } of ends)
      wanted.push({ title: `${operationName(f)} of client ${process}`, time: invokeTime });
    const rival = allRivals(story).find(({ until }) => until >= story.from - SHORTLY);
    if (rival !== undefined)
      wanted.push({
        title: `${rival.newer.node} is also leader, in term ${rival.newer.term}`,
        time: rival.from,
      });
    wanted.push(...momentsIn(story));
  }
  const apart: Moment[] = [];
  for (const moment of wanted) {
    if (apart.length < MOST_MOMENTS && apart.every(({ time }) => Math.abs(time - moment.time) > 20e6))
      apart.push(moment);
  }
  return apart;
}

/** Those that the system names, or else the first suspect. */
function momentsIn({ own, faults, scene }: Story): readonly Moment[] {
  return (
    own.moments ??
    faults.slice(0, 1).map(({ fault }) => ({
      title: `Fault: ${faultLabel(fault, scene.nodes)}`,
      time: fault.from,
    }))
  );
}

/** At most `most` of the items, in their order. One of more `weight` counts as so many times further away. */
export function nearest<Item>(
  items: readonly Item[],
  most: number,
  stretches: readonly Stretch[],
  timeOf: (item: Item) => Nanos,
  weight: (item: Item) => number = () => 1,
): readonly Item[] {
  if (items.length <= most) return items;
  // Within a long stretch, its ends matter most.
  const distance = (time: Nanos): number =>
    stretches.reduce((least, { from, until }) => {
      const toEnd = Math.min(Math.abs(time - from), Math.abs(time - until));
      return Math.min(least, time >= from && time <= until ? toEnd / 1e3 : toEnd);
    }, Number.MAX_VALUE);
  const distances = Float64Array.from(items, (item) => distance(timeOf(item)) * weight(item));
  const limit = distances.toSorted()[most] as number;
  return items.filter((_, i) => (distances[i] as number) < limit);
}
