/** What a script's run adds to its lines: the sides of a partition, the wrong result, and the code that sent that result. */

import { ORDER } from "../../../checkers/etcd/mismatch.ts";
import { fields } from "../../../core/history/fault-spans.ts";
import type { Operation } from "../../../core/history/history.ts";
import type { PlanInput } from "../../../core/plan.ts";
import { describeLivelock } from "../../../core/result/livelock/livelock.ts";
import { playOf } from "../../../core/script/play.ts";
import { lastStepIn } from "../../../core/script/position.ts";
import { NOT_REACHED } from "../../../core/script/steps.ts";
import { isOutage } from "../../../reports/explain/consensus/repetitions.ts";
import { topFramesOf } from "../../../reports/explain/crash.ts";
import { cutLabel } from "../../../reports/explain/fault-effects.ts";
import { describeLostDisks } from "../../../reports/explain/faults/lost-disks.ts";
import { describeStalls } from "../../../reports/explain/faults/stalls.ts";
import { culpritsOfKey } from "../../../reports/explain/incident.ts";
import { isDecisive, type Mark } from "../../../reports/explain/row.ts";
import { chainOf, describeSender, sendersOf, wrongOperationOf } from "../../../reports/explain/sender.ts";
import type { Story } from "../../../reports/explain/story.ts";
import { describeQuote, type Quote, quotesOf } from "../../../reports/logs/quotes.ts";
import { positionsIn } from "./script-positions.ts";

const LONGEST_RESULT = 40;
/** Each quoted line of a log takes a row from the steps. */
const MOST_QUOTES = 2;
const FEW_STEPS = 4;
const MOST_WITNESSES = 4;

export interface ScriptNotes {
  /** The comments of the decisive steps, such as the one with the wrong result, by the number of steps after each. */
  readonly steps?: ReadonlyMap<number, string>;
  /** Whether those steps are by roles, or at fixed times. */
  readonly isByRoles?: boolean;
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
  { steps, unreached, comments, stalls = [] }: ScriptNotes = { comments: [] },
): string[] {
  return [
    ...lines.map((line, i) => {
      if (lines.length - i === unreached) return `${line}  ${NOT_REACHED}`;
      const comment = steps?.get(lines.length - 1 - i);
      return comment === undefined ? line : `${line}  # ${comment}`;
    }),
    ...[...stalls, ...comments].map((comment) => `# ${comment}`),
  ];
}

/** A failure may be printed as a script by roles, while its run had fixed times. The run's steps then say nothing of it. */
export function notesFor(printed: PlanInput, notes: ScriptNotes = { comments: [] }): ScriptNotes {
  return (playOf(printed).kind === "steps") === notes.isByRoles ? notes : { ...notes, steps: new Map() };
}

export function notesOn(story: Story, quotes: readonly Quote[] = quotesOf(story)): ScriptNotes {
  const { plan, trace, result } = story.run;
  const { scriptSteps: steps = [] } = plan;
  const positions = positionsIn(story.run);
  const reported = wrongOperationOf(story);
  const wrong =
    reported && [reported, ...culpritsOfKey(story)].find((each) => positions.of(each) !== undefined);
  const senders = sendersOf(story, wrong);
  const reply = senders.find(({ what }) => what === "reply" && wrong);
  const { output = null } = wrong ?? {};
  const { value = output } = wrong?.f === "read" ? fields(output) : {};
  const shown = JSON.stringify(value);
  // If a revision went back, the headline names both revisions, and the value may be right.
  const { revision, earlierRevision } = story.anomaly.facts ?? {};
  const wentBack = story.anomaly.guarantee === ORDER && earlierRevision !== undefined && wrong === reported;
  const earlier = wentBack ? story.window.against : undefined;
  const brief = shown.length > LONGEST_RESULT ? "the wrong result" : shown;
  const returned = wentBack ? `revision ${revision}` : brief;
  const comment = `returned ${returned}${reply ? `, from ${chainOf(reply.site)}` : ""}`;
  // A short script is never cut, and needs no comments that would keep its steps.
  const proof = positions.length > FEW_STEPS ? story.witness.slice(0, MOST_WITNESSES) : [];
  const last = wrong ? undefined : story.witness.at(-1);
  const commented: (readonly [number | undefined, string])[] = [
    ...story.scene.spans
      .filter(({ cut }) => cut.length > 0)
      .map((span) => [positions.of(span), cutLabel(span.cut, story.scene.nodes)] as const),
    ...proof.map((each) => [positions.of(each), outcomeOf(each)] as const),
    ...(last ? [[positions.of(last), `${outcomeOf(last)}, which shows the failure`] as const] : []),
    ...(earlier ? [[positions.of(earlier), `returned revision ${earlierRevision}`] as const] : []),
    ...(wrong ? [[positions.of(wrong), comment] as const] : []),
  ];
  // Random load and the final reads make operations that have no step in the script.
  const isUnlisted = (mark: Mark): boolean =>
    "operation" in mark && positions.of(mark.operation) === undefined;
  const isListed = wrong !== undefined || story.form === "table";
  const unlisted = isListed
    ? []
    : story.steps.filter((step) => isDecisive(step) && step.marks?.some(isUnlisted));
  const unreached = steps.length - 1 - (lastStepIn(trace) ?? Infinity);
  const stalls = describeStalls(trace);
  const [loop] = result?.livelocks ?? [];
  const livelock = loop && isOutage(story) ? describeLivelock(loop) : undefined;
  const weightiest = quotes.toSorted((a, b) => b.weight - a.weight).slice(0, MOST_QUOTES);
  return {
    isByRoles: playOf(plan).kind === "steps",
    ...(livelock && { livelock }),
    ...(stalls.length > 0 && { stalls }),
    ...(unreached > 0 && { unreached }),
    steps: new Map(
      commented.flatMap(([at, text]) => (at === undefined ? [] : [[positions.length - 1 - at, text]])),
    ),
    comments: [
      ...unlisted.map(({ text }) => text),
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

function outcomeOf({ type, node }: Operation): string {
  const outcome = type === "ok" ? "succeeded" : type === "fail" ? "failed" : "ended with an unknown outcome";
  return node === undefined ? outcome : `${outcome} on ${node}`;
}
