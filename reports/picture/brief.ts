/** A story with less in it, for a screen that has no room for all. */
import { idOf, isDecisive } from "../explain/row.ts";
import type { Story } from "../explain/story.ts";

/** Without the faults or operations that no step and no edge is about. */
export function withoutUnnamed(story: Story, what: "faults" | "operations"): Story {
  const named = new Set([...story.steps.flatMap(({ marks = [] }) => marks).map(idOf), ...endsIn(story)]);
  return { ...story, [what]: story[what].filter((mark) => named.has(idOf(mark))) };
}

/** Without the last step that is neither decisive nor about an end of an edge; the same if there is none, or no edge. */
export function withoutAStep(story: Story): Story {
  const ends = endsIn(story);
  const spare = story.steps.findLast(
    (step) => !isDecisive(step) && !step.marks?.some((mark) => ends.includes(idOf(mark))),
  );
  return ends.length === 0 ? story : { ...story, steps: story.steps.filter((step) => step !== spare) };
}

/** Lanes show the order in real time by themselves, so a chain of such edges goes. */
export function withOneContradiction(story: Story): Story {
  if (story.form === "ring" || story.edges.length === 1) return story;
  const relevant = story.edges.filter(({ kind }) => kind !== "realtime");
  // One contradiction is enough, and that which clients saw comes first.
  const seen = relevant.filter(({ to }) => "operation" in to);
  return { ...story, edges: seen.length > 0 ? seen : relevant };
}

function endsIn({ edges }: Story): string[] {
  return edges.flatMap(({ from, to }) => [from, to]).map(idOf);
}
