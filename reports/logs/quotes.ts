/**
 * Chooses the few lines of the nodes' logs that a first screen quotes. They are those from the period of the violation
 * that are rare, name its key, or come from the node that responded wrongly. None is called the cause.
 */

import { errorIn, isOfLibrary, loggedText } from "../../core/cluster/logged-errors.ts";
import { isFrame } from "../../core/cluster/logged-stacks.ts";
import { template } from "../../core/cluster/template.ts";
import { mentions } from "../../core/cluster/traffic/decoded.ts";
import type { Operation } from "../../core/history/history.ts";
import type { Nanos, NodeId } from "../../core/history/op.ts";
import { MILLISECOND, SECOND } from "../../core/runtime/runtime.ts";
import { isOutage } from "../explain/consensus/repetitions.ts";
import { responderOf } from "../explain/failover.ts";
import { diskLossesIn } from "../explain/faults/lost-disks.ts";
import { factsOf } from "../explain/incident.ts";
import type { Story } from "../explain/story.ts";
import { concernedIn } from "../explain/suspects.ts";
import { clipped } from "../explain/values.ts";
import { at } from "../html/format.ts";
import { withFields } from "./text.ts";

export interface Quote {
  readonly node: NodeId;
  readonly time: Nanos;
  /** Its number in the node's log. */
  readonly line: number;
  readonly text: string;
  /** The more evidence links the line to the violation, the greater its weight. */
  readonly weight: number;
}

const MOST_QUOTES = 3;
const LONGEST_QUOTE = 160;
/** A kind of line that a node logs more often than this within the period is routine. */
const ROUTINE = 4;
/** Of the lines before the period, only the first ones and those of the last minute show what is usual. */
const USUAL = { firstLines: 2_000, time: 60 * SECOND };
const MOST_KINDS = 10_000;
/** A real node's line may get the time at which Faultline has read it, which is up to this much later. */
const READING_DELAY: Nanos = 120 * MILLISECOND;
const WEIGHTS = { subject: 3, wrongNode: 2, wrongMoment: 2, unusual: 2, concerned: 1 };
/** Changes of leader and of data are telling, while any partition or kill makes nodes complain of their connections. */
const WORDS: readonly (readonly [pattern: RegExp, weight: number])[] = [
  [/\b(?:bec[ao]m\w+|is the|elected|promoted)\b.{0,12}\b(?:leader|primary|master)|\bt(?:ook|ak\w+) over/i, 3],
  [/\b(?:truncat|discard|drop|skip|ignor|corrupt|evict|compact|restor|recover|replay|roll\w* ?back)/i, 2],
  [/connect|\bdial\b|unreachable|ECONN/i, -3],
];
/** What a line loses for each line of its node that is already chosen, so that both sides are heard. */
const SAME_NODE = 1;
/** A line is left out if the best line outweighs it by more than this. */
const MOST_BEHIND = 4;
/** The simulator marks a program's start and end with dashes, and an indented line continues another. */
const NO_ENTRY = /^(?:-- |\s|$)/;

/** The lines of one node that differ only in their numbers. */
interface Kind {
  readonly shape: string;
  count: number;
  best: Quote;
}

/** The quotes, by time. A service's account quotes errors by itself, so it gets only rare lines about the subject. */
export function quotesOf(story: Story): Quote[] {
  if (story.steps.some(({ line }) => line !== undefined)) return [];
  const { kinds, usual } = kindsIn(story);
  const mayRepeat = isOutage(story);
  const { error, line } = factsOf(story);
  // A short period has few lines of any kind, so the time before it counts too.
  const isRoutine = ({ shape, count, best }: Kind): boolean =>
    count > ROUTINE ||
    ((usual.get(shape) ?? 0) > ROUTINE * story.scene.nodes.length && weightOfWords(best.text) <= 0);
  const ranked = kinds
    .filter(
      (kind) =>
        !isRoutine(kind) || (mayRepeat && !usual.has(kind.shape)) || namesSubject(story, kind.best.text),
    )
    .filter(
      ({ count, best }) => story.form !== "table" || (count <= ROUTINE && namesSubject(story, best.text)),
    )
    // The headline has the last words of a crash.
    .filter(({ best }) => !String(error ?? line ?? "").includes(best.text))
    .map(({ shape, count, best }) => {
      const rarity = (usual.has(shape) ? 0 : WEIGHTS.unusual) - (mayRepeat ? 0 : Math.log2(count));
      return { ...best, shape, weight: best.weight + rarity };
    })
    .sort((a, b) => b.weight - a.weight || b.time - a.time);
  const chosen: typeof ranked = [];
  const least = Math.max(1, (ranked[0]?.weight ?? 0) - MOST_BEHIND);
  const worthOf = ({ node, weight }: Quote): number =>
    weight - SAME_NODE * chosen.filter((each) => each.node === node).length;
  while (chosen.length < MOST_QUOTES) {
    // Two nodes that log the same, such as their election, may be the whole story. A third adds nothing.
    const [next] = ranked
      .filter((quote) => !chosen.includes(quote) && quote.weight >= least)
      .filter(({ shape }) => chosen.filter((each) => each.shape === shape).length < 2)
      .sort((a, b) => worthOf(b) - worthOf(a));
    if (next === undefined) break;
    chosen.push(next);
  }
  return chosen
    .sort((a, b) => a.time - b.time || a.line - b.line)
    .map(({ shape: _, ...quote }) => ({ ...quote, text: clipped(quote.text, LONGEST_QUOTE) }));
}

/** "n1 logged at 2.500 s: dropped 3 entries" */
export function describeQuote({ node, time, text }: Quote): string {
  return `${node} logged at ${at(time)}: ${text}`;
}

/** The kinds of line within the period, and how often each shape was logged before it. */
function kindsIn(story: Story): { readonly kinds: Kind[]; readonly usual: ReadonlyMap<string, number> } {
  const { run, window, faults } = story;
  const began = run.trace.find(({ kind }) => kind === "began")?.detail.wall;
  const [kinds, usual] = [new Map<string, Kind>(), new Map<string, number>()];
  if (typeof began !== "number") return { kinds: [], usual };
  const delay = run.plan.place === "simulated" ? 0 : READING_DELAY;
  const booted = Math.min(run.history.client[0]?.invokeTime ?? story.from, story.from);
  const from = Math.min(story.from, Math.max(booted, window.from), ...faults.map(({ fault }) => fault.from));
  const weigh = weigher(story, delay);
  for (const { node, lines } of run.logs ?? []) {
    let line = -1;
    for (const { wall, text: whole } of lines) {
      line++;
      // Logs round their times down to a millisecond.
      const time = (wall - began) * MILLISECOND;
      if (time > story.until + delay) break;
      if (line >= USUAL.firstLines && time < from - USUAL.time) continue;
      const text = withFields(whole).replace(/\p{Cc}+/gu, " ");
      if (NO_ENTRY.test(text) || isFrame(text) || isOfLibrary(whole)) continue;
      const shape = template(text);
      if (time + MILLISECOND <= from) {
        if (usual.size < MOST_KINDS) usual.set(shape, (usual.get(shape) ?? 0) + 1);
        continue;
      }
      const isWarning = /\bwarn/i.test(loggedText(whole)) || errorIn(whole) !== undefined;
      const best = {
        node,
        time,
        line,
        text,
        weight: weigh(node, time, text) + Number(isWarning),
      };
      const kind = kinds.get(`${node} ${shape}`);
      if (kind !== undefined) {
        kind.count++;
        if (best.weight >= kind.best.weight) kind.best = best;
      } else if (kinds.size < MOST_KINDS) kinds.set(`${node} ${shape}`, { shape, count: 1, best });
    }
  }
  return { kinds: [...kinds.values()], usual };
}

/** Returns the weight that a line has by its node, its time and its words. */
function weigher(story: Story, delay: Nanos): (node: NodeId, time: Nanos, text: string) => number {
  const { run, window, until } = story;
  const { culprit = story.witness.at(-1), against } = window;
  // A client may have followed a redirect.
  const nodeOf = (operation: Operation): NodeId | undefined => responderOf(run, operation) ?? operation.node;
  const wrongNode = factsOf(story).node ?? (culprit && nodeOf(culprit));
  const moments = [culprit ?? [], against ?? []]
    .flat()
    .map((each) => ({ node: nodeOf(each), from: each.invokeTime, until: each.completeTime }));
  if (culprit === undefined) moments.push({ node: wrongNode, from: until, until });
  const wiped = diskLossesIn(story).flatMap(({ nodes }) => nodes);
  const concerned = [...concernedIn(story), ...moments.map(({ node }) => node)];
  return (node, time, text) => {
    const isThen = moments.some(
      (each) => each.node === node && time + MILLISECOND > each.from && time <= each.until + delay,
    );
    return (
      (namesSubject(story, text) ? WEIGHTS.subject : 0) +
      (node === wrongNode || wiped.includes(node) ? WEIGHTS.wrongNode : 0) +
      weightOfWords(text) +
      (isThen ? WEIGHTS.wrongMoment : 0) +
      (concerned.includes(node) ? WEIGHTS.concerned : 0)
    );
  };
}

function weightOfWords(text: string): number {
  return WORDS.reduce((sum, [pattern, weight]) => sum + (pattern.test(text) ? weight : 0), 0);
}

/** A number in a log is more likely a term or an index than a client's value. */
function namesSubject({ window: { subject, culprit } }: Story, text: string): boolean {
  const words = [...(subject?.words ?? []), culprit?.key ?? ""];
  return words.some((word) => Number.isNaN(Number(word)) && mentions(text, word));
}
