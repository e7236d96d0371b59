import { faultSpans } from "../../core/history/fault-spans.ts";
import { type PlanInput } from "../../core/plan.ts";
import { parsePlan } from "../../systems/plan.ts";
import { assemble } from "../../src/run/assemble.ts";
import { run } from "../../core/runner/run.ts";
import type { FinishedRun } from "../../core/finished-run.ts";
import { membersOf, reigns } from "../explain/leadership.ts";
import { type Story, tellStory } from "../explain/story.ts";

export function story(finished: FinishedRun): Story | undefined {
  const spans = faultSpans(finished.history);
  const end = finished.history.events.at(-1)?.time ?? 0;
  return tellStory(finished, {
    spans,
    nodes: membersOf(finished, spans),
    reigns: reigns(finished, spans, end),
  });
}

/** One chapter, as a text. */
export function told(of: Story | undefined, title: string): string {
  return of?.chapters.find((chapter) => chapter.title === title)?.sentences.join(" ") ?? "";
}

/** A run in the simulator. */
export async function real(input: PlanInput): Promise<FinishedRun> {
  const plan = parsePlan(input);
  const done = await run(assemble(plan), { messages: true, record: () => {} });
  const { history, trace, messages, result } = done;
  return { plan, history, torn: false, trace, messages, result };
}

