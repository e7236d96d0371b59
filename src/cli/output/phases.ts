/** A lasting line for each finished task, for a command whose few tasks take seconds each. */
import { stderr } from "node:process";
import { styleText } from "node:util";
import { TaskTracker } from "../../tasks/tracker.ts";
import { printable } from "./terminal.ts";

/** A task that is no phase of a run gets a line only if it has taken this many seconds. */
const NOTICEABLE = 0.1;

/**
 * Prints the tasks that end from now on, each with its duration, until the returned function is called. If it
 * `waitsForBoot`, the lines are held until a cluster is up, so that a failed boot prints nothing but its error.
 */
export function listPhases({ waitsForBoot = false } = {}): () => void {
  let held: string[] | undefined = waitsForBoot ? [] : undefined;
  const tracker = new TaskTracker((finished) => {
    const { task, seconds = 0, hasParts, hasFailed } = finished ?? {};
    if (task === undefined || (hasParts && !task.live) || (seconds < NOTICEABLE && !task.live)) return;
    const title = `${printable(task.title)}${hasFailed ? " (failed)" : ""}`;
    const line = `${styleText("dim", `${seconds.toFixed(1).padStart(6)} s  ${title}`)}\n`;
    if (held !== undefined && task.live === undefined) held.push(line);
    else {
      stderr.write([...(held ?? []), line].join(""));
      held = undefined;
    }
  });
  return () => tracker.close();
}
