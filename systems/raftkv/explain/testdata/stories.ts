import { explainer } from "../explainer.ts";
import { sceneOf } from "../../../../reports/explain/scene.ts";
import { type PlanInput } from "../../../../core/plan.ts";
import { parsePlan } from "../../../plan.ts";
import { assemble } from "../../../../src/run/assemble.ts";
import { run } from "../../../../core/runner/run.ts";
import type { FinishedRun } from "../../../../core/finished-run.ts";
import { type Story, tellStory } from "../../../../reports/explain/story.ts";

export function story(finished: FinishedRun): Story | undefined {
  return tellStory(finished, sceneOf(finished, explainer.leaders), explainer);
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

