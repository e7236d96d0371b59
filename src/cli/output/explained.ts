/** What the report of a failed run says, as the words of a terminal. */

import { dirname } from "node:path";
import { playOf } from "../../../core/script/play.ts";
import { accountLines, lesserSteps, stepLines } from "../../../reports/account/text.ts";
import { afterLoss, lossBefore } from "../../../reports/explain/crash.ts";
import { describeLostDisks } from "../../../reports/explain/faults/lost-disks.ts";
import { culpritTurnStep } from "../../../reports/explain/last-stage.ts";
import { describeLoss, lostWritesOf } from "../../../reports/explain/lost-writes.ts";
import { describeSender, sendersOf } from "../../../reports/explain/sender.ts";
import type { Story } from "../../../reports/explain/story.ts";
import { describeQuote, quotesOf } from "../../../reports/logs/quotes.ts";
import { named } from "../../../reports/names.ts";
import { summaryOf } from "../../../reports/scope/guarantees.ts";
import { indented } from "../../campaign/output/layout.ts";
import { shortAccount, shortScript } from "../../campaign/output/steps.ts";
import type { Text } from "../../campaign/output/summary.ts";
import { notesFor, notesOn, type ScriptNotes, withNotes } from "../../findings/steps/script-notes.ts";
import { storedStory } from "../../run/run-report.ts";
import { SHOWN_CALLS, type ShrunkRun, scriptLines } from "../../run/shrunk-run.ts";
import type { RunSummary, StoredRun } from "../../run/stored-run.ts";
import type { RunParts } from "../../store/run-directory.ts";
import { project } from "../project.ts";
import { isVerbose } from "./output.ts";

interface Explained {
  readonly headline: string;
  /** The steps of the report, and the positions of those that may be left out. */
  readonly story: readonly string[];
  readonly lesser: readonly number[];
  readonly isTable: boolean;
  /** What the first node that crashed had lost, as the end of a sentence. */
  readonly loss: string;
  /** The writes and the disks that were lost. */
  readonly damage: readonly string[];
  /** Which node is stuck, what the nodes did earlier, and what they logged. */
  readonly background: readonly string[];
  /** The turn of the last stage, the code that has sent the wrong result, and the stalled threads. */
  readonly context: readonly string[];
  readonly notes: ScriptNotes;
}

/** Reading a run again is costly, and both kinds of output want its words. A story would keep the run in memory. */
const explained = new WeakMap<RunSummary, Explained | undefined>();

export function explain(run: RunSummary & RunParts): Explained | undefined {
  if (run.result.validity === "invalid" && !explained.has(run)) {
    const story = storedStory(dirname(run.report), project(), run);
    explained.set(run, story && wordsOf(story, run));
  }
  return explained.get(run);
}

function wordsOf(story: Story, { result }: RunSummary): Explained {
  const crash = result.nodeEnds.find(({ kind }) => kind === "crash");
  const [quotes, lost, turn] = [quotesOf(story), lostWritesOf(story.run), culpritTurnStep(story)];
  const notes = notesOn(story, quotes);
  return {
    headline: story.headline,
    story: accountLines(story) ?? stepLines(story),
    lesser: lesserSteps(story),
    isTable: story.form === "table",
    loss: afterLoss(crash && lossBefore(crash, story.scene)),
    damage: [lost && lost.count > 1 ? describeLoss(lost) : [], describeLostDisks(story) ?? []].flat(),
    background: [story.stuck ?? [], story.pasts.map(({ text }) => text), quotes.map(describeQuote)].flat(),
    context: [
      turn ? `in the last stage: ${turn.text}` : [],
      sendersOf(story).map(describeSender),
      notes.stalls ?? [],
    ].flat(),
    notes,
  };
}

/** The finding in one line, as the report opens with it; the summary if nothing was found. */
export function headlineOf(run: RunSummary): string {
  return explain(run)?.headline ?? named(summaryOf(run.result), run.result);
}

/** The steps of a run's report. */
export function storyLines(run: RunSummary): Text[] {
  const { story = [], lesser } = explain(run) ?? {};
  return indented(shortAccount(story, isVerbose() ? [] : lesser));
}

/** The steps that show the violation of a run: the account of a service, or the script, or else the steps of its report. */
export function stepsOf(run: StoredRun & Pick<ShrunkRun, "byRoles">): Text[] {
  const { notes, story = [], isTable } = explain(run) ?? {};
  const plan = run.byRoles ?? run.plan;
  const play = playOf(plan);
  // The first calls of a long script would lack the one that failed.
  const isCut = play.kind === "calls" ? play.calls.length > SHOWN_CALLS : play.kind === "load";
  if (story.length > 0 && (isCut || (isTable && plan.services))) return storyLines(run);
  const script = withNotes(scriptLines(run), isCut ? undefined : notesFor(plan, notes));
  const lines = isVerbose() ? script : shortScript(script);
  return lines.length === 0 ? storyLines(run) : indented(lines, "    ");
}
