/** What a script's run adds to its lines: the wrong result beside its step, and the code that sent it. */

import { fields } from "../../core/history/fault-spans.ts";
import type { Operation } from "../../core/history/history.ts";
import { describeLivelock } from "../../core/result/livelock/livelock.ts";
import { lastStepIn, stepAt } from "../../core/script/position.ts";
import { NOT_REACHED } from "../../core/script/steps.ts";
import { isOutage } from "../../reports/explain/consensus/repetitions.ts";
import { topFramesOf } from "../../reports/explain/crash.ts";
import { describeLostDisks } from "../../reports/explain/faults/lost-disks.ts";
import { describeStalls } from "../../reports/explain/faults/stalls.ts";
import { culpritsOfKey } from "../../reports/explain/incident.ts";
import { chainOf, describeSender, sendersOf, wrongOperationOf } from "../../reports/explain/sender.ts";
import type { Story } from "../../reports/explain/story.ts";
import { describeQuote, type Quote, quotesOf } from "../../reports/logs/quotes.ts";

const LONGEST_RESULT = 40;
/** Each quoted line of a log takes a row from the steps. */
const MOST_QUOTES = 2;

export interface ScriptNotes {
  /** The step that got a wrong result, as the number of steps after it, and its comment. */
  readonly step?: { readonly later: number; readonly comment: string };
  /** How many of the last steps the run did not reach. */
  readonly unreached?: number;
  readonly comments: readonly string[];
  /** Where threads stood still, and for how long. */
  readonly stalls?: readonly string[];
  /** What a node kept repeating during the outage. The comments say so too. */
  readonly livelock?: string;
}

/** The `lines` end with the steps of the run that the notes are of. The notes become comments of YAML. */
export function withNotes(
  lines: readonly string[],
  { step, unreached, comments, stalls = [] }: ScriptNotes = { comments: [] },
): string[] {
  return [
    ...lines.map((line, i) => {
      if (lines.length - i === unreached) return `${line}  ${NOT_REACHED}`;
      return lines.length - 1 - i === step?.later ? `${line}  # ${step.comment}` : line;
    }),
    ...[...stalls, ...comments].map((comment) => `# ${comment}`),
  ];
}

export function notesOn(story: Story, quotes: readonly Quote[] = quotesOf(story)): ScriptNotes {
  const { plan, trace, result } = story.run;
  const { scriptSteps: steps = [] } = plan;
  const positionOf = ({ invokeTime }: Operation): number =>
    (result && stepAt({ trace, result }, invokeTime)) ?? -1;
  const reported = wrongOperationOf(story);
  const wrong =
    reported && [reported, ...culpritsOfKey(story)].find((each) => steps[positionOf(each)]?.f === each.f);
  const senders = sendersOf(story, wrong);
  const reply = senders.find(({ what }) => what === "reply" && wrong);
  const { output = null } = wrong ?? {};
  const { value = output } = wrong?.f === "read" ? fields(output) : {};
  const shown = JSON.stringify(value);
  const returned = shown.length > LONGEST_RESULT ? "the wrong result" : shown;
  const comment = `returned ${returned}${reply ? `, from ${chainOf(reply.site)}` : ""}`;
  const unreached = steps.length - 1 - (lastStepIn(trace) ?? Infinity);
  const stalls = describeStalls(trace);
  const [loop] = result?.livelocks ?? [];
  const livelock = loop && isOutage(story) ? describeLivelock(loop) : undefined;
  const weightiest = quotes.toSorted((a, b) => b.weight - a.weight).slice(0, MOST_QUOTES);
  return {
    ...(livelock && { livelock }),
    ...(stalls.length > 0 && { stalls }),
    ...(unreached > 0 && { unreached }),
    ...(wrong && { step: { later: steps.length - 1 - positionOf(wrong), comment } }),
    comments: [
      ...(livelock ? [`livelock: ${livelock}`] : []),
      ...senders.filter((each) => each !== reply).map(describeSender),
      ...topFramesOf(story)
        .slice(0, 2)
        .map((frame) => `at ${frame}`),
      ...[describeLostDisks(story) ?? []].flat(),
      ...story.pasts.slice(0, 1).flatMap(({ text, isTelling }) => (isTelling ? text.split("\n", 1) : [])),
      ...quotes.filter((each) => weightiest.includes(each)).map(describeQuote),
    ],
  };
}
